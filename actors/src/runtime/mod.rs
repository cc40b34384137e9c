//! Handle of the actors of a node. Errors name the shard of a tenant that another node leads.

mod deliveries;
mod health;
mod options;

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use dashmap::DashMap;
use futures::future::join_all;
use janua_base::caches;
use janua_base::encryption::Key;
use janua_base::ids::{SessionId, ShardId, TenantId, TenantNumber, UserId};
use janua_base::rate::Rate;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_engine::Shards;
use janua_services::breaches::BreachClient;
use janua_services::clock::SharedClock;
use janua_services::geoip::GeoIp;
use janua_services::hashing::HashingPool;
use janua_services::outbound::Outbound;
use janua_services::upstream::UpstreamClient;
use janua_state::frame::effect::Effect;
use janua_state::frame::feature_set::Features;
use janua_state::frame::view::View;
use janua_storage::replication;
use parking_lot::RwLock;
use ractor::ActorRef;

pub use self::options::Options;
use crate::admission::{AdmissionOptions, Budgets};
use crate::cluster::backup::{ActiveBackups, Schedule};
use crate::cluster::certificates::{AcmeOptions, CertificateState};
use crate::cluster::load::Meters;
use crate::cluster::moves::{ActiveMoves, Moves};
use crate::cluster::recovery::require_not_lost;
use crate::error::RequestError;
use crate::events::notifier::EventNotifier;
use crate::events::open_streams::OpenStreams;
use crate::extension::Extension;
use crate::gateway::{Gateway, Links};
use crate::mail::{self, MailHealth, MailLimits};
use crate::outbox::OutboxSenderMessage;
use crate::proposal::recent_traces::RecentTraces;
use crate::replica_reads::ReadBatches;
use crate::replica_reads::scope::{self, ScopedClock};
use crate::request::api_keys::KeyUses;
use crate::request::run::{Run, Runs};
use crate::routing::RemoteTenants;
use crate::routing::hosts::HostCache;
use crate::session::{ActiveSession, SessionActors};
use crate::settings::{Catalogues, Settings};
use crate::shard::ShardHandles;
use crate::supervisor::{Supervisor, SupervisorMessage};
use crate::tenant::{Mailboxes, Scans, TenantInner, TenantRef};
use crate::tokens::custom_claims::ClaimCache;
use crate::tokens::{SignaturePool, TokenCache};

/// State that all actors of a node share.
pub struct LocalNode {
    pub shards: ShardHandles,
    pub(crate) gateway: OnceLock<Gateway>,
    pub clock: SharedClock,
    /// The pool for password hashes.
    pub hashing: HashingPool,
    pub(crate) key_uses: KeyUses,
    /// Tokens of sessions and of extensions whose signature is valid.
    pub tokens: TokenCache,
    pub(crate) compiled_claims: ClaimCache,
    pub(crate) signatures: SignaturePool,
    pub(crate) remote_tenants: RemoteTenants,
    pub(crate) read_batches: ReadBatches,
    /// Client for identity providers.
    pub upstream: UpstreamClient,
    /// Default settings of tenants.
    pub defaults: Settings,
    /// The cluster's URL. [`TenantRef::urls`] has those of a tenant.
    pub(crate) public_url: String,
    pub(crate) hosts: HostCache,
    /// Mail delivery.
    pub mail: mail::Options,
    /// Limits for the mails that one email address receives.
    pub mail_limits: MailLimits,
    pub(crate) mail_health: MailHealth,
    pub(crate) catalogues: Catalogues,
    pub(crate) backup_schedule: Option<Schedule>,
    pub(crate) active_backups: ActiveBackups,
    pub(crate) acme: Option<AcmeOptions>,
    pub(crate) certificates: CertificateState,
    pub(crate) outbox_sender: RwLock<Option<ActorRef<OutboxSenderMessage>>>,
    pub(crate) cluster_key: Key,
    /// Maximum age of a login that permits changes of login methods without a password.
    pub fresh_for: Duration,
    pub sessions_per_user: u32,
    pub(crate) signing_key_ttl: Duration,
    pub outbound: Arc<Outbound>,
    /// Client for the breached password service.
    pub breaches: BreachClient,
    /// Limit for the codes that one phone number receives.
    pub phone_rate: Rate,
    pub(crate) budgets: Arc<Budgets>,
    /// The setting `tenancy.default_storage_quota`.
    pub default_storage_quota: Option<u64>,
    /// The setting `tenancy.keep_deleted`.
    pub keep_deleted: Duration,
    pub(crate) geoip: GeoIp,
    /// Name server for the verification of domains; `None` for those of the system.
    pub dns: Option<SocketAddr>,
    pub(crate) extensions: OnceLock<Vec<Arc<dyn Extension>>>,
    /// Notifications of new events.
    pub event_notifier: EventNotifier,
    pub recent_traces: RecentTraces,
    /// Limits for event streams and session streams.
    pub(crate) open_streams: Arc<OpenStreams>,
    pub(crate) admission: AdmissionOptions,
    pub(crate) mailboxes: Mailboxes,
    pub(crate) meters: Meters,
    pub(crate) active_moves: ActiveMoves,
    pub(crate) session_actors: SessionActors,
    pub(crate) runs: Runs,
    /// The setting `http.request_timeout`.
    pub(crate) request_timeout: Duration,
    runtime: OnceLock<Weak<Inner>>,
    pub(crate) scans: Scans,
    /// The pool that decodes large bodies of requests.
    pub(crate) large_bodies: Scans,
}

