//! Metadata of identity providers: its sources, and its refreshes.

use std::sync::Arc;

use janua_actors::error::RequestError;
use janua_actors::runtime::LocalNode;
use janua_actors::tenant::LimitKey;
use janua_base::ids::{ConnectionId, TenantNumber};
use janua_base::payer::Payer;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use janua_saml::IdentityProvider;
use janua_services::outbound::{OutboundError, Request};
use janua_state::frame::record::{self, Record};
use janua_state::frame::view::View;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::single_sign_on::saml::{
    BeginRefresh, Certificate, IdpMetadata, RecordRefresh, RefreshTimer,
};

use super::Saml;
use super::extension::SamlRuntime;
use crate::single_sign_on::Connections;

/// Maximum size of all certificates of a provider in bytes. Many commands read the connections of an organization.
const MAX_CERTIFICATE_BYTES: usize = 32 * 1024;

/// The source of the metadata of an identity provider.
#[derive(Debug, Clone)]
pub enum MetadataSource {
    /// `metadataUrl`
    Url(String),
    /// `metadataXml`
    Xml(String),
}

/// A refresh whose timer is due.
pub(crate) struct ScheduledRefresh {
    tenant: TenantNumber,
    connection: ConnectionId,
}

impl MetadataSource {
    /// Selects the source that a request has given. Both at once are an error.
    pub fn of(url: Option<String>, xml: Option<String>) -> Result<Option<Self>, RequestError> {
        match (url, xml) {
            (Some(_), Some(_)) => {
                Err(RequestError::field("metadataXml", "must be absent if metadataUrl is present"))
            }
            (Some(url), None) => Ok(Some(Self::Url(url.trim().to_owned()))),
            (None, xml) => Ok(xml.map(Self::Xml)),
        }
    }

    /// The name of the source in requests.
    pub(crate) fn field(&self) -> &'static str {
        match self {
            Self::Url(_) => "metadataUrl",
            Self::Xml(_) => "metadataXml",
        }
    }
}

/// Reads and checks metadata. A rejection names the field of the source.
pub(crate) async fn read_metadata(
    node: &LocalNode,
    payer: Payer,
    source: MetadataSource,
    url_source: UrlSource,
) -> Result<IdpMetadata, RequestError> {
    let field = source.field();
    let (xml, url) = match source {
        MetadataSource::Url(url) => {
            (download_metadata(node, payer, &url, url_source).await?, Some(url))
        }
        MetadataSource::Xml(xml) => (xml.into_bytes(), None),
    };
    let pool = &node.extension::<SamlRuntime>()?.pool;
    let parsed = pool.run(payer, move || IdentityProvider::from_metadata(&xml)).await?;
    let IdentityProvider { entity_id, sso_url, needs_post, wants_signed_requests, certificates } =
        parsed.map_err(|problem| RequestError::field(field, problem.to_string()))?;
    if !node.outbound.allows_in_browser(&sso_url) {
        return Err(RequestError::field(field, "must have a SingleSignOnService with https"));
    }
    if certificates.iter().map(|one| one.der.len()).sum::<usize>() > MAX_CERTIFICATE_BYTES {
        let rule = format!("must have at most {MAX_CERTIFICATE_BYTES} bytes of certificates");
        return Err(RequestError::field(field, rule));
    }
    let certificates = certificates.into_iter();
    let certificates =
        certificates.map(|one| Certificate { der: one.der, expires: one.expires_at }).collect();
    Ok(IdpMetadata { url, entity_id, sso_url, needs_post, wants_signed_requests, certificates })
}

