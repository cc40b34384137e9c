//! The endpoints at which a client obtains, inspects and revokes tokens.

use http::{HeaderMap, StatusCode};
use janua_actors::request::context::Context;
use janua_base::dependencies;
use janua_http::call::Call;
use janua_http::checks::ForUser;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_openid_actors::{ErrorCode, OAuthError, POLL_INTERVAL, TokenGrant, TokenRequest};
use janua_openid_state::{Client, DEVICE_TTL, GrantType};
use serde::Serialize;
use serde_json::json;

use crate::parameters::Parameters;
use crate::protocol::{
    BUCKET, LIMIT, authenticate, client_of_form, dpop_key, oauth_error, provider, respond,
    respond_with_claims,
};

/// The only type of token that an exchange issues (RFC 8693 §3).
const ACCESS_TOKEN_TYPE: &str = "urn:ietf:params:oauth:token-type:access_token";

/// The names under which an exchange accepts an access token.
const SUBJECT_TYPES: [&str; 2] = [ACCESS_TOKEN_TYPE, "urn:ietf:params:oauth:token-type:jwt"];

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/tenants/{tenantId}/oauth/token", Access::Client, LIMIT, token)
            .reads_if(is_client_credentials_with_secret),
        post("/tenants/{tenantId}/oauth/device_authorization", Access::Client, LIMIT, start_device),
        post("/tenants/{tenantId}/oauth/introspect", Access::Client, LIMIT, introspect)
            .token_check(),
        post(
            "/tenants/{tenantId}/oauth/revoke",
            Access::Client,
            Limit::ClientRevocation(&BUCKET),
            revoke,
        ),
    ]
}

/// True for the only token request that changes nothing. An assertion and a DPoP proof are stored, so that they work once.
fn is_client_credentials_with_secret(headers: &HeaderMap, body: &[u8]) -> bool {
    !headers.contains_key("dpop")
        && Parameters::parse(body).is_ok_and(|form| {
            form.get("grant_type") == Some(GrantType::ClientCredentials.name())
                && form.get("client_assertion").is_none()
        })
}

/// A successful response (RFC 6749 §5.1).
#[derive(Serialize)]
struct TokenResponse<'a> {
    access_token: &'a str,
    token_type: &'static str,
    expires_in: u64,
    scope: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    refresh_token: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refresh_expires_in: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id_token: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    issued_token_type: Option<&'static str>,
}

fn require_grant_type(client: &Client, grant_type: GrantType) -> Result<(), OAuthError> {
    if client.allows(grant_type) {
        return Ok(());
    }
    let description = format!("Add {} to the grantTypes of the client", grant_type.name());
    Err(OAuthError::new(ErrorCode::UnauthorizedClient, description))
}

fn read_exchange(form: &Parameters) -> Result<TokenGrant<'_>, OAuthError> {
    let description = if !SUBJECT_TYPES.contains(&form.get("subject_token_type").unwrap_or("")) {
        format!("subject_token_type must be {}", SUBJECT_TYPES.join(" or "))
    } else if form.get("requested_token_type").is_some_and(|name| name != ACCESS_TOKEN_TYPE) {
        format!("requested_token_type must be {ACCESS_TOKEN_TYPE}")
    } else if form.get("actor_token").or(form.get("actor_token_type")).is_some() {
        "Send no actor_token; the authenticated client is the actor".into()
    } else {
        return Ok(TokenGrant::Exchange { subject: form.required("subject_token")? });
    };
    Err(OAuthError::new(ErrorCode::InvalidRequest, description))
}

fn read_grant<'a>(client: &Client, form: &'a Parameters) -> Result<TokenGrant<'a>, OAuthError> {
    let grant_type = GrantType::parse(form.required("grant_type")?).ok_or_else(|| {
        let description = "Send one of the grant_types_supported of the metadata";
        OAuthError::new(ErrorCode::UnsupportedGrantType, description)
    })?;
    require_grant_type(client, grant_type)?;
    Ok(match grant_type {
        GrantType::AuthorizationCode => TokenGrant::Code {
            code: form.required("code")?,
            redirect_uri: form.get("redirect_uri"),
            verifier: form.get("code_verifier"),
        },
        GrantType::RefreshToken => TokenGrant::Refresh { token: form.required("refresh_token")? },
        GrantType::ClientCredentials => TokenGrant::ClientCredentials,
        GrantType::DeviceCode => TokenGrant::Device { code: form.required("device_code")? },
        GrantType::TokenExchange => read_exchange(form)?,
    })
}

