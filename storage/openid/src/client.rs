//! Clients: the applications that request tokens.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use janua_state::frame::command::{ApplyError, ImpersonalReply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::definition::{Define, Definition};
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::groups::GroupId;
use janua_state::identity::tenants::Algorithm;
use janua_state::identity::tenants::claims::ClaimDefinition;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use crate::{
    AccessRule, AccessTokenType, AuthMethod, ClientId, ExchangeRule, ForwardAuth, GrantType,
    ResourceServerId, RightsHistory, RoleClaims, Saml, Sdk, SubjectSource, Username, Workload,
};

/// Origin of a client. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    /// A server of the tenant has created it.
    Api,
    /// It has registered itself (RFC 7591).
    Registration,
    /// The metadata document at this URL describes it. Only its grants store it.
    Document(String),
}

impl Source {
    /// The source of the URLs of such a client.
    pub fn of_urls(&self) -> UrlSource {
        if *self == Self::Api { UrlSource::Server } else { UrlSource::Stranger }
    }

    /// The name in responses and events.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Api => "api",
            Self::Registration => "registration",
            Self::Document(_) => "document",
        }
    }
}

/// A resource server that a client may use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientResource {
    /// A later resource server with the same identifier is another one.
    pub server: ResourceServerId,
    pub identifier: String,
    pub scopes: Vec<String>,
}

/// The part of a client that its creator chooses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientSettings {
    pub name: String,
    pub auth_method: AuthMethod,
    pub grant_types: Vec<GrantType>,
    pub redirect_uris: Vec<String>,
    /// Redirect URIs with `*` that a former server has accepted. They match no request.
    pub redirect_patterns: Vec<String>,
    /// Further redirect URIs at the origins of those patterns. A document does not manage them.
    pub allowed_redirect_uris: Vec<String>,
    pub post_logout_redirect_uris: Vec<String>,
    pub backchannel_logout_uri: Option<String>,
    pub forward_auth: Option<ForwardAuth>,
    /// Set for the whole life of an application with an SDK, and never for another client.
    pub sdk: Option<Sdk>,
    /// Set for the whole life of a SAML application, and never for another client.
    pub saml: Option<Box<Saml>>,
    /// Public keys: a JWK Set in text form.
    pub jwks: Option<String>,
    pub jwks_uri: Option<String>,
    /// The workloads for `federated_jwt`.
    pub federation: Vec<Workload>,
    pub logo_url: Option<String>,
    /// The link on the page of a user's applications.
    pub home_url: Option<String>,
    pub access: AccessRule,
    /// Scopes that are added to every request.
    pub default_scopes: Vec<String>,
    /// Standard scopes that no request receives.
    pub denied_scopes: Vec<String>,
    /// The groups whose members receive `offline_access`; `None` for every user.
    pub offline_groups: Option<Vec<GroupId>>,
    pub subject: SubjectSource,
    pub claims: Vec<ClaimDefinition>,
    /// True if the `aud` of access tokens also names the client.
    pub audience_includes_client: bool,
    /// An expression with the list of further values of that `aud`.
    pub additional_audiences: Option<String>,
    pub role_claims: Option<RoleClaims>,
    /// A public client rotates them in any case.
    pub rotates_refresh_tokens: bool,
    /// True if users are not asked for consent.
    pub is_first_party: bool,
    /// The only organization whose members may use the client.
    pub organization: Option<OrganizationId>,
    pub resources: Vec<ClientResource>,
    pub exchanges: Vec<ExchangeRule>,
    /// Identifiers of the resources whose access tokens the client may introspect.
    pub introspects: Vec<String>,
    pub requires_pkce: bool,
    pub requires_par: bool,
    pub requires_dpop: bool,
    pub requires_verified_email: bool,
    pub username: Username,
    pub id_token_algorithm: Algorithm,
    pub access_token_algorithm: Algorithm,
    pub access_token_type: AccessTokenType,
    /// Lifetime of access tokens in seconds, instead of the tenant's.
    pub access_ttl: Option<u32>,
    pub is_enabled: bool,
    /// Origins at which every URL is a redirect URI, for logins and logouts.
    pub redirect_origins: Vec<String>,
}