async fn download_metadata(
    node: &LocalNode,
    payer: Payer,
    url: &str,
    source: UrlSource,
) -> Result<Vec<u8>, RequestError> {
    let invalid = |rule: &str| RequestError::field("metadataUrl", rule);
    let source = node.outbound.provider_source(url, source);
    let url = node.outbound.check(url, source).map_err(invalid)?;
    let mut request = Request::default();
    *request.uri_mut() = url.as_str().parse().map_err(|_| invalid("must be a URL"))?;
    let _slot = node.outbound.slot(payer).await?;
    match node.outbound.send(request, source).await {
        Ok(response) if response.status() == 200 => Ok(response.into_body()),
        Ok(response) => Err(invalid(&format!("must return 200, not {}", response.status()))),
        Err(OutboundError::TooLarge(_)) => Err(invalid("must have at most 512 KiB")),
        Err(error) => {
            tracing::info!(%error, "SAML metadata is unavailable");
            Err(invalid("must be a public URL that responds"))
        }
    }
}

/// Reads the metadata of a connection again, if it has a URL, and records the result.
async fn refresh_metadata(
    node: &LocalNode,
    tenant: TenantNumber,
    payer: Payer,
    connection: &Connection,
) -> Result<(), RequestError> {
    let Some(url) = connection.metadata().and_then(|idp| idp.url.clone()) else {
        return Ok(());
    };
    let source = MetadataSource::Url(url.clone());
    let metadata = match read_metadata(node, payer, source, connection.url_source).await {
        Ok(metadata) => Some(metadata),
        Err(RequestError::Rejected(..)) => None,
        Err(error) => return Err(error),
    };
    node.propose_as_leader(tenant, &RecordRefresh { connection: connection.id, url, metadata })
        .await
}

impl Saml<'_> {
    /// Returns the connection with other metadata than `known`, whose keys did not verify a response.
    ///
    /// Invariant: the refreshes of a connection run one at a time. When the provider changes its key, many
    /// logins fail to verify at once. They wait for the first refresh, because each would otherwise start its
    /// own and use up the limit on refreshes.
    pub(super) async fn with_newer_metadata(
        self,
        known: &Connection,
    ) -> Result<Option<Connection>, RequestError> {
        let node = self.tenant.node();
        let id = known.id;
        let is_newer = |present: &Connection| present.metadata() != known.metadata();
        let _permit = self.tenant.enter(LimitKey::Resource(id.to_string()), 1).await?;
        let Some(present) = Connections::of(self.tenant).find(id).await? else { return Ok(None) };
        if is_newer(&present) {
            return Ok(Some(present));
        }
        // Beyond the limit, a response causes no log entry here.
        let is_allowed = present.saml().is_some_and(|saml| saml.allows_refresh(node.clock.now()));
        if !is_allowed
            || !node
                .propose_as_leader(self.tenant.number(), &BeginRefresh { connection: id })
                .await?
        {
            return Ok(None);
        }
        refresh_metadata(
            node,
            self.tenant.number(),
            self.tenant.payer(Some(known.organization)),
            &present,
        )
        .await?;
        Ok(Connections::of(self.tenant).find(id).await?.filter(is_newer))
    }
}

impl ScheduledRefresh {
    /// The refresh of the record with this key, if it is a timer that is due.
    pub fn of(
        records: &dyn Records,
        key: &[u8],
        now: Timestamp,
    ) -> Result<Option<Self>, RequestError> {
        let Some((tenant, RefreshTimer::KIND)) = record::type_of(key) else { return Ok(None) };
        let Some(value) = records.get(key)? else { return Ok(None) };
        let RefreshTimer { connection, due } = record::decode(&value)?;
        Ok((due <= now).then_some(Self { tenant, connection }))
    }

    /// Runs the refresh. If it records no result, its timer starts it again.
    pub async fn run(self, node: Arc<LocalNode>) {
        let Self { tenant, connection: id } = self;
        let refresh = async {
            let found = View::new(&node.shards.of(tenant).follow()?, tenant).connection(id)?;
            let Some(connection) = found.filter(|_| !node.are_deliveries_paused(tenant)) else {
                return Ok(());
            };
            let payer = node.payer(tenant, Some(connection.organization)).in_background();
            refresh_metadata(&node, tenant, payer, &connection).await
        };
        if let Err(error) = refresh.await {
            tracing::debug!(connection = %id, %error, "a refresh of SAML metadata is delayed");
        }
    }
}
