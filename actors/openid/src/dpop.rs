//! Proofs of possession (RFC 9449).

use std::collections::BTreeMap;
use std::time::Duration;

use janua_actors::request::context::Context;
use janua_openid_state::SpendInLogin;
use janua_services::upstream::jws::ProviderKeys;
use serde::Deserialize;
use serde_json::{Value, json};
use url::Url;

use crate::client_rules::is_private_key;
use crate::jwt::{self, Header};
use crate::{ErrorCode, OAuthError, Provider};

/// Maximum difference between `iat` and the current time.
const WINDOW: Duration = Duration::from_secs(60);

/// A proof, and the request that it must name.
#[derive(Debug, Clone, Copy)]
pub struct DpopProof<'a> {
    /// The value of the header `DPoP`.
    pub token: &'a str,
    pub method: &'a str,
    /// Name of the endpoint, such as `token`.
    pub endpoint: &'a str,
}

#[derive(Deserialize)]
struct Claims {
    jti: String,
    htm: String,
    htu: String,
    iat: f64,
    ath: Option<String>,
}

fn invalid(description: &'static str) -> OAuthError {
    OAuthError::new(ErrorCode::InvalidDpopProof, description)
}

/// The thumbprint of a public key (RFC 7638).
fn thumbprint(jwk: &Value) -> Option<String> {
    let names: &[&str] = match jwk["kty"].as_str()? {
        "RSA" => &["e", "kty", "n"],
        "EC" => &["crv", "kty", "x", "y"],
        "OKP" => &["crv", "kty", "x"],
        _ => return None,
    };
    let members = names.iter().map(|name| Some((*name, jwk[name].as_str()?)));
    let members: BTreeMap<_, _> = members.collect::<Option<_>>()?;
    Some(jwt::digest(&serde_json::to_string(&members).ok()?, 32))
}

/// Normalizes a URL, without its query and fragment (RFC 9449 §4.3).
fn normalized(text: &str) -> Option<Url> {
    let mut url = Url::parse(text).ok()?;
    url.set_query(None);
    url.set_fragment(None);
    Some(url)
}

impl Provider {
    /// Accepts a proof once, and returns the thumbprint of its key. At a resource, the proof also names the access token.
    pub async fn accept_proof(
        &self,
        context: &Context,
        proof: DpopProof<'_>,
        access_token: Option<&str>,
    ) -> Result<String, OAuthError> {
        let header = Header::of(proof.token).filter(|it| it.typ.as_deref() == Some("dpop+jwt"));
        let header = header.ok_or_else(|| invalid("The proof must be a JWT with typ dpop+jwt"))?;
        if !header.has_client_algorithm() {
            return Err(invalid("Sign the proof with RS256, PS256, ES256 or EdDSA"));
        }
        let jwk = header.jwk.filter(|jwk| !is_private_key(jwk)).unwrap_or_default();
        let key =
            thumbprint(&jwk).ok_or_else(|| invalid("jwk of the proof must be a public key"))?;
        let claims = jwt::claims::<Claims>(proof.token).filter(|claims| !claims.jti.is_empty());
        let claims = claims.ok_or_else(|| invalid("The proof needs jti, htm, htu and iat"))?;
        if claims.htm != proof.method {
            return Err(invalid("htm of the proof must be the method of the request"));
        }
        let urls = self.endpoint_urls(proof.endpoint).map(|url| normalized(&url));
        if !urls.contains(&normalized(&claims.htu)) {
            return Err(invalid("htu of the proof must be the published URL of the endpoint"));
        }
        let issued = jwt::time(claims.iat);
        if issued.distance(self.now()) > WINDOW {
            return Err(invalid("iat of the proof must be within 60 seconds of the current time"));
        }
        if access_token.is_some_and(|token| claims.ath != Some(jwt::digest(token, 32))) {
            return Err(invalid("ath of the proof must be the hash of the access token"));
        }
        let verified = ProviderKeys::of(&json!({ "keys": [jwk] })).verify(proof.token);
        verified.map_err(|_| invalid("jwk of the proof does not verify its signature"))?;
        let digest = jwt::id_digest("proof", &key, &claims.jti);
        let expires = issued.after(WINDOW);
        let is_new = match access_token {
            Some(_) => self.spend(context, digest, expires, |spend| spend).await?,
            None => self.spend(context, digest, expires, SpendInLogin).await?,
        };
        if !is_new {
            return Err(invalid("The proof was used before; send a new jti"));
        }
        Ok(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_thumbprint_is_that_of_rfc_9449() {
        let jwk = json!({
            "kty": "EC",
            "x": "l8tFrhx-34tV3hRICRDY9zCkDlpBhF42UQUfWVAWBFs",
            "y": "9VE4jf_Ok_o64zbTTlcuNJajHmt6v9TDVrU0CdvGRDA",
            "crv": "P-256",
            "use": "sig",
        });
        assert_eq!(thumbprint(&jwk).unwrap(), "0ZcOCORZNYy-DWpqq30jZyJGHTN0d2HglBV3uiguA4I");
    }
}