/// Time for which a stopping node still answers other nodes.
const FINISH: Duration = Duration::from_secs(3);

impl LocalNode {
    /// The data version on which the cluster has agreed. A command may fill tagged fields up to this version.
    pub fn agreed_version(&self) -> u16 {
        self.shards.shards().data_versions().agreed()
    }

    /// Takes the agreed version from shard 0, for an offline node. A restored directory has it only there.
    pub async fn load_agreed_version(&self) -> Result<(), RequestError> {
        let records = self.shards.of(TenantNumber::CLUSTER).read().await?;
        let agreed = janua_state::cluster::agreed(&records)?;
        self.shards.shards().data_versions().record_agreed(agreed);
        Ok(())
    }

    /// The setting `tenancy.organization_self_service`.
    pub fn default_self_service(&self) -> Features {
        self.defaults.organizations.self_service.iter().copied().collect()
    }

    /// The handle of this node's actors, unless it was dropped.
    pub fn runtime(&self) -> Option<Runtime> {
        self.runtime.get()?.upgrade().map(Runtime)
    }

    /// Notifies the actors that depend on the records that a batch has changed.
    fn apply_effects(self: &Arc<Self>, shard: ShardId, effects: &[Effect]) {
        for effect in effects {
            match *effect {
                Effect::Message(message) => self.notify_outbox(OutboxSenderMessage::Added(message)),
                Effect::Suspension(tenant) if self.shards.of(tenant).is_leader() => {
                    self.notify_outbox(OutboxSenderMessage::ReadOutboxes(shard));
                }
                Effect::Route { tenant, shard: named, .. } => {
                    Moves::of(self).follow_route(shard, effect);
                    // The source may have announced the route before the tenant has arrived.
                    if named.is_none() {
                        self.shards.of(tenant).tenants_changed();
                    }
                }
                Effect::Changed(..) => self.active_moves.notify(shard, effect),
                Effect::Everything => self.shards.routes.invalidate(),
                _ => {}
            }
        }
        self.event_notifier.notify(effects);
        self.session_actors.notify(effects);
        self.extensions().iter().for_each(|extension| extension.notify(effects));
    }

    fn notify_outbox(&self, message: OutboxSenderMessage) {
        if let Some(sender) = &*self.outbox_sender.read() {
            // A stopped sender reads the outboxes when it restarts.
            let _ = sender.cast(message);
        }
    }
}

/// Handle of the actors of a node. Clones share the same actors.
#[derive(Clone)]
pub struct Runtime(Arc<Inner>);

struct Inner {
    node: Arc<LocalNode>,
    supervisor: ActorRef<SupervisorMessage>,
    tenants: DashMap<TenantNumber, TenantRef>,
    /// Numbers of tenants, by id and by slug.
    numbers: DashMap<TenantId, TenantNumber>,
}

/// An authenticated user and session, as of the current request.
#[derive(Clone)]
pub struct SessionCaller {
    pub tenant: TenantRef,
    /// The session and its user.
    pub active: Arc<ActiveSession>,
    /// Expiry of the presented access token; `None` for a cookie.
    pub token_expires: Option<Timestamp>,
}

impl SessionCaller {
    /// The user.
    pub fn user(&self) -> UserId {
        self.active.session.user
    }

    /// The id of the session.
    pub fn session(&self) -> SessionId {
        self.active.session.id
    }

    /// Hash of the presented cookie; `None` for an access token.
    pub fn cookie(&self) -> Option<SecretHash> {
        self.active.session.cookie()
    }
}

