//! Proposals without the handle of a tenant: to other shards, and of background work. No budget refuses them.

use futures::future::BoxFuture;
use janua_base::ids::TenantNumber;
use janua_base::payer::Payer;
use janua_base::space::SpaceState;
use janua_base::{codec, dependencies};
use janua_state::frame::command::{Command, EncodedCommand, Outcome, Proposal};
use zeroize::Zeroizing;

use super::recent_traces::DeliveryCause;
use super::send::{Destination, Envelope};
use super::{keys, note_missed_leader};
use crate::admission::Ticket;
use crate::error::RequestError;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// An encoded reply, and the secrets of an earlier request with the same id.
type ReplyAndSecrets = (Vec<u8>, Option<Zeroizing<Vec<u8>>>);

impl LocalNode {
    /// Proposes a command to any tenant or shard, whichever node leads it.
    pub async fn propose_to<C: Command>(
        &self,
        destination: impl Into<Destination>,
        context: &Context,
        command: &C,
    ) -> Result<C::Reply, RequestError> {
        let command = EncodedCommand::new(command)?;
        let (reply, _) = self.submit_to(destination.into(), context, command, None).await?;
        Ok(codec::decode(&reply)?)
    }

    /// Proposes a command of the background work of a shard's leader. That work ends with its leadership, so the command
    /// fails with `NotLeader` instead of going to another node.
    pub async fn propose_as_leader<C: Command>(
        &self,
        destination: impl Into<Destination>,
        command: &C,
    ) -> Result<C::Reply, RequestError> {
        let command = EncodedCommand::new(command)?;
        Ok(self.submit_as_leader(destination.into(), command, None).await?.reply()?)
    }

    /// `secrets` are recorded with the outcome of the request.
    pub(crate) fn submit_to<'a>(
        &'a self,
        destination: Destination,
        context: &'a Context,
        command: EncodedCommand,
        secrets: Option<&'a [u8]>,
    ) -> BoxFuture<'a, Result<ReplyAndSecrets, RequestError>> {
        Box::pin(async move {
            let key = self.cluster_key.derive("idempotency");
            let mut proposal = self.proposal(destination.tenant, context, command);
            proposal.idempotency_keys =
                keys::unspent(context, keys::idempotency_keys(context, &key));
            let request_id = proposal.idempotency_keys.first().map(|first| first.digest);
            if let (Some(id), Some(secrets)) = (request_id, secrets) {
                proposal.secrets = Some(key.encrypt(self.clock.random(), &id, secrets)?);
            }
            let owner = context.run.as_ref();
            let ticket = self.ticket(&proposal);
            let envelope = Envelope { destination, owner, mailbox: None, ticket };
            let outcome = self.send(envelope, &mut proposal).await?;
            let Some(id) = request_id else { return Ok((outcome.result?, None)) };
            if let Some(run) = owner {
                run.spend_request_id(&outcome);
            }
            let recorded = outcome.secrets.map(|secrets| key.decrypt(&id, &secrets)).transpose()?;
            Ok((outcome.result?, recorded.map(Zeroizing::new)))
        })
    }

    /// The command waits in the queue of `payer`, or else of the current payer.
    pub(super) fn submit_as_leader(
        &self,
        destination: Destination,
        command: EncodedCommand,
        payer: Option<Payer>,
    ) -> BoxFuture<'_, Result<Outcome, RequestError>> {
        Box::pin(async move {
            let context = Context::system();
            let mut proposal = self.proposal(destination.tenant, &context, command);
            let mailbox = self.mailboxes.of(destination.shard(self)?, destination.tenant);
            let ticket = payer.map_or_else(|| self.ticket(&proposal), Ticket::admitted);
            let envelope = Envelope { destination, owner: None, mailbox: Some(&mailbox), ticket };
            let written = self.send(envelope, &mut proposal).await;
            written.inspect_err(|error| note_missed_leader(&context, error))
        })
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
