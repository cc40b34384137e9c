//! Joining an organization by its verified domain.

use futures::future::join_all;
use serde_json::{Value, json};

use super::audit_page::{Reader, body};
use super::{Person, Product, data, text};
use crate::support::TestResponse;
use crate::test_server::{PASSWORD, token};

const DOMAIN: &str = "PATCH ~/domains/acme.example";

impl Product {
    async fn with_open_domain() -> Self {
        let product = Self::new().await;
        product.must("POST ~/domains", json!({ "domain": "acme.example", "verified": true })).await;
        assert_eq!(product.must(DOMAIN, json!({ "autoJoin": true })).await["autoJoin"], true);
        product
    }

    async fn person(&self, email: &str, is_verified: bool) -> Person {
        let user = json!({ "email": email, "password": PASSWORD, "emailVerified": is_verified });
        let id = text(&self.must("POST /users", user).await["id"]);
        Person { id, token: token(&self.server.log_in(email).await) }
    }

    async fn joinable(&self, person: &Person) -> Value {
        let line = "GET /users/me/joinable-organizations";
        data(self.send(&person.token, line, Value::Null).await)["organizations"].take()
    }

    async fn join(&self, person: &Person) -> TestResponse {
        self.send(&person.token, "POST ~/join", json!({})).await
    }

    async fn organizations_page(&self, email: &str) -> String {
        let reader = Reader { product: self, cookie: self.server.sign_in(email).await };
        body(&reader.get("/ui/organizations").await).into()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_colleague_joins_with_the_default_role_until_somebody_removes_her() {
    let product = Product::with_open_domain().await;
    product.must("PUT ~/role-mapping", json!({ "defaultRole": "viewer", "groups": {} })).await;
    let ada = product.person("ada@acme.example", true).await;
    let offer = json!([{ "id": product.acme, "name": "Acme", "logo": null }]);
    assert_eq!(product.joinable(&ada).await, offer);
    assert!(product.organizations_page("ada@acme.example").await.contains("Join Acme"));
    assert_eq!(data(product.join(&ada).await)["userRole"], "viewer");
    assert_eq!(product.joinable(&ada).await, json!([]));
    product.join(&ada).await.expect_error(409, "member_already_exists");

    data(product.send(&ada.token, "POST ~/leave", json!({})).await);
    let browser =
        Reader { product: &product, cookie: product.server.sign_in("ada@acme.example").await };
    let form = format!("action=join&organization={}", product.acme);
    // A double click is no error.
    for _ in 0..2 {
        let joined = browser.post("/ui/organizations", &form).await;
        assert!(joined.header("location").contains("done=joined"), "{joined:?}");
    }

    product.must(&format!("DELETE ~/members/{}", ada.id), Value::Null).await;
    assert_eq!(product.joinable(&ada).await, json!([]));
    product.join(&ada).await.expect_error(403, "insufficient_permissions");
    assert!(body(&browser.post("/ui/organizations", &form).await).contains("for an invitation"));
}

#[tokio::test(flavor = "multi_thread")]
async fn no_other_address_sees_the_name_of_the_organization() {
    let product = Product::with_open_domain().await;
    product.must("POST ~/domains", json!({ "domain": "closed.example", "verified": true })).await;
    for (email, is_verified) in [
        ("unverified@acme.example", false),
        ("eve@mail.acme.example", true),
        ("eve@acme.example.test", true),
        ("eve@notacme.example", true),
        ("eve@\u{e4}cme.example", true),
        ("eve@closed.example", true),
    ] {
        let eve = product.person(email, is_verified).await;
        assert_eq!(product.joinable(&eve).await, json!([]), "{email}");
        product.join(&eve).await.expect_error(404, "organization_not_found");
        assert!(!product.organizations_page(email).await.contains("Acme"), "{email}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn twenty_colleagues_fill_the_last_seat_once() {
    let product = Product::with_open_domain().await;
    product.must("PATCH ~", json!({ "maxMembers": 3 })).await;
    let mut colleagues = Vec::new();
    for number in 0..20 {
        colleagues.push(product.person(&format!("c{number}@acme.example"), true).await);
    }
    let responses = join_all(colleagues.iter().map(|one| product.join(one))).await;
    let refused: Vec<_> = responses.iter().filter(|response| response.status != 200).collect();
    assert_eq!(refused.len(), 19);
    for response in refused {
        response.expect_error(409, "member_limit_reached");
    }
    assert_eq!(product.get("~").await["memberCount"], 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_rules_of_the_organization_apply() {
    let product = Product::with_open_domain().await;
    let ada = product.person("ada@acme.example", true).await;
    product.must("PATCH ~", json!({ "settings": { "allowedDomains": ["example.com"] } })).await;
    assert_eq!(product.joinable(&ada).await, json!([]));
    product.join(&ada).await.expect_error(422, "email_domain_not_allowed");
    let owner = Reader::of(&product, "alice").await;
    let page = owner.get(&format!("/ui/organization/domains?organization={}", product.acme)).await;
    assert!(body(&page).contains("does not allow email addresses from this domain"));
    let rules = json!({ "allowedDomains": [], "ssoRequired": true });
    product.must("PATCH ~", json!({ "settings": rules })).await;
    product.join(&ada).await.expect_error(403, "sso_required");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_offer_replaces_the_empty_list_unless_single_sign_on_is_required() {
    let product = Product::with_open_domain().await;
    let settings = json!({ "organizations": { "creation": "servers" } });
    product.must("PATCH /tenant", json!({ "settings": settings })).await;
    product.person("ada@acme.example", true).await;
    let ada =
        Reader { product: &product, cookie: product.server.sign_in("ada@acme.example").await };
    assert!(body(&ada.get("/ui/account").await).contains("href=\"/ui/organizations"));
    let page = ada.get("/ui/organizations").await;
    assert!(body(&page).contains("Join Acme") && !body(&page).contains("class=\"empty\""));

    product.must("PATCH ~", json!({ "settings": { "ssoRequired": true } })).await;
    assert_eq!(ada.get("/ui/organizations").await.status, 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_owner_with_the_feature_opens_a_verified_domain() {
    let product = Product::with_open_domain().await;
    let owner = &product.alice.token;
    let set = async |credential: &str, is_on: bool| {
        product.send(credential, DOMAIN, json!({ "autoJoin": is_on })).await
    };
    product
        .must(&format!("POST ~/members/{}/role", product.bob.id), json!({ "role": "admin" }))
        .await;
    set(&product.bob.token, false).await.expect_error(403, "insufficient_permissions");

    let settings = json!({ "organizations": { "selfService": [] } });
    product.must("PATCH /tenant", json!({ "settings": settings })).await;
    data(set(owner, false).await);
    set(owner, true).await.expect_error(403, "feature_not_enabled");
    let reader = Reader::of(&product, "alice").await;
    let address = format!("/ui/organization/domains?organization={}", product.acme);
    assert!(body(&reader.get(&address).await).contains("This feature is not enabled"));
    product.must("PATCH ~", json!({ "features": ["domains"] })).await;
    assert!(!body(&reader.get(&address).await).contains("This feature is not enabled"));
    data(set(owner, true).await);
    let link = product.send(owner, "POST ~/setup-links", json!({})).await;
    link.expect_error(403, "feature_not_enabled");

    product.must("POST ~/domains", json!({ "domain": "new.example" })).await;
    let early = product.call("PATCH ~/domains/new.example", json!({ "autoJoin": true })).await;
    early.expect_error(422, "domain_not_verified");
    product.call(DOMAIN, json!({})).await.expect_error(400, "validation_error");
}
