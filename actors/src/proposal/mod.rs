//! Proposals. One command decides a request, and its outcome is recorded. A retry of the request
//! receives the recorded outcome and changes nothing. The request's other commands are its steps.
//!
//! | function | command |
//! |---|---|
//! | [`TenantRef::propose`] | for the tenant of the request |
//! | [`TenantRef::propose_with`] | the same, if it needs slow preparation or its response has a secret |
//! | [`LocalNode::propose_to`](crate::runtime::LocalNode::propose_to) | for another tenant, a shard or the cluster |
//! | [`LocalNode::propose_as_leader`](crate::runtime::LocalNode::propose_as_leader) | of background work that ends with this node's leadership |
//!
//! All four pass `send`, which gives the command its key, finds the leader, and repeats the command if its reply is lost.
//!
//! Decision: only encoding and decoding are generic. The other steps return boxed futures, so that they compile once.

mod command;
mod decisions;
mod jobs;
mod keys;
pub mod loss;
mod node;
mod proof_of_work;
pub mod recent_traces;
mod retry;
mod send;

use futures::future::BoxFuture;
use janua_base::payer::Payer;
use janua_base::secret::Secret;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{Class, Command, Outcome, Rejection, Reply};
use janua_state::frame::idempotency::{self, IdempotencyKey};

use self::command::Request;
pub use self::command::{AcceptedCommand, PreparedCommand};
pub use self::keys::idempotency_keys;
pub(crate) use self::proof_of_work::RecentRequests;
pub use self::proof_of_work::{ProofOfWork, ProtectedAction};
pub use self::retry::retry_if_stale;
pub use self::send::Destination;
use crate::admission::{Billing, Ticket};
use crate::error::RequestError;
use crate::replica_reads::require_leader;
use crate::request::context::Context;
use crate::request::run::Run;
use crate::tenant::{LimitKey, TenantRef};

/// An accepted command with its encoded reply.
type Accepted = AcceptedCommand<Vec<u8>>;

/// The result of the search for the outcome of a request.
enum Lookup {
    Recorded(Accepted),
    /// No outcome is recorded under these keys.
    New(Vec<IdempotencyKey>),
}

impl TenantRef {
    /// Proposes a command.
    pub async fn propose<C: Command>(
        &self,
        context: &Context,
        command: C,
    ) -> Result<C::Reply, RequestError> {
        let request = PreparedCommand::new(&command)?.0;
        Ok(self.look_up_or_submit(context, request).await?.decode()?.reply)
    }

    /// Proposes the command that `prepare` returns. `prepare` does not run for a repeated request.
    pub async fn propose_with<R: Reply>(
        &self,
        context: &Context,
        prepare: impl Future<Output = Result<PreparedCommand<R>, RequestError>>,
    ) -> Result<AcceptedCommand<R>, RequestError> {
        let accepted = match self.look_up_alone(context).await {
            Ok(Lookup::Recorded(accepted)) => Ok(accepted),
            Ok(Lookup::New(keys)) => match prepare.await {
                Ok(prepared) => self.submit(context, keys, prepared.0).await,
                Err(error) => Err(error),
            },
            Err(error) => Err(error),
        };
        accepted.inspect_err(|error| note_missed_leader(context, error))?.decode()
    }

    /// Records a failed guess, and returns the rejection that the client receives.
    ///
    /// Invariant: neither a full queue nor a write budget rejects this command. Otherwise an attacker could
    /// use up the budget, and then guess passwords without a lockout. The caller checks those limits before
    /// the guess, with [`Self::require_room_for_login`].
    pub async fn record_failure<C: Command + Clone>(
        &self,
        context: &Context,
        command: &C,
    ) -> RequestError {
        match self.propose(&context.admitted(), command.clone()).await {
            Ok(_) => RequestError::unavailable("a failed attempt was accepted"),
            Err(error) => error,
        }
    }

