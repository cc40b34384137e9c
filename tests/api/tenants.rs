//! Assignment of requests to tenants.

use janua_tests::Node;
use janua_tests::Response;
use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn a_request_that_names_no_tenant_belongs_to_the_default_one() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let request = alice.session.request(Method::GET, "/users/me").header("X-Tenant-ID", "default");
    answer(request).await.expect_ok(200);
}

#[tokio::test]
async fn without_a_default_tenant_every_request_must_name_its_own() {
    let node = Node::with("tenancy.default_tenant", "").start().await;
    let registration = json!({ "email": "alice@example.com", "password": PASSWORD });
    let refused = node.api.post("/auth/register", registration.clone()).await;
    assert!((400..404).contains(&refused.status), "{}", refused.text);
    assert!(!refused.code().is_empty());
    let named = node.api.request(Method::POST, "/auth/register").json(&registration);
    answer(named.header("X-Tenant-ID", "default")).await.expect_ok(201);
    let login = node.api.request(Method::POST, "/auth/login").json(&registration);
    let login = answer(login.header("X-API-Key", node.keys().publishable)).await.expect_ok(200);
    let token = login.text_of("session.accessToken");
    node.api.me(&token).await.expect_ok(200);
    node.api.refresh(&login.text_of("session.refreshToken")).await.expect_ok(200);
}

#[tokio::test]
async fn contradicting_tenants_are_rejected() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let by_token =
        alice.session.request(Method::GET, "/users/me").header("X-Tenant-ID", "ten_other");
    answer(by_token).await.expect_error(403, "tenant_mismatch");
    let by_key = node.api.request(Method::POST, "/auth/login");
    let by_key = by_key.json(&json!({ "email": alice.email, "password": alice.password }));
    let by_key = by_key.header("X-API-Key", node.keys().publishable);
    answer(by_key.header("X-Tenant-ID", "ten_other")).await.expect_error(403, "tenant_mismatch");
}

#[tokio::test]
async fn an_operators_key_and_header_name_the_same_tenant() {
    let node = Node::start().await;
    let acme = make(&node, "acme").await.expect_ok(201);
    let key = acme.text_of("secretKey");
    register_at(&node, &key, "alice@example.com").await.expect_ok(201);
    let users = || {
        let request = node.api.request(Method::GET, "/users").header("X-API-Key", &key);
        request.bearer_auth(node.keys().operator)
    };
    assert_eq!(answer(users()).await.expect_ok(200).data()["totalCount"], 1, "those of acme");
    answer(users().header("X-Tenant-ID", acme.text_of("id"))).await.expect_ok(200);
    let other = answer(users().header("X-Tenant-ID", "default")).await;
    other.expect_error(403, "tenant_mismatch");
}

#[tokio::test]
async fn an_unknown_tenant_holds_nothing() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let login = node.api.request(Method::POST, "/auth/login").header("X-Tenant-ID", "ten_other");
    let login = login.json(&json!({ "email": alice.email, "password": alice.password }));
    let refused = answer(login).await;
    assert!((400..500).contains(&refused.status), "{}", refused.text);
    let keys = node.api.get("/tenants/ten_other/.well-known/jwks.json").await;
    keys.expect_error(404, "resource_not_found");
}

/// Sends a request with the operator token.
async fn operator(node: &Node, method: Method, path: &str, body: Value) -> Response {
    let request = node.api.request(method, path);
    answer(request.bearer_auth(node.keys().operator).json(&body)).await
}

async fn configure(node: &Node, settings: Value) -> Response {
    let body = json!({ "settings": settings });
    operator(node, Method::PATCH, "/admin/tenants/default", body).await
}

