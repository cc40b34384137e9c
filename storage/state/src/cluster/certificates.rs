//! Automatic certificates, with their orders and accounts, in the records of the cluster.
//!
//! Invariant: `SaveCertificate` rejects a change that is based on an earlier revision. Otherwise the old and
//! the new leader could each run an order for the same host, and overwrite each other's progress.

use std::time::Duration;

use janua_base::encryption::Encrypted;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::record::{Bound, Record};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<SaveAcmeAccount>(),
        CommandType::of::<SaveCertificate>(),
        CommandType::of::<RenewCertificate>(),
    ],
    records: &[RecordType::of::<AcmeAccount>(), RecordType::of::<HostCertificate>()],
    events: &[RENEWAL_REQUESTED],
    ..Capability::EMPTY
};

const RENEWAL_REQUESTED: EventType =
    EventType::new("cluster.certificate_requested", "Renewal of a certificate requested")
        .about("host")
        .with(&[DetailType::text("host", "Host of the certificate", "id.example.com")]);

/// The encrypted credentials of the account at an authority, by the URL of its directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcmeAccount(pub Encrypted);

impl Record for AcmeAccount {
    const KIND: u16 = 164;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;
}

/// The certificate of a host, and the state of its renewal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostCertificate {
    pub host: String,
    pub revision: u64,
    pub issued: Option<IssuedCertificate>,
    pub order: Option<OpenOrder>,
    /// Time from which the leader places or continues an order.
    pub due: Timestamp,
    /// True for the challenge HTTP-01, false for TLS-ALPN-01.
    pub uses_http: bool,
    /// Number of consecutive failures.
    pub failures: u32,
    /// Reason of the last failure since the certificate was issued.
    pub error: Option<String>,
}

impl Record for HostCertificate {
    const KIND: u16 = 165;
    const LASTING: bool = true;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;

    /// Only the record of a former host reaches this time. A host that returns earlier needs no new order.
    fn expires(&self) -> Option<Timestamp> {
        Some(self.valid_until().unwrap_or_default().max(self.due).after(Duration::from_hours(24)))
    }
}

/// A certificate from the authority.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuedCertificate {
    /// The chain, as PEM.
    pub chain: String,
    pub key: Encrypted,
    pub received: Timestamp,
    pub starts: Timestamp,
    pub expires: Timestamp,
    /// Random position of the renewal in the authority's window, in 65,536ths.
    pub position: u16,
    /// URL of the authority's directory.
    pub authority: String,
}

/// An unfinished order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenOrder {
    /// URL of the account that has placed it.
    pub account: String,
    pub url: String,
    /// Private key of the future certificate.
    pub key: Encrypted,
    /// The response to its challenge (RFC 8555, section 8.1).
    pub key_authorization: Option<String>,
}

impl HostCertificate {
    /// End of the validity of the issued certificate.
    pub fn valid_until(&self) -> Option<Timestamp> {
        self.issued.as_ref().map(|issued| issued.expires)
    }

    /// True if the certificate names another authority than this one.
    pub fn has_other_authority(&self, directory: &str) -> bool {
        self.issued.as_ref().is_some_and(|issued| issued.authority != directory)
    }

    /// True if the certificate has expired, or the immediate second attempt has failed too.
    pub fn has_failed(&self, now: Timestamp) -> bool {
        self.failures > 1 || self.valid_until().is_some_and(|end| end < now)
    }

    /// Records a failure. The next attempt follows at once, then after a minute, doubling up to an hour.
    pub fn fail(&mut self, error: String, now: Timestamp) {
        let minutes = (2_u64.saturating_pow(self.failures) / 2).min(60);
        self.due = now.after(Duration::from_mins(minutes));
        self.failures += 1;
        self.error = Some(error);
    }
}

impl IssuedCertificate {
    /// The length of its validity.
    pub fn lifetime(&self) -> Duration {
        self.expires.since(self.starts)
    }

    /// Returns the start of the renewal: within the authority's window, and at the latest after two thirds of the lifetime.
    pub fn renewal_time(&self, window: Option<(Timestamp, Timestamp)>) -> Timestamp {
        let latest = self.starts.after(self.lifetime() * 2 / 3);
        let (start, end) = window.unwrap_or((latest, latest));
        let chosen = start.after(end.since(start) * u32::from(self.position) / 65_536);
        // A backdated certificate or window must not cause orders without a pause.
        let pause = (self.expires.since(self.received) / 10).min(Duration::from_mins(1));
        chosen.min(latest).max(self.received.after(pause))
    }
}

/// Stores a new account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveAcmeAccount {
    pub directory: String,
    pub account: AcmeAccount,
}

impl Command for SaveAcmeAccount {
    const NAME: &'static str = "certificates.save_account";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.put::<AcmeAccount>(self.directory.as_str(), &self.account)?;
        Ok(())
    }
}

/// Stores the next revision of a host's record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveCertificate(pub HostCertificate);

impl Command for SaveCertificate {
    const NAME: &'static str = "certificates.save";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let host = self.0.host.as_str();
        let stored = context.get::<HostCertificate>(host)?.unwrap_or_default();
        if self.0.revision != stored.revision + 1 {
            return Err(Rejection::Stale.into());
        }
        context.put::<HostCertificate>(host, &self.0)?;
        Ok(())
    }
}

/// Makes a new order due, unless one is already due or in progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RenewCertificate {
    pub host: String,
}

impl Command for RenewCertificate {
    const NAME: &'static str = "certificates.renew";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let host = self.host.as_str();
        let due = context.now;
        if let Some(stored) = context.get::<HostCertificate>(host)?.filter(|one| one.due > due) {
            let revision = stored.revision + 1;
            let renewed = HostCertificate { revision, due, order: None, failures: 0, ..stored };
            context.put::<HostCertificate>(host, &renewed)?;
        }
        context.record(PendingEvent::new(RENEWAL_REQUESTED, None).with("host", host));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use janua_base::encryption::Key;

    use super::*;

    fn minute(number: u64) -> Timestamp {
        Timestamp::from_unix_ms(number * 60_000)
    }

    #[test]
    fn the_delay_after_failures_doubles_up_to_an_hour() {
        let mut certificate = HostCertificate::default();
        for delay in [0, 1, 2, 4, 8, 16, 32].into_iter().chain([60; 100]) {
            certificate.fail("no answer".into(), minute(0));
            assert_eq!(certificate.due, minute(delay));
        }
    }

    fn issued_by(authority: &str) -> IssuedCertificate {
        IssuedCertificate {
            chain: String::new(),
            key: Key::new([1; 32]).encrypt([2; 12], b"", b"").unwrap(),
            received: minute(0),
            starts: minute(0),
            expires: minute(90),
            position: 16_384,
            authority: authority.into(),
        }
    }

    #[test]
    fn a_certificate_shows_a_change_of_the_authority() {
        for (named, is_other) in [("own", false), ("other", true)] {
            let record = HostCertificate { issued: Some(issued_by(named)), ..Default::default() };
            assert_eq!(record.has_other_authority("own"), is_other);
        }
    }

    #[test]
    fn a_renewal_begins_in_the_window_and_within_two_thirds_of_the_lifetime() {
        let issued = issued_by("own");
        assert_eq!(issued.renewal_time(None), minute(60));
        for (start, end, expected) in [(20, 40, 25), (70, 80, 60), (0, 0, 1)] {
            assert_eq!(issued.renewal_time(Some((minute(start), minute(end)))), minute(expected));
        }
    }
}
