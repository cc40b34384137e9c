//! Connections of organizations to their identity providers.

use std::fmt;

use garde::Validate;
use janua_actors::capability::single_sign_on::ConnectionUpdate;
use janua_actors::tenant::TenantRef;
use janua_base::ids::ConnectionId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::fields::{FieldValue, Role};
use janua_http::input::{Empty, Json};
use janua_http::output::{Created, Data, Done};
use janua_http::pagination::{ListId, PageInfo, PageQuery};
use janua_http::query::Query;
use janua_http::{json, serialize};
use janua_state::capability::single_sign_on;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::ToSchema;

use super::{READ, WRITE};

const LIST: &str = "/organizations/{orgId}/connections";
const ONE: &str = "/organizations/{orgId}/connections/{connectionId}";

/// The endpoints for connections.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(LIST, READ, Limit::Api, list)
            .describes("List the connections of an organization to its identity providers"),
        post(LIST, WRITE, Limit::Api, create).describes(
            "Connect an OpenID provider; register the redirectUri of the response there",
        ),
        get(ONE, READ, Limit::Api, show)
            .describes("Get a connection")
            .errors(&[Code::ResourceNotFound]),
        patch(ONE, WRITE, Limit::Api, update)
            .describes("Change a connection; absent fields stay unchanged")
            .errors(&[Code::ResourceNotFound]),
        delete(ONE, WRITE, Limit::Api, remove)
            .describes("Delete a connection; users can no longer sign in with it")
            .errors(&[Code::ResourceNotFound]),
    ]
}

/// Protocol of a connection.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ConnectionType {
    /// OpenID Connect.
    Oidc,
}

/// Values of a connection.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ConnectionRequest {
    /// Protocol, which cannot be changed.
    #[garde(skip)]
    r#type: Option<ConnectionType>,
    /// Issuer of the OpenID provider. Required, unless `enabled` is false.
    #[garde(length(max = 2048))]
    #[schema(max_length = 2048, example = "https://login.acme.example")]
    issuer: Option<String>,
    /// Client id at the provider. Required, unless `enabled` is false.
    #[garde(length(max = 1024))]
    #[schema(max_length = 1024, example = "0oa8f3k2m9XyZ1bQ75d7")]
    client_id: Option<String>,
    /// Client secret at the provider. It is never returned.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(inner(inner(custom(secret))))]
    #[schema(
        value_type = Option<String>, format = Password, max_length = 4096,
        example = "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
    )]
    client_secret: Option<Option<String>>,
    /// Audiences that an ID token may have beside the client id.
    #[garde(length(max = 20), inner(inner(length(max = 1024))))]
    #[schema(max_items = 20, example = json!(["https://api.acme.example"]))]
    trusted_audiences: Option<Vec<String>>,
    /// Role of users who join by their first login or by SCIM; `member` by default.
    #[garde(dive)]
    default_role: Option<Role>,
    /// Role by the group that the provider sends, or by the name or `externalId` of a SCIM group. The first entry that
    /// applies counts.
    #[garde(inner(custom(few_groups)))]
    #[schema(
        value_type = Option<std::collections::BTreeMap<String, String>>,
        example = json!({ "IT": "admin", "Sales": "member" })
    )]
    role_mapping: Option<RoleMapping>,
    /// Claim with the groups, instead of `groups` and `roles`: its exact name, else a dotted path. `null` restores these.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(value_type = Option<String>, max_length = 256, example = "realm_access.roles")]
    groups_claim: Option<Option<String>>,
    /// True if a login adds new members. If false, only members and invited people sign in.
    #[garde(skip)]
    #[schema(default = true)]
    jit_provisioning: Option<bool>,
    /// True if members can sign in with it.
    #[garde(skip)]
    #[schema(default = true)]
    enabled: Option<bool>,
}

/// Role by group. The order of the entries counts.
#[derive(Default)]
pub struct RoleMapping(Vec<(String, String)>);

impl<'de> Deserialize<'de> for RoleMapping {
    fn deserialize<D: Deserializer<'de>>(json: D) -> Result<Self, D::Error> {
        json.deserialize_map(Entries)
    }
}

struct Entries;

impl<'de> Visitor<'de> for Entries {
    type Value = RoleMapping;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<RoleMapping, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = map.next_entry()? {
            entries.push(entry);
        }
        Ok(RoleMapping(entries))
    }
}

impl Serialize for RoleMapping {
    fn serialize<S: Serializer>(&self, json: S) -> Result<S::Ok, S::Error> {
        json.collect_map(self.0.iter().map(|(group, role)| (group, role)))
    }
}

fn secret(text: &str, _: &()) -> garde::Result {
    if text.len() <= 4096 { Ok(()) } else { Err(garde::Error::new("is too long")) }
}

fn few_groups(RoleMapping(entries): &RoleMapping, _: &()) -> garde::Result {
    let is_short = entries.iter().all(|(group, _)| group.len() <= 256);
    if entries.len() <= 200 && is_short {
        Ok(())
    } else {
        Err(garde::Error::new("must have at most 200 groups with names of at most 256 bytes"))
    }
}

