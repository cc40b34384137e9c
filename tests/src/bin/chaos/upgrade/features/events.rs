//! Events of the old program. From data version 2, a node compresses the blocks of events that it writes.

use janua_tests::Node;
use janua_tests::restored_tenant::expect_valid_audit_log;
use reqwest::Method;
use serde_json::{Value, json};

pub struct Events {
    /// A user who does nothing later.
    user: String,
    listed: Value,
    exported: Vec<String>,
}

impl Events {
    pub async fn create(node: &Node) -> Self {
        let user = node.register("paula").await;
        user.log_in().await.log_out().await;
        let (listed, exported) = (list(node, &user.id).await, export(node).await);
        assert_eq!(listed[0]["verified"], true, "{listed}");
        Self { user: user.id, listed, exported }
    }

    pub async fn check(&self, node: &Node, is_upgraded: bool) {
        assert_eq!(list(node, &self.user).await, self.listed);
        if is_upgraded {
            let size = async |series| node.metric(series).await.expect("a size");
            assert!(size("janua_stored_bytes").await < size("janua_kept_bytes").await);
            assert_eq!(export(node).await[..self.exported.len()], self.exported);
            expect_valid_audit_log(node, "default").await;
        }
    }
}

async fn list(node: &Node, user: &str) -> Value {
    let found = node.manage(Method::POST, "/audit/events", json!({ "userId": user })).await;
    found.expect_ok(200).data()["events"].clone()
}

/// Returns the lines of the export, without the heads, which each export signs again.
async fn export(node: &Node) -> Vec<String> {
    let export = node.manage(Method::GET, "/audit/export", Value::Null).await.expect_http(200);
    export.text.lines().filter(|line| !line.starts_with(r#"{"head":"#)).map(String::from).collect()
}
