//! Metadata (OpenID Connect Discovery, RFC 8414), WebFinger and the provider's keys.

use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Raw;
use janua_openid_actors::{
    ACR_MFA, ACR_SINGLE, CLAIMS, CLIENT_ALGORITHMS, ErrorCode, OAuthError, ResponseMode,
};
use janua_openid_state::{AuthMethod, GrantType, scopes};
use serde_json::json;
use url::Url;

use crate::parameters::check_length;
use crate::protocol::{LIMIT, NOT_FOUND, oauth_error, provider, respond};

/// The link relation of an issuer (Discovery §2).
const ISSUER_RELATION: &str = "http://openid.net/specs/connect/1.0/issuer";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let metadata_at = |path| get(path, Access::Client, LIMIT, metadata);
    vec![
        metadata_at("/tenants/{tenantId}/.well-known/openid-configuration"),
        metadata_at("/tenants/{tenantId}/.well-known/oauth-authorization-server"),
        metadata_at("/.well-known/openid-configuration/{*issuerPath}"),
        metadata_at("/.well-known/oauth-authorization-server/{*issuerPath}"),
        get("/.well-known/webfinger", Access::Client, LIMIT, webfinger),
        get("/tenants/{tenantId}/oauth/jwks", Access::Client, LIMIT, jwks),
    ]
}

async fn metadata(call: Call, _: Empty) -> Result<Raw, Error> {
    let provider = provider(&call)?;
    let issuer = provider.issuer();
    if let Some(inserted) = call.parameters.get("issuerPath")
        && !Url::parse(&provider.url_by_id())
            .is_ok_and(|url| url.path().strip_prefix('/') == Some(inserted))
    {
        return Err(NOT_FOUND.into());
    }
    let methods = AuthMethod::STANDARD.map(AuthMethod::name);
    let confidential: Vec<_> =
        methods.iter().filter(|it| **it != AuthMethod::None.name()).collect();
    let texts = call.tenant()?.settings().await?.texts.clone();
    let languages: Vec<_> = texts.languages().iter().map(|language| &language.tag).collect();
    let mut document = json!({
        "issuer": issuer,
        "scopes_supported": scopes::STANDARD,
        "claims_supported": CLAIMS.split(' ').collect::<Vec<_>>(),
        "response_types_supported": ["code"],
        "response_modes_supported": ResponseMode::ALL.map(ResponseMode::name),
        "grant_types_supported": GrantType::ALL.map(GrantType::name),
        "subject_types_supported": ["public"],
        "acr_values_supported": [ACR_SINGLE, ACR_MFA],
        "prompt_values_supported": ["none", "login", "consent", "select_account", "create"],
        "ui_locales_supported": languages,
        "code_challenge_methods_supported": ["S256"],
        "id_token_signing_alg_values_supported": ["RS256", "ES256"],
        "dpop_signing_alg_values_supported": CLIENT_ALGORITHMS,
        "token_endpoint_auth_methods_supported": methods,
        "revocation_endpoint_auth_methods_supported": methods,
        "introspection_endpoint_auth_methods_supported": confidential,
        "authorization_response_iss_parameter_supported": true,
        "backchannel_logout_supported": true,
        "backchannel_logout_session_supported": true,
        "require_pushed_authorization_requests": false,
        "request_parameter_supported": false,
        "request_uri_parameter_supported": false,
        "claims_parameter_supported": false,
    });
    for (member, name) in [
        ("authorization_endpoint", "authorize"),
        ("token_endpoint", "token"),
        ("userinfo_endpoint", "userinfo"),
        ("jwks_uri", "jwks"),
        ("introspection_endpoint", "introspect"),
        ("revocation_endpoint", "revoke"),
        ("end_session_endpoint", "logout"),
        ("pushed_authorization_request_endpoint", "par"),
        ("device_authorization_endpoint", "device_authorization"),
    ] {
        document[member] = provider.endpoint(name).into();
    }
    for name in ["token", "revocation", "introspection"] {
        let member = format!("{name}_endpoint_auth_signing_alg_values_supported");
        document[member] = json!(CLIENT_ALGORITHMS);
    }
    let settings = provider.settings().await?;
    if settings.dynamic_registration {
        document["registration_endpoint"] = provider.endpoint("register").into();
    }
    if settings.client_metadata_documents {
        document["client_id_metadata_document_supported"] = true.into();
    }
    respond(StatusCode::OK, &document)
}

/// Invariant: the response never depends on the named account. This endpoint is public, so anybody could
/// otherwise test which email addresses are registered.
async fn webfinger(call: Call, _: Empty) -> Result<Raw, Error> {
    let values = |wanted: &str| -> Vec<_> {
        let query = url::form_urlencoded::parse(call.query.as_bytes());
        query.filter(|(name, it)| name == wanted && !it.is_empty()).map(|(_, it)| it).collect()
    };
    let resources = values("resource");
    let relations = values("rel");
    let [resource] = &resources[..] else {
        return Err(oauth_error(OAuthError::new(ErrorCode::InvalidRequest, "Send one resource")));
    };
    check_length("resource", resource).map_err(oauth_error)?;
    if !resource.starts_with("acct:") {
        return Err(Error::new(NOT_FOUND, "Send a resource such as acct:user@example.com"));
    }
    let mut links = Vec::new();
    if relations.is_empty() || relations.iter().any(|relation| relation == ISSUER_RELATION) {
        links.push(json!({ "rel": ISSUER_RELATION, "href": provider(&call)?.issuer() }));
    }
    let Raw(mut response) =
        respond(StatusCode::OK, &json!({ "subject": resource, "links": links }))?;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/jrd+json"));
    Ok(Raw(response))
}

async fn jwks(call: Call, _: Empty) -> Result<Raw, Error> {
    respond(StatusCode::OK, &provider(&call)?.jwks().await?)
}
