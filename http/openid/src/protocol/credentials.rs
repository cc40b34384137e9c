//! The credentials of a client in the headers and the form of its request.

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use http::HeaderMap;
use http::header::AUTHORIZATION;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit};
use janua_http::error::Error;
use janua_openid_actors::{
    ASSERTION_TYPES, Credentials, DpopProof, ErrorCode, OAuthError, Provider, claimed_text,
};
use janua_openid_state::Client;
use percent_encoding::percent_decode_str;

use super::oauth_error;
use crate::parameters::Parameters;
use crate::userinfo;

/// Returns the value of the `Authorization` header, if it has this scheme.
pub(crate) fn authorization<'a>(headers: &'a HeaderMap, scheme: &str) -> Option<&'a str> {
    let text = headers.get(AUTHORIZATION)?.to_str().ok()?;
    let (sent, value) = text.split_once(' ').unwrap_or((text, ""));
    sent.eq_ignore_ascii_case(scheme).then(|| value.trim())
}

/// Decodes Basic credentials, whose parts are form-encoded (RFC 6749 §2.3.1). Many libraries omit that encoding, and a
/// chosen secret may contain `+` or `%`, so the secret has two readings.
fn decode_basic(encoded: &str) -> Option<(String, Vec<Secret>)> {
    let bytes = STANDARD_NO_PAD.decode(encoded.trim_end_matches('=')).ok()?;
    let (id, secret) = str::from_utf8(&bytes).ok()?.split_once(':')?;
    if !bytes.iter().any(|byte| matches!(byte, b'+' | b'%')) {
        return Some((id.into(), vec![Secret::given(secret)]));
    }
    let decode =
        |text: &str| percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned();
    Some((decode(id), vec![Secret::given(&decode(secret)), Secret::given(secret)]))
}

/// Returns the client that a request names. Nothing is verified.
///
/// Invariant: this reads only the credential that the endpoint's handler uses. Otherwise a caller could add a
/// second, ignored credential, and have its requests counted in another client's rate limit.
pub(super) fn claimed_client(
    endpoint: &Endpoint,
    headers: &HeaderMap,
    body: &[u8],
) -> Option<String> {
    if userinfo::takes_access_token(endpoint) {
        return match authorization(headers, "Bearer").or_else(|| authorization(headers, "DPoP")) {
            Some(token) => janua_openid_actors::claimed_client(token),
            None => janua_openid_actors::claimed_client(
                Parameters::parse(body).ok()?.get("access_token")?,
            ),
        };
    }
    let form = Parameters::parse(body).ok().filter(|_| endpoint.takes_body)?;
    client_of_form(headers, &form)
}

/// Returns the client that the unverified credentials of a request name.
pub(crate) fn client_of_form(headers: &HeaderMap, form: &Parameters) -> Option<String> {
    let (id, _) = read(headers, form).ok()?;
    Some(id)
}

/// Reads the `client_id` and the credentials. A request may use only one method (RFC 6749 §2.3).
fn read<'a>(
    headers: &HeaderMap,
    form: &'a Parameters,
) -> Result<(String, Credentials<'a>), OAuthError> {
    let invalid =
        |description: &'static str| OAuthError::new(ErrorCode::InvalidClient, description);
    let secret = form.get("client_secret");
    let assertion = form.get("client_assertion");
    let assertion_type = form.get("client_assertion_type").unwrap_or_default();
    let (named, credentials) = match (authorization(headers, "Basic"), secret, assertion) {
        (None, None, None) => (None, Credentials::None),
        (None, Some(secret), None) => (None, Credentials::Secret(vec![Secret::given(secret)])),
        (None, None, Some(_)) if !ASSERTION_TYPES.contains(&assertion_type) => {
            let description =
                format!("client_assertion_type must be {}", ASSERTION_TYPES.join(" or "));
            return Err(OAuthError::new(ErrorCode::InvalidClient, description));
        }
        (None, None, Some(token)) => {
            // The `sub` of a workload is no client.
            let id = form.get("client_id").map(String::from).or_else(|| claimed_text(token, "sub"));
            (id, Credentials::Assertion(token))
        }
        (Some(encoded), None, None) => {
            let malformed = || invalid("Basic credentials are client_id:client_secret in base64");
            let (id, secret) = decode_basic(encoded).ok_or_else(malformed)?;
            // Some libraries send an empty secret for a public client.
            let is_empty = secret.iter().all(|reading| reading.expose().is_empty());
            (Some(id), if is_empty { Credentials::None } else { Credentials::Secret(secret) })
        }
        _ => {
            let description = "Use only one method of client authentication";
            return Err(OAuthError::new(ErrorCode::InvalidRequest, description));
        }
    };
    match (named, form.get("client_id")) {
        (Some(named), Some(id)) if named != id => {
            Err(invalid("client_id must be that of the credentials"))
        }
        (Some(id), _) => Ok((id, credentials)),
        (None, Some(id)) => Ok((id.into(), credentials)),
        (None, None) => Err(invalid("Send client_id with the credentials of the client")),
    }
}

/// Authenticates the client at an endpoint, such as `token`. A failure counts in the bucket `auth`.
pub(crate) async fn authenticate(
    call: &Call,
    provider: &Provider,
    form: &Parameters,
    endpoint: &str,
) -> Result<Client, Error> {
    let authenticated = match read(&call.headers, form) {
        Ok((id, credentials)) => {
            provider.authenticate(&call.context(), &id, credentials, endpoint).await
        }
        Err(error) => Err(error),
    };
    if authenticated.as_ref().is_ok_and(Client::is_trusted) {
        janua_actors::request::payer::pass_to_backend();
    }
    authenticated.map_err(|error| {
        if !matches!(error, OAuthError::Rejected(ErrorCode::InvalidClient, _)) {
            return oauth_error(error);
        }
        let subject = super::rate_limit_subject(call);
        let (status, counted) = call.app.limits.take(Limit::Authentication, &subject);
        counted.err().unwrap_or_else(|| oauth_error(error)).counted(status)
    })
}

/// Returns the DPoP proof of a request, unverified.
pub(crate) fn dpop_proof<'a>(
    call: &'a Call,
    method: &'a str,
    endpoint: &'a str,
) -> Result<Option<DpopProof<'a>>, OAuthError> {
    let mut values = call.headers.get_all("dpop").iter();
    match (values.next().map(|value| value.to_str()), values.next()) {
        (None, _) => Ok(None),
        (Some(Ok(token)), None) => Ok(Some(DpopProof { token, method, endpoint })),
        _ => Err(OAuthError::new(ErrorCode::InvalidDpopProof, "Send one DPoP header with a JWT")),
    }
}

/// Accepts the DPoP proof of a `POST`, if it has one, and returns the thumbprint of its key.
pub(crate) async fn dpop_key(
    call: &Call,
    provider: &Provider,
    endpoint: &str,
) -> Result<Option<String>, Error> {
    let Some(proof) = dpop_proof(call, "POST", endpoint).map_err(oauth_error)? else {
        return Ok(None);
    };
    provider.accept_proof(&call.context(), proof, None).await.map(Some).map_err(oauth_error)
}
