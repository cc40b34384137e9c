//! Rotation of the refresh tokens of a family, by the rules for sessions.

use janua_base::refresh_token::PresentedToken;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::view::View;
use janua_state::identity::sessions::{EndReason, Rotation, Successor, TokenUse};
use serde::{Deserialize, Serialize};

use crate::access::{require_same_resource, select};
use crate::logout::IdleCheck;
use crate::{ClientId, Denial, Failure, Family, Issuance, Lifetimes, LiveFamily, Verdict};

/// Exchanges a refresh token for the next one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refresh {
    /// The authenticated client.
    pub client: ClientId,
    /// The token. It has the id of the family in place of a session.
    pub presented: PresentedToken,
    /// Random bytes from which the holder of the token derives its successor.
    pub salt: [u8; 32],
    /// Hash of the successor's secret.
    pub successor: SecretHash,
    /// The parameter `scope`.
    pub scope: Option<String>,
    /// The parameter `resource`.
    pub resource: Option<String>,
    /// Thumbprint of the key of the request's DPoP proof.
    pub dpop_key: Option<String>,
    pub lifetimes: Lifetimes,
}

impl Command for Refresh {
    const NAME: &'static str = "openid.refresh";
    const CLASS: Class = Class::Login;
    const DETECTS_REUSE: bool = true;
    type Reply = Verdict<Box<Issuance>>;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self::Reply, ApplyError> {
        let verdict = Verdict::of(self.rotate(context))?;
        if !matches!(verdict, Verdict::Denied(Denial::Reused)) {
            context.require_space(Self::CLASS)?;
        }
        Ok(verdict)
    }
}

impl Family {
    /// Reads the records on which the family depends, if it may receive further tokens.
    fn renewable(&self, view: &View<'_>, now: Timestamp) -> Result<LiveFamily, Failure> {
        let live = self.live(view, now)?;
        if live.allows_refresh() { Ok(live) } else { Err(Denial::Ended.into()) }
    }

    /// Finds the family that has issued a refresh token to a client. The token may be an earlier one.
    pub fn of_token(
        view: &View<'_>,
        client: ClientId,
        token: &PresentedToken,
    ) -> Result<Self, Failure> {
        let found = view.get::<Self>((token.user, (client, token.session)))?;
        let found = found.filter(|it| !it.authorization.is_for_cookie);
        Ok(found.filter(|it| it.token.family == token.hashes.family).ok_or(Denial::Unknown)?)
    }
}

impl Refresh {
    fn rotate(self, context: &mut ApplyContext<'_, '_>) -> Result<Box<Issuance>, Failure> {
        let view = context.view();
        let now = context.now;
        let mut family = Family::of_token(&view, self.client, &self.presented)?;
        let mut live = match family.renewable(&view, now) {
            Err(denied @ Failure::Denied(_)) => {
                family.end_rejected(context)?;
                return Err(denied);
            }
            live => live?,
        };
        context.act_in(&live.session);
        let token_use = self.token_use(&family, now);
        if token_use == TokenUse::Reused {
            live.session.record_reuse(context);
            family.end(context, EndReason::ReuseDetected)?;
            return Err(Denial::Reused.into());
        }
        // Invariant: reuse is detected before the DPoP key is compared, and no refresh changes the key.
        // Otherwise a thief could refresh first with a key of their own. The client's next request would then
        // fail as a wrong key, and would not revoke the family.
        if family.dpop_key.is_some() && family.dpop_key != self.dpop_key {
            return Err(Denial::DpopKey.into());
        }
        require_same_resource(live.resource.as_ref(), self.resource.as_deref())?;
        let mut issuance = live.issue(context, family.id, self.scopes(&live)?)?;
        // The holder of the previous token needs a successor, also if rotation was turned off meanwhile.
        let rotates = live.client.settings.rotates_refresh_tokens
            || live.client.is_public()
            || family.token != self.presented.hashes;
        issuance.salt = rotates.then_some(self.salt);
        if let TokenUse::Repeated(salt) = token_use {
            issuance.salt = Some(salt);
            return Ok(issuance);
        }

        if family.is_offline {
            live.session.expires = now.after(self.lifetimes.offline);
            live.session.renew(context, None)?;
        } else if !live.client.is_self_registered() {
            IdleCheck::schedule(context, &live)?;
            // A stranger's server must not keep an unattended browser signed in.
            live.session.renew(context, self.lifetimes.sliding_ttl_ms)?;
        }
        live.grant.record_use(context)?;
        let successor =
            Successor { secret: self.successor, salt: self.salt, idempotency_key: None };
        let presented = &self.presented.hashes;
        family.rotation =
            rotates.then(|| Rotation::rotate(&mut family.token, presented, successor, now));
        (family.issued, family.expires) = (now, live.session.expires);
        context.put::<Family>(family.key(), &family)?;
        Ok(issuance)
    }

    fn token_use(&self, family: &Family, now: Timestamp) -> TokenUse {
        TokenUse::of(&self.presented.hashes, (&family.token, &family.rotation), None, now)
    }

    /// The scopes of the new access token.
    fn scopes(&self, live: &LiveFamily) -> Result<Vec<String>, Denial> {
        let scopes = match &self.scope {
            Some(scope) => {
                let mut defaults = live.client.settings.default_scopes.clone();
                defaults.retain(|name| live.authorization.access.has(name));
                select(live.kept_scopes(), &format!("{scope} {}", defaults.join(" ")))
            }
            None => live.scopes(),
        };
        let is_within = scopes.iter().all(|name| live.authorization.access.has(name));
        if is_within && !scopes.is_empty() { Ok(scopes) } else { Err(Denial::Scope) }
    }
}
