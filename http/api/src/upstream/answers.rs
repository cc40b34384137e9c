//! Responses to logins through an identity provider and to linked identities.

use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::serialize;
use janua_identity::mfa::LoginResult;
use janua_identity::upstream::ProviderLogin;
use janua_state::identity::linked_accounts::Identity;
use janua_state::identity::users::Profile;
use serde::Serialize;
use utoipa::ToSchema;

use crate::mfa::LogIn;
use crate::sessions::SessionTokens;

/// Result of a login through an identity provider. It contains a session, a token for the second
/// factor, or the linked identity.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FederatedLogIn {
    user: FederatedUser,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<SessionTokens>,
    /// Token for the next login of this device, which then has its own lockout counter.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "dvt_1_…")]
    device_token: Option<Secret>,
    /// True if this login created the account.
    is_new_user: bool,
    /// Present and true if a second factor is required. Continue with `POST /auth/login/mfa`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    requires_mfa: Option<bool>,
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
    /// The linked identity, if the flow linked one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    identity: Option<LinkedIdentity>,
    /// Present and true if the password was removed because it was set before the address was
    /// verified. `POST /users/me/change-password` sets a new one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    password_removed: Option<bool>,
}

/// User of a login through an identity provider.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FederatedUser {
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: UserId,
    #[schema(example = "alice@example.com")]
    email: String,
    #[schema(example = "Alice")]
    first_name: Option<String>,
    #[schema(example = "Smith")]
    last_name: Option<String>,
}

/// Result of a login that a page completed with a single-use code.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExchangedLogIn {
    #[serde(flatten)]
    login: LogIn,
    /// True if this login created the account.
    is_new_user: bool,
    /// The linked identity, if the code belongs to a link flow.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    identity: Option<LinkedIdentity>,
}

/// An account at an identity provider that is a login method of the user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LinkedIdentity {
    #[schema(example = "google")]
    provider: String,
    /// Identifier of the account at the provider.
    #[schema(example = "110248495921238986420")]
    subject: String,
    /// Email address that the provider sent at the last login.
    #[schema(example = "alice@example.com")]
    email: Option<String>,
    /// True if the provider has verified the address.
    email_verified: bool,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    linked_at: Timestamp,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    last_used_at: Timestamp,
}

impl From<Identity> for LinkedIdentity {
    fn from(identity: Identity) -> Self {
        Self {
            provider: identity.account.provider,
            subject: identity.account.subject,
            email: identity.account.email,
            email_verified: identity.account.email_verified,
            linked_at: identity.linked,
            last_used_at: identity.last_used,
        }
    }
}

impl From<Profile> for FederatedUser {
    fn from(profile: Profile) -> Self {
        Self {
            id: profile.id,
            email: profile.email,
            first_name: profile.first_name,
            last_name: profile.last_name,
        }
    }
}

impl From<ProviderLogin> for FederatedLogIn {
    fn from(login: ProviderLogin) -> Self {
        let of = |profile: Profile, is_new_user| Self {
            user: profile.into(),
            session: None,
            device_token: None,
            is_new_user,
            requires_mfa: None,
            temp_token: None,
            mfa_methods: None,
            identity: None,
            password_removed: None,
        };
        match login {
            ProviderLogin::LoggedIn {
                login_result: LoginResult::LoggedIn(signed_in),
                is_new_user,
            } => Self {
                password_removed: signed_in.password_removed.then_some(true),
                session: Some(signed_in.tokens.into()),
                device_token: signed_in.device_token,
                ..of(signed_in.profile, is_new_user)
            },
            ProviderLogin::LoggedIn {
                login_result: LoginResult::MfaRequired(required),
                is_new_user,
            } => {
                let methods = required.methods.into_iter().map(|method| method.name());
                Self {
                    requires_mfa: Some(true),
                    temp_token: Some(required.temp_token),
                    mfa_methods: Some(methods.collect()),
                    ..of(required.profile, is_new_user)
                }
            }
            ProviderLogin::Linked { profile, identity } => {
                Self { identity: Some(identity.into()), ..of(profile, false) }
            }
        }
    }
}

impl From<ProviderLogin> for ExchangedLogIn {
    fn from(login: ProviderLogin) -> Self {
        match login {
            ProviderLogin::LoggedIn { login_result, is_new_user } => {
                Self { login: login_result.into(), is_new_user, identity: None }
            }
            ProviderLogin::Linked { profile, identity } => Self {
                login: LogIn::without_session(profile),
                is_new_user: false,
                identity: Some(identity.into()),
            },
        }
    }
}
