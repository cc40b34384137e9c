//! Checks of several keys together, checks of special formats, and start-up warnings.

use std::fs::File;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use ipnet::IpNet;
use janua_actors::settings::redirect::is_listable;
use janua_base::ids::TenantId;
use janua_http::server::tls_expiry;
use janua_http::settings::TlsFiles;
use janua_services::acme::external_account;
use janua_services::clock::{Clock, SystemClock};
use janua_services::hashing::Cost;
use janua_services::outbound::Proxy;
use janua_services::smtp::{Relay, is_sender};
use janua_services::upstream::{APPLE, AppleKey, is_built_in};
use tracing_subscriber::EnvFilter;
use url::Url;

use super::layers::Layers;
use super::{Acme, Config, Secret, WebUrl, backup};
use crate::serve::data_dir;

/// Minimum length of a secret, in characters.
const SECRET_LENGTH: usize = 32;

/// Log levels that a directive without a target may name.
const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];

/// Address at which cloud providers serve the credentials of a machine.
const METADATA_SERVICE: IpAddr = IpAddr::V4(Ipv4Addr::new(169, 254, 169, 254));

/// One day in seconds.
const DAY: u64 = 24 * 3600;

/// Checks rules that concern several keys, and records every problem.
pub fn combinations(config: &Config, layers: &mut Layers) {
    http(config, layers);
    acme(&config.acme, layers);
    cluster(config, layers);
    backup::check(config, layers);
    secrets(config, layers);
    tokens_and_passwords(config, layers);
    mail_and_passkeys(config, layers);
    oauth(config, layers);
    if let Some(Err(problem)) =
        config.outbound.proxy.as_ref().map(|url| Proxy::new(url.expose(), &[]))
    {
        layers.require(false, "outbound.proxy", format!("{problem}, or empty"));
    }
    layers.require(
        config.outbound.no_proxy.iter().all(|entry| is_proxy_exception(entry)),
        "outbound.no_proxy",
        "must be a list of host names, IP addresses, CIDRs or *, without scheme and port; example.com includes its subdomains",
    );
    layers.require(
        is_level(&config.log.level),
        "log.level",
        "must be off, error, warn, info, debug, trace, or directives such as info,janua_http=debug",
    );
}

fn http(config: &Config, layers: &mut Layers) {
    let http = &config.http;
    let both = http.tls_certificate.is_some() == http.tls_key.is_some();
    let given = if http.tls_key.is_none() { "http.tls_certificate" } else { "http.tls_key" };
    layers.require(both, given, "http.tls_certificate and http.tls_key must be given together");
    let apart = http.admin_listen.is_none_or(|admin| admin != http.listen || admin.port() == 0);
    layers.require(
        apart,
        "http.admin_listen",
        "must differ from http.listen, or be empty to share it",
    );
    let is_free = |own| own != http.listen && Some(own) != http.admin_listen;
    layers.require(
        http.metrics_listen.is_none_or(|own| own.port() == 0 || is_free(own)),
        "http.metrics_listen",
        "must differ from http.listen and http.admin_listen, or be empty",
    );
    // Otherwise a late body could be reported as a slow server.
    let ordered = http.body_timeout < http.request_timeout;
    layers.require(ordered, "http.body_timeout", "must be shorter than http.request_timeout");
}

fn acme(acme: &Acme, layers: &mut Layers) {
    let is_secure = acme.directory.as_str().starts_with("https://") || acme.directory.is_loopback();
    layers.require(is_secure, "acme.directory", "must be https, or http for loopback");
    let is_address =
        acme.email.as_deref().is_none_or(|email| is_sender(email) && !email.contains('<'));
    layers.require(is_address, "acme.email", "must be an email address, or empty");
    let is_complete = match (&acme.eab_key_id, &acme.eab_key) {
        (Some(id), Some(key)) => external_account(id, key.expose()).is_some(),
        (id, key) => id.is_none() && key.is_none(),
    };
    layers.require(
        is_complete,
        "acme.eab_key",
        "must be base64url, and given together with acme.eab_key_id",
    );
}

