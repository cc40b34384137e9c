//! Validation of the values of a connection.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::settings::redirect;
use janua_base::encryption::Encrypted;
use janua_base::ids::ConnectionId;
use janua_base::secret::Secret;
use janua_services::upstream::UpstreamError;
use janua_state::identity::single_sign_on::{Connection, ConnectionChanges};

use super::connections::provider_of;
use super::saml::read_metadata;
use super::{Connections, MetadataSource};

/// End of the address of a discovery document, which people also take for the issuer.
const DISCOVERY: &str = "/.well-known/openid-configuration";

/// Maximum length of `groupsClaim` in bytes.
const MAX_CLAIM_LENGTH: usize = 256;

/// Maximum length of `spEntityId` and `acsAlias` in bytes (SAML Metadata §2.2.1).
const MAX_ALIAS_LENGTH: usize = 1024;

/// The rule of the values without which nobody can sign in.
const REQUIRED_IF_ENABLED: &str = "is required, unless enabled is false";

/// The protocol of a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConnectionKind {
    /// OpenID Connect.
    Oidc,
    /// SAML 2.0.
    Saml,
}

/// Changes of a connection, or the values of a new one. `None` leaves a value, or its default.
#[derive(Debug, Clone, Default)]
pub struct ConnectionUpdate {
    /// The protocol, which cannot change; OpenID Connect by default.
    pub kind: Option<ConnectionKind>,
    /// Client secret; `Some(None)` removes it.
    pub client_secret: Option<Option<Secret>>,
    pub metadata: Option<MetadataSource>,
    /// All other values. The two fields above replace its secret and its metadata.
    pub changes: ConnectionChanges,
}

impl ConnectionKind {
    /// The protocol of a connection.
    pub fn of(connection: &Connection) -> Self {
        if connection.saml().is_some() { Self::Saml } else { Self::Oidc }
    }
}

impl ConnectionUpdate {
    /// Rejects another protocol, and its fields.
    pub(super) fn require_kind(&self, kind: ConnectionKind) -> Result<(), RequestError> {
        use ConnectionKind::{Oidc, Saml};
        if self.kind.is_some_and(|given| given != kind) {
            return Err(RequestError::field("type", "cannot be changed"));
        }
        let changes = &self.changes;
        let fields = [
            (Oidc, changes.issuer.as_ref().map(|_| "issuer")),
            (Oidc, changes.client_id.as_ref().map(|_| "clientId")),
            (Oidc, self.client_secret.as_ref().map(|_| "clientSecret")),
            (Oidc, changes.trusted_audiences.as_ref().map(|_| "trustedAudiences")),
            (Oidc, changes.groups_claim.as_ref().map(|_| "groupsClaim")),
            (Saml, self.metadata.as_ref().map(MetadataSource::field)),
            (Saml, changes.sp_entity_id.as_ref().map(|_| "spEntityId")),
            (Saml, changes.acs_alias.as_ref().map(|_| "acsAlias")),
            (Saml, changes.attribute_mapping.as_ref().map(|_| "attributeMapping")),
            (Saml, changes.idp_initiated_page.as_ref().map(|_| "idpInitiatedRedirectUri")),
        ];
        match fields.into_iter().find_map(|(owner, given)| given.filter(|_| owner != kind)) {
            Some(field) if kind == Oidc => Err(RequestError::field(field, "needs the type saml")),
            Some(field) => Err(RequestError::field(field, "needs the type oidc")),
            None => Ok(()),
        }
    }
}

