//! Proposals. One command decides a request, and its outcome is recorded. A retry of the request
//! receives the recorded outcome and changes nothing. The request's other commands are its steps.
//!
//! Decision: only encoding and decoding are generic. The other steps return boxed futures, so that they compile once.

mod command;
mod decisions;
mod jobs;
mod proof_of_work;
pub mod recent_traces;
mod retry;

use std::sync::Arc;

use futures::future::BoxFuture;
use janua_base::dependencies;
use janua_base::encryption::Key;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::payer::Payer;
use janua_base::secret::Secret;
use janua_base::space::SpaceState;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{
    Class, Command, EncodedCommand, Outcome, Proposal, Rejection, Reply,
};
use janua_state::frame::idempotency::{self, IdempotencyKey, Retention};

use self::command::Request;
pub use self::command::{AcceptedCommand, PreparedCommand};
pub(crate) use self::proof_of_work::RecentRequests;
pub use self::proof_of_work::{ProofOfWork, ProtectedAction};
pub use self::retry::retry_if_stale;
use crate::admission::{Billing, Ticket};
use crate::error::RequestError;
use crate::proposal::recent_traces::DeliveryCause;
use crate::request::context::Context;
use crate::request::run::Run;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::{LimitKey, Permit, TenantRef};

/// An attempt of a request.
pub enum IdempotencyCheck<R> {
    /// The request was accepted before.
    Replay(AcceptedCommand<R>),
    /// No outcome is recorded.
    New(FirstAttempt),
}

/// The first attempt of a request. Others with the same idempotency key wait until it is dropped.
pub struct FirstAttempt {
    idempotency_keys: Vec<IdempotencyKey>,
    _permit: Option<Permit>,
}

impl FirstAttempt {
    /// Digest that identifies the request, if it may be repeated.
    pub fn digest(&self) -> Option<[u8; 32]> {
        self.idempotency_keys.first().map(|idempotency_key| idempotency_key.digest)
    }
}

impl TenantRef {
    /// Proposes a command.
    pub async fn propose<C: Command>(
        &self,
        context: &Context,
        command: C,
    ) -> Result<C::Reply, RequestError> {
        let request = PreparedCommand::new(&command)?.0;
        Ok(self.propose_encoded(context, request).await?.decode()?.reply)
    }

