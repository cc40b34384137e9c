//! The changes of the later program: a field, a command, a rule and a message.

use janua_tests::cluster::Status;
use janua_tests::{Node, Session, User};
use serde_json::{Value, json};

use super::nodes::Nodes;

const NEW_ENDPOINT: &str = "/users/me/job-title";

/// A user of the old program, who tries the new features.
pub struct Features(User);

impl Features {
    pub async fn of(node: &Node) -> Self {
        Self(node.register("early-adopter").await)
    }

    /// Tries them at every node.
    pub async fn check(&self, nodes: &Nodes, leader: usize) {
        let session = self.0.log_in().await;
        for number in 1..=3 {
            let session = session.at(nodes.cluster.node(number));
            if nodes.is_upgraded() {
                let has_notices = |status: &Status| {
                    let ids = status.nodes("member");
                    ids.iter().all(|id| status.warns(&format!("a notice of node {id}")))
                };
                nodes.cluster.status_when(number, "all send the new field", has_notices).await;
                expect_available(&session).await;
            } else {
                expect_unavailable(&session, nodes.is_old(number), nodes.is_old(leader)).await;
            }
        }
    }
}

async fn profile(session: &Session) -> [Value; 3] {
    let profile = session.me().await.expect_ok(200);
    ["jobTitle", "lastName", "locale"].map(|field| profile.data()[field].clone())
}

async fn expect_available(session: &Session) {
    session.put("/users/me", json!({ "jobTitle": "Pilot", "lastName": "B" })).await.expect_ok(200);
    assert_eq!(profile(session).await, ["Pilot", "B", "es"]);
    session.delete(NEW_ENDPOINT).await.expect_ok(200);
    assert!(profile(session).await[0].is_null());
}

async fn expect_unavailable(session: &Session, is_old: bool, has_old_leader: bool) {
    for name in ["B", "A"] {
        session.put("/users/me", json!({ "lastName": name })).await.expect_ok(200);
    }
    let mut refusals = Vec::new();
    if has_old_leader {
        // The API ignores unknown fields.
        session.put("/users/me", json!({ "jobTitle": "Pilot" })).await.expect_ok(200);
    } else {
        refusals
            .push(session.put("/users/me", json!({ "jobTitle": "Pilot", "lastName": "B" })).await);
    }
    let command = session.delete(NEW_ENDPOINT).await;
    if is_old || has_old_leader {
        command.expect_error(404, "resource_not_found");
    } else {
        refusals.push(command);
    }
    for refusal in refusals {
        let text = refusal.expect_error(503, "service_unavailable").text;
        assert!(text.contains("finish the upgrade"), "{text}");
        assert!(text.contains("cluster.max_data_version"), "{text}");
    }
    assert_eq!(profile(session).await, [Value::Null, "A".into(), Value::Null]);
}
