//! Providers of a tenant: those of the deployment, unless the tenant has its own.

use janua_base::secret::Secret;
use url::Url;

use super::apple::{APPLE, AppleKey};
use super::connection::ConnectionOptions;
use super::documents::is_same_host;
use super::groups::MappedGroups;
use super::oauth_api::OAuthApi;
use super::oidc::is_same_issuer;
use super::presets;
use crate::outbound::Trust;

/// Names of the providers that every list contains, enabled or not.
pub const KNOWN: [&str; 3] = ["google", "github", "microsoft"];

const GITHUB: &str = "https://github.com";
const GITHUB_API: &str = "https://api.github.com";
const MICROSOFT: &str = "https://login.microsoftonline.com";
const MICROSOFT_AUTHORIZE: &str = "https://login.microsoftonline.com/common/oauth2/v2.0/authorize";

/// Hosts of Microsoft's clouds. Their email addresses are verified only if a claim confirms it.
const MICROSOFT_HOSTS: [&str; 3] =
    ["login.microsoftonline.com", "login.microsoftonline.us", "login.partner.microsoftonline.cn"];

/// Provider of the deployment.
#[derive(Debug, Clone, Default)]
pub struct DeploymentProvider {
    pub client_id: String,
    pub client_secret: Option<Secret>,
    /// Key that signs client secrets, in place of `client_secret`.
    pub apple_key: Option<AppleKey>,
    /// Issuer, for OpenID Connect Discovery.
    pub issuer: Option<String>,
    /// Base URL of a GitHub Enterprise Server, of another Microsoft cloud or of an API.
    pub base_url: Option<String>,
    /// Redirect URIs that are registered with the provider.
    pub redirect_uris: Vec<String>,
    /// Accepted deviations of its tokens.
    pub policy: TokenPolicy,
    /// Private certificate authority of the provider.
    pub trust: Option<Trust>,
}

/// Settings of a tenant for a provider. Without a client id, they only adjust the provider of the deployment.
#[derive(Debug, Clone, Default)]
pub struct TenantProvider {
    /// True if users can choose the provider.
    pub is_enabled: bool,
    /// Client id at the provider; may be empty.
    pub client_id: String,
    /// Client secret at the provider, decrypted.
    pub client_secret: Option<Secret>,
    /// Key that signs client secrets, in place of `client_secret`.
    pub apple_key: Option<AppleKey>,
    /// Issuer, for OpenID Connect Discovery; empty for a built-in provider.
    pub issuer: String,
    pub groups: MappedGroups,
    /// Accepted deviations of its tokens, beside those of the deployment.
    pub policy: TokenPolicy,
    /// Scopes that each login and link adds.
    pub scopes: Vec<String>,
    /// Revision of the tenant's settings, if they have `storeTokens`.
    pub token_revision: Option<u64>,
}

/// Deviations of a provider's tokens that reduce the protection, and that the settings accept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenPolicy {
    /// Accepted audiences beside the client itself; `*` accepts all.
    pub trusted_audiences: Vec<String>,
    /// True if an address without a verification status counts as verified.
    pub trust_email: bool,
    /// False if ID tokens may lack `nonce`.
    pub require_nonce: bool,
}

impl Default for TokenPolicy {
    fn default() -> Self {
        Self { trusted_audiences: Vec::new(), trust_email: false, require_nonce: true }
    }
}

impl TokenPolicy {
    /// Returns the policy of a tenant's settings, which may accept more than the deployment.
    fn extended(&self, own: &Self) -> Self {
        let audiences = self.trusted_audiences.iter().chain(&own.trusted_audiences);
        Self {
            trusted_audiences: audiences.cloned().collect(),
            trust_email: self.trust_email || own.trust_email,
            require_nonce: self.require_nonce && own.require_nonce,
        }
    }
}

