//! The requests behind the guards of an application: access tokens, groups, features and the overview.

use janua_services::jwt::Jwt;
use janua_tests::visitor::form_token;

use super::*;
use crate::clock::Machine;
use crate::support::send;

const CHECK: &str = "POST /sessions/check";
const FORM: &str = "application/x-www-form-urlencoded";

/// Returns the body that checks the token of a login through the API.
fn of_login(token: &str) -> Value {
    json!({ "accessToken": token, "allowTokensWithoutClient": true })
}

fn with(mut body: Value, name: &str, value: Value) -> Value {
    body[name] = value;
    body
}

impl Product {
    /// Registers an application with an SDK, and signs Bob in to it. Returns the client and his access token.
    async fn enter_application(&self, name: &str) -> (Value, String) {
        let origin = format!("https://{name}.example");
        let client =
            self.must("POST /clients", json!({ "name": name, "sdk": { "origin": origin } })).await;
        let cookies = self.server.sign_in("bob@example.com").await;
        let request = Request::post(format!("/ui/continue?redirect_uri={origin}/auth/callback"));
        let request = request.header("cookie", &cookies).header("content-type", FORM);
        let page =
            send(&self.server.app, request, &format!("formToken={}", form_token(&cookies))).await;
        let code = json!({ "code": page.header("refresh").split_once("code=").unwrap().1 });
        (client, token(&data(self.server.post("/auth/oauth/exchange", code).await)))
    }

    async fn verify_bob(&self) {
        self.must(&format!("PATCH /users/{}", self.bob.id), json!({ "emailVerified": true })).await;
    }

    /// Returns `groups` and `unknownGroups` of Bob's check.
    async fn groups_of_bob(&self, names: &[&str]) -> Value {
        let checked =
            self.must(CHECK, with(of_login(&self.bob.token), "groups", json!(names))).await;
        json!([checked["groups"], checked["unknownGroups"]])
    }
}

