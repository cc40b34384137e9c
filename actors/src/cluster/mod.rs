//! Operation of the cluster: backups, certificates, restores, recovery, moves of tenants and their load.

pub mod backup;
pub mod bootstrap;
pub mod certificates;
pub mod load;
pub mod moves;
pub mod recovery;
pub mod restore;

use janua_base::codec;
use janua_base::ids::TenantNumber;
use janua_base::secret::Secret;
use janua_state::cluster::Cluster;
use janua_state::cluster::tenant_registry::Reserve;
use janua_state::frame::command::EncodedCommand;
use zeroize::Zeroizing;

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

    /// Reserves the name of a new tenant, and returns its number. A repeated request also receives the `secrets` of the
    /// first one.
    pub async fn reserve_tenant(
        &self,
        context: &Context,
        reserve: &Reserve,
        secrets: &[u8],
    ) -> Result<(TenantNumber, Option<Zeroizing<Vec<u8>>>), RequestError> {
        let command = EncodedCommand::new(reserve)?;
        let cluster = TenantNumber::CLUSTER.into();
        let (number, recorded) =
            self.node().submit_to(cluster, context, command, Some(secrets)).await?;
        Ok((codec::decode(&number)?, recorded))
    }
}