    /// Rejects a request whose login a disk or a budget would refuse, before it tests a credential.
    pub async fn require_room_for_login(&self, context: &Context) -> Result<(), RequestError> {
        let node = &self.0.node;
        let authorization = &context.authorization;
        let records = self.read().await?;
        let now = node.clock.now();
        authorization.check_with(
            &self.view(&records),
            now,
            |context| -> Result<(), RequestError> {
                context.measure_space(self.shard().disk_state(now))?;
                Ok(context.require_space(Class::Login)?)
            },
        )?;
        let payer = self.payer_of_request(context, authorization);
        let charge = node.charge(payer, authorization.principal, Class::Login);
        Ok(charge.map_or(Ok(()), |charge| charge.require_room(node, authorization))?)
    }

    /// Returns the outcome of an earlier request with the same id, for a use case that has much to do before it proposes.
    pub async fn recorded_outcome<R: Reply>(
        &self,
        context: &Context,
    ) -> Result<Option<AcceptedCommand<R>>, RequestError> {
        match self.look_up_alone(context).await? {
            Lookup::Recorded(accepted) => accepted.decode().map(Some),
            Lookup::New(_) => Ok(None),
        }
    }

    /// True if the request was accepted before, and its outcome is recorded.
    pub async fn is_repeated(&self, context: &Context) -> Result<bool, RequestError> {
        let outcome = self.find_outcome(&self.request_keys(context).await?).await?;
        Ok(outcome.is_some_and(|outcome| outcome.result.is_ok()))
    }

