//! The id of the cluster and the token of its operator.

use janua_base::ids::TenantNumber;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::backups;
use super::events::{OPERATOR_TOKEN_RESET, event};
use super::tenant_registry::TenantRegistryEntry;
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::identity::api_keys::KeyRoute;

/// The cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cluster {
    /// Random id, generated when the cluster is created.
    pub id: [u8; 16],
    /// Time of creation.
    pub founded: Timestamp,
    /// The stored hash of the operator's token.
    pub operator_token: SecretHash,
}

impl Record for Cluster {
    const KIND: u16 = 3;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// Creates the cluster, after its tenants.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateCluster {
    pub cluster: Cluster,
    pub tenants: Vec<TenantRegistryEntry>,
    /// Tenants of the keys that do not contain their tenant.
    pub keys: Vec<(SecretHash, TenantNumber)>,
}

/// Replaces the id of the cluster, so that no node of the old one can join the new one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplaceClusterId {
    /// The new id.
    pub id: [u8; 16],
}

/// Replaces the operator's token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplaceOperatorToken {
    /// Hash of the new token.
    pub token: SecretHash,
}

impl Command for CreateCluster {
    const NAME: &'static str = "tenants.create_cluster";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if context.contains::<Cluster>(())? {
            return Err(Rejection::AlreadyExists.into());
        }
        context.put::<Cluster>((), &self.cluster)?;
        for entry in &self.tenants {
            entry.add(context)?;
        }
        for (hash, number) in &self.keys {
            context.put::<KeyRoute>(*hash, &KeyRoute(*number))?;
        }
        context.tenant_changed();
        Ok(())
    }
}

impl Command for ReplaceClusterId {
    const NAME: &'static str = "tenants.replace_cluster_id";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        backups::forget_running(context)?;
        change_cluster(context, |cluster| cluster.id = self.id)
    }
}

impl Command for ReplaceOperatorToken {
    const NAME: &'static str = "tenants.replace_operator_token";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.record(event(context, OPERATOR_TOKEN_RESET)?);
        change_cluster(context, |cluster| cluster.operator_token = self.token)
    }
}

fn change_cluster(
    context: &mut ApplyContext<'_, '_>,
    change: impl FnOnce(&mut Cluster),
) -> Result<(), ApplyError> {
    let mut cluster = context.get::<Cluster>(())?.ok_or(Rejection::NotFound)?;
    change(&mut cluster);
    context.put::<Cluster>((), &cluster)?;
    context.tenant_changed();
    Ok(())
}