impl Default for ClientSettings {
    fn default() -> Self {
        Self {
            name: String::new(),
            auth_method: AuthMethod::SecretBasic,
            grant_types: vec![GrantType::AuthorizationCode, GrantType::RefreshToken],
            redirect_uris: Vec::new(),
            redirect_patterns: Vec::new(),
            allowed_redirect_uris: Vec::new(),
            post_logout_redirect_uris: Vec::new(),
            backchannel_logout_uri: None,
            forward_auth: None,
            sdk: None,
            saml: None,
            jwks: None,
            jwks_uri: None,
            federation: Vec::new(),
            logo_url: None,
            home_url: None,
            access: AccessRule::OPEN,
            default_scopes: Vec::new(),
            denied_scopes: Vec::new(),
            offline_groups: None,
            subject: SubjectSource::Id,
            claims: Vec::new(),
            audience_includes_client: false,
            additional_audiences: None,
            role_claims: None,
            rotates_refresh_tokens: true,
            is_first_party: false,
            organization: None,
            resources: Vec::new(),
            exchanges: Vec::new(),
            introspects: Vec::new(),
            requires_pkce: false,
            requires_par: false,
            requires_dpop: false,
            requires_verified_email: true,
            username: Username::Name,
            id_token_algorithm: Algorithm::RS256,
            access_token_algorithm: Algorithm::RS256,
            access_token_type: AccessTokenType::AtJwt,
            access_ttl: None,
            is_enabled: true,
            redirect_origins: Vec::new(),
        }
    }
}

impl ClientSettings {
    /// The same settings for a disabled client.
    pub fn disabled(&self) -> Self {
        Self { is_enabled: false, ..self.clone() }
    }

    /// The field that makes the client an application without OAuth, for its whole life.
    pub fn kind_field(&self) -> Option<&'static str> {
        self.sdk.as_ref().map(|_| "sdk").or(self.saml.as_ref().map(|_| "saml"))
    }

    /// Removes the privileges that a self-registered client never has.
    pub(crate) fn restrict(&mut self) {
        (self.forward_auth, self.sdk, self.saml) = (None, None, None);
        (self.is_first_party, self.requires_pkce) = (false, true);
        self.grant_types.retain(|grant_type| !grant_type.is_for_services());
        self.exchanges.clear();
        self.federation.clear();
        self.redirect_origins.clear();
    }
}

/// A client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Client {
    pub id: ClientId,
    /// The `client_id`, if its creator has chosen one.
    pub chosen_id: Option<String>,
    pub source: Source,
    pub settings: ClientSettings,
    pub secret: Option<SecretHash>,
    /// The secret before the last rotation, and the end of its validity.
    pub previous_secret: Option<(SecretHash, Timestamp)>,
    pub history: RightsHistory,
    /// Number of changes of the settings.
    pub revision: u32,
    pub created: Timestamp,
    /// The [sender](crate::Registration::sender) of a registration.
    pub registrant: Option<SecretHash>,
    /// Time at which a registration without a grant is deleted.
    pub expires: Option<Timestamp>,
}

impl Record for Client {
    const KIND: u16 = 200;
    const LASTING: bool = true;
    const BOUND: Bound = Bound::Rate(&["authentication", "account_changes"]);
    const DEFINE: Option<Define<Self>> = Some(|client, _| {
        if client.is_self_registered() {
            return Ok(Vec::new());
        }
        let values =
            ClientSettings { allowed_redirect_uris: Vec::new(), ..client.settings.disabled() };
        let definition = Definition::new(Self::SECTION, client.id, &values)?;
        Ok(vec![Definition { is_disabled: !client.settings.is_enabled, ..definition }])
    });
    type Key<'a> = ClientId;

    fn expires(&self) -> Option<Timestamp> {
        self.expires
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        self.delete(context)
    }
}

impl ImpersonalReply for Client {}

