//! Second factors, and the response that every first factor returns: a session or a request for the
//! second factor.

mod enrolment;
mod progress;

pub(crate) use progress::LoginProgress;

use garde::Validate;
use janua_actors::error::RequestError;
use janua_base::ids::{DeviceId, UserId};
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::single_sign_on::{LoginSelector, UncountedRequest};
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Detail, Error, LOGIN_STEP, NEW_PASSWORD};
use janua_http::request::input::Json;
use janua_http::request::{json, validation};
use janua_http::response::output::Data;
use janua_http::types::fields::{FieldValue, OneTimeCode, Password, Token};
use janua_http::types::webauthn::SignedCredential;
use janua_identity::mfa::{Factor, LoginResult, Mfa, StepResult};
use janua_state::identity::users::Profile;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::passwords::DeviceInfo;
use super::sessions::SessionTokens;

/// Message after too many wrong codes. A new password does not remove this lock.
const CODES_LOCKED: &str = "Too many wrong codes; wait, or use a passkey";

/// The endpoints for second factors.
pub fn capability() -> Capability {
    Capability::new(endpoints())
}

fn endpoints() -> Vec<Endpoint> {
    let steps = [
        post("/auth/login/mfa", Access::Public, Limit::Authentication, log_in)
            .serves_single_sign_on(by_temp_token)
            .describes(
                "Continue a login with a second factor, or confirm its new authenticator app",
            )
            .errors(&[Code::InvalidMfaCode, Code::InvalidCredentials, Code::AccountLocked]),
        post("/auth/login/mfa/enroll", Access::Public, Limit::Authentication, enroll)
            .serves_single_sign_on(by_temp_token)
            .describes("Get a secret for an authenticator app, for the step enroll_mfa"),
        post("/auth/login/mfa/disown", Access::Public, Limit::Authentication, disown).describes(
            "Continue a login and remove the app and passkeys of somebody else: they were \
                 added before the first login of the address's owner, and were not used since",
        ),
        post("/auth/login/password", Access::Public, Limit::Authentication, set_password)
            .describes("Continue a login by replacing its temporary password")
            .errors(NEW_PASSWORD),
        post("/auth/login/terms", Access::Public, Limit::Authentication, accept_terms)
            .serves_single_sign_on(by_temp_token)
            .describes("Continue a login by accepting the terms"),
    ];
    let mut endpoints = Vec::from(steps.map(|step| step.tenant_from_body().errors(LOGIN_STEP)));
    endpoints.extend(enrolment::endpoints());
    endpoints
}

/// Method of a second factor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FactorMethod {
    /// A code of an authenticator app.
    Totp,
    /// A backup code, for users who lost the other factor.
    BackupCode,
    /// A passkey.
    Passkey,
}

/// The second factor of a login.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "tempToken": "tmp_1_…", "method": "totp", "code": "123456" })))]
pub struct SecondFactorRequest {
    /// The `tempToken` from the response of the unfinished login.
    #[garde(dive)]
    temp_token: Token,
    /// Second factor that the user presents: `totp` for an authenticator app, `backup_code` or
    /// `passkey`.
    #[serde(default)]
    #[garde(custom(validation::required))]
    #[schema(required = true, nullable = false)]
    method: Option<FactorMethod>,
    /// Code for the methods `totp` and `backup_code`.
    #[garde(dive)]
    code: Option<OneTimeCode>,
    /// Signed assertion for the method `passkey`. Its challenge comes from `POST
    /// /auth/passkeys/authenticate/begin` with the same `tempToken`.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    credential: Option<SignedCredential>,
    /// Details of the user's device, as in `POST /auth/login`.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    device_info: Option<DeviceInfo>,
    /// Lets the new `deviceToken` replace the second factor for `login.rememberMfaDays`.
    #[garde(skip)]
    remember_device: Option<bool>,
}

/// Request that names an unfinished login.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LoginStepRequest {
    /// The `tempToken` from the response of the unfinished login.
    #[garde(dive)]
    temp_token: Token,
}

/// Request to replace a temporary password.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SetPasswordRequest {
    /// The `tempToken` from the response of the unfinished login.
    #[garde(dive)]
    temp_token: Token,
    /// New password. It must meet the tenant's policy, and differ from the temporary one.
    #[garde(dive)]
    password: Password,
}

/// Request to accept the terms.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AcceptTermsRequest {
    /// The `tempToken` from the response of the unfinished login.
    #[garde(dive)]
    temp_token: Token,
    /// Version of the terms that the user accepts. It must be the current `terms.version`.
    #[serde(default)]
    #[garde(custom(validation::not_empty), length(chars, max = 256))]
    #[schema(required = true, min_length = 1, max_length = 256, example = "2027-01")]
    version: String,
}

impl SecondFactorRequest {
    fn factor(&mut self) -> Result<Factor, Error> {
        let missing = |field| Error::invalid(vec![Detail::missing(field)]);
        if self.method == Some(FactorMethod::Passkey) {
            let credential = self.credential.take().ok_or_else(|| missing("credential"))?;
            let signed = credential.read().map_err(|error| error.within("credential"))?;
            return Ok(Factor::Passkey(Box::new(signed)));
        }
        let code = self.code.value()?.ok_or_else(|| missing("code"))?;
        match self.method {
            Some(FactorMethod::Totp) => Ok(Factor::Totp(code)),
            _ => Ok(Factor::BackupCode(code)),
        }
    }
}

fn by_temp_token(request: &UncountedRequest<'_>) -> Option<LoginSelector> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Body {
        temp_token: Token,
    }
    let Body { temp_token } = serde_json::from_slice(request.body).ok()?;
    Some(LoginSelector::Token(temp_token.checked("tempToken").ok()?, Purpose::TempToken))
}

