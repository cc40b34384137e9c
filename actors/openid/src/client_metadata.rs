//! Metadata of self-registered clients (RFC 7591 §2), from a registration or a document.

use janua_actors::error::{Detail, RequestError};
use janua_actors::request::context::Context;
use janua_base::secret::Secret;
use janua_base::url_source::UrlSource;
use janua_openid_state::{AuthMethod, Client, ClientSettings, GrantType};
use janua_state::identity::tenants::Algorithm;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{ErrorCode, OAuthError, Provider};

/// Maximum size of a registration or a document, in bytes. Work on all grants of a user reads each client.
pub(crate) const MAX_METADATA_BYTES: usize = 16 * 1024;

/// Name of a client that has not stated one.
const UNNAMED: &str = "Unnamed application";

/// The fields of the management API, each with its member in the metadata.
const MEMBERS: [(&str, &str); 8] = [
    ("name", "client_name"),
    ("authMethod", "token_endpoint_auth_method"),
    ("grantTypes", "grant_types"),
    ("redirectUris", "redirect_uris"),
    ("postLogoutRedirectUris", "post_logout_redirect_uris"),
    ("backchannelLogoutUri", "backchannel_logout_uri"),
    ("jwksUri", "jwks_uri"),
    ("idTokenAlgorithm", "id_token_signed_response_alg"),
];

/// The members that have an effect. All others are ignored.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct ClientMetadata {
    pub(crate) client_id: Option<String>,
    client_name: Option<String>,
    token_endpoint_auth_method: Option<String>,
    grant_types: Option<Vec<String>>,
    response_types: Option<Vec<String>>,
    redirect_uris: Option<Vec<String>>,
    post_logout_redirect_uris: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    backchannel_logout_uri: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    jwks: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    jwks_uri: Option<String>,
    id_token_signed_response_alg: Option<Algorithm>,
    require_pushed_authorization_requests: Option<bool>,
    dpop_bound_access_tokens: Option<bool>,
}

impl ClientMetadata {
    /// Parses a JSON object. An empty text counts as absent.
    pub fn parse(body: &[u8]) -> Result<Self, OAuthError> {
        if body.len() > MAX_METADATA_BYTES {
            return Err(invalid(format!(
                "The metadata must have at most {MAX_METADATA_BYTES} bytes"
            )));
        }
        let members = serde_json::from_slice::<Map<String, Value>>(body);
        let mut members = members.map_err(|_| invalid("The metadata must be a JSON object"))?;
        members.retain(|_, value| value != "");
        serde_path_to_error::deserialize(Value::Object(members))
            .map_err(|error| of_detail(&Detail::of_type(&error)))
    }

    /// Describes a registered client (RFC 7591 §3.2.1).
    pub fn of(client: &Client) -> Self {
        let settings = client.settings.clone();
        let has_code = client.allows(GrantType::AuthorizationCode);
        Self {
            client_id: Some(client.client_id()),
            client_name: Some(settings.name),
            token_endpoint_auth_method: Some(settings.auth_method.name().into()),
            grant_types: Some(
                settings.grant_types.iter().map(|grant| grant.name().into()).collect(),
            ),
            response_types: Some(has_code.then(|| "code".into()).into_iter().collect()),
            redirect_uris: Some(settings.redirect_uris),
            post_logout_redirect_uris: Some(settings.post_logout_redirect_uris),
            backchannel_logout_uri: settings.backchannel_logout_uri,
            jwks: settings.jwks.and_then(|text| serde_json::from_str(&text).ok()),
            jwks_uri: settings.jwks_uri,
            id_token_signed_response_alg: Some(settings.id_token_algorithm),
            require_pushed_authorization_requests: Some(settings.requires_par),
            dpop_bound_access_tokens: Some(settings.requires_dpop),
        }
    }
}

impl Provider {
    /// Registers a client that has no credential (RFC 7591 §3). Returns it with its secret.
    pub async fn register(
        &self,
        context: &Context,
        metadata: ClientMetadata,
    ) -> Result<(Client, Option<Secret>), OAuthError> {
        let settings = self.settings_of(metadata, AuthMethod::SecretBasic)?;
        self.register_client(context, settings).await.map_err(of_request_error)
    }

