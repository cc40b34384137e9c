//! Event streams. A node delivers the events of its own replica, so that a stream continues while leaders change.
//! A node without a replica relays the stream of the leader.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use janua_base::codec;
use janua_base::ids::{ShardId, TenantNumber};
use janua_state::features::audit::{EventBatch, EventFilter};
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::Rejection;
use janua_state::frame::event::Event;
use janua_state::frame::residence::Residence;
use janua_state::frame::view::View;
use janua_state::identity::audit;
use janua_state::identity::tenants::{SigningKey, Suspension, TenantDomain};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::time::{sleep, timeout};

use crate::error::RequestError;
use crate::events::notifier::Subscription;
use crate::events::open_streams::StreamPermit;
use crate::runtime::{LocalNode, Runtime};
use crate::shard::ShardHandle;
use crate::tenant::TenantUrls;

/// Maximum number of events that a stream reads at once.
const AT_ONCE: usize = 100;

/// Maximum time without a message.
const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// Interval at which a new stream checks whether the replica has caught up with the leader.
const CATCH_UP_POLL: Duration = Duration::from_millis(10);

/// An accepted request for an event stream. The leader accepts it, and any node with a replica can serve it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamRequest {
    pub tenant: TenantNumber,
    /// The tenant's shard. The stream ends if the tenant leaves it.
    pub shard: ShardId,
    pub authorization: Authorization,
    pub address: Option<IpAddr>,
    /// Audit names of the types.
    pub types: Vec<String>,
    /// Sequence number of the last event that the client has.
    pub after: u64,
    /// The present epoch of the audit log. The stream ends with it.
    pub epoch: u64,
    /// Number of the key that has signed the access token, if the request has one.
    pub signing_key: Option<u32>,
    /// Index of the leader's next log entry when it accepted the request.
    pub next_index: u64,
}

/// An open event stream.
pub struct EventStream {
    node: Arc<LocalNode>,
    request: StreamRequest,
    filter: EventFilter,
    /// [`TenantUrls::tenant`] at the time of the last batch.
    tenant_url: String,
    changes: Subscription,
    replica_leaves: BoxFuture<'static, ()>,
    _permit: StreamPermit,
}

impl StreamRequest {
    /// Encodes the request for another node.
    pub fn encode(&self) -> Result<Vec<u8>, RequestError> {
        Ok(codec::encode(self)?)
    }

    /// Decodes the request of another node.
    pub fn decode(bytes: &[u8]) -> Result<Self, RequestError> {
        Ok(codec::decode(bytes)?)
    }
}

impl Runtime {
    /// True if this node can serve event streams of a shard's tenants.
    pub fn has_replica(&self, shard: ShardId) -> bool {
        self.node().shards.get(shard).is_some_and(ShardHandle::has_current_replica)
    }

    /// Opens an event stream on this node, unless its holder has too many.
    pub fn open_stream(&self, request: StreamRequest) -> Result<EventStream, RequestError> {
        let types = request.types.clone();
        let organization = request.authorization.organization;
        let filter = EventFilter { types, organization, ..EventFilter::default() };
        let principal = request.authorization.principal;
        let permit = self.node().open_streams.admit(request.tenant, principal)?;
        let user = match principal {
            Principal::User { user, .. } => Some(user),
            _ => None,
        };
        let changes =
            self.node().event_notifier.subscribe_stream(request.tenant, organization, user);
        let replica_leaves = self.node().shards.of(request.tenant).clone().replica_leaves().boxed();
        let node = self.node().clone();
        let tenant_url = String::new();
        Ok(EventStream {
            node,
            request,
            filter,
            tenant_url,
            changes,
            replica_leaves,
            _permit: permit,
        })
    }

    /// Ends all event streams of this node, because it stops. Their clients continue on another node.
    pub fn end_streams(&self) {
        self.node().event_notifier.close();
    }
}

impl EventStream {
    /// Returns the sequence number of the last event that the stream has passed.
    pub fn position(&self) -> u64 {
        self.request.after
    }

