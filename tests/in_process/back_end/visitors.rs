//! The requests that the middleware of an application sends for its visitors.

use janua_services::jwt::Jwt;
use janua_tests::visitor::form_token;

use super::*;
use crate::clock::Machine;
use crate::support::send;

const ADDRESS: &str = "x-janua-visitor-address";
const APPLICATION_KEY: &str = "x-janua-application-key";

impl Product {
    /// Signs Bob in, and returns a body with his refresh token.
    async fn session_of_bob(&self) -> Value {
        let login = self.server.log_in("bob@example.com").await;
        json!({ "refreshToken": login["session"]["refreshToken"] })
    }

    /// Refreshes a session with the idempotency key `key`, and returns the new tokens.
    async fn rotate(&self, session: &Value) -> Value {
        let request = Request::post("/auth/refresh").header("idempotency-key", "key");
        data(self.server.send(request, session).await)
    }
}

#[tokio::test]
async fn a_check_gives_the_named_organization_or_none() {
    let product = Product::new().await;
    let globex = json!({ "name": "Globex", "ownerId": product.bob.id });
    product.must("POST /organizations", globex).await;
    let session = product.session_of_bob().await;
    let in_acme =
        json!({ "refreshToken": session["refreshToken"], "organizationId": product.acme });
    let checked = product.must("POST /sessions/check", in_acme.clone()).await;
    assert_eq!(checked["organization"]["name"], "Acme");
    assert!(checked["permissions"].as_array().unwrap().contains(&json!("content:read")));

    product.must(&format!("DELETE ~/members/{}", product.bob.id), Value::Null).await;
    let checked = product.must("POST /sessions/check", in_acme).await;
    let claims: Value = Jwt::new(&text(&checked["accessToken"])).claims().unwrap();
    let rights = json!([checked["organization"], checked["permissions"], claims["org"]]);
    assert_eq!(rights, json!([null, [], null]));
    assert_eq!(
        product.must("POST /sessions/check", session).await["organization"]["name"],
        "Globex"
    );
}

#[tokio::test]
async fn a_check_needs_the_key_of_its_application_and_a_token_that_works() {
    let machine = Machine::default();
    let product = Product::on(machine.server().await).await;
    let session = product.session_of_bob().await;
    let without_key = product.server.post("/sessions/check", session.clone()).await;
    without_key.expect_error(403, "insufficient_permissions");
    let shop = json!({ "name": "Shop", "sdk": { "origin": "https://shop.example" } });
    let other_key = text(&product.must("POST /clients", shop).await["secretKey"]);
    let foreign = product.send(&other_key, "POST /sessions/check", session.clone()).await;
    foreign.expect_error(401, "invalid_token");

    let rotated = product.rotate(&session).await;
    machine.pass(11_000);
    product.must("POST /sessions/check", session).await;
    product.must("POST /sessions/check", rotated.clone()).await;
    product.must("POST /auth/logout", rotated.clone()).await;
    product.call("POST /sessions/check", rotated).await.expect_error(401, "session_revoked");
}

