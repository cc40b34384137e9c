//! Conversion of the configuration into the options of the other crates.

use std::collections::BTreeMap;
use std::sync::Arc;

use janua_actors::admission::AdmissionOptions;
use janua_actors::cluster::backup::Schedule;
use janua_actors::cluster::certificates::AcmeOptions;
use janua_actors::mail::{self, MailLimits};
use janua_actors::runtime::Options as Actors;
use janua_actors::settings::{Mail, Organizations, Settings, Tokens, Webauthn};
use janua_base::ids::TenantId;
use janua_base::secret::Secret;
use janua_base::version;
use janua_console_actors::ConsoleOptions;
use janua_engine::Options as Storage;
use janua_hooks_actors::Handlers;
use janua_http::settings::{Connections, Rates, Settings as Http, Sizes, Timeouts, TlsFiles};
use janua_openid_actors::ProviderOptions;
use janua_services::acme::{Authority, external_account};
use janua_services::backup_store::{
    BackupStore, Bucket as BucketClient, BucketCredentials, BucketSettings, WebIdentity,
};
use janua_services::hashing::Cost;
use janua_services::outbound::{Outbound, OutboundSettings, Proxy};
use janua_services::smtp::OauthClient;
use janua_services::upstream::{AppleKey, DeploymentProvider, TokenPolicy};
use janua_services::x509::FileCertificate;
use janua_state::cluster::FOUNDER;
use janua_state::frame::level::Bucket;
use janua_state::frame::limits::ActionLimit;
use janua_state::identity::organizations::InvitationLimits;
use janua_storage::membership::node_identity::NodeIdentity;
use janua_webhooks_actors::DeliveryOptions;

pub use super::wrapping::wrapping_keys;
use crate::ExtensionOptions;
use crate::config::files::authority;
use crate::config::{self, Config, Number, WebUrl};
use crate::error::{Error, failed};

/// Returns the storage options. Without a `node_identity`, the node founds a cluster.
pub fn storage_options(config: &Config, node_identity: Option<&NodeIdentity>) -> Storage {
    let joined = node_identity.filter(|identity| !identity.founded);
    Storage {
        node: node_identity.map_or(FOUNDER, |identity| identity.node),
        founds: node_identity.is_none(),
        supported: supported_version(config),
        agreed: node_identity.map_or(version::OLDEST, |identity| identity.agreed),
        // A joining node takes the number of shards from the cluster.
        shards: joined.map_or_else(|| saturate(config.cluster.shards), |identity| identity.shards),
        reserve_bytes: config.storage.reserve_bytes.0,
        holds_log: config.backup.continuous.is_some(),
        purge_within: Some(config.storage.purge_within.0),
        read_leases: config.cluster.read_leases,
        cache_bytes: config.storage.cache_bytes.0,
        snapshot_log_bytes: config.storage.snapshot_log_bytes.0,
        ..Storage::new(&config.node.data_dir)
    }
}

/// Returns the newest version of commands and records that the node supports.
pub fn supported_version(config: &Config) -> u16 {
    max_data_version(config).unwrap_or(version::NEWEST)
}

/// Returns the setting `cluster.max_data_version`.
pub fn max_data_version(config: &Config) -> Option<u16> {
    config.cluster.max_data_version.map(saturate)
}

/// Returns the initial number of replicas per shard.
pub fn replicas(config: &Config) -> usize {
    saturate(config.cluster.replicas)
}

