//! The forms of the standards that applications of other servers rely on.

use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, ClientKey, ISSUER, form, part, path};

use super::*;

fn authorize(client_id: &str, redirect_uri: &str, further: &str) -> String {
    let query = format!("client_id={client_id}&redirect_uri={redirect_uri}&response_type=code");
    format!("{}?{query}{further}", path("authorize"))
}

#[tokio::test]
async fn a_page_receives_its_code_in_the_fragment_and_may_send_credentials() {
    let node = Node::start().await;
    let client = OAuthClient::create(&node, json!({})).await;
    let mut browser = node.signed_in(&node.register("ada").await).await;
    let url = authorize(&client.id, CALLBACK, "&response_mode=fragment&state=s");
    browser.receive(browser.request(Method::GET, &url)).await;
    assert!(browser.page.header("location").starts_with(&format!("{CALLBACK}#code=")));

    let allowed = async |endpoint: &str, origin: &str| {
        let preflight = node.api.request(Method::OPTIONS, &path(endpoint));
        let preflight = preflight.header("Access-Control-Request-Method", "POST");
        let mut results = Vec::new();
        for request in [preflight, form(&node.api, endpoint, &[])] {
            let response = answer(request.header("Origin", origin)).await;
            let [origin, credentials] = ["origin", "credentials"]
                .map(|name| response.header(&format!("access-control-allow-{name}")).to_owned());
            results.push(format!("{origin} {credentials}"));
        }
        assert_eq!(results[0], results[1], "{endpoint}");
        results.remove(0)
    };
    for endpoint in ["token", "userinfo", "revoke"] {
        assert_eq!(allowed(endpoint, "https://app.example").await, "https://app.example true");
        assert_eq!(allowed(endpoint, "https://evil.example").await, "* ");
    }
    assert_eq!(allowed("introspect", "https://app.example").await, "* ");
    let moved = json!({ "redirectUris": ["https://New.example:443/callback"] });
    node.manage(Method::PATCH, &format!("/clients/{}", client.id), moved).await.expect_ok(200);
    assert_eq!(allowed("token", "https://app.example").await, "* ");
    assert_eq!(allowed("token", "https://new.example").await, "https://new.example true");
    node.manage(Method::DELETE, &format!("/clients/{}", client.id), Value::Null).await;
    assert_eq!(allowed("token", "https://new.example").await, "* ");
}