impl ClientId {
    /// The id behind a `client_id` that nobody has chosen. The URL of a metadata document stands for its digest.
    pub(crate) fn of(client_id: &str) -> Self {
        client_id.parse().unwrap_or_else(|_| {
            let digest = SecretHash::of(client_id).0;
            Self::from_bytes(std::array::from_fn(|index| digest[index]))
        })
    }
}

impl Client {
    /// Name of the clients in the configuration document.
    pub const SECTION: &str = "clients";

    pub(crate) fn new(
        id: ClientId,
        source: Source,
        mut settings: ClientSettings,
        created: Timestamp,
    ) -> Self {
        if source != Source::Api {
            settings.restrict();
        }
        Self {
            id,
            chosen_id: None,
            source,
            settings,
            secret: None,
            previous_secret: None,
            history: RightsHistory::default(),
            revision: 0,
            created,
            registrant: None,
            expires: None,
        }
    }

    /// Creates the client that a metadata document describes.
    pub fn of_document(url: &str, settings: ClientSettings) -> Self {
        Self::new(ClientId::of(url), Source::Document(url.into()), settings, Timestamp::default())
    }

    /// Reads a stored client that may act now.
    pub fn enabled(
        view: &View<'_>,
        id: ClientId,
        now: Timestamp,
    ) -> Result<Option<Self>, StorageError> {
        Ok(view.get::<Self>(id)?.filter(|client| client.can_act(now)))
    }

    /// True if the client is enabled and has not expired.
    pub fn can_act(&self, now: Timestamp) -> bool {
        self.settings.is_enabled && self.expires.is_none_or(|expires| expires > now)
    }

    /// The `client_id` of the protocol.
    pub fn client_id(&self) -> String {
        self.chosen_id.clone().unwrap_or_else(|| self.event_id())
    }

    /// The `sub` of a user, if it is not the id.
    pub fn external_subject(
        &self,
        view: &View<'_>,
        user: UserId,
    ) -> Result<Option<String>, StorageError> {
        match self.settings.subject {
            SubjectSource::Id => Ok(None),
            SubjectSource::ExternalId => {
                view.get::<User>(user)?.map_or(Ok(None), |user| user.external_subject(view))
            }
            SubjectSource::FormerId => Ok(view.get::<User>(user)?.and_then(|user| user.former_id)),
        }
    }

    /// The id of the client as the object of an event. No other client ever has it.
    pub(crate) fn event_id(&self) -> String {
        match &self.source {
            Source::Document(url) => url.clone(),
            Source::Api | Source::Registration => self.id.to_string(),
        }
    }

    /// Adds the default scopes to a parameter `scope`.
    pub(crate) fn with_default_scopes(&self, scope: &str) -> String {
        self.settings
            .default_scopes
            .iter()
            .fold(scope.to_owned(), |all, name| all + " " + name.as_str())
    }

    /// True if the client has no credential.
    pub fn is_public(&self) -> bool {
        self.settings.auth_method == AuthMethod::None
    }

    /// True if no server of the tenant has created the client.
    pub fn is_self_registered(&self) -> bool {
        self.source != Source::Api
    }

    /// True if a device receives an offline session without the scope `offline_access`.
    /// A client that limits offline access to groups must not give it to every device.
    pub fn keeps_devices_signed_in(&self) -> bool {
        self.settings.offline_groups.is_none()
    }

    /// True if only the tenant's own servers can authenticate as the client.
    pub fn is_trusted(&self) -> bool {
        !self.is_public() && !self.is_self_registered()
    }

    /// True if each authorization request needs a challenge.
    pub fn needs_pkce(&self) -> bool {
        self.is_public() || self.settings.requires_pkce
    }

    /// True if the client may use a grant type.
    pub fn allows(&self, grant_type: GrantType) -> bool {
        self.settings.grant_types.contains(&grant_type)
    }

    /// The hashes of the secrets that are valid now.
    pub fn secrets(&self, now: Timestamp) -> impl Iterator<Item = SecretHash> {
        let previous = self.previous_secret.filter(|(_, expires)| *expires > now);
        self.secret.into_iter().chain(previous.map(|(hash, _)| hash))
    }
}
