//! Reset of forgotten passwords.

use garde::Validate;
use janua_actors::mail::PostLoginRedirect;
use janua_base::secret::Purpose;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, post};
use janua_http::error::{Code, Error, LOGIN_MAIL, NEW_PASSWORD};
use janua_http::limits::counted::Counted;
use janua_http::request::input::Json;
use janua_http::response::output::{Done, DoneWith};
use janua_http::types::fields::{Email, FieldValue, Password, Token};
use janua_identity::password_reset::PasswordReset;
use serde::Deserialize;
use utoipa::ToSchema;

use super::users::PasswordChanged;

/// The endpoints for password resets.
pub fn capability() -> Capability {
    Capability::new(vec![
        post("/auth/password/forgot", Access::Public, Limit::Authentication, forgot)
            .describes("Send a mail with a link to reset the password, if the account exists")
            .errors(LOGIN_MAIL),
        post("/auth/password/reset", Access::Public, Limit::Authentication, reset)
            .describes("Set a new password with a mailed token; all sessions end")
            .errors(&[Code::LoginMethodDisabled])
            .tenant_from_body()
            .errors(NEW_PASSWORD)
            .errors(&[Code::TokenUsed, Code::AccountSuspended, Code::SsoRequired]),
    ])
}

/// Request for a password-reset mail.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ForgotPasswordRequest {
    /// Email address of the account. The response is the same if it has no account.
    #[garde(dive)]
    email: Email,
    /// The `deviceToken` of an earlier login on this device. With it, requests of strangers do not use up the limit.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    device_token: Option<String>,
}

/// Request to set a new password with the token of a mail.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "token": "rst_1_…", "newPassword": "NewPassword456!" })))]
pub struct ResetPasswordRequest {
    /// Token from the link in the password reset email.
    #[garde(dive)]
    token: Token,
    /// New password. The tenant's password policy applies too: 8 to 256 characters by default.
    #[garde(dive)]
    new_password: Password,
}

async fn forgot(
    call: Call,
    Json(body): Json<ForgotPasswordRequest>,
) -> Result<Counted<Done>, Error> {
    let email = body.email.value()?;
    let sent = PasswordReset::of(call.tenant()?)
        .request(
            &call.login_context(body.device_token.as_deref()),
            &email,
            &PostLoginRedirect::default(),
        )
        .await?;
    let done = Done("If the address has an account, a mail with a link is on its way");
    Ok(Counted(done, sent.level))
}

async fn reset(
    call: Call,
    Json(body): Json<ResetPasswordRequest>,
) -> Result<DoneWith<PasswordChanged>, Error> {
    let token = body.token.value()?;
    let tenant = call.tenant_of(&token, Purpose::ResetToken).await?;
    let new = body.new_password.value()?;
    let context = call.mailed_context(None).await?;
    let reset = PasswordReset::of(&tenant).complete(&context, &token, new).await;
    let sessions_invalidated =
        reset.map_err(|error| Error::from(error).rename_field("password", "newPassword"))?;
    let changed = PasswordChanged::of(sessions_invalidated);
    Ok(DoneWith("Password reset successfully", changed))
}
