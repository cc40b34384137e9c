//! Introspection (RFC 7662) and revocation (RFC 7009) of tokens. The form of a token identifies its kind.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_openid_state::{
    Client, ClientId, Family, FamilyKey, GroupLimits, LiveFamily, RevokeFamily, SpentId, Verdict,
    same_identifier, scopes,
};
use janua_state::identity::tenants::claims::ClaimTarget;
use serde_json::Value;

use crate::Provider;
use crate::authentication::audiences;
use crate::claims::Claims;
use crate::custom_claims::TokenParties;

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
            let Some((family, live)) = current else { return Ok(None) };
            let granted = live.scopes();
            let ends = live.ends;
            let Some(mut claims) = self.describe_user(live, &granted).await? else {
                return Ok(None);
            };
            claims
                .set("client_id", client.client_id())
                .set("scope", granted.join(" "))
                .set("iss", self.issuer())
                .set("iat", family.issued.unix_seconds())
                .set("exp", ends.unix_seconds());
            return Ok(Some(claims.finish()));
        }
        let Some(token) = self.verify(token).await? else { return Ok(None) };
        let resources = &client.settings.introspects;
        let is_audience = audiences(&token.aud).contains(&client.client_id().into());
        // Many APIs read only `active`. So an API sees a restricted token only if it lists the audience of such tokens.
        let is_visible = token.client() == client.id
            || (is_audience && client.is_trusted())
            || resources
                .iter()
                .any(|identifier| same_identifier(identifier, token.first_audience()));
        if is_visible { self.describe(token).await } else { Ok(None) }
    }

    /// Returns `username` and the claims of the granted scopes; `None` if the account has ended.
    pub(crate) async fn describe_user(
        &self,
        live: LiveFamily,
        granted: &[String],
    ) -> Result<Option<Claims>, RequestError> {
        let has = |scope: &str| granted.iter().any(|name| name == scope);
        let claims = self.check(|view| {
            let user = live.claims(view, granted, self.now())?;
            let mut claims = Claims::of_subject(view, &user)?;
            let source = live.client.settings.username;
            claims.add_profile(&self.tenant, &user, granted, source);
            // A stranger's client receives no email address without the user's consent.
            let is_visible =
                !live.client.is_self_registered() || has(scopes::PROFILE) || has(scopes::EMAIL);
            claims.set(
                "username",
                if is_visible { source.of(&user.profile) } else { user.subject.clone() },
            );
            Ok((claims, user))
        });
        let Verdict::Accepted((mut claims, user)) = claims.await? else { return Ok(None) };
        let custom = self.custom_claims(TokenParties::of(&live, &user, granted), None).await?;
        if has(scopes::GROUPS) {
            let records = self.tenant.read().await?;
            let groups = live.groups(&self.tenant.view(&records), GroupLimits::TOKEN, self.now());
            claims.add_groups(Verdict::of(groups)?.into_result().unwrap_or_default());
        }
        claims.add_custom(&custom, ClaimTarget::AccessToken);
        Ok(Some(claims))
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
            Some(Revocation::Token(id, expires)) => self.revoke_id(context, id, expires).await,
            None => Ok(()),
        }
    }

    /// True if the revocation of a token by a client would have an effect.
    pub async fn can_revoke(&self, client_id: &str, token: &str) -> Result<bool, RequestError> {
        let client = self.find_client_id(client_id).await?;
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
        let own = self.verify(token).await?.filter(|it| it.client() == client);
        // An acting client must not end the family of another client.
        let Some(token) = own.filter(|it| it.delegation().is_none()) else { return Ok(None) };
        self.read(|view| match token.family() {
            Some(key) => Ok(view.get::<Family>(key)?.map(|_| Revocation::Family(key))),
            None => {
                let id = token.revocation();
                let expires = token.expires();
                let is_valid = expires > self.now() && view.get::<SpentId>(id)?.is_none();
                Ok(is_valid.then_some(Revocation::Token(id, expires)))
            }
        })
        .await
    }
}
