//! Organizations, their members, roles, groups and connections.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::codec;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, MessageId, OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use janua_state::frame::feature_set::Features;
use janua_state::frame::permission::Permissions;
use janua_state::frame::record::{self, Bound, Record};
use janua_state::identity::groups::{GroupId, GroupSource, IndexedValues, Scope};
use janua_state::identity::organizations::{
    Admission, DeliveryError, InvitationId, LoginGroups, RoleSource,
};
use janua_state::identity::roles::{
    CustomRoleId, PermissionDefinition, RoleId, RoleKey, SystemRole,
};
use janua_state::identity::single_sign_on::Failure;
use janua_state::identity::single_sign_on::saml::{ReceivedAttributes, SamlSettings};
use serde::{Deserialize, Serialize, Serializer};

use super::tagged;

/// Lets a `View` read the old records that `roles` needs.
macro_rules! old_records {
    ($($type:ty = $kind:literal, $key:ty;)*) => {$(
        impl Record for $type {
            const KIND: u16 = $kind;
            const BOUND: Bound = Bound::Quota;
            type Key<'a> = $key;
        }
    )*};
}

old_records! {
    Member = 22, (OrganizationId, UserId);
    Connection = 53, (OrganizationId, ConnectionId);
    Group = 102, (Scope, GroupId);
    RetainedDemotion = 126, (OrganizationId, [u8; 32]);
}

#[derive(Serialize, Deserialize)]
pub struct Organization {
    id: OrganizationId,
    name: String,
    slug: String,
    domain: Option<String>,
    logo: Option<String>,
    plan: String,
    subscription_status: String,
    external_id: Option<String>,
    metadata: String,
    features: Features,
    #[serde(skip_deserializing)]
    features_of_product: Vec<String>,
    storage_quota: Option<u64>,
    max_members: Option<u32>,
    settings: Settings,
    created: Timestamp,
}

#[derive(Serialize, Deserialize)]
struct Settings {
    allowed_domains: Vec<String>,
    sso_required: bool,
    mfa_required: bool,
    forbids_impersonation: bool,
    session_timeout: Option<u32>,
    session_timeout_changed: Option<Timestamp>,
    idle_cutoff: Option<Timestamp>,
    allowed_ip_ranges: Vec<String>,
    #[serde(deserialize_with = "tagged")]
    forbids_sso_fallback: bool,
}

/// A member keeps the present roles, which people decide. `roles` then gives them to the groups where that changes nothing.
#[derive(Serialize, Deserialize)]
pub struct Member {
    organization: OrganizationId,
    pub user: UserId,
    role: RoleId,
    further_roles: Vec<RoleId>,
    #[serde(skip_serializing)]
    pub sources: RoleSources,
    #[serde(skip_deserializing, default = "manual")]
    role_source: RoleSource,
    #[serde(skip_deserializing)]
    login_groups: Option<LoginGroups>,
    permissions: Permissions,
    is_suspended: bool,
    admission: Admission,
    joined: Timestamp,
}

fn manual() -> RoleSource {
    RoleSource::Manual
}

#[derive(Deserialize)]
pub struct RoleSources {
    _by_hand: Option<RoleId>,
    _further: Vec<RoleId>,
    _invitation: Option<RoleId>,
    _scim: Vec<RoleId>,
    /// The mapped groups of the last login with each connection.
    pub logins: Vec<LoginGroup>,
    /// Roles of groups that somebody has taken away from the member.
    pub overruled: Vec<RoleId>,
    _default: Option<RoleId>,
}

#[derive(Serialize, Deserialize)]
pub struct LoginGroup {
    pub connection: ConnectionId,
    pub name: String,
    _role: RoleId,
    /// True if the group gives no role, because the member's groups are unknown.
    #[serde(deserialize_with = "tagged")]
    pub is_hidden: bool,
    /// True if the entry stands for groups of the directory, and has no name.
    #[serde(deserialize_with = "tagged")]
    pub is_of_directory: bool,
}

/// The roles of groups that were taken away from a former member, who could return by a login.
#[derive(Serialize, Deserialize)]
pub struct RetainedDemotion {
    _by_hand: Option<RoleId>,
    pub overruled: Vec<LoginGroup>,
    #[serde(deserialize_with = "tagged")]
    pub dormant: BTreeSet<RoleId>,
}

#[derive(Serialize, Deserialize)]
pub struct MemberCounts {
    total: u32,
    by_role: BTreeMap<RoleId, u32>,
    invitations: u32,
    #[serde(deserialize_with = "tagged")]
    released_seats: u32,
    #[serde(deserialize_with = "tagged", skip_serializing)]
    _has_seat_index: bool,
}

#[derive(Serialize, Deserialize)]
pub struct Memberships(Vec<Summary>);

#[derive(Serialize, Deserialize)]
struct Summary {
    organization: OrganizationId,
    is_hidden: bool,
    idle_limit: Option<IdleLimit>,
    role: Option<SystemRole>,
    requires_sso: bool,
    requires_mfa: bool,
    forbids_impersonation: bool,
    has_ip_ranges: bool,
    #[serde(deserialize_with = "tagged")]
    forbids_sso_fallback: bool,
}

#[derive(Serialize, Deserialize)]
struct IdleLimit {
    duration_ms: u64,
    cutoff: Option<Timestamp>,
    since: Timestamp,
}