#[tokio::test]
async fn an_access_token_passes_for_its_own_application_or_with_an_option() {
    let product = Product::new().await;
    let (shop, of_shop) = product.enter_application("shop").await;
    let (forum, of_forum) = product.enter_application("forum").await;
    let shop_key = text(&shop["secretKey"]);
    let tenant_key = &product.server.secret;
    let plain = |token: &str| json!({ "accessToken": token });
    let accepting_forum = |token: &str| with(plain(token), "acceptClients", json!([forum["id"]]));
    for (key, body) in [
        (&shop_key, plain(&of_shop)),
        (&shop_key, accepting_forum(&of_forum)),
        (&shop_key, of_login(&product.bob.token)),
        (tenant_key, accepting_forum(&of_forum)),
    ] {
        assert_eq!(data(product.send(key, CHECK, body).await)["user"]["id"], product.bob.id);
    }
    for (key, body, option) in [
        (&shop_key, plain(&of_forum), "acceptClients"),
        (&shop_key, of_login(&of_forum), "acceptClients"),
        (&shop_key, accepting_forum(&product.bob.token), "allowTokensWithoutClient"),
        (tenant_key, accepting_forum(&of_shop), "acceptClients"),
        (tenant_key, plain(&product.bob.token), "allowTokensWithoutClient"),
    ] {
        let refused = product.send(key, CHECK, body).await;
        refused.expect_error(401, "invalid_token");
        assert!(text(&refused.json()["error"]["message"]).contains(option), "{refused:?}");
    }
    let without_key = product.server.post("/sessions/check", of_login(&product.bob.token)).await;
    without_key.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn no_token_of_the_openid_provider_or_of_another_tenant_passes() {
    const BACK: &str = "https://notes.example/back";
    let product = Product::new().await;
    // With this type, the header of the access token is that of a session's token.
    let client = json!({ "name": "Notes", "redirectUris": [BACK], "firstParty": true, "requireVerifiedEmail": false, "accessTokenType": "JWT" });
    let client = product.must("POST /clients", client).await;
    let id = text(&client["id"]);
    let query = format!("client_id={id}&response_type=code&redirect_uri={BACK}&scope=openid");
    let request = Request::get(format!("/tenants/default/oauth/authorize?{query}"));
    let request = request.header("cookie", product.server.sign_in("bob@example.com").await);
    let page = send(&product.server.app, request, "").await;
    let (_, code) = page.header("location").split_once('?').unwrap();
    let secret = text(&client["secret"]);
    let grant = format!(
        "client_id={id}&client_secret={secret}&grant_type=authorization_code&redirect_uri={BACK}&{code}"
    );
    let request = Request::post("/tenants/default/oauth/token").header("content-type", FORM);
    let tokens = send(&product.server.app, request, &grant).await.json();
    for kind in ["access_token", "id_token"] {
        let body = with(of_login(&text(&tokens[kind])), "acceptClients", json!([id]));
        product.call(CHECK, body).await.expect_error(401, "invalid_token");
    }

    let other = product
        .send(&product.server.operator, "POST /admin/tenants", json!({ "slug": "other" }))
        .await;
    let other_key = text(&data(other)["secretKey"]);
    let body = of_login(&product.bob.token);
    product.send(&other_key, CHECK, body.clone()).await.expect_error(401, "invalid_token");
    product.must(CHECK, body).await;
}

#[tokio::test]
async fn a_removed_administrator_s_token_has_no_rights_and_no_other_organization() {
    let product = Product::new().await;
    let carol = register(&product.server, "carol").await;
    product.add(&carol, "admin").await;
    let in_acme = token(&product.server.log_in("carol@example.com").await);
    let globex =
        product.must("POST /organizations", json!({ "name": "Globex", "ownerId": carol.id })).await;
    let switch = format!("POST /organizations/{}/switch", text(&globex["id"]));
    data(product.send(&in_acme, &switch, json!({})).await);
    let checked = product.must(CHECK, of_login(&in_acme)).await;
    assert_eq!(checked["organization"]["name"], "Acme");
    assert!(checked["permissions"].as_array().unwrap().contains(&json!("members:write")));

    product.must(&format!("DELETE ~/members/{}", carol.id), Value::Null).await;
    let checked = product.must(CHECK, of_login(&in_acme)).await;
    assert_eq!(json!([checked["organization"], checked["permissions"]]), json!([null, []]));
    product.must(&format!("DELETE /users/{}/sessions", carol.id), Value::Null).await;
    product.call(CHECK, of_login(&in_acme)).await.expect_error(401, "session_revoked");
}

#[tokio::test]
async fn a_check_never_extends_an_access_token() {
    let machine = Machine::default();
    let product = Product::on(machine.server().await).await;
    let expiry = |token: &str| Jwt::new(token).claims::<Value>().unwrap()["exp"].clone();
    machine.pass(600_000);
    let checked = product.must(CHECK, of_login(&product.bob.token)).await;
    assert_eq!(expiry(&text(&checked["accessToken"])), expiry(&product.bob.token));
    machine.pass(3_000_000);
    product.call(CHECK, of_login(&product.bob.token)).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_check_has_a_token_and_no_option_that_it_would_ignore() {
    let product = Product::new().await;
    let login = product.server.log_in("bob@example.com").await;
    let by_refresh = json!({ "refreshToken": login["session"]["refreshToken"] });
    product.must(CHECK, by_refresh.clone()).await;
    for body in [
        json!({}),
        with(by_refresh.clone(), "acceptClients", json!(["shop"])),
        with(by_refresh.clone(), "allowTokensWithoutClient", json!(true)),
        with(by_refresh, "groups", json!(vec!["staff"; 21])),
    ] {
        product.call(CHECK, body).await.expect_error(400, "validation_error");
    }
}

#[tokio::test]
async fn a_token_counts_for_its_session_or_its_sender_and_never_for_the_key() {
    let machine = Machine::default();
    let product = Product::on(machine.server().await).await;
    let remaining =
        |response: TestResponse| response.header("x-ratelimit-remaining").parse::<u32>().unwrap();
    let check = async |token: &str, address: &str| {
        let request = Request::post("/sessions/check").header("x-api-key", &product.server.secret);
        let request = request.header("x-janua-visitor-address", address);
        remaining(product.server.send(request, &of_login(token)).await)
    };
    let of_key = remaining(product.call("GET ~", Value::Null).await);
    let of_session = remaining(product.server.get("/users/me", &product.bob.token).await);

    // The claims are Bob's, but the signature is not.
    let (unsigned, _) = product.bob.token.rsplit_once('.').unwrap();
    let forged = format!("{unsigned}.AAAA");
    let of_sender = check(&forged, "203.0.113.7").await;
    assert_eq!(check("", "203.0.113.7").await, of_sender - 1);
    assert_eq!(check("\"\\", "203.0.113.7").await, of_sender - 2);
    assert_eq!(check(&forged, "198.51.100.1").await, of_sender);
    assert_eq!(check(&product.bob.token, "203.0.113.7").await, of_session - 1);
    assert_eq!(remaining(product.call("GET ~", Value::Null).await), of_key - 1);
}

#[tokio::test]
async fn a_check_lists_the_groups_that_a_verified_user_has_or_inherits() {
    let product = Product::new().await;
    let staff = product.must("POST /groups", json!({ "name": "staff" })).await;
    product.must("POST /groups", json!({ "name": "admins" })).await;
    let support = json!({ "name": "support", "memberOf": [staff["id"]] });
    let support = product.must("POST /groups", support).await;
    let membership = format!("/groups/{}/members/{}", text(&support["id"]), product.bob.id);
    product.must(&format!("PUT {membership}"), json!({})).await;
    let names = ["STAFF", "support", "admins", "stuff"];
    assert_eq!(product.groups_of_bob(&names).await, json!([[], ["stuff"]]));
    product.verify_bob().await;
    assert_eq!(product.groups_of_bob(&names).await, json!([["STAFF", "support"], ["stuff"]]));
    assert_eq!(product.groups_of_bob(&[]).await, json!([[], []]));
    product.must(&format!("DELETE {membership}"), Value::Null).await;
    assert_eq!(product.groups_of_bob(&names).await, json!([[], ["stuff"]]));
}

#[tokio::test]
async fn the_group_of_an_organization_is_not_the_tenant_s_group_of_that_name() {
    let product = Product::new().await;
    product.verify_bob().await;
    let group = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"],
        "displayName": "staff",
        "members": [{ "value": product.bob.id }],
    });
    let request = Request::post("/scim/v2/Groups").header("x-api-key", &product.server.secret);
    let created =
        product.server.send(request.header("x-organization-id", &product.acme), &group).await;
    assert_eq!(created.json()["members"][0]["value"], product.bob.id, "{created:?}");
    assert_eq!(product.groups_of_bob(&["staff"]).await, json!([[], ["staff"]]));
    product.must("POST /groups", json!({ "name": "staff" })).await;
    assert_eq!(product.groups_of_bob(&["staff"]).await, json!([[], []]));
}

