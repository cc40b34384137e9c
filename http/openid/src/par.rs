//! Pushed authorization requests (RFC 9126).

use http::StatusCode;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, post};
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_openid_actors::{ErrorCode, OAuthError, Provider};
use janua_openid_state::{Client, PUSHED_TTL};
use serde_json::json;
use url::form_urlencoded::Serializer;

use crate::authorization_parameters::{self, NAMES, PUSHED_PREFIX, invalid};
use crate::parameters::Parameters;
use crate::protocol::{self, oauth_error};

/// Maximum size of the stored parameters, in bytes. A public client needs no credential to store them.
const MAX_BYTES: usize = 16 * 1024;

/// Size of the parameters for which the request of a public or self-registered client counts once more.
const BYTES_PER_COUNT: usize = 1024;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![post("/tenants/{tenantId}/oauth/par", Access::Client, protocol::LIMIT, push)]
}

async fn push(call: Call, parameters: Parameters) -> Result<Raw, Error> {
    let provider = protocol::provider(&call)?;
    let client = protocol::authenticate(&call, &provider, &parameters, "par").await?;
    if !client.is_trusted() {
        let stored = encode(&parameters, None).len().min(MAX_BYTES);
        (0..stored / BYTES_PER_COUNT).try_for_each(|_| protocol::count(&call, protocol::LIMIT))?;
    }
    let proven_key = protocol::dpop_key(&call, &provider, "par").await?;
    let pushed = store(&call, &provider, &client, &parameters, proven_key.as_deref()).await;
    let request_uri = format!("{PUSHED_PREFIX}{}", pushed.map_err(oauth_error)?.expose());
    let response = json!({ "request_uri": request_uri, "expires_in": PUSHED_TTL.as_secs() });
    protocol::respond(StatusCode::CREATED, &response)
}

async fn store(
    call: &Call,
    provider: &Provider,
    client: &Client,
    parameters: &Parameters,
    proven_key: Option<&str>,
) -> Result<Secret, OAuthError> {
    if parameters.get("request_uri").is_some() {
        return Err(invalid("A pushed request must not contain request_uri"));
    }
    let named_key = parameters.get("dpop_jkt");
    if named_key.zip(proven_key).is_some_and(|(named, proven)| named != proven) {
        let reason = "dpop_jkt must be the thumbprint of the key of the DPoP proof";
        return Err(OAuthError::new(ErrorCode::InvalidDpopProof, reason));
    }
    let text = encode(parameters, proven_key.filter(|_| named_key.is_none()));
    if text.len() > MAX_BYTES {
        return Err(invalid(format!("The encoded parameters must have at most {MAX_BYTES} bytes")));
    }
    let callback = authorization_parameters::callback(provider, client, &text)?;
    authorization_parameters::parse(provider, client, &text, callback, None).await?;
    Ok(provider.push_request(&call.context(), client, text).await?)
}

/// Encodes the parameters for storage, without credentials and unknown ones.
fn encode(parameters: &Parameters, dpop_key: Option<&str>) -> String {
    let known = parameters.iter().filter(|(name, _)| NAMES.contains(name));
    let key = dpop_key.map(|key| ("dpop_jkt", key));
    Serializer::new(String::new()).extend_pairs(known.chain(key)).finish()
}
