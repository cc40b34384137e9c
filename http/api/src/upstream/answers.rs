//! Responses to logins through an identity provider and to linked identities.

use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_identity::upstream::ProviderLogin;
use janua_state::identity::linked_accounts::Identity;
use janua_state::identity::users::Profile;
use serde::Serialize;
use utoipa::ToSchema;

use crate::mfa::{LogIn, LoginProgress};
use crate::sessions::SessionTokens;

/// Result of a login through an identity provider. It contains a session, a token for the second
/// factor, or the linked identity.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FederatedLogIn {
    /// The user who is signing in, or who has linked the identity.
    user: FederatedUser,
    /// Tokens of the new session. Absent while the login has open steps, and after a linking.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<SessionTokens>,
    /// True if this login created the account.
    is_new_user: bool,
    /// The linked identity, if the flow linked one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    identity: Option<LinkedIdentity>,
    #[serde(flatten)]
    progress: LoginProgress,
}

/// User of a login through an identity provider.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FederatedUser {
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
    /// Name of the provider, or id of the single sign-on connection.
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
    /// Time at which the identity was linked to the user.
    linked_at: Timestamp,
    /// Time of the last login with this identity, or else of the linking.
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
            username: profile.username,
            first_name: profile.first_name,
            last_name: profile.last_name,
        }
    }
}

impl From<ProviderLogin> for FederatedLogIn {
    fn from(login: ProviderLogin) -> Self {
        match login {
            ProviderLogin::LoggedIn { login_result, is_new_user } => {
                let (profile, session, progress) = LoginProgress::split(login_result);
                Self { user: profile.into(), session, is_new_user, identity: None, progress }
            }
            ProviderLogin::Linked { profile, identity } => Self {
                user: profile.into(),
                session: None,
                is_new_user: false,
                identity: Some(identity.into()),
                progress: LoginProgress::default(),
            },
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
