//! Restore of one tenant into the running cluster, in requests that any node can answer. `docs/internals/moves.md`
//! describes the steps.
//!
//! Decision: the client carries the state of a restore in an encrypted ticket. A restore therefore survives the loss of
//! a node, and one that is given up leaves only a copy that its shard erases.

mod plan;

use std::sync::Arc;

use janua_base::codec;
use janua_base::encryption::Key;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::secret::{Purpose, Secret};
use janua_base::task;
use janua_base::version::required_by;
use janua_state::cluster::moves::{CopiedRecord, CopyRecords};
use janua_state::cluster::restores::{
    self, CLEARED, ClearCopy, EndAccess, FinishRestore, HandOver, Original, Present, RestoredCopy,
};
use janua_state::cluster::tenant_registry::{
    ClaimName, Locate, Location, Publish, Rename, TenantRegistryEntry,
};
use janua_state::frame::command::{Command, Rejection};
use janua_state::frame::ended_secret::EndedSecret;
use janua_state::frame::record::{self, Record, Restoration};
use janua_state::frame::residence::ResidenceState;
use janua_state::identity::api_keys::ApiKeyKind;
use janua_state::identity::audit::Epoch;
use janua_state::identity::tenants::{Tenant, TenantDomain};
use janua_state::space::TenantStorage;
use zeroize::Zeroizing;

pub use self::plan::RestoreRequest;
use self::plan::{Plan, require_undisputed, reservation};
use super::recovery::Recovery;
use crate::cluster::bootstrap::api_key_record;
use crate::cluster::moves::{Moves, STEP_BYTES, STEP_RECORDS, residence};
use crate::error::RequestError;
use crate::request::context::Context;
use crate::routing::hosts::Hosts;
use crate::runtime::LocalNode;

/// Maximum number of commands that erase or end records in one request.
const COMMANDS_IN_REQUEST: usize = 20;

/// A running restore.
pub struct Restore {
    node: Arc<LocalNode>,
    plan: Plan,
}

/// The result of a restore.
pub struct RestoredTenant {
    pub tenant: Tenant,
    /// True if the access keys, SCIM tokens and invitations of the backup have ended.
    pub has_ended_credentials: bool,
    /// A publishable key and a secret key, if the tenant has kept no API key.
    pub new_keys: Option<[Secret; 2]>,
}

impl Restore {
    /// Continues the restore that a ticket describes.
    pub fn resume(node: &Arc<LocalNode>, ticket: &[u8]) -> Result<Self, RequestError> {
        let decrypted =
            codec::decode(ticket).and_then(|ticket| ticket_key(node).decrypt(&[], &ticket));
        let plan = decrypted.map(Zeroizing::new).and_then(|plan| codec::decode(&plan));
        let plan = plan.map_err(|_| RequestError::field("ticket", "is not of this cluster"))?;
        Ok(Self { node: node.clone(), plan })
    }

    /// Returns the ticket for the next request.
    pub fn ticket(&self) -> Result<Vec<u8>, RequestError> {
        let plan = Zeroizing::new(codec::encode(&self.plan)?);
        Ok(codec::encode(&ticket_key(&self.node).encrypt(self.node.clock.random(), &[], &plan)?)?)
    }

    /// Rejects the file if `work` meets a field or setting that some node of the cluster cannot read yet.
    fn within_agreed_version<T>(&self, work: impl FnOnce() -> T) -> Result<T, RequestError> {
        let (result, required) = required_by(work);
        let checked = self.node.shards.shards().data_versions().check_version(required);
        checked.map(|()| result).map_err(|error| RequestError::field("records", error.to_string()))
    }