    fn look_up_or_submit<'a>(
        &'a self,
        context: &'a Context,
        request: Request,
    ) -> BoxFuture<'a, Result<Accepted, RequestError>> {
        Box::pin(async move {
            let accepted = match self.look_up(context).await {
                Ok(Lookup::Recorded(accepted)) => Ok(accepted),
                Ok(Lookup::New(keys)) => self.submit(context, keys, request).await,
                Err(error) => Err(error),
            };
            accepted.inspect_err(|error| note_missed_leader(context, error))
        })
    }

    /// Looks the outcome up once no other request with the same `Idempotency-Key` runs on this node, so that only one prepares.
    fn look_up_alone<'a>(
        &'a self,
        context: &'a Context,
    ) -> BoxFuture<'a, Result<Lookup, RequestError>> {
        Box::pin(async move {
            // The leader would repeat the preparation.
            require_leader()?;
            if let (Some(key), Some(run)) = (&context.idempotency, &context.run)
                && !run.excludes_duplicates()
            {
                run.exclude_duplicates(self.enter(LimitKey::Duplicates(key.digest()), 1).await?);
            }
            self.look_up(context).await
        })
    }

    async fn look_up(&self, context: &Context) -> Result<Lookup, RequestError> {
        let keys = self.request_keys(context).await?;
        let Some(outcome) = self.find_outcome(&keys).await? else { return Ok(Lookup::New(keys)) };
        if let Some(run) = &context.run {
            run.spend_request_id(&outcome);
        }
        Ok(Lookup::Recorded(self.accept(outcome, &keys, None).await?))
    }

    /// Returns the keys of the request that its next command may have. A step has none.
    async fn request_keys(&self, context: &Context) -> Result<Vec<IdempotencyKey>, RequestError> {
        if context.idempotency.is_none() && context.operation.is_none() {
            return Ok(Vec::new());
        }
        Ok(keys::unspent(context, idempotency_keys(context, &self.cached().await?.idempotency)))
    }

    async fn find_outcome(&self, keys: &[IdempotencyKey]) -> Result<Option<Outcome>, RequestError> {
        if keys.is_empty() {
            return Ok(None);
        }
        Ok(idempotency::find(&self.0.view(&self.read().await?), keys)?)
    }

    /// Proposes a command for which the request has no recorded outcome.
    fn submit<'a>(
        &'a self,
        context: &'a Context,
        request_keys: Vec<IdempotencyKey>,
        prepared: Request,
    ) -> BoxFuture<'a, Result<Accepted, RequestError>> {
        Box::pin(async move {
            let Request { command, secrets, permit: _permit, authorization, .. } = prepared;
            let node = &self.0.node;
            let run = context.run.as_ref();
            if let Principal::Administrator { id, role, .. } = context.authorization.principal {
                Box::pin(node.require_role(id, role, self.0.number)).await?;
            }
            let mut proposal = node.proposal(self.0.number, context, command);
            // The preparation may have proposed a command of its own.
            proposal.idempotency_keys = keys::unspent(context, request_keys);
            let has_request_id = !proposal.idempotency_keys.is_empty();
            proposal.attempt = run.and_then(Run::attempt);
            if proposal.attempt.is_some() {
                // The secrets and a replay need the key.
                node.add_key(&mut proposal, run);
            }
            proposal.origin.locale = self.0.language_of(&context.languages);
            proposal.proof_of_work = prepared.proof_of_work;
            if let Some(authorization) = authorization {
                proposal.authorization = *authorization;
            }
            if let (Some(first), Some(secrets)) = (proposal.idempotency_keys.first(), &secrets) {
                let nonce = node.clock.random();
                let text = secrets.expose().as_bytes();
                // Every replica has the key.
                let cached = self.cached().await.or_else(|_| self.0.follow())?;
                proposal.secrets = Some(cached.key.encrypt(nonce, &first.digest, text)?);
            }
            let authorization = &proposal.authorization;
            let payer = match (prepared.sender, prepared.visitor) {
                (Some(user), _) => Payer::of_user(self.0.number, user),
                (None, Some((user, session))) => {
                    node.payer_of_command(self.0.number, &Principal::User { user, session }.into())
                }
                (None, None) => self.payer_of_request(context, authorization),
            };
            let ticket = Ticket {
                payer,
                billing: if context.is_admitted { Billing::Charged } else { prepared.billing },
                needs_effect: context.exceeds_rate_limit,
                waits_if_full: context.is_admitted,
            };
            let is_replay = run.is_some_and(Run::is_replay);
            let outcome = if is_replay {
                let recorded = self.find_outcome(&proposal.idempotency_keys).await?;
                recorded.ok_or(Rejection::RequestRestarted)?
            } else {
                self.send_with_decisions(context, &mut proposal, ticket).await?
            };
            match run {
                Some(run) if has_request_id => run.spend_request_id(&outcome),
                // The recorded outcome of a step says nothing about that of the request.
                Some(run) if !is_replay => run.mark_decided(),
                _ => {}
            }
            self.accept(outcome, &proposal.idempotency_keys, secrets).await
        })
    }

    /// Returns the reply of an outcome, with the recorded secrets or else those that were proposed.
    async fn accept(
        &self,
        outcome: Outcome,
        keys: &[IdempotencyKey],
        proposed: Option<Secret>,
    ) -> Result<Accepted, RequestError> {
        let secrets = match (&outcome.secrets, keys.first()) {
            (Some(encrypted), Some(first)) => {
                Some(text(self.cached().await?.key.decrypt(&first.digest, encrypted)?)?)
            }
            _ => proposed,
        };
        Ok(AcceptedCommand { reply: outcome.result?, secrets })
    }
}

/// Makes a request start again if its command has failed because another node leads, even if its handler ignores that.
fn note_missed_leader(context: &Context, error: &RequestError) {
    if let RequestError::NotLeader(leader) = error
        && let Some(run) = context.run.clone().or_else(Run::current)
    {
        run.miss_leader(leader.shard);
    }
}

/// A secret that was decrypted.
pub fn text(bytes: Vec<u8>) -> Result<Secret, RequestError> {
    let bytes = zeroize::Zeroizing::new(bytes);
    std::str::from_utf8(&bytes)
        .map(Secret::given)
        .map_err(|_| RequestError::unavailable("an encrypted secret is not text"))
}
