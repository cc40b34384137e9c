//! Headless Chromium, controlled through WebDriver, with a virtual authenticator. It connects only
//! to the node under test.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use fantoccini::actions::{InputSource, KeyAction, KeyActions};
use fantoccini::wd::WindowHandle;
use fantoccini::{Client, ClientBuilder, Locator};
use hyper_util::client::legacy::connect::HttpConnector;
use reqwest::Method;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::node::{Node, client};
use crate::program::workspace;
use crate::requirements::{Requirement, require};
use crate::wait;

pub use fantoccini::key::Key;

/// Maximum number of attempts to start the driver.
const STARTS: usize = 5;

/// Arguments of Chromium, which keep all traffic on this machine.
const ARGUMENTS: [&str; 13] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--disable-dev-shm-usage",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    // The popups of the address bar would take two thirds of the CPU time of a start.
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup",
    "--hide-scrollbars",
    "--window-size=500,900",
    "--proxy-server=direct://",
];

/// A browser for the pages of one node; ended when dropped.
pub struct Browser {
    client: Client,
    driver: Driver,
    base: String,
    _profile: TempDir,
}

struct Driver {
    child: Child,
    address: String,
    session: String,
}

impl Browser {
    /// Starts a browser in English for the pages of a node.
    pub async fn visiting(node: &Node) -> Self {
        Self::speaking("en", node).await
    }

    /// Starts a browser in another language.
    pub async fn speaking(language: &str, node: &Node) -> Self {
        // Passkeys need a domain name, and do not work with an IP address.
        let port = node.api.address().rsplit_once(':').expect("a port").1.to_owned();
        Self::start(format!("http://localhost:{port}"), language, Vec::new()).await
    }

    /// Starts a browser for the pages of an origin, with further arguments of Chromium.
    pub async fn start(base: String, language: &str, mut arguments: Vec<String>) -> Self {
        require(Requirement::Chromium);
        let profile = tempfile::tempdir().expect("a temporary directory");
        let mut driver = Driver::start();
        arguments.extend(ARGUMENTS.map(str::to_owned));
        arguments.push(format!("--user-data-dir={}", profile.path().display()));
        arguments.push(format!("--accept-lang={language}"));
        let capabilities = json!({
            "browserName": "chrome",
            "goog:chromeOptions": {
                "args": arguments,
                "prefs": { "intl.accept_languages": language },
            },
            "goog:loggingPrefs": { "browser": "ALL" },
        });
        let capabilities = capabilities.as_object().expect("an object").clone();
        let mut builder = ClientBuilder::new(HttpConnector::new());
        let connecting = builder.capabilities(capabilities).connect(&driver.address);
        let client = connecting.await.expect("Chromium starts");
        let id = client.session_id().await.expect("a session").expect("its id");
        driver.session = id;
        Self { client, driver, base, _profile: profile }
    }

    /// Returns the origin of the node's pages.
    pub fn origin(&self) -> &str {
        &self.base
    }

    /// Opens a page of the node.
    pub async fn open(&self, path: &str) {
        let url = format!("{}{path}", self.base);
        self.client.goto(&url).await.unwrap_or_else(|error| panic!("{url}: {error}"));
    }

    /// Loads the current page again. After a `POST`, the browser would repeat it.
    pub async fn reload(&self) {
        self.client.refresh().await.expect("a reload");
    }

    /// Presses Back.
    pub async fn back(&self) {
        self.client.back().await.expect("an earlier page");
    }

    /// Continues in a new tab, and returns the one that it leaves.
    pub async fn open_tab(&self) -> WindowHandle {
        let left = self.client.window().await.expect("a tab");
        self.switch_to(self.client.new_window(true).await.expect("a new tab").handle).await;
        left
    }

    /// Continues in another tab.
    pub async fn switch_to(&self, tab: WindowHandle) {
        self.client.switch_to_window(tab).await.expect("an open tab");
    }