fn cluster(config: &Config, layers: &mut Layers) {
    let cluster = &config.cluster;
    let odd = cluster.replicas.0 % 2 == 1;
    layers.require(odd, "cluster.replicas", "must be 1, 3 or 5");
    let advertise = cluster.advertise.as_deref().is_none_or(is_host_and_port);
    layers.require(
        advertise,
        "cluster.advertise",
        "must be a host and a port at which other nodes reach this one, such as node-1.internal:7000: no URL, and not 0.0.0.0; or empty",
    );
    let reachable = cluster.advertise.is_some() || !cluster.listen.ip().is_unspecified();
    layers.require(
        reachable,
        "cluster.advertise",
        "must be given when cluster.listen is on all addresses, so that other nodes know where to connect",
    );
    let join = cluster.join.iter().all(|member| is_host_and_port(member));
    layers.require(
        join,
        "cluster.join",
        "must be a list, each a host and a port, such as node-1.internal:7000",
    );
    for (key, name) in
        [("node.name", Some(&config.node.name)), ("node.zone", config.node.zone.as_ref())]
    {
        let is_valid = name.is_none_or(|name| is_plain(name, b"-_.") && name.len() <= 64);
        layers.require(
            is_valid,
            key,
            "must be at most 64 letters, digits, dots, dashes and underscores",
        );
    }
    let tenant =
        config.tenancy.default_tenant.as_deref().is_none_or(|id| id.parse::<TenantId>().is_ok());
    layers.require(
        tenant,
        "tenancy.default_tenant",
        "must be a tenant's id: lower-case letters, digits, `_` and `-`, at most 64, such as default; or empty",
    );
}

fn secrets(config: &Config, layers: &mut Layers) {
    let bootstrap = &config.bootstrap;
    for (key, prefix, secret) in [
        ("bootstrap.publishable_key", "jpk_", &bootstrap.publishable_key),
        ("bootstrap.secret_key", "jsk_", &bootstrap.secret_key),
        ("bootstrap.operator_token", "jop_", &bootstrap.operator_token),
        ("cluster.secret", "", &config.cluster.secret),
        ("cluster.previous_secret", "", &config.cluster.previous_secret),
        ("storage.key_secret", "", &config.storage.key_secret),
        ("storage.previous_key_secret", "", &config.storage.previous_key_secret),
    ] {
        let good = secret.as_ref().is_none_or(|secret| is_secret(secret, prefix));
        let beginning =
            if prefix.is_empty() { String::new() } else { format!("begin with {prefix} and ") };
        layers.require(good, key, format!("must {beginning}have at least {SECRET_LENGTH} characters, none of them blank, or be empty"));
    }
    let one = config.storage.key_file.is_none() || config.storage.key_secret.is_none();
    layers.require(
        one,
        "storage.key_file",
        "only one of storage.key_file and storage.key_secret may be given",
    );
    let storage = &config.storage;
    let one = storage.previous_key_file.is_none() || storage.previous_key_secret.is_none();
    layers.require(
        one,
        "storage.previous_key_file",
        "only one of storage.previous_key_file and storage.previous_key_secret may be given",
    );
}

fn tokens_and_passwords(config: &Config, layers: &mut Layers) {
    let tokens = &config.tokens;
    for (key, span, max, text) in [
        ("tokens.access_ttl", tokens.access_ttl, DAY, "from 10s to 1d"),
        ("tokens.session_ttl", tokens.session_ttl, 366 * DAY, "from 10s to 366d"),
    ] {
        let good = (10..=max).contains(&span.0.as_secs());
        layers.require(good, key, format!("must be {text}"));
    }
    let ordered = tokens.access_ttl <= tokens.session_ttl;
    layers.require(ordered, "tokens.access_ttl", "must not be longer than tokens.session_ttl");
    let passwords = &config.passwords;
    let enough = passwords.memory_kib.0 >= 8 * passwords.parallelism.0;
    layers.require(
        enough,
        "passwords.memory_kib",
        "must be at least 8 times passwords.parallelism",
    );
    layers.require(
        Cost::is_within_limits(passwords.memory_kib.0 as u32, passwords.iterations.0 as u32),
        "passwords.iterations",
        "times passwords.memory_kib must be at most 4194304",
    );
}

