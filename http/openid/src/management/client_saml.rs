//! The field `saml` of a client.

use std::collections::BTreeMap;

use janua_actors::error::RequestError;
use janua_http::error::Error;
use janua_http::request::json;
use janua_openid_actors::{Provider, SamlMetadata};
use janua_openid_state::{Client, ClientSettings, Saml, SamlAttribute, SamlKeys};
use janua_state::frame::view::View;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::client_options::{SamlAttributeFormat, SamlNameId};
use super::client_types::set;

/// Fields that a configuration document can set if the client has `saml`.
pub(super) const FIELDS: [&str; 12] = [
    "clientId",
    "name",
    "saml",
    "logoUrl",
    "homeUrl",
    "access",
    "organizationId",
    "subject",
    "redirectPatterns",
    "roleClaims",
    "requireVerifiedEmail",
    "enabled",
];

/// A SAML application. In a change, absent fields stay.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ClientSaml {
    /// Metadata of the application. It fills those of `entityId`, `acsUrls`, `acsIndexes`,
    /// `certificates` and `sloUrl` that the request omits. It also adds the usual required attributes,
    /// and selects the `nameId` of a new client. It is not stored.
    #[schema(write_only, example = "<EntityDescriptor …")]
    metadata_xml: Option<String>,
    #[serde(skip)]
    metadata: Option<SamlMetadata>,
    /// Entity id of the application, unique in the tenant.
    #[schema(max_length = 1024, example = "https://wiki.example.com/sp")]
    entity_id: Option<String>,
    /// Exact URLs that receive responses by POST. A request that names no URL receives the first.
    #[schema(max_items = 20, example = json!(["https://wiki.example.com/acs"]))]
    acs_urls: Option<Vec<String>>,
    /// The URL in `acsUrls` for each `AssertionConsumerServiceIndex`. A client with one URL needs none.
    #[serde(deserialize_with = "json::clearable")]
    #[schema(value_type = Option<BTreeMap<String, String>>)]
    #[schema(example = json!({ "1": "https://wiki.example.com/acs" }))]
    acs_indexes: Option<BTreeMap<u16, String>>,
    /// Certificates of the application, as PEM. Any of them may sign its requests.
    #[serde(deserialize_with = "json::clearable")]
    #[schema(max_items = 16, example = json!(["-----BEGIN CERTIFICATE-----…"]))]
    certificates: Option<Vec<String>>,
    /// URL that receives logout responses by Redirect.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 2048, example = "https://wiki.example.com/slo")]
    slo_url: Option<Option<String>>,
    /// True if login requests need a signature; false by default.
    require_signed_requests: Option<bool>,
    /// Certificate for which assertions are encrypted, as PEM.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(example = "-----BEGIN CERTIFICATE-----…")]
    encryption_certificate: Option<Option<String>>,
    /// Kind of the NameID; `persistent` by default.
    name_id: Option<SamlNameId>,
    /// A CEL expression for the value of the NameID. It cannot read `user.metadata`.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 2048, example = "user.externalId")]
    name_id_value: Option<Option<String>>,
    /// Attributes of assertions. `null` restores the defaults: `id`, `email` if it is verified,
    /// `firstName`, `lastName` and `groups`.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(value_type = Option<Vec<ClientSamlAttribute>>, max_items = 30)]
    attributes: Option<Option<Vec<SamlAttribute>>>,
    /// The `RelayState` of a login that begins at `startUrl`.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 2048, example = "/dashboard")]
    default_relay_state: Option<Option<String>>,
    /// Maximum lifetime of the application's session in seconds, as `SessionNotOnOrAfter`; `null`
    /// for 24 hours.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(minimum = 60, maximum = 31_536_000, example = 28_800)]
    session_ttl: Option<Option<u32>>,
    /// The class of authentication context for a login with a second factor. The application
    /// receives it also without a request for it.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 256, example = "http://schemas.microsoft.com/claims/multipleauthn")]
    mfa_context: Option<Option<String>>,
    /// True if a request for another NameID format fails; by default, Janua ignores that format.
    strict_name_id_format: Option<bool>,
    /// A name for a second start URL, `saml/clients/NAME` below the issuer. It is unique in the tenant.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 256, example = "aws")]
    start_name: Option<Option<String>>,
}

/// An attribute of assertions.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClientSamlAttribute {
    /// The `Name` of the attribute, unique in the client.
    #[schema(max_length = 256, example = "groups")]
    name: String,
    /// A CEL expression. A list results in several values.
    #[schema(max_length = 2048, example = "user.groups")]
    value: String,
    /// The `NameFormat` of the attribute; `basic` by default.
    #[schema(required = false)]
    name_format: SamlAttributeFormat,
    /// The `FriendlyName` of the attribute.
    #[schema(max_length = 256, example = "Groups")]
    friendly_name: Option<String>,
    /// True if the expression may read `user.metadata`, which users can change.
    #[schema(required = false)]
    user_input: bool,
}