#[tokio::test]
async fn the_checks_of_sessions_and_access_keys_have_the_present_features() {
    let product = Product::new().await;
    product
        .must("PATCH /tenant", json!({ "settings": { "accessKeys": { "enabled": true } } }))
        .await;
    let key = product.must("POST ~/access-keys", json!({ "name": "CI", "role": "viewer" })).await;
    for features in [json!(["sso", "app:export", "app:reports"]), json!(["app:export"]), json!([])]
    {
        assert_eq!(
            product.must("PATCH ~", json!({ "features": features })).await["features"],
            features
        );
        // The second response may come from the cache.
        for _ in 0..2 {
            let checked = product.must(CHECK, of_login(&product.bob.token)).await;
            assert_eq!(checked["organization"]["features"], features);
            let verified =
                product.must("POST /access-keys/verify", json!({ "key": key["key"] })).await;
            assert_eq!(verified["features"], features);
        }
    }
}

#[tokio::test]
async fn only_a_privileged_key_grants_a_feature_of_the_product() {
    let product = Product::new().await;
    let paid = json!({ "name": "Acme", "features": ["app:reports"] });
    let limited = product.key_with(&["organizations:write"]).await;
    for credential in [&product.alice.token, &limited] {
        for line in ["PATCH ~", "POST /organizations"] {
            product
                .send(credential, line, paid.clone())
                .await
                .expect_error(403, "insufficient_permissions");
        }
    }
    let invalid = product.call("PATCH ~", json!({ "features": ["sso", "reports"] })).await;
    assert_eq!(invalid.json()["error"]["details"][0]["field"], "features[1]");
    assert_eq!(product.must("PATCH ~", paid).await["features"], json!(["app:reports"]));
}

#[tokio::test]
async fn the_overview_has_the_present_data_of_the_switcher() {
    let product = Product::new().await;
    product.verify_bob().await;
    let expect = async |invitations: u32, can_create: bool| {
        let expected = json!({
            "organizations": [{ "id": product.acme, "name": "Acme", "slug": "acme", "logo": null }],
            "invitationCount": invitations,
            "canCreateOrganization": can_create,
        });
        let checked =
            product.must(CHECK, with(of_login(&product.bob.token), "overview", json!(true))).await;
        assert_eq!(checked["overview"], expected);
        let current =
            product.server.get("/sessions/current?overview=true", &product.bob.token).await;
        assert_eq!(data(current)["overview"], expected);
    };
    product.must("PATCH ~", json!({ "logo": "https://tracker.example/logo.png" })).await;
    expect(0, true).await;
    let globex = product.must("POST /organizations", json!({ "name": "Globex" })).await;
    let invite = format!("POST /organizations/{}/invites", text(&globex["id"]));
    product.must(&invite, json!({ "email": "bob@example.com" })).await;
    expect(1, true).await;
    product
        .must(
            "PATCH /tenant",
            json!({ "settings": { "organizations": { "creation": "servers" } } }),
        )
        .await;
    expect(1, false).await;
    assert_eq!(product.must(CHECK, of_login(&product.bob.token)).await.get("overview"), None);
}

#[tokio::test]
async fn the_tenant_of_a_key_has_its_branding() {
    let product = Product::new().await;
    let logo = "https://cdn.example/logo.svg";
    let upgrade = "https://shop.example/plans";
    let settings = json!({ "mail": { "brand": "Trellis" }, "branding": { "logoUrl": logo, "upgradeUrl": upgrade } });
    product.must("PATCH /tenant", json!({ "settings": settings })).await;
    let expected =
        json!({ "id": "default", "name": "Trellis", "logoUrl": logo, "upgradeUrl": upgrade });
    assert_eq!(product.get("/auth/tenant").await, expected);
}
