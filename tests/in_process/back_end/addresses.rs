//! Support starts from an email address.

use super::*;

impl Product {
    async fn event_types(&self, query: Value) -> Vec<String> {
        let found = self.must("POST /audit/events", query).await;
        found["events"].as_array().unwrap().iter().map(|event| text(&event["eventType"])).collect()
    }

    async fn guess(&self, email: &str) -> u16 {
        let guess = json!({ "email": email, "password": "wrong-password" });
        self.server.post("/auth/login", guess).await.status
    }

    async fn blockers(&self, user: &str) -> Value {
        self.column(&format!("/users/{user}/login-check"), "blockers", "code").await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_finds_the_events_of_its_account_and_those_without_a_user() {
    let product = Product::new().await;
    let email = "carol@example.com";
    product.guess(email).await;
    product.must("POST ~/invites", json!({ "email": email })).await;
    let carol = product.must("POST /users", json!({ "email": email })).await;
    product.guess(email).await;
    product.guess("dave@example.com").await;

    let failed = "user.login_failed";
    let all = [failed, "user.created", "organization.invite_created", failed];
    assert_eq!(product.event_types(json!({ "email": "Carol@Example.com" })).await, all);
    assert_eq!(product.event_types(json!({ "userId": carol["id"] })).await, all[..2]);
    let of_type = json!({ "email": email, "eventType": failed });
    assert_eq!(product.event_types(of_type).await, [failed, failed]);
    assert_eq!(product.event_types(json!({ "email": email, "offset": 3 })).await, [failed]);
    let first = product.must("POST /audit/events", json!({ "email": email, "limit": 3 })).await;
    assert_eq!(first["totalCount"], 4);
    let rest = json!({ "email": email, "cursor": first["nextCursor"] });
    assert_eq!(product.event_types(rest).await, [failed]);

    // An organization finds no account by its address.
    for (email, expected) in [(email, &all[2..3]), ("bob@example.com", &[])] {
        let query = json!({ "email": email, "organizationId": product.acme });
        assert_eq!(product.event_types(query).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unknown_filter_is_refused() {
    let product = Product::new().await;
    let query = json!({ "mail": "bob@example.com" });
    product.call("POST /audit/events", query).await.expect_error(400, "validation_error");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_failures_name_a_network_whose_logins_meet_the_limit() {
    let server = TestServer::with(|it| it.rates.authentication = "3/h".parse().unwrap()).await;
    let product = Product::on(server).await;
    assert_eq!(product.guess("bob@example.com").await, 401);
    assert_eq!(product.get("/tenant/failures").await["failures"], json!([]));
    assert_eq!(product.guess("bob@example.com").await, 429);
    let failure = &product.get("/tenant/failures").await["failures"][0];
    assert_eq!([&failure["type"], &failure["name"]], ["rate_limit", "192.0.2.1"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_login_check_names_an_only_provider_that_is_off_and_a_suspended_tenant() {
    let product = Product::new().await;
    let offer = async |is_enabled: bool| {
        let github = json!({ "clientId": "id", "clientSecret": "secret", "enabled": is_enabled });
        product
            .must("PATCH /tenant", json!({ "settings": { "oauth": { "github": github } } }))
            .await
    };
    offer(true).await;
    let identities = json!([{ "provider": "github", "subject": "7" }]);
    let line =
        json!({ "email": "carol@example.com", "emailVerified": true, "identities": identities });
    let import = Request::post("/users/import").header("x-api-key", &product.server.secret);
    let import = import.header("content-type", "application/x-ndjson");
    data(crate::support::send(&product.server.app, import, &line.to_string()).await);
    let carol = text(&product.column("/users?email=carol@example.com", "users", "id").await[0]);
    assert_eq!(product.blockers(&carol).await, json!([]));
    offer(false).await;
    assert_eq!(product.blockers(&carol).await, json!(["provider_disabled"]));
    assert_eq!(product.blockers(&product.bob.id).await, json!([]));

    let operator = &product.server.operator;
    let tenant = json!({ "id": "ten_shop", "slug": "shop", "name": "Shop" });
    data(product.send(operator, "POST /admin/tenants", tenant).await);
    let in_shop = |request| bearing(request, operator).header("x-tenant-id", "ten_shop");
    let dave = json!({ "email": "dave@example.com" });
    let dave = data(product.server.send(in_shop(Request::post("/users")), &dave).await);
    data(product.send(operator, "POST /admin/tenants/ten_shop/suspend", json!({})).await);
    let check = in_shop(Request::get(format!("/users/{}/login-check", text(&dave["id"]))));
    let check = data(product.server.send(check, &Value::Null).await);
    assert_eq!(check["blockers"][0]["code"], "tenant_suspended");
}
