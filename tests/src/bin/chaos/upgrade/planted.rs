//! The changes that `tests/fixtures/next-version.patch` plants in the next program: a rule, a command and a field.

use janua_tests::{Node, Session, User};
use serde_json::{Value, json};

use super::nodes::Nodes;

/// The endpoint of the new command, which removes the new field `jobTitle`.
const NEW_ENDPOINT: &str = "/users/me/job-title";

/// A user of the old program, who tries the changes.
pub struct PlantedChanges {
    user: User,
}

impl PlantedChanges {
    pub async fn create(node: &Node) -> Self {
        Self { user: node.register("early-adopter").await }
    }

    /// Tries the changes at every node.
    pub async fn check(&self, nodes: &Nodes, leader: usize) {
        let session = self.user.log_in().await;
        for number in 1..=3 {
            let session = session.at(nodes.cluster.node(number));
            if nodes.is_upgraded() {
                expect_available(&session).await;
            } else {
                expect_unavailable(&session, nodes.is_old(number), nodes.is_old(leader)).await;
            }
        }
    }
}

/// Returns the new field, an old one, and the locale that the changed rule sets at each update.
async fn profile(session: &Session) -> [Value; 3] {
    let profile = session.me().await.expect_ok(200);
    ["jobTitle", "lastName", "locale"].map(|field| profile.data()[field].clone())
}

async fn expect_available(session: &Session) {
    session.put("/users/me", json!({ "jobTitle": "Pilot", "lastName": "B" })).await.expect_ok(200);
    assert_eq!(profile(session).await, ["Pilot", "B", "es"]);
    session.delete(NEW_ENDPOINT).await.expect_ok(200);
    assert!(profile(session).await[0].is_null());
    // The field keeps a value, so that the following backups, snapshots and digests contain it.
    session.put("/users/me", json!({ "jobTitle": "Captain" })).await.expect_ok(200);
}

async fn expect_unavailable(session: &Session, is_old: bool, has_old_leader: bool) {
    for name in ["B", "A"] {
        session.put("/users/me", json!({ "lastName": name })).await.expect_ok(200);
    }
    let mut refusals = Vec::new();
    if has_old_leader {
        // The leader parses the request, and ignores unknown fields.
        session.put("/users/me", json!({ "jobTitle": "Pilot" })).await.expect_ok(200);
    } else {
        let changes = json!({ "jobTitle": "Pilot", "lastName": "B" });
        refusals.push(session.put("/users/me", changes).await);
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
    }
    assert_eq!(profile(session).await, [Value::Null, "A".into(), Value::Null]);
}