#[tokio::test]
async fn the_refresh_token_of_a_public_client_can_be_decoded_like_a_jwt() {
    let node = Node::start().await;
    let client = OAuthClient::create(&node, json!({ "authMethod": "none" })).await;
    let mut browser = node.signed_in(&node.register("ada").await).await;
    // The example of RFC 7636, appendix B.
    let challenge = ("code_challenge", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
    let verifier = ("code_verifier", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk");
    let code = client.code(&mut browser, &[challenge, ("code_challenge_method", "S256")]).await;
    let fields = [
        ("grant_type", "authorization_code"),
        ("code", &code),
        ("redirect_uri", CALLBACK),
        verifier,
    ];
    let tokens = client.post("token", &fields).await;
    assert_eq!(part(tokens.member("refresh_token"), 1), json!({}));
    client.refresh(tokens.member("refresh_token")).await.expect_http(200);
}

#[tokio::test]
async fn an_access_token_of_the_type_jwt_and_an_id_token_do_not_pass_for_each_other() {
    let node = Node::start().await;
    let client = OAuthClient::create(&node, json!({ "accessTokenType": "JWT" })).await;
    let ada = node.register("ada").await;
    let mut browser = node.signed_in(&ada).await;
    let tokens = client.tokens(&mut browser, "openid email").await;
    let access = tokens.member("access_token");
    let identity = tokens.member("id_token");
    assert_eq!(part(access, 0)["typ"], "JWT");
    assert!(part(access, 1)["email"] == ada.email && part(access, 1)["email_verified"] == false);
    assert!(client.is_active(access).await && !client.is_active(identity).await);
    client.userinfo(identity).await.expect_oauth_error(401, "invalid_token");
    let url = authorize(&client.id, CALLBACK, &format!("&id_token_hint={access}"));
    browser.receive(browser.request(Method::GET, &url)).await;
    assert!(browser.page.header("location").contains("error=invalid_request"));
}

#[tokio::test]
async fn custom_claims_see_plain_names_and_replace_the_claims_of_a_profile() {
    let node = Node::start().await;
    let ada = node.register("ada").await;
    node.manage(Method::PATCH, &format!("/users/{}", ada.id), json!({ "emailVerified": true }))
        .await;
    for name in ["team:dev", "a,b"] {
        let id = node.manage(Method::POST, "/groups", json!({ "name": name })).await.text_of("id");
        node.manage(Method::PUT, &format!("/groups/{id}/members/{}", ada.id), Value::Null).await;
    }
    let claims = json!([
        { "name": "roles", "value": "['team:dev', 'a,b', 'x'].filter(r, r in user.groups)" },
        { "name": "email", "value": "'other@example.com'" },
        { "name": "tree", "value": "{'a': {'b': []}, 'c': [1], 'd': null}", "omitEmpty": true },
    ]);
    let fields = json!({ "claims": claims, "additionalAudiences": "['api', 'api', 7]" });
    let client = OAuthClient::create(&node, fields).await;
    let tokens = client.tokens(&mut node.signed_in(&ada).await, "openid email groups").await;
    let token = part(tokens.member("access_token"), 1);
    let names = ["roles", "groups", "email", "email_verified", "tree", "aud"];
    assert_eq!(
        json!(names.map(|name| &token[name])),
        json!([["team:dev", "a,b"], ["team:dev", "a%2Cb"], "other@example.com", null, { "c": [1] }, [ISSUER, "api"]])
    );
    assert_eq!(part(tokens.member("id_token"), 1)["aud"], client.id);
    for (id, is_audience) in [("api", true), ("other", false)] {
        let api = OAuthClient::create(&node, json!({ "clientId": id })).await;
        assert_eq!(api.is_active(tokens.member("access_token")).await, is_audience);
    }
    let with_sdk =
        json!({ "name": "Shop", "sdk": { "origin": "https://shop.example" }, "claims": claims });
    let of_sessions = json!({ "settings": { "tokens": { "claims": claims } } });
    for (method, path, body) in
        [(Method::POST, "/clients", with_sdk), (Method::PATCH, "/tenant", of_sessions)]
    {
        node.manage(method, path, body).await.expect_error(400, "validation_error");
    }
}

#[tokio::test]
async fn a_service_without_resources_receives_a_token_for_the_issuer() {
    let node = Node::start().await;
    let client = OAuthClient::create(&node, json!({ "grantTypes": ["client_credentials"] })).await;
    let request = async |scope| client.post("token", &[CLIENT_CREDENTIALS, ("scope", scope)]).await;
    request("read").await.expect_oauth_error(400, "invalid_scope");
    let token = request("openid profile").await;
    let token = token.member("access_token");
    assert!(part(token, 1)["aud"] == ISSUER && client.is_active(token).await);
    client.post("revoke", &[("token", token)]).await.expect_http(200);
    assert!(!client.is_active(token).await);
}

#[tokio::test]
async fn a_client_that_must_push_names_only_the_issuer_in_its_assertion() {
    let node = Node::start().await;
    let mut key = ClientKey::generate("a");
    key.jwk["use"] = json!("jwt-svid");
    let fields = json!({
        "authMethod": "private_key_jwt", "jwks": { "keys": [key.jwk] }, "requirePar": true,
        "grantTypes": ["client_credentials"],
    });
    let client = OAuthClient::create(&node, fields).await;
    let endpoint = format!("{ISSUER}/oauth/token");
    for (aud, status) in [(json!(ISSUER), 200), (json!([ISSUER]), 401), (json!(endpoint), 401)] {
        let assertion = key.assertion(&client, &json!({ "aud": aud }));
        let kind =
            ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-spiffe");
        let fields = [CLIENT_CREDENTIALS, kind, ("client_assertion", &assertion)];
        answer(form(&node.api, "token", &fields)).await.expect_http(status);
    }
}

#[tokio::test]
async fn a_printed_line_allows_a_refused_uri_of_a_managed_client() {
    let node = Node::start().await;
    let apply = async |patterns: Value| {
        let shop = json!({ "name": "Shop", "redirectPatterns": patterns });
        let document = json!({ "clients": { "shop": shop } });
        node.manage(Method::PUT, "/tenant/configuration", document).await.expect_ok(200)
    };
    apply(json!(["https://app.example/*"])).await;
    let status = async |uri: &str| {
        answer(node.api.request(Method::GET, &authorize("shop", uri, "&prompt=none"))).await.status
    };
    let uris = (0..12).map(|number| format!("https://app.example/{number}"));
    let others = [CALLBACK, "https://evil.example/", "https://app.example/';id'"];
    for uri in uris.chain(others.map(String::from)) {
        assert_eq!(status(&uri).await, 400, "{uri}");
    }
    let shown = Janua::command(["client", "get", "shop"]).against(&node).run().await.stdout;
    let lines = Vec::from_iter(shown.lines().filter_map(|line| line.strip_prefix("  janua ")));
    assert!(lines.len() == 10 && !shown.contains("evil") && !shown.contains(";id"), "{shown}");
    let words = lines[0].split(' ').take(5).map(|word| word.trim_matches('\''));
    Janua::command(words).against(&node).run().await.expect_success();
    assert_eq!(status(CALLBACK).await, 303);

    let foreign = json!({ "allowedRedirectUris": ["https://evil.example/"] });
    node.manage(Method::PATCH, "/clients/shop", foreign)
        .await
        .expect_error(400, "validation_error");
    assert_eq!(apply(json!(["https://app.example/*"])).await.data()["changes"], json!([]));
    assert_eq!(status(CALLBACK).await, 303);
    apply(json!(["https://other.example/*"])).await;
    assert_eq!(status(CALLBACK).await, 400);
}