/// Converts the idle limit of a tenant to its rules, which also list organizations whose settings are being copied.
pub fn tenant_rules(value: &[u8]) -> Result<Vec<u8>, StorageError> {
    let pending = BTreeMap::<OrganizationId, ()>::new();
    codec::encode(&(Some(codec::decode::<IdleLimit>(value)?), pending))
}

#[derive(Serialize, Deserialize)]
pub struct Invitation {
    id: InvitationId,
    organization: OrganizationId,
    email: String,
    role: RoleId,
    permissions: Permissions,
    message: Option<String>,
    redirect_url: Option<String>,
    invited_by: Option<UserId>,
    token: SecretHash,
    created: Timestamp,
    expires: Timestamp,
    #[serde(deserialize_with = "tagged")]
    mail: Option<MessageId>,
    #[serde(deserialize_with = "tagged")]
    delivery_error: Option<DeliveryError>,
}

#[derive(Serialize, Deserialize)]
pub struct Role {
    id: CustomRoleId,
    name: String,
    description: String,
    permissions: Permissions,
    created: Timestamp,
    #[serde(deserialize_with = "tagged", skip_serializing)]
    _first_rename: Option<(String, Timestamp)>,
}

#[derive(Serialize, Deserialize)]
pub struct TenantRole {
    key: RoleKey,
    revision: u32,
    name: String,
    description: String,
    permissions: Permissions,
    created: Timestamp,
    #[serde(deserialize_with = "tagged", skip_serializing)]
    _first_rename: Option<(String, Timestamp)>,
}

/// Converts the definition of a permission. Without a role, it belonged to administrators. It now says so, because its
/// next change would otherwise leave it to the owners.
pub fn permission(value: &[u8]) -> Result<Vec<u8>, StorageError> {
    let mut definition: PermissionDefinition = record::decode(value)?;
    if definition.roles.is_empty() {
        definition.roles.push(SystemRole::Admin);
    }
    definition.encode()
}

/// Digests of an imported value, in Janua and at its source.
type Digests = [[u8; 12]; 2];

#[derive(Serialize, Deserialize)]
pub struct CustomRoleOrigin {
    key: RoleKey,
    id: CustomRoleId,
    #[serde(skip_serializing)]
    _digests: Digests,
}

#[derive(Serialize, Deserialize)]
pub struct OrganizationOrigin {
    id: OrganizationId,
    #[serde(skip_serializing)]
    _fields: Option<Digests>,
    #[serde(skip_serializing)]
    _settings: BTreeMap<String, [u8; 12]>,
    #[serde(skip_serializing)]
    _domains: BTreeMap<String, Digests>,
}

#[derive(Serialize, Deserialize)]
pub struct Group {
    id: GroupId,
    pub name: String,
    description: Option<String>,
    source: GroupSource,
    member_of: Vec<GroupId>,
    attributes: String,
    pub indexed: IndexedValues,
    /// The role of its members, by a mapping or by its name.
    #[serde(skip_serializing)]
    pub role: Option<RoleId>,
    #[serde(deserialize_with = "tagged", skip_serializing)]
    _named_role: Option<RoleId>,
    version: u32,
    created: Timestamp,
    modified: Timestamp,
}

#[derive(Serialize, Deserialize)]
pub struct DirectoryState {
    users: u32,
    groups: u32,
    last_request: Option<Timestamp>,
    #[serde(deserialize_with = "tagged")]
    last_token: Option<SecretHash>,
}

#[derive(Serialize, Deserialize)]
pub struct Connection {
    pub id: ConnectionId,
    organization: OrganizationId,
    author: Option<UserId>,
    url_source: UrlSource,
    base_url: Option<String>,
    protocol: Protocol,
    #[serde(skip_serializing)]
    pub default_role: RoleId,
    #[serde(skip_serializing)]
    pub role_mapping: Vec<(String, RoleId)>,
    allows_jit_provisioning: bool,
    trusts_mfa: bool,
    pub is_enabled: bool,
    created: Timestamp,
    #[serde(deserialize_with = "tagged")]
    fault: Option<Failure>,
}

#[derive(Serialize, Deserialize)]
enum Protocol {
    Oidc(Box<OidcSettings>),
    Saml(Box<SamlSettings>),
}

#[derive(Serialize, Deserialize)]
struct OidcSettings {
    issuer: String,
    client_id: String,
    client_secret: Option<Encrypted>,
    trusted_audiences: Vec<String>,
    groups_claim: Option<String>,
    #[serde(deserialize_with = "tagged")]
    last_failure: Option<Failure>,
}

#[derive(Serialize, Deserialize)]
pub struct Domain {
    organization: OrganizationId,
    domain: String,
    txt_value: String,
    created: Timestamp,
    verified: Option<Timestamp>,
    #[serde(skip_deserializing)]
    allows_joining: bool,
}

#[derive(Serialize, Deserialize)]
pub struct TestLogin {
    organization: OrganizationId,
    connection: ConnectionId,
    time: Timestamp,
    email: Option<String>,
    attributes: ReceivedAttributes,
    result: TestResult,
}

#[derive(Serialize, Deserialize)]
enum TestResult {
    Accepted(#[serde(serialize_with = "as_list")] RoleId),
    AddressRejected,
    Failed(String),
}

fn as_list<S: Serializer>(role: &RoleId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq([role])
}