#[tokio::test]
async fn a_check_with_a_replaced_successor_ends_the_session() {
    let machine = Machine::default();
    let product = Product::on(machine.server().await).await;
    let stolen = product.session_of_bob().await;
    let of_user = product.rotate(&stolen).await;
    machine.pass(11_000);
    product.must("POST /sessions/check", of_user.clone()).await;
    let of_thief = product.must("POST /auth/refresh", stolen).await;
    product.call("POST /sessions/check", of_user).await.expect_error(401, "token_used");
    product.call("POST /auth/refresh", of_thief).await.expect_error(401, "session_revoked");
    let events = product.must("GET /events?types=session.reuse_detected", Value::Null).await;
    assert_eq!(events["events"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn a_logout_works_after_a_lost_refresh() {
    let machine = Machine::default();
    let product = Product::on(machine.server().await).await;
    let session = product.session_of_bob().await;
    let rotated = product.rotate(&session).await;
    machine.pass(11_000);
    product.must("POST /auth/logout", session).await;
    product.call("POST /auth/refresh", rotated).await.expect_error(401, "session_revoked");
}

#[tokio::test]
async fn the_key_of_an_application_states_an_address_and_adds_no_right() {
    let product = Product::new().await;
    let server = &product.server;
    let acme = format!("/organizations/{}", product.acme);
    product.must("PATCH ~", json!({ "settings": { "allowedIpRanges": ["10.1.0.0/16"] } })).await;
    let get = async |path: &str, key: &str, address: &str| {
        let request = bearing(Request::get(path), &product.bob.token);
        send(&server.app, request.header(APPLICATION_KEY, key).header(ADDRESS, address), "").await
    };
    let remaining = |it: TestResponse| it.header("x-ratelimit-remaining").parse::<u32>().unwrap();
    let own = remaining(server.get("/users/me", &product.bob.token).await);
    assert!((own - 1..=own).contains(&remaining(get(&acme, &server.secret, "10.1.2.3").await)));

    for address in ["10.1.2.3", "::ffff:10.1.2.3"] {
        assert_eq!(get(&acme, &server.secret, address).await.status, 200);
    }
    get(&acme, &server.secret, "10.2.2.3").await.expect_error(403, "ip_not_allowed");
    get(&acme, &server.secret, "office").await.expect_error(400, "validation_error");
    get(&acme, &server.publishable, "10.1.2.3").await.expect_error(400, "validation_error");
    get(&acme, "", "10.1.2.3").await.expect_error(400, "validation_error");

    get("/api-keys", &server.secret, "10.1.2.3")
        .await
        .expect_error(403, "insufficient_permissions");
    for path in ["/api-keys", "/scim/v2/Users"] {
        let anonymous = Request::get(path).header(APPLICATION_KEY, &server.secret);
        assert_eq!(send(&server.app, anonymous, "").await.status, 401, "{path}");
    }
    // The cache of checks keeps the addresses apart.
    for (address, name) in [("10.2.2.3", Value::Null), ("10.1.2.3", json!("Acme"))] {
        let current = data(get("/sessions/current", &server.secret, address).await);
        assert_eq!(current["organization"]["name"], name);
    }
}

#[tokio::test]
async fn an_ip_rule_does_not_judge_the_server_in_place_of_an_unknown_visitor() {
    let product = Product::new().await;
    let server = &product.server;
    let acme = format!("/organizations/{}", product.acme);
    let for_visitor = async || {
        let request = bearing(Request::get(&acme), &product.bob.token);
        send(&server.app, request.header(APPLICATION_KEY, &server.secret), "").await
    };
    assert_eq!(for_visitor().await.status, 200);
    let ranges = ["10.0.0.0/8", "127.0.0.0/8", "192.0.2.0/24"];
    product.must("PATCH ~", json!({ "settings": { "allowedIpRanges": ranges } })).await;
    assert_eq!(server.get(&acme, &product.bob.token).await.status, 200);
    for_visitor().await.expect_error(403, "ip_not_allowed");
}

#[tokio::test]
async fn one_request_lists_the_permissions_for_many_resources() {
    let product = Product::new().await;
    let bob = &product.bob;
    let grant = json!({ "permissions": ["content:read", "members:write"] });
    product.must(&format!("PUT ~/members/{}/resources/7", bob.id), grant).await;
    let line = format!("POST /users/{}/permissions/list", bob.id);
    let body = |count: u32| json!({ "resourceIds": (0..count).map(|id| id.to_string()).collect::<Value>() });
    let listed = data(product.send(&bob.token, &line, body(200)).await);
    assert_eq!(listed["resources"], json!({ "7": ["members:write"] }));
    assert!(listed["permissions"].as_array().unwrap().contains(&json!("content:read")));
    product.send(&bob.token, &line, body(201)).await.expect_error(400, "validation_error");
    let stranger = register(&product.server, "mallory").await;
    product.send(&stranger.token, &line, body(9)).await.expect_error(404, "organization_not_found");

    product.must(&format!("POST /users/{}/suspend", bob.id), json!({})).await;
    assert_eq!(product.must(&line, body(9)).await, json!({ "permissions": [], "resources": {} }));
}

#[tokio::test]
async fn an_application_can_demand_the_selection_of_the_only_organization() {
    let product = Product::new().await;
    let shop = json!({ "name": "Shop", "sdk": { "origin": "https://shop.example" } });
    product.must("POST /clients", shop).await;
    let cookies = product.server.sign_in("bob@example.com").await;
    let receives_code = async |prompt: &str, organization: &str| {
        let path =
            format!("/ui/continue?redirect_uri=https://shop.example/auth/callback&prompt={prompt}");
        let request = Request::post(path).header("cookie", &cookies);
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let fields = format!("formToken={}&organization={organization}", form_token(&cookies));
        send(&product.server.app, request, &fields).await.headers.contains_key("refresh")
    };
    assert!(receives_code("", "").await);
    assert!(!receives_code("select_organization", "").await);
    assert!(receives_code("select_organization", &product.acme).await);
}

#[tokio::test]
async fn a_token_with_large_claims_fits_a_header_of_nginx_and_the_check_has_its_permissions() {
    let product = Product::new().await;
    for number in 0..45 {
        let id = format!("reports-of-department-{number}:export-as-file");
        product
            .must("POST /permissions", json!({ "id": id, "name": id, "roles": ["viewer"] }))
            .await;
    }
    let metadata = json!({ "appMetadata": { "text": "x".repeat(3900) } });
    product.must(&format!("PATCH /users/{}", product.bob.id), metadata).await;
    let claims = json!([{ "name": "text", "value": "user.appMetadata.text" }]);
    product.must("PATCH /tenant", json!({ "settings": { "tokens": { "claims": claims } } })).await;
    let checked = product.must("POST /sessions/check", product.session_of_bob().await).await;
    assert!((5000..8000).contains(&text(&checked["accessToken"]).len()), "{checked}");
    assert!(checked["permissions"].as_array().unwrap().len() > 45);
}
