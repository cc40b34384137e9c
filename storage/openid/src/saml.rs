//! SAML applications: clients with the field `saml`.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use serde::ser::SerializeMap;
use serde::{Deserialize, Serialize, Serializer};

use crate::{AuthMethod, Client, ClientId, ClientSettings};

/// The field `saml` of a client, in records and in the API.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Saml {
    pub entity_id: String,
    /// A request that names no URL receives the first.
    pub acs_urls: Vec<String>,
    /// The application's signing certificates, as PEM.
    pub certificates: Vec<String>,
    pub slo_url: Option<String>,
    #[serde(rename = "requireSignedRequests")]
    pub requires_signed_requests: bool,
    /// The certificate for which assertions are encrypted, as PEM.
    pub encryption_certificate: Option<String>,
    pub name_id: NameIdFormat,
    /// A CEL expression that replaces the usual value of the format.
    pub name_id_value: Option<String>,
    pub attributes: Vec<SamlAttribute>,
    pub default_relay_state: Option<String>,
    /// The URL in `acs_urls` for each `AssertionConsumerServiceIndex`.
    pub acs_indexes: BTreeMap<u16, String>,
    /// Maximum lifetime of the application's session in seconds, instead of 24 hours.
    pub session_ttl: Option<u32>,
    /// The class of authentication context by which the application recognizes a second factor.
    pub mfa_context: Option<String>,
    /// True if a request for another NameID format fails.
    #[serde(rename = "strictNameIdFormat")]
    pub is_name_id_format_strict: bool,
    /// The end of a second URL that begins a login, unique in the tenant.
    pub start_name: Option<String>,
}

/// The field `saml` in an event. It omits the rarely used fields while they are empty.
pub(crate) struct SamlSnapshot<'a>(pub &'a Saml);

impl Serialize for SamlSnapshot<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        fn add_unless_empty<M: SerializeMap, T: Serialize + Default + PartialEq>(
            map: &mut M,
            name: &str,
            value: &T,
        ) -> Result<(), M::Error> {
            if *value == T::default() { Ok(()) } else { map.serialize_entry(name, value) }
        }

        let saml = self.0;
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("entityId", &saml.entity_id)?;
        map.serialize_entry("acsUrls", &saml.acs_urls)?;
        map.serialize_entry("certificates", &saml.certificates)?;
        map.serialize_entry("sloUrl", &saml.slo_url)?;
        map.serialize_entry("requireSignedRequests", &saml.requires_signed_requests)?;
        map.serialize_entry("encryptionCertificate", &saml.encryption_certificate)?;
        map.serialize_entry("nameId", &saml.name_id)?;
        map.serialize_entry("nameIdValue", &saml.name_id_value)?;
        map.serialize_entry("attributes", &saml.attributes)?;
        map.serialize_entry("defaultRelayState", &saml.default_relay_state)?;
        add_unless_empty(&mut map, "acsIndexes", &saml.acs_indexes)?;
        add_unless_empty(&mut map, "sessionTtl", &saml.session_ttl)?;
        add_unless_empty(&mut map, "mfaContext", &saml.mfa_context)?;
        add_unless_empty(&mut map, "strictNameIdFormat", &saml.is_name_id_format_strict)?;
        add_unless_empty(&mut map, "startName", &saml.start_name)?;
        map.end()
    }
}

/// The kind of a NameID. Append-only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NameIdFormat {
    #[default]
    Persistent,
    Email,
    Username,
    Transient,
}

/// An attribute of assertions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SamlAttribute {
    pub name: String,
    /// A CEL expression.
    pub value: String,
    #[serde(default)]
    pub name_format: AttributeFormat,
    pub friendly_name: Option<String>,
    /// True if the expression may read `user.metadata`.
    #[serde(rename = "userInput", default)]
    pub has_user_input: bool,
}

/// The `NameFormat` of an attribute. Append-only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AttributeFormat {
    #[default]
    Basic,
    Uri,
    Unspecified,
}

impl SamlAttribute {
    /// The attributes of a client that names none.
    pub fn defaults() -> Vec<Self> {
        let attribute = |name: &str, value: &str| Self {
            name: name.into(),
            value: value.into(),
            ..Self::default()
        };
        vec![
            attribute("id", "user.id"),
            attribute("email", "user.emailVerified ? user.email : null"),
            attribute("firstName", "user.firstName"),
            attribute("lastName", "user.lastName"),
            attribute("groups", "user.groups"),
        ]
    }
}

impl ClientSettings {
    /// The defaults of a SAML application. It has no secret and no grant type.
    pub fn for_saml() -> Self {
        Self {
            saml: Some(Box::new(Saml { attributes: SamlAttribute::defaults(), ..Saml::default() })),
            auth_method: AuthMethod::None,
            grant_types: Vec::new(),
            is_first_party: true,
            ..Self::default()
        }
    }
}

/// The client with an entity id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntityIdOwner(ClientId);

impl Record for EntityIdOwner {
    const KIND: u16 = 270;
    const BOUND: Bound = Bound::Per("Client");
    /// Digest of the entity id.
    type Key<'a> = SecretHash;
}

/// The client with a `startName`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StartNameOwner(ClientId);

impl Record for StartNameOwner {
    const KIND: u16 = 290;
    const BOUND: Bound = Bound::Per("Client");
    /// Digest of the name.
    type Key<'a> = SecretHash;
}

impl Client {
    /// Finds a SAML application, also a disabled one.
    pub fn of_entity_id(view: &View<'_>, entity_id: &str) -> Result<Option<Self>, StorageError> {
        let owner = view.get::<EntityIdOwner>(SecretHash::of(entity_id))?;
        owner.map_or(Ok(None), |EntityIdOwner(id)| view.get::<Self>(id))
    }

    /// Does the same by its `startName`.
    pub fn of_start_name(view: &View<'_>, name: &str) -> Result<Option<Self>, StorageError> {
        let owner = view.get::<StartNameOwner>(SecretHash::of(name))?;
        owner.map_or(Ok(None), |StartNameOwner(id)| view.get::<Self>(id))
    }

    /// Updates the indexes for a client that is about to be saved or deleted. Rejects the names of another client.
    pub(crate) fn index_saml_names(
        &self,
        context: &mut ApplyContext<'_, '_>,
        exists: bool,
    ) -> Result<(), ApplyError> {
        let Some(saml) = &self.settings.saml else { return Ok(()) };
        if let Some(former) = context.get::<Self>(self.id)?.and_then(|it| it.settings.saml) {
            context.delete::<EntityIdOwner>(SecretHash::of(&former.entity_id));
            if let Some(name) = &former.start_name {
                context.delete::<StartNameOwner>(SecretHash::of(name));
            }
        }
        if !exists {
            return Ok(());
        }
        let key = SecretHash::of(&saml.entity_id);
        if context.contains::<EntityIdOwner>(key)? {
            return Err(Rejection::IdentifierTaken.into());
        }
        context.put::<EntityIdOwner>(key, &EntityIdOwner(self.id))?;
        if let Some(key) = saml.start_name.as_deref().map(SecretHash::of) {
            if context.contains::<StartNameOwner>(key)? {
                return Err(Rejection::IdentifierTaken.into());
            }
            context.put::<StartNameOwner>(key, &StartNameOwner(self.id))?;
        }
        Ok(())
    }
}
