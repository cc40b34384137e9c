//! Endpoints for registration and login with a password.
//!
//! A handler only translates: it converts the request into the arguments of a use case, and the result into a
//! response. The pipeline has already checked the rate limit and the access. The rules of a login are in
//! [`Passwords::log_in`].

use garde::Validate;
use janua_actors::mail::PostLoginRedirect;
use janua_actors::request::context;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_base::username::LoginName;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Limit, post};
use janua_http::error::{Code, Detail, Error, NEW_PASSWORD};
use janua_http::request::input::Json;
use janua_http::request::json;
use janua_http::response::output::{CreatedWith, Data};
use janua_http::types::fields::{
    Email, FieldValue, Locale, Metadata, Name, Password, Username, email_or_username,
};
use janua_http::types::resources::UserStatus;
use janua_identity::passwords::{Credentials, Passwords};
use janua_identity::users::{self, Registered, Users};
use janua_state::identity::users::{Profile, Status};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::mfa::LogIn;
use super::sessions::SessionTokens;
use crate::mfa::LoginProgress;

/// Message after a registration without a session. If the tenant hides its accounts, an email address that already
/// has an account gets the same message. Otherwise anyone could find out who is registered.
const CONFIRM_FIRST: &str = "Open the link that was sent to the address, then log in";

/// The same message, if nothing delivers mails.
const WAIT_FOR_ADMINISTRATOR: &str =
    "This server sends no email; ask an administrator to verify the address, then log in";

/// Message if the tenant's setting `registration` is not `open`.
const REGISTRATION_CLOSED: &str = "Registration is not open; ask an administrator for an account";

/// Message after a failed login. It is the same for an unknown email address and a wrong password, so that an
/// attacker cannot find out who is registered.
const LOGIN_FAILED: &str = "Invalid email address or password";

/// OpenAPI tag of all sign-in methods.
const TAG: Tag = Tag {
    name: "auth",
    description: "Sign-in, registration and account recovery",
    segments: &["auth", "passkeys"],
};

/// Declares the endpoints. The router, the rate limits and the OpenAPI document derive from these declarations.
pub fn capability() -> Capability {
    Capability::new(vec![
        post("/auth/register", Access::Public, Limit::Authentication, register)
            .describes("Create a new user account with email and password")
            .errors(&[
                Code::LoginMethodDisabled,
                Code::RegistrationDomainNotAllowed,
                Code::SsoRequired,
                Code::ChallengeRequired,
            ])
            .errors(NEW_PASSWORD)
            .errors(&[Code::DeniedByHook, Code::HookFailed])
            .errors(&[
                Code::EmailAlreadyExists,
                Code::UsernameTaken,
                Code::InsufficientPermissions,
            ]),
        post("/auth/login", Access::Public, Limit::Authentication, log_in)
            .describes("Authenticate with email or username, and password")
            .errors(&[Code::LoginMethodDisabled, Code::ApprovalRequired, Code::PasswordExpired])
            .errors(&[Code::DeniedByHook, Code::HookFailed])
            .errors(&[
                Code::InvalidCredentials,
                Code::AccountLocked,
                Code::AccountSuspended,
                Code::SsoRequired,
                Code::EmailNotVerified,
            ]),
    ])
    .with_tag(TAG)
}

/// Request to register a user. It has no fields that only the server may set.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "email": "alice@example.com",
    "password": "SecurePassword123!",
    "firstName": "Alice",
    "lastName": "Smith",
})))]
pub struct RegisterRequest {
    /// Email address of the new account.
    #[garde(dive)]
    email: Email,
    /// Username of the new account. It needs the tenant setting `usernames.assignedBy: users`.
    #[garde(dive)]
    username: Option<Username>,
    /// Password. The tenant's password policy applies too: 8 to 256 characters by default.
    #[garde(dive)]
    password: Password,
    /// Given name of the user.
    #[garde(dive)]
    first_name: Option<Name>,
    /// Family name of the user.
    #[garde(dive)]
    last_name: Option<Name>,
    /// Language of the user's emails, as a BCP 47 tag. The default comes from `Accept-Language`.
    #[garde(dive)]
    locale: Option<Locale>,
    /// Custom data that the user can read and change; at most 16 KiB as JSON.
    #[garde(dive)]
    metadata: Option<Metadata>,
    /// The `terms.version` that the person has accepted.
    #[garde(length(chars, max = 256))]
    #[schema(max_length = 256, example = "2027-01")]
    accepted_terms: Option<String>,
}

/// Request to log in with a password.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "email": "alice@example.com", "password": "SecurePassword123!" })))]
pub struct LogInRequest {
    /// Email address of the account. Send either this or `username`.
    #[garde(dive, custom(email_or_username(&self.username)))]
    email: Option<Email>,
    /// Username of the account. Send either this or `email`.
    #[garde(dive)]
    username: Option<Username>,
    /// Current password of the account.
    #[garde(dive)]
    password: Password,
    /// Details of the user's device, which the new session records.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    device_info: Option<DeviceInfo>,
    /// The `deviceToken` of an earlier login on this device. With it, failed logins of others do not lock this one.
    /// An invalid token is ignored.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    device_token: Option<String>,
}