impl Runtime {
    /// Starts the supervisor.
    pub async fn start(
        shards: Arc<Shards>,
        cluster_key: Key,
        clock: SharedClock,
        options: Options,
    ) -> Result<Self, RequestError> {
        let hashing = HashingPool::new(options.cost, clock.clone());
        let outbound = Outbound::new(options.outbound).map_err(RequestError::unavailable)?;
        let outbound = Arc::new(outbound);
        let upstream = UpstreamClient::new(options.providers, outbound.clone(), clock.clone());
        let shards = ShardHandles::new(shards, options.admission.backlog);
        let clock: SharedClock = Arc::new(ScopedClock(clock));
        let node = Arc::new(LocalNode {
            extensions: OnceLock::new(),
            read_batches: ReadBatches::new(shards.iter().len()),
            shards,
            gateway: OnceLock::new(),
            clock: clock.clone(),
            hashing,
            key_uses: KeyUses::default(),
            tokens: TokenCache::new(options.token_cache_bytes),
            compiled_claims: ClaimCache::default(),
            signatures: SignaturePool::default(),
            remote_tenants: RemoteTenants::default(),
            upstream,
            defaults: options.defaults,
            public_url: options.issuer,
            hosts: HostCache::default(),
            mail: options.mail,
            mail_limits: options.mail_limits,
            mail_health: MailHealth::default(),
            catalogues: Catalogues::default(),
            backup_schedule: options.backups,
            active_backups: ActiveBackups::default(),
            acme: options.acme,
            certificates: CertificateState::default(),
            outbox_sender: RwLock::default(),
            cluster_key,
            sessions_per_user: options.sessions_per_user,
            fresh_for: options.fresh_for,
            signing_key_ttl: options.signing_key_ttl,
            breaches: BreachClient::new(options.breaches, outbound.clone()),
            outbound,
            phone_rate: options.phone_rate,
            budgets: Budgets::new(options.account_changes, clock.clone()),
            default_storage_quota: options.default_storage_quota,
            keep_deleted: options.keep_deleted,
            geoip: GeoIp::new(options.geoip),
            dns: options.dns,
            event_notifier: EventNotifier::default(),
            recent_traces: RecentTraces::default(),
            open_streams: OpenStreams::new(options.streams, options.streams_per_session),
            admission: options.admission,
            mailboxes: Mailboxes::default(),
            meters: Meters::default(),
            active_moves: ActiveMoves::default(),
            session_actors: SessionActors::new(options.session_actors, options.watched_sessions),
            runs: Runs::default(),
            request_timeout: options.request_timeout,
            runtime: OnceLock::new(),
            scans: Scans::new("scans"),
            large_bodies: Scans::new("large_bodies"),
        });
        node.create_extensions(options.extensions)?;
        for shard in node.shards.shards().iter() {
            // Weak, because the node owns the shard.
            let node = Arc::downgrade(&node);
            let id = shard.id();
            replication::observe(shard, move |effects| {
                let Some(node) = node.upgrade() else { return };
                node.apply_effects(id, effects);
                node.count_logins(id, effects);
            });
        }
        Moves::of(&node).load_routes();
        let supervisor = Supervisor::start(node.clone(), options.is_offline).await?;
        let inner = Inner { node, supervisor, tenants: DashMap::new(), numbers: DashMap::new() };
        let runtime = Self(caches::counted("tenants", inner, |inner| inner.tenants.len()));
        runtime.node().runtime.get_or_init(|| Arc::downgrade(&runtime.0));
        Ok(runtime)
    }

    /// Connects to the other nodes. Requests for shards that they lead are then forwarded.
    pub async fn connect(&self, links: Arc<dyn Links>) -> Result<(), RequestError> {
        let gateway = Gateway::start(&self.0.node, links).await?;
        self.0
            .node
            .gateway
            .set(gateway)
            .map_err(|_| RequestError::unavailable("the gateway is already running"))
    }

    /// The gateway to other nodes, if the node is part of a cluster.
    pub fn gateway(&self) -> Option<&Gateway> {
        self.0.node.gateway.get()
    }

    /// Completes the requests of other nodes, then stops all actors. Their state can be loaded again.
    pub async fn stop(&self) {
        if let Some(gateway) = self.gateway() {
            self.0.node.runs.finish().await;
            gateway.finish(self.0.node.extend_limit(FINISH)).await;
            gateway.stop();
        }
        self.0.node.session_actors.stop().await;
        let tenants: Vec<_> = self.0.tenants.iter().map(|tenant| tenant.clone()).collect();
        join_all(tenants.iter().map(TenantRef::write_activity)).await;
        let node = &self.0.node;
        join_all(node.extensions().iter().map(|extension| extension.flush(node))).await;
        let _ = self.0.supervisor.stop_and_wait(None, None).await;
    }

