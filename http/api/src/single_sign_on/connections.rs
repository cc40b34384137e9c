//! Connections of organizations to their identity providers.

use garde::Validate;
use janua_actors::tenant::TenantRef;
use janua_base::ids::ConnectionId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::request::json;
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_identity::single_sign_on::{
    ConnectionKind, ConnectionUpdate, Connections, MetadataSource, Saml,
};
use janua_state::identity::single_sign_on::{self, ConnectionChanges};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::saml::{AttributeMapping, ConnectionCertificate, ConnectionFailure, ConnectionWarning};
use super::{READ, WRITE};

const LIST: &str = "/organizations/{orgId}/connections";
const ONE: &str = "/organizations/{orgId}/connections/{connectionId}";

/// The endpoints for connections.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(LIST, READ, Limit::Api, list)
            .describes("List the connections of an organization to its identity providers"),
        post(LIST, WRITE, Limit::Api, create).describes(
            "Connect an identity provider; register redirectUri (OIDC) or spMetadataUrl (SAML) there",
        )
        .errors(&[Code::FeatureNotEnabled, Code::EmailNotVerified]),
        get(ONE, READ, Limit::Api, show)
            .describes("Get a connection"),
        patch(ONE, WRITE, Limit::Api, update)
            .describes("Change a connection; absent fields stay unchanged")
            .errors(&[Code::FeatureNotEnabled, Code::EmailNotVerified]),
        delete(ONE, WRITE, Limit::Api, remove)
            .describes("Delete a connection; users can no longer sign in with it"),
    ]
}

/// Protocol of a connection.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ConnectionType {
    /// OpenID Connect.
    Oidc,
    /// SAML 2.0.
    Saml,
}

/// Values of a connection. A field of the other protocol is invalid.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({
    "type": "oidc", "issuer": "https://login.acme.example", "clientId": "0oa8f3k2m9XyZ1bQ75d7",
    "clientSecret": "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
})))]
#[serde(rename_all = "camelCase", default)]
pub struct ConnectionRequest {
    /// Protocol, which cannot be changed; `oidc` by default.
    #[garde(skip)]
    r#type: Option<ConnectionType>,
    /// OIDC: issuer of the provider. Required, unless `enabled` is false.
    #[garde(length(max = 2048))]
    #[schema(max_length = 2048, example = "https://login.acme.example")]
    issuer: Option<String>,
    /// OIDC: client id at the provider. Required, unless `enabled` is false.
    #[garde(length(max = 1024))]
    #[schema(max_length = 1024, example = "0oa8f3k2m9XyZ1bQ75d7")]
    client_id: Option<String>,
    /// OIDC: client secret at the provider. It is never returned.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(inner(inner(custom(secret))))]
    #[schema(
        value_type = Option<String>, format = Password, max_length = 4096,
        example = "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
    )]
    client_secret: Option<Option<String>>,
    /// OIDC: audiences that an ID token may have beside the client id.
    #[garde(length(max = 20), inner(inner(length(max = 1024))))]
    #[schema(max_items = 20, example = json!(["https://api.acme.example"]))]
    trusted_audiences: Option<Vec<String>>,
    // An ignored `viewer` would silently become `member`, so these two fields are refused, unlike other unknown ones.
    #[garde(custom(in_role_mapping))]
    #[schema(ignore)]
    default_role: Option<Value>,
    #[garde(custom(in_role_mapping))]
    #[schema(ignore)]
    role_mapping: Option<Value>,
    /// OIDC: claim with the groups, instead of `groups` and `roles`: its exact name, else a dotted path. `null` restores these.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(value_type = Option<String>, max_length = 256, example = "realm_access.roles")]
    groups_claim: Option<Option<String>>,
    /// SAML: URL of the provider's metadata, which is read every six hours. It or `metadataXml` is required, unless
    /// `enabled` is false.
    #[garde(length(max = 2048))]
    #[schema(max_length = 2048, example = "https://login.acme.example/saml/metadata")]
    metadata_url: Option<String>,
    /// SAML: the provider's metadata, at most 512 KiB. It replaces `metadataUrl`, and is never returned.
    #[garde(skip)]
    #[schema(example = "<EntityDescriptor>…</EntityDescriptor>")]
    metadata_xml: Option<String>,
    /// SAML: entity id of a former service provider. Only a server sets it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(value_type = Option<String>, example = "urn:auth0:example:acme")]
    sp_entity_id: Option<Option<String>>,
    /// SAML: URL that your proxy forwards to `acsUrl`. Only a server sets it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(value_type = Option<String>, example = "https://login.example.com/callback")]
    acs_alias: Option<Option<String>>,
    /// SAML: attribute names instead of the default ones. The object replaces the stored one; `null` restores the defaults.
    #[serde(deserialize_with = "AttributeMapping::object_or_null")]
    #[garde(dive)]
    attribute_mapping: Option<AttributeMapping>,
    /// SAML: the entry of the tenant's `redirectUrls` that receives IdP-initiated logins. `null` turns them off.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(value_type = Option<String>, example = "https://app.example.com/auth/callback")]
    idp_initiated_redirect_uri: Option<Option<String>>,
    /// True if a login adds new members. If false, only members and invited people sign in.
    #[garde(skip)]
    #[schema(default = true)]
    jit_provisioning: Option<bool>,
    /// True if its logins meet `login.mfa`. Only a server sets it.
    #[garde(skip)]
    trust_mfa: Option<bool>,
    /// True if members can sign in with it.
    #[garde(skip)]
    #[schema(default = true)]
    enabled: Option<bool>,
}

