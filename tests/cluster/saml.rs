//! SAML on three nodes: an assertion gives one session, also across a failover.

use janua_tests::browser::parameter;
use janua_tests::cluster::Cluster;
use janua_tests::customers::Customer;
use janua_tests::node::send;
use janua_tests::saml::{
    APPLICATION, Connection, Login, Provider, exchange, form, redirect_target,
};
use janua_tests::{Node, Response, concurrently};
use serde_json::json;

/// A response of the provider, with the login that it answers, if any.
struct Attempt {
    xml: String,
    login: Option<Login>,
}

impl Attempt {
    /// Returns an attempt that the application initiates, and one that the provider initiates.
    async fn both(node: &Node, provider: &Provider, connection: &Connection) -> [Self; 2] {
        let assertion = || provider.assertion(connection, "alice@acme.example");
        let login = Login::start(&node.api, connection).await;
        [
            Self {
                xml: login.answered_by(assertion()).signed_by(&provider.key),
                login: Some(login),
            },
            Self { xml: assertion().signed_by(&provider.key), login: None },
        ]
    }

    /// Posts the response 64 times at once, to all nodes. Returns the redirects with a code.
    /// A dead node does not respond.
    async fn post(&self, cluster: &Cluster, connection: &Connection) -> Vec<Response> {
        let state = self.login.as_ref().map(Login::relay_state);
        let post = |number: usize| {
            send(form(&cluster.node(1 + number % 3).api, connection, &self.xml, state.as_deref()))
        };
        let responses = concurrently(64, post).await.into_iter().flatten();
        responses.filter(|response| response.header("location").contains("code=")).collect()
    }

    /// Completes the login at a node; returns the number of the user's sessions.
    async fn complete(&mut self, node: &Node, posted: &Response) -> usize {
        let code = match &mut self.login {
            Some(login) => {
                login.browser.at(&node.api);
                login.follow(posted).await.expect("a code")
            }
            None => parameter(&redirect_target(posted), "code"),
        };
        exchange(&node.api, &code).await.list().await.len()
    }
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn an_assertion_posted_64_times_gives_one_session_even_across_a_failover() {
    let cluster = Cluster::with(3, &[("outbound.allow_private_addresses", "true")]).await;
    let first = cluster.node(1);
    let provider = Provider::start().await;
    first.configure(json!({ "redirectUrls": [APPLICATION] })).await;
    let acme = Customer::create(first, "acme").await;
    first.verifies_domain(&acme.id, &acme.domain).await;
    let fields =
        json!({ "metadataXml": provider.metadata(), "idpInitiatedRedirectUri": APPLICATION });
    let connection = acme.connect_saml(fields).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let survivor = cluster.other_than(&[leader]);
    let attempts = async || Attempt::both(cluster.node(leader), &provider, &connection).await;
    let mut spent = attempts().await;
    let mut open = attempts().await;
    let racing = attempts().await;
    let mut sessions = 0;
    let mut expect_one_session = async |attempts: &mut [Attempt; 2]| {
        for attempt in attempts {
            let accepted = attempt.post(&cluster, &connection).await;
            assert_eq!(accepted.len(), 1);
            sessions += 1;
            assert_eq!(attempt.complete(survivor, &accepted[0]).await, sessions);
        }
    };
    expect_one_session(&mut spent).await;

    // The leader dies during these posts. The only successful response may be lost with it.
    let (solicited, unsolicited, ()) = tokio::join!(
        racing[0].post(&cluster, &connection),
        racing[1].post(&cluster, &connection),
        async {
            cluster.node(leader).api.get("/health/live").await;
            cluster.node(leader).kill_9();
        }
    );
    acme.owner.session.at(survivor).wait_until_accepted().await;
    for attempt in &spent {
        assert_eq!(attempt.post(&cluster, &connection).await.len(), 0);
    }
    expect_one_session(&mut open).await;
    for (attempt, during) in racing.iter().zip([solicited, unsolicited]) {
        assert!(during.len() + attempt.post(&cluster, &connection).await.len() <= 1);
    }
}
