//! The leader's work on certificates: orders, and requests for the authority's renewal window.
//!
//! Invariant: an order and its key are stored before its first step, and each step follows from the order's
//! state at the authority. A new leader can then finish the same order. Starting another one would count
//! against the authority's rate limits.

use std::sync::Arc;
use std::time::Duration;

use dashmap::DashMap;
use janua_base::ids::TenantNumber;
use janua_base::task::{self, TaskError};
use janua_base::timestamp::Timestamp;
use janua_services::acme::{Account, AcmeError, OrderStep, Progress};
use janua_services::x509;
use janua_state::cluster::certificates::{
    AcmeAccount, HostCertificate, IssuedCertificate, OpenOrder, SaveAcmeAccount, SaveCertificate,
};
use tokio::sync::{Mutex, Semaphore};
use tokio::time::sleep;

use super::Certificates;
use crate::error::RequestError;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// Maximum number of hosts with requests to the authority in progress.
const MAX_TASKS: usize = 8;

/// Time for all replicas to apply a committed challenge.
const PROPAGATION: Duration = Duration::from_secs(1);

/// The pause between the steps of an order grows by this time. An attempt thus ends after two minutes.
const STEP_PAUSE: Duration = Duration::from_millis(250);
const MAX_STEPS: u32 = 32;

/// Limits of the time between two requests for a renewal window.
const MIN_CHECK_INTERVAL: Duration = Duration::from_secs(5);
const MAX_CHECK_INTERVAL: Duration = Duration::from_hours(6);

/// Maximum number of stored characters of an error.
const MAX_ERROR_LENGTH: usize = 1000;

/// The locks of the leader's tasks.
pub(super) struct Tasks {
    /// Time of the next request for each host's renewal window. The task of a host holds its lock.
    checks: DashMap<String, Arc<Mutex<Timestamp>>>,
    slots: Semaphore,
    /// Held while the account is opened, so that only one task creates it.
    account: Mutex<()>,
}

impl Default for Tasks {
    fn default() -> Self {
        Self { checks: DashMap::new(), slots: Semaphore::new(MAX_TASKS), account: Mutex::new(()) }
    }
}

