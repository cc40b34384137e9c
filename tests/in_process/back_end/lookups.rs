//! Filters and fields that take effect or are rejected, and are never dropped.

use serde_json::{Value, json};

use super::{Product, data, text};

#[tokio::test(flavor = "multi_thread")]
async fn a_server_lists_the_organizations_of_a_user() {
    let product = Product::new().await;
    let alice = &product.alice;
    let bob = &product.bob;
    product.must("POST /organizations", json!({ "name": "Bank", "ownerId": bob.id })).await;
    product.must("POST /organizations", json!({ "name": "Empty" })).await;
    for (query, roles) in [
        (format!("userId={}", bob.id), json!(["member", "owner"])),
        (format!("userId={}&role=owner", bob.id), json!(["owner"])),
        (format!("userId={}&search=ac", bob.id), json!(["member"])),
        (format!("userId={}&externalId=none", bob.id), json!([])),
        ("userId=usr_01jhmz5ajs9p9tbgc0n4d5x9xq".into(), json!([])),
        (format!("search={}", product.acme), json!([null])),
    ] {
        let path = format!("/organizations?{query}");
        assert_eq!(product.column(&path, "organizations", "userRole").await, roles, "{query}");
    }
    for query in ["role=owner", "userId=", "userId=bob", "externalId="] {
        let response = product.call(&format!("GET /organizations?{query}"), Value::Null).await;
        response.expect_error(400, "validation_error");
    }
    let of_bob = format!("/organizations?userId={}", bob.id);
    assert_eq!(data(product.server.get(&of_bob, &bob.token).await)["totalCount"], 2);
    product.server.get(&of_bob, &alice.token).await.expect_error(403, "insufficient_permissions");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_is_found_by_the_id() {
    let product = Product::new().await;
    let bob = &product.bob.id;
    let member = product.get(&format!("~/members/{bob}")).await;
    assert_eq!(member, product.get("~/members").await["members"][1]);
    assert_eq!(product.get(&format!("~/members?search={bob}")).await["members"], json!([member]));
    assert_eq!(product.get(&format!("~/members?search={bob}&role=owner")).await["totalCount"], 0);
    product.must(&format!("DELETE ~/members/{bob}"), Value::Null).await;
    let removed = product.call(&format!("GET ~/members/{bob}"), Value::Null).await;
    removed.expect_error(404, "resource_not_found");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_external_id_names_one_organization() {
    let product = Product::new().await;
    let bank = json!({
        "name": "Bank", "externalId": "a|1", "metadata": { "tier": 2 }, "maxMembers": 5, "plan": "pro",
    });
    let created = product.must("POST /organizations", bank.clone()).await;
    let path = format!("/organizations/{}", text(&created["id"]));
    let listed = product.get("/organizations?externalId=a%7C1").await;
    assert_eq!(listed["totalCount"], 1);
    for shown in [&created, &product.get(&path).await, &listed["organizations"][0]] {
        for field in ["externalId", "metadata", "maxMembers"] {
            assert_eq!(shown[field], bank[field], "{field}");
        }
    }
    assert_eq!(listed["organizations"][0]["plan"], "pro");
    let take = async |id: &str| product.call("PUT ~", json!({ "externalId": id })).await;
    take("a|1").await.expect_error(409, "external_id_taken");
    let changed = product.must(&format!("PUT {path}"), json!({ "externalId": "b" })).await;
    assert_eq!(changed["metadata"], bank["metadata"]);
    assert_eq!(take("a|1").await.status, 200, "a changed id is free");
    product.must(&format!("DELETE {path}"), Value::Null).await;
    assert_eq!(take("b").await.status, 200, "the id of a deleted organization is free");
    let cleared = product.must("PATCH ~", json!({ "externalId": null, "metadata": null })).await;
    assert_eq!((&cleared["externalId"], &cleared["metadata"]), (&Value::Null, &json!({})));
    assert_eq!(product.get("/organizations?externalId=b").await["totalCount"], 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_server_sets_its_fields_of_an_organization() {
    let product = Product::new().await;
    let owner = &product.alice.token;
    let fields = json!({ "externalId": "1", "metadata": { "tier": 2 }, "features": ["sso"], "maxMembers": 2 });
    let mut whole = product.must("PUT ~", fields.clone()).await;
    for (field, value) in fields.as_object().unwrap() {
        for (line, value) in [("POST /organizations", value), ("PUT ~", &Value::Null)] {
            let response = product.send(owner, line, json!({ "name": "Own", field: value })).await;
            response.expect_error(403, "insufficient_permissions");
        }
    }
    whole["name"] = "Renamed".into();
    assert_eq!(data(product.send(owner, "PUT ~", whole.clone()).await), whole, "no change of them");
    for invalid in
        [json!({ "maxMembers": 0 }), json!({ "features": ["ldap"] }), json!({ "metadata": [] })]
    {
        product.call("PUT ~", invalid).await.expect_error(400, "validation_error");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_is_found_by_address_id_and_external_id() {
    let product = Product::new().await;
    let new = json!({
        "email": "jimbob@example.com", "externalId": "7", "phoneNumber": "+4915112345678",
        "phoneVerified": true,
    });
    let jim = product.must("POST /users", new).await;
    assert_eq!((&jim["externalId"], &jim["phoneVerified"]), (&json!("7"), &json!(true)));
    let bob = &product.bob.id;
    let jim = text(&jim["id"]);
    let find = async |query: &str| product.column(&format!("/users?{query}"), "users", "id").await;
    assert_eq!(find("search=Bob@Example.com").await, json!([bob]), "a scan would find both");
    assert_eq!(find("search=ob@example.com").await, json!([bob, jim]));
    assert_eq!(find(&format!("search={jim}")).await, json!([jim]));
    assert_eq!(find("search=bob@example.com&status=suspended").await, json!([]));
    let set = async |id: Value| {
        product.must(&format!("PATCH /users/{bob}"), json!({ "externalId": id })).await
    };
    set(json!("77")).await;
    assert_eq!(find("externalId=7").await, json!([jim]));
    for (id, status, code) in [("7", 409, "identifier_taken"), ("usr_7", 400, "validation_error")] {
        let body = json!({ "externalId": id });
        product.call(&format!("PATCH /users/{bob}"), body).await.expect_error(status, code);
    }
    set(json!("8")).await;
    assert_eq!(find("externalId=8").await, json!([bob]));
    assert_eq!(find("externalId=77").await, json!([]));
    set(Value::Null).await;
    product.must(&format!("DELETE /users/{jim}"), Value::Null).await;
    assert_eq!(find("externalId=7").await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unknown_field_of_a_tenant_is_rejected() {
    let product = Product::new().await;
    let operator = &product.server.operator;
    for (line, body) in [
        ("PATCH /admin/tenants/default", json!({ "name": "New", "registration": "closed" })),
        ("POST /admin/tenants", json!({ "slug": "new", "registration": "closed" })),
    ] {
        let response = product.send(operator, line, body).await;
        response.expect_error(400, "validation_error");
        assert_eq!(response.json()["error"]["details"][0]["field"], "registration");
    }
    let tenants = data(product.server.get("/admin/tenants", operator).await);
    assert_eq!(tenants["totalCount"], 1);
    assert_ne!(tenants["tenants"][0]["name"], "New");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_user_without_a_phone_number_cannot_have_a_verified_one() {
    let new = json!({ "email": "jim@example.com", "phoneVerified": true });
    Product::new().await.call("POST /users", new).await.expect_error(400, "validation_error");
}
