//! Rate limits. Each limit allows a burst and refills at a constant rate. The declaration of an
//! endpoint selects its limit.

pub mod callbacks;
pub mod counted;
pub mod key;
mod limit;
pub(crate) mod redirects;
mod refused_logins;
pub(crate) mod remote;
pub mod visitors;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use dashmap::DashMap;
pub use janua_base::rate;
use janua_base::rate::Counter;
use janua_base::timestamp::Timestamp;
use janua_services::clock::SharedClock;
use janua_services::counters::Counters;
use janua_state::frame::level::Level;
use janua_state::frame::limits::Exhausted;
use serde::{Deserialize, Serialize};

pub use self::limit::Limit;
use self::refused_logins::RefusedLogins;
pub use self::refused_logins::RefusedNetwork;
use crate::error::{Code, Error};
pub use crate::response::response_headers::RateLimitStatus;
use crate::settings::Rates;

use callbacks::CallbackQueue;
use key::{Key, Network};
use rate::Rate;

/// Rate of the log's warnings about one secret key that has exhausted its limit.
const WARNINGS: Meter = Meter { bucket: "warnings", rate: Rate::new(1, Duration::from_secs(600)) };

/// Rate of a development server's warnings about one secret key that would have exhausted its limit in production.
const ADVICE: Meter =
    Meter { bucket: "advice", rate: Rate::new(1, Duration::from_secs(24 * 3600)) };

/// Subject of the rate limits: the client that a request is counted for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RateLimitSubject {
    /// Number of the tenant. Tenants share no limits.
    pub tenant: u32,
    /// Network of the client's address.
    pub network: Network,
    /// Owner of the `api` limit.
    pub api: Key,
    /// Rate of the API key, if it has its own.
    pub api_rate: Option<Rate>,
    /// Owner of a second limit, for all sessions of a user.
    pub user: Option<Key>,
    /// True for a [simple request of a foreign page](crate::browser::same_origin::is_foreign_simple_request).
    pub is_foreign: bool,
}

impl RateLimitSubject {
    /// Creates the subject for a client without a credential.
    pub fn anonymous(tenant: u32, network: Network) -> Self {
        let api = Key::Network(tenant, network);
        Self { tenant, network, api, api_rate: None, user: None, is_foreign: false }
    }
}

/// A rate limit that a capability declares for the clients of its protocol.
#[derive(Debug, PartialEq, Eq)]
pub struct Bucket {
    /// Name in the response headers and in [`Rates::clients`].
    pub name: &'static str,
    /// Rate that applies unless the settings contain another one.
    pub default_rate: Rate,
}

/// A bucket with the rate that applies to a caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Meter {
    /// Name of the limit in the response headers.
    bucket: &'static str,
    rate: Rate,
}

/// All rate limits of this node.
pub struct Limits {
    clock: SharedClock,
    rates: Rates,
    /// On a development server, the rates that would apply in production.
    production_rates: Option<Rates>,
    bucket_names: Vec<&'static str>,
    /// The limits of the endpoints, by name.
    declared: BTreeMap<&'static str, Limit>,
    /// A key has a counter in each bucket, and a new one after a change of its rate.
    counters: Counters<(Meter, Key)>,
    callback_queues: DashMap<Key, Arc<CallbackQueue>>,
    refused_logins: RefusedLogins,
}

impl Limits {
    /// Creates the limits with these rates, for the limits that the endpoints declare.
    pub fn new(rates: &Rates, declared: impl Iterator<Item = Limit>, clock: SharedClock) -> Self {
        let declared: BTreeMap<_, _> = declared.map(|limit| (limit.name(), limit)).collect();
        let of_clients = declared.values().filter_map(|limit| match limit {
            Limit::Clients(bucket) | Limit::ClientRevocation(bucket) => Some(bucket.name),
            _ => None,
        });
        let bucket_names = ["auth", "sso", "api"].into_iter().chain(of_clients).collect();
        Self {
            clock,
            rates: rates.clone(),
            production_rates: None,
            bucket_names,
            declared,
            counters: Counters::new("rate_limits"),
            callback_queues: DashMap::new(),
            refused_logins: RefusedLogins::default(),
        }
    }

    /// Also counts secret keys against the rates of production, and logs a warning for one that exceeds them.
    pub fn with_production_rates(self, production_rates: Option<Rates>) -> Self {
        Self { production_rates, ..self }
    }

    /// Returns the names of the buckets in which the pipeline counts requests.
    pub(crate) fn bucket_names(&self) -> &[&'static str] {
        &self.bucket_names
    }