    /// Returns the current URL, without the origin of the node.
    pub async fn address(&self) -> String {
        let url = self.client.current_url().await.expect("an address").to_string();
        url.strip_prefix(&self.base).map(str::to_owned).unwrap_or(url)
    }

    /// Waits until the URL starts with `address`.
    pub async fn wait_for_url(&self, address: &str) {
        let what = format!("the browser is at {address}");
        wait::until(&what, async || (self.address().await.starts_with(address)).then_some(()))
            .await;
    }

    /// Waits until a page has this heading.
    #[track_caller]
    pub fn expect_heading(&self, heading: &str) -> impl Future<Output = ()> {
        let wanted = heading.to_owned();
        async move {
            let what = format!("the page's heading is {wanted}");
            wait::until(&what, async || {
                let found = self.client.find(Locator::Css("h1")).await.ok()?;
                (found.text().await.ok()? == wanted).then_some(())
            })
            .await;
        }
    }

    /// Waits until the page contains `text`.
    pub async fn expect_text(&self, text: &str) {
        let what = format!("the page contains {text}");
        wait::until(&what, async || self.text().await.contains(text).then_some(())).await;
    }

    /// Returns the visible text of the page.
    pub async fn text(&self) -> String {
        match self.client.find(Locator::Css("body")).await {
            Ok(body) => body.text().await.unwrap_or_default(),
            Err(_) => String::new(),
        }
    }

    /// Replaces the content of the field with this name.
    pub async fn fill(&self, name: &str, text: &str) {
        let what = format!("there is a field {name}");
        let css = format!(":is(input, textarea)[name='{name}']:not([type=hidden], [aria-hidden])");
        // During navigation, the field may belong to the previous page.
        wait::until(&what, async || {
            let field = self.client.find(Locator::Css(&css)).await.ok()?;
            field.clear().await.ok()?;
            field.send_keys(text).await.ok()
        })
        .await;
    }

    /// Passes both steps of the sign-in page.
    pub async fn sign_in(&self, email: &str, password: &str) {
        self.fill("email", email).await;
        self.press("Continue").await;
        self.fill("password", password).await;
        self.press("Sign in").await;
    }

    /// Returns the content of the field with this name.
    pub async fn value_of(&self, name: &str) -> String {
        let script = format!("return document.querySelector(\"input[name='{name}']\").value");
        self.run_script(&script).await.as_str().unwrap_or_default().to_owned()
    }

    /// Clicks the button or the link with this label.
    pub async fn press(&self, label: &str) {
        let what = format!("there is a button {label}");
        let path = labelled(label);
        wait::until(&what, async || {
            let found = self.client.find(Locator::XPath(&path)).await.ok()?;
            found.click().await.ok()
        })
        .await;
    }

    /// Opens the confirmation of a button that cannot be undone, and confirms it.
    pub async fn confirm(&self, label: &str) {
        let summary = format!("//summary[normalize-space()='{label}'][not(ancestor::*[@hidden])]");
        for path in [summary.as_str(), "//details[@open]/form/button"] {
            wait::until(&format!("{label} can be confirmed"), async || {
                let found = self.client.find(Locator::XPath(path)).await.ok()?;
                found.click().await.ok()
            })
            .await;
        }
    }

    /// Returns true if there is a button or a link with this label.
    pub async fn has_control(&self, label: &str) -> bool {
        self.client.find(Locator::XPath(&labelled(label))).await.is_ok()
    }

    /// Types text into the focused element.
    pub async fn type_text(&self, text: &str) {
        let mut keys = KeyActions::new("keyboard".into());
        for value in text.chars() {
            keys = keys.then(KeyAction::Down { value }).then(KeyAction::Up { value });
        }
        self.client.perform_actions(keys).await.expect("keys can be typed");
    }

    /// Presses a key.
    pub async fn key(&self, key: Key) {
        self.type_text(&key.to_string()).await;
    }

