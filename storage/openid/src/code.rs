//! Authorization codes (RFC 6749 §4.1).

use std::time::Duration;

use janua_base::ids::SessionId;
use janua_base::pkce::{Challenge, Proof};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::identity::sessions::EndReason;
use serde::{Deserialize, Serialize};

use crate::{
    Approval, Authorization, Client, ClientId, Denial, Failure, Family, ForwardAuth, Issuance,
    NewFamily, PushedRequest, Verdict, scopes,
};

const CODE_TTL: Duration = Duration::from_secs(60);

/// Time for which a second use of a code ends the tokens of the first.
const USED_CODE_TTL: Duration = Duration::from_secs(600);

/// The values of an authorization request to which its code is bound.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodeBinding {
    pub redirect_uri: String,
    pub challenge: Option<Challenge>,
    pub nonce: Option<String>,
    /// Thumbprint of the client's DPoP key (RFC 9449 §10).
    pub dpop_key: Option<String>,
}

/// A code, under its hash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Code {
    authorization: Authorization,
    binding: CodeBinding,
    /// The family that its first use has started.
    family: Option<SessionId>,
    expires: Timestamp,
}

impl Record for Code {
    const KIND: u16 = 209;
    const BOUND: Bound = Bound::Expiry(&["account_changes"]);
    const SINGLE_USE: bool = true;
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

/// Issues a code in the current session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueCode {
    pub code: SecretHash,
    pub approval: Approval,
    pub binding: CodeBinding,
    /// The pushed request that the code uses up.
    pub pushed: Option<SecretHash>,
}

impl Command for IssueCode {
    const NAME: &'static str = "openid.issue_code";
    const CLASS: Class = Class::Login;
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    const ALLOWS_IMPERSONATION: bool = true;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut authorization = self.approval.accept(context)?;
        let now = context.now;
        if self.binding.redirect_uri.ends_with(ForwardAuth::CALLBACK)
            && let Some(client) = context.get::<Client>(authorization.client)?
            && client.is_forward_callback(&self.binding.redirect_uri)
        {
            authorization.is_for_cookie = true;
            authorization.access.scopes.retain(|name| name != scopes::OFFLINE_ACCESS);
        }
        if let Some(pushed) = self.pushed {
            PushedRequest::find(&context.view(), pushed, authorization.client, now)?
                .ok_or(Rejection::InvalidToken)?;
            context.delete::<PushedRequest>(pushed);
        }
        let expires = now.after(CODE_TTL);
        let code = Code { authorization, binding: self.binding, family: None, expires };
        Ok(context.put::<Code>(self.code, &code)?)
    }
}

/// Exchanges a code for the first tokens of a family.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedeemCode {
    pub code: SecretHash,
    /// The authenticated client.
    pub client: ClientId,
    pub redirect_uri: Option<String>,
    pub proof: Proof,
    /// True at the callback of forward authentication, which authenticates no client.
    pub is_for_cookie: bool,
    pub family: NewFamily,
}

impl Command for RedeemCode {
    const NAME: &'static str = "openid.redeem_code";
    const CLASS: Class = Class::Login;
    const DETECTS_REUSE: bool = true;
    type Reply = Verdict<Box<Issuance>>;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self::Reply, ApplyError> {
        let verdict = Verdict::of(self.redeem(context))?;
        if !matches!(verdict, Verdict::Denied(Denial::Reused)) {
            context.require_space(Self::CLASS)?;
        }
        Ok(verdict)
    }
}

impl RedeemCode {
    /// Invariant: a request with a wrong redirect URI, verifier or DPoP key does not use up the code, so a
    /// thief cannot make the real login fail. A second use of a redeemed code revokes its tokens, because one
    /// of the two callers may be a thief (RFC 6749 §4.1.2).
    fn redeem(self, context: &mut ApplyContext<'_, '_>) -> Result<Box<Issuance>, Failure> {
        let found = context.get::<Code>(self.code)?;
        let is_valid = |code: &Code| {
            code.authorization.client == self.client
                && code.authorization.is_for_cookie == self.is_for_cookie
                && code.expires > context.now
        };
        let mut code = found.filter(is_valid).ok_or(Denial::Unknown)?;
        let Code { authorization, binding, .. } = &code;
        if let Some(first) = code.family {
            if let Some(family) =
                context.get::<Family>((authorization.user, (self.client, first)))?
            {
                family.end(context, EndReason::ReuseDetected)?;
            }
            return Err(Denial::Reused.into());
        }
        if self.redirect_uri.as_ref() != Some(&binding.redirect_uri) {
            return Err(Denial::RedirectUri.into());
        }
        if !self.proof.answers(binding.challenge.as_ref()) {
            return Err(Denial::Verifier.into());
        }
        if binding.dpop_key.is_some() && binding.dpop_key != self.family.dpop_key {
            return Err(Denial::DpopKey.into());
        }
        let is_offline = authorization.access.has(scopes::OFFLINE_ACCESS);
        let started = self.family.start(context, authorization.clone(), is_offline);
        if let Err(Failure::Denied(Denial::Ended)) = started {
            context.delete::<Code>(self.code);
        }
        let mut issuance = started?;
        issuance.nonce = code.binding.nonce.take();
        (code.family, code.expires) = (Some(issuance.family), context.now.after(USED_CODE_TTL));
        code.authorization.address = None;
        code.authorization.login_address = None;
        code.authorization.external_subject = None;
        context.put::<Code>(self.code, &code)?;
        Ok(issuance)
    }
}
