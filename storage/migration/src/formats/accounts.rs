//! Users, their sessions and login methods, and the messages to them.

use std::collections::BTreeSet;

use janua_base::encryption::Encrypted;
use janua_base::ids::{ConnectionId, DeviceId, MessageId, OrganizationId, SessionId, UserId};
use janua_base::password::Password;
use janua_base::payer::Party;
use janua_base::refresh_token::TokenHashes;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::features::mfa::Totp;
use janua_state::frame::event::Origin;
use janua_state::frame::outbox::{Channel, Content, FailedAttempt, Urgency};
use janua_state::identity::device_tokens::DeviceTokenHashes;
use janua_state::identity::groups::{GroupId, Scope};
use janua_state::identity::sessions::{Holder, Method, Rotation};
use janua_state::identity::users::{self, Device, LdapIdentity, Profile, RequiredAction, Status};
use serde::{Deserialize, Serialize, Serializer};

use super::{cleared, tagged};

#[derive(Serialize, Deserialize)]
pub struct User {
    profile: Profile,
    password: Option<Password>,
    password_migration: bool,
    ldap: Option<LdapIdentity>,
    status: Status,
    #[serde(serialize_with = "suspensions")]
    suspended_by: Vec<SuspendedBy>,
    devices: Vec<Device>,
    accepted_terms: Option<String>,
    required_actions: BTreeSet<RequiredAction>,
    sessions: u32,
    was_verified: bool,
    is_self_registered: bool,
    has_left_mfa_group: bool,
    needs_kept_factor: bool,
    password_removed: bool,
    external_id: Option<String>,
    former_id: Option<String>,
    directory_id: Option<(Scope, String)>,
    app_metadata: String,
    #[serde(serialize_with = "is_imported")]
    import_digest: Option<SecretHash>,
}

#[derive(Deserialize)]
enum SuspendedBy {
    Server,
    Directory(Scope),
    Ldap,
    Import,
}

/// An import suspends like the backend now, so that only the backend ends the suspension.
fn suspensions<S: Serializer>(all: &[SuspendedBy], serializer: S) -> Result<S::Ok, S::Error> {
    let convert = |author: &SuspendedBy| match *author {
        SuspendedBy::Server | SuspendedBy::Import => users::SuspendedBy::Server,
        SuspendedBy::Directory(scope) => users::SuspendedBy::Directory(scope),
        SuspendedBy::Ldap => users::SuspendedBy::Ldap,
    };
    all.iter().map(convert).collect::<BTreeSet<_>>().serialize(serializer)
}

fn is_imported<S: Serializer>(
    digest: &Option<SecretHash>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(digest.is_some())
}

#[derive(Serialize, Deserialize)]
pub struct Session {
    id: SessionId,
    user: UserId,
    device: DeviceId,
    origin: Origin,
    methods: Vec<Method>,
    connection: Option<(OrganizationId, ConnectionId)>,
    provider: Option<(String, Timestamp)>,
    organization: Option<OrganizationId>,
    is_personal: bool,
    timed_out: Vec<OrganizationId>,
    holder: Holder,
    impersonator: Option<String>,
    created: Timestamp,
    authenticated: Timestamp,
    auth_time: Timestamp,
    #[serde(skip_deserializing)]
    stepped_up: Option<Timestamp>,
    last_active: Timestamp,
    expires: Timestamp,
    token: TokenHashes,
    /// The present rule accepts a refresh token until its successor is used. With the last rotation, a token that
    /// has ended long ago would work again.
    #[serde(serialize_with = "cleared")]
    rotation: Option<Rotation>,
}

#[derive(Serialize, Deserialize)]
pub struct Factors {
    totp: Option<Totp>,
    pending: Option<Totp>,
    generation: u32,
    backup_codes: Vec<SecretHash>,
    /// The step-ups of the last 15 minutes.
    #[serde(skip_serializing)]
    _verifications: Vec<(SessionId, Timestamp)>,
    unconfirmed: bool,
}

#[derive(Serialize, Deserialize)]
pub struct DeviceToken {
    device: DeviceId,
    hashes: DeviceTokenHashes,
    issued: Timestamp,
    user_agent: Option<String>,
    remembered: Option<(Timestamp, u32)>,
    #[serde(deserialize_with = "tagged")]
    sign_outs: u32,
}

#[derive(Serialize, Deserialize)]
pub struct Identity {
    user: UserId,
    account: Account,
    client_id: Option<String>,
    depends_on_domain: bool,
    linked: Timestamp,
    last_used: Timestamp,
}

#[derive(Serialize, Deserialize)]
struct Account {
    provider: String,
    issuer: String,
    subject: String,
    email: Option<String>,
    email_verified: bool,
    first_name: Option<String>,
    last_name: Option<String>,
    avatar: Option<String>,
    groups: Vec<String>,
    has_more_groups: bool,
    auth_time: Option<Timestamp>,
    #[serde(deserialize_with = "tagged")]
    client_id: Option<String>,
    #[serde(deserialize_with = "tagged", skip_serializing)]
    _lacks_groups_claim: bool,
}

#[derive(Serialize, Deserialize)]
pub struct StoredTokens {
    user: UserId,
    provider: String,
    tokens: ProviderTokens,
    refreshes: u64,
    locked_until: Timestamp,
    next_event: Timestamp,
}

#[derive(Serialize, Deserialize)]
struct ProviderTokens {
    access: Encrypted,
    refresh: Option<Encrypted>,
    expires: Option<Timestamp>,
    scopes: Vec<String>,
    revision: u64,
    #[serde(deserialize_with = "tagged")]
    is_plain_login: bool,
}

/// The account of an entry in an LDAP directory.
#[derive(Serialize, Deserialize)]
pub struct LdapEntry {
    user: UserId,
    password_changed: u64,
    login_during: Option<u64>,
    synchronized: Timestamp,
    confirmed: Timestamp,
    #[serde(deserialize_with = "tagged")]
    pending_groups: Option<Vec<GroupId>>,
}

#[derive(Serialize, Deserialize)]
pub struct Message {
    id: MessageId,
    channel: Channel,
    content: Content,
    payer: Party,
    urgency: Urgency,
    has_own_delivery: bool,
    created: Timestamp,
    expires: Timestamp,
    #[serde(deserialize_with = "tagged")]
    failed_attempt: Option<FailedAttempt>,
}