    /// Counts a request. Returns the limit for the response headers, and an error if the limit is
    /// exhausted.
    pub fn take(
        &self,
        limit: Limit,
        subject: &RateLimitSubject,
    ) -> (Option<RateLimitStatus>, Result<(), Error>) {
        let api = Meter { bucket: "api", rate: self.rates.api };
        match (limit, subject.api) {
            (Limit::Free, _) => (self.peek(subject), Ok(())),
            (Limit::Authentication, _) => {
                let rate = self.rates.authentication;
                self.take_authentication(Meter { bucket: "auth", rate }, subject)
            }
            (Limit::SingleSignOn, _) => {
                let rate = self.rates.authentication.times(self.rates.sso_factor);
                self.take_authentication(Meter { bucket: "sso", rate }, subject)
            }
            (
                Limit::Clients(bucket) | Limit::ClientRevocation(bucket),
                Key::Client(_) | Key::ClientAt(..) | Key::SecretKey(_),
            ) => {
                let rate = self.rates.clients.get(bucket.name).unwrap_or(&bucket.default_rate);
                self.take_api(Meter { bucket: bucket.name, rate: *rate }, subject)
            }
            _ => self.take_api(api, subject),
        }
    }

    /// Counts an expensive action of a handler, in addition to its request.
    pub fn take_action(&self, bucket: &Bucket, key: Key) -> Result<(), Error> {
        self.charge(Meter { bucket: bucket.name, rate: bucket.default_rate }, key).1
    }