    /// Adds records of the backup. Returns false, and adds none, while an earlier copy is still being erased.
    pub async fn add(&mut self, records: Vec<CopiedRecord>) -> Result<bool, RequestError> {
        let own = record::all_of(self.plan.copy.tenant);
        let mut accepted = Vec::new();
        for CopiedRecord { key, value } in records {
            let invalid = |_| RequestError::field("records", "has a record that cannot be read");
            let checked = self.within_agreed_version(|| restores::check_record(&key, &value))?;
            let is_accepted = match checked.map_err(invalid)? {
                Restoration::Omitted => false,
                Restoration::ApiKey => {
                    self.plan.keeps_credentials && !self.plan.copy.present.has_records()
                }
                Restoration::Status => match record::type_of(&key) {
                    // A replaced `default` of a new cluster lacks the ended secrets of the backup.
                    Some((_, EndedSecret::KIND)) => true,
                    Some((_, TenantDomain::KIND)) if self.plan.is_copy => false,
                    _ => !self.plan.copy.present.has_records(),
                },
                Restoration::Restored | Restoration::Queue | Restoration::Credential(_) => {
                    !self.plan.absorb(&key, &value)?
                }
            };
            if is_accepted {
                accepted.push(CopiedRecord { key: [&own, &key[own.len()..]].concat(), value });
            }
        }
        if self.plan.steps == 0 {
            if !self.repeat(&ClearCopy(self.plan.copy)).await? {
                return Ok(false);
            }
            self.plan.steps = CLEARED;
            if let Some(original) = &self.plan.original {
                let key = record::key::<Original>(self.plan.copy.tenant, ());
                accepted.push(CopiedRecord { key, value: original.encode()? });
            }
            let key = record::key::<Tenant>(self.plan.copy.tenant, ());
            let value = self.within_agreed_version(|| self.plan.tenant.encode())?;
            accepted.push(CopiedRecord { key, value: value? });
        }
        let sizes = accepted.iter().map(|one| TenantStorage::size_of(&one.key, &one.value));
        self.plan.storage.used += sizes.sum::<u64>();
        let key = record::key::<TenantStorage>(self.plan.copy.tenant, ());
        accepted.push(CopiedRecord { key, value: self.plan.storage.encode()? });
        let key = record::key::<Epoch>(self.plan.copy.tenant, ());
        accepted.push(CopiedRecord { key, value: self.plan.epoch.encode()? });
        self.send(accepted).await.map(|()| true)
    }

    /// Ends the sessions of the copy. Repeated, each time with the new ticket, until it returns true.
    ///
    /// Invariant: the client's ticket has the digest of the kept records (the tenant's current API keys and
    /// status) before the copy receives any of them. A handover that fails, for example during an election,
    /// can then be repeated with exactly the same records, instead of ending the whole restore.
    pub async fn prepare(&mut self) -> Result<bool, RequestError> {
        if self.plan.kept.is_some() {
            return Ok(true);
        }
        let in_target = residence(&self.node, self.plan.shard, self.plan.copy.tenant).await?;
        if in_target.state != (ResidenceState::Incoming { steps: self.plan.steps }) {
            return Err(Rejection::CopyEnded.into());
        }
        let ends_credentials = !self.plan.keeps_credentials;
        let copy = self.plan.copy;
        let drops_queues = self.plan.original.is_some();
        if self.repeat(&EndAccess { copy, ends_credentials, drops_queues }).await? {
            self.plan.kept = Some(restores::digest(&self.kept_records().await?));
        }
        Ok(false)
    }

    /// Reads the records that the copy takes from another shard.
    async fn kept_records(&self) -> Result<Vec<CopiedRecord>, RequestError> {
        let RestoredCopy { tenant, present: Present::Elsewhere(_), .. } = self.plan.copy else {
            return Ok(Vec::new());
        };
        Ok(restores::kept_records(&self.node.shards.read(tenant).await?, tenant)?)
    }

    /// Lets a prepared copy serve. Repeated until it returns the tenant.
    pub async fn complete(
        mut self,
        context: &Context,
    ) -> Result<Option<RestoredTenant>, RequestError> {
        let RestoredCopy { tenant, generation, present } = self.plan.copy;
        let in_target = residence(&self.node, self.plan.shard, tenant).await?;
        let is_active = in_target.serves() && in_target.generation == generation;
        if !is_active {
            if let Present::Elsewhere(source) = present {
                let in_source = residence(&self.node, source, tenant).await?;
                if in_source.generation == generation && !in_source.serves() {
                    return Ok(None);
                }
            }
            if in_target.generation != generation
                || !matches!(in_target.state, ResidenceState::Incoming { .. })
            {
                return Err(Rejection::CopyEnded.into());
            }
        }
        let context = context.for_step();
        // A client that hangs up must not leave a tenant that serves without a name.
        let last_steps = task::named("tenant restore").spawn(async move {
            if !is_active && !self.finish(&context).await? {
                return Ok(None);
            }
            self.publish(&context).await.map(Some)
        });
        last_steps.continue_on_drop().await?
    }

