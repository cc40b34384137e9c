//! The tile in a provider's dashboard, for a connection without IdP-initiated login.
//!
//! Its response signs nobody in. It yields a short-lived token, with which a hosted page starts an ordinary login.
//!
//! Decision: the URL carries the token, because the assertion consumer service may have another host than the page.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::request::context::Context;
use janua_base::ids::ConnectionId;
use janua_base::secret::{Secret, SecretHash};
use janua_saml::Reason;

use super::Saml;
use crate::single_sign_on::Connections;

/// Path of the hosted page that starts the login.
pub const TILE_PAGE: &str = "/ui/tile";

const TOKEN_TTL: Duration = Duration::from_secs(30);

impl Saml<'_> {
    /// Returns the URL of [`TILE_PAGE`] with a new token.
    pub(super) fn tile_url(self, id: ConnectionId) -> Secret {
        let token = self.tile_token(id, self.tenant.node().clock.now().after(TOKEN_TTL).unix_ms());
        let query = format!("tenant={}&connection={id}&token={token}", self.tenant.id());
        Secret::given(&format!("{}{TILE_PAGE}?{query}", self.tenant.urls().base))
    }

    /// True if the token was issued for this connection, and has not expired.
    pub fn is_tile_token(self, id: ConnectionId, token: &str) -> bool {
        let expires: u64 = token.split('.').next().and_then(|ms| ms.parse().ok()).unwrap_or(0);
        expires > self.tenant.node().clock.now().unix_ms()
            && SecretHash::of(token) == SecretHash::of(&self.tile_token(id, expires))
    }

    /// Records that the provider has answered a request with an unsolicited response.
    pub async fn record_ignored_request(self, context: &Context, id: ConnectionId) {
        let message = "Expected InResponseTo and the RelayState of the request, received neither";
        Connections::of(self.tenant)
            .record_failure(context, id, Reason::Request.as_str(), message.into())
            .await;
    }

    fn tile_token(self, id: ConnectionId, expires: u64) -> String {
        let text = format!("{expires} {id}");
        let signature = self.tenant.transient_key("tile token").mac(text.as_bytes());
        format!("{expires}.{}", URL_SAFE_NO_PAD.encode(signature))
    }
}