/// Returns the options of the actors.
pub fn actor_options(config: &Config, hooks: Handlers) -> Result<Actors, Error> {
    let tokens = &config.tokens;
    let connections: u32 = saturate(config.http.max_connections);
    let defaults = Settings {
        organizations: Organizations {
            self_service: config.tenancy.organization_self_service.clone(),
            ..Organizations::default()
        },
        tokens: Tokens {
            access_ttl: tokens.access_ttl.0.as_secs(),
            session_ttl: tokens.session_ttl.0.as_secs(),
            idle_ttl: None,
            sliding_session: false,
            signing_algorithm: tokens.signing_algorithm,
            audience: String::new(),
            claims: Vec::new(),
        },
        webauthn: Webauthn {
            rp_id: config.relying_party_id(),
            rp_name: config.webauthn.rp_name.clone(),
            origins: config.passkey_origins(),
            ..Webauthn::default()
        },
        mail: Mail { from: config.sender(), ..Mail::default() },
        ..Settings::default()
    };
    Ok(Actors {
        defaults,
        cost: Cost {
            memory_kib: saturate(config.passwords.memory_kib),
            iterations: saturate(config.passwords.iterations),
            parallelism: saturate(config.passwords.parallelism),
        },
        breaches: config.passwords.breach_url.as_str().into(),
        issuer: config.http.public_url.as_str().into(),
        providers: providers(config)?,
        sessions_per_user: saturate(config.sessions.per_user),
        streams: connections - connections / 10,
        streams_per_session: saturate(config.sessions.streams),
        admission: AdmissionOptions {
            backlog: config.admission.backlog.0,
            queue_bytes: saturate(config.admission.queue_bytes),
        },
        session_actors: saturate(config.sessions.actors),
        watched_sessions: saturate(config.sessions.watched),
        token_cache_bytes: usize::try_from(config.storage.cache_bytes.0 / 8).unwrap_or(usize::MAX),
        fresh_for: config.sessions.fresh.0,
        request_timeout: config.http.request_timeout.0,
        outbound: outbound(config)?,
        phone_rate: config.limits.phone_verification,
        default_storage_quota: config.tenancy.default_storage_quota.map(|bytes| bytes.0),
        keep_deleted: config.tenancy.keep_deleted.0,
        account_changes: config.limits.account_changes,
        extensions: crate::actors(extension_options(config, hooks)),
        geoip: config.geoip.database.clone(),
        dns: config.dns.server,
        backups: backup_schedule(config)?,
        mail: mail(config)?,
        mail_limits: mail_limits(&config.limits),
        ..Actors::default()
    })
}

/// Returns the options of automatic certificates, if they are enabled.
pub(super) fn acme(config: &Config, file: FileCertificate) -> Result<Option<AcmeOptions>, Error> {
    let Config { acme, http, .. } = config;
    if !acme.enabled {
        return Ok(None);
    }
    let binding = acme.eab_key_id.as_ref().zip(acme.eab_key.as_ref());
    let authority = Authority {
        directory: acme.directory.as_str().parse::<url::Url>().map_err(failed)?,
        email: acme.email.clone(),
        external_account: binding.and_then(|(id, key)| external_account(id, key.expose())),
        trust: acme.ca_file.as_deref().map(authority).transpose().map_err(failed)?,
        outbound: Arc::new(Outbound::new(outbound(config)?).map_err(failed)?),
    };
    let urls =
        http.admin_url.iter().chain([&http.public_url]).map(|url| url.as_str().into()).collect();
    Ok(Some(AcmeOptions { authority, urls, file, prefers_http: http.redirect_listen.is_some() }))
}

fn backup_schedule(config: &Config) -> Result<Option<Schedule>, Error> {
    let interval = config.backup.interval.map(|interval| interval.0);
    let keep = saturate(config.backup.keep);
    let continuous = config.backup.continuous.map(|interval| interval.0);
    let schedule = backup_store(config)?.map(|store| Schedule::new(interval, keep, store));
    Ok(schedule.map(|schedule| schedule.with_increments(continuous)))
}

