//! Verification of phone numbers by a code.

use garde::Validate;
use janua_base::text::ascii_digit;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::Done;
use janua_identity::phones::Phones;
use serde::Deserialize;
use utoipa::ToSchema;

/// Message if the tenant has no `sms.webhookUrl`.
const NO_MESSAGES: &str = "Text messages are not available; an administrator has to set them up";

/// The endpoints for phone numbers.
pub fn capability() -> Capability {
    Capability::new(vec![
        post("/users/me/verify-phone/send", Access::Session, Limit::Authentication, send)
            .describes("Send a code to the current user's phone number, at most 5 per hour"),
        post("/users/me/verify-phone/confirm", Access::Session, Limit::Authentication, confirm)
            .describes("Verify the current user's phone number with a code"),
    ])
}

async fn send(call: Call, _: Empty) -> Result<Done, Error> {
    let caller = call.session()?;
    let sent = Phones::of(&caller.tenant).send_code(&call.context(), caller).await;
    sent.map_err(|error| {
        Error::from(error).with_message_for(Code::InsufficientPermissions, NO_MESSAGES)
    })?;
    Ok(Done("Verification code sent"))
}

async fn confirm(call: Call, Json(body): Json<ConfirmPhoneRequest>) -> Result<Done, Error> {
    let caller = call.session()?;
    Phones::of(&caller.tenant).confirm(&call.context(), caller, &body.code).await?;
    Ok(Done("Phone number verified successfully"))
}

/// Request to verify a phone number with the code from the message.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct ConfirmPhoneRequest {
    /// Six-digit code from the text message, in the digits of any script. It is valid for ten minutes.
    #[serde(default)]
    #[garde(custom(six_digits))]
    #[schema(required = true, min_length = 6, max_length = 6, example = "123456")]
    code: String,
}

fn six_digits(text: &str, _: &()) -> garde::Result {
    let formed = text.chars().count() == 6 && text.chars().all(|one| ascii_digit(one).is_some());
    if formed { Ok(()) } else { Err(garde::Error::new("must be 6 digits")) }
}
