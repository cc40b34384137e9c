//! Client that sends the examples of the API reference to the nodes of a cluster in turn.

use std::collections::{BTreeMap, BTreeSet};

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::{Node, answer};
use janua_tests::reference::{self, Section};
use janua_tests::{Response, wait};
use serde_json::Value;

pub struct Client<'a> {
    cluster: &'a Cluster,
    sections: Vec<Section>,
    /// Endpoints that have responded with success.
    called: BTreeSet<String>,
    turn: usize,
    /// Values of the parameters in paths, such as `{orgId}`.
    pub parameters: BTreeMap<&'static str, String>,
    /// Number of the node that receives no requests.
    pub killed: Option<usize>,
}

impl<'a> Client<'a> {
    pub fn new(cluster: &'a Cluster) -> Self {
        let sections = reference::sections();
        let called = BTreeSet::new();
        Self { cluster, sections, called, turn: 0, parameters: BTreeMap::new(), killed: None }
    }

    fn next_node(&mut self) -> &'a Node {
        loop {
            self.turn += 1;
            let number = self.turn % self.cluster.nodes().len() + 1;
            if self.killed != Some(number) {
                return self.cluster.node(number);
            }
        }
    }

    /// Sends a request such as `GET /users/me` to the next node, with a token or key unless that is empty. It repeats
    /// the request while the cluster has no leader.
    pub async fn send(&mut self, token: &str, line: &str, body: Value) -> Response {
        let (method, path) = line.split_once(' ').expect("a method and a path");
        let parameters = self.parameters.iter();
        let path =
            parameters.fold(path.to_owned(), |path, (name, value)| path.replace(*name, value));
        let mut request = self.next_node().api.request(method.parse().expect("a method"), &path);
        if method == "POST" {
            request = request.header("Idempotency-Key", format!("{:032}", self.turn));
        }
        if token.starts_with("jsk_") {
            request = request.header("X-API-Key", token);
        } else if !token.is_empty() {
            request = request.bearer_auth(token);
        }
        if !body.is_null() {
            request = request.json(&body);
        }
        wait::until(&format!("{line} is served"), async || {
            let response = answer(request.try_clone().expect("a body in memory")).await;
            (response.status != 503).then_some(response)
        })
        .await
    }

    /// Sends the example of an endpoint, and asserts the documented status.
    pub async fn call(&mut self, token: &str, line: &str) -> Response {
        self.call_with(token, line, Value::Null).await
    }

    /// Sends the example of an endpoint with other values for some fields, and asserts the documented status.
    pub async fn call_with(&mut self, token: &str, line: &str, fields: Value) -> Response {
        let endpoint = line.split_once('?').map_or(line, |(endpoint, _)| endpoint);
        let section = self.sections.iter().find(|section| title(section) == endpoint);
        let section = section.unwrap_or_else(|| panic!("the reference lacks {endpoint}")).clone();
        let mut body = section.request.unwrap_or_default();
        for (name, value) in fields.as_object().into_iter().flatten() {
            body[name] = value.clone();
        }
        let response = self.send(token, line, body).await;
        let statuses = section.response.map_or(vec![200, 302], |(status, _)| vec![status]);
        assert!(statuses.contains(&response.status), "{line}: {response:?}");
        self.called.insert(endpoint.to_owned());
        response
    }

    /// Returns the token in the newest email to a user.
    pub async fn mailed_token(&mut self, email: &str) -> String {
        let mails = self.next_node().api.mails_shown_to(OPERATOR_TOKEN).await;
        let mail = mails.iter().find(|mail| mail.to == email && !mail.is_change_notice());
        mail.expect("an email").token()
    }

    /// Asserts that the next node rejects an access token.
    pub async fn expect_revoked(&mut self, token: &str) {
        self.send(token, "GET /users/me", Value::Null).await.expect_error(401, "session_revoked");
    }

    /// Returns the endpoints of the reference that were not called.
    pub fn missed_endpoints(&self) -> Vec<String> {
        self.sections.iter().map(title).filter(|title| !self.called.contains(title)).collect()
    }
}

fn title(section: &Section) -> String {
    format!("{} {}", section.method, section.path)
}