#[tokio::test]
async fn settings_are_merged_shown_and_outlive_a_restart() {
    let node = Node::start().await;
    let changed = configure(&node, json!({ "tokens": { "accessTtl": 60 } })).await.expect_ok(200);
    assert_eq!(changed.data()["settings"]["tokens"]["accessTtl"], 60);
    assert_eq!(changed.data()["settings"]["tokens"]["sessionTtl"], 604_800);
    configure(&node, json!({ "colour": "red" })).await.expect_error(400, "validation_error");
    node.restart().await;
    let shown =
        operator(&node, Method::GET, "/admin/tenants/default", json!({})).await.expect_ok(200);
    assert_eq!(shown.data()["settings"], changed.data()["settings"]);
    let back = configure(&node, json!({ "tokens": null })).await.expect_ok(200);
    assert_eq!(back.data()["settings"]["tokens"]["accessTtl"], 3600);
}

#[tokio::test]
async fn a_change_that_is_rejected_changes_nothing_and_says_where() {
    let node = Node::start().await;
    let body = json!({ "name": "Other", "settings": { "tokens": { "accessTtl": "an hour" } } });
    let refused = operator(&node, Method::PATCH, "/admin/tenants/default", body).await;
    let refused = refused.expect_error(400, "validation_error");
    let details = json!([{
        "field": "settings.tokens.accessTtl",
        "message": "expected a whole number"
    }]);
    assert_eq!(refused.body["error"]["details"], details);
    let shown = operator(&node, Method::GET, "/admin/tenants/default", json!({})).await;
    assert_eq!(shown.expect_ok(200).data()["name"], "Default");
}

#[tokio::test]
async fn a_new_tenants_settings_are_a_merge_patch_too() {
    let node = Node::start().await;
    let create = async |slug: &str, settings: Value| {
        let body = json!({ "slug": slug, "settings": settings });
        operator(&node, Method::POST, "/admin/tenants", body).await
    };
    let patch = json!({ "tokens": { "accessTtl": 60, "sessionTtl": null }, "sms": null });
    let made = create("acme", patch).await.expect_ok(201);
    let tokens = &made.data()["settings"]["tokens"];
    assert_eq!((&tokens["accessTtl"], &tokens["sessionTtl"]), (&json!(60), &json!(604_800)));
    let path = format!("/admin/tenants/{}", made.text_of("id"));
    let shown = operator(&node, Method::GET, &path, json!({})).await.expect_ok(200);
    assert_eq!(shown.data()["settings"], made.data()["settings"]);
    let private = json!({ "sms": { "webhookUrl": "https://127.0.0.1/sms" } });
    let refused = create("other", private).await.expect_error(400, "validation_error");
    assert_eq!(refused.body["error"]["details"][0]["field"], "settings.sms.webhookUrl");
    create("other", json!({})).await.expect_ok(201);
}

#[tokio::test]
async fn tenant_ids_are_unique() {
    let node = Node::start().await;
    let answers = janua_tests::concurrently(8, |number| {
        let api = node.api.over_new_connections();
        let token = node.keys().operator;
        async move {
            let request = api.request(Method::POST, "/admin/tenants").bearer_auth(token);
            answer(request.json(&json!({ "id": "acme", "slug": format!("acme-{number}") }))).await
        }
    });
    let (made, refused): (Vec<_>, Vec<_>) =
        answers.await.into_iter().partition(|answer| answer.status == 201);
    assert_eq!(made.len(), 1);
    for answer in refused {
        answer.expect_error(409, "slug_taken");
    }
    let key = made[0].text_of("publishableKey");
    register_at(&node, &key, "alice@example.com").await.expect_ok(201);
    let list = operator(&node, Method::GET, "/admin/tenants", json!({})).await.expect_ok(200);
    assert_eq!(list.data()["totalCount"], 2);
}

#[tokio::test]
async fn secrets_among_the_settings_are_kept_and_never_shown() {
    let node = Node::start().await;
    let google = json!({ "clientId": "a", "clientSecret": "hush-hush-hush" });
    let patch = json!({ "oauth": { "google": google }, "sms": { "secret": "hush-hush-hush" } });
    let changed = configure(&node, patch).await.expect_ok(200);
    assert_eq!(changed.data()["settings"]["oauth"]["google"]["clientId"], "a");
    assert!(!changed.text.contains("hush"), "{}", changed.text);
}