impl Connections<'_> {
    /// Checks an update of the right kind, reads its metadata and encrypts its secret.
    pub(super) async fn check_update(
        self,
        context: &Context,
        before: &Connection,
        update: ConnectionUpdate,
    ) -> Result<ConnectionChanges, RequestError> {
        let mut changes = update.changes;
        self.check_aliases(context, &changes).await?;
        changes.client_secret = match update.client_secret {
            Some(Some(secret)) => Some(Some(self.encrypt_client_secret(before.id, &secret).await?)),
            Some(None) => Some(None),
            None => None,
        };
        changes.issuer = changes.issuer.map(|issuer| {
            let issuer = issuer.trim();
            issuer.strip_suffix(DISCOVERY).unwrap_or(issuer).to_owned()
        });
        changes.client_id = changes.client_id.map(|id| id.trim().to_owned());
        if let Some(claim) = &mut changes.groups_claim {
            *claim = claim.as_deref().map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned);
        }
        if matches!(&changes.groups_claim, Some(Some(name)) if name.len() > MAX_CLAIM_LENGTH) {
            let rule = format!("must have at most {MAX_CLAIM_LENGTH} bytes");
            return Err(RequestError::field("groupsClaim", rule));
        }
        if let Some(Some(page)) = &changes.idp_initiated_page {
            redirect::checked(&*self.tenant.settings().await?, "idpInitiatedRedirectUri", page)?;
        }
        let payer = self.tenant.payer(Some(before.organization));
        let url_source = match &update.metadata {
            Some(MetadataSource::Url(url)) if before.called_url() == Some(url) => before.url_source,
            _ => context.authorization.principal.url_source(),
        };
        changes.metadata = match update.metadata {
            Some(source) => {
                Some(read_metadata(self.tenant.node(), payer, source, url_source).await?)
            }
            None => None,
        };
        let after = changes.clone().merge_into(before.clone());
        if after.is_enabled && !after.is_complete() {
            return Err(match after.oidc() {
                Some(oidc) if oidc.issuer.is_empty() => {
                    RequestError::field("issuer", REQUIRED_IF_ENABLED)
                }
                Some(_) => RequestError::field("clientId", REQUIRED_IF_ENABLED),
                None => RequestError::field(
                    "metadataUrl",
                    format!("or metadataXml {REQUIRED_IF_ENABLED}"),
                ),
            });
        }
        if after.oidc().is_some() && after.issuer() != before.issuer() && !after.issuer().is_empty()
        {
            self.check_issuer(&Connection { url_source, ..after }).await?;
        }
        Ok(changes)
    }

    /// Checks the names of a former service provider.
    async fn check_aliases(
        self,
        context: &Context,
        changes: &ConnectionChanges,
    ) -> Result<(), RequestError> {
        let is_valid = |text: &String| {
            (1..=MAX_ALIAS_LENGTH).contains(&text.len())
                && text.trim() == text
                && !text.contains(char::is_control)
        };
        for (field, change) in
            [("spEntityId", &changes.sp_entity_id), ("acsAlias", &changes.acs_alias)]
        {
            let Some(value) = change else { continue };
            self.tenant.check_authority(context, |context| context.require_server()).await?;
            if !value.iter().all(is_valid) {
                let rule = format!("must be one trimmed line of 1 to {MAX_ALIAS_LENGTH} bytes");
                return Err(RequestError::field(field, rule));
            }
        }
        match &changes.acs_alias {
            Some(Some(url)) if !self.tenant.node().outbound.allows_in_browser(url) => {
                Err(RequestError::field("acsAlias", "must be a URL with https"))
            }
            _ => Ok(()),
        }
    }

    /// Rejects an issuer without a discovery document. Nobody could sign in with it.
    async fn check_issuer(self, connection: &Connection) -> Result<(), RequestError> {
        let node = self.tenant.node();
        let source = node.outbound.provider_source(connection.issuer(), connection.url_source);
        node.outbound
            .check(connection.issuer(), source)
            .map_err(|problem| RequestError::field("issuer", problem))?;
        let provider = provider_of(&node.outbound, connection, None, Vec::new());
        let provider = provider.ok_or_else(|| RequestError::field("issuer", "must be a URL"))?;
        match node.upstream.issuer(self.tenant.payer(provider.organization()), &provider).await {
            Err(UpstreamError::Unavailable(reason) | UpstreamError::RateLimited(reason)) => {
                tracing::info!(tenant = %self.tenant.id(), reason, "an issuer was rejected");
                let rule = format!("must be an OpenID Connect issuer that serves {DISCOVERY}");
                Err(RequestError::field("issuer", rule))
            }
            checked => Ok(checked.map(drop)?),
        }
    }

    async fn encrypt_client_secret(
        self,
        id: ConnectionId,
        secret: &Secret,
    ) -> Result<Encrypted, RequestError> {
        let cached = self.tenant.cached().await?;
        let nonce = self.tenant.node().clock.random();
        Ok(cached.key.encrypt(nonce, id.as_bytes(), secret.expose().as_bytes())?)
    }
}
