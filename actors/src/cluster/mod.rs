//! Operation of the cluster: backups, certificates, restores, recovery, moves of tenants and their load.
//!
//! This file has the changes by an operator. Each is proposed with its principal, for the audit log.

pub mod backup;
pub mod bootstrap;
pub mod certificates;
pub mod load;
pub mod moves;
pub mod recovery;
pub mod restore;

use janua_base::encryption::Key;
use janua_base::ids::TenantNumber;
use janua_base::secret::Secret;
use janua_state::cluster::Cluster;
use janua_state::frame::command::Command;

use crate::error::RequestError;
use crate::request::context::Context;
use crate::runtime::Runtime;

impl Runtime {
    /// True if this is the operator token.
    pub async fn is_operator(&self, token: &Secret) -> Result<bool, RequestError> {
        let hash = token.hash();
        let is_operators = self.find_in_cluster(|records| {
            use subtle::ConstantTimeEq;
            let same = |cluster: &Cluster| bool::from(cluster.operator_token.0.ct_eq(&hash.0));
            Ok(records.get::<Cluster>(())?.filter(same).map(drop))
        });
        Ok(is_operators.await?.is_some())
    }

    /// Changes the records of the cluster, on any leader. Every such step can be repeated.
    pub async fn cluster<C: Command>(
        &self,
        context: &Context,
        command: &C,
    ) -> Result<C::Reply, RequestError> {
        self.node().propose_anywhere(TenantNumber::CLUSTER, context, command).await
    }

    /// The key for the idempotency records of the cluster.
    pub fn cluster_idempotency_key(&self) -> Key {
        self.node().cluster_key.derive("idempotency")
    }
}