    /// Counts all items of a request, or none. Returns the state of the limit, unless that is off.
    pub fn take_many(
        &self,
        bucket: &Bucket,
        key: Key,
        count: u32,
    ) -> Result<Option<Level<&'static str>>, Error> {
        let rate = *self.rates.clients.get(bucket.name).unwrap_or(&bucket.default_rate);
        if rate.count() == 0 {
            return Ok(None);
        }
        let now = self.clock.now();
        let meter = Meter { bucket: bucket.name, rate };
        let (taken, counter) = self.counters.update((meter, key), |counter| {
            let taken = counter.require(rate, now, count);
            if taken.is_ok() {
                counter.add(rate, now, count.into());
            }
            (taken, *counter)
        });
        let remaining = counter.remaining(rate, now);
        let level = Level {
            bucket: bucket.name,
            limit: rate.count(),
            remaining,
            full_at: counter.full_at(),
        };
        taken.map(|()| Some(level)).map_err(|retry_after| Exhausted { retry_after, level }.into())
    }

    /// Counts a request against the caller's own rate, or else against the usual one.
    fn take_api(
        &self,
        usual: Meter,
        subject: &RateLimitSubject,
    ) -> (Option<RateLimitStatus>, Result<(), Error>) {
        if let Some(rate) = subject.api_rate {
            let (status, taken) = self.charge(Meter { bucket: "api", rate }, subject.api);
            return (
                status.map(|status| RateLimitStatus { bucket: usual.bucket, ..status }),
                taken,
            );
        }
        if usual.rate.count() == 0 {
            self.warn_of_production(usual.bucket, subject.api);
        }
        let counted = self.charge(usual, subject.api);
        // Further logins bring a user no further allowance.
        let all_sessions = Meter { rate: self.rates.api.times(self.rates.api_per_user), ..usual };
        let of_user =
            subject.user.filter(|_| counted.1.is_ok()).map(|user| self.charge(all_sessions, user));
        of_user.filter(|(_, taken)| taken.is_err()).unwrap_or(counted)
    }

    /// Counts a secret key's request as production would. A developer otherwise learns of the limit from customers.
    fn warn_of_production(&self, bucket: &'static str, key: Key) {
        let (Some(rates), Key::SecretKey(id)) = (&self.production_rates, key) else { return };
        let rate = *rates.clients.get(bucket).unwrap_or(&rates.api);
        let now = self.clock.now();
        let take = |meter: Meter| self.counters.update((meter, key), |it| it.take(meter.rate, now));
        if rate.count() > 0 && take(Meter { bucket, rate }).is_err() && take(ADVICE).is_ok() {
            tracing::warn!(
                api_key = %id,
                "in production, this secret key would now receive 429, because it has exceeded {rate}. \
                 Raise its rateLimit with PATCH /api-keys/{id}, or limits.{bucket} for all keys"
            );
        }
    }

    /// Counts a request with a credential check. A request that the tenant's limit rejects costs
    /// little, so it does not count against the limit over all tenants.
    fn take_authentication(
        &self,
        meter: Meter,
        subject: &RateLimitSubject,
    ) -> (Option<RateLimitStatus>, Result<(), Error>) {
        if let Key::Token(_) = subject.api {
            return self.charge(meter, subject.api);
        }
        let RateLimitSubject { tenant, network, is_foreign, .. } = *subject;
        let of_tenant =
            self.charge(meter, Key::Attempts { tenant: Some(tenant), network, is_foreign });
        if of_tenant.1.is_err() {
            if !is_foreign {
                self.refused_logins.add(tenant, network, self.clock.now());
            }
            return of_tenant;
        }
        // The number of tenants must not multiply the password hashes and mails that one client can cause.
        let meter = Meter { rate: meter.rate.times(self.rates.tenants_per_address), ..meter };
        let over_all = self.charge(meter, Key::Attempts { tenant: None, network, is_foreign });
        if over_all.1.is_err() { over_all } else { of_tenant }
    }

    /// Returns the state of the `api` limit without counting a request.
    pub fn peek(&self, subject: &RateLimitSubject) -> Option<RateLimitStatus> {
        let meter = Meter { bucket: "api", rate: subject.api_rate.unwrap_or(self.rates.api) };
        (meter.rate.count() > 0)
            .then(|| meter.status(self.counters.get(&(meter, subject.api)), self.clock.now()))
    }

    /// Returns the networks whose logins this node has refused for a tenant within the last hour.
    pub fn refused_logins(&self, tenant: u32) -> Vec<RefusedNetwork> {
        // The leader of a tenant counts its requests.
        janua_actors::replica_reads::leave_to_leader();
        self.refused_logins.of(tenant)
    }

    /// Removes counters that are no longer needed. Call it about once a minute.
    pub fn tidy(&self) {
        self.counters.tidy(self.clock.now());
        self.refused_logins.tidy(self.clock.now());
        self.callback_queues.retain(|_, queue| Arc::strong_count(queue) > 1);
    }

    fn charge(&self, meter: Meter, key: Key) -> (Option<RateLimitStatus>, Result<(), Error>) {
        if meter.rate.count() == 0 {
            return (None, Ok(()));
        }
        let now = self.clock.now();
        let (taken, counter) =
            self.counters.update((meter, key), |counter| (counter.take(meter.rate, now), *counter));
        (
            Some(meter.status(counter, now)),
            taken.map_err(|wait| self.reject(meter.bucket, key, wait)),
        )
    }

    /// Creates the error for an exhausted limit. All users of a back end share the limit of its secret key, so the error
    /// and the log name the setting.
    fn reject(&self, bucket: &'static str, key: Key, wait: Duration) -> Error {
        let Key::SecretKey(id) = key else { return Error::rate_limited(wait) };
        let advice = format!(
            "All requests with this secret key share one limit. Raise its rateLimit with PATCH /api-keys/{id}."
        );
        if self
            .counters
            .update((WARNINGS, key), |counter| counter.take(WARNINGS.rate, self.clock.now()))
            .is_ok()
        {
            tracing::warn!(api_key = %id, bucket, "a secret key has exceeded its rate limit. {advice}");
        }
        let message = format!("Too many requests. Please try again later. {advice}");
        Error::new(Code::RateLimitExceeded, message).after(wait)
    }
}

