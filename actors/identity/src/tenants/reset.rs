//! Reset of a cluster after a restore, and of the operator token.
//!
//! Invariant: the state of a restored cluster is older than the state that it replaces. Sessions,
//! one-time tokens and signing keys may have ended since, so none remains valid. Every session
//! ends, every one-time token is revoked, and no earlier key signs or verifies.

use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_actors::runtime::Runtime;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{TenantId, TenantNumber};
use janua_base::secret::{Purpose, Secret};
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_state::identity::cluster::PauseDeliveries;
use janua_state::identity::sessions::{EndAll, EndReason};
use janua_state::identity::tenants::{
    Cause, IncompleteTenant, RemoveIncomplete, ResetClusterId, ResetOperator, ResetTenantKeys,
    Unpublish,
};

/// Maximum number of sessions that one command ends.
const AT_ONCE: u32 = 500;

/// Report of a cluster reset.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ResetReport {
    /// Id of the new cluster.
    pub cluster: [u8; 16],
    /// Number of tenants.
    pub tenants: usize,
    /// Number of ended sessions and revoked one-time tokens.
    pub ended: u64,
    /// Number of incomplete tenants that were removed.
    pub removed: usize,
}

impl Runtime {
    /// Turns restored records into a separate cluster. This must finish before the cluster serves
    /// requests. After an interruption, another call completes the remaining steps.
    pub async fn reset_cluster(&self, cause: Cause) -> Result<ResetReport, RequestError> {
        // A recovered cluster has no original that could still serve.
        if cause == Cause::Restored {
            self.cluster(&Context::system(), &PauseDeliveries).await?;
        }
        let cluster = self.node().clock.random();
        self.cluster(&Context::system(), &ResetClusterId { id: cluster }).await?;
        let removed = self.remove_incomplete_tenants().await?;
        let records = self.node().shards.of(TenantNumber::CLUSTER).read().await?;
        let known = View::new(&records, TenantNumber::CLUSTER).tenant_registry()?;
        let mut report = ResetReport { cluster, removed, ..ResetReport::default() };
        for (_, number) in known {
            let tenant = self.tenant(number).await?.ok_or(Rejection::NotFound)?;
            report.ended += tenant.end_all_access(EndReason::Restored).await?;
            tenant.restart(cause).await?;
            report.tenants += 1;
        }
        let console = self.console().await?;
        report.ended += console.tenant().end_all_access(EndReason::Restored).await?;
        console.tenant().restart(cause).await?;
        Ok(report)
    }

    /// Replaces the operator token. The old one is invalid when this returns.
    pub async fn reset_operator_token(&self) -> Result<Secret, RequestError> {
        let random = self.node().clock.random();
        let token = Secret::new(Purpose::OperatorToken, TenantNumber::CLUSTER, &random);
        self.cluster(&Context::system(), &ResetOperator { token: token.hash() }).await?;
        Ok(token)
    }

    /// Removes tenants that are only in the tenant registry, or only in their shard. They exist because
    /// the backup did not read all shards at the same moment.
    async fn remove_incomplete_tenants(&self) -> Result<usize, RequestError> {
        let records = self.node().shards.of(TenantNumber::CLUSTER).read().await?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        let (known, unsettled) = (view.tenant_registry()?, view.list::<IncompleteTenant>(())?);
        let mut removed = 0;
        for (id, number) in &known {
            if !self.is_in_its_shard(*number).await? {
                self.unpublish(id).await?;
                self.remove_incomplete(*number).await?;
                removed += 1;
            }
        }
        for IncompleteTenant { number, .. } in unsettled {
            self.erase(number).await?;
            self.remove_incomplete(number).await?;
            removed += 1;
        }
        for number in self.numbers_in_shards().await? {
            if known.iter().all(|(_, known)| *known != number) {
                self.erase(number).await?;
                removed += 1;
            }
        }
        Ok(removed)
    }

    async fn is_in_its_shard(&self, number: TenantNumber) -> Result<bool, RequestError> {
        let records = self.node().shards.of(number).read().await?;
        Ok(View::new(&records, number).tenant()?.is_some())
    }

    async fn unpublish(&self, id: &TenantId) -> Result<(), RequestError> {
        let unpublish = Unpublish { id: id.clone(), slug: String::new() };
        self.cluster(&Context::system(), &unpublish).await.map(drop)
    }

    pub(super) async fn remove_incomplete(&self, number: TenantNumber) -> Result<(), RequestError> {
        self.cluster(&Context::system(), &RemoveIncomplete { number }).await
    }

    /// Lists the numbers of all tenants that have a record in any shard.
    async fn numbers_in_shards(&self) -> Result<Vec<TenantNumber>, RequestError> {
        let mut numbers = Vec::new();
        for shard in self.node().shards.iter() {
            let records = shard.read().await?;
            numbers.extend(View::new(&records, TenantNumber::CLUSTER).tenants_here()?);
        }
        Ok(numbers)
    }
}

impl TenantRef {
    /// Ends every session and revokes every one-time token. Returns their number.
    pub(crate) async fn end_all_access(&self, reason: EndReason) -> Result<u64, RequestError> {
        let mut ended = 0;
        loop {
            let all = EndAll { reason, max: AT_ONCE };
            match self.propose(&Context::system(), all).await? {
                0 => return Ok(ended),
                some => ended += u64::from(some),
            }
        }
    }

    async fn restart(&self, cause: Cause) -> Result<(), RequestError> {
        let cached = self.cached().await?;
        let key = self.new_signing_key(&cached).await?;
        self.propose(&Context::system(), ResetTenantKeys { key, cause }).await
    }
}
