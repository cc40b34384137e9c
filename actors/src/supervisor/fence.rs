//! Fencing: the actors of a shard exist within one term of its leader. They are stopped when this
//! node stops leading the shard, or leads it in a later term. Their state is dropped, and the next
//! request for a tenant starts a new actor.
//!
//! Invariant: the state of an actor is used only with a lease check that follows it. Actors stop a little
//! after the loss of leadership, and could otherwise answer from state that the new leader has already
//! changed.

use std::sync::Weak;

use janua_base::ids::ShardId;
use janua_base::task::{self, Task};
use ractor::ActorRef;

use super::{State, SupervisorMessage};
use crate::shard::{ShardHandle, watch_leadership};

/// Stops the actors of a shard whenever a term ends in which this node has led it.
pub(super) fn fence_after_terms(
    shard: &ShardHandle,
    supervisor: ActorRef<SupervisorMessage>,
) -> Task {
    let id = shard.id();
    let leadership = shard.leadership();
    task::named("fence").spawn_restarting(move || {
        let supervisor = supervisor.clone();
        watch_leadership(leadership.clone(), move |before, _| {
            before.is_none() || supervisor.cast(SupervisorMessage::Fence(id)).is_ok()
        })
    })
}

impl State {
    pub(super) fn fence(&mut self, shard: ShardId) {
        let mailboxes = self.watched.values().filter_map(Weak::upgrade);
        mailboxes.filter(|mailbox| mailbox.shard.id() == shard).for_each(|mailbox| mailbox.fence());
        if let Some(runtime) = self.node.runtime() {
            runtime.clear_caches(shard);
        }
        tracing::debug!(%shard, "the actors of a shard were stopped");
    }
}

#[cfg(test)]
mod tests {
    use janua_base::ids::TenantNumber;

    use crate::cluster::bootstrap::Bootstrap;
    use crate::error::RequestError;
    use crate::fixture::start_runtime;
    use crate::tenant::LimitKey;

    /// Covers a node that loses and regains the leadership of a shard while a request is in
    /// progress.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_request_is_retried_after_its_actor_was_stopped() {
        let directory = tempfile::tempdir().expect("a directory");
        let runtime = start_runtime(directory.path()).await;
        runtime.create_cluster(Bootstrap::default()).await.expect("a cluster");
        let find = async || runtime.tenant(TenantNumber::DEFAULT).await.expect("an answer");
        let limit_key = || LimitKey::Registrations("user@example.com".into());
        let tenant = find().await.expect("the tenant");
        assert!(tenant.enter(limit_key(), 1).await.is_ok());
        tenant.mailbox().stop();
        let refused = tenant.enter(limit_key(), 1).await.err();
        assert!(matches!(refused, Some(RequestError::NotLeader(_))), "{refused:?}");
        assert!(find().await.expect("the tenant").enter(limit_key(), 1).await.is_ok());
    }
}