/// Protocol of a provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    /// OpenID Connect.
    OpenId {
        /// Issuer, for OpenID Connect Discovery.
        issuer: String,
        /// Authorization endpoint of a built-in provider.
        authorize: Option<&'static str>,
        /// Deviations of the issuer from the standard.
        quirks: ProviderQuirks,
    },
    /// GitHub, which has no OpenID Connect for users.
    GitHub {
        /// Base URL for browsers.
        web: Url,
        /// Base URL of the API.
        api: Url,
    },
    /// OAuth 2.0 with an API for the user's data.
    OAuth {
        /// Endpoints.
        api: &'static OAuthApi,
        /// Replaces scheme and host of the endpoints.
        base: Option<String>,
    },
}

/// Deviations of an issuer from the standard.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ProviderQuirks {
    /// Microsoft: one issuer may stand for all tenants. `email` may be any address, unless
    /// `xms_edov` confirms the owner of its domain (the "nOAuth" vulnerability).
    pub is_microsoft: bool,
    /// True if the authorization response must be requested as a form.
    pub posts_response: bool,
    /// True if ID tokens never contain `nonce`.
    pub omits_nonce: bool,
    /// True if the token endpoint rejects requests of a client with PKCE.
    pub rejects_pkce: bool,
    /// True if the token endpoint reads the client secret only from the form, and does not announce
    /// this.
    pub posts_secret: bool,
    /// Default scopes beside `openid`, if the usual ones are rejected.
    pub scopes: Option<&'static str>,
    /// Value of the parameter `claims` (OpenID Connect Core §5.5).
    pub claims: Option<&'static str>,
}

impl ProviderQuirks {
    /// No deviations.
    pub const STANDARD: Self = Self {
        is_microsoft: false,
        posts_response: false,
        omits_nonce: false,
        rejects_pkce: false,
        posts_secret: false,
        scopes: None,
        claims: None,
    };
}

/// Provider of one tenant.
#[derive(Debug, Clone)]
pub struct Provider {
    /// Name of the provider on this server.
    pub name: String,
    /// Protocol of the provider.
    pub kind: Kind,
    pub client_id: String,
    pub client_secret: Option<Secret>,
    /// Key that signs client secrets, in place of `client_secret`.
    pub apple_key: Option<AppleKey>,
    /// Redirect URIs that are registered with the provider.
    pub redirect_uris: Vec<String>,
    /// Host that the operator has configured.
    pub host: Option<String>,
    /// Accepted deviations of its tokens.
    pub policy: TokenPolicy,
    pub groups: MappedGroups,
    /// Options of a connection, if an organization has connected the provider.
    pub connection: Option<ConnectionOptions>,
    /// Scopes that each login and link adds.
    pub scopes: Vec<String>,
    /// Revision of the tenant's settings, if they have `storeTokens`.
    pub token_revision: Option<u64>,
    /// Private certificate authority of the provider.
    pub trust: Option<Trust>,
}

impl Provider {
    /// Finds the provider `name`, if the tenant has it and has not disabled it.
    pub fn find(
        name: &str,
        configured: Option<&DeploymentProvider>,
        own: Option<&TenantProvider>,
    ) -> Option<Self> {
        let merged = match (own, configured) {
            (Some(own), _) if !own.is_enabled => return None,
            (Some(own), _) if !own.client_id.is_empty() => DeploymentProvider {
                client_id: own.client_id.clone(),
                client_secret: own.client_secret.clone(),
                apple_key: own.apple_key.clone(),
                issuer: Some(own.issuer.clone()).filter(|issuer| !issuer.is_empty()),
                ..DeploymentProvider::default()
            },
            (_, configured) => configured?.clone(),
        };
        let policy = own.map(|own| merged.policy.extended(&own.policy));
        let kind = Kind::of(name, merged.issuer.as_deref(), merged.base_url.as_deref())?;
        Some(Self {
            name: name.into(),
            host: kind.host(),
            kind,
            client_id: merged.client_id,
            client_secret: merged.client_secret,
            apple_key: merged.apple_key,
            redirect_uris: merged.redirect_uris,
            policy: policy.unwrap_or(merged.policy),
            groups: own.map(|own| own.groups.clone()).unwrap_or_default(),
            connection: None,
            scopes: own.map(|own| own.scopes.clone()).unwrap_or_default(),
            token_revision: own.and_then(|own| own.token_revision),
            trust: merged.trust,
        })
    }