/// The reason why an attempt has ended without a certificate.
#[derive(Debug, thiserror::Error)]
enum OrderError {
    /// The order is lost. After the other errors, the next attempt continues it.
    #[error("{0}")]
    Invalid(String),
    #[error(transparent)]
    Authority(#[from] AcmeError),
    #[error(transparent)]
    Cluster(#[from] RequestError),
    #[error(transparent)]
    Task(#[from] TaskError),
}

/// Runs one round: it starts a task for each host whose order or check is due. The tasks end with the leadership.
pub(crate) async fn run_background_jobs(node: Arc<LocalNode>) {
    let Some(certificates) = Certificates::of(&node) else { return };
    let shard = node.shards.of(TenantNumber::CLUSTER);
    let now = node.clock.now();
    if !shard.is_leader() || node.may_deliver() != Ok(true) {
        return;
    }
    let mut tasks = Vec::new();
    for HostCertificate { host, due, .. } in certificates.list().unwrap_or_default() {
        let lock = node.certificates.tasks.checks.entry(host.clone()).or_default().value().clone();
        let Ok(mut next_check) = lock.try_lock_owned() else { continue };
        if due.min(*next_check) <= now {
            tasks.push(async move {
                match certificates.maintain(&host).await {
                    Ok(interval) => *next_check = now.after(interval),
                    Err(error) => {
                        tracing::info!(host, %error, "the work on a certificate is interrupted")
                    }
                }
            });
        }
    }
    let mut leadership = shard.leadership();
    tokio::select! {
        _ = futures::future::join_all(tasks) => {}
        () = async { drop(leadership.wait_for(|now| !now.leads || now.stopped).await) } => {}
    }
}

impl Certificates<'_> {
    /// Obtains a certificate that is due, and plans its renewal. Returns the time until the next check.
    async fn maintain(self, host: &str) -> Result<Duration, RequestError> {
        let _slot = self.node.certificates.tasks.slots.acquire().await;
        self.node.shards.of(TenantNumber::CLUSTER).read().await?;
        let mut record = self.follow(|view| self.record(view, host))?;
        while record.due <= self.node.clock.now() {
            record.due = self.node.clock.now();
            // A panic delays the next order as any failure does: authorities limit their number.
            let order = task::catch_panic("certificate order", self.obtain(&mut record)).await;
            match order.map_err(OrderError::from).flatten() {
                Ok(issued) => {
                    tracing::info!(host, expires = %issued.expires, "a certificate was issued");
                    let due = issued.renewal_time(None);
                    let issued = Some(issued);
                    record = HostCertificate {
                        issued,
                        due,
                        order: None,
                        failures: 0,
                        error: None,
                        ..record
                    };
                }
                Err(OrderError::Cluster(error)) => return Err(error),
                Err(error) => {
                    if matches!(error, OrderError::Invalid(_)) {
                        record.order = None;
                        record.uses_http = !record.uses_http;
                    }
                    let error: String = error.to_string().chars().take(MAX_ERROR_LENGTH).collect();
                    tracing::warn!(host, error, "the order of a certificate has failed");
                    record.fail(error, self.node.clock.now());
                }
            }
            self.save(&mut record).await?;
        }
        self.plan_renewal(record).await
    }

    /// Moves the renewal into the authority's window, which is in the past for a revoked certificate.
    ///
    /// Invariant: it also saves an unchanged record. A node stores its commit position with the next entry, and
    /// needs that position to serve a new certificate after a restart without a quorum.
    async fn plan_renewal(self, mut record: HostCertificate) -> Result<Duration, RequestError> {
        let issued = record.issued.as_ref().filter(|_| record.failures == 0);
        let Some(issued) = issued else { return Ok(MAX_CHECK_INTERVAL) };
        let mut interval = (issued.lifetime() / 10).min(MAX_CHECK_INTERVAL);
        if let Ok(account) = self.account().await
            && let Some((window, holds)) = account.renewal_window(&issued.chain).await
        {
            record.due = issued.renewal_time(Some(window));
            interval = interval.min(holds);
        }
        self.save(&mut record).await?;
        Ok(interval.max(MIN_CHECK_INTERVAL))
    }

    /// Continues the open order of a host, or places one.
    async fn obtain(self, record: &mut HostCertificate) -> Result<IssuedCertificate, OrderError> {
        tracing::debug!(host = record.host, "ordering a certificate");
        let account = self.account().await?;
        let mut order = match record.order.clone().filter(|order| order.account == account.url()) {
            Some(order) => order,
            None => self.place_order(&account, record).await?,
        };
        let key = self.decrypt(&record.host, &order.key)?;
        for number in 0..MAX_STEPS {
            let step = OrderStep {
                url: &order.url,
                host: &record.host,
                key: &key,
                uses_http: record.uses_http,
                published: order.key_authorization.as_deref(),
            };
            let progress = account.advance(step).await?;
            match progress {
                Progress::Challenge(response) => {
                    order.key_authorization = Some(response);
                    record.order = Some(order.clone());
                    self.save(record).await?;
                    sleep(PROPAGATION).await;
                }
                Progress::Waiting => sleep(STEP_PAUSE * number).await,
                Progress::Invalid(reason) => return Err(OrderError::Invalid(reason)),
                Progress::Issued(chain) => {
                    let received = self.node.clock.now();
                    let loaded =
                        x509::load(&chain, &key).filter(|one| x509::covers(one, &record.host));
                    let validity = loaded.and_then(|certificate| x509::validity(&certificate));
                    let Some((starts, expires)) = validity.filter(|(_, end)| *end > received)
                    else {
                        return Err(OrderError::Invalid(
                            "the issued certificate is unusable".into(),
                        ));
                    };
                    let key = order.key;
                    let position = u16::from_le_bytes(self.node.clock.random());
                    return Ok(IssuedCertificate {
                        chain,
                        key,
                        received,
                        starts,
                        expires,
                        position,
                        authority: self.options.authority.directory.to_string(),
                    });
                }
            }
        }
        Err(AcmeError::Timeout(None).into())
    }

    async fn place_order(
        self,
        account: &Account,
        record: &mut HostCertificate,
    ) -> Result<OpenOrder, OrderError> {
        // A leader that cannot write would otherwise leave an order behind in each round.
        self.save(record).await?;
        let key = x509::generate_key().map_err(|_| AcmeError::Crypto)?;
        let replaced = record.issued.as_ref().map(|issued| issued.chain.as_str());
        let order = OpenOrder {
            account: account.url().to_owned(),
            key: self.encrypt(&record.host, &key)?,
            url: account.order(&record.host, replaced).await?,
            key_authorization: None,
        };
        record.order = Some(order.clone());
        self.save(record).await?;
        Ok(order)
    }

    /// Opens the stored account, or creates one.
    async fn account(self) -> Result<Account, OrderError> {
        let _opening = self.node.certificates.tasks.account.lock().await;
        let authority = &self.options.authority;
        let directory = authority.directory.as_str();
        if let Some(AcmeAccount(stored)) = self.follow(|view| view.get::<AcmeAccount>(directory))?
            && let Some(account) = authority.open(&self.decrypt(directory, &stored)?).await?
        {
            return Ok(account);
        }
        let (account, credentials) = authority.register().await?;
        let stored = AcmeAccount(self.encrypt(directory, &credentials)?);
        let save = SaveAcmeAccount { directory: directory.to_owned(), account: stored };
        self.node.propose_to(TenantNumber::CLUSTER, &Context::system(), &save).await?;
        Ok(account)
    }

    async fn save(self, record: &mut HostCertificate) -> Result<(), RequestError> {
        record.revision += 1;
        let save = SaveCertificate(record.clone());
        self.node.propose_to(TenantNumber::CLUSTER, &Context::system(), &save).await
    }
}
