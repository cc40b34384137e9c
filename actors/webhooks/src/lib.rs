//! Use cases and actors of webhooks: management of endpoints, and delivery of the events after their cursors.
//!
//! The dispatcher of a node starts an actor for each webhook with new events, if the node leads the shard. The actor
//! sends one event after the other. Its progress is reported in batches.

mod backlog;
mod dispatcher;
mod endpoint;
mod headers;
mod manage;
mod prepare;
mod progress;
mod reports;
mod signature;

use std::sync::Arc;
use std::time::Duration;

use dashmap::DashMap;
use futures::future::BoxFuture;
use janua_actors::error::RequestError;
use janua_actors::extension::{Extension, ExtensionFactory};
use janua_actors::replica_reads::leave_to_leader;
use janua_actors::runtime::LocalNode;
use janua_actors::tenant::TenantRef;
use janua_base::rate::{Counter, Rate};
use janua_base::timestamp::Timestamp;
use janua_services::outbound::{DeliveryClient, DeliverySettings};
use janua_state::frame::effect::Effect;
use janua_state::frame::level::Level;
use janua_state::frame::limits::{ActionLimit, Exhausted};
use janua_state::frame::record::Record;
use janua_webhooks_state::{Webhook, WebhookId};
use parking_lot::RwLock;
use ractor::{Actor, ActorCell, ActorRef, SpawnErr};

use self::dispatcher::{Dispatcher, DispatcherMessage, Owner};
pub use self::headers::{CustomHeaders, MAX_HEADERS};
pub use self::manage::TestError;
pub use self::prepare::GivenSecrets;
use self::reports::Reports;

/// Name of the limit of deliveries in the headers of responses.
const BUCKET: &str = "webhook_delivery";

/// Number of counters above which those without effect are removed.
const MANY_COUNTERS: usize = 10_000;

/// Configuration of deliveries.
#[derive(Debug, Clone)]
pub struct DeliveryOptions {
    /// Limit for the requests to one webhook.
    pub rate: Rate,
    /// Times of the further attempts after a failed one, since the first attempt.
    pub retries: Vec<Duration>,
    /// Maximum number of webhooks of an organization.
    pub per_organization: u32,
}

impl Default for DeliveryOptions {
    fn default() -> Self {
        let minutes = [1, 5, 30, 2 * 60, 8 * 60, 24 * 60];
        Self {
            rate: Rate::new(100, Duration::from_secs(60)),
            retries: minutes.map(|minutes| Duration::from_secs(minutes * 60)).into(),
            per_organization: 20,
        }
    }
}

/// Returns the extension, for the options of the runtime.
pub fn extension(options: DeliveryOptions) -> ExtensionFactory {
    Box::new(|node| {
        let pools = DeliverySettings { pool: "webhooks", slow_pool: "slow_webhooks" };
        Ok(Arc::new(Deliveries {
            options,
            client: DeliveryClient::new(&node.outbound, pools)
                .map_err(RequestError::unavailable)?,
            counters: DashMap::new(),
            reports: Reports::new(node.shards.iter().len()),
            dispatcher: RwLock::default(),
        }))
    })
}

/// The webhooks of one tenant.
#[derive(Clone)]
pub struct Webhooks {
    tenant: TenantRef,
    deliveries: Arc<Deliveries>,
}

impl Webhooks {
    /// Fails if the runtime lacks the extension.
    pub fn of(tenant: &TenantRef) -> Result<Self, RequestError> {
        Ok(Self { tenant: tenant.clone(), deliveries: tenant.node().extension()? })
    }

    fn now(&self) -> Timestamp {
        self.tenant.node().clock.now()
    }

    /// Writes the progress of the tenant's webhooks, which is in the memory of its leader.
    async fn flush(&self) {
        leave_to_leader();
        self.deliveries.reports.flush(self.tenant.node(), self.tenant.shard()).await;
    }

    /// Counts a request to a webhook, or rejects it.
    fn count(
        &self,
        webhook: WebhookId,
    ) -> Result<Option<Level<&'static str>>, Exhausted<&'static str>> {
        let Deliveries { counters, options, .. } = &*self.deliveries;
        let now = self.now();
        if counters.len() > MANY_COUNTERS {
            counters.retain(|_, counter| counter.full_at() > now);
        }
        let limit = ActionLimit { bucket: BUCKET, rate: options.rate };
        limit.take_in_memory(&mut counters.entry(webhook).or_default(), now)
    }
}

/// State of the deliveries of a node.
pub(crate) struct Deliveries {
    options: DeliveryOptions,
    client: DeliveryClient,
    counters: DashMap<WebhookId, Counter>,
    reports: Reports,
    dispatcher: RwLock<Option<ActorRef<DispatcherMessage>>>,
}

impl Extension for Deliveries {
    fn name(&self) -> &'static str {
        "webhooks"
    }

    fn start(
        self: Arc<Self>,
        node: Arc<LocalNode>,
        supervisor: ActorCell,
    ) -> Option<BoxFuture<'static, Result<ActorCell, SpawnErr>>> {
        Some(Box::pin(async move {
            let (dispatcher, _) =
                Actor::spawn_linked(None, Dispatcher, (node, self), supervisor).await?;
            Ok(dispatcher.get_cell())
        }))
    }

    fn notify(&self, effects: &[Effect]) {
        for effect in effects {
            if let Effect::Records { tenant, kind: Webhook::KIND, organization } = *effect
                && let Some(dispatcher) = &*self.dispatcher.read()
            {
                // A stopped dispatcher reads all webhooks when it restarts.
                let owner = Owner { tenant, organization };
                let _ = dispatcher.cast(DispatcherMessage::WebhooksChanged(owner));
            }
        }
    }

    fn flush<'a>(&'a self, node: &'a LocalNode) -> BoxFuture<'a, ()> {
        Box::pin(self.reports.flush_all(node))
    }
}
