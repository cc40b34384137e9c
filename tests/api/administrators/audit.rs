//! Administrators in the audit logs.

use super::*;

fn event<'a>(found: &'a Response, name: &str) -> &'a Value {
    let mut events = found.data()["events"].as_array().expect("events").iter();
    events
        .find(|event| event["eventType"] == name)
        .unwrap_or_else(|| panic!("{name}: {}", found.text))
}

#[tokio::test]
async fn the_log_of_a_tenant_names_the_administrator() {
    let node = Node::start().await;
    let ada = Administrator::with_role(&node, "admin").await;
    let change = json!({ "settings": { "redirectUrls": ["https://app.example.com/"] } });
    ada.send(Method::PATCH, "/tenant", change).await.expect_ok(200);
    let found = ada.send(Method::POST, "/audit/events", json!({})).await.expect_ok(200);
    let updated = event(&found, "tenant.updated");
    assert_eq!(updated["details"]["actor"], ada.id);
    assert!(updated["details"].to_string().contains("settings.redirectUrls"), "{updated}");
    assert!(found.data()["names"][&ada.id].is_string(), "{}", found.text);
    assert!(!found.text.contains("administrator.created"), "{}", found.text);
}

#[tokio::test]
async fn the_log_of_the_console_has_logins_administrators_and_tenants() {
    let node = Node::start().await;
    let mut ada = Administrator::with_role(&node, "operator").await;
    ada.sign_in().await;
    let acme = node.create_tenant("acme").await;
    let deleted = ada.delete(&format!("/admin/tenants/{acme}?purge=true")).await;
    assert!(deleted.status < 300, "{}", deleted.text);

    let found = ada.send(Method::POST, "/admin/audit/events", json!({})).await.expect_ok(200);
    assert_eq!(event(&found, "user.login")["userId"], ada.id);
    assert_eq!(event(&found, "administrator.created")["details"]["actor"], "operator");
    assert_eq!(event(&found, "tenant.created")["details"]["actor"], "operator");
    assert_eq!(event(&found, "tenant.deleted")["details"]["actor"], ada.id);
    let own = json!({ "userId": ada.id });
    let own = ada.send(Method::POST, "/admin/audit/events", own).await.expect_ok(200);
    event(&own, "administrator.link_redeemed");
}
