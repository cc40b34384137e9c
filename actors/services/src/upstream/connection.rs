//! Providers that organizations have connected.

use janua_base::ids::{ConnectionId, OrganizationId};
use janua_base::secret::Secret;
use janua_base::url_source::UrlSource;
use url::Url;

use super::groups::MappedGroups;
use super::provider::{Kind, Provider, TokenPolicy};

/// Options of a provider that is the connection of an organization.
#[derive(Debug, Clone)]
pub struct ConnectionOptions {
    pub organization: OrganizationId,
    /// The source of the issuer.
    pub url_source: UrlSource,
    /// True if members can sign in with it.
    pub is_enabled: bool,
    /// True during a test login, whose errors contain the reason.
    pub is_test: bool,
}

/// Settings of a provider that an organization has connected.
#[derive(Debug, Clone)]
pub struct ConnectionSettings {
    /// Id of the connection, which is also the name of the provider.
    pub id: ConnectionId,
    /// Issuer, for OpenID Connect Discovery.
    pub issuer: String,
    /// Client id at the provider.
    pub client_id: String,
    /// Client secret at the provider, decrypted.
    pub client_secret: Option<Secret>,
    /// Accepted audiences beside the client itself; `*` accepts all.
    pub trusted_audiences: Vec<String>,
    /// The groups that map to roles.
    pub groups: MappedGroups,
    /// Options that only connections have.
    pub options: ConnectionOptions,
}

impl Provider {
    /// Creates the provider of a connection. `None` if its issuer is not known yet.
    pub fn of_connection(connection: ConnectionSettings) -> Option<Self> {
        let name = connection.id.to_string();
        let kind = Kind::of(&name, Some(&connection.issuer), None)?;
        // Many issuers of companies do not send the status. The domain of the address decides later.
        let trust_email = kind.has_one_directory();
        Some(Self {
            name,
            kind,
            client_id: connection.client_id,
            client_secret: connection.client_secret,
            apple_key: None,
            redirect_uris: Vec::new(),
            host: None,
            policy: TokenPolicy {
                trusted_audiences: connection.trusted_audiences,
                trust_email,
                require_nonce: true,
            },
            trust: None,
            groups: connection.groups,
            connection: Some(connection.options),
            scopes: Vec::new(),
            token_revision: None,
        })
    }

    /// The organization that has connected the provider, if there is one.
    pub fn organization(&self) -> Option<OrganizationId> {
        self.connection.as_ref().map(|connection| connection.organization)
    }

    /// The source of the provider's issuer. Only servers configure the providers of a tenant.
    pub(super) fn url_source(&self) -> UrlSource {
        self.connection.as_ref().map_or(UrlSource::Server, |connection| connection.url_source)
    }

    /// The source of a URL that is called for the provider.
    ///
    /// Invariant: if the backend has set the issuer of a connection, only URLs with the issuer's origin share
    /// that trust. The organization controls the discovery document, and could otherwise point its
    /// `token_endpoint` at a service in `outbound.allowed_networks`.
    pub(super) fn source_of(&self, url: &str) -> UrlSource {
        let origin = |url: &str| Url::parse(url).map(|url| url.origin());
        let is_of_issuer =
            matches!(&self.kind, Kind::OpenId { issuer, .. } if origin(issuer) == origin(url));
        if self.connection.is_none() || is_of_issuer {
            self.url_source()
        } else {
            UrlSource::Stranger
        }
    }

    /// True if users can sign in.
    pub fn is_enabled(&self) -> bool {
        self.connection.as_ref().is_none_or(|connection| connection.is_enabled)
    }

    /// True if the login is a test.
    pub fn is_test(&self) -> bool {
        self.connection.as_ref().is_some_and(|connection| connection.is_test)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_discovery_document_opens_no_other_private_address() {
        let provider = Provider::of_connection(ConnectionSettings {
            id: "conn_01mav50ntgts8gjffvk9w99fws".parse().expect("an id"),
            issuer: "https://sso.example/realm".into(),
            client_id: "janua".into(),
            client_secret: None,
            trusted_audiences: Vec::new(),
            groups: Default::default(),
            options: ConnectionOptions {
                organization: "org_01mav50hvpn3vnyswekkg4yt1g".parse().expect("an id"),
                url_source: UrlSource::Server,
                is_enabled: true,
                is_test: false,
            },
        })
        .expect("a provider");
        assert_eq!(provider.source_of("https://sso.example:443/keys"), UrlSource::Server);
        for url in ["http://10.0.0.1/", "http://sso.example/", "https://sso.example@10.0.0.1/"] {
            assert_eq!(provider.source_of(url), UrlSource::Stranger, "{url}");
        }
    }
}