    fn propose_encoded<'a>(
        &'a self,
        context: &'a Context,
        request: Request,
    ) -> BoxFuture<'a, Result<AcceptedCommand<Vec<u8>>, RequestError>> {
        Box::pin(async move {
            match self.attempt_encoded(context).await? {
                IdempotencyCheck::Replay(accepted) => Ok(accepted),
                IdempotencyCheck::New(first) => self.submit_encoded(context, &first, request).await,
            }
        })
    }

    /// Proposes the command that `prepare` returns. `prepare` does not run for a repeated request.
    pub async fn propose_with<R: Reply>(
        &self,
        context: &Context,
        prepare: impl Future<Output = Result<PreparedCommand<R>, RequestError>>,
    ) -> Result<AcceptedCommand<R>, RequestError> {
        let accepted = match self.attempt_encoded(context).await? {
            IdempotencyCheck::Replay(accepted) => accepted,
            IdempotencyCheck::New(first) => {
                let request = prepare.await?.0;
                self.submit_encoded(context, &first, request).await?
            }
        };
        accepted.decode()
    }

    /// Proposes a command that records a failed attempt, while the request is being prepared. Returns the
    /// rejection that the client receives.
    ///
    /// Invariant: neither a full queue nor a write budget rejects this command. Otherwise an attacker could
    /// use up the budget, and then guess passwords without a lockout. The caller checks those limits before
    /// the guess, with [`Self::require_room_for_login`].
    pub async fn record_failure<C: Command>(&self, context: &Context, command: &C) -> RequestError {
        let submit = async {
            let first = FirstAttempt {
                idempotency_keys: self.idempotency_keys(context).await?,
                _permit: None,
            };
            let request = Request { billing: Billing::Charged, ..PreparedCommand::new(command)?.0 };
            self.submit_encoded(context, &first, request).await
        };
        match submit.await {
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

    /// Starts an attempt: waits for concurrent requests with the same idempotency key, then looks
    /// up the recorded outcome.
    pub async fn attempt<R: Reply>(
        &self,
        context: &Context,
    ) -> Result<IdempotencyCheck<R>, RequestError> {
        Ok(match self.attempt_encoded(context).await? {
            IdempotencyCheck::Replay(accepted) => IdempotencyCheck::Replay(accepted.decode()?),
            IdempotencyCheck::New(first) => IdempotencyCheck::New(first),
        })
    }

    fn attempt_encoded<'a>(
        &'a self,
        context: &'a Context,
    ) -> BoxFuture<'a, Result<IdempotencyCheck<Vec<u8>>, RequestError>> {
        Box::pin(async move {
            let idempotency_keys = self.idempotency_keys(context).await?;
            let Some(first) = idempotency_keys.first() else {
                return Ok(IdempotencyCheck::New(FirstAttempt { idempotency_keys, _permit: None }));
            };
            let permit = match first.retention {
                Retention::Client => Some(self.enter(LimitKey::Duplicates(first.digest), 1).await?),
                Retention::Node => None,
            };
            let records = self.read().await?;
            match idempotency::find(&self.0.view(&records), &idempotency_keys)? {
                Some(outcome) => {
                    context.run.iter().for_each(Run::note_recorded_outcome);
                    context
                        .run
                        .iter()
                        .filter(|_| outcome.result.is_ok())
                        .for_each(Run::use_request_id);
                    let key = &self.cached().await?.key;
                    Ok(IdempotencyCheck::Replay(accepted(outcome, &idempotency_keys, key, None)?))
                }
                None => {
                    Ok(IdempotencyCheck::New(FirstAttempt { idempotency_keys, _permit: permit }))
                }
            }
        })
    }

    /// True if the request was accepted before, and its outcome is recorded.
    pub async fn is_repeated(&self, context: &Context) -> Result<bool, RequestError> {
        let idempotency_keys = self.idempotency_keys(context).await?;
        let records = self.read().await?;
        let outcome = idempotency::find(&self.0.view(&records), &idempotency_keys)?;
        Ok(outcome.is_some_and(|outcome| outcome.result.is_ok()))
    }

    /// Proposes the command of a first attempt.
    pub async fn submit<R: Reply>(
        &self,
        context: &Context,
        first: &FirstAttempt,
        prepared: PreparedCommand<R>,
    ) -> Result<AcceptedCommand<R>, RequestError> {
        self.submit_encoded(context, first, prepared.0).await?.decode()
    }

    fn submit_encoded<'a>(
        &'a self,
        context: &'a Context,
        first: &'a FirstAttempt,
        prepared: Request,
    ) -> BoxFuture<'a, Result<AcceptedCommand<Vec<u8>>, RequestError>> {
        Box::pin(async move {
            let Request { command, secrets, permit: _permit, authorization, .. } = prepared;
            let on_any_leader = prepared.on_any_leader;
            let node = &self.0.node;
            if let Principal::Administrator { id, role, .. } = context.authorization.principal {
                Box::pin(node.require_role(id, role, self.0.number)).await?;
            }
            let mut proposal = node.proposal(self.0.number, context, command);
            proposal.idempotency_keys.clone_from(&first.idempotency_keys);
            // The run may have to send the command again, which needs a key for its outcome.
            let run = context.run.clone().or_else(Run::bound);
            if let Some(run) = &run {
                proposal.attempt = Some(run.attempt());
                if first.idempotency_keys.is_empty() {
                    proposal.idempotency_keys.push(run.next_step(&proposal.command));
                }
            }
            proposal.origin.locale = self.0.language_of(&context.languages);
            proposal.proof_of_work = prepared.proof_of_work;
            if let Some(authorization) = authorization {
                proposal.authorization = *authorization;
            }
            if let (Some(idempotency_key), Some(secrets)) =
                (proposal.idempotency_keys.first(), &secrets)
            {
                let nonce = node.clock.random();
                let text = secrets.expose().as_bytes();
                // Every replica has the key.
                let cached = self.cached().await.or_else(|_| self.0.follow())?;
                proposal.secrets =
                    Some(cached.key.encrypt(nonce, &idempotency_key.digest, text)?);
            }
            if on_any_leader {
                let reply = node.write_anywhere(proposal).await?.result?;
                return Ok(AcceptedCommand { reply, secrets });
            }
            let billing = prepared.billing;
            let authorization = &proposal.authorization;
            let payer = match (prepared.sender, prepared.visitor) {
                (Some(user), _) => Payer::of_user(self.0.number, user),
                (None, Some((user, session))) => {
                    node.payer_of_command(self.0.number, &Principal::User { user, session }.into())
                }
                (None, None) => self.payer_of_request(context, authorization),
            };
            // A client could not repeat the request: a provider accepts its code only once.
            let waits_if_full =
                billing == Billing::Charged || run.as_ref().is_some_and(Run::has_effects);
            let ticket =
                Ticket { payer, billing, needs_effect: context.exceeds_rate_limit, waits_if_full };
            let outcome = match &run {
                Some(run) if run.is_replay() => {
                    self.recorded_outcome(context, run, &proposal).await?
                }
                run => {
                    self.write_with_decisions(context, run.as_ref(), &mut proposal, ticket).await?
                }
            };
            if outcome.result.is_ok() && !first.idempotency_keys.is_empty() {
                context.run.iter().for_each(Run::use_request_id);
            }
            let cached = if outcome.secrets.is_some() { Some(self.cached().await?) } else { None };
            match cached {
                Some(cached) => accepted(outcome, &proposal.idempotency_keys, &cached.key, secrets),
                None => Ok(AcceptedCommand { reply: outcome.result?, secrets }),
            }
        })
    }

    /// Returns the outcome that an earlier attempt of the request has recorded for a command.
    async fn recorded_outcome(
        &self,
        context: &Context,
        run: &Run,
        proposal: &Proposal,
    ) -> Result<Outcome, RequestError> {
        let records = self.read().await?;
        let outcome = idempotency::find(&self.0.view(&records), &proposal.idempotency_keys)?;
        let outcome = outcome.ok_or(Rejection::RequestRestarted)?;
        // The outcome of a step says nothing about that of the request.
        if context.operation.is_some() {
            run.note_recorded_outcome();
        }
        Ok(outcome)
    }

    async fn idempotency_keys(
        &self,
        context: &Context,
    ) -> Result<Vec<IdempotencyKey>, RequestError> {
        let is_step = context.idempotency.is_none() && context.operation.is_none();
        if is_step || context.run.as_ref().is_some_and(Run::has_used_request_id) {
            return Ok(Vec::new());
        }
        Ok(idempotency_keys(context, &self.cached().await?.idempotency))
    }
}