    /// True if requests contain the parameters of PKCE.
    pub fn uses_pkce(&self) -> bool {
        !matches!(&self.kind, Kind::OpenId { quirks, .. } if quirks.rejects_pkce)
    }

    /// True if an authorization response with this `iss` can come from the provider (RFC 9207 §2.4).
    /// `expected` is the issuer of the flow.
    pub fn can_respond_as(&self, issuer: &str, expected: &str) -> bool {
        match &self.kind {
            Kind::OpenId { quirks, .. } if !quirks.is_microsoft => is_same_issuer(issuer, expected),
            // GitHub's issuer is https://github.com/login/oauth.
            Kind::OpenId { .. } | Kind::GitHub { .. } => is_same_host(issuer, expected),
            // These providers do not publish an issuer.
            Kind::OAuth { .. } => true,
        }
    }
}

impl Kind {
    pub(super) fn of(name: &str, issuer: Option<&str>, base: Option<&str>) -> Option<Self> {
        if let Some(issuer) = issuer {
            let host = Url::parse(issuer).ok()?.host_str()?.to_owned();
            let preset = presets::open_id(name).filter(|preset| preset.issuer == issuer);
            let is_microsoft = MICROSOFT_HOSTS.contains(&host.as_str());
            let authorize = preset.as_ref().map(|preset| preset.authorize);
            // Apple's protocol also applies behind another issuer, such as a test server.
            let preset = if name == APPLE { presets::open_id(name) } else { preset };
            let quirks = preset.map(|preset| preset.quirks).unwrap_or_default();
            let quirks = ProviderQuirks { is_microsoft, ..quirks };
            return Some(Self::OpenId { issuer: issuer.into(), authorize, quirks });
        }
        let own = base.map(str::to_owned);
        match name {
            "microsoft" => {
                let issuer = format!("{}/common/v2.0", base.unwrap_or(MICROSOFT));
                let authorize = base.is_none().then_some(MICROSOFT_AUTHORIZE);
                let quirks = ProviderQuirks { is_microsoft: true, ..ProviderQuirks::STANDARD };
                Some(Self::OpenId { issuer, authorize, quirks })
            }
            "github" => {
                let api = base.map_or(GITHUB_API.into(), |base| format!("{base}/api/v3"));
                let web = Url::parse(base.unwrap_or(GITHUB)).ok()?;
                Some(Self::GitHub { web, api: Url::parse(&api).ok()? })
            }
            _ => match (presets::open_id(name), presets::oauth_api(name)) {
                (Some(preset), _) => Some(Self::OpenId {
                    authorize: own.is_none().then_some(preset.authorize),
                    issuer: own.unwrap_or_else(|| preset.issuer.into()),
                    quirks: preset.quirks,
                }),
                (None, api) => Some(Self::OAuth { api: api?, base: own }),
            },
        }
    }

    /// False if the users of every directory at Microsoft can sign in, as with `common` and `organizations`. Their
    /// administrators can enter any email address.
    pub(super) fn has_one_directory(&self) -> bool {
        let Self::OpenId { issuer, quirks, .. } = self else { return true };
        let directory = issuer.split('/').nth(3).unwrap_or_default();
        let is_id = directory.len() == 36 && directory.contains('-');
        // A directory also has the names of its domains.
        !quirks.is_microsoft || is_id || directory.contains('.')
    }

    fn host(&self) -> Option<String> {
        match self {
            Self::OpenId { issuer, .. } => Url::parse(issuer).ok()?.host_str().map(str::to_owned),
            Self::GitHub { web, .. } => web.host_str().map(str::to_owned),
            Self::OAuth { base, .. } => {
                Url::parse(base.as_ref()?).ok()?.host_str().map(str::to_owned)
            }
        }
    }
}

/// True if the provider is built in: it needs no issuer.
pub fn is_built_in(name: &str) -> bool {
    presets::NAMES.iter().any(|(known, _)| *known == name)
}

