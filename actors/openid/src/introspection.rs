//! Introspection (RFC 7662) and revocation (RFC 7009) of tokens. The form of a token identifies its kind.

use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_openid_state::{
    Client, ClientId, Family, FamilyKey, RevokeFamily, SpentId, Verdict, same_identifier,
};
use serde_json::Value;

use crate::Provider;
use crate::claims::Claims;

/// The effect of a revocation.
enum Revocation {
    Family(FamilyKey),
    /// A token of client credentials, with its expiry.
    Token(SecretHash, Timestamp),
}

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
        match self.find_revocation(client.id, token).await? {
            Some(Revocation::Family(key)) => {
                let prepare =
                    async { Ok(PreparedCommand::new(&RevokeFamily { key })?.sent_by(key.0)) };
                self.tenant.propose_with(context, prepare).await.map(drop)
            }
            Some(Revocation::Token(id, expires)) => {
                self.spend(context, client.id, id, expires).await.map(drop)
            }
            None => Ok(()),
        }
    }

    /// True if the revocation of a token by a client would have an effect.
    pub async fn can_revoke(&self, client: ClientId, token: &str) -> Result<bool, RequestError> {
        Ok(self.find_revocation(client, token).await?.is_some())
    }

    async fn find_revocation(
        &self,
        client: ClientId,
        token: &str,
    ) -> Result<Option<Revocation>, RequestError> {
        if let Some(token) = self.parse_refresh_token(token) {
            let presented = token.presented();
            return match self.check(|view| Family::of_token(view, client, &presented)).await? {
                Verdict::Accepted(family) => Ok(Some(Revocation::Family(family.key()))),
                Verdict::Denied(_) => Ok(None),
            };
        }
        let own = self.verify(token).await?.filter(|it| ClientId::of(&it.client_id) == client);
        let Some(token) = own else { return Ok(None) };
        self.read(|view| match token.family() {
            Some(key) => Ok(view.get::<Family>(key)?.map(|_| Revocation::Family(key))),
            None => {
                let (id, expires) = (token.revocation(), token.expires());
                let is_valid = expires > self.now() && view.get::<SpentId>(id)?.is_none();
                Ok(is_valid.then_some(Revocation::Token(id, expires)))
            }
        })
        .await
    }
}