/// Returns the place of scheduled backups, if one is configured.
pub fn backup_store(config: &Config) -> Result<Option<BackupStore>, Error> {
    let backup = &config.backup;
    let Some(name) = &backup.bucket else {
        return Ok(backup.directory.clone().map(BackupStore::Directory));
    };
    let trust = backup.ca_file.as_deref().map(authority).transpose();
    let settings = BucketSettings {
        name: name.clone(),
        endpoint: backup.endpoint.as_ref().map(|url| url.as_str().into()),
        region: backup.region.clone(),
        prefix: backup.prefix.clone().unwrap_or_default(),
        credentials: bucket_credentials(backup),
        trust: trust.map_err(|problem| failed(format!("backup.ca_file: {problem}")))?,
        part_bytes: saturate(backup.part_bytes),
        timeout: backup.timeout.0,
    };
    let bucket = BucketClient::new(settings, outbound(config)?);
    let bucket = bucket.map_err(|error| failed(format!("backup.bucket: {error}")))?;
    Ok(Some(BackupStore::Bucket(Box::new(bucket))))
}

fn bucket_credentials(backup: &config::Backup) -> BucketCredentials {
    match backup.role_arn.clone().zip(backup.web_identity_token_file.clone()) {
        Some((role_arn, token_file)) => BucketCredentials::WebIdentity(WebIdentity {
            role_arn,
            token_file,
            session_name: backup.role_session_name.clone(),
            endpoint: backup.sts_endpoint.as_ref().map(|url| url.as_str().into()),
        }),
        None => BucketCredentials::AccessKey {
            id: backup.access_key_id.clone().unwrap_or_default(),
            secret: Secret::given(
                backup.secret_access_key.as_ref().map_or("", config::Secret::expose),
            ),
            session_token: secret(backup.session_token.as_ref()),
        },
    }
}

/// Returns the options of the console. Its passkeys belong to its own address, whatever those of tenants belong to.
fn console(config: &Config) -> ConsoleOptions {
    let url = config.admin_url().unwrap_or_else(|| config.http.public_url.clone());
    let rp_id = url.domain();
    ConsoleOptions {
        base_url: url.as_str().into(),
        webauthn: Webauthn {
            origins: vec![url.origin_at(&rp_id)],
            rp_id,
            rp_name: "Janua".into(),
            ..Webauthn::default()
        },
        session_ttl: config.console.session_ttl.0,
        idle_timeout: config.console.idle_timeout.0,
        fresh_for: config.console.fresh.0,
        rate: config.limits.console,
    }
}

/// Returns the settings of outgoing HTTP calls.
fn outbound(config: &Config) -> Result<OutboundSettings, Error> {
    let config::Outbound { proxy, no_proxy, .. } = &config.outbound;
    let proxy = proxy.as_ref().map(|url| Proxy::new(url.expose(), no_proxy));
    Ok(OutboundSettings {
        allows_private_addresses: config.outbound.allow_private_addresses,
        allowed_networks: config.outbound.allowed_networks.clone(),
        allows_local_providers: false,
        proxy: proxy.transpose().map_err(|error| failed(format!("outbound.proxy {error}")))?,
    })
}

fn extension_options(config: &Config, hooks: Handlers) -> ExtensionOptions {
    ExtensionOptions {
        console: console(config),
        hooks,
        ldap: janua_ldap_actors::Networks {
            allows_private_addresses: config.outbound.allow_private_addresses,
            allowed: config.outbound.ldap_networks.clone(),
        },
        webhooks: DeliveryOptions {
            rate: config.limits.webhook_delivery,
            retries: config.webhooks.retries.iter().map(|retry| retry.0).collect(),
            per_organization: saturate(config.webhooks.per_organization),
        },
        openid: ProviderOptions {
            unused_registrations: saturate(config.openid.unused_registrations),
            unused_registrations_per_address: saturate(
                config.openid.unused_registrations_per_address,
            ),
            grants_per_user: saturate(config.openid.grants_per_user),
            logout_retries: config.openid.logout_retries.iter().map(|retry| retry.0).collect(),
            admin_url: config.admin_url().map(|url| url.as_str().into()),
        },
    }
}

