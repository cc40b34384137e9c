//! Warnings and metrics about the work of the actors.

use janua_base::ids::ShardId;
use janua_state::frame::effect::Effect;

use crate::cluster::backup::ClusterBackups;
use crate::runtime::{LocalNode, Runtime};

impl Runtime {
    /// Returns problems that the operator has to correct while the node continues to serve.
    pub fn warnings(&self) -> Vec<String> {
        let backups = ClusterBackups::of(self.node());
        let warnings = [self.pause_warning(), self.node().mail_health.warning(), backups.warning()];
        warnings.into_iter().flatten().map(str::to_owned).collect()
    }
}

impl LocalNode {
    /// Counts the logins of a batch. Every replica applies it, and only the leader counts.
    pub(crate) fn count_logins(&self, shard: ShardId, effects: &[Effect]) {
        for effect in effects {
            if let Effect::Login { is_success } = *effect
                && self.shards.get(shard).is_some_and(|shard| shard.is_leader())
            {
                let outcome = if is_success { "success" } else { "failure" };
                metrics::counter!("janua_logins_total", "outcome" => outcome).increment(1);
            }
        }
    }
}
