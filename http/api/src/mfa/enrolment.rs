//! Enrolment and removal of the current user's second factor.

use garde::Validate;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error, REAUTHENTICATION};
use janua_http::request::input::{Empty, Json, OptionalJson};
use janua_http::response::output::{Data, Done};
use janua_http::response::serialize;
use janua_http::types::fields::{FieldValue, OneTimeCode, Password};
use janua_http::types::resources::SecondFactorStatus;
use janua_identity::mfa::{Enrolment, Mfa};
use serde::{Deserialize, Serialize, Serializer};
use utoipa::ToSchema;

use super::explain_lock;

/// The endpoints for the current user's second factor.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/users/me/mfa", Access::Session, Limit::Api, show)
            .describes("Get the second factors of the current user"),
        post("/users/me/mfa/totp/enroll", Access::Session, Limit::Api, enroll)
            .describes("Get a secret for an authenticator app")
            .errors(REAUTHENTICATION)
            .errors(&[Code::MfaRequired]),
        post("/users/me/mfa/totp/verify", Access::Session, Limit::Api, verify)
            .describes("Enable the authenticator app with its first code")
            .errors(&[Code::InvalidMfaCode, Code::AccountLocked, Code::MfaRequired]),
        delete("/users/me/mfa/totp", Access::Session, Limit::Api, remove)
            .describes("Disable the authenticator app with a code")
            .errors(REAUTHENTICATION)
            .errors(&[Code::InvalidMfaCode, Code::LastLoginMethod]),
        post("/users/me/mfa/backup-codes", Access::Session, Limit::Api, renew)
            .describes("Replace the backup codes")
            .errors(REAUTHENTICATION)
            .errors(&[Code::MfaRequired]),
        post("/users/me/mfa/step-up", Access::Session, Limit::Api, step_up)
            .describes("Verify a second factor again, for actions that require it")
            .errors(&[Code::InvalidMfaCode, Code::AccountLocked]),
    ]
}

/// Request that confirms the password.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct PasswordRequest {
    /// Current password, required if the user has one. Other users must have logged in within the
    /// last 15 minutes.
    #[garde(dive)]
    password: Option<Password>,
}

/// Request with a second-factor code.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct CodeRequest {
    /// Current code of the authenticator app. A step-up also accepts a backup code.
    #[garde(dive)]
    code: OneTimeCode,
}

/// Request that confirms the password and a second-factor code.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct PasswordAndCodeRequest {
    /// Current password, required if the user has one. Other users must have logged in within the
    /// last 15 minutes.
    #[garde(dive)]
    password: Option<Password>,
    /// Code of the authenticator app, or a backup code.
    #[garde(dive)]
    code: OneTimeCode,
}

async fn show(call: Call, _: Empty) -> Result<Data<SecondFactorStatus>, Error> {
    let caller = call.session()?;
    Ok(Data(Mfa::of(&caller.tenant).factors(caller).await?.into()))
}

async fn enroll(
    call: Call,
    OptionalJson(body): OptionalJson<PasswordRequest>,
) -> Result<Data<TotpEnrolment>, Error> {
    let caller = call.session()?;
    let password = body.password.value()?;
    Ok(Data(Mfa::of(&caller.tenant).enroll_totp(&call.context(), caller, password).await?.into()))
}

async fn verify(call: Call, Json(body): Json<CodeRequest>) -> Result<Data<BackupCodes>, Error> {
    let caller = call.session()?;
    let code = body.code.value()?;
    let codes = Mfa::of(&caller.tenant).enable_totp(&call.context(), caller, code.expose()).await;
    let (codes, _) = codes.map_err(explain_lock)?;
    Ok(Data(BackupCodes { backup_codes: codes }))
}

async fn remove(call: Call, Json(body): Json<PasswordAndCodeRequest>) -> Result<Done, Error> {
    let caller = call.session()?;
    let password = body.password.value()?;
    let code = body.code.value()?;
    Mfa::of(&caller.tenant).disable_totp(&call.context(), caller, password, code.expose()).await?;
    Ok(Done("Multi-factor authentication switched off"))
}

async fn renew(
    call: Call,
    OptionalJson(body): OptionalJson<PasswordRequest>,
) -> Result<Data<BackupCodes>, Error> {
    let caller = call.session()?;
    let password = body.password.value()?;
    let codes =
        Mfa::of(&caller.tenant).renew_backup_codes(&call.context(), caller, password).await?;
    Ok(Data(BackupCodes { backup_codes: codes }))
}

async fn step_up(call: Call, Json(body): Json<CodeRequest>) -> Result<Data<SteppedUp>, Error> {
    let caller = call.session()?;
    let code = body.code.value()?;
    let counts = Mfa::of(&caller.tenant).step_up(&call.context(), caller, code.expose()).await;
    let counts = counts.map_err(explain_lock)?;
    Ok(Data(SteppedUp { valid_for: counts.as_secs() }))
}

/// TOTP secret for an authenticator app, in three forms.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TotpEnrolment {
    /// Secret to type into the app, base32.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP")]
    secret: Secret,
    /// `otpauth:` URI that opens the app.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "otpauth://totp/Janua:user%40example.com?secret=…")]
    otpauth_uri: Secret,
    /// QR code to scan: an SVG image as a `data:` URI.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "data:image/svg+xml;base64,…")]
    qr_code: Secret,
}

/// New backup codes, returned only in this response.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupCodes {
    /// Single-use codes.
    #[serde(serialize_with = "exposed")]
    #[schema(value_type = Vec<String>, example = json!(["7k2m-9xq4-hd3w-5tbr-n8fc-1vze"]))]
    backup_codes: Vec<Secret>,
}

pub(super) fn exposed<S: Serializer>(secrets: &[Secret], json: S) -> Result<S::Ok, S::Error> {
    json.collect_seq(secrets.iter().map(Secret::expose))
}

/// Duration for which the verified second factor counts as recent.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SteppedUp {
    /// Duration in seconds.
    #[schema(example = 600)]
    valid_for: u64,
}

impl From<Enrolment> for TotpEnrolment {
    fn from(enrolment: Enrolment) -> Self {
        let Enrolment { secret, uri, qr_code } = enrolment;
        Self { secret, otpauth_uri: uri, qr_code }
    }
}