    /// Returns the epoch to which the positions of the stream belong.
    pub fn epoch(&self) -> u64 {
        self.request.epoch
    }

    /// Returns an event of the last batch as the stream delivers it.
    pub fn payload(&self, event: &Event) -> Value {
        audit::to_payload(event, &self.tenant_url)
    }

    /// Waits for the next events. Returns none after a time without events, and `None` at the end of the stream.
    pub async fn next(&mut self) -> Result<Option<Vec<Event>>, RequestError> {
        let events = self.wait_for_events().await?;
        let principal = self.request.authorization.principal;
        let tenant = self.request.tenant;
        // Boxed to keep the future of every stream small.
        Box::pin(self.node.verify_administrator(principal, tenant)).await?;
        Ok(events)
    }

    async fn wait_for_events(&mut self) -> Result<Option<Vec<Event>>, RequestError> {
        self.catch_up().await?;
        loop {
            self.changes.mark_unchanged();
            if self.has_moved() || self.is_replaced()? {
                return Ok(None);
            }
            let batch = self.read()?;
            if !batch.events.is_empty() {
                return Ok(Some(batch.events));
            }
            if batch.has_more {
                tokio::task::yield_now().await;
                continue;
            }
            let changed = tokio::select! {
                changed = timeout(KEEP_ALIVE, self.changes.changed()) => changed,
                () = &mut self.replica_leaves => return Ok(None),
            };
            match changed {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return Ok(None),
                // A node without contact to the leader receives no events. The client continues elsewhere.
                Err(_) => {
                    let is_current =
                        self.node.shards.of(self.request.tenant).known_leader().is_some();
                    return Ok(is_current.then(Vec::new));
                }
            }
        }
    }

    fn has_moved(&self) -> bool {
        self.node.shards.shard_of(self.request.tenant) != self.request.shard
    }

    /// True if a restore has replaced the tenant in its shard. The position of the stream is then of another epoch.
    fn is_replaced(&self) -> Result<bool, RequestError> {
        let records = self.node.shards.of(self.request.tenant).follow()?;
        let residence = Residence::load(&records, self.request.tenant)?;
        let epoch = View::new(&records, self.request.tenant).audit_epoch()?.number;
        Ok(!residence.serves() || self.request.epoch != epoch)
    }

    /// Waits until the replica has the state in which the leader accepted the request. An earlier state may lack the
    /// session or the key.
    async fn catch_up(&mut self) -> Result<(), RequestError> {
        let shard = self.node.shards.of(self.request.tenant);
        while !self.has_moved() && shard.follow()?.next_index() < self.request.next_index {
            if !shard.has_current_replica() {
                return Err(shard.not_leader());
            }
            sleep(CATCH_UP_POLL).await;
        }
        Ok(())
    }

    /// Reads the next events.
    ///
    /// Invariant: the authorization is verified after the read. In the opposite order, the session, API key
    /// or signing key could be revoked between the two steps, and the stream would deliver events from after
    /// the revocation.
    fn read(&mut self) -> Result<EventBatch, RequestError> {
        let records = self.node.shards.of(self.request.tenant).follow()?;
        let view = View::new(&records, self.request.tenant);
        let batch = view.next_events(&self.filter, self.request.after, AT_ONCE)?;
        self.request.authorization.verify_read(
            &view,
            self.node.clock.now(),
            self.request.address,
        )?;
        if !self.request.authorization.principal.ignores_suspension()
            && view.contains::<Suspension>(())?
        {
            return Err(Rejection::TenantSuspended.into());
        }
        if let Some(key) = self.request.signing_key {
            view.get::<SigningKey>(key)?.ok_or(Rejection::InvalidToken)?;
        }
        if !batch.events.is_empty()
            && let Some(tenant) = view.tenant()?
        {
            let domain = view.get::<TenantDomain>(())?.unwrap_or_default();
            self.tenant_url = TenantUrls::new(&self.node, &tenant.id, &domain).tenant;
        }
        self.request.after = batch.last;
        Ok(batch)
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [("request", Format::of_value::<StreamRequest>())];
        golden::check("golden/event_stream.txt", &formats);
    }
}