fn secret(text: &str, _: &()) -> garde::Result {
    if text.len() <= 4096 { Ok(()) } else { Err(garde::Error::new("is too long")) }
}

fn in_role_mapping(value: &Option<Value>, _: &()) -> garde::Result {
    let rule = "is no field of a connection; use PUT /organizations/{orgId}/role-mapping";
    if value.is_none() { Ok(()) } else { Err(garde::Error::new(rule)) }
}

impl ConnectionRequest {
    fn into_update(self) -> Result<ConnectionUpdate, Error> {
        let client_secret = self.client_secret.map(|secret| {
            let secret = secret.filter(|secret| !secret.is_empty());
            secret.map(|secret| Secret::given(&secret))
        });
        let kind = self.r#type.map(|given| match given {
            ConnectionType::Oidc => ConnectionKind::Oidc,
            ConnectionType::Saml => ConnectionKind::Saml,
        });
        let metadata = MetadataSource::of(self.metadata_url, self.metadata_xml)?;
        let changes = ConnectionChanges {
            attribute_mapping: self.attribute_mapping.map(Into::into),
            idp_initiated_page: self.idp_initiated_redirect_uri,
            sp_entity_id: self.sp_entity_id,
            acs_alias: self.acs_alias,
            issuer: self.issuer,
            client_id: self.client_id,
            trusted_audiences: self.trusted_audiences,
            groups_claim: self.groups_claim,
            allows_jit_provisioning: self.jit_provisioning,
            trusts_mfa: self.trust_mfa,
            is_enabled: self.enabled,
            ..ConnectionChanges::default()
        };
        Ok(ConnectionUpdate { kind, client_secret, metadata, changes })
    }
}

/// A connection of an organization to its identity provider. The fields of the other protocol are `null` or empty.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Connection {
    /// Unique id of the connection. Logins use it as the name of the provider.
    #[schema(value_type = String, example = "conn_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: ConnectionId,
    /// Protocol of the connection: `oidc` for OpenID Connect, or `saml` for SAML 2.0.
    r#type: ConnectionType,
    /// OIDC: issuer URL of the provider; `null` until it is set.
    #[schema(example = "https://login.acme.example")]
    issuer: Option<String>,
    /// OIDC: client id at the provider; `null` until it is set.
    #[schema(example = "0oa8f3k2m9XyZ1bQ75d7")]
    client_id: Option<String>,
    /// OIDC: audiences that an ID token may have beside the client id.
    #[schema(example = json!(["https://api.acme.example"]))]
    trusted_audiences: Vec<String>,
    /// Claim with the groups; `null` for `groups` and `roles`.
    #[schema(example = "realm_access.roles")]
    groups_claim: Option<String>,
    /// True if a login adds new members.
    jit_provisioning: bool,
    /// True if logins through the connection meet the tenant's rule for second factors.
    trust_mfa: bool,
    /// True if members can sign in through the connection.
    enabled: bool,
    /// OIDC: URL to register at the provider.
    #[schema(
        example = "https://id.example.com/auth/oauth/conn_01jhmz5ajs9p9tbgc0n4d5x9xq/callback"
    )]
    redirect_uri: String,
    /// SAML: entity id of the service provider, also called audience.
    #[schema(example = "https://id.example.com/auth/saml/default/conn_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    sp_entity_id: Option<String>,
    /// SAML: URL of the assertion consumer service.
    #[schema(
        example = "https://id.example.com/auth/saml/default/conn_01jhmz5ajs9p9tbgc0n4d5x9xq/acs"
    )]
    acs_url: Option<String>,
    /// SAML: URL of a former service provider that your proxy forwards to `acsUrl`; `null` if there
    /// is none.
    #[schema(example = "https://login.example.com/callback")]
    acs_alias: Option<String>,
    /// SAML: URL of the service provider's metadata.
    #[schema(
        example = "https://id.example.com/auth/saml/default/conn_01jhmz5ajs9p9tbgc0n4d5x9xq/metadata"
    )]
    sp_metadata_url: Option<String>,
    /// SAML: URL of the identity provider's metadata; `null` if it was uploaded.
    #[schema(example = "https://login.acme.example/saml/metadata")]
    metadata_url: Option<String>,
    /// SAML: entity id of the identity provider.
    #[schema(example = "https://login.acme.example/saml")]
    idp_entity_id: Option<String>,
    /// SAML: login URL of the identity provider.
    #[schema(example = "https://login.acme.example/saml/sso")]
    sso_url: Option<String>,
    /// SAML: signing certificates from the identity provider's metadata.
    certificates: Vec<ConnectionCertificate>,
    /// SAML: attribute names that replace the default ones; `null` for an OIDC connection.
    attribute_mapping: Option<AttributeMapping>,
    /// SAML: page that receives IdP-initiated logins; `null` if they are off.
    #[schema(example = "https://app.example.com/auth/callback")]
    idp_initiated_redirect_uri: Option<String>,
    /// Problems that an owner should correct.
    warnings: Vec<ConnectionWarning>,
    /// The last failed login; `null` if there was none. It remains after successful logins.
    last_failure: Option<ConnectionFailure>,
    /// Time at which the connection was created.
    created_at: Timestamp,
}

