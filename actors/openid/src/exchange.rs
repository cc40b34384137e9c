//! Token exchange (RFC 8693): a client obtains a token for another API, on behalf of a user.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_base::codec;
use janua_openid_state::{
    Denial, Exchange, FamilyKey, LiveExchange, LiveFamily, UserClaims, Verdict, scopes,
};
use janua_state::frame::acting_party::ActingParty;
use janua_state::identity::tenants::claims::ClaimTarget;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::access_token::AccessToken;
use crate::claims::Claims;
use crate::custom_claims::TokenParties;
use crate::token::AccessTokenContent;
use crate::{ErrorCode, OAuthError, Provider, TokenRequest, Tokens};

/// Maximum number of exchanges between a family and a token.
const MAX_EXCHANGES: usize = 4;

/// The references in the `jti` of an exchanged token.
#[derive(Serialize, Deserialize)]
pub(crate) struct Delegation {
    family: FamilyKey,
    chain: Vec<Exchange>,
}

fn invalid(description: &'static str) -> OAuthError {
    OAuthError::new(ErrorCode::InvalidRequest, description)
}

/// Converts the denial of an exchange (RFC 8693 §2.2.2).
fn explain(denial: Denial) -> OAuthError {
    match denial {
        Denial::Unknown => invalid("The client has no exchange from the aud of the subject_token"),
        Denial::Refused => invalid("The client does not admit the user of the subject_token"),
        Denial::Ended => invalid("The subject_token must be an active access token of a user"),
        other => other.into(),
    }
}

impl Provider {
    /// Exchanges a user's access token. It stores nothing, so a log line is its only trace.
    pub(crate) async fn exchange(
        &self,
        request: &TokenRequest<'_>,
        subject: &str,
    ) -> Result<Tokens, OAuthError> {
        let client = request.client;
        let now = self.now();
        let ended = || explain(Denial::Ended);
        let subject = self.verify(subject).await?.filter(|token| token.expires() > now);
        let subject = subject.ok_or_else(ended)?;
        if subject.cnf.is_some() {
            return Err(invalid("A subject_token that is bound to a key cannot be exchanged"));
        }
        let first = subject.family().map(|family| Delegation { family, chain: Vec::new() });
        let mut delegation = first.or_else(|| subject.delegation()).ok_or_else(ended)?;
        if delegation.chain.len() >= MAX_EXCHANGES {
            return Err(invalid("The subject_token is the result of four exchanges, the maximum"));
        }
        let (_, family) = self.live_family(delegation.family).await?.ok_or_else(ended)?;
        let remaining = if delegation.chain.is_empty() {
            subject.remaining_scopes(family.scopes()).filter(|names| !names.is_empty())
        } else {
            self.live_exchange(&subject, &delegation.chain, &family).await?.map(|live| live.scopes)
        };
        let remaining = remaining.ok_or_else(ended)?;

        let resource = match (request.resource, &client.settings.exchanges[..]) {
            (Some(resource), _) => resource,
            (None, [only]) => &only.to.identifier,
            (None, _) => return Err(Denial::Target.into()),
        };
        let id = u64::from_be_bytes(self.tenant.node().clock.random());
        let checked = self.check(|view| {
            let next = Exchange::new(view, id, client, subject.audience(), &remaining, resource)?;
            delegation.chain.push(next);
            Exchange::check(&delegation.chain, view, &family, now)
        });
        let exchange = checked.await?.into_result().map_err(explain)?.narrow(request.scope)?;
        let claims = self.exchanged_claims(&subject, &family, &exchange).await?;
        let (mut claims, user) = claims.ok_or_else(ended)?;
        claims.add_login(&user);
        claims.set("act", json!(ActingParty::new(client.client_id(), subject.act.clone())));
        let content = AccessTokenContent {
            claims,
            owner: codec::encode(&delegation)?,
            scope: exchange.scopes.join(" "),
            audience: Some(exchange.target.identifier.clone()),
            resource_ttl: exchange.target.access_ttl,
            resource_algorithm: exchange.target.algorithm,
            issued: now,
            ends: Some(subject.expires()),
        };
        let tokens = self.access_token(request, content).await?;
        tracing::info!(
            tenant = %self.tenant.id(),
            client = %client.id,
            user = %user.profile.id,
            from = subject.audience(),
            to = exchange.target.identifier.as_str(),
            scope = tokens.scope.as_str(),
            "a client has exchanged a token"
        );
        Ok(tokens)
    }

    /// Returns the present claims and scopes of an exchanged token, if it has not ended.
    pub(crate) async fn describe_exchanged(
        &self,
        token: &AccessToken,
        Delegation { family, chain }: Delegation,
    ) -> Result<Option<(Claims, Vec<String>)>, RequestError> {
        let Some((_, family)) = self.live_family(family).await? else { return Ok(None) };
        let Some(exchange) = self.live_exchange(token, &chain, &family).await? else {
            return Ok(None);
        };
        let Some((mut claims, user)) = self.exchanged_claims(token, &family, &exchange).await?
        else {
            return Ok(None);
        };
        claims.set("username", exchange.client.settings.username.of(&user.profile));
        claims.set("act", json!(token.act));
        Ok(Some((claims, exchange.scopes)))
    }

    /// Checks an exchanged token of a live family.
    ///
    /// Invariant: a token that an access rule refuses is revoked before the caller gets `None`. Otherwise a
    /// token that was reported as invalid would work again once its user is readmitted.
    async fn live_exchange(
        &self,
        token: &AccessToken,
        chain: &[Exchange],
        family: &LiveFamily,
    ) -> Result<Option<LiveExchange>, RequestError> {
        let checked = self.check(|view| Exchange::check(chain, view, family, self.now())).await?;
        if let (Verdict::Denied(Denial::Refused), Some(own)) = (&checked, chain.last()) {
            let context = Context::system();
            self.revoke_id(&context, own.revocation(), token.expires()).await?;
        }
        let Verdict::Accepted(exchange) = checked else { return Ok(None) };
        let remaining = token.remaining_scopes(exchange.scopes);
        Ok(remaining.map(|scopes| LiveExchange { scopes, ..exchange }))
    }

    /// Reads `sub`, `restricted` and the custom claims, and `org` if the token has kept it. `None` if the account has ended.
    async fn exchanged_claims(
        &self,
        token: &AccessToken,
        family: &LiveFamily,
        exchange: &LiveExchange,
    ) -> Result<Option<(Claims, UserClaims)>, RequestError> {
        let mut kept = family.scopes();
        kept.retain(|name| name == scopes::ORGANIZATION && token.org.is_some());
        let user = self.check(|view| family.claims(view, &kept, self.now())).await?;
        let Verdict::Accepted(user) = user else { return Ok(None) };
        let mut claims = Claims::default();
        claims
            .set("sub", user.subject.as_str())
            .set("org", user.organization.as_ref().map(|(id, _)| id.to_string()))
            .add_restriction(user.restriction);
        let LiveExchange { client, target, scopes } = exchange;
        let parties = TokenParties { client, resource: Some(target), user: Some(&user), scopes };
        claims.add_custom(&self.custom_claims(parties, None).await?, ClaimTarget::AccessToken);
        Ok(Some((claims, user)))
    }
}