    /// Converts metadata into valid settings.
    pub(crate) fn settings_of(
        &self,
        metadata: ClientMetadata,
        default_method: AuthMethod,
    ) -> Result<ClientSettings, OAuthError> {
        if metadata.response_types.iter().flatten().any(|name| name != "code") {
            return Err(invalid("response_types may contain only code"));
        }
        let method = metadata.token_endpoint_auth_method.as_deref();
        let method = method.map_or(Some(default_method), AuthMethod::parse);
        let auth_method =
            method.filter(|it| AuthMethod::STANDARD.contains(it)).ok_or_else(|| {
                let names = AuthMethod::STANDARD.map(|method| method.name()).join(", ");
                invalid(format!("token_endpoint_auth_method must be one of {names}"))
            })?;
        let settings = ClientSettings {
            name: metadata.client_name.unwrap_or_else(|| UNNAMED.into()),
            auth_method,
            grant_types: grant_types(metadata.grant_types)?,
            redirect_uris: metadata.redirect_uris.unwrap_or_default(),
            post_logout_redirect_uris: metadata.post_logout_redirect_uris.unwrap_or_default(),
            backchannel_logout_uri: metadata.backchannel_logout_uri,
            jwks: metadata.jwks.map(|keys| keys.to_string()),
            jwks_uri: metadata.jwks_uri,
            id_token_algorithm: metadata.id_token_signed_response_alg.unwrap_or(Algorithm::RS256),
            requires_par: metadata.require_pushed_authorization_requests.unwrap_or_default(),
            requires_dpop: metadata.dpop_bound_access_tokens.unwrap_or_default(),
            ..ClientSettings::default()
        };
        self.check_client(&settings, UrlSource::Stranger).map_err(of_request_error)?;
        for (field, uris) in [
            ("redirectUris", &settings.redirect_uris),
            ("postLogoutRedirectUris", &settings.post_logout_redirect_uris),
        ] {
            if uris.iter().any(|uri| self.is_own_origin(uri)) {
                let rule = "must not be on the origin of this server";
                return Err(of_detail(&Detail::new(field, rule)));
            }
        }
        Ok(settings)
    }
}

/// Drops the grant types that are not available (RFC 7591 §3.2.1). Clients send one list to all servers.
fn grant_types(names: Option<Vec<String>>) -> Result<Vec<GrantType>, OAuthError> {
    let Some(names) = names else { return Ok(vec![GrantType::AuthorizationCode]) };
    let allowed = GrantType::ALL.into_iter().filter(|grant| !grant.is_for_services());
    if names.iter().all(|name| !allowed.clone().any(|grant| grant.name() == name)) {
        let allowed: Vec<_> = allowed.map(|grant| grant.name()).collect();
        return Err(invalid(format!("grant_types must contain one of {}", allowed.join(", "))));
    }
    Ok(allowed.filter(|grant| names.iter().any(|name| name == grant.name())).collect())
}

fn of_request_error(error: RequestError) -> OAuthError {
    match error.invalid_field() {
        Some(detail) => of_detail(detail),
        None => error.into(),
    }
}

/// Converts an invalid field into the error of RFC 7591 §3.2.2.
fn of_detail(detail: &Detail) -> OAuthError {
    let field = detail.field.split(['[', '.']).next().unwrap_or_default();
    let member =
        MEMBERS.iter().find(|(known, _)| *known == field).map_or(field, |(_, member)| member);
    let code = match member {
        "redirect_uris" => ErrorCode::InvalidRedirectUri,
        _ => ErrorCode::InvalidClientMetadata,
    };
    OAuthError::new(
        code,
        format!("{}: {}", detail.field.replacen(field, member, 1), detail.message),
    )
}

fn invalid(reason: impl Into<String>) -> OAuthError {
    OAuthError::new(ErrorCode::InvalidClientMetadata, reason.into())
}