/// False for the built-in providers that use OAuth 2.0 without OpenID Connect.
pub fn has_id_tokens(name: &str) -> bool {
    !matches!(Kind::of(name, None, None), Some(Kind::GitHub { .. } | Kind::OAuth { .. }))
}

/// Returns the display name of a provider.
pub fn name_of(provider: &str) -> String {
    match presets::NAMES.iter().find(|(known, _)| *known == provider) {
        Some((_, name)) => (*name).into(),
        None => {
            let mut letters = provider.chars();
            let first = letters.next().map(|letter| letter.to_ascii_uppercase());
            first.into_iter().chain(letters).collect()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn own(client_id: &str, is_enabled: bool) -> TenantProvider {
        let issuer = "https://own.example".into();
        let client_id = client_id.into();
        TenantProvider { client_id, issuer, is_enabled, ..TenantProvider::default() }
    }

    fn deployed() -> DeploymentProvider {
        DeploymentProvider { client_id: "deployed".into(), ..DeploymentProvider::default() }
    }

    #[test]
    fn a_provider_of_the_tenant_overrides_that_of_the_deployment() {
        let find = |configured: Option<&DeploymentProvider>, own: Option<&TenantProvider>| {
            Provider::find("google", configured, own).map(|found| found.client_id)
        };
        let deployed = deployed();
        assert_eq!(find(Some(&deployed), None).as_deref(), Some("deployed"));
        assert_eq!(find(Some(&deployed), Some(&own("mine", true))).as_deref(), Some("mine"));
        assert_eq!(find(Some(&deployed), Some(&own("", true))).as_deref(), Some("deployed"));
        assert_eq!(find(Some(&deployed), Some(&own("", false))), None);
        assert_eq!(find(None, Some(&own("", true))), None);
        assert_eq!(find(None, None), None);
    }

    #[test]
    fn microsoft_is_recognized_by_name_and_by_host() {
        let quirks = ProviderQuirks { is_microsoft: true, ..ProviderQuirks::STANDARD };
        let any = Kind::of("microsoft", None, None).expect("built in");
        let issuer = "https://login.microsoftonline.com/common/v2.0".to_owned();
        assert_eq!(any, Kind::OpenId { issuer, authorize: Some(MICROSOFT_AUTHORIZE), quirks });
        let issuer = "https://login.microsoftonline.com/0d9c/v2.0";
        let one = Kind::of("work", Some(issuer), None).expect("an issuer");
        assert_eq!(one, Kind::OpenId { issuer: issuer.into(), authorize: None, quirks });
    }

    #[test]
    fn a_response_names_its_provider() {
        const MICROSOFT_TENANT: &str = "https://login.microsoftonline.com/0d9c/v2.0";
        for (name, flow, issuer) in [
            ("google", "https://accounts.google.com", "https://accounts.google.com"),
            ("gitlab", "https://gitlab.com", "https://gitlab.com/"),
            ("github", "https://github.com/", "https://github.com/login/oauth"),
            ("microsoft", "https://login.microsoftonline.com/common/v2.0", MICROSOFT_TENANT),
        ] {
            let found = Provider::find(name, Some(&deployed()), None).expect(name);
            assert!(found.can_respond_as(issuer, flow), "{name}");
            assert!(!found.can_respond_as("https://evil.example", flow), "{name}");
        }
    }

    #[test]
    fn every_built_in_provider_needs_only_a_client() {
        for (name, _) in presets::NAMES {
            assert!(Provider::find(name, Some(&deployed()), None).is_some(), "{name}");
        }
        assert!(Provider::find("acme", Some(&deployed()), None).is_none());
    }

    #[test]
    fn a_tenant_may_accept_more_of_a_provider() {
        let expected = TokenPolicy {
            trusted_audiences: vec!["project".into()],
            trust_email: true,
            require_nonce: false,
        };
        let own = TenantProvider { policy: expected.clone(), ..own("", true) };
        let found = Provider::find("google", Some(&deployed()), Some(&own)).expect("one");
        assert_eq!(found.policy, expected);
    }
}