    /// Returns the accessible label of the focused element.
    pub async fn focus(&self) -> String {
        let element = self.client.active_element().await.expect("something has the focus");
        let path = format!("/element/{}/computedlabel", element.element_id());
        let label = self.call_driver(Method::GET, &path, Value::Null).await;
        label.as_str().unwrap_or_default().to_owned()
    }

    /// Runs a script on the page.
    pub async fn run_script(&self, script: &str) -> Value {
        self.client.execute(script, Vec::new()).await.expect("the script runs")
    }

    /// Adds a virtual authenticator with user verification (WebAuthn Level 3 §11); returns its id.
    pub async fn add_authenticator(&self) -> String {
        let authenticator = json!({
            "protocol": "ctap2",
            "transport": "internal",
            "hasResidentKey": true,
            "hasUserVerification": true,
            "isUserConsenting": true,
            "isUserVerified": true,
        });
        let id = self.call_driver(Method::POST, "/webauthn/authenticator", authenticator).await;
        id.as_str().expect("its id").to_owned()
    }

    /// Sets the result of user verification of an authenticator.
    pub async fn set_user_verified(&self, authenticator: &str, recognised: bool) {
        let path = format!("/webauthn/authenticator/{authenticator}/uv");
        self.call_driver(Method::POST, &path, json!({ "isUserVerified": recognised })).await;
    }

    /// Saves pictures of the page if `SCREENSHOTS` names a directory: light and dark, on a desktop and on a phone.
    pub async fn save_screenshots(&self, page: &str) {
        let Some(directory) = std::env::var_os("SCREENSHOTS") else { return };
        let name = page.trim_start_matches('/').replace(|c: char| !c.is_alphanumeric(), "-");
        for (screen, width) in [("desktop", 1100), ("phone", 375)] {
            self.emulate_screen(width, 700).await;
            let height = self.run_script("return document.documentElement.scrollHeight").await;
            self.emulate_screen(width, height.as_u64().expect("a height")).await;
            for scheme in ["dark", "light"] {
                self.set_dark_mode(scheme == "dark").await;
                let picture = self.client.screenshot().await.expect("a picture");
                let file = Path::new(&directory).join(format!("{name}-{screen}-{scheme}.png"));
                std::fs::write(file, picture).expect("SCREENSHOTS is an existing directory");
            }
        }
        self.devtools("Emulation.clearDeviceMetricsOverride", json!({})).await;
    }

    /// Sets the size of the screen, in CSS pixels.
    pub async fn emulate_screen(&self, width: u64, height: u64) {
        let screen =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.devtools("Emulation.setDeviceMetricsOverride", screen).await;
    }

    /// Switches between dark and light colour scheme.
    async fn set_dark_mode(&self, dark: bool) {
        let value = if dark { "dark" } else { "light" };
        let features = json!([{ "name": "prefers-color-scheme", "value": value }]);
        let params = json!({ "features": features });
        self.devtools("Emulation.setEmulatedMedia", params).await;
    }

    /// Enables or disables scripts.
    pub async fn enable_scripts(&self, on: bool) {
        let params = json!({ "value": !on });
        self.devtools("Emulation.setScriptExecutionDisabled", params).await;
    }

    async fn devtools(&self, command: &str, params: Value) {
        let body = json!({ "cmd": command, "params": params });
        self.call_driver(Method::POST, "/goog/cdp/execute", body).await;
    }

    /// Returns new warnings and errors of the browser, such as blocked content or script errors.
    pub async fn console_errors(&self) -> Vec<String> {
        let log = self.call_driver(Method::POST, "/se/log", json!({ "type": "browser" })).await;
        let entries = log.as_array().cloned().unwrap_or_default();
        let serious = entries.iter().filter(|entry| {
            entry["level"].as_str().is_some_and(|level| ["WARNING", "SEVERE"].contains(&level))
        });
        let messages = serious.map(|entry| entry["message"].as_str().unwrap_or_default());
        // Chromium also reports a form that is answered with an error status.
        messages.filter(|text| !text.contains("Failed to load resource")).map(Into::into).collect()
    }

