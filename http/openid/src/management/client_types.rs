//! A client in requests and responses. The actors check the rules that all sources of clients share.

use garde::Validate;
use janua_http::error::{Detail, Error};
use janua_http::json;
use janua_openid_actors::RequestedResource;
use janua_openid_state::{self as records, ClientSettings, Source};
use janua_state::identity::tenants::Algorithm;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

/// Declares an enum of the API with the variants of a stored one, and the conversions between them.
macro_rules! mirror {
    ($(#[$doc:meta])* $name:ident = $stored:path { $($variant:ident = $text:tt,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
        pub enum $name {
            $(#[serde(rename = $text)] $variant,)*
        }

        impl From<$name> for $stored {
            fn from(value: $name) -> Self {
                match value {
                    $($name::$variant => Self::$variant,)*
                }
            }
        }

        impl From<$stored> for $name {
            fn from(value: $stored) -> Self {
                use $stored as Stored;
                match value {
                    $(Stored::$variant => Self::$variant,)*
                }
            }
        }
    };
}

mirror! {
    /// Authentication method of a client. The two methods with a secret accept each other.
    ClientAuthMethod = records::AuthMethod {
        SecretBasic = "client_secret_basic",
        SecretPost = "client_secret_post",
        PrivateKeyJwt = "private_key_jwt",
        None = "none",
    }
}

mirror! {
    /// A grant type that a client may use.
    ClientGrantType = records::GrantType {
        AuthorizationCode = "authorization_code",
        RefreshToken = "refresh_token",
        ClientCredentials = "client_credentials",
        DeviceCode = "urn:ietf:params:oauth:grant-type:device_code",
    }
}

mirror! {
    /// Source of the claim `preferred_username`. `localPart` is not unique across domains.
    ClientUsername = records::Username {
        Email = "email",
        Id = "id",
        LocalPart = "localPart",
    }
}

/// Signature algorithm of ID tokens and logout tokens.
#[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
pub enum IdTokenAlgorithm {
    RS256,
    ES256,
}

/// Origin of a client.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ClientSource {
    Api,
    Registration,
}

/// A resource server that a client may use.
#[derive(Serialize, Deserialize, Validate, ToSchema)]
pub struct ClientResource {
    #[garde(length(max = 2048))]
    #[schema(max_length = 2048, example = "https://api.example.com")]
    identifier: String,
    /// The scopes of the resource server that the client may obtain.
    #[serde(default)]
    #[garde(length(max = 200))]
    #[schema(max_items = 200, example = json!(["invoices:read"]))]
    scopes: Vec<String>,
}

/// The fields of a client. A new client needs `name`; in a change, absent fields stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
#[schema(examples(json!({
    "name": "Grafana",
    "redirectUris": ["https://grafana.example.com/login/generic_oauth"],
})))]
pub struct ClientRequest {
    /// The name on the consent page.
    #[schema(min_length = 1, max_length = 100, example = "Grafana")]
    name: Option<String>,
    /// `client_secret_basic` by default.
    auth_method: Option<ClientAuthMethod>,
    /// `authorization_code` and `refresh_token` by default.
    grant_types: Option<Vec<ClientGrantType>>,
    /// URIs with `https`, with `http` on loopback, or with the private scheme of an application.
    #[schema(max_items = 100, example = json!(["https://app.example.com/callback"]))]
    redirect_uris: Option<Vec<String>>,
    #[schema(max_items = 100, example = json!(["https://app.example.com/"]))]
    post_logout_redirect_uris: Option<Vec<String>>,
    /// URL that receives a logout token when a session ends.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 2048, example = "https://app.example.com/backchannel-logout")]
    backchannel_logout_uri: Option<Option<String>>,
    /// Public keys for `private_key_jwt`, as a JWK Set.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(value_type = Option<Object>)]
    jwks: Option<Option<Map<String, Value>>>,
    /// URL of that set, instead of `jwks`.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 2048, example = "https://app.example.com/jwks.json")]
    jwks_uri: Option<Option<String>>,
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 2048, example = "https://app.example.com/logo.png")]
    logo_url: Option<Option<String>>,
    /// True if users are not asked for consent.
    first_party: Option<bool>,
    /// The only organization whose members may use the client.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<Option<String>>,
    #[garde(length(max = 100), dive)]
    #[schema(max_items = 100)]
    resources: Option<Vec<ClientResource>>,
    /// Identifiers of the resource servers whose access tokens the client may introspect.
    #[garde(length(max = 100), inner(inner(length(min = 1, max = 2048))))]
    #[schema(max_items = 100, example = json!(["https://api.example.com"]))]
    introspects: Option<Vec<String>>,
    require_pkce: Option<bool>,
    require_par: Option<bool>,
    require_dpop: Option<bool>,
    /// True by default: users verify their address before the client receives a code.
    require_verified_email: Option<bool>,
    /// `email` by default.
    username: Option<ClientUsername>,
    /// `RS256` by default.
    id_token_algorithm: Option<IdTokenAlgorithm>,
    /// Lifetime of access tokens in seconds; `null` for that of the tenant.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(inner(inner(range(min = 1, max = 86_400))))]
    #[schema(minimum = 1, maximum = 86_400, example = 900)]
    access_ttl: Option<Option<u32>>,
    /// True by default. Disabling a client ends all its tokens.
    enabled: Option<bool>,
}

fn set<T: Clone>(field: &mut T, value: &Option<T>) {
    if let Some(value) = value {
        field.clone_from(value);
    }
}

