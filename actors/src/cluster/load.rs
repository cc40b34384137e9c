//! Load of each tenant in the last minute. Each node counts the requests that it answers, and the writes that it proposes.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use dashmap::DashMap;
use futures::future::join_all;
use janua_base::codec;
use janua_base::ids::TenantNumber;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::gateway::Kind;
use crate::runtime::LocalNode;

/// Seconds from one sample to the next.
pub(crate) const SAMPLE_SECONDS: u32 = 5;
/// Seconds for which the counts are kept.
const WINDOW_SECONDS: u32 = 60;
/// Time in which another node has to report.
const REPORT_DEADLINE: Duration = Duration::from_secs(1);

/// Counts of a tenant in the last minute.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Load {
    pub requests: u64,
    pub writes: u64,
}

impl Load {
    /// Returns requests and writes per second, with two decimal places.
    pub fn rates(self) -> (f64, f64) {
        let rate = |count: u64| (count as f64 * 100.0 / f64::from(WINDOW_SECONDS)).round() / 100.0;
        (rate(self.requests), rate(self.writes))
    }

    fn plus(self, other: Self) -> Self {
        Self { requests: self.requests + other.requests, writes: self.writes + other.writes }
    }
}

/// The counts of one tenant on this node.
#[derive(Default)]
pub(crate) struct Meter {
    /// Requests since the last sample.
    pub requests: AtomicU64,
    writes: AtomicU64,
    samples: Mutex<VecDeque<Load>>,
}

impl Meter {
    fn total(&self) -> Load {
        let open = Load {
            requests: self.requests.load(Ordering::Relaxed),
            writes: self.writes.load(Ordering::Relaxed),
        };
        self.samples.lock().iter().copied().fold(open, Load::plus)
    }
}

/// The meters of a node.
#[derive(Default)]
pub(crate) struct Meters(DashMap<TenantNumber, Arc<Meter>>);

impl Meters {
    pub fn of(&self, tenant: TenantNumber) -> Arc<Meter> {
        self.0.entry(tenant).or_default().clone()
    }

    pub fn count_write(&self, tenant: TenantNumber) {
        self.0.entry(tenant).or_default().writes.fetch_add(1, Ordering::Relaxed);
    }

    /// Ends the present sample of each meter, and removes those that are no longer in use.
    pub fn sample(&self) {
        self.0.retain(|_, meter| {
            let take = |count: &AtomicU64| count.swap(0, Ordering::Relaxed);
            let mut samples = meter.samples.lock();
            samples
                .push_front(Load { requests: take(&meter.requests), writes: take(&meter.writes) });
            samples.truncate((WINDOW_SECONDS / SAMPLE_SECONDS) as usize);
            if samples.iter().all(|sample| sample.requests + sample.writes == 0) {
                samples.clear();
            }
            !samples.is_empty() || Arc::strong_count(meter) > 1
        });
    }

    /// Returns the tenants with any load.
    pub fn report(&self) -> Vec<(TenantNumber, Load)> {
        let all = self.0.iter().map(|meter| (*meter.key(), meter.total()));
        all.filter(|(_, load)| load.requests + load.writes > 0).collect()
    }
}

/// The load of the tenants in the whole cluster.
#[derive(Clone, Copy)]
pub struct Loads<'a> {
    node: &'a LocalNode,
}

impl<'a> Loads<'a> {
    /// Returns the handle for a node.
    pub fn of(node: &'a LocalNode) -> Self {
        Self { node }
    }

    /// Returns the number of requests that this node has answered in the last minute.
    pub fn own_requests(self) -> u64 {
        self.node.meters.report().iter().map(|(_, load)| load.requests).sum()
    }

    /// Returns the load of the tenants on all nodes that respond.
    pub async fn by_tenant(self) -> BTreeMap<TenantNumber, Load> {
        let peers =
            self.node.gateway.get().map(|gateway| gateway.responsive_peers()).unwrap_or_default();
        let calls: Vec<_> = peers.into_iter().map(|peer| self.request_report(peer)).collect();
        let mut all = BTreeMap::<_, Load>::new();
        for (tenant, load) in
            join_all(calls).await.into_iter().flatten().flatten().chain(self.node.meters.report())
        {
            let sum = all.entry(tenant).or_default();
            *sum = sum.plus(load);
        }
        all
    }

    async fn request_report(self, peer: u64) -> Option<Vec<(TenantNumber, Load)>> {
        let within = self.node.extend_limit(REPORT_DEADLINE);
        let reply =
            self.node.gateway.get()?.call(peer, Kind::Load, Bytes::new(), Bytes::new(), within);
        codec::decode(&reply.await.ok()?.bytes).ok()
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn a_count_lasts_for_a_minute() {
        let meters = Meters::default();
        (0..30).for_each(|_| meters.count_write(TenantNumber::DEFAULT));
        (0..WINDOW_SECONDS / SAMPLE_SECONDS).for_each(|_| meters.sample());
        assert_eq!(meters.report()[0].1.rates(), (0.0, 0.5));
        meters.sample();
        assert!(meters.0.is_empty());
    }

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [("report", Format::of_value::<Vec<(TenantNumber, Load)>>())];
        golden::check("golden/load.txt", &formats);
    }
}