async fn log_in(
    call: Call,
    Json(mut body): Json<SecondFactorRequest>,
) -> Result<Data<CompletedLogIn>, Error> {
    let factor = body.factor()?;
    let token = body.temp_token.value()?;
    let device = body.device_info.unwrap_or_default().into();
    let tenant = call.tenant_of(&token, Purpose::TempToken).await?;
    let context = call.context();
    let signing_in = Mfa::of(&tenant).log_in(
        &context,
        &token,
        factor,
        &device,
        body.remember_device == Some(true),
    );
    Ok(Data(signing_in.await.map_err(explain_lock)?.into()))
}

/// Converts the error of a request with a code.
fn explain_lock(error: RequestError) -> Error {
    Error::from(error).with_message_for(Code::AccountLocked, CODES_LOCKED)
}

async fn disown(
    call: Call,
    Json(body): Json<LoginStepRequest>,
) -> Result<Data<CompletedLogIn>, Error> {
    let token = body.temp_token.value()?;
    let tenant = call.tenant_of(&token, Purpose::TempToken).await?;
    Ok(Data(Mfa::of(&tenant).disown(&call.context(), &token).await?.into()))
}

async fn enroll(
    call: Call,
    Json(body): Json<LoginStepRequest>,
) -> Result<Data<enrolment::TotpEnrolment>, Error> {
    let token = body.temp_token.value()?;
    let tenant = call.tenant_of(&token, Purpose::TempToken).await?;
    Ok(Data(Mfa::of(&tenant).prepare_app(&call.context(), &token).await?.into()))
}

async fn set_password(
    call: Call,
    Json(body): Json<SetPasswordRequest>,
) -> Result<Data<CompletedLogIn>, Error> {
    let token = body.temp_token.value()?;
    let password = body.password.value()?;
    let tenant = call.tenant_of(&token, Purpose::TempToken).await?;
    Ok(Data(Mfa::of(&tenant).set_password(&call.context(), &token, password).await?.into()))
}

async fn accept_terms(
    call: Call,
    Json(body): Json<AcceptTermsRequest>,
) -> Result<Data<CompletedLogIn>, Error> {
    let token = body.temp_token.value()?;
    let tenant = call.tenant_of(&token, Purpose::TempToken).await?;
    Ok(Data(Mfa::of(&tenant).accept_terms(&call.context(), &token, body.version).await?.into()))
}

/// Result of a step: the session, or the remaining steps.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CompletedLogIn {
    /// Tokens of the new session. Absent while the login has open steps.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<SessionTokens>,
    #[serde(flatten)]
    progress: LoginProgress,
    /// Backup codes of a new authenticator app, returned only here.
    #[serde(skip_serializing_if = "Vec::is_empty", serialize_with = "enrolment::exposed")]
    #[schema(value_type = Vec<String>, example = json!(["7k2m-9xq4-hd3w-5tbr-n8fc-1vze"]))]
    backup_codes: Vec<Secret>,
}

impl From<StepResult> for CompletedLogIn {
    fn from(StepResult { login, backup_codes }: StepResult) -> Self {
        let (_, session, progress) = LoginProgress::split(login);
        Self { session, progress, backup_codes }
    }
}

/// Result of a login: a session, or its open steps.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LogIn {
    /// The user who is signing in.
    user: LoggedInUser,
    /// Tokens of the new session. Absent while the login has open steps.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<DeviceSession>,
    #[serde(flatten)]
    progress: LoginProgress,
}

/// User of a login.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LoggedInUser {
    /// Unique id of the user.
    #[schema(value_type = String, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: UserId,
    /// Email address of the user; `null` if the account has only a username.
    #[schema(required, example = "alice@example.com")]
    email: Option<String>,
    /// Username, unique in the tenant. Absent if the user has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice")]
    username: Option<String>,
    /// Given name of the user; `null` if none is set.
    #[schema(example = "Alice")]
    first_name: Option<String>,
    /// Family name of the user; `null` if none is set.
    #[schema(example = "Smith")]
    last_name: Option<String>,
    /// True if the email address is verified.
    email_verified: bool,
    /// True if the user has an authenticator app, so that logins need a second factor.
    mfa_enabled: bool,
    /// Time of the user's last activity, accurate to one hour.
    last_active_at: Timestamp,
}

/// A new session and its device.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeviceSession {
    #[serde(flatten)]
    tokens: SessionTokens,
    /// Id of the device on which the session began.
    #[schema(value_type = String, example = "dev_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    device_id: DeviceId,
}

impl From<Profile> for LoggedInUser {
    fn from(profile: Profile) -> Self {
        Self {
            id: profile.id,
            email: profile.email,
            username: profile.username,
            first_name: profile.first_name,
            last_name: profile.last_name,
            email_verified: profile.email_verified,
            mfa_enabled: profile.mfa_enabled,
            last_active_at: profile.last_active,
        }
    }
}

impl LogIn {
    /// Creates a login result without a session.
    pub(super) fn without_session(profile: Profile) -> Self {
        Self::new(profile, None, LoginProgress::default())
    }

    fn new(profile: Profile, session: Option<DeviceSession>, mut progress: LoginProgress) -> Self {
        progress.requires_mfa.get_or_insert(false);
        Self { user: profile.into(), session, progress }
    }
}

impl From<LoginResult> for LogIn {
    fn from(result: LoginResult) -> Self {
        let device = match &result {
            LoginResult::LoggedIn(login) => Some(login.device),
            LoginResult::Unfinished(_) => None,
        };
        let (profile, tokens, progress) = LoginProgress::split(result);
        let session =
            tokens.zip(device).map(|(tokens, device_id)| DeviceSession { tokens, device_id });
        Self::new(profile, session, progress)
    }
}
