//! Configuration of the actors of a node.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use janua_base::rate::Rate;
use janua_services::hashing::Cost;
use janua_services::outbound::OutboundSettings;
use janua_services::upstream::DeploymentProvider;

use crate::admission::AdmissionOptions;
use crate::cluster::backup::Schedule;
use crate::cluster::certificates::AcmeOptions;
use crate::extension::ExtensionFactory;
use crate::mail::{self, MailLimits};
use crate::settings::Settings;

/// Configuration of the actors.
pub struct Options {
    /// Default settings of tenants.
    pub defaults: Settings,
    /// Cost of password hashes.
    pub cost: Cost,
    /// `iss` of access tokens.
    pub issuer: String,
    /// Mail delivery.
    pub mail: mail::Options,
    /// Limits for the mails that one address receives.
    pub mail_limits: MailLimits,
    /// Identity providers by name.
    pub providers: BTreeMap<String, DeploymentProvider>,
    /// Maximum number of active sessions of a user.
    pub sessions_per_user: u32,
    /// Maximum number of open event streams at one node.
    pub streams: u32,
    /// Maximum number of open event streams of a session at one node.
    pub streams_per_session: u32,
    /// Limits for the commands that wait for the log, and for those in flight.
    pub admission: AdmissionOptions,
    /// Maximum number of session actors without watchers.
    pub session_actors: u32,
    /// Maximum number of session actors with watchers.
    pub watched_sessions: u32,
    /// Maximum size of the cache of verified access tokens.
    pub token_cache_bytes: usize,
    /// Age at which a signing key is replaced by a new one.
    pub signing_key_ttl: Duration,
    /// Maximum age of a login that permits changes of login methods without a password.
    pub fresh_for: Duration,
    /// Maximum duration of a request.
    pub request_timeout: Duration,
    /// Base URL of the breached password service, without a trailing slash.
    pub breaches: String,
    /// The addresses that the URLs of tenants may reach, and the proxy.
    pub outbound: OutboundSettings,
    /// Limit for the codes that one phone number receives.
    pub phone_rate: Rate,
    /// Budget of the changes of one user, from which the other budgets follow.
    pub account_changes: Rate,
    /// Quota of a new tenant, in bytes.
    pub default_storage_quota: Option<u64>,
    /// Time from the deletion of a tenant to its erasure.
    pub keep_deleted: Duration,
    /// The actors of extensions, with their own configuration.
    pub extensions: Vec<ExtensionFactory>,
    /// Path of a geolocation database in MaxMind's format.
    pub geoip: Option<PathBuf>,
    /// Name server for the verification of domains; `None` for those of the system.
    pub dns: Option<SocketAddr>,
    /// Scheduled backups, if they are configured.
    pub backups: Option<Schedule>,
    /// Automatic certificates, if they are enabled.
    pub acme: Option<AcmeOptions>,
    /// True for a command that opens a data directory. It runs no background job, and therefore sends nothing.
    pub is_offline: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            defaults: Settings::default(),
            cost: Cost::default(),
            issuer: "http://localhost:3000".into(),
            mail: mail::Options::default(),
            mail_limits: MailLimits::default(),
            providers: BTreeMap::new(),
            sessions_per_user: 200,
            streams: 9_000,
            streams_per_session: 10,
            admission: AdmissionOptions::default(),
            session_actors: 10_000,
            watched_sessions: 100_000,
            token_cache_bytes: 8 * 1024 * 1024,
            signing_key_ttl: Duration::from_secs(90 * 24 * 3600),
            fresh_for: Duration::from_secs(600),
            request_timeout: Duration::from_secs(15),
            breaches: "https://api.pwnedpasswords.com/range".into(),
            outbound: OutboundSettings::default(),
            phone_rate: Rate::new(5, Duration::from_secs(3600)),
            default_storage_quota: None,
            keep_deleted: Duration::from_secs(7 * 24 * 3600),
            account_changes: Rate::new(2000, Duration::from_secs(24 * 3600)),
            extensions: Vec::new(),
            geoip: None,
            dns: None,
            backups: None,
            acme: None,
            is_offline: false,
        }
    }
}
