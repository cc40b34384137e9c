//! Representations of a user: for the user, and for administrators.

use std::collections::BTreeSet;

use http::StatusCode;
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_state::identity::users;
use serde::{Serialize, Serializer};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::UserStatus;
use crate::error::Error;
use crate::request::input::Schemas;
use crate::response::output::{Data, Output, Response, envelope};
use crate::response::serialize;

/// Profile of the current user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Profile<'a> {
    /// Unique id of the user.
    #[schema(value_type = String, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: UserId,
    /// Email address of the user; `null` if the account has only a username.
    #[schema(required, example = "alice@example.com")]
    email: Option<&'a str>,
    /// Username, unique in the tenant. Absent if the user has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice")]
    username: Option<&'a str>,
    /// Given name of the user; `null` if none is set.
    #[schema(example = "Alice")]
    first_name: Option<&'a str>,
    /// Family name of the user; `null` if none is set.
    #[schema(example = "Smith")]
    last_name: Option<&'a str>,
    /// True if the email address is verified.
    email_verified: bool,
    /// Requested address that its reader has not confirmed yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice.smith@example.com")]
    pending_email: Option<&'a str>,
    /// Phone number in E.164 format; `null` if none is set.
    #[schema(example = "+14155550123")]
    phone_number: Option<&'a str>,
    /// True if the phone number is verified.
    phone_verified: bool,
    /// URL of the profile picture; `null` if none is set.
    #[schema(example = "https://example.com/alice.png")]
    avatar: Option<&'a str>,
    /// Language of mails.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "en")]
    locale: Option<&'a str>,
    /// True if the user has a password, in Janua or in an LDAP directory.
    has_password: bool,
    /// True if the user has an authenticator app, so that logins need a second factor.
    mfa_enabled: bool,
    /// Time at which the account was created.
    created_at: Timestamp,
    /// Time of the user's last activity, accurate to one hour.
    last_active_at: Timestamp,
    /// Custom data that the user can read and change; an empty object by default.
    #[serde(serialize_with = "serialize::object")]
    #[schema(value_type = Object, example = json!({ "department": "Sales" }))]
    metadata: &'a str,
}

impl<'a> Profile<'a> {
    /// Converts a profile. A request for another address is omitted if it has expired at `now`.
    pub(super) fn of(profile: &'a users::Profile, has_password: bool, now: Timestamp) -> Self {
        Self {
            id: profile.id,
            email: profile.email(),
            username: profile.username.as_deref(),
            first_name: profile.first_name.as_deref(),
            last_name: profile.last_name.as_deref(),
            email_verified: profile.email_verified,
            pending_email: profile.pending_email(now),
            phone_number: profile.phone_number.as_deref(),
            phone_verified: profile.phone_verified,
            avatar: profile.avatar.as_deref(),
            locale: profile.locale.as_deref(),
            has_password,
            mfa_enabled: profile.mfa_enabled,
            created_at: profile.created,
            last_active_at: profile.last_active,
            metadata: &profile.metadata,
        }
    }

    /// Replaces the path of an uploaded picture by its URL.
    pub(super) fn with_upload(self, url: Option<&'a str>) -> Self {
        Self { avatar: url.or(self.avatar), ..self }
    }
}

/// A user, with the fields that administrators can read.
pub struct ManagedUser(users::ManagedUser);

#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct ManagedUserBody<'a> {
    #[serde(flatten)]
    profile: Profile<'a>,
    /// Status of the account: `active`, `suspended`, or `pending` while it waits for approval.
    status: UserStatus,
    /// End of the lockout after too many wrong passwords. Until then every password is rejected.
    locked_until: Option<Timestamp>,
    /// Number of the user's active sessions.
    #[schema(example = 2)]
    session_count: u32,
    /// Number of known devices on which the user has signed in.
    #[schema(example = 2)]
    device_count: u32,
    /// Number of linked accounts at identity providers.
    #[schema(example = 1)]
    identity_count: usize,
    /// The providers and connections at which an account is linked.
    #[schema(example = json!(["google"]))]
    providers: &'a [String],
    /// Number of passkeys that the user has registered.
    #[schema(example = 1)]
    passkey_count: u32,
    /// True if the hook `password` verifies the next password.
    password_migration: bool,
    /// The steps that the user has yet to take: `enroll_mfa`, `set_password`.
    #[schema(value_type = Vec<String>, example = json!(["enroll_mfa"]))]
    required_actions: &'a BTreeSet<users::RequiredAction>,
    /// The directory that verifies the password.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "ldp_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    ldap_connection_id: Option<String>,
    /// Id in another system.
    #[schema(example = "auth0|507f1f77bcf86cd799439020")]
    external_id: Option<&'a str>,
    /// Id in the system from which the user was imported. Only imports write it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "auth0|507f1f77bcf86cd799439020")]
    former_id: Option<&'a str>,
    /// Custom data that only servers change.
    #[serde(serialize_with = "serialize::object")]
    #[schema(value_type = Object, example = json!({ "plan": "gold" }))]
    app_metadata: &'a str,
}

impl ManagedUser {
    /// Converts a user of a tenant.
    pub fn of(tenant: &TenantRef, mut user: users::ManagedUser) -> Self {
        user.profile.avatar = tenant.picture_url(user.profile.avatar);
        Self(user)
    }

    /// Returns the fields that the user can read too.
    fn profile(&self) -> Profile<'_> {
        // Expired requests for another address are removed already.
        Profile::of(&self.0.profile, self.0.has_password, Timestamp::default())
    }
}

impl Serialize for ManagedUser {
    fn serialize<S: Serializer>(&self, json: S) -> Result<S::Ok, S::Error> {
        let user = &self.0;
        let shown = ManagedUserBody {
            profile: self.profile(),
            status: user.status.into(),
            locked_until: user.locked_until,
            session_count: user.sessions,
            device_count: user.devices,
            identity_count: user.providers.len(),
            providers: &user.providers,
            passkey_count: user.passkeys,
            password_migration: user.password_migration,
            required_actions: &user.required_actions,
            ldap_connection_id: user.ldap_connection.map(|id| id.to_string()),
            external_id: user.external_id.as_deref(),
            former_id: user.former_id.as_deref(),
            app_metadata: &user.app_metadata,
        };
        shown.serialize(json)
    }
}

impl PartialSchema for ManagedUser {
    fn schema() -> RefOr<Schema> {
        ManagedUserBody::schema()
    }
}

impl ToSchema for ManagedUser {
    fn name() -> std::borrow::Cow<'static, str> {
        "ManagedUser".into()
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.push((Profile::name().into_owned(), Profile::schema()));
        ManagedUserBody::schemas(schemas);
    }
}

/// 200 with the fields of a user that the user can read.
pub struct OwnProfile(pub ManagedUser);

impl Output for OwnProfile {
    fn respond(self) -> Result<Response, Error> {
        envelope(StatusCode::OK, None, Some(self.0.profile()))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<Profile<'static>>::describe(schemas)
    }
}
