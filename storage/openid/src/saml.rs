//! SAML applications: clients with the field `saml`.

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use serde::{Deserialize, Serialize};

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

impl Client {
    /// Finds a SAML application, also a disabled one.
    pub fn of_entity_id(view: &View<'_>, entity_id: &str) -> Result<Option<Self>, StorageError> {
        let owner = view.get::<EntityIdOwner>(SecretHash::of(entity_id))?;
        owner.map_or(Ok(None), |EntityIdOwner(id)| view.get::<Self>(id))
    }

    /// Updates the index for a client that is about to be saved or deleted. Rejects the entity id of another client.
    pub(crate) fn index_entity_id(
        &self,
        context: &mut ApplyContext<'_, '_>,
        exists: bool,
    ) -> Result<(), ApplyError> {
        let Some(saml) = &self.settings.saml else { return Ok(()) };
        if let Some(former) = context.get::<Self>(self.id)?.and_then(|it| it.settings.saml) {
            context.delete::<EntityIdOwner>(SecretHash::of(&former.entity_id));
        }
        let key = SecretHash::of(&saml.entity_id);
        if context.contains::<EntityIdOwner>(key)? {
            return Err(Rejection::IdentifierTaken.into());
        }
        if exists {
            context.put::<EntityIdOwner>(key, &EntityIdOwner(self.id))?;
        }
        Ok(())
    }
}
