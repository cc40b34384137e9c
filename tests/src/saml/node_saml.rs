//! An application that uses `node-saml`, as a separate process (`tests/peers/saml`).

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use reqwest::{Method, Url};

use super::attribute;
use crate::node::{Api, Node, answer};
use crate::program::workspace;
use crate::requirements::{Requirement, require};
use crate::visitor::Visitor;

/// A running application on `127.0.0.1`; ended when dropped.
pub struct NodeSaml {
    child: Child,
    /// The client for its pages.
    pub site: Api,
}

impl NodeSaml {
    /// Starts an application that trusts the default tenant of a node.
    pub fn start(node: &Node) -> Self {
        require(Requirement::Npm);
        let mut command = Command::new("node");
        command.arg(workspace().join("target/peers/saml/application.mjs"));
        command.arg(format!("{}/tenants/default/saml/metadata", node.api.base()));
        let mut child = command.stdout(Stdio::piped()).spawn().expect("Node.js starts");
        let output = child.stdout.take().expect("standard output is piped");
        let url = BufReader::new(output).lines().map_while(Result::ok).next();
        Self { child, site: Api::new(&url.expect("the application's URL")) }
    }

    /// Starts a login. If Janua sends an assertion, returns its groups in alphabetical order.
    pub async fn log_in(&self, browser: &mut Visitor) -> Option<String> {
        browser.page = self.site.get("/login").await;
        let base: Url = browser.page.header("location").parse().expect("a URL");
        while browser.page.headers.contains_key("location") {
            let url = base.join(browser.page.header("location")).expect("a URL");
            let path = format!("{}?{}", url.path(), url.query().unwrap_or_default());
            browser.receive(browser.request(Method::GET, &path)).await;
        }
        assert!([200, 403].contains(&browser.page.status), "{:?}", browser.page);
        let (_, field) = browser.page.text.split_once("name=\"SAMLResponse\"")?;
        let form = format!("SAMLResponse={}", attribute(field, "value").replace('+', "%2B"));
        Some(answer(self.site.request(Method::POST, "/acs").body(form)).await.text)
    }
}

impl Drop for NodeSaml {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
