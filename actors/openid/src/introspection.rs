//! Introspection (RFC 7662) and revocation (RFC 7009) of tokens. The form of a token identifies its kind.

use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_openid_state::{Client, Family, RevokeFamily, Verdict, same_identifier};
use serde_json::Value;

use crate::Provider;
use crate::claims::Claims;

impl Provider {
    /// Describes a token that is active and that the client may see.
    pub async fn introspect(
        &self,
        client: &Client,
        token: &str,
    ) -> Result<Option<Value>, RequestError> {
        if let Some(token) = self.parse_refresh_token(token) {
            let found = self.live_family((token.user, (client.id, token.session))).await?;
            let current = found.filter(|(family, live)| {
                family.token == token.secrets.hashes() && live.allows_refresh()
            });
            return Ok(current.map(|(family, live)| {
                let mut claims = Claims::default();
                claims
                    .set("client_id", client.client_id())
                    .set("sub", token.user.to_string())
                    .set("scope", live.scopes().join(" "))
                    .set("iss", self.issuer())
                    .set("iat", family.issued.unix_seconds())
                    .set("exp", live.ends.unix_seconds())
                    .add_restriction(live.restriction);
                claims.finish()
            }));
        }
        let Some(token) = self.verify(token).await? else { return Ok(None) };
        let resources = &client.settings.introspects;
        let is_visible = token.client_id == client.client_id()
            || resources.iter().any(|identifier| same_identifier(identifier, &token.aud));
        if is_visible { self.describe(token).await } else { Ok(None) }
    }

    /// Revokes a token of the client, with its family if it has one. Other tokens are ignored.
    pub async fn revoke(
        &self,
        context: &Context,
        client: &Client,
        token: &str,
    ) -> Result<(), RequestError> {
        if let Some(token) = self.parse_refresh_token(token) {
            let presented = token.presented();
            return match self.check(|view| Family::of_token(view, client.id, &presented)).await? {
                Verdict::Accepted(family) => {
                    self.tenant.propose(context, RevokeFamily { key: family.key() }).await
                }
                Verdict::Denied(_) => Ok(()),
            };
        }
        let own = self.verify(token).await?.filter(|token| token.client_id == client.client_id());
        let Some(token) = own else { return Ok(()) };
        match token.family() {
            Some(key) => self.tenant.propose(context, RevokeFamily { key }).await,
            None => self.spend(context, token.revocation(), token.expires()).await.map(drop),
        }
    }
}
