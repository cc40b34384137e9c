//! The hosts of tenants, from this node's replica of shard 0.
//!
//! Invariant: a node relies on its replica for only [`LEASE`] after it has requested the commit position of
//! shard 0, and a change of a host waits that long before it returns. Otherwise a request right after the
//! change could reach a node that still routes by the old host.
//!
//! Decision: a node that reaches no leader of shard 0 continues with its replica, although it may be stale.
//! Otherwise an outage of shard 0 would also stop the tenants of all other shards.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use janua_base::dependencies::{self, Dependencies};
use janua_base::ids::TenantNumber;
use janua_state::cluster::hosts::{ClaimHost, ReleaseHosts, TenantHost};
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_state::identity::tenants::{Configure, PublicAddress, Tenant, TenantDomain, host_of};
use parking_lot::RwLock;
use tokio::time::{Instant, sleep, timeout};

use crate::error::RequestError;
use crate::request::context::Context;
use crate::routing::Leader;
use crate::runtime::LocalNode;

const LEASE: Duration = Duration::from_millis(500);

/// Maximum time that a request waits for the leader of shard 0.
const MAX_WAIT: Duration = Duration::from_secs(1);

/// Tenants by their hosts.
pub type HostTable = Arc<BTreeMap<String, Arc<TenantHost>>>;

/// The hosts in the memory of a node.
#[derive(Default)]
pub(crate) struct HostCache {
    table: RwLock<Option<(HostTable, Dependencies)>>,
    lease_end: RwLock<Option<Instant>>,
}

/// The hosts of all tenants.
#[derive(Clone, Copy)]
pub struct Hosts<'a> {
    node: &'a Arc<LocalNode>,
}

impl<'a> Hosts<'a> {
    /// Creates the handle.
    pub fn of(node: &'a Arc<LocalNode>) -> Self {
        Self { node }
    }

    /// Returns all hosts, without a quorum. While the replica cannot be read, they are the last known ones.
    pub fn all(self) -> HostTable {
        let cache = &self.node.hosts.table;
        if let Some((table, _)) = cache.read().as_ref().filter(|(_, read)| read.are_unchanged()) {
            return table.clone();
        }
        let (listed, read) = dependencies::record(self.node.clock.now(), || {
            let records = self.node.shards.of(TenantNumber::CLUSTER).follow().ok()?;
            View::new(&records, TenantNumber::CLUSTER).list::<TenantHost>(()).ok()
        });
        let mut cache = cache.write();
        if let Some(listed) = listed {
            let entries = listed.into_iter().map(|one| (one.host().to_owned(), Arc::new(one)));
            *cache = Some((Arc::new(entries.collect()), read));
        }
        cache.as_ref().map(|(table, _)| table.clone()).unwrap_or_default()
    }

    /// True if the cluster has never had a second tenant. False also while the replica cannot be read.
    pub fn has_had_single_tenant(self) -> bool {
        let Ok(records) = self.node.shards.of(TenantNumber::CLUSTER).follow() else { return false };
        View::new(&records, TenantNumber::CLUSTER).has_had_single_tenant().unwrap_or(false)
    }

    /// True if [`Self::all`] contains each change that has returned before this time.
    pub fn has_lease_at(self, time: Instant) -> bool {
        Some(time) < *self.node.hosts.lease_end.read()
            || (!self.has_peers() && self.node.shards.of(TenantNumber::CLUSTER).is_leader())
    }

    fn has_peers(self) -> bool {
        self.node.gateway.get().is_some_and(|gateway| gateway.has_peers())
    }

    /// Waits until the replica has reached the commit position.
    pub async fn renew_lease(self) {
        let node = self.node;
        let started = Instant::now();
        let shard = node.shards.of(TenantNumber::CLUSTER);
        let contacted = BTreeSet::new();
        let catch_up = async {
            while let Ok(leader) = node.find_leader(shard.id(), &contacted, None).await {
                let records = match leader {
                    Leader::Local => shard.read().await.ok(),
                    Leader::Remote { .. } => node.read_at_commit_position(shard).await,
                };
                if records.is_some() {
                    break;
                }
                sleep(MAX_WAIT / 20).await;
            }
        };
        let has_ended = timeout(node.extend_limit(MAX_WAIT), catch_up).await.is_ok();
        let start = if has_ended { started } else { Instant::now() };
        *node.hosts.lease_end.write() = Some(start + LEASE);
    }