impl ConnectionRequest {
    fn into_update(self) -> Result<ConnectionUpdate, Error> {
        let mapped = |(group, text): (String, String)| {
            let role = Role::new(text).checked(&format!("roleMapping.{group}"))?;
            Ok::<_, Error>((group, role))
        };
        let role_mapping = self.role_mapping.map(|RoleMapping(entries)| {
            entries.into_iter().map(mapped).collect::<Result<Vec<_>, _>>()
        });
        let client_secret = self.client_secret.map(|secret| {
            let secret = secret.filter(|secret| !secret.is_empty());
            secret.map(|secret| Secret::given(&secret))
        });
        Ok(ConnectionUpdate {
            issuer: self.issuer,
            client_id: self.client_id,
            client_secret,
            trusted_audiences: self.trusted_audiences,
            default_role: self.default_role.value()?,
            role_mapping: role_mapping.transpose()?,
            groups_claim: self.groups_claim.map(Option::unwrap_or_default),
            jit_provisioning: self.jit_provisioning,
            enabled: self.enabled,
        })
    }
}

/// A connection of an organization to its identity provider.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Connection {
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, example = "conn_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: ConnectionId,
    r#type: ConnectionType,
    #[schema(example = "https://login.acme.example")]
    issuer: Option<String>,
    #[schema(example = "0oa8f3k2m9XyZ1bQ75d7")]
    client_id: Option<String>,
    #[schema(example = json!(["https://api.acme.example"]))]
    trusted_audiences: Vec<String>,
    #[schema(example = "member")]
    default_role: String,
    #[schema(
        value_type = std::collections::BTreeMap<String, String>,
        example = json!({ "IT": "admin", "Sales": "member" })
    )]
    role_mapping: RoleMapping,
    /// Claim with the groups; `null` for `groups` and `roles`.
    #[schema(example = "realm_access.roles")]
    groups_claim: Option<String>,
    /// True if a login adds new members.
    jit_provisioning: bool,
    enabled: bool,
    /// URL to register at the provider.
    #[schema(
        example = "https://id.example.com/auth/oauth/conn_01jhmz5ajs9p9tbgc0n4d5x9xq/callback"
    )]
    redirect_uri: String,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    created_at: Timestamp,
}

/// The connections of an organization.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Connections {
    connections: Vec<Connection>,
    #[serde(flatten)]
    page: PageInfo,
}

impl Connection {
    fn of(tenant: &TenantRef, connection: single_sign_on::Connection) -> Self {
        let mapping = connection.role_mapping.into_iter();
        Self {
            redirect_uri: tenant.callback_url(connection.id),
            id: connection.id,
            r#type: ConnectionType::Oidc,
            issuer: Some(connection.issuer).filter(|issuer| !issuer.is_empty()),
            client_id: Some(connection.client_id).filter(|id| !id.is_empty()),
            trusted_audiences: connection.trusted_audiences,
            default_role: connection.default_role.name(),
            role_mapping: RoleMapping(mapping.map(|(group, role)| (group, role.name())).collect()),
            groups_claim: connection.groups_claim,
            jit_provisioning: connection.allows_jit_provisioning,
            enabled: connection.is_enabled,
            created_at: connection.created,
        }
    }
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<Connections>, Error> {
    let tenant = call.tenant()?;
    let list = ListId::new(&call, "connections", &());
    let found = tenant.connections(call.organization()?, &list.request(page)?).await?;
    let found = found.try_filter_map(|one| Ok::<_, Error>(Some(Connection::of(tenant, one))))?;
    let (connections, page) = list.split(found);
    Ok(Data(Connections { connections, page }))
}

async fn create(
    call: Call,
    Json(body): Json<ConnectionRequest>,
) -> Result<Created<Connection>, Error> {
    let tenant = call.tenant()?;
    let update = body.into_update()?;
    let update = ConnectionUpdate { enabled: Some(update.enabled.unwrap_or(true)), ..update };
    let connection = tenant.create_connection(&call.context(), update).await?;
    Ok(Created(Connection::of(tenant, connection)))
}

async fn show(call: Call, _: Empty) -> Result<Data<Connection>, Error> {
    let tenant = call.tenant()?;
    let id = call.parameter("connectionId")?;
    let connection = tenant.connection(call.organization()?, id).await?;
    Ok(Data(Connection::of(tenant, connection)))
}

async fn update(
    call: Call,
    Json(body): Json<ConnectionRequest>,
) -> Result<Data<Connection>, Error> {
    let tenant = call.tenant()?;
    let (id, update) = (call.parameter("connectionId")?, body.into_update()?);
    let connection = tenant.update_connection(&call.context(), id, update).await?;
    Ok(Data(Connection::of(tenant, connection)))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("connectionId")?;
    call.tenant()?.delete_connection(&call.context(), id).await?;
    Ok(Done("Connection deleted successfully"))
}