fn mail_and_passkeys(config: &Config, layers: &mut Layers) {
    if let Some(Err(problem)) =
        config.mail.smtp_url.as_ref().map(|url| Relay::new(url.expose(), None))
    {
        layers.require(
            false,
            "mail.smtp_url",
            format!("must be smtp:// or smtps:// with a host, or empty, but {problem}"),
        );
    }
    layers.require(
        is_sender(&config.sender()),
        "mail.from",
        "must be an address, or a name and an address such as Janua <no-reply@example.com>",
    );
    layers.require(
        config.mail.ehlo_name.as_deref().is_none_or(|name| is_plain(name, b"-.")),
        "mail.ehlo_name",
        "must be a host name such as mail.example.com, or empty",
    );
    let rp_id = config.relying_party_id();
    let is_below = |origin: &String| {
        let host = Url::parse(origin).ok().and_then(|url| url.host_str().map(str::to_owned));
        host.is_some_and(|host| host == rp_id || host.ends_with(&format!(".{rp_id}")))
    };
    let key =
        if config.webauthn.origins.is_empty() { "webauthn.rp_id" } else { "webauthn.origins" };
    layers.require(
        config.passkey_origins().iter().all(is_below),
        key,
        format!("each origin of webauthn.origins must be at {rp_id} (webauthn.rp_id) or below it; if both are empty, they follow http.public_url"),
    );
}

fn oauth(config: &Config, layers: &mut Layers) {
    for (name, provider) in &config.oauth {
        let key = |key: &str| format!("oauth.{name}.{key}");
        layers.require(
            is_plain(name, b"-_"),
            &format!("oauth.{name}"),
            "the name must be letters, digits, dashes and underscores",
        );
        layers.require(provider.client_id.is_some(), &key("client_id"), "must be given");
        let has_key = provider.private_key.is_some();
        let rule = if has_key { "must not be given with private_key" } else { "must be given" };
        layers.require(provider.client_secret.is_some() != has_key, &key("client_secret"), rule);
        for (field, id) in [("team_id", &provider.team_id), ("key_id", &provider.key_id)] {
            layers.require(id.is_some() == has_key, &key(field), "must be given with private_key");
        }
        if let Some(pem) = &provider.private_key {
            layers.require(name == APPLE, &key("private_key"), "is only for [oauth.apple]");
            layers.require(AppleKey::is_valid(pem.expose()), &key("private_key"), AppleKey::RULE);
        }
        let is_built_in = is_built_in(name);
        layers.require(
            is_built_in || provider.issuer.is_some(),
            &key("issuer"),
            "must be given for every provider that is not built in; cluster.toml lists those",
        );
        layers.require(
            is_built_in && provider.issuer.is_none() || provider.base_url.is_none(),
            &key("base_url"),
            "may be given for built-in providers only, and not beside an issuer",
        );
        let listable = |uri: &WebUrl| is_listable(uri.as_str());
        layers.require(
            provider.redirect_uris.iter().all(listable),
            &key("redirect_uris"),
            "must be https, or http for loopback",
        );
    }
}

/// Rejects unknown words: the filter would treat them as targets and silence all others.
fn is_level(text: &str) -> bool {
    let is_level = |word: &str| LEVELS.iter().any(|level| level.eq_ignore_ascii_case(word));
    text.split(',').all(|directive| directive.contains('=') || is_level(directive))
        && EnvFilter::builder().parse(text).is_ok()
}

fn is_proxy_exception(text: &str) -> bool {
    text == "*"
        || is_plain(text, b"-_.")
        || text.parse::<IpAddr>().is_ok()
        || text.parse::<IpNet>().is_ok()
}

fn is_secret(secret: &Secret, prefix: &str) -> bool {
    let text = secret.expose();
    text.starts_with(prefix)
        && text.chars().count() >= SECRET_LENGTH
        && !text.contains(char::is_whitespace)
}

/// True for an address to which another machine can connect.
fn is_host_and_port(text: &str) -> bool {
    if let Ok(address) = text.parse::<SocketAddr>() {
        return !address.ip().to_canonical().is_unspecified() && address.port() > 0;
    }
    text.rsplit_once(':').is_some_and(|(host, port)| {
        is_plain(host, b"-_.") && port.parse::<u16>().is_ok_and(|port| port > 0)
    })
}

fn is_plain(text: &str, also: &[u8]) -> bool {
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || also.contains(&byte))
}

