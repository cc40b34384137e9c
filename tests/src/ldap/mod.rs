//! LDAP directories: OpenLDAP's slapd, and a scripted server that can misbehave. Both have the same layout.

mod scripted;
mod slapd;

use reqwest::Method;
use serde_json::{Value, json};

pub use self::scripted::{Fault, ScriptedDirectory};
pub use self::slapd::Slapd;
use crate::{Node, Response, wait};

/// Password of all users.
pub const PASSWORD: &str = "Directory-river-58!";
/// Name of the service account.
pub const BIND_DN: &str = "cn=janua,dc=corp,dc=example";
/// Its password.
pub const BIND_PASSWORD: &str = "Service-river-17!";

const PEOPLE: &str = "ou=people,dc=corp,dc=example";
const GROUPS: &str = "ou=groups,dc=corp,dc=example";

/// The DN of a user.
pub fn user_dn(name: &str) -> String {
    format!("uid={name},{PEOPLE}")
}

/// The DN of a group.
pub fn group_dn(name: &str) -> String {
    format!("cn={name},{GROUPS}")
}

fn connection(preset: &str, port: u16) -> Value {
    json!({
        "name": "Corp", "preset": preset, "urls": [format!("ldap://127.0.0.1:{port}")],
        "bindDn": BIND_DN, "bindPassword": BIND_PASSWORD,
        "users": { "baseDn": PEOPLE }, "groups": { "baseDn": GROUPS },
    })
}

/// Starts a node that may reach directories on this machine.
pub async fn start_node() -> Node {
    Node::with("outbound.allow_private_addresses", true).start().await
}

/// Creates a connection, and returns its id after the first run.
pub async fn connect(node: &Node, body: Value) -> String {
    let id =
        node.manage(Method::POST, "/ldap-connections", body).await.expect_ok(201).text_of("id");
    last_run(node, &id).await;
    id
}

/// Waits for the end of the newest run, and returns it.
pub async fn last_run(node: &Node, id: &str) -> Value {
    let path = format!("/ldap-connections/{id}/runs?limit=1");
    wait::until("the run has ended", async || {
        let run = node.manage(Method::GET, &path, Value::Null).await.body["data"]["runs"][0].take();
        run["finishedAt"].is_string().then_some(run)
    })
    .await
}

/// Requests a run.
pub async fn start_run(node: &Node, id: &str, body: Value) -> Response {
    node.manage(Method::POST, &format!("/ldap-connections/{id}/sync"), body).await
}

/// Starts a run, and returns it after its end.
pub async fn synchronize(node: &Node, id: &str) -> Value {
    start_run(node, id, Value::Null).await.expect_ok(202);
    last_run(node, id).await
}

/// Signs in with a username and the password of all users.
pub async fn log_in(node: &Node, name: &str) -> Response {
    node.api.post("/auth/login", json!({ "username": name, "password": PASSWORD })).await
}