impl ClientSaml {
    /// Parses `metadataXml`. `stored` has the settings of an existing client, whose NameID no metadata changes.
    pub async fn read_metadata(
        &mut self,
        provider: &Provider,
        stored: Option<&ClientSettings>,
    ) -> Result<(), Error> {
        let Some(xml) = self.metadata_xml.take() else { return Ok(()) };
        let metadata = provider.read_saml_metadata(xml).await?;
        let before = stored.and_then(|it| it.saml.as_deref());
        // Invariant: metadata alone cannot change the entity id of a client with `roleClaims`. That id
        // selects which roles are the client's own, so an application could otherwise read the roles of
        // another by naming its id.
        if stored.is_some_and(|it| it.role_claims.is_some())
            && self.entity_id.is_none()
            && before.is_some_and(|it| it.entity_id != metadata.entity_id())
        {
            let rule = "has another entity id; to change that of a client with roleClaims, also send entityId";
            return Err(RequestError::field("saml.metadataXml", rule).into());
        }
        self.name_id.get_or_insert(before.map_or(metadata.name_id(), |it| it.name_id).into());
        self.metadata = Some(metadata);
        Ok(())
    }

    /// Describes the parts of `metadataXml` that the settings do not follow.
    pub fn ignored_by(&self, saml: &Saml) -> Vec<String> {
        self.metadata.as_ref().map(|metadata| metadata.ignored_by(saml)).unwrap_or_default()
    }

    /// Applies the metadata, and then the other fields of the request.
    pub fn apply(&self, saml: &mut Saml) {
        if let Some(metadata) = &self.metadata {
            metadata.fill(saml);
        }
        set(&mut saml.entity_id, &self.entity_id);
        set(&mut saml.acs_urls, &self.acs_urls);
        saml.acs_indexes.retain(|_, url| saml.acs_urls.contains(url));
        set(&mut saml.acs_indexes, &self.acs_indexes);
        set(&mut saml.certificates, &self.certificates);
        set(&mut saml.slo_url, &self.slo_url);
        set(&mut saml.requires_signed_requests, &self.require_signed_requests);
        set(&mut saml.encryption_certificate, &self.encryption_certificate);
        set(&mut saml.name_id, &self.name_id.map(Into::into));
        set(&mut saml.name_id_value, &self.name_id_value);
        set(&mut saml.default_relay_state, &self.default_relay_state);
        set(&mut saml.session_ttl, &self.session_ttl);
        set(&mut saml.mfa_context, &self.mfa_context);
        set(&mut saml.is_name_id_format_strict, &self.strict_name_id_format);
        set(&mut saml.start_name, &self.start_name);
        if let Some(attributes) = self.attributes.clone() {
            saml.attributes = attributes.unwrap_or_else(SamlAttribute::defaults);
        }
    }
}

/// A SAML application, with the values to enter in it.
#[derive(Default, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SamlApplication {
    #[serde(flatten)]
    #[schema(value_type = ClientSaml)]
    fields: Saml,
    /// Entity id of the tenant, which is its OpenID issuer.
    #[schema(example = "https://auth.example.com/tenants/acme")]
    idp_entity_id: String,
    /// URL of the tenant's metadata.
    #[schema(example = "https://auth.example.com/tenants/acme/saml/metadata")]
    idp_metadata_url: String,
    /// URL for requests of logins and logouts.
    #[schema(example = "https://auth.example.com/tenants/acme/saml")]
    idp_sso_url: String,
    /// The active certificate of the tenant, as PEM.
    #[schema(example = "-----BEGIN CERTIFICATE-----…")]
    idp_certificate: String,
    /// URL that begins a login at Janua.
    #[schema(example = "https://auth.example.com/tenants/acme/saml/start/wiki")]
    start_url: String,
    /// The declarations in `metadataXml` that the client does not follow, each with its remedy. Only
    /// the response to a request with metadata has them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    #[schema(example = json!(["The required attribute title is not sent; add it to saml.attributes"]))]
    pub ignored_metadata: Vec<String>,
}

impl SamlApplication {
    /// Creates the form for a configuration document, which omits the tenant's values.
    pub fn new(fields: Saml) -> Self {
        Self { fields, ..Self::default() }
    }

    /// Adds the tenant's values.
    pub fn complete(
        &mut self,
        view: &View<'_>,
        provider: &Provider,
        client: &Client,
    ) -> Result<(), Error> {
        let keys = SamlKeys::read(view)?;
        self.idp_certificate =
            keys.active().map(|it| it.certificate.pem.clone()).unwrap_or_default();
        self.idp_entity_id = provider.issuer();
        self.idp_metadata_url = provider.saml_metadata_url();
        self.idp_sso_url = provider.saml_url();
        self.start_url = provider.saml_start_url(client);
        Ok(())
    }
}
