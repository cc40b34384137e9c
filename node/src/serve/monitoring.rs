//! The sources of readiness, metrics and the node's part of the cluster status.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::cluster::load::Loads;
use janua_actors::cluster::moves::Moves;
use janua_base::space::SpaceState;
use janua_base::task::{self, Task};
use janua_base::timestamp::Timestamp;
use janua_engine::Shards;
use janua_http::app::{App, Services};
use janua_services::clock::SharedClock;
use janua_storage::membership::status::{NodeFacts, Problem, ProblemKind};
use tokio::sync::Notify;

use super::{gauges, recovery_key, sampling};
use crate::builder::RenderMetrics;
use crate::config::Config;

/// Sources that exist from the start of the node.
pub struct Monitoring {
    cluster_settings: BTreeMap<String, String>,
    clock: SharedClock,
    started: Timestamp,
    metrics: Option<RenderMetrics>,
    secrets_file: Option<PathBuf>,
    /// The HTTP layer, once it serves. It owns these sources.
    app: OnceLock<Weak<App>>,
    /// Signals that `/metrics` was read.
    scraped: Notify,
}

impl Monitoring {
    pub fn new(
        config: &Config,
        clock: &SharedClock,
        metrics: Option<RenderMetrics>,
        secrets_file: Option<PathBuf>,
    ) -> Arc<Self> {
        let clock = clock.clone();
        let cluster_settings = config.cluster_settings();
        Arc::new(Self {
            cluster_settings,
            started: clock.now(),
            clock,
            metrics,
            secrets_file,
            app: OnceLock::new(),
            scraped: Notify::new(),
        })
    }

    /// Returns the services of the HTTP layer, which responds before the storage is open.
    pub fn services(self: &Arc<Self>, storage: &Arc<OnceLock<Arc<Shards>>>) -> Services {
        let measured = storage.clone();
        let storage = storage.clone();
        let sources = self.clone();
        Services {
            clock: self.clock.clone(),
            unready: Box::new(move || {
                storage.get().map(|shards| shards.health().reasons).unwrap_or_default()
            }),
            metrics: Box::new(move || {
                gauges::update(
                    measured.get().map(|shards| &**shards),
                    sources.certificate_expiry(),
                );
                if let Some(app) = sources.app() {
                    gauges::update_cluster(&app);
                    sources.scraped.notify_one();
                }
                sources.metrics.as_ref().map(|render| render()).unwrap_or_default()
            }),
        }
    }

    /// Connects the sources to the open node. Samples its load and counts the problems until the handles are dropped.
    pub fn start(self: Arc<Self>, app: &Arc<App>, shards: &Arc<Shards>) -> Vec<Task> {
        self.app.get_or_init(|| Arc::downgrade(app));
        let Ok(membership) = app.membership().cloned() else { return Vec::new() };
        let shards = shards.clone();
        let sources = self.clone();
        membership.describe_by(Box::new(move || sources.facts(&shards)));
        let Some(render) = self.metrics.clone() else { return Vec::new() };
        let clock = self.clock.clone();
        let sample = move || sampling::run(membership.clone(), render.clone(), clock.clone());
        gauges::update_problems(&[]);
        vec![
            task::named("load sampling").spawn_restarting(sample),
            task::named("problem count").spawn_restarting(move || self.clone().count_problems()),
        ]
    }

    /// Counts the problems after each scrape, for the next one. The scrape itself must not wait for a node that hangs.
    async fn count_problems(self: Arc<Self>) {
        loop {
            self.scraped.notified().await;
            if let Some(app) = self.app() {
                gauges::update_problems(&app.recent_problems().await);
            }
        }
    }

    fn round_trips(&self) -> Option<BTreeMap<u64, Duration>> {
        let nodes = self.app()?.membership().ok()?.local_view().nodes;
        Some(nodes.iter().filter_map(|peer| Some((peer.node.id, peer.round_trip?))).collect())
    }

    fn answered_requests(&self) -> Option<u64> {
        Some(Loads::of(self.app()?.runtime().ok()?.node()).own_requests())
    }

    fn certificate_expiry(&self) -> Option<Timestamp> {
        self.app()?.certificate_expiry()
    }

    fn app(&self) -> Option<Arc<App>> {
        self.app.get()?.upgrade()
    }

    fn facts(&self, shards: &Shards) -> NodeFacts {
        let (log, state) = shards.bytes();
        let disk = shards.space().measure();
        let expires = self.certificate_expiry();
        let mut problems = self.app().map(|app| problems_of_node(&app)).unwrap_or_default();
        let of_key = self.secrets_file.as_deref().and_then(recovery_key::problem_of_file);
        problems.extend(ProblemKind::Cluster.problems(of_key));
        let room = shards.room();
        let disk_state = shards.space().state();
        if let Some(room) =
            room.filter(|room| disk_state == SpaceState::Normal && room.left <= room.usable / 2)
        {
            problems.push(ProblemKind::Cluster.problem(format!(
                "the disk of {} has used half of its room: {} MiB are left before changes are rejected",
                shards.space().path().display(),
                room.left >> 20,
            )));
        }
        NodeFacts {
            started: Some(self.started),
            round_trips: self.round_trips().unwrap_or_default(),
            answered_requests: self.answered_requests(),
            disk_bytes: Some(log + state),
            disk_free_bytes: disk.map(|disk| disk.free),
            disk_capacity_bytes: disk.map(|disk| disk.capacity),
            disk_reserve_bytes: Some(shards.space().reserve()),
            disk_state: Some(disk_state),
            disk_room_bytes: room.map(|room| room.left),
            record_capacity_bytes: room.map(|room| room.record_capacity),
            disk_path: Some(shards.space().path().display().to_string()),
            certificate_expires: expires,
            cluster_settings: self.cluster_settings.clone(),
            problems,
        }
    }
}

/// Returns the problems that only this node observes. `App::status` adds those of the whole cluster.
fn problems_of_node(app: &App) -> Vec<Problem> {
    let mut texts = Vec::new();
    if let Ok(membership) = app.membership() {
        texts.extend(membership.problem());
        texts.extend(membership.warnings());
    }
    if let Some(document) = app.document_problems.get() {
        texts.extend(document.faults.iter().chain(&document.warnings).cloned());
    }
    let mut problems = ProblemKind::Cluster.problems(texts);
    if let Ok(runtime) = app.runtime() {
        let node = runtime.node();
        problems.extend(ProblemKind::Backup.problems(ClusterBackups::of(node).store_warnings()));
        // The kind `Backup` would degrade the health, for which each step of an upgrade waits.
        problems.extend(ProblemKind::Cluster.problems(ClusterBackups::of(node).disk_warning()));
        problems.extend(ProblemKind::Cluster.problems(Moves::of(node).warnings()));
    }
    problems.extend(ProblemKind::Certificate.problems(app.certificate_warning()));
    problems
}