impl ClientRequest {
    /// Returns a function that applies all fields but `resources`.
    pub fn changes(&self) -> Result<impl Fn(&mut ClientSettings) + Sync, Error> {
        let organization = match &self.organization_id {
            Some(Some(id)) => Some(Some(id.parse().map_err(|_| {
                Error::invalid(vec![Detail::new("organizationId", "is not a valid id")])
            })?)),
            Some(None) => Some(None),
            None => None,
        };
        let grant_types = self.grant_types.as_ref().map(|sent| {
            let is_sent =
                |known: &records::GrantType| sent.iter().any(|one| *known == (*one).into());
            records::GrantType::ALL.into_iter().filter(is_sent).collect::<Vec<_>>()
        });
        let jwks = self.jwks.clone().map(|set| set.map(|set| Value::Object(set).to_string()));
        let algorithm = self.id_token_algorithm.map(|algorithm| match algorithm {
            IdTokenAlgorithm::RS256 => Algorithm::RS256,
            IdTokenAlgorithm::ES256 => Algorithm::ES256,
        });
        Ok(move |client: &mut ClientSettings| {
            set(&mut client.name, &self.name);
            set(&mut client.auth_method, &self.auth_method.map(Into::into));
            set(&mut client.grant_types, &grant_types);
            set(&mut client.redirect_uris, &self.redirect_uris);
            set(&mut client.post_logout_redirect_uris, &self.post_logout_redirect_uris);
            set(&mut client.backchannel_logout_uri, &self.backchannel_logout_uri);
            set(&mut client.jwks, &jwks);
            set(&mut client.jwks_uri, &self.jwks_uri);
            set(&mut client.logo_url, &self.logo_url);
            set(&mut client.is_first_party, &self.first_party);
            set(&mut client.organization, &organization);
            set(&mut client.introspects, &self.introspects);
            set(&mut client.requires_pkce, &self.require_pkce);
            set(&mut client.requires_par, &self.require_par);
            set(&mut client.requires_dpop, &self.require_dpop);
            set(&mut client.requires_verified_email, &self.require_verified_email);
            set(&mut client.username, &self.username.map(Into::into));
            set(&mut client.id_token_algorithm, &algorithm);
            set(&mut client.access_ttl, &self.access_ttl);
            set(&mut client.is_enabled, &self.enabled);
        })
    }

    pub fn resources(&self) -> Option<Vec<RequestedResource>> {
        let convert = |ClientResource { identifier, scopes }: &ClientResource| RequestedResource {
            identifier: identifier.clone(),
            scopes: scopes.clone(),
        };
        self.resources.as_ref().map(|resources| resources.iter().map(convert).collect())
    }
}

/// An OAuth client.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = OAuthClient)]
pub struct Client {
    /// The `client_id`.
    #[schema(example = "cli_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    #[schema(example = "Grafana")]
    name: String,
    source: ClientSource,
    auth_method: ClientAuthMethod,
    grant_types: Vec<ClientGrantType>,
    #[schema(example = json!(["https://app.example.com/callback"]))]
    redirect_uris: Vec<String>,
    #[schema(example = json!(["https://app.example.com/"]))]
    post_logout_redirect_uris: Vec<String>,
    #[schema(example = "https://app.example.com/backchannel-logout")]
    backchannel_logout_uri: Option<String>,
    #[schema(value_type = Option<Object>)]
    jwks: Option<Value>,
    #[schema(example = "https://app.example.com/jwks.json")]
    jwks_uri: Option<String>,
    #[schema(example = "https://app.example.com/logo.png")]
    logo_url: Option<String>,
    first_party: bool,
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    resources: Vec<ClientResource>,
    #[schema(example = json!(["https://api.example.com"]))]
    introspects: Vec<String>,
    require_pkce: bool,
    require_par: bool,
    require_dpop: bool,
    require_verified_email: bool,
    username: ClientUsername,
    id_token_algorithm: IdTokenAlgorithm,
    /// Lifetime of access tokens in seconds; `null` for that of the tenant.
    #[schema(example = 900)]
    access_ttl: Option<u32>,
    enabled: bool,
    #[schema(format = DateTime)]
    created_at: String,
}

impl From<records::Client> for Client {
    fn from(records::Client { id, source, settings, created, .. }: records::Client) -> Self {
        let resources = settings.resources.into_iter();
        let is_es256 = settings.id_token_algorithm == Algorithm::ES256;
        Self {
            id: id.to_string(),
            name: settings.name,
            source: if source == Source::Api {
                ClientSource::Api
            } else {
                ClientSource::Registration
            },
            auth_method: settings.auth_method.into(),
            grant_types: settings.grant_types.into_iter().map(Into::into).collect(),
            redirect_uris: settings.redirect_uris,
            post_logout_redirect_uris: settings.post_logout_redirect_uris,
            backchannel_logout_uri: settings.backchannel_logout_uri,
            jwks: settings.jwks.and_then(|text| serde_json::from_str(&text).ok()),
            jwks_uri: settings.jwks_uri,
            logo_url: settings.logo_url,
            first_party: settings.is_first_party,
            organization_id: settings.organization.map(|id| id.to_string()),
            resources: resources
                .map(|one| ClientResource { identifier: one.identifier, scopes: one.scopes })
                .collect(),
            introspects: settings.introspects,
            require_pkce: settings.requires_pkce,
            require_par: settings.requires_par,
            require_dpop: settings.requires_dpop,
            require_verified_email: settings.requires_verified_email,
            username: settings.username.into(),
            id_token_algorithm: if is_es256 {
                IdTokenAlgorithm::ES256
            } else {
                IdTokenAlgorithm::RS256
            },
            access_ttl: settings.access_ttl,
            enabled: settings.is_enabled,
            created_at: created.to_string(),
        }
    }
}