/// Returns the options for sending mail.
fn mail(config: &Config) -> Result<mail::Options, Error> {
    let config::Mail { smtp_url, smtp_ca, link_base_url, oauth, .. } = &config.mail;
    let authority = smtp_ca.as_ref().map(|path| {
        std::fs::read(path).map_err(|error| {
            failed(format!("mail.smtp_ca {} cannot be read: {error}", path.display()))
        })
    });
    let public_url = &config.http.public_url;
    let options = mail::Options {
        logs_links: smtp_url.is_none() && public_url.is_loopback(),
        is_outbox_read: public_url.is_loopback(),
        relay: None,
        authority: authority.transpose()?,
        ehlo_name: config.ehlo_name(),
        link_base_url: link_base_url.as_ref().unwrap_or(public_url).as_str().into(),
        default_tenant: default_tenant(config)?,
    };
    let Some(url) = smtp_url else { return Ok(options) };
    let relay = options.relay_at(url.expose());
    let mut relay =
        relay.map_err(|error| failed(format!("mail.smtp_url, mail.smtp_ca: {error}")))?;
    if let (Some(url), Some(client_secret)) =
        (&oauth.token_url, secret(oauth.client_secret.as_ref()))
    {
        let client = OauthClient {
            token_url: url.as_str().into(),
            client_id: oauth.client_id.clone().unwrap_or_default(),
            client_secret,
            scope: oauth.scope.clone(),
            username: oauth.username.clone().unwrap_or_default(),
        };
        relay = relay.with_oauth(client, outbound(config)?).map_err(failed)?;
    }
    Ok(mail::Options { relay: Some(relay), ..options })
}

/// Returns the tenant of requests without a tenant.
fn default_tenant(config: &Config) -> Result<Option<TenantId>, Error> {
    let id = config.tenancy.default_tenant.as_deref().map(str::parse).transpose();
    id.map_err(|_| failed("tenancy.default_tenant is not the id of a tenant"))
}

/// Returns the limits of mails.
fn mail_limits(limits: &config::Limits) -> MailLimits {
    MailLimits {
        password_reset: ActionLimit { bucket: Bucket::PasswordReset, rate: limits.password_reset },
        email_verification: ActionLimit {
            bucket: Bucket::EmailVerification,
            rate: limits.email_verification,
        },
        magic_link: ActionLimit { bucket: Bucket::MagicLink, rate: limits.magic_link },
        registration: ActionLimit { bucket: Bucket::Registration, rate: limits.email_verification },
        per_user: limits.user_messages,
        invitation: InvitationLimits {
            total: ActionLimit { bucket: Bucket::SentInvitations, rate: limits.invitations },
            per_recipient: ActionLimit {
                bucket: Bucket::Invitation,
                rate: limits.email_verification,
            },
        },
    }
}

/// Returns the configured identity providers.
fn providers(config: &Config) -> Result<BTreeMap<String, DeploymentProvider>, Error> {
    let text = |url: &WebUrl| url.as_str().to_owned();
    let configured = config.oauth.iter().map(|(name, provider)| {
        let trust = provider.ca_file.as_deref().map(authority).transpose();
        let configured = DeploymentProvider {
            client_id: provider.client_id.clone().unwrap_or_default(),
            client_secret: secret(provider.client_secret.as_ref()),
            apple_key: secret(provider.private_key.as_ref()).map(|private_key| AppleKey {
                team_id: provider.team_id.clone().unwrap_or_default(),
                key_id: provider.key_id.clone().unwrap_or_default(),
                private_key,
            }),
            issuer: provider.issuer.as_ref().map(text),
            base_url: provider.base_url.as_ref().map(text),
            redirect_uris: provider.redirect_uris.iter().map(text).collect(),
            policy: TokenPolicy {
                trusted_audiences: provider.trusted_audiences.clone(),
                trust_email: provider.trust_email.unwrap_or(false),
                require_nonce: provider.require_nonce.unwrap_or(true),
            },
            trust: trust.map_err(|problem| failed(format!("oauth.{name}.ca_file: {problem}")))?,
        };
        Ok((name.clone(), configured))
    });
    configured.collect()
}