    /// Returns when the supervisor has stopped. Nothing restarts it.
    pub async fn ended(&self) {
        drop(self.0.supervisor.wait(None).await);
    }

    /// The state that the actors of this node share.
    pub fn node(&self) -> &Arc<LocalNode> {
        &self.0.node
    }

    /// Returns a key that all nodes share, for values that last minutes and belong to no tenant.
    pub fn transient_key(&self, purpose: &str) -> Key {
        self.node().cluster_key.derive(&format!("{purpose} of the cluster"))
    }

    /// The clock of the node.
    pub fn clock(&self) -> &SharedClock {
        &self.0.node.clock
    }

    /// Finds the tenant with this number. It is never the console.
    pub async fn tenant(&self, number: TenantNumber) -> Result<Option<TenantRef>, RequestError> {
        if number == TenantNumber::CLUSTER {
            Ok(None)
        } else {
            self.tenant_or_console(number).await
        }
    }

    /// Finds the tenant with this number, which may be that of the console.
    pub async fn tenant_or_console(
        &self,
        number: TenantNumber,
    ) -> Result<Option<TenantRef>, RequestError> {
        self.require_leadership(number)?;
        Run::enter(number).await?;
        let known = self.0.tenants.get(&number).map(|found| found.clone());
        let tenant = match known {
            Some(found) => found,
            None => match Box::pin(self.load(number)).await? {
                Some(loaded) => self.0.tenants.entry(number).or_insert(loaded).clone(),
                None => return Ok(None),
            },
        };
        Supervisor::record_use(&self.0.supervisor, &tenant.0);
        if tenant.mailbox().actor_id().is_none() && !scope::covers(tenant.shard().id()) {
            // Requests that arrive while the actor starts wait for it as well.
            Box::pin(Supervisor::watch(&self.0.supervisor, tenant.mailbox().into_owned())).await?;
        }
        Ok(Some(tenant))
    }

    async fn load(&self, number: TenantNumber) -> Result<Option<TenantRef>, RequestError> {
        let records = self.0.node.shards.read(number).await?;
        let Some(record) = View::new(&records, number).tenant()? else {
            return require_not_lost(&records, number).map(|()| None);
        };
        Ok(Some(TenantRef(TenantInner::new(record.id, number, self.0.node.clone()))))
    }

    /// Removes an erased tenant from memory and stops its actor.
    pub fn forget_tenant(&self, number: TenantNumber) {
        self.0.numbers.retain(|_, known| *known != number);
        if let Some((_, tenant)) = self.0.tenants.remove(&number) {
            tenant.mailbox().stop();
        }
    }

    /// Removes the handle of a tenant that has moved. Its former actor completes its work, and stops when it is unused.
    pub(crate) fn release_tenant(&self, number: TenantNumber) {
        self.0.tenants.remove(&number);
    }

    /// Drops the cached state of the tenants of a shard.
    pub(crate) fn clear_caches(&self, shard: ShardId) {
        let tenants = self.0.tenants.iter().filter(|tenant| tenant.shard().id() == shard);
        tenants.for_each(|tenant| tenant.0.clear_cache());
    }

    fn forget_number(&self, id: &TenantId, number: TenantNumber) {
        self.0.numbers.remove_if(id, |_, known| *known == number);
    }

    /// Finds the tenant with this id or slug.
    pub async fn tenant_by_id(&self, id: &TenantId) -> Result<Option<TenantRef>, RequestError> {
        let known = self.0.numbers.get(id).map(|number| *number);
        if let Some(number) = known {
            match self.tenant(number).await {
                // Another node may have erased the tenant, and reused its id in another shard.
                Ok(None) | Err(RequestError::NotLeader(_)) => self.forget_number(id, number),
                // Cached state of an erased tenant.
                Ok(Some(found)) if found.is_erased().await => self.forget_tenant(number),
                found => return found,
            }
        }
        let number =
            Box::pin(self.find_in_cluster(|cluster| cluster.tenant_number_by_name(id))).await?;
        let Some(number) = number else { return Ok(None) };
        let found = self.tenant(number).await?;
        match &found {
            Some(_) => drop(self.0.numbers.insert(id.clone(), number)),
            // Only the leader of shard 0 can confirm that there is none: this replica may be stale.
            None => drop(self.0.node.shards.of(TenantNumber::CLUSTER).read().await?),
        }
        Ok(found)
    }
}
