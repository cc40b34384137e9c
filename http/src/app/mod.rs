//! State of the HTTP layer: settings, routes, rate limits and the services that the program
//! provides.

mod problems;
pub mod public_url;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use http::{HeaderValue, Method};
use janua_actors::gateway::Gateway;
use janua_actors::request::context::Operation;
use janua_actors::routing::hosts::Hosts;
use janua_actors::runtime::Runtime;
use janua_actors::tenant::TenantRef;
use janua_base::ids::TenantId;
use janua_base::timestamp::Timestamp;
use janua_services::clock::SharedClock;
use janua_services::x509::{self, FileCertificate};
use janua_state::cluster::hosts::TenantHost;
use janua_state::identity::tenants::host_of;
use janua_storage::membership::Membership;
use metrics::Gauge;
use tokio::sync::SetOnce;
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};

use self::problems::RecentChecks;
use crate::base_path::BasePath;
use crate::capability::{AccountPage, Capability, ExportField, ExportedList, SetupLinkSource, Tag};
use crate::checks::Checks;
use crate::configuration::SectionType;
use crate::endpoint::protocol::Protocols;
use crate::endpoint::router::{InvalidRoutes, Parameters, Router};
use crate::endpoint::{Access, Endpoint};
use crate::error::Error;
use crate::limits::Limits;
use crate::limits::redirects::RecentRedirects;
use crate::memory::MemoryPool;
use crate::request::client_address::ProxyWarnings;
pub use crate::request::request_head::Listener;
use crate::request::request_id::RequestIds;
use crate::response::document::{Document, Published};
use crate::settings::Settings;

/// `Retry-After` while the node starts.
const STARTING: Duration = Duration::from_secs(1);

/// Services that the program provides to the HTTP layer.
pub struct Services {
    /// The program's clock.
    pub clock: SharedClock,
    /// Returns the reasons why this node cannot serve now; empty if it can.
    pub unready: Box<dyn Fn() -> Vec<String> + Send + Sync>,
    /// Returns the metrics in Prometheus text format.
    pub metrics: Box<dyn Fn() -> String + Send + Sync>,
}

/// A certificate that ends within this time causes a warning.
const CERTIFICATE_WARNING: Duration = Duration::from_secs(14 * 24 * 3600);

/// The problems of `bootstrap.configuration` at the start of this node.
#[derive(Debug, Default)]
pub struct DocumentProblems {
    /// Faults of the file itself. They keep the node unready.
    pub faults: Vec<String>,
    /// Conflicts with stored records.
    pub warnings: Vec<String>,
}