    /// Returns the entry of another tenant for the same host, from the leader.
    pub async fn find_conflict(
        self,
        host: &TenantHost,
    ) -> Result<Option<TenantHost>, RequestError> {
        let known =
            self.node.get_anywhere::<TenantHost>(TenantNumber::CLUSTER, host.host()).await?;
        Ok(known.filter(|known| known.number != host.number))
    }

    /// Assigns a host to a tenant. Another tenant loses its former host; its present one is `IdentifierTaken`.
    pub async fn claim(self, host: TenantHost) -> Result<(), RequestError> {
        if let Some(former) = self.find_conflict(&host).await?.filter(|known| known.is_former) {
            self.remove_from_tenant(&former).await?;
        }
        self.node.propose_to(TenantNumber::CLUSTER, &Context::system(), &ClaimHost(host)).await
    }

    /// Removes a host from the records of its tenant.
    async fn remove_from_tenant(self, host: &TenantHost) -> Result<(), RequestError> {
        let node = self.node;
        let number = host.number;
        let Some(tenant) = node.get_anywhere::<Tenant>(number, ()).await? else { return Ok(()) };
        let Tenant { name, settings, revision, .. } = tenant;
        let mut removal = Configure { revision, name, settings, ..Configure::default() };
        if host.is_former {
            let mut domain =
                node.get_anywhere::<TenantDomain>(number, ()).await?.unwrap_or_default();
            domain.held_urls.retain(|url| host_of(url) != host.host());
            removal.held_urls = Some(domain.held_urls);
            removal.paths.push("formerHosts".into());
        } else {
            removal.address = Some(PublicAddress::default());
            removal.paths.push("publicUrl".into());
        }
        node.propose_to(number, &Context::system(), &removal).await
    }

    /// Ends a change of a tenant's host. When it returns, all nodes use the new one.
    pub async fn release(self, former: &ReleaseHosts) -> Result<(), RequestError> {
        self.node.propose_to(TenantNumber::CLUSTER, &Context::system(), former).await?;
        if self.has_peers() {
            sleep(LEASE).await;
        }
        Ok(())
    }

    /// Corrects the entries of restored or recovered tenants. A tenant loses its domain if another one has the host.
    pub async fn reindex(self, tenants: &[TenantNumber]) -> Result<(), RequestError> {
        self.renew_lease().await;
        let node = self.node;
        let mut claims = Vec::new();
        for &number in tenants {
            let Some(tenant) = node.get_anywhere::<Tenant>(number, ()).await? else { continue };
            let domain = node.get_anywhere::<TenantDomain>(number, ()).await?.unwrap_or_default();
            let url = domain.present.url;
            let held = domain.held_urls;
            let is_outdated = self.all().values().any(|known| {
                let is_stored = if known.is_former {
                    held.contains(&known.url)
                } else {
                    Some(&known.url) == url.as_ref()
                };
                known.number == number && (!is_stored || known.revision > tenant.revision)
            });
            if is_outdated {
                self.release(&ReleaseHosts::all(number)).await?;
            }
            let entry = |url: &str| TenantHost::new(&tenant, url, tenant.revision);
            claims.extend(url.as_deref().map(entry));
            claims.extend(held.iter().map(|url| TenantHost { is_former: true, ..entry(url) }));
        }
        claims.sort_by_key(|host| host.is_former);
        for host in claims {
            // Only the operator reassigns a former host.
            let claimed = match self.find_conflict(&host).await? {
                Some(_) => Err(Rejection::IdentifierTaken.into()),
                None => self.claim(host.clone()).await,
            };
            match claimed {
                Err(RequestError::Rejected(Rejection::IdentifierTaken, _)) => {
                    tracing::warn!(tenant = %host.id, "{} is removed: another tenant has its host", host.url);
                    self.remove_from_tenant(&host).await?;
                }
                // The tenant is being erased.
                Err(RequestError::Rejected(Rejection::NotFound, _)) => {}
                claimed => claimed?,
            }
        }
        Ok(())
    }
}