    /// Proposes the last step. Returns false if the copy serves only after its handover.
    async fn finish(&mut self, context: &Context) -> Result<bool, RequestError> {
        let node = self.node.clone();
        let copy = self.plan.copy;
        let shard = self.plan.shard;
        let Tenant { id, slug, .. } = self.plan.tenant.clone();
        let signing_key = Recovery::of(&node).next_signing_key(&self.plan.tenant).await?;
        let records = self.kept_records().await?;
        let kept = restores::digest(&records);
        if self.plan.kept != Some(kept) {
            return Err(Rejection::CopyEnded.into());
        }
        self.send(records).await?;
        if copy.present == Present::Absent {
            // The end of an earlier erasure must not release the name again.
            let location = Location { tenant: copy.tenant, generation: copy.generation, shard };
            self.node.propose_to(ShardId(0), &Context::system(), &Locate(location)).await?;
            let claim =
                ClaimName { name: reservation(&node, &id, &slug), number: copy.tenant, shard };
            node.propose_to(TenantNumber::CLUSTER, context, &claim).await?;
        }
        let new_keys = self
            .new_keys()
            .into_iter()
            .flatten()
            .zip([ApiKeyKind::Publishable, ApiKeyKind::Secret]);
        let finish = FinishRestore {
            copy,
            step: self.plan.steps + 1,
            signing_key,
            api_keys: new_keys.map(|(secret, kind)| api_key_record(&node, &secret, kind)).collect(),
            is_paused: self.plan.is_copy,
            audit_keys: self.plan.audit_keys.clone(),
        };
        self.node.propose_to(shard, &Context::system(), &finish).await?;
        let Present::Elsewhere(source) = copy.present else { return Ok(true) };
        require_undisputed(&node, source)?;
        self.node
            .propose_to(
                source,
                &Context::system(),
                &HandOver { copy, to: shard, steps: finish.step, kept },
            )
            .await?;
        Moves::of(&node).resume();
        Ok(false)
    }

    /// Writes the name of a tenant that serves into the registry.
    async fn publish(self, context: &Context) -> Result<RestoredTenant, RequestError> {
        let node = &self.node;
        let shard = self.plan.shard;
        let Tenant { id, number, slug, name, revision, .. } = self.plan.tenant.clone();
        if self.plan.copy.present == Present::Absent {
            node.propose_to(TenantNumber::CLUSTER, context, &Publish { id, number, name }).await?;
        } else {
            let rename = Rename(TenantRegistryEntry { id, number, slug, name, revision, shard });
            node.propose_to(TenantNumber::CLUSTER, context, &rename).await?;
        }
        if !self.plan.copy.present.has_records() {
            Hosts::of(node).reindex(&[number]).await?;
        }
        tracing::info!(tenant = %number, %shard, "a tenant is restored");
        let new_keys = self.new_keys();
        let has_ended_credentials = !self.plan.keeps_credentials;
        Ok(RestoredTenant { tenant: self.plan.tenant, has_ended_credentials, new_keys })
    }

    fn new_keys(&self) -> Option<[Secret; 2]> {
        let Plan { copy, keeps_credentials, new_keys: [publishable, secret], .. } = &self.plan;
        (!keeps_credentials && !copy.present.has_records()).then(|| {
            [(Purpose::PublishableKey, publishable), (Purpose::SecretKey, secret)]
                .map(|(purpose, random)| Secret::new(purpose, copy.tenant, random))
        })
    }

    /// Sends records in steps. The same records give the same steps, so a repeated request changes nothing.
    async fn send(&mut self, records: Vec<CopiedRecord>) -> Result<(), RequestError> {
        let RestoredCopy { tenant, generation, .. } = self.plan.copy;
        let mut rest = records.into_iter().peekable();
        while rest.peek().is_some() {
            let mut records = Vec::new();
            let mut bytes = 0;
            while let Some(next) =
                rest.next_if(|_| records.len() < STEP_RECORDS && bytes < STEP_BYTES)
            {
                bytes += next.key.len() + next.value.len();
                records.push(next);
            }
            let step = CopyRecords { tenant, generation, step: self.plan.steps + 1, records };
            self.node.propose_to(self.plan.shard, &Context::system(), &step).await?;
            self.plan.steps += 1;
        }
        Ok(())
    }

    /// Proposes a command until it returns true, or this request has done its share.
    async fn repeat(&self, command: &impl Command<Reply = bool>) -> Result<bool, RequestError> {
        for _ in 0..COMMANDS_IN_REQUEST {
            if self.node.propose_to(self.plan.shard, &Context::system(), command).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn ticket_key(node: &LocalNode) -> Key {
    node.cluster_key.derive("restore of a tenant")
}