/// The state that all requests share.
pub struct App {
    pub settings: Settings,
    /// The services that the program provides.
    pub services: Services,
    /// The rate limits.
    pub limits: Limits,
    /// The source of setup links, if a capability has one.
    pub setup_links: Option<SetupLinkSource>,
    /// The pages that capabilities add to the navigation of the account.
    pub account_pages: Vec<AccountPage>,
    /// The sections of the configuration document, in their order.
    pub sections: Vec<SectionType>,
    /// The JSON Schema of that document, from its first request on.
    pub configuration_schema: OnceLock<Document>,
    /// Set when the node has applied or refused its own document.
    pub document_problems: OnceLock<DocumentProblems>,
    /// The certificate from `http.tls_certificate`.
    pub file_certificate: FileCertificate,
    pub(crate) exports: Vec<(ExportField, ExportedList)>,
    pub(crate) checks: Checks,
    pub(crate) memory: Arc<MemoryPool>,
    pub(crate) redirects: RecentRedirects,
    pub(crate) proxy_warnings: ProxyWarnings,
    recent_checks: RecentChecks,
    request_ids: RequestIds,
    pub(crate) node: HeaderValue,
    pub(crate) https: bool,
    cluster_hosts: [String; 2],
    pub(crate) base_path: BasePath,
    pub(crate) admin_base_path: BasePath,
    pub(crate) in_flight: Gauge,
    pub(crate) protocols: Protocols,
    pub(crate) tags: Vec<Tag>,
    pub(crate) path_examples: Vec<(&'static str, serde_json::Value)>,
    pub(crate) documents: OnceLock<Published>,
    runtime: SetOnce<Runtime>,
    opened: SetOnce<()>,
    membership: OnceLock<Arc<Membership>>,
    public: Router,
    admin: Router,
    internal: Router,
    stopping: AtomicBool,
    streams_end: CancellationToken,
}

impl App {
    /// Creates the state with the endpoints of these capabilities. A metrics recorder must be
    /// installed before the endpoints are declared.
    pub fn new(
        settings: Settings,
        services: Services,
        capabilities: Vec<Capability>,
    ) -> Result<Arc<Self>, InvalidRoutes> {
        let tags = capabilities.iter().filter_map(|capability| capability.tag).collect();
        let path_examples = capabilities.iter().flat_map(|one| one.path_examples.clone()).collect();
        let setup_links = capabilities.iter().find_map(|one| one.setup_links);
        let account_pages = capabilities.iter().flat_map(|one| one.account_pages.clone()).collect();
        let mut sections: Vec<_> =
            capabilities.iter().flat_map(|one| one.sections.clone()).collect();
        sections.sort_by_key(|section| section.outline.order);
        let exports = capabilities.iter().filter_map(|one| one.export).collect();
        let endpoints: Vec<_> =
            capabilities.into_iter().flat_map(|capability| capability.endpoints).collect();
        let protocols = Protocols::of(&endpoints);
        let declared = endpoints.iter().map(|endpoint| endpoint.limit);
        let limits = Limits::new(&settings.rates, declared, services.clock.clone())
            .with_production_rates(settings.production_rates.clone());
        let apart = |endpoint: &Endpoint| settings.separate_admin && endpoint.is_administrative();
        let (internal, external): (_, Vec<_>) =
            endpoints.into_iter().partition(|endpoint| endpoint.is_internal);
        let (admin, public) = external.into_iter().partition(apart);
        Ok(Arc::new(Self {
            limits,
            checks: Checks::new(settings.check_cache_bytes, &*services.clock),
            memory: MemoryPool::new(settings.client_memory_bytes),
            redirects: RecentRedirects::default(),
            request_ids: RequestIds::new(&*services.clock),
            setup_links,
            account_pages,
            sections,
            configuration_schema: OnceLock::new(),
            document_problems: OnceLock::new(),
            file_certificate: FileCertificate::default(),
            exports,
            protocols,
            tags,
            path_examples,
            node: HeaderValue::from_str(&settings.node_name)
                .unwrap_or(HeaderValue::from_static("unnamed")),
            https: settings.is_https(),
            cluster_hosts: [settings.public_url.as_str(), settings.console_url()]
                .map(|url| host_of(url).to_owned()),
            base_path: BasePath::of(&settings.public_url),
            admin_base_path: BasePath::of(settings.admin_url.as_deref().unwrap_or_default()),
            in_flight: metrics::gauge!("janua_http_requests_in_flight"),
            documents: OnceLock::new(),
            runtime: SetOnce::new(),
            opened: SetOnce::new(),
            membership: OnceLock::new(),
            public: Router::new(public)?,
            admin: Router::new(admin)?,
            internal: Router::new(internal)?,
            streams_end: CancellationToken::new(),
            stopping: AtomicBool::new(false),
            proxy_warnings: ProxyWarnings::default(),
            recent_checks: RecentChecks::default(),
            settings,
            services,
        }))
    }

    /// Sets the runtime of the actors.
    pub(crate) fn set_runtime(&self, runtime: Runtime) {
        self.runtime.set(runtime).ok();
    }

    /// Ends the waiting of clients.
    pub(crate) fn admit_clients(&self) {
        self.opened.set(()).ok();
    }

