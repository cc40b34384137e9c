//! Login by a mailed code.

use garde::Validate;
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, post};
use janua_http::error::{Code, Error, LOGIN_MAIL, SIGN_UP};
use janua_http::limits::counted::Counted;
use janua_http::request::input::Json;
use janua_http::response::output::Data;
use janua_http::response::serialize;
use janua_http::types::fields::{Email, FieldValue, Token};
use janua_identity::email_codes::EmailCodes;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::mfa::LogIn;

/// The endpoints for codes by email.
pub fn capability() -> Capability {
    Capability::new(vec![
        post("/auth/email-code/send", Access::Public, Limit::Authentication, send)
            .describes("Send a code by email, if the address may receive one")
            .errors(LOGIN_MAIL),
        post("/auth/email-code/verify", Access::Public, Limit::Authentication, verify)
            .describes("Sign in with a code by email")
            .tenant_from_body()
            .errors(SIGN_UP)
            .errors(&[Code::InvalidCode, Code::AccountSuspended, Code::SsoRequired]),
    ])
}

/// Request for a code.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SendEmailCodeRequest {
    /// Email address that receives the code.
    #[garde(dive)]
    email: Email,
    /// The `deviceToken` of an earlier login on this device. With it, requests of strangers do not use up the limit.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    device_token: Option<String>,
}

/// A requested code. The response is the same if no mail was sent.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SentEmailCode {
    /// Token that identifies this login attempt. Send it back with the code that the user types.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "chl_1_…")]
    challenge: Secret,
    /// Time at which the code expires, ten minutes after the request.
    expires_at: Timestamp,
}

/// Request to log in with a code.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "challenge": "chl_1_…", "code": "40719263" })))]
pub struct VerifyEmailCodeRequest {
    /// The `challenge` from the response to the request for the code.
    #[garde(dive)]
    challenge: Token,
    /// Eight-digit code from the email. Spaces are ignored.
    #[garde(dive)]
    code: Token,
    /// The `deviceToken` of an earlier login on this device. An invalid token is ignored.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    device_token: Option<String>,
}

async fn send(
    call: Call,
    Json(body): Json<SendEmailCodeRequest>,
) -> Result<Counted<Data<SentEmailCode>>, Error> {
    let email = body.email.value()?;
    let context = call.login_context(body.device_token.as_deref());
    let (sent, challenge) = EmailCodes::of(call.tenant()?).send(&context, &email, None).await?;
    let (_, expires_at) = sent.link.ok_or_else(|| Error::internal("a sent code has no expiry"))?;
    Ok(Counted(Data(SentEmailCode { challenge, expires_at }), sent.level))
}

async fn verify(
    call: Call,
    Json(body): Json<VerifyEmailCodeRequest>,
) -> Result<Data<LogIn>, Error> {
    let challenge = body.challenge.value()?;
    let code = body.code.value()?;
    let tenant = match call.tenant_of(&challenge, Purpose::EmailChallenge).await {
        Err(error) if error.code() == Code::InvalidToken => return Err(Code::InvalidCode.into()),
        found => found?,
    };
    let context = call.mailed_context(body.device_token.as_deref()).await?;
    Ok(Data(EmailCodes::of(&tenant).log_in(&context, &challenge, code.expose()).await?.into()))
}
