//! Second factors, and the response that every first factor returns: a session or a request for the
//! second factor.

mod enrolment;

use garde::Validate;
use janua_actors::error::RequestError;
use janua_actors::session::LoggedIn;
use janua_base::ids::{DeviceId, UserId};
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Detail, Error};
use janua_http::fields::{FieldValue, OneTimeCode, Token};
use janua_http::input::Json;
use janua_http::output::Data;
use janua_http::webauthn::SignedCredential;
use janua_http::{json, serialize, validation};
use janua_identity::mfa::{Factor, LoginResult, Mfa, MfaChallenge};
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
    let mut endpoints = vec![
        post("/auth/login/mfa", Access::Public, Limit::Authentication, log_in)
            .describes("Complete a login with a second factor")
            .tenant_from_body()
            .errors(&[
                Code::TokenUsed,
                Code::InvalidMfaCode,
                Code::InvalidCredentials,
                Code::AccountLocked,
                Code::AccountSuspended,
                Code::SsoRequired,
            ]),
        post("/auth/login/mfa/disown", Access::Public, Limit::Authentication, disown)
            .describes(
                "Complete a login and remove an authenticator app of somebody else: the app was \
                 enabled before the first login of the address's owner, and was not used since",
            )
            .tenant_from_body()
            .errors(&[
                Code::TokenUsed,
                Code::AccountSuspended,
                Code::SsoRequired,
                Code::ResourceNotFound,
            ]),
    ];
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
    #[serde(default)]
    #[garde(dive)]
    #[schema(required = true)]
    temp_token: Token,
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
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    device_info: Option<DeviceInfo>,
}

/// Request to complete a login whose second factor was not enrolled by the account owner.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DisownFactorRequest {
    #[serde(default)]
    #[garde(dive)]
    #[schema(required = true)]
    temp_token: Token,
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

async fn log_in(
    call: Call,
    Json(mut body): Json<SecondFactorRequest>,
) -> Result<Data<CompletedLogIn>, Error> {
    let factor = body.factor()?;
    let token = body.temp_token.value()?;
    let device = body.device_info.unwrap_or_default().into();
    let tenant = call.tenant_of(&token, Purpose::TempToken).await?;
    let context = call.context();
    let signing_in = Mfa::of(&tenant).log_in(&context, &token, factor, &device);
    Ok(Data(signing_in.await.map_err(explain_lock)?.into()))
}

/// Converts the error of a request with a code.
fn explain_lock(error: RequestError) -> Error {
    Error::from(error).with_message_for(Code::AccountLocked, CODES_LOCKED)
}

async fn disown(
    call: Call,
    Json(body): Json<DisownFactorRequest>,
) -> Result<Data<CompletedLogIn>, Error> {
    let token = body.temp_token.value()?;
    let tenant = call.tenant_of(&token, Purpose::TempToken).await?;
    Ok(Data(Mfa::of(&tenant).disown(&call.context(), &token).await?.into()))
}

/// A login that its second factor completed.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CompletedLogIn {
    session: SessionTokens,
    /// Token for the next login of this device, which then has its own lockout counter.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "dvt_1_…")]
    device_token: Option<Secret>,
    /// Present and true if the password was removed because it was set before the address was
    /// verified. `POST /users/me/change-password` sets a new one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    password_removed: Option<bool>,
}

impl From<LoggedIn> for CompletedLogIn {
    fn from(signed_in: LoggedIn) -> Self {
        let password_removed = signed_in.password_removed.then_some(true);
        Self {
            session: signed_in.tokens.into(),
            device_token: signed_in.device_token,
            password_removed,
        }
    }
}

/// Result of a login: a session, or a token for the second factor if one is required.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LogIn {
    user: LoggedInUser,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<DeviceSession>,
    /// Token for the next login of this device, which then has its own lockout counter.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "dvt_1_…")]
    device_token: Option<Secret>,
    /// True if a second factor is required. Continue with `POST /auth/login/mfa`.
    requires_mfa: bool,
    /// Single-use token that represents the first factor for five minutes.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "tmp_1_…")]
    temp_token: Option<Secret>,
    /// Accepted second factors: `totp`, `backup_code`, `passkey`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = json!(["totp", "backup_code"]))]
    mfa_methods: Option<Vec<&'static str>>,
    /// Present and true if the password was removed because it was set before the address was
    /// verified. `POST /users/me/change-password` sets a new one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    password_removed: Option<bool>,
}

/// User of a login.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LoggedInUser {
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: UserId,
    #[schema(example = "alice@example.com")]
    email: String,
    #[schema(example = "Alice")]
    first_name: Option<String>,
    #[schema(example = "Smith")]
    last_name: Option<String>,
    email_verified: bool,
    mfa_enabled: bool,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    last_active_at: Timestamp,
}

/// A new session and its device.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeviceSession {
    #[serde(flatten)]
    tokens: SessionTokens,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, example = "dev_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    device_id: DeviceId,
}

impl From<Profile> for LoggedInUser {
    fn from(profile: Profile) -> Self {
        Self {
            id: profile.id,
            email: profile.email,
            first_name: profile.first_name,
            last_name: profile.last_name,
            email_verified: profile.email_verified,
            mfa_enabled: profile.mfa_enabled,
            last_active_at: profile.last_active,
        }
    }
}

impl From<LoggedIn> for DeviceSession {
    fn from(signed_in: LoggedIn) -> Self {
        Self { tokens: signed_in.tokens.into(), device_id: signed_in.device }
    }
}

impl LogIn {
    /// Creates a login result without a session.
    pub(super) fn without_session(profile: Profile) -> Self {
        Self {
            user: profile.into(),
            session: None,
            device_token: None,
            requires_mfa: false,
            temp_token: None,
            mfa_methods: None,
            password_removed: None,
        }
    }
}

impl From<LoginResult> for LogIn {
    fn from(login_result: LoginResult) -> Self {
        match login_result {
            LoginResult::LoggedIn(signed_in) => Self {
                password_removed: signed_in.password_removed.then_some(true),
                session: Some(signed_in.clone().into()),
                device_token: signed_in.device_token,
                ..Self::without_session(signed_in.profile)
            },
            LoginResult::MfaRequired(MfaChallenge { profile, temp_token, methods, .. }) => Self {
                requires_mfa: true,
                temp_token: Some(temp_token),
                mfa_methods: Some(methods.into_iter().map(|method| method.name()).collect()),
                ..Self::without_session(profile)
            },
        }
    }
}
