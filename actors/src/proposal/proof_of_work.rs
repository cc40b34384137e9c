//! Proposals that the setting `botProtection` covers.
//!
//! Decision: the leader checks the proof of work before it prepares the command, so a bot without a proof
//! causes no hashing and no write. `apply` marks the proof as spent, so that parallel requests cannot share
//! one.

use std::collections::VecDeque;
use std::time::Duration;

use janua_base::encryption::Key;
use janua_base::timestamp::Timestamp;
use janua_services::proof_of_work;
use janua_state::frame::command::{Rejection, Reply};
use janua_state::frame::proof_of_work::SolvedChallenge;

use super::{AcceptedCommand, PreparedCommand};
use crate::error::RequestError;
use crate::request::context::Context;
use crate::settings::BotProtection;
use crate::tenant::TenantRef;

/// Number of protected requests within `WINDOW` above which `adaptive` applies.
const THRESHOLD: usize = 60;
const WINDOW: Duration = Duration::from_secs(60);

/// A kind of protected request. A challenge is valid for one.
#[derive(Debug, Clone, Copy)]
pub enum ProtectedAction {
    Registration,
    PasswordReset,
    Verification,
    MagicLink,
    EmailCode,
}

/// The times of a tenant's last protected requests, newest first.
#[derive(Default)]
pub(crate) struct RecentRequests(VecDeque<Timestamp>);

impl RecentRequests {
    /// Counts a request. Returns true if it is above the threshold.
    fn count(&mut self, now: Timestamp) -> bool {
        self.0.truncate(THRESHOLD);
        self.0.push_front(now);
        self.0.get(THRESHOLD).is_some_and(|oldest| now.distance(*oldest) < WINDOW)
    }
}

/// The proofs of work for one action in a tenant.
#[derive(Clone, Copy)]
pub struct ProofOfWork<'a> {
    tenant: &'a TenantRef,
    action: ProtectedAction,
}

impl<'a> ProofOfWork<'a> {
    /// Returns the handle for an action.
    pub fn of(tenant: &'a TenantRef, action: ProtectedAction) -> Self {
        Self { tenant, action }
    }

    /// Issues a challenge, as JSON.
    pub fn challenge(self) -> Result<String, RequestError> {
        let key = self.key();
        let clock = &self.tenant.node().clock;
        proof_of_work::challenge(&key, clock.now(), std::array::from_fn(|_| clock.random()))
            .ok_or_else(|| RequestError::unavailable("a challenge could not be signed"))
    }

    /// Proposes the command that `prepare` returns. Without a required proof, rejects the request with a challenge.
    pub async fn propose_with<R: Reply>(
        self,
        context: &Context,
        prepare: impl Future<Output = Result<PreparedCommand<R>, RequestError>>,
    ) -> Result<AcceptedCommand<R>, RequestError> {
        let prepare = Box::pin(prepare);
        let proposed = self.tenant.propose_with(context, async {
            let proof = self.verify(context).await?;
            let mut prepared = prepare.await?;
            prepared.0.proof_of_work = proof;
            Ok(prepared)
        });
        match proposed.await {
            Err(RequestError::Rejected(Rejection::ChallengeRequired(_), _)) => {}
            result => return result,
        }
        Err(Rejection::ChallengeRequired(Some(self.challenge()?)).into())
    }

    async fn verify(self, context: &Context) -> Result<Option<SolvedChallenge>, RequestError> {
        let mode = self.tenant.settings().await?.bot_protection;
        if mode == BotProtection::Off || context.is_from_server {
            return Ok(None);
        }
        let now = self.tenant.node().clock.now();
        let is_required =
            mode == BotProtection::Always || self.tenant.0.protected_requests.lock().count(now);
        let verified = match &context.proof_of_work {
            Some(payload) => proof_of_work::verify(&self.key(), payload),
            None if is_required => None,
            None => return Ok(None),
        };
        let (digest, expires) = verified.ok_or(Rejection::ChallengeRequired(None))?;
        let solved = SolvedChallenge { digest, expires };
        let records = self.tenant.read().await?;
        solved.require_unspent(&self.tenant.view(&records), now)?;
        Ok(Some(solved))
    }

    fn key(self) -> Key {
        self.tenant.transient_key(&format!("proof of work {:?}", self.action))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adaptive_protection_ends_a_minute_after_a_burst() {
        let mut recent = RecentRequests::default();
        assert!((0..60).all(|ms| !recent.count(Timestamp::from_unix_ms(ms))));
        assert!(recent.count(Timestamp::from_unix_ms(59_000)));
        assert!(!recent.count(Timestamp::from_unix_ms(61_000)));
    }
}