impl LocalNode {
    /// Proposes a command of a background job to a shard that this node leads.
    pub async fn propose<C: Command>(
        &self,
        tenant: TenantNumber,
        command: &C,
    ) -> Result<C::Reply, RequestError> {
        let proposal = self.proposal(tenant, &Context::system(), EncodedCommand::new(command)?);
        let ticket = self.ticket(&proposal);
        let mut outcome = self.write(self.shards.of(tenant), proposal.clone(), ticket).await?;
        if outcome.result == Err(Rejection::TenantMoving) {
            outcome = self.write_until_known(proposal, ticket).await?;
        }
        Ok(outcome.reply()?)
    }

    /// Proposes a command of a background job that works for all tenants of a shard.
    pub async fn propose_to_shard<C: Command>(
        &self,
        shard: &ShardHandle,
        command: &C,
    ) -> Result<C::Reply, RequestError> {
        self.propose_in(shard, TenantNumber::CLUSTER, command).await
    }

    /// Proposes a command for a tenant to a shard that this node leads, whatever the tenant's route is.
    pub(crate) async fn propose_in<C: Command>(
        &self,
        shard: &ShardHandle,
        tenant: TenantNumber,
        command: &C,
    ) -> Result<C::Reply, RequestError> {
        let proposal = self.proposal(tenant, &Context::system(), EncodedCommand::new(command)?);
        let ticket = self.ticket(&proposal);
        Ok(self.write(shard, proposal, ticket).await?.reply()?)
    }

