//! The provider of a tenant with `issuerPath`, which stands in for a realm of Keycloak.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::tokens::rsa_public_key_info;
use janua_base::secret::Secret;
use janua_openid_state::{Client, Family};
use janua_state::frame::command::Rejection;
use janua_state::frame::record::Record;
use janua_state::identity::sessions::LogOut;
use serde_json::{Value, json};

use crate::claims::Claims;
use crate::{ErrorCode, OAuthError, Provider};

/// The names of endpoints, each with its path below the issuer of a realm.
pub const REALM_PATHS: [(&str, &str); 12] = [
    ("realm", ""),
    ("authorize", "protocol/openid-connect/auth"),
    ("device_authorization", "protocol/openid-connect/auth/device"),
    ("token", "protocol/openid-connect/token"),
    ("introspect", "protocol/openid-connect/token/introspect"),
    ("userinfo", "protocol/openid-connect/userinfo"),
    ("jwks", "protocol/openid-connect/certs"),
    ("revoke", "protocol/openid-connect/revoke"),
    ("logout", "protocol/openid-connect/logout"),
    ("registrations", "protocol/openid-connect/registrations"),
    ("cookie_check", "protocol/openid-connect/3p-cookies/step1.html"),
    ("account", "account"),
];

impl Provider {
    pub(crate) fn is_realm(&self) -> bool {
        self.tenant.urls().own.issuer_path.is_some()
    }

    /// Adds the claims with which the libraries for Keycloak identify the client and the kind of a token.
    pub(crate) fn add_realm_claims(&self, claims: &mut Claims, client_id: &str, kind: &str) {
        if self.is_realm() {
            claims.set("azp", client_id).set("typ", kind);
        }
    }

    /// Returns the document at the issuer of a realm, or `None` for another tenant. Libraries such as python-keycloak
    /// verify tokens with its `public_key`.
    pub async fn realm_document(&self) -> Result<Option<Value>, RequestError> {
        let Some(path) = self.tenant.urls().own.issuer_path.clone() else { return Ok(None) };
        let keys = self.current_keys().await?;
        let key = keys.stored.rs256.public.as_deref().and_then(rsa_public_key_info);
        let key = key.ok_or_else(|| RequestError::unavailable("the RSA key is unreadable"))?;
        Ok(Some(json!({
            "realm": path.rsplit('/').next(),
            "public_key": key,
            "token-service": format!("{}/protocol/openid-connect", self.issuer()),
            "account-service": self.endpoint("account"),
            "tokens-not-before": 0,
        })))
    }

    /// Returns the `refresh_expires_in` of a token response: seconds, or 0 without a refresh token. Only a realm has it.
    pub async fn refresh_lifetime(
        &self,
        client: &Client,
        token: Option<&Secret>,
    ) -> Result<Option<u64>, RequestError> {
        if !self.is_realm() {
            return Ok(None);
        }
        let Some(token) = token.and_then(|it| self.parse_refresh_token(it.expose())) else {
            return Ok(Some(0));
        };
        let key = (token.user, (client.id, token.session));
        let ends = self.read(|view| view.get::<Family>(key)).await?.and_then(|it| it.expires());
        Ok(Some(
            ends.map_or(0, |ends| ends.unix_seconds().saturating_sub(self.now().unix_seconds())),
        ))
    }

    /// Revokes a refresh token. A first-party client also ends the session of the browser.
    ///
    /// # Errors
    ///
    /// `invalid_grant` if the client has no such token.
    pub async fn log_out_by_token(
        &self,
        context: &Context,
        client: &Client,
        token: &str,
    ) -> Result<(), OAuthError> {
        let invalid = || {
            OAuthError::new(ErrorCode::InvalidGrant, "The refresh token is invalid or has ended")
        };
        let presented = self.parse_refresh_token(token).ok_or_else(invalid)?.presented();
        let family = self.check(|view| Family::of_token(view, client.id, &presented)).await?;
        let login = family.into_result().map_err(|_| invalid())?.authorization;
        if client.settings.is_first_party {
            let context = context.for_step().in_session(login.user, login.browser);
            match self.tenant.propose(&context, LogOut { token: None }).await {
                // An offline token outlives that session.
                Err(RequestError::Rejected(
                    Rejection::SessionRevoked | Rejection::SessionExpired,
                    _,
                )) => {}
                result => result?,
            }
        }
        Ok(self.revoke(context, client, token).await?)
    }
}