fn expired_certificate(config: &Config) -> Option<String> {
    let (certificate, key) =
        config.http.tls_certificate.clone().zip(config.http.tls_key.clone())?;
    let expiry = tls_expiry(&TlsFiles { certificate: certificate.clone(), key })?;
    let has_expired = expiry <= SystemClock::default().now().unix_ms() / 1000;
    has_expired.then(|| format!("http.tls_certificate ({}) has expired", certificate.display()))
}

/// Returns warnings about settings that are valid but risky.
pub fn warnings(config: &Config) -> Vec<String> {
    let mut warnings = Vec::new();
    let port = config.http.listen.port();
    if config.http.public_url.as_str() == "http://localhost:3000" && ![0, 3000].contains(&port) {
        warnings.push(if config.cluster.join.is_empty() {
            format!("links and tokens name http://localhost:3000, but the node listens on port {port}: set http.public_url, such as --public-url http://localhost:{port}")
        } else {
            "links and tokens name http://localhost:3000: if the first node of the cluster printed another URL, pass it as --public-url, or the nodes reject each other's tokens".into()
        });
    }
    let is_encrypted = config.storage.key_file.is_some() || config.storage.key_secret.is_some();
    let is_dev_server = data_dir::is_dev_server(&config.node.data_dir);
    if !is_encrypted && !is_dev_server {
        let directory = config.node.data_dir.display();
        warnings.push(format!("the cluster key is stored unencrypted in the data directory ({directory}): anyone who copies the directory can read every secret, and can join the cluster if its secret was generated; set storage.key_file or storage.key_secret to encrypt both"));
    }
    if config.mail.smtp_url.is_none() && !config.http.public_url.is_loopback() {
        warnings.push("mail delivery is off: until mail.smtp_url is set, users cannot reset a password or sign in by mail, and other mails are only kept for GET /admin/outbox".into());
    }
    if config.outbound.allow_private_addresses && !config.http.public_url.is_loopback() {
        warnings.push("outbound.allow_private_addresses opens every internal address to every registered user: list the networks of the receivers in outbound.allowed_networks instead".into());
    }
    let networks = &config.outbound.allowed_networks;
    if !is_dev_server && networks.iter().any(|network| network.contains(&METADATA_SERVICE)) {
        warnings.push(format!("outbound.allowed_networks contains {METADATA_SERVICE}, the metadata service of cloud providers: the secret keys and administrators of every tenant can send requests to it"));
    }
    warnings.extend(backup::warning(config));
    warnings.extend(expired_certificate(config));
    if let Some(file) = &config.geoip.database
        && let Err(error) = File::open(file)
    {
        let file = file.display();
        warnings.push(format!(
            "sessions have no location until geoip.database ({file}) can be read: {error}"
        ));
    }
    warnings
}

/// Returns advice for a node that has not given up the rights of root.
pub fn root_advice(config: &Config) -> Option<String> {
    let name = &config.node.name;
    let directory = config.node.data_dir.display();
    rustix::process::geteuid().is_root().then(|| {
        format!(
            "{name} runs as root: give {directory} and the key file to another user, and restart it"
        )
    })
}

/// Returns advice on the settings that a production node lacks.
pub fn advice(config: &Config) -> Vec<String> {
    let lacks_key = config.storage.key_file.is_none() && config.storage.key_secret.is_none();
    let all = [
        (config.mail.smtp_url.is_none(), "the cluster has no mail server: set mail.smtp_url"),
        (
            config.backup.interval.is_none(),
            "no backups are scheduled: set backup.interval, and backup.bucket or backup.directory",
        ),
        (lacks_key, "no key file encrypts the secrets of this node: set storage.key_file"),
        (
            config.http.admin_listen.is_none() && !config.http.public_url.is_loopback(),
            "the console answers at the public URL: set http.admin_listen",
        ),
        (
            !config.hides_metrics()
                && config.http.admin_listen.is_none()
                && !config.http.public_url.is_loopback(),
            "/metrics is public, and its counters reveal which accounts exist: remove http.public_metrics",
        ),
    ];
    all.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.into()).collect()
}

/// Returns advice for one of several nodes, if it cannot join the others again with an empty disk.
pub fn member_advice(config: &Config) -> Option<String> {
    (config.cluster.join.is_empty() || config.cluster.secret.is_none()).then(|| {
        format!(
            "{} cannot be replaced with its configuration: list the other nodes in its cluster.join, \
             and set its cluster.secret, which `janua cluster secret` prints",
            config.node.name
        )
    })
}