    /// Waits until the node has started, if the request needs more than the service's own
    /// endpoints. A CORS preflight needs the settings of a tenant.
    pub(crate) async fn wait_until_open(
        &self,
        (listener, method, path): (Listener, &Method, &str),
        deadline: Instant,
    ) {
        if self.opened.get().is_some() || listener == Listener::Bootstrap {
            return;
        }
        let needs_actors = match self.find(listener, method, path) {
            Ok((endpoint, _)) => endpoint.access != Access::Service,
            Err(_) => *method == Method::OPTIONS,
        };
        if needs_actors {
            // Without a runtime, the request is then rejected with 503.
            drop(timeout_at(deadline, self.opened.wait()).await);
        }
    }

    /// Waits until a starting node can read its replicas.
    pub(crate) async fn wait_for_replicas(&self) {
        self.runtime.wait().await;
    }

    /// Sets the cluster membership, which the operator's endpoints require.
    pub fn set_membership(&self, membership: Arc<Membership>) {
        self.membership.set(membership).ok();
    }

    /// Returns the membership of this node in its cluster.
    pub fn membership(&self) -> Result<&Arc<Membership>, Error> {
        let starting = || Error::unavailable("The node is starting; try again shortly", STARTING);
        self.membership.get().ok_or_else(starting)
    }

    /// Returns the runtime of the actors.
    pub fn runtime(&self) -> Result<&Runtime, Error> {
        let starting = || Error::unavailable("The node is starting; try again shortly", STARTING);
        self.runtime.get().ok_or_else(starting)
    }

    /// Returns the tenant with this id or slug. The error for an unknown one is 404, and names it.
    pub async fn tenant(&self, name: &TenantId) -> Result<TenantRef, Error> {
        let unknown = || format!("No tenant has the id or slug \"{name}\"");
        let found = self.runtime()?.tenant_by_id(name).await?;
        found.ok_or_else(|| Error::not_found().with_message(unknown()))
    }

    /// True for the host of the cluster's public URL, and for that of its console.
    pub fn is_cluster_host(&self, name: &str) -> bool {
        self.cluster_hosts.iter().any(|host| host.eq_ignore_ascii_case(name))
    }

    /// Returns the base URL of a tenant that another node may lead, for a response that needs no leader.
    pub fn replica_base_url(&self, name: &TenantId) -> String {
        let all = self.runtime().map(|runtime| Hosts::of(runtime.node()).all()).unwrap_or_default();
        let mut present = all.values().filter(|host| !host.is_former);
        self.base_url_at(present.find(|host| host.id == *name || host.slug == name.as_str())).into()
    }

    /// Returns the base URL at the host of a tenant, or at any other.
    pub(crate) fn base_url_at<'a>(&'a self, host: Option<&'a Arc<TenantHost>>) -> &'a str {
        host.map_or(&self.settings.public_url, |host| &host.url)
    }

    /// Frees the memory of unused rate limits and of invalid responses. Call it about once a minute.
    pub(crate) fn tidy(&self) {
        self.limits.tidy();
        self.checks.tidy(self.services.clock.now());
    }

    /// Creates a request id.
    pub(crate) fn request_id(&self) -> String {
        self.request_ids.next(&*self.services.clock).to_string()
    }

    /// Creates an operation id, if the cluster has other nodes.
    pub(crate) fn operation(&self) -> Option<Operation> {
        self.runtime.get().and_then(Runtime::gateway).and_then(Gateway::operation)
    }

    /// Returns the routes of a listener.
    pub fn router(&self, listener: Listener) -> &Router {
        match listener {
            Listener::Public | Listener::Redirect => &self.public,
            Listener::Admin
            | Listener::Bootstrap
            | Listener::Embedded
            | Listener::Local
            | Listener::Metrics => &self.admin,
            Listener::Internal => &self.internal,
        }
    }

    /// Finds the endpoint of a request. The admin listener also serves the endpoints that the
    /// operator uses on behalf of tenants.
    pub fn find(
        &self,
        listener: Listener,
        method: &Method,
        path: &str,
    ) -> Result<(&Endpoint, Parameters), Error> {
        let found = self.router(listener).find(method, path);
        match (listener, found) {
            (Listener::Admin, Err(absent)) => match self.public.find(method, path) {
                Ok(found) if found.0.is_tenant_scoped() || found.0.is_health_check() => Ok(found),
                _ => Err(self.allow(listener, path).map_or(absent, Error::method_not_allowed)),
            },
            (
                Listener::Bootstrap | Listener::Embedded | Listener::Local | Listener::Metrics,
                Err(_),
            ) => self.public.find(method, path),
            (_, found) => found,
        }
    }

