//! Enrolment and removal of the current user's second factor.

use garde::Validate;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Detail, Error, REAUTHENTICATION};
use janua_http::request::input::{Empty, Json, OptionalJson};
use janua_http::request::json;
use janua_http::response::output::{Data, Done};
use janua_http::response::serialize;
use janua_http::types::fields::{FieldValue, OneTimeCode, Password};
use janua_http::types::resources::SecondFactorStatus;
use janua_http::types::webauthn::{RequestOptions, SignedCredential};
use janua_identity::mfa::{Enrolment, Mfa, StepUpFactor};
use janua_identity::passkeys::Passkeys;
use janua_state::identity::sessions::VERIFICATION_TTL;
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
            .describes("Confirm the session with a code or a passkey, before a sensitive change")
            .errors(&[Code::InvalidMfaCode, Code::AccountLocked])
            .errors(&[Code::InvalidCredentials, Code::TokenUsed]),
        post("/users/me/mfa/step-up/challenge", Access::Session, Limit::Api, begin_step_up)
            .describes("Start a step-up with a passkey")
            .errors(&[Code::ResourceNotFound]),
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
    /// Current code of the authenticator app.
    #[garde(dive)]
    code: OneTimeCode,
}

/// The factor of a step-up: a code or a passkey.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "code": "123456" })))]
pub struct StepUpRequest {
    /// Current code of the authenticator app, or a backup code.
    #[garde(dive)]
    code: Option<OneTimeCode>,
    /// Signed assertion of a passkey, instead of `code`. Its challenge comes from `POST
    /// /users/me/mfa/step-up/challenge`.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    credential: Option<SignedCredential>,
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
        Mfa::of(&caller.tenant).renew_backup_codes(&call.context(), caller, password, None).await?;
    Ok(Data(BackupCodes { backup_codes: codes }))
}

async fn step_up(call: Call, Json(body): Json<StepUpRequest>) -> Result<Data<SteppedUp>, Error> {
    let caller = call.session()?;
    let factor = match (body.code.value()?, body.credential) {
        (Some(code), None) => StepUpFactor::Code(code),
        (None, Some(credential)) => {
            let signed = credential.read().map_err(|error| error.within("credential"))?;
            StepUpFactor::Passkey(Box::new(signed))
        }
        (None, None) => return Err(Error::invalid(vec![Detail::missing("code")])),
        (Some(_), Some(_)) => {
            let detail = Detail::new("code", "must not be sent with credential");
            return Err(Error::invalid(vec![detail]));
        }
    };
    Mfa::of(&caller.tenant).step_up(&call.context(), caller, factor).await.map_err(explain_lock)?;
    Ok(Data(SteppedUp { valid_for: VERIFICATION_TTL.as_secs() }))
}

async fn begin_step_up(call: Call, _: Empty) -> Result<Data<RequestOptions>, Error> {
    let caller = call.session()?;
    Ok(Data(Passkeys::of(&caller.tenant).begin_step_up(&call.context(), caller).await?.into()))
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