#[tokio::test]
async fn another_algorithm_signs_from_the_next_token_on_and_the_old_key_stays() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let patch = json!({ "tokens": { "signingAlgorithm": "EdDSA" } });
    configure(&node, patch).await.expect_ok(200);
    let keys = node.api.get("/.well-known/jwks.json").await;
    let algorithms: Vec<_> =
        keys.body["keys"].as_array().unwrap().iter().map(|key| key["alg"].clone()).collect();
    assert_eq!(algorithms, ["ES256", "EdDSA"]);
    alice.session.expect_active().await;
    alice.log_in().await.expect_active().await;
}

#[tokio::test]
async fn the_number_of_signing_keys_is_bounded() {
    let node = Node::start().await;
    let rotate = async || answer(node.server(Method::POST, "/tenant/signing-keys/rotate")).await;
    for _ in 1..10 {
        rotate().await.expect_ok(200);
    }
    let algorithm = json!({ "tokens": { "signingAlgorithm": "RS256" } });
    for refused in [rotate().await, configure(&node, algorithm.clone()).await] {
        let is_clear = refused.status == 400 && refused.text.contains("signing-keys/revoke");
        assert!(is_clear, "{}", refused.text);
    }
    let revoke = "/admin/tenants/default/signing-keys/revoke";
    node.operator(Method::POST, revoke, None).await.expect_ok(200);
    configure(&node, algorithm).await.expect_ok(200);
}

#[tokio::test]
async fn a_repeated_rotation_happens_once() {
    let node = Node::start().await;
    let rotate = async || {
        let request = node.api.request(Method::POST, "/admin/tenants/default/signing-keys/rotate");
        let request = request.bearer_auth(node.keys().operator);
        answer(request.header("Idempotency-Key", "rotate-once")).await.expect_ok(200)
    };
    assert_eq!(rotate().await.text_of("kid"), rotate().await.text_of("kid"));
    let keys = node.api.get("/.well-known/jwks.json").await;
    assert_eq!(keys.body["keys"].as_array().map(Vec::len), Some(2));
}

#[tokio::test]
async fn hidden_accounts_stay_hidden_when_a_registration_is_repeated() {
    let node = Node::start().await;
    configure(&node, json!({ "hideExistingAccounts": true })).await.expect_ok(200);
    node.api.registration("alice@example.com", PASSWORD).await.expect_ok(201);
    let register = async || {
        let request = node.api.request(Method::POST, "/auth/register");
        let request = request.json(&json!({ "email": "alice@example.com", "password": PASSWORD }));
        answer(request.header("Idempotency-Key", "is-alice-here")).await.expect_ok(201)
    };
    assert_eq!(register().await.text_of("user.id"), register().await.text_of("user.id"));
    // The first user gets the account after proving ownership of the address.
    node.api.login("alice@example.com", PASSWORD).await.expect_error(401, "invalid_credentials");
    let mails = node.mails_to("alice@example.com").await;
    let token = mails.last().expect("the first mail").token();
    let proof = json!({ "token": token, "password": PASSWORD });
    node.api.post("/auth/verify-email", proof).await.expect_ok(200);
    node.api.login("alice@example.com", PASSWORD).await.expect_ok(200);
}

async fn make(node: &Node, slug: &str) -> Response {
    let body = json!({ "name": "Acme Corporation", "slug": slug });
    operator(node, Method::POST, "/admin/tenants", body).await
}

async fn register_at(node: &Node, key: &str, email: &str) -> Response {
    let request = node.api.request(Method::POST, "/auth/register").header("X-API-Key", key);
    answer(request.json(&json!({ "email": email, "password": PASSWORD }))).await
}