    /// Proposes a command to the shard of a tenant, on any node. The command must be idempotent: it
    /// is proposed again if its outcome is unknown.
    pub async fn propose_anywhere<C: Command>(
        self: &Arc<Self>,
        tenant: TenantNumber,
        context: &Context,
        command: &C,
    ) -> Result<C::Reply, RequestError> {
        let proposal = self.proposal(tenant, context, EncodedCommand::new(command)?);
        Ok(self.write_anywhere(proposal).await?.reply()?)
    }

    /// Proposes an idempotent command for the records of a shard itself, on any node.
    pub(crate) async fn propose_to_any_shard<C: Command>(
        &self,
        shard: ShardId,
        command: &C,
    ) -> Result<C::Reply, RequestError> {
        let proposal =
            self.proposal(TenantNumber::CLUSTER, &Context::system(), EncodedCommand::new(command)?);
        let ticket = self.ticket(&proposal);
        let shard = self.shards.get(shard).ok_or(Rejection::NotFound)?;
        Ok(self.write_to_leader(shard, &proposal, ticket).await?.reply()?)
    }

    /// A command with the time and randomness that `apply` needs.
    pub fn proposal(
        &self,
        tenant: TenantNumber,
        context: &Context,
        command: EncodedCommand,
    ) -> Proposal {
        dependencies::forbid_reuse();
        let proposed = self.clock.now();
        let seed = self.clock.random();
        self.recent_traces.record(proposed, DeliveryCause::Proposal(tenant, seed));
        Proposal {
            tenant,
            proposed,
            seed,
            mail_channel: self.mail.channel(),
            default_self_service: self.default_self_service(),
            disk: SpaceState::Normal,
            proof_of_work: None,
            decisions: self.initial_decisions(tenant),
            origin: context.origin(),
            has_backend_address: context.has_backend_address,
            authorization: context.authorization.clone(),
            idempotency_keys: Vec::new(),
            attempt: None,
            secrets: None,
            command,
        }
    }
}

/// The reply of an outcome, with the recorded secrets or else those that were proposed.
fn accepted(
    outcome: Outcome,
    idempotency_keys: &[IdempotencyKey],
    key: &Key,
    proposed: Option<Secret>,
) -> Result<AcceptedCommand<Vec<u8>>, RequestError> {
    let recorded = match (&outcome.secrets, idempotency_keys.first()) {
        (Some(encrypted), Some(idempotency_key)) => {
            Some(text(key.decrypt(&idempotency_key.digest, encrypted)?)?)
        }
        _ => None,
    };
    Ok(AcceptedCommand { reply: outcome.result?, secrets: recorded.or(proposed) })
}

/// The idempotency keys of a request: for its client, which may repeat it for a day, and for the node that has received it.
pub fn idempotency_keys(context: &Context, key: &Key) -> Vec<IdempotencyKey> {
    let client = context.idempotency.as_ref().map(|request| IdempotencyKey {
        digest: request.digest(),
        request: key.mac(&request.request),
        retention: Retention::Client,
    });
    let node = context.operation.map(|operation| IdempotencyKey {
        digest: operation.key(),
        request: [0; 32],
        retention: Retention::Node,
    });
    client.into_iter().chain(node).collect()
}

/// A secret that was decrypted.
pub fn text(bytes: Vec<u8>) -> Result<Secret, RequestError> {
    let bytes = zeroize::Zeroizing::new(bytes);
    std::str::from_utf8(&bytes)
        .map(Secret::given)
        .map_err(|_| RequestError::unavailable("an encrypted secret is not text"))
}