/// Returns the context of a client's request. A confidential client runs on a server, whose IP address must not appear in
/// the audit log of a customer.
pub(crate) fn context_of(call: &Call, client: &Client) -> Context {
    let mut context = call.context();
    context.has_backend_address |= !client.is_public();
    context
}

async fn token(call: Call, form: Parameters) -> Result<Raw, Error> {
    let provider = provider(&call)?;
    let client = authenticate(&call, &provider, &form, "token").await?;
    let request = TokenRequest {
        client: &client,
        grant: read_grant(&client, &form).map_err(oauth_error)?,
        scope: form.get("scope"),
        resource: form.resource().map_err(oauth_error)?,
        dpop_key: dpop_key(&call, &provider, "token").await?,
    };
    let tokens =
        provider.token(&context_of(&call, &client), &request).await.map_err(oauth_error)?;
    let response = TokenResponse {
        access_token: &tokens.access_token,
        token_type: if request.dpop_key.is_some() { "DPoP" } else { "Bearer" },
        expires_in: tokens.expires_in,
        scope: &tokens.scope,
        refresh_token: tokens.refresh_token.as_ref().map(|token| token.expose()),
        refresh_expires_in: provider
            .refresh_lifetime(&client, tokens.refresh_token.as_ref())
            .await?,
        id_token: tokens.id_token.as_deref(),
        issued_token_type: matches!(request.grant, TokenGrant::Exchange { .. })
            .then_some(ACCESS_TOKEN_TYPE),
    };
    respond(StatusCode::OK, &response)
}

async fn start_device(call: Call, form: Parameters) -> Result<Raw, Error> {
    let provider = provider(&call)?;
    let client = authenticate(&call, &provider, &form, "device_authorization").await?;
    require_grant_type(&client, GrantType::DeviceCode).map_err(oauth_error)?;
    let access =
        provider.access(&client, form.get("scope"), form.resource().map_err(oauth_error)?).await;
    let access = access.map_err(oauth_error)?;
    let organization = form.get("organization");
    let (device_code, user_code) =
        provider.start_device(&context_of(&call, &client), &client, access, organization).await?;
    let page = provider.endpoint("device");
    let response = json!({
        "device_code": device_code.expose(),
        "user_code": user_code,
        "verification_uri": page,
        "verification_uri_complete": format!("{page}?user_code={user_code}"),
        "expires_in": DEVICE_TTL.as_secs(),
        "interval": POLL_INTERVAL.as_secs(),
    });
    respond(StatusCode::OK, &response)
}

async fn introspect(call: Call, form: Parameters) -> Result<ForUser<Raw>, Error> {
    let provider = provider(&call)?;
    let client = authenticate(&call, &provider, &form, "introspect").await?;
    if client.is_public() {
        let description = "A public client cannot introspect tokens";
        return Err(oauth_error(OAuthError::new(ErrorCode::InvalidClient, description)));
    }
    let found = provider.introspect(&client, form.required("token").map_err(oauth_error)?).await?;
    let is_active = found.is_some();
    if !is_active {
        // Strangers must not fill the cache with invented tokens.
        dependencies::forbid_reuse();
    }
    let mut response = found.unwrap_or_default();
    response["active"] = is_active.into();
    respond_with_claims(&response)
}

/// Authenticates a client that revokes a token. Beyond the rate limit, the revocation must have an effect.
pub(crate) async fn authenticate_revocation(
    call: &Call,
    form: &Parameters,
    token: Option<&str>,
    endpoint: &str,
) -> Result<Client, Error> {
    let provider = provider(call)?;
    if let Err(exceeded) = call.require_within_limit() {
        // The authentication may fetch keys and spend an assertion, so this check comes first.
        match client_of_form(&call.headers, form).zip(token) {
            Some((client, token)) if provider.can_revoke(&client, token).await? => {}
            _ => return Err(exceeded),
        }
    }
    authenticate(call, &provider, form, endpoint).await
}

async fn revoke(call: Call, form: Parameters) -> Result<Raw, Error> {
    let provider = provider(&call)?;
    let client = authenticate_revocation(&call, &form, form.get("token"), "revoke").await?;
    let token = form.required("token").map_err(oauth_error)?;
    provider.revoke(&context_of(&call, &client), &client, token).await?;
    respond(StatusCode::OK, &json!({}))
}
