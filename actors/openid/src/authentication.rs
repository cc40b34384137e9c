//! Authentication of clients: secrets (RFC 6749 §2.3.1) and assertions (RFC 7523).

use std::time::Duration;

use janua_actors::request::context::Context;
use janua_base::secret::{Secret, SecretHash};
use janua_openid_state::{AuthMethod, Client};
use serde::Deserialize;
use serde_json::Value;
use subtle::ConstantTimeEq;

use crate::jwt::{self, Header};
use crate::{ErrorCode, OAuthError, Provider};

/// The values of `client_assertion_type`. SPIFFE workloads send the second one.
pub const ASSERTION_TYPES: [&str; 2] = [
    "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    "urn:ietf:params:oauth:client-assertion-type:jwt-spiffe",
];

/// Maximum remaining lifetime of an assertion.
const MAX_LIFETIME: Duration = Duration::from_secs(3600);

/// Time by which the clock of a client may be ahead.
pub(crate) const LEEWAY: Duration = Duration::from_secs(10);

/// The credentials of a request. They are not verified.
#[derive(Debug)]
pub enum Credentials<'a> {
    None,
    /// The possible readings of one secret.
    Secret(Vec<Secret>),
    Assertion(&'a str),
}

#[derive(Deserialize)]
struct Assertion {
    iss: String,
    sub: String,
    aud: Value,
    jti: String,
    exp: f64,
    nbf: Option<f64>,
}

/// The values of a claim `aud`, which is one text or a list.
pub(crate) fn audiences(aud: &Value) -> &[Value] {
    aud.as_array().map_or(std::slice::from_ref(aud), Vec::as_slice)
}

pub(crate) fn invalid(description: &'static str) -> OAuthError {
    OAuthError::new(ErrorCode::InvalidClient, description)
}

impl Provider {
    /// Authenticates a client at an endpoint, such as `token`. Its own assertion is accepted once.
    pub async fn authenticate(
        &self,
        context: &Context,
        client_id: &str,
        credentials: Credentials<'_>,
        endpoint: &str,
    ) -> Result<Client, OAuthError> {
        let mut client = self.client(client_id).await?;
        match (client.settings.auth_method, credentials) {
            (AuthMethod::None, Credentials::None) => {}
            (AuthMethod::None, _) => return Err(invalid("A public client sends only client_id")),
            (AuthMethod::PrivateKeyJwt, Credentials::Assertion(assertion)) => {
                Box::pin(self.accept_assertion(context, &client, assertion, endpoint)).await?;
            }
            (AuthMethod::FederatedJwt, Credentials::Assertion(assertion)) => {
                Box::pin(self.accept_workload(&mut client, assertion)).await?;
            }
            (AuthMethod::PrivateKeyJwt | AuthMethod::FederatedJwt, _) => {
                return Err(invalid("Send a client_assertion"));
            }
            (_, Credentials::Secret(readings)) => {
                let is_valid = |hash: SecretHash| {
                    client.secrets(self.now()).any(|valid| valid.0.ct_eq(&hash.0).into())
                };
                if !readings.iter().map(Secret::hash).any(is_valid) {
                    return Err(invalid("The client secret is wrong"));
                }
            }
            (_, _) => return Err(invalid("Send the client secret, with Basic or in the body")),
        }
        Ok(client)
    }

    async fn accept_assertion(
        &self,
        context: &Context,
        client: &Client,
        token: &str,
        endpoint: &str,
    ) -> Result<(), OAuthError> {
        let header = Header::of(token).filter(Header::has_client_algorithm);
        let header = header
            .ok_or_else(|| invalid("Sign the assertion with RS256, PS256, ES256 or EdDSA"))?;
        let claims = jwt::claims::<Assertion>(token).filter(|claims| !claims.jti.is_empty());
        let claims =
            claims.ok_or_else(|| invalid("The assertion needs iss, sub, aud, exp and jti"))?;
        let client_id = client.client_id();
        if claims.iss != client_id || claims.sub != client_id {
            return Err(invalid("iss and sub of the assertion must be the client_id"));
        }
        // FAPI 2.0 Security Profile §5.3.2.1
        if client.settings.requires_par && claims.aud != self.issuer() {
            return Err(invalid("aud of the assertion must be the issuer, as a string"));
        }
        let mut accepted = ["token", endpoint].map(|name| self.endpoint_urls(name)).concat();
        accepted.extend([self.issuer(), self.url_at_cluster()]);
        if !audiences(&claims.aud).iter().any(|audience| accepted.iter().any(|url| audience == url))
        {
            return Err(invalid("aud of the assertion must be the issuer"));
        }
        let now = self.now();
        let expires = jwt::time(claims.exp);
        if expires <= now || expires > now.after(MAX_LIFETIME + LEEWAY) {
            return Err(invalid("exp of the assertion must be within the next hour"));
        }
        if claims.nbf.is_some_and(|nbf| jwt::time(nbf) > now.after(LEEWAY)) {
            return Err(invalid("nbf of the assertion is in the future"));
        }
        let keys = self.client_keys(client, header.kid.as_deref()).await?;
        let keys = keys.ok_or_else(|| invalid("The keys at the jwksUri are not available"))?;
        keys.verify(token).map_err(|_| invalid("No key of the client verifies the assertion"))?;
        let digest = jwt::id_digest("assertion", &client.id.to_string(), &claims.jti);
        if !self.spend(context, digest, expires, |spend| spend).await? {
            return Err(invalid("The assertion was used before; send a new jti"));
        }
        Ok(())
    }
}
