//! Bodies of the responses.

use std::collections::BTreeMap;

use janua_base::timestamp::Timestamp;
use janua_http::types::pagination::PageInfo;
use janua_ldap_actors::TestStep;
use janua_ldap_state::{self as records, Attributes, Preset, Search};
use serde::Serialize;
use utoipa::ToSchema;

/// A connection to a directory.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LdapConnection {
    /// Unique id of the connection.
    #[schema(example = "ldp_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    pub id: String,
    /// Display name of the connection.
    #[schema(example = "Corp")]
    name: String,
    /// Kind of directory, which sets the default filters and attributes: `activeDirectory`,
    /// `openLdap` or `freeIpa`.
    #[schema(value_type = String, example = "activeDirectory")]
    preset: Preset,
    /// URLs of the directory's replicas, in the order of preference.
    #[schema(example = json!(["ldaps://dc1.corp.example"]))]
    urls: Vec<String>,
    /// Your certificate authority for the directory's servers, as PEM; `null` if none is set.
    #[schema(example = "-----BEGIN CERTIFICATE-----…")]
    ca_certificate: Option<String>,
    /// Name of the service account with which Janua searches the directory.
    #[schema(example = "janua@corp.example")]
    bind_dn: String,
    /// Search that finds the users.
    users: LdapSearch,
    /// Search that finds the groups; `null` if groups are not synchronized.
    groups: Option<LdapSearch>,
    /// LDAP attribute for each field of a user.
    attributes: LdapAttributes,
    /// True if the directory's email addresses count as verified. An entry then takes over the
    /// local account with its email address.
    trust_email: bool,
    /// Time between two synchronizations, in seconds; 600 by default.
    #[schema(example = 600)]
    sync_interval: u32,
    /// Seconds after a complete synchronization in which passkeys and renewals of sessions work while
    /// the directory is down; 86400 by default.
    #[schema(example = 86400)]
    max_staleness: u32,
    /// True if the directory's users can sign in.
    enabled: bool,
    /// The source of the document that manages it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    pub managed_by: Option<String>,
    /// Time at which the connection was created.
    created_at: Timestamp,
    /// Time of the last change of the connection.
    updated_at: Timestamp,
}

/// The entries of a subtree.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct LdapSearch {
    /// Distinguished name of the entry below which Janua searches.
    #[schema(example = "DC=corp,DC=example")]
    base_dn: String,
    /// LDAP filter that entries must match (RFC 4515). The default comes from the preset.
    #[schema(example = "(objectClass=user)")]
    filter: String,
}

/// The attribute of each field.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct LdapAttributes {
    /// Attribute with the permanent id that matches an entry to its account.
    #[schema(example = "objectGUID")]
    id: String,
    /// Attribute with the username.
    #[schema(example = "sAMAccountName")]
    username: String,
    /// Attribute with the email address; `mail` by default.
    #[schema(example = "mail")]
    email: String,
    /// Attribute with the given name; `givenName` by default.
    #[schema(example = "givenName")]
    first_name: String,
    /// Attribute with the family name; `sn` by default.
    #[schema(example = "sn")]
    last_name: String,
    /// Attribute for each key of `appMetadata` that comes from the directory.
    #[schema(example = json!({ "department": "department" }))]
    app_metadata: BTreeMap<String, String>,
}

impl From<records::LdapConnection> for LdapConnection {
    fn from(connection: records::LdapConnection) -> Self {
        let settings = connection.settings;
        let search = |Search { base_dn, filter }| LdapSearch { base_dn, filter };
        let Attributes { id, username, email, first_name, last_name, app_metadata } =
            settings.attributes;
        Self {
            id: connection.id.to_string(),
            name: settings.name,
            preset: settings.preset,
            urls: settings.urls,
            ca_certificate: settings.ca_certificate,
            bind_dn: settings.bind_dn,
            users: search(settings.users),
            groups: settings.groups.map(search),
            attributes: LdapAttributes { id, username, email, first_name, last_name, app_metadata },
            trust_email: settings.trust_email,
            sync_interval: settings.sync_interval,
            max_staleness: settings.max_staleness,
            enabled: settings.enabled,
            managed_by: None,
            created_at: connection.created,
            updated_at: connection.updated,
        }
    }
}

/// A page of LDAP connections.
#[derive(Serialize, ToSchema)]
pub(crate) struct LdapConnections {
    /// LDAP connections on this page. A tenant has at most five.
    pub connections: Vec<LdapConnection>,
    #[serde(flatten)]
    pub page: PageInfo,
}

/// The steps of a test, up to the first failure.
#[derive(Serialize, ToSchema)]
pub(crate) struct LdapTest {
    /// Steps of the test in their order, up to the first failure.
    pub steps: Vec<LdapTestStep>,
}

/// A step of a test.
#[derive(Serialize, ToSchema)]
pub(crate) struct LdapTestStep {
    /// `connect`, `TLS`, `bind`, `search`, `attributes` or `groups`.
    #[schema(example = "connect")]
    name: &'static str,
    /// True if the step succeeded.
    ok: bool,
    /// The result, or what to change.
    #[schema(example = "Connected to ldaps://dc1.corp.example.")]
    message: String,
}

impl From<TestStep> for LdapTestStep {
    fn from(TestStep { name, is_ok, message }: TestStep) -> Self {
        Self { name, ok: is_ok, message }
    }
}
