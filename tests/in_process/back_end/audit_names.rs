//! Actors of events, and the names for the ids in a page of events.

use serde_json::{Value, json};

use super::{Product, data, text};

#[tokio::test(flavor = "multi_thread")]
async fn events_are_found_by_their_actor_and_name_what_still_exists() {
    let product = Product::new().await;
    let alice = &product.alice;
    let bob = &product.bob;
    let key = product.key_with(&["users:write"]).await;
    let suspend = format!("POST /users/{}/suspend", bob.id);
    data(product.send(&key, &suspend, json!({})).await);
    let find = async |query: Value| product.must("POST /audit/events", query).await;
    let suspended = find(json!({ "eventType": "user.suspended" })).await;
    let actor = text(&suspended["events"][0]["details"]["actor"]);
    let names = json!({ &actor: "Back office", &bob.id: "John (bob@example.com)" });
    assert_eq!(suspended["names"], names);

    let types = |page: Value| -> Value {
        page["events"].as_array().unwrap().iter().map(|event| event["eventType"].clone()).collect()
    };
    let caused = find(json!({ "actor": actor })).await;
    assert_eq!(caused["totalCount"], 2, "{caused}");
    assert_eq!(
        types(find(json!({ "actor": actor, "eventType": "user.*" })).await),
        json!(["user.suspended"])
    );
    assert_eq!(types(find(json!({ "actor": "operator" })).await), json!([]));

    product.must(&format!("DELETE /users/{}", bob.id), Value::Null).await;
    let names = find(json!({})).await["names"].clone();
    assert_eq!((names.get(&bob.id), &names[&product.acme]), (None, &json!("Acme")));
    assert_eq!(names[&alice.id], "John (alice@example.com)");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_objects_of_events_have_names() {
    let product = Product::new().await;
    let role = json!({ "name": "Payer", "permissions": ["billing:read"] });
    let role = data(product.send(&product.alice.token, "POST /roles", role).await);
    let client = json!({ "name": "Café", "redirectUris": ["https://a.example/"] });
    let client = product.must("POST /clients", client).await;
    let api = json!({ "name": "Orders", "identifier": "https://api.example" });
    let api = product.must("POST /resource-servers", api).await;
    let events = product.must("POST /audit/events", json!({})).await;
    for object in [role, client, api] {
        assert_eq!(events["names"][text(&object["id"])], object["name"]);
    }
    for (search, count) in [("AFE", 1), ("tea", 0)] {
        assert_eq!(product.get(&format!("/clients?search={search}")).await["totalCount"], count);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_organization_learns_no_name_or_actor_beyond_its_members() {
    let product = Product::new().await;
    let alice = &product.alice;
    let bob = &product.bob;
    let suspend = format!("POST /users/{}/suspend", bob.id);
    data(product.send(&product.server.operator, &suspend, json!({})).await);
    let find =
        async |query: Value| data(product.send(&alice.token, "POST /audit/events", query).await);
    assert_eq!(find(json!({ "eventType": "user.suspended" })).await["totalCount"], 1);
    assert_eq!(find(json!({ "actor": "operator" })).await["totalCount"], 0, "Bob is a guest");
    assert_eq!(find(json!({})).await["names"][&bob.id], "John (bob@example.com)");

    product.must(&format!("DELETE ~/members/{}", bob.id), Value::Null).await;
    let rename = json!({ "firstName": "Robert", "email": "bob@bank.example" });
    product.must(&format!("PATCH /users/{}", bob.id), rename).await;
    let names = json!({
        &alice.id: "John (alice@example.com)",
        &bob.id: "John (bob@example.com)",
        &product.acme: "Acme",
    });
    assert_eq!(find(json!({})).await["names"], names);
}
