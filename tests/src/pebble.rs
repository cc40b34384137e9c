//! The ACME authority Pebble, with a DNS server that resolves every name to 127.0.0.1.

use std::fs;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tempfile::TempDir;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::server::ParsedCertificate;

use crate::node::client;
use crate::ports::free_port;
use crate::process::{Lines, Process};
use crate::program::workspace;
use crate::requirements::{Requirement, require};
use crate::wait;

/// Behaviour of the authority.
pub struct Options {
    /// Lifetime of its certificates.
    pub lifetime: Duration,
    /// Port at which it validates HTTP-01.
    pub http_port: u16,
    /// Port at which it validates TLS-ALPN-01.
    pub tls_port: u16,
    /// Id and base64url key of an external account, which it then requires.
    pub external_account: Option<(&'static str, &'static str)>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            lifetime: Duration::from_secs(90 * 24 * 3600),
            http_port: free_port(),
            tls_port: free_port(),
            external_account: None,
        }
    }
}

/// A running authority; ended when dropped.
pub struct Pebble {
    /// Value for `acme.directory`.
    pub directory_url: String,
    /// Value for `acme.ca_file`: the certificate of the authority's own server.
    pub ca_file: PathBuf,
    /// PEM file with the root of the certificates that it issues.
    pub root_file: PathBuf,
    /// URL of its management API, which has `/set-renewal-info/`.
    pub management_url: String,
    /// Port at which it validates HTTP-01.
    pub http_port: u16,
    /// Port at which it validates TLS-ALPN-01.
    pub tls_port: u16,
    /// Log, with a line for each request, order, validation and certificate.
    pub log: Lines,
    dns_url: String,
    _processes: [Process; 2],
    _directory: TempDir,
}

impl Pebble {
    /// Starts an authority that validates each order at once, and accepts every nonce.
    pub async fn start(options: Options) -> Self {
        require(Requirement::Pebble);
        let directory = tempfile::tempdir().expect("a temporary directory");
        let write = |name: &str, text: String| {
            let file = directory.path().join(name);
            fs::write(&file, text).expect("the file is written");
            file
        };
        let run = |program: &str, arguments: String| {
            let mut command = Command::new(workspace().join("target/peers/pebble").join(program));
            command.env("PEBBLE_VA_NOSLEEP", "1");
            command.env("PEBBLE_WFE_NONCEREJECT", "0").env("PEBBLE_AUTHZREUSE", "0");
            let arguments: Vec<_> = arguments.split_whitespace().map(str::to_owned).collect();
            Process::run(command, Vec::new(), &arguments, directory.path(), Lines::default())
        };
        let [acme, management, dns, dns_api] =
            [(); 4].map(|()| format!("127.0.0.1:{}", free_port()));
        let own =
            rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
        let ca_file = write("server.pem", own.cert.pem());
        write("server.key", own.signing_key.serialize_pem());
        write("pebble.json", configuration(&options, &acme, &management).to_string());
        let only_dns = "-http01= -https01= -tlsalpn01= -doh= -defaultIPv6=";
        let resolver = run(
            "pebble-challtestsrv",
            format!("{only_dns} -dnsserver={dns} -management={dns_api}"),
        );
        let mut authority = run("pebble", format!("-config=pebble.json -dnsserver={dns}"));

        let directory_url = format!("https://{acme}/dir");
        let management_url = format!("https://{management}");
        let dns_url = format!("http://{dns_api}");
        let root = authority
            .wait_until("Pebble answers", async || {
                client().get(&dns_url).send().await.ok()?;
                client().get(&directory_url).send().await.ok()?;
                client()
                    .get(format!("{management_url}/roots/0"))
                    .send()
                    .await
                    .ok()?
                    .text()
                    .await
                    .ok()
            })
            .await;
        let root_file = write("root.pem", root);
        Self {
            directory_url,
            ca_file,
            root_file,
            management_url,
            http_port: options.http_port,
            tls_port: options.tls_port,
            log: authority.output.clone(),
            dns_url,
            _processes: [authority, resolver],
            _directory: directory,
        }
    }

    /// Resolves a host to another IP address.
    pub async fn resolve(&self, host: &str, ip_address: &str) {
        let record = json!({"host": host, "addresses": [ip_address]});
        for action in ["clear-a", "add-a"] {
            let sent =
                client().post(format!("{}/{action}", self.dns_url)).json(&record).send().await;
            assert!(sent.expect("the DNS server answers").status().is_success(), "{action}");
        }
    }

    /// Returns a client that reaches `host` at 127.0.0.1, and trusts only this authority. Each
    /// request has its own handshake.
    pub fn client(&self, host: &str) -> reqwest::Client {
        self.client_at(host, Ipv4Addr::LOCALHOST)
    }

    /// Returns such a client for another IP address.
    pub fn client_at(&self, host: &str, ip_address: Ipv4Addr) -> reqwest::Client {
        let root = fs::read(&self.root_file).expect("the root is readable");
        let builder = reqwest::Client::builder()
            .no_proxy()
            .tls_certs_only([reqwest::Certificate::from_pem(&root).expect("a certificate")])
            .tls_info(true)
            .resolve(host, (ip_address, 0).into())
            .pool_max_idle_per_host(0)
            .redirect(reqwest::redirect::Policy::none())
            .timeout(wait::TIMEOUT);
        builder.build().expect("a client")
    }

    /// Returns the hash of the issuing key, by which Chromium accepts the certificates.
    pub async fn key_hash(&self) -> String {
        let sent = client().get(format!("{}/intermediates/0", self.management_url)).send().await;
        let pem = sent.expect("Pebble answers").text().await.expect("a text");
        let der = CertificateDer::from_pem_slice(pem.as_bytes()).expect("PEM");
        let issuer = ParsedCertificate::try_from(&der).expect("a certificate");
        BASE64_STANDARD.encode(Sha256::digest(issuer.subject_public_key_info()))
    }

    /// Counts the orders that were placed.
    pub fn orders(&self) -> usize {
        self.log.text().matches("Added order").count()
    }

    /// Counts the certificates that were issued.
    pub fn certificates(&self) -> usize {
        self.log.text().matches("Issued certificate serial").count()
    }
}

fn configuration(options: &Options, acme: &str, management: &str) -> Value {
    json!({"pebble": {
        "listenAddress": acme,
        "managementListenAddress": management,
        "certificate": "server.pem",
        "privateKey": "server.key",
        "httpPort": options.http_port,
        "tlsPort": options.tls_port,
        "keyAlgorithm": "ecdsa",
        "profiles": {"default": {"validityPeriod": options.lifetime.as_secs()}},
        "externalAccountBindingRequired": options.external_account.is_some(),
        "externalAccountMACKeys": Value::from_iter(options.external_account),
    }})
}