/// Returns the rate limits that the HTTP server counts.
pub fn rates(config: &Config) -> Rates {
    let limits = &config.limits;
    Rates {
        authentication: limits.authentication,
        sso_factor: saturate(limits.sso_factor),
        api_per_user: saturate(limits.api_per_user),
        tenants_per_address: saturate(limits.tenants_per_address),
        api: limits.api,
        clients: [
            (janua_access_keys_api::BUCKET.name, limits.access_keys),
            (janua_api::product_events::BUCKET.name, limits.events),
            (janua_provisioning_api::scim::BUCKET.name, limits.scim),
            (janua_openid_api::BUCKET.name, limits.oauth),
        ]
        .into(),
    }
}

/// Returns the settings of the HTTP server.
pub fn http_settings(config: &Config) -> Result<Http, Error> {
    let http = &config.http;
    let tls = match (&http.tls_certificate, &http.tls_key) {
        (Some(certificate), Some(key)) => {
            Some(TlsFiles { certificate: certificate.clone(), key: key.clone() })
        }
        _ => None,
    };
    Ok(Http {
        public_url: http.public_url.as_str().into(),
        admin_url: config.admin_url().map(|url| url.as_str().into()),
        host_application: None,
        node_name: config.node.name.clone(),
        default_tenant: default_tenant(config)?,
        separate_admin: http.admin_listen.is_some(),
        hides_metrics: config.hides_metrics(),
        trusted_proxies: http.trusted_proxies.clone(),
        tls,
        uses_acme: config.acme.enabled,
        rates: rates(config),
        sizes: Sizes {
            body: saturate(http.max_body_bytes),
            import: http.max_import_bytes.0,
            head: saturate(http.max_header_bytes),
        },
        timeouts: Timeouts {
            head: http.header_timeout.0,
            body: http.body_timeout.0,
            request: http.request_timeout.0,
            import: http.import_timeout.0,
            idle: http.idle_timeout.0,
            drain: http.shutdown_timeout.0,
            ..Timeouts::default()
        },
        check_cache_bytes: usize::try_from(config.storage.cache_bytes.0 / 4)
            .unwrap_or(usize::MAX)
            .min(saturate(config.storage.check_cache_bytes)),
        client_memory_bytes: usize::try_from(config::client_memory(http.max_body_bytes.0))
            .unwrap_or(usize::MAX),
        dev_server_token: None,
        production_rates: None,
        has_sample_figures: false,
        local_token: None,
        advice: config::advice(config).into_iter().chain(config::root_advice(config)).collect(),
        member_advice: config::member_advice(config),
        connections: Connections {
            total: saturate(http.max_connections),
            per_address: saturate(http.max_connections_per_address),
            streams: saturate(http.max_streams),
        },
    })
}

/// Converts a configured secret.
pub fn secret(configured: Option<&config::Secret>) -> Option<Secret> {
    configured.map(|secret| Secret::given(secret.expose()))
}

/// Converts a number whose bounds are already checked; a larger value becomes the maximum.
fn saturate<const MIN: u64, const MAX: u64, T: TryFrom<u64> + HasMaximum>(
    number: Number<MIN, MAX>,
) -> T {
    T::try_from(number.0).unwrap_or(T::MAXIMUM)
}

trait HasMaximum {
    const MAXIMUM: Self;
}

impl HasMaximum for u16 {
    const MAXIMUM: Self = Self::MAX;
}

impl HasMaximum for u32 {
    const MAXIMUM: Self = Self::MAX;
}

impl HasMaximum for usize {
    const MAXIMUM: Self = Self::MAX;
}