#[tokio::test]
async fn a_new_tenant_has_keys_users_and_settings_of_its_own() {
    let node = Node::start().await;
    let acme = make(&node, "acme").await.expect_ok(201);
    has_exactly(acme.data(), &["id", "name", "slug", "settings", "publishableKey", "secretKey"]);
    let id = acme.text_of("id");
    assert!(id.starts_with("ten_"), "{id}");
    let key = acme.text_of("publishableKey");
    let alice = node.register("alice").await;
    let other = register_at(&node, &key, &alice.email).await.expect_ok(201);
    assert_ne!(other.text_of("user.id"), alice.id, "the same address, another tenant");
    let patch = json!({ "name": "Acme", "settings": { "registration": "closed" } });
    let path = format!("/admin/tenants/{id}");
    let changed = operator(&node, Method::PATCH, &path, patch).await.expect_ok(200);
    assert_eq!(changed.data()["name"], "Acme");
    let bob = register_at(&node, &key, "bob@example.com").await;
    let bob = bob.expect_error(403, "insufficient_permissions");
    assert!(bob.text.contains("Registration is not open"), "{}", bob.text);
    node.restart().await;
    node.api.me(&other.text_of("session.accessToken")).await.expect_ok(200);
    let shown = operator(&node, Method::GET, &path, json!({})).await.expect_ok(200);
    let mut expected = changed.data().clone();
    for rate in ["requestsPerSecond", "writesPerSecond"] {
        expected[rate] = shown.data()[rate].clone();
    }
    assert_eq!(shown.data(), &expected);
}