    /// Returns the `Allow` header of a path on a listener; `None` if the path does not exist there.
    pub fn allow(&self, listener: Listener, path: &str) -> Option<HeaderValue> {
        match (self.router(listener).path(path), listener) {
            (Some(found), _) => Some(found.allow.clone()),
            (None, Listener::Admin) => self.public.path(path)?.allow_on_behalf.clone(),
            (None, _) => None,
        }
    }

    /// True if the listener accepts operator tokens and the cookie of the console. If a separate admin
    /// listener exists, the public one does not.
    pub fn allows_operator_tokens(&self, listener: Listener) -> bool {
        matches!(listener, Listener::Admin | Listener::Local) || !self.settings.separate_admin
    }

    /// Returns the endpoints that clients and operators can reach.
    pub fn endpoints(&self) -> impl Iterator<Item = &Endpoint> {
        self.public.endpoints().iter().chain(self.admin.endpoints())
    }

    /// Returns the reasons why this node should receive no requests; empty if it should.
    pub fn unready(&self) -> Vec<String> {
        // The shards of a removed node would report a lost quorum.
        let mut reasons = if self.is_removed() { Vec::new() } else { (self.services.unready)() };
        reasons.extend(self.membership.get().and_then(|membership| membership.problem()));
        match self.opened.get().and(self.runtime.get()) {
            None => reasons.push("the node is starting".into()),
            Some(_) if self.is_removed() => {}
            Some(runtime) => reasons.extend(runtime.gateway().and_then(Gateway::problem)),
        }
        if let Some(problems) = self.document_problems.get() {
            reasons.extend_from_slice(&problems.faults);
        }
        if self.is_stopping() {
            reasons.push("the node is stopping".into());
        }
        reasons
    }

    /// True if this node has been removed from the cluster.
    pub(crate) fn is_removed(&self) -> bool {
        self.membership.get().is_some_and(|membership| membership.is_removed())
    }

    /// Returns the problems that the readiness shows. They need no other node, and name no cause, because they may be public.
    pub fn warnings(&self) -> Vec<String> {
        let of_cluster = self.membership.get().map(|membership| membership.warnings());
        let of_actors = self.runtime.get().map(Runtime::warnings);
        let of_document = self.document_problems.get().map(|problems| problems.warnings.clone());
        of_cluster.into_iter().chain(of_actors).chain(of_document).flatten().collect()
    }

    /// Returns the warning about an `http.tls_certificate` that ends soon, or has ended.
    pub fn certificate_warning(&self) -> Option<String> {
        let end = self.certificate_expiry()?;
        let is_near = end.since(self.services.clock.now()) < CERTIFICATE_WARNING;
        is_near.then(|| format!("http.tls_certificate is valid only until {end}"))
    }

    /// Returns the end of the validity of the loaded `http.tls_certificate`, if there is one.
    pub fn certificate_expiry(&self) -> Option<Timestamp> {
        self.file_certificate.read().as_deref().and_then(x509::validity).map(|(_, end)| end)
    }

    /// Announces that the node is about to stop. It is not ready from then on, but continues to serve.
    pub fn announce_stop(&self) {
        self.stopping.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.stopping.load(Ordering::Relaxed)
    }

    /// Returns a future that completes when the event streams of this node end.
    pub(crate) fn streams_end(&self) -> WaitForCancellationFutureOwned {
        self.streams_end.clone().cancelled_owned()
    }

    /// Ends all event streams. Their clients continue at another node.
    pub(crate) fn end_streams(&self) {
        self.streams_end.cancel();
        if let Some(runtime) = self.runtime.get() {
            runtime.end_streams();
        }
    }
}
