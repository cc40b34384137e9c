//! Verification of email addresses.

use garde::Validate;
use janua_actors::mail::PostLoginRedirect;
use janua_base::secret::Purpose;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, post};
use janua_http::error::{Code, Error};
use janua_http::limits::counted::Counted;
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::Done;
use janua_http::types::fields::{Email, FieldValue, Password, Token};
use janua_identity::email_verification::EmailVerification;
use serde::Deserialize;
use utoipa::ToSchema;

/// The endpoints for email verification.
pub fn capability() -> Capability {
    Capability::new(vec![
        post("/users/me/verify-email/send", Access::Session, Limit::Api, send)
            .describes("Send a verification mail to the current user")
            .errors(&[Code::MailNotConfigured]),
        post("/users/me/verify-email/confirm", Access::Session, Limit::Api, confirm)
            .describes("Verify the current user's address with a mailed token")
            .errors(&[Code::RegistrationDomainNotAllowed, Code::SsoRequired])
            .errors(&[Code::MemberProvisioned, Code::TokenUsed]),
        post("/auth/verify-email", Access::Public, Limit::Authentication, confirm_unsigned)
            .describes(
                "Verify an address with a mailed token, and the password or an access token of the account",
            )
            .errors(&[Code::RegistrationDomainNotAllowed, Code::InsufficientPermissions])
            .errors(&[Code::SsoRequired])
            .tenant_from_body()
            .errors(&[
                Code::MemberProvisioned,
                Code::AuthenticationRequired,
                Code::TokenUsed,
                Code::InvalidCredentials,
                Code::AccountLocked,
            ]),
        post("/auth/verify-email/send", Access::Public, Limit::Authentication, send_link)
            .describes("Send a verification mail to an unverified address, without a login")
            .errors(&[Code::ChallengeRequired, Code::MailNotConfigured]),
    ])
}

/// Request for a verification mail to an address.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SendVerificationRequest {
    /// Email address to verify. The response does not reveal whether it has an account.
    #[garde(dive)]
    email: Email,
}

/// Request to verify an address with the token of a mail.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "token": "evt_1_…" })))]
pub struct VerifyEmailRequest {
    /// Token from the link in the verification email.
    #[garde(dive)]
    token: Token,
}

/// Request to verify an address with the token of a mail, without a login.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "token": "evt_1_…" })))]
pub struct VerifyEmailLinkRequest {
    /// Token from the link in the verification email.
    #[garde(dive)]
    token: Token,
    /// Password of the account. It proves that the reader of the mail uses the account.
    #[garde(dive)]
    password: Option<Password>,
}

/// Message if the token alone is not sufficient.
const PROOF_REQUIRED: &str = "Send the password or an access token of the account with the token; \
                              a new address needs the session that asked for it";

const OTHER_SESSION: &str = "Another session has asked for this address; confirm it there, \
                             or send the token with the password to POST /auth/verify-email";

const VERIFIED: Done = Done("Email verified successfully");

async fn send(call: Call, _: Empty) -> Result<Counted<Done>, Error> {
    let caller = call.session()?;
    let context = call.context();
    let redirect = PostLoginRedirect::default();
    let sent = EmailVerification::of(&caller.tenant).send(&context, caller, &redirect).await?;
    Ok(Counted(Done("Verification email sent"), sent.level))
}

async fn confirm(call: Call, Json(body): Json<VerifyEmailRequest>) -> Result<Done, Error> {
    let caller = call.session()?;
    let token = body.token.value()?;
    let confirmed =
        EmailVerification::of(&caller.tenant).confirm_own(&call.context(), &token, caller).await;
    confirmed.map_err(|error| {
        Error::from(error).with_message_for(Code::AuthenticationRequired, OTHER_SESSION)
    })?;
    Ok(VERIFIED)
}

async fn send_link(
    call: Call,
    Json(body): Json<SendVerificationRequest>,
) -> Result<Counted<Done>, Error> {
    let email = body.email.value()?;
    let post_login_redirect = PostLoginRedirect::default();
    let sent = EmailVerification::of(call.tenant()?)
        .request(&call.context(), &email, &post_login_redirect)
        .await?;
    Ok(Counted(Done("Verification email sent"), sent.level))
}

async fn confirm_unsigned(
    call: Call,
    Json(body): Json<VerifyEmailLinkRequest>,
) -> Result<Done, Error> {
    let token = body.token.value()?;
    let tenant = call.tenant_of(&token, Purpose::EmailToken).await?;
    let context = call.mailed_context(None).await?;
    let password = body.password.value()?;
    let confirmed = EmailVerification::of(&tenant).confirm(&context, &token, password).await;
    confirmed.map_err(|error| {
        Error::from(error).with_message_for(Code::AuthenticationRequired, PROOF_REQUIRED)
    })?;
    Ok(VERIFIED)
}