    /// Returns the violations that axe-core finds in both colour schemes (WCAG 2.2, A and AA).
    pub async fn accessibility_violations(&self) -> Vec<String> {
        require(Requirement::Npm);
        let path = workspace().join("target/peers/axe/node_modules/axe-core/axe.min.js");
        let axe = std::fs::read_to_string(path).expect("axe-core is installed");
        self.client.execute(&axe, Vec::new()).await.expect("axe loads");
        self.set_dark_mode(true).await;
        let mut barriers = self.find_violations("['wcag2aa', 'wcag22aa']").await;
        self.set_dark_mode(false).await;
        let all = "['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice']";
        barriers.extend(self.find_violations(all).await);
        barriers
    }

    async fn find_violations(&self, tags: &str) -> Vec<String> {
        let run = format!(
            "const done = arguments[arguments.length - 1];
            const describe = ({{ id, help, nodes }}) =>
                `${{id}}: ${{help}}: ${{nodes.map((node) => node.html).join(' ')}}`;
            axe.run({{ runOnly: {tags}, elementRef: false, resultTypes: ['violations'] }})
                .then(({{ violations }}) => done(violations.map(describe)));"
        );
        let found = self.client.execute_async(&run, Vec::new()).await.expect("axe runs");
        let found = found.as_array().cloned().unwrap_or_default();
        found.iter().map(|barrier| barrier.as_str().unwrap_or_default().into()).collect()
    }

    /// Sends a WebDriver command that the client library does not support.
    async fn call_driver(&self, method: Method, path: &str, body: Value) -> Value {
        let url = format!("{}/session/{}{path}", self.driver.address, self.driver.session);
        let mut request = client().request(method, url);
        if !body.is_null() {
            request = request.json(&body);
        }
        let answer = request.send().await.expect("the driver answers");
        let status = answer.status();
        let text = answer.text().await.expect("an answer");
        assert!(status.is_success(), "{path}: {text}");
        let answer: Value = serde_json::from_str(&text).expect("JSON");
        answer["value"].clone()
    }
}

/// Returns the XPath of buttons and links with this text or label.
fn labelled(label: &str) -> String {
    format!(
        "//button[(normalize-space()='{label}' or @aria-label='{label}') \
         and not(ancestor::*[@hidden])] | (//a | //nav//summary)[normalize-space()='{label}']"
    )
}

impl Driver {
    /// Starts the driver. It takes a free port of one address family, and exits if the same port of
    /// the other family is in use. So the start is repeated.
    fn start() -> Self {
        let started = (0..STARTS).find_map(|_| Self::try_start());
        started.expect("chromedriver prints its port")
    }

    fn try_start() -> Option<Self> {
        let child = Command::new("chromedriver")
            .arg("--port=0")
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn();
        let mut child = child.expect("chromedriver starts");
        let output = child.stdout.take().expect("its output is piped");
        let mut lines = BufReader::new(output).lines().map_while(Result::ok);
        let port = lines.find_map(|line| {
            let (_, port) = line.split_once("started successfully on port ")?;
            Some(port.trim_end_matches('.').to_owned())
        });
        let Some(port) = port else {
            child.wait().expect("chromedriver has ended");
            return None;
        };
        let address = format!("http://127.0.0.1:{port}");
        // The output must be read to its end, or the driver would block.
        std::thread::spawn(move || lines.for_each(drop));
        Some(Self { child, address, session: String::new() })
    }

    /// Ends the session and Chromium. It is synchronous because `drop` cannot wait for a future.
    fn end_session(&self) -> std::io::Result<()> {
        let host = self.address.trim_start_matches("http://");
        let mut stream = TcpStream::connect(host)?;
        stream.set_read_timeout(Some(Duration::from_secs(10)))?;
        let path = format!("/session/{}", self.session);
        let head = format!("DELETE {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        stream.write_all(head.as_bytes())?;
        // The driver answers after Chromium has ended, but keeps the connection open.
        stream.read_exact(&mut [0])
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        let _ = self.end_session();
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