impl Meter {
    fn status(self, counter: Counter, now: Timestamp) -> RateLimitStatus {
        let reset = counter.full_at().unreported_ms().max(now.unreported_ms()).div_ceil(1000);
        let limit = self.rate.count();
        let remaining = counter.remaining(self.rate, now);
        RateLimitStatus { bucket: self.bucket, limit, remaining, reset }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use janua_services::clock::Clock;

    use super::*;

    struct ManualClock(AtomicU64);

    impl Clock for ManualClock {
        fn now(&self) -> Timestamp {
            Timestamp::from_unix_ms(self.0.load(Ordering::Relaxed))
        }

        fn fill(&self, _: &mut [u8]) {}
    }

    const DEVICES: Limit = Limit::Clients(&Bucket { name: "devices", default_rate: Rate::OFF });

    fn subject(tenant: u32, last: u8) -> RateLimitSubject {
        RateLimitSubject::anonymous(tenant, Network::of([192, 0, 2, last].into()))
    }

    fn limits(authentication: &str, api: &str) -> (Limits, impl Fn(Duration)) {
        let clock = Arc::new(ManualClock(1_736_937_000_000.into()));
        let rates = Rates {
            authentication: authentication.parse().unwrap(),
            sso_factor: 120,
            tenants_per_address: 3,
            api_per_user: 5,
            api: api.parse().unwrap(),
            clients: [("devices", "3/min".parse().unwrap())].into(),
        };
        let limits = Limits::new(&rates, [DEVICES].into_iter(), clock.clone());
        (limits, move |by: Duration| {
            _ = clock.0.fetch_add(by.as_millis() as u64, Ordering::Relaxed)
        })
    }

    #[test]
    fn each_tenant_and_each_client_has_its_own_bucket() {
        let (limits, _) = limits("1/min", "5/min");
        assert!(limits.take(Limit::Authentication, &subject(1, 1)).1.is_ok());
        let (status, refused) = limits.take(Limit::Authentication, &subject(1, 1));
        assert_eq!(refused.unwrap_err().code(), Code::RateLimitExceeded);
        assert_eq!(status.map(|status| (status.bucket, status.remaining)), Some(("auth", 0)));
        assert!(limits.take(Limit::Authentication, &subject(1, 2)).1.is_ok());
        assert!(limits.take(Limit::Authentication, &subject(2, 1)).1.is_ok());
        assert!(limits.take(Limit::Api, &subject(1, 1)).1.is_ok());
    }

    #[test]
    fn the_limit_of_a_client_spans_all_tenants() {
        let (limits, _) = limits("2/min", "5/min");
        let takes = |tenant, client| limits.take(Limit::Authentication, &subject(tenant, client));
        for tenant in 1..=3 {
            for left in [1, 0] {
                let (status, taken) = takes(tenant, 1);
                assert!(taken.is_ok());
                assert_eq!(status.map(|status| (status.limit, status.remaining)), Some((2, left)));
            }
            assert!(takes(tenant, 1).1.is_err(), "refused by the tenant's own limit");
        }
        let (status, refused) = takes(4, 1);
        assert_eq!(refused.unwrap_err().code(), Code::RateLimitExceeded);
        assert_eq!(status.map(|status| (status.limit, status.remaining)), Some((6, 0)));
        assert!(takes(4, 2).1.is_ok());
    }

    #[test]
    fn reset_is_the_time_at_which_the_limit_is_full() {
        let (limits, advance) = limits("10/min", "5/min");
        let now = limits.clock.now().unix_seconds();
        let (status, _) = limits.take(Limit::Api, &subject(1, 1));
        assert_eq!(
            status,
            Some(RateLimitStatus { bucket: "api", limit: 5, remaining: 4, reset: now + 12 })
        );
        advance(Duration::from_millis(500));
        let (status, _) = limits.take(Limit::Api, &subject(1, 1));
        assert_eq!(status.map(|status| status.reset), Some(now + 24));
    }

    #[test]
    fn a_disabled_limit_has_no_headers_and_rejects_nothing() {
        let (limits, _) = limits("0", "0");
        for _ in 0..100 {
            let (status, taken) = limits.take(Limit::Authentication, &subject(1, 1));
            assert!(status.is_none() && taken.is_ok());
        }
        assert_eq!(limits.peek(&subject(1, 1)), None);
    }

    #[test]
    fn an_api_key_may_have_its_own_rate() {
        let (limits, _) = limits("10/min", "1/min");
        let own = RateLimitSubject { api_rate: Some("3/min".parse().unwrap()), ..subject(1, 1) };
        let unlimited = RateLimitSubject { api_rate: Some(Rate::OFF), ..subject(1, 2) };
        for left in [2, 1, 0] {
            let (status, taken) = limits.take(Limit::Api, &own);
            assert!(taken.is_ok());
            assert_eq!(status.map(|status| (status.limit, status.remaining)), Some((3, left)));
        }
        assert!(limits.take(Limit::Api, &own).1.is_err());
        assert!((0..50).all(|_| limits.take(Limit::Api, &unlimited).1.is_ok()));
    }

    #[test]
    fn the_clients_of_a_protocol_have_their_own_bucket() {
        let (limits, _) = limits("10/min", "1/min");
        for number in [1, 2] {
            let client = RateLimitSubject { api: Key::Client([number; 16]), ..subject(1, 1) };
            for left in [2, 1, 0] {
                let (status, taken) = limits.take(DEVICES, &client);
                assert!(taken.is_ok());
                let status = status.map(|status| (status.bucket, status.remaining));
                assert_eq!(status, Some(("devices", left)));
            }
            assert!(limits.take(DEVICES, &client).1.is_err());
        }
        let (status, _) = limits.take(DEVICES, &subject(1, 1));
        assert_eq!(status.map(|status| (status.bucket, status.remaining)), Some(("api", 0)));
    }
}