/// The connections of an organization.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Connections)]
pub struct ConnectionList {
    /// Single sign-on connections on this page.
    connections: Vec<Connection>,
    #[serde(flatten)]
    page: PageInfo,
}

impl Connection {
    fn of(tenant: &TenantRef, connection: single_sign_on::Connection) -> Self {
        let oidc = connection.oidc();
        let saml = connection.saml();
        let idp = connection.metadata();
        let known = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let sp = saml.map(|saml| Saml::of(tenant).service_provider_urls(&connection, saml));
        let fault = connection.fault.as_ref().filter(|_| connection.is_failing());
        let warnings =
            Saml::of(tenant).warnings(&connection).into_iter().map(ConnectionWarning::from);
        Self {
            id: connection.id,
            r#type: if saml.is_some() { ConnectionType::Saml } else { ConnectionType::Oidc },
            issuer: oidc.and_then(|oidc| known(&oidc.issuer)),
            client_id: oidc.and_then(|oidc| known(&oidc.client_id)),
            trusted_audiences: oidc.map(|oidc| oidc.trusted_audiences.clone()).unwrap_or_default(),
            groups_claim: oidc.and_then(|oidc| oidc.groups_claim.clone()),
            jit_provisioning: connection.allows_jit_provisioning,
            trust_mfa: connection.trusts_mfa,
            enabled: connection.is_enabled,
            redirect_uri: Connections::of(tenant).callback_url(connection.id, Some(&connection)),
            sp_entity_id: sp.as_ref().map(|sp| sp.entity_id.clone()),
            acs_url: sp.as_ref().map(|sp| sp.acs.clone()),
            acs_alias: saml.and_then(|saml| saml.acs_alias.clone()),
            sp_metadata_url: sp.map(|sp| sp.metadata),
            metadata_url: idp.and_then(|idp| idp.url.clone()),
            idp_entity_id: idp.map(|idp| idp.entity_id.clone()),
            sso_url: idp.map(|idp| idp.sso_url.clone()),
            certificates: idp.iter().flat_map(|idp| &idp.certificates).map(Into::into).collect(),
            attribute_mapping: saml.map(|saml| saml.attribute_mapping.clone().into()),
            idp_initiated_redirect_uri: saml.and_then(|saml| saml.idp_initiated_page.clone()),
            warnings: fault.map(ConnectionWarning::of_fault).into_iter().chain(warnings).collect(),
            last_failure: connection.last_failure().cloned().map(Into::into),
            created_at: connection.created,
        }
    }
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<ConnectionList>, Error> {
    let tenant = call.tenant()?;
    let list = ListId::new(&call, "connections", &());
    let found = Connections::of(tenant).list(call.organization()?, &list.request(page)?).await?;
    let found = found.try_filter_map(|one| Ok::<_, Error>(Some(Connection::of(tenant, one))))?;
    let (connections, page) = list.split(found);
    Ok(Data(ConnectionList { connections, page }))
}

async fn create(
    call: Call,
    Json(body): Json<ConnectionRequest>,
) -> Result<Created<Connection>, Error> {
    let tenant = call.tenant()?;
    let mut update = body.into_update()?;
    update.changes.is_enabled.get_or_insert(true);
    let connection = Connections::of(tenant).create(&call.context(), update).await?;
    Ok(Created(Connection::of(tenant, connection)))
}

async fn show(call: Call, _: Empty) -> Result<Data<Connection>, Error> {
    let tenant = call.tenant()?;
    let id = call.parameter("connectionId")?;
    let connection = Connections::of(tenant).get(call.organization()?, id).await?;
    Ok(Data(Connection::of(tenant, connection)))
}

async fn update(
    call: Call,
    Json(body): Json<ConnectionRequest>,
) -> Result<Data<Connection>, Error> {
    let tenant = call.tenant()?;
    let id = call.parameter("connectionId")?;
    let update = body.into_update()?;
    let connection = Connections::of(tenant).update(&call.context(), id, update).await?;
    Ok(Data(Connection::of(tenant, connection)))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("connectionId")?;
    Connections::of(call.tenant()?).delete(&call.context(), id).await?;
    Ok(Done("Connection deleted successfully"))
}
