//! Applications with the SDKs of the last release (`tests/peers/old-sdk`), and sessions that the old program has issued.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use janua_tests::node::Api;
use janua_tests::process::{Lines, Process};
use janua_tests::program::workspace;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, User, wait};
use reqwest::Method;
use serde_json::json;
use tempfile::TempDir;
use url::{Position, Url};

/// Public URL of the application.
const ORIGIN: &str = "http://localhost:4100";

/// Installs both SDKs, and returns their directory.
pub fn install_old_sdk() -> PathBuf {
    let mut install = Command::new(workspace().join("tests/long/old-release"));
    let output = install.arg("sdk").stderr(Stdio::inherit()).output().expect("bash runs");
    assert!(output.status.success(), "the SDKs of the release cannot be installed");
    String::from_utf8_lossy(&output.stdout).trim_end().into()
}

pub struct Applications {
    sdk: PathBuf,
    /// Working directory, in which the Python client keeps its session.
    directory: TempDir,
    application_key: String,
    secret_key: String,
    user: User,
    organization: String,
    /// The browser of the first login.
    browser: Option<Visitor>,
}

impl Applications {
    pub async fn create(node: &Node, sdk: &Path) -> Self {
        let client = json!({ "name": "Shop", "sdk": { "origin": ORIGIN } });
        let client = node.manage(Method::POST, "/clients", client).await.expect_ok(201);
        let organization =
            node.register("rita").await.session.creates_organization("Initech").await;
        let user = node.register_verified("sam").await;
        node.adds_member(&organization, &user, "viewer").await;
        let mut applications = Self {
            sdk: sdk.into(),
            directory: tempfile::tempdir().expect("a directory"),
            application_key: client.text_of("secretKey"),
            secret_key: node.keys().secret,
            user,
            organization,
            browser: None,
        };
        applications.check(node).await;
        applications
    }

    pub async fn check(&mut self, node: &Node) {
        self.check_middleware(node).await;
        let User { email, password, .. } = &self.user;
        let arguments = [&node.api.base(), &self.secret_key, email, password, &self.organization];
        let mut python = Command::new(self.sdk.join("venv/bin/python"));
        python.arg(self.sdk.join("client.py")).args(arguments);
        let mut python = self.start(python, &[]);
        assert!(python.wait_for_exit().await.success(), "{}", python.log.text());
    }

    /// Starts the application again, because a node's port changes. The session is in its cookie.
    async fn check_middleware(&mut self, node: &Node) {
        let mut command = Command::new("node");
        command.arg(self.sdk.join("application.mjs"));
        let variables = [
            ("JANUA_URL", &*node.api.base()),
            ("JANUA_SECRET_KEY", &self.application_key),
            ("JANUA_APP_URL", ORIGIN),
            ("JANUA_COOKIE_SECRET", "the-cookie-secret-of-an-old-application"),
        ];
        let mut process = self.start(command, &variables);
        let site = node
            .api
            .at(&format!("127.0.0.1:{}", process.wait_for_event("listening").await["port"]));

        let mut first = match self.browser.take() {
            Some(browser) => browser,
            None => self.log_in(node, &site).await,
        };
        first.switch_to_listener(&site);
        wait::until("the middleware refreshes the session", async || {
            first.go_to("/refresh").await;
            (first.page.clone().expect_http(200).body["hasNewToken"] == true).then_some(())
        })
        .await;
        self.expect_rights(&mut first).await;
        self.browser = Some(first);

        let mut second = self.log_in(node, &site).await;
        self.expect_rights(&mut second).await;
        let mut stolen = second.clone();
        second.receive(second.request(Method::POST, "/auth/logout").header("Origin", ORIGIN)).await;
        assert_eq!(second.page.status, 303, "{}", second.page.text);
        stolen.go_to("/auth/session").await;
        assert_eq!(stolen.page.body, json!({ "user": null }));
    }

    fn start(&self, command: Command, variables: &[(&str, &str)]) -> Process {
        let variables =
            variables.iter().map(|&(name, value)| (name.into(), value.into())).collect();
        Process::run(command, variables, &[], self.directory.path(), Lines::default())
    }

    /// Opens a protected page in a new browser, and signs in on the hosted page.
    async fn log_in(&self, node: &Node, site: &Api) -> Visitor {
        let mut browser = Visitor::of(site, "/auth/session").await;
        browser.receive(browser.request(Method::GET, "/auth/login?returnTo=/me")).await;
        browser.switch_to(node);
        browser.go_to(&path_of(browser.page.header("location"))).await;
        let User { email, password, .. } = &self.user;
        browser.submit("/ui/sign-in", &[("email", email), ("password", password)]).await;
        browser.switch_to_listener(site);
        assert_eq!(browser.browse(ORIGIN, &path_of(&browser.redirect_target())).await, "/me");
        browser
    }

    async fn expect_rights(&self, browser: &mut Visitor) {
        browser.go_to("/content").await;
        assert_eq!(browser.page.body["id"], self.user.id, "{}", browser.page.text);
        browser.go_to("/billing").await;
        assert_eq!(browser.page.status, 403, "{}", browser.page.text);
        browser.go_to("/auth/session").await;
        assert_eq!(browser.page.body["organization"]["id"], self.organization);
    }
}

fn path_of(url: &str) -> String {
    url.parse::<Url>().expect("a URL")[Position::BeforePath..].into()
}