/// Device information from the client. The IP address is used only with a secret key, which an
/// application's server sends for its user. Otherwise it is taken from the connection.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeviceInfo {
    /// User agent of the user's browser or app, which the session shows.
    #[garde(length(chars, max = 1024))]
    #[schema(max_length = 1024, example = "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0")]
    user_agent: Option<String>,
    /// IP address of the user. It is ignored unless the request has a secret key.
    #[garde(length(chars, max = 64))]
    #[schema(max_length = 64, example = "203.0.113.7")]
    ip_address: Option<String>,
    /// Stable value of your choice that identifies the device. Without it, the user agent does.
    #[garde(length(chars, max = 256))]
    #[schema(max_length = 256, example = "c4f1a9e07b2d4e63")]
    device_fingerprint: Option<String>,
}

async fn register(
    call: Call,
    Json(body): Json<RegisterRequest>,
) -> Result<CreatedWith<Registration>, Error> {
    let registration = users::Registration {
        email: body.email.value()?,
        username: body.username.value()?,
        password: body.password.value()?,
        first_name: body.first_name.value()?,
        last_name: body.last_name.value()?,
        locale: body.locale.value()?,
        accepted_terms: body.accepted_terms,
        metadata: body.metadata.unwrap_or_default().value()?,
        post_login_redirect: PostLoginRedirect::default(),
    };
    let registered = Users::of(call.tenant()?).register(&call.context(), registration).await;
    let registered = registered.map_err(|error| {
        Error::from(error).with_message_for(Code::InsufficientPermissions, REGISTRATION_CLOSED)
    })?;
    let message = match registered.status {
        Status::Pending => Some(Code::ApprovalRequired.message()),
        _ if registered.login.is_some() => None,
        _ if call.tenant()?.require_mail().await.is_ok() => Some(CONFIRM_FIRST),
        _ => Some(WAIT_FOR_ADMINISTRATOR),
    };
    Ok(CreatedWith(message, registered.into()))
}

async fn log_in(call: Call, Json(body): Json<LogInRequest>) -> Result<Data<LogIn>, Error> {
    let name = match (body.email.value()?, body.username.value()?) {
        (Some(email), None) => LoginName::Email(email),
        (None, Some(name)) => LoginName::Username(name),
        _ => {
            return Err(Error::invalid(vec![Detail::new(
                "username",
                "must not be sent with email",
            )]));
        }
    };
    let message = if body.email.is_some() { LOGIN_FAILED } else { "Invalid username or password" };
    let credentials = Credentials {
        name,
        password: body.password.value()?,
        device: body.device_info.unwrap_or_default().into(),
    };
    // A valid device token gives this device its own lockout counter, so an attacker's guesses elsewhere do not
    // lock it out.
    let context = call.login_context(body.device_token.as_deref());
    let signed_in = Passwords::of(call.tenant()?).log_in(&context, credentials).await;
    let signed_in = signed_in
        .map_err(|error| Error::from(error).with_message_for(Code::InvalidCredentials, message))?;
    Ok(Data(signed_in.into()))
}

/// A new account. It includes a session unless the tenant's settings prevent one at registration.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Registration {
    /// The new account.
    user: NewUser,
    /// Tokens of the first session. Absent if the user must first verify the email address, wait
    /// for approval or complete further steps.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<SessionTokens>,
    #[serde(flatten)]
    progress: LoginProgress,
}

/// A newly registered user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct NewUser {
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
    /// Present, with the value `pending`, only if the account waits for approval.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    status: Option<UserStatus>,
    /// Time at which the account was created.
    created_at: Timestamp,
    /// Time of the user's last activity, accurate to one hour.
    last_active_at: Timestamp,
}

impl From<DeviceInfo> for context::DeviceInfo {
    fn from(info: DeviceInfo) -> Self {
        let DeviceInfo { user_agent, ip_address, device_fingerprint } = info;
        Self { user_agent, ip_address, fingerprint: device_fingerprint }
    }
}

impl From<Registered> for Registration {
    fn from(registered: Registered) -> Self {
        let (session, progress) = LoginProgress::of_new_account(registered.login);
        Self { user: NewUser::new(registered.profile, registered.status), session, progress }
    }
}

impl NewUser {
    pub(crate) fn new(profile: Profile, status: Status) -> Self {
        Self {
            status: (status == Status::Pending).then_some(UserStatus::Pending),
            id: profile.id,
            email: profile.email,
            username: profile.username,
            first_name: profile.first_name,
            last_name: profile.last_name,
            email_verified: profile.email_verified,
            created_at: profile.created,
            last_active_at: profile.last_active,
        }
    }
}
