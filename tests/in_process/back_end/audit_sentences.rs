//! The names of people, objects and settings in the sentences of an organization's audit log.

use janua_tests::wait;
use serde_json::{Value, json};

use super::audit_page::{Reader, body};
use super::{Product, data, text};

const ALICE: &str = "John (alice@example.com)";
const BOB: &str = "John (bob@example.com)";

/// Returns the sentences of the first page, without their actors.
async fn sentences(reader: &Reader<'_>, filter: &str) -> Vec<String> {
    let rows = reader.rows(filter).await;
    rows.iter().map(|row| row.split_once(" | ").unwrap().0.to_owned()).collect()
}

async fn enable_access_keys(product: &Product) {
    let settings = json!({ "settings": { "accessKeys": { "enabled": true } } });
    product.must("PATCH /tenant", settings).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_former_member_keeps_the_name_that_the_organization_knew_until_the_erasure() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let bob = &product.bob.id;
    enable_access_keys(&product).await;
    product.must(&format!("POST ~/members/{bob}/role"), json!({ "role": "admin" })).await;
    data(product.send(&product.bob.token, "PATCH ~", json!({ "name": "Acme Ltd" })).await);
    let key = json!({ "name": "Laptop of Bob", "organizationId": product.acme });
    product.must(&format!("POST /users/{bob}/access-keys"), key).await;
    product.must(&format!("DELETE ~/members/{bob}"), Value::Null).await;
    let rename = json!({ "firstName": "Robert", "email": "bob@bank.example" });
    product.must(&format!("PATCH /users/{bob}"), rename).await;

    let shown = sentences(&alice, "").await;
    assert!(shown.contains(&format!("{BOB} was removed from the organization")), "{shown:#?}");
    assert!(shown.contains(&"The access key Laptop of Bob was revoked".into()), "{shown:#?}");
    // No event on this page contains his name.
    assert_eq!(
        alice.rows("kind=organization").await[0],
        format!("The organization’s settings were changed: Name | {BOB}")
    );
    let page = alice.open("").await;
    assert!(!body(&page).contains("Robert") && !body(&page).contains("bank.example"));
    // The removal has the name itself, because the retention removes earlier events first.
    let removals = product.get("/events?after=0&types=organization.member_removed").await;
    assert_eq!(removals["events"][0]["data"]["object"]["email"], "bob@example.com");

    product.must(&format!("DELETE /users/{bob}"), Value::Null).await;
    wait::until("the names are erased", async || {
        let events = product.get("/events?after=0&limit=1000").await.to_string();
        (!events.contains("bob@") && !events.contains("Laptop")).then_some(())
    })
    .await;
    let page = alice.open("").await;
    assert!(!body(&page).contains("bob@") && !body(&page).contains("Laptop"));
    let removed = format!("Former member ({bob}) was removed from the organization");
    assert!(sentences(&alice, "").await.contains(&removed));
    assert_eq!(product.get("/audit/verify").await["valid"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_role_or_group_keeps_its_name() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let owner = &product.alice.token;
    let assign = format!("POST ~/members/{}/role", product.bob.id);
    let role = data(product.send(owner, "POST /roles", json!({ "name": "Payer" })).await);
    for role in [&role["id"], &json!("viewer")] {
        product.must(&assign, json!({ "role": role })).await;
    }
    let delete = format!("DELETE /roles/{}", text(&role["id"]));
    assert!(product.send(owner, &delete, Value::Null).await.status < 300);
    assert_eq!(alice.rows("").await[0], format!("The role Payer was deleted | {ALICE}"));
    // No event on this page contains the name of the role.
    assert_eq!(
        sentences(&alice, "person=bob@example.com").await[0],
        format!("The role of {BOB} changed from Payer to Viewer")
    );

    let token = text(&product.must("POST ~/scim/token", json!({})).await["token"]);
    let group = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"],
        "displayName": "Finance",
    });
    let group = product.send(&token, "POST /scim/v2/Groups", group).await.json();
    let delete = format!("DELETE /scim/v2/Groups/{}", text(&group["id"]));
    assert_eq!(product.send(&token, &delete, Value::Null).await.status, 204);
    assert_eq!(
        sentences(&alice, "kind=roles").await[..2],
        ["The group Finance was deleted", "The group Finance was created"]
    );
    for (event_type, field, name) in
        [("role.deleted", "name", "Payer"), ("group.deleted", "displayName", "Finance")]
    {
        let page = product.get(&format!("/events?after=0&types={event_type}")).await;
        assert_eq!(page["events"][0]["data"]["object"][field], name);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn access_keys_webhooks_and_connections_have_names_and_api_keys_have_none() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let owner = &product.alice.token;
    enable_access_keys(&product).await;
    let backend = product.key_with(&["*"]).await;
    let key = json!({ "name": "Nightly export", "role": "viewer" });
    let webhook = json!({ "url": "https://hooks.example/s3cret", "events": ["group.deleted"] });
    let connection = json!({ "type": "oidc", "enabled": false });
    for (credential, path, new) in [
        (&backend, "~/access-keys", key),
        (owner, "/webhooks", webhook),
        (&backend, "~/connections", connection),
    ] {
        let created = data(product.send(credential, &format!("POST {path}"), new).await);
        let delete = format!("DELETE {path}/{}", text(&created["id"]));
        assert!(product.send(credential, &delete, Value::Null).await.status < 300, "{delete}");
    }
    let expected = [
        "The single sign-on connection OIDC was deleted | Janua (system)".to_owned(),
        "The single sign-on connection OIDC was created | Janua (system)".to_owned(),
        format!("The webhook to hooks.example was deleted | {ALICE}"),
        format!("The webhook to hooks.example was created | {ALICE}"),
        "The access key Nightly export was revoked | Janua (system)".to_owned(),
        "The access key Nightly export was created | Janua (system)".to_owned(),
    ];
    assert_eq!(alice.rows("").await[..6], expected);
    let page = alice.open("").await;
    assert!(!body(&page).contains("s3cret") && !body(&page).contains("Back office"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_names_its_settings_and_a_scim_token_is_issued_or_revoked() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    product.must("POST ~/scim/token", json!({})).await;
    assert!(product.call("DELETE ~/scim/token", Value::Null).await.status < 300);
    let changes = json!({ "name": "Acme Ltd", "settings": { "allowImpersonation": false } });
    product.must("PATCH ~", changes).await;
    let rename = json!({ "firstName": "Robert", "lastName": "Miller" });
    product.must(&format!("PATCH /users/{}", product.bob.id), rename).await;
    let expected = [
        "The account of Robert Miller (bob@example.com) was changed: First name, Last name",
        "The organization’s settings were changed: Name, Do not let Janua support act as a member",
        "The SCIM token was revoked",
        "A new SCIM token was issued",
    ];
    assert_eq!(sentences(&alice, "").await[..4], expected);
    assert_eq!(sentences(&alice, "lang=de").await[3], "Ein neues SCIM-Token wurde ausgestellt");
}
