//! The provider of a tenant with `issuerPath`, which stands in for a realm of Keycloak.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_openid_state::{Client, Family};
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::LogOut;

use crate::claims::Claims;
use crate::{ErrorCode, OAuthError, Provider};

/// The names of endpoints, each with its path below the issuer of a realm.
pub const REALM_PATHS: [(&str, &str); 11] = [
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
