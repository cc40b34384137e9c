//! Production's conditions for a journey: a node from `janua init --behind-proxy`, nginx and a mail server.
//! `index.mjs` adds the product, its applications and the browsers. See `docs/internals/testing.md`.
//!
//! Invariant: every limit of the node has its default value. Raising one for a journey would hide that it
//! stops an honest user in production.

mod nginx;

use std::fs;
use std::path::Path;
use std::process::Command;

use janua_tests::cluster::is_ready;
use janua_tests::command::Janua;
use janua_tests::node::Api;
use janua_tests::ports::free_port;
use janua_tests::process::Process;
use janua_tests::program::{janua, workspace};
use janua_tests::requirements::{Requirement, require};
use janua_tests::smtp::{self, MailServer};
use janua_tests::wait;
use serde_json::{Value, json};
use tempfile::TempDir;

/// Host of Janua. It is the only DNS name that every program resolves without root privileges.
const HOST: &str = "localhost";

/// Hosts for applications. Each has its own, because the ports of one host share their cookies.
const APPLICATION_HOSTS: [&str; 4] = ["127.0.1.1", "127.0.1.2", "127.0.1.3", "127.0.1.4"];
const APPLICATION_NETWORK: &str = "127.0.1.0/24";

const CERTIFICATE: &str = "certificate.pem";

/// A running node with its proxy and its mail server. All end on drop.
pub struct Deployment {
    url: String,
    /// The public URL and the upstream port for each of `APPLICATION_HOSTS`.
    sites: Vec<Value>,
    nginx: Process,
    node: Process,
    mail_server: MailServer,
    directory: TempDir,
}

impl Deployment {
    /// Starts all servers, and waits until the node is ready behind nginx. `settings` have the form `KEY=VALUE`.
    pub async fn start(settings: &[&str]) -> Self {
        // An installation takes long, so it precedes the choice of ports.
        for requirement in [Requirement::Chromium, Requirement::Nginx, Requirement::Npm] {
            require(requirement);
        }
        let setup = smtp::Setup { login: Some(("janua", "secret")), ..smtp::Setup::with_tls() };
        let mail_server = MailServer::start(&setup).await;
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = directory.path();
        write_certificate(path);

        let https_port = free_port();
        let node_port = free_port();
        let mut server_blocks = nginx::configure_janua(HOST, https_port, node_port);
        let mut sites = Vec::new();
        for host in APPLICATION_HOSTS {
            let port = free_port();
            server_blocks += &nginx::configure_application(host, https_port, port);
            sites.push(json!({ "url": format!("https://{host}:{https_port}"), "port": port }));
        }
        let nginx = nginx::start(path, &server_blocks);

        let domain = format!("{HOST}:{https_port}");
        init(path, &domain, node_port, &mail_server, settings).await;
        let serve = Janua::command(["serve", "--json"]);
        let mut node = serve.with("SSL_CERT_FILE", path.join(CERTIFICATE)).start(path);
        node.wait_for_event("listening").await;

        let url = format!("https://{domain}");
        let api = Api::new(&url);
        let deployment = Self { url, sites, nginx, node, mail_server, directory };
        wait::until("the node is ready behind nginx", async || is_ready(&api).await.then_some(()))
            .await;
        deployment
    }

    /// Runs a script of `tests/journeys` with further variables. It must succeed, and reach no rate limit.
    pub async fn run(&self, script: &str, variables: &[(&str, &str)]) {
        let directory = self.directory.path();
        let keys = self.node.output.event("founded").expect("the keys of a new cluster");
        let description = json!({
            "directory": directory,
            "mailLog": self.mail_server.log_file(),
            "sites": self.sites,
        });
        let mut steps = Command::new("node");
        steps
            .arg(workspace().join("tests/journeys").join(script))
            .current_dir(workspace().join("sdk/typescript"))
            .env("DEPLOYMENT", description.to_string())
            .env("JANUA_PROGRAM", janua())
            .env("JANUA_URL", &self.url)
            .env("JANUA_SECRET_KEY", keys["secretKey"].as_str().expect("a key"))
            .env("JANUA_OPERATOR_TOKEN", keys["operatorToken"].as_str().expect("a token"))
            .env("NODE_EXTRA_CA_CERTS", directory.join(CERTIFICATE))
            .env("SSL_CERT_FILE", directory.join(CERTIFICATE))
            .envs(variables.iter().copied());
        let status = tokio::task::spawn_blocking(move || steps.status()).await.expect("a task");

        // The SDKs retry such a request, so the steps alone might pass.
        let requests = fs::read_to_string(directory.join("access.log")).expect("the log of nginx");
        let limited: Vec<_> = requests.lines().filter(|line| line.contains("\" 429 ")).collect();
        assert!(limited.is_empty(), "requests have reached a rate limit: {limited:#?}");
        assert!(status.expect("Node.js starts").success(), "a step has failed");
    }
}

impl Drop for Deployment {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("--- the node's log ---\n{}", self.node.log.text());
            eprintln!("--- the errors of nginx ---\n{}\n---", self.nginx.log.text());
        }
    }
}

/// Runs `janua init` with free ports, and with the settings of the guides for a proxy and for SMTP.
async fn init(
    directory: &Path,
    domain: &str,
    port: u16,
    mail_server: &MailServer,
    settings: &[&str],
) {
    let admin_port = free_port();
    // Without `--config`, root would write the file of an installed package.
    let mut init = Janua::command(["init", domain, "--behind-proxy", "--config", "janua.toml"]);
    for setting in [
        format!("http.listen=127.0.0.1:{port}"),
        format!("http.admin_listen=127.0.0.1:{admin_port}"),
        format!("http.admin_url=http://localhost:{admin_port}"),
        format!("cluster.listen=127.0.0.1:{}", free_port()),
        format!("mail.smtp_url={}", mail_server.url("janua:secret@")),
        format!("mail.smtp_ca={}", mail_server.certificate().display()),
        "mail.from=no-reply@example.com".to_owned(),
        // The applications receive webhooks, but have no public IP address.
        format!("outbound.allowed_networks={APPLICATION_NETWORK}"),
    ] {
        init = init.and("--set").and(setting);
    }
    for &setting in settings {
        init = init.and("--set").and(setting);
    }
    init.within(directory).run().await.expect_success();
}

/// Writes a self-signed certificate for all hosts, and its key.
fn write_certificate(directory: &Path) {
    let hosts: Vec<_> = APPLICATION_HOSTS.into_iter().chain([HOST]).map(String::from).collect();
    let certified = rcgen::generate_simple_self_signed(hosts).expect("a certificate");
    fs::write(directory.join(CERTIFICATE), certified.cert.pem()).expect("a file");
    fs::write(directory.join("key.pem"), certified.signing_key.serialize_pem()).expect("a file");
}