#[tokio::test]
async fn tenants_are_listed_in_pages() {
    let node = Node::start().await;
    for slug in ["one", "two", "three"] {
        make(&node, slug).await.expect_ok(201);
    }
    let list = async |query: &str| {
        operator(&node, Method::GET, &format!("/admin/tenants{query}"), json!({})).await
    };
    let all = list("").await.expect_ok(200);
    has_exactly(all.data(), &["tenants", "totalCount", "hasMore"]);
    assert_eq!((&all.data()["totalCount"], &all.data()["hasMore"]), (&json!(4), &json!(false)));
    let slugs = |answer: &Response| {
        let tenants = answer.data()["tenants"].as_array().unwrap().clone();
        tenants.iter().map(|one| one["slug"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(slugs(&all), ["default", "one", "two", "three"]);
    let page = list("?limit=2&offset=1").await.expect_ok(200);
    assert_eq!(
        (slugs(&page), &page.data()["hasMore"]),
        (vec!["one".into(), "two".into()], &json!(true))
    );
    list("?limit=0").await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn slugs_are_unique_under_concurrency() {
    let node = Node::start().await;
    let answers = janua_tests::concurrently(8, |_| {
        let api = node.api.over_new_connections();
        let token = node.keys().operator;
        async move {
            let request = api.request(Method::POST, "/admin/tenants").bearer_auth(token);
            answer(request.json(&json!({ "name": "Acme", "slug": "acme" }))).await
        }
    });
    let (made, refused): (Vec<_>, Vec<_>) =
        answers.await.into_iter().partition(|answer| answer.status == 201);
    assert_eq!(made.len(), 1);
    for answer in refused {
        answer.expect_error(409, "slug_taken");
    }
    make(&node, "default").await.expect_error(409, "slug_taken");
    for slug in ["", "Acme", "a b", "-a", "a-", &"x".repeat(64)] {
        make(&node, slug).await.expect_error(400, "validation_error");
    }
}

#[tokio::test]
async fn a_repeated_creation_happens_once_and_shows_the_same_keys() {
    let node = Node::start().await;
    let create = async |slug: &str| {
        let request = node.api.request(Method::POST, "/admin/tenants");
        let request = request.bearer_auth(node.keys().operator).header("Idempotency-Key", "one");
        answer(request.json(&json!({ "name": "Acme", "slug": slug }))).await
    };
    let first = create("acme").await.expect_ok(201);
    assert_eq!(create("acme").await.expect_ok(201).data(), first.data());
    create("other").await.expect_error(409, "idempotency_conflict");
    node.restart().await;
    let key = create("acme").await.expect_ok(201).text_of("publishableKey");
    register_at(&node, &key, "alice@example.com").await.expect_ok(201);
}

#[tokio::test]
async fn a_purged_tenant_loses_all_its_data() {
    let node = Node::start().await;
    let acme = make(&node, "acme").await.expect_ok(201);
    let id = acme.text_of("id");
    let key = acme.text_of("publishableKey");
    let alice = register_at(&node, &key, "alice@example.com").await.expect_ok(201);
    let token = alice.text_of("session.accessToken");
    node.api.me(&token).await.expect_ok(200);
    let path = format!("/admin/tenants/{id}");
    operator(&node, Method::DELETE, &format!("{path}?purge=true"), json!({})).await.expect_ok(200);
    assert_eq!(node.api.me(&token).await.status, 401);
    let refreshed = node.api.refresh(&alice.text_of("session.refreshToken")).await;
    assert!((400..500).contains(&refreshed.status), "{}", refreshed.text);
    register_at(&node, &key, "bob@example.com").await.expect_error(401, "invalid_token");
    operator(&node, Method::GET, &path, json!({})).await.expect_error(404, "resource_not_found");
    operator(&node, Method::DELETE, &path, json!({})).await.expect_error(404, "resource_not_found");
    let again = make(&node, "acme").await.expect_ok(201);
    register_at(&node, &again.text_of("publishableKey"), "alice@example.com").await.expect_ok(201);
    node.restart().await;
    assert_eq!(node.api.me(&token).await.status, 401);
}

#[tokio::test]
async fn the_command_line_creates_a_tenant_and_its_keys() {
    let node = Node::start().await;
    let made = Janua::command(["tenant", "create", "acme", "--name", "Acme", "--json"]);
    let made = made.against(&node).run().await.expect_success().json();
    assert_eq!(made["name"], "Acme");
    let id = made["id"].as_str().unwrap();
    let key = Janua::command(["key", "create", "--tenant", id, "--type", "secret", "--json"]);
    let key =
        key.and("--scope").and("users:read").against(&node).run().await.expect_success().json();
    assert_eq!(key["scopes"], json!(["users:read"]));
    register_at(&node, key["key"].as_str().unwrap(), "alice@example.com").await.expect_ok(201);
    let key_id = key["id"].as_str().unwrap();
    for (rate, stored) in [("600/hour", json!("600/hour")), ("default", json!(null))] {
        let set = Janua::command(["key", "update", key_id, "--tenant", id, "--rate-limit", rate]);
        set.against(&node).run().await.expect_success();
        let list = Janua::command(["key", "list", "--tenant", id, "--json"]);
        let list = list.against(&node).run().await.expect_success().json();
        let listed = list["apiKeys"].as_array().unwrap().iter().find(|one| one["id"] == key_id);
        assert_eq!(listed.unwrap()["rateLimit"], stored);
    }
    let again = Janua::command(["tenant", "create", "acme"]).against(&node).run().await;
    again.expect_failure(1, "slug_taken");
    let untold = Janua::command(["tenant", "create", "other"]).with("JANUA_URL", node.api.base());
    untold.run().await.expect_failure(2, "JANUA_OPERATOR_TOKEN");
    let nobody = Janua::command(["tenant", "create", "other"]).against(&node);
    nobody.with("JANUA_URL", "http://127.0.0.1:1").run().await.expect_failure(1, "127.0.0.1:1");
    let mistaken = Janua::command(["tenant", "create", "other", "--url", "localhost:3000"]);
    mistaken.against(&node).run().await.expect_failure(2, "--url");
}
