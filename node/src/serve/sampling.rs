//! Samples of the node's load, for the graphs of the console.
//!
//! Decision: a sample is the difference between two renderings of `/metrics`. Requests then pay for one set of
//! counters, and the console shows the same figures as Prometheus.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use janua_base::timestamp::Timestamp;
use janua_services::clock::SharedClock;
use janua_storage::membership::Membership;
use janua_storage::membership::status::{SAMPLE_INTERVAL, Sample};
use tokio::time::{Instant, MissedTickBehavior, interval_at};

use crate::builder::RenderMetrics;

/// Runs until it is aborted.
pub async fn run(membership: Arc<Membership>, render: RenderMetrics, clock: SharedClock) {
    let mut ticks = interval_at(Instant::now() + SAMPLE_INTERVAL, SAMPLE_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut before = Totals::default();
    loop {
        ticks.tick().await;
        let totals = Totals::parse(&render());
        membership.add_sample(totals.since(&before, clock.now()));
        before = totals;
    }
}

/// Counters since the start of the process, summed over all routes.
#[derive(Default)]
struct Totals {
    requests: u64,
    errors: u64,
    request_times: Histogram,
    log_syncs: Histogram,
}

/// Number of values up to each bound. `Duration::MAX` is the bound of all values.
#[derive(Default)]
struct Histogram(BTreeMap<Duration, u64>);

impl Totals {
    fn parse(text: &str) -> Self {
        let mut totals = Self::default();
        for line in text.lines() {
            let Some((series, count)) = line.rsplit_once(' ') else { continue };
            let (Some((name, labels)), Ok(count)) = (series.split_once('{'), count.parse::<u64>())
            else {
                continue;
            };
            match name {
                "janua_http_requests_total" => {
                    totals.requests += count;
                    if labels.contains("status=\"5") {
                        totals.errors += count;
                    }
                }
                "janua_http_request_seconds_bucket" => totals.request_times.add(labels, count),
                "janua_log_sync_seconds_bucket" => totals.log_syncs.add(labels, count),
                _ => {}
            }
        }
        totals
    }

    fn since(&self, before: &Self, at: Timestamp) -> Sample {
        Sample {
            at,
            requests: self.requests.saturating_sub(before.requests),
            errors: self.errors.saturating_sub(before.errors),
            p50: self.request_times.quantile_since(&before.request_times, 0.5),
            p99: self.request_times.quantile_since(&before.request_times, 0.99),
            log_sync_p99: self.log_syncs.quantile_since(&before.log_syncs, 0.99),
        }
    }
}

impl Histogram {
    fn add(&mut self, labels: &str, count: u64) {
        let bound =
            labels.rsplit_once("le=\"").and_then(|(_, rest)| rest.split('"').next()?.parse().ok());
        if let Some(seconds) = bound {
            *self
                .0
                .entry(Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX))
                .or_default() += count;
        }
    }

    /// Estimates a quantile of the new values, as `histogram_quantile` of Prometheus does.
    fn quantile_since(&self, before: &Self, quantile: f64) -> Duration {
        let new_up_to = |bound: &Duration| {
            let count = |histogram: &Self| histogram.0.get(bound).copied().unwrap_or_default();
            count(self).saturating_sub(count(before)) as f64
        };
        let rank = quantile * new_up_to(&Duration::MAX);
        if rank == 0.0 {
            return Duration::ZERO;
        }
        let mut lower = Duration::ZERO;
        let mut below = 0.0;
        for bound in self.0.keys().filter(|bound| **bound != Duration::MAX) {
            let count = new_up_to(bound);
            if count >= rank {
                return lower + (*bound - lower).mul_f64((rank - below) / (count - below));
            }
            (lower, below) = (*bound, count);
        }
        lower
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn totals(ok: u64, failed: u64, [fast, medium, all]: [u64; 3]) -> Totals {
        Totals::parse(&format!(
            "# TYPE janua_http_requests_total counter\n\
             janua_http_requests_total{{route=\"/users/{{id}}\",status=\"200\"}} {ok}\n\
             janua_http_requests_total{{route=\"/a\",status=\"503\"}} {failed}\n\
             janua_http_request_seconds_bucket{{route=\"/a\",le=\"0.01\"}} {fast}\n\
             janua_http_request_seconds_bucket{{route=\"/a\",le=\"0.1\"}} {medium}\n\
             janua_http_request_seconds_bucket{{route=\"/a\",le=\"+Inf\"}} {all}\n"
        ))
    }

    #[test]
    fn a_sample_covers_only_new_requests() {
        let before = totals(1000, 5, [1005, 1005, 1005]);
        let sample = totals(1098, 7, [1030, 1080, 1105]).since(&before, Timestamp::from_unix_ms(1));
        assert_eq!((sample.requests, sample.errors), (100, 2));
        assert_eq!((sample.p50.as_millis(), sample.p99.as_millis()), (55, 100));
        assert_eq!(sample.log_sync_p99, Duration::ZERO);
        assert_eq!(before.since(&before, Timestamp::from_unix_ms(2)).p99, Duration::ZERO);
    }
}
