//! The client of an application, in the API and in the configuration document.

use super::*;

const GIVEN_KEY: &str = "jsk_given-by-a-document-0123456789abcdef";

#[tokio::test]
async fn a_new_application_has_defaults_and_shows_its_key_once() {
    let (server, _) = start().await;
    let body = json!({ "name": "Shop", "sdk": { "origin": ORIGIN } });
    let response = attempt(&server, "POST /clients", body).await;
    let created = data(&response);
    assert_eq!(response.status, 201);
    assert_eq!(created["sdk"], json!({ "origin": ORIGIN, "callbackPath": "/auth/callback" }));
    assert_eq!((&created["homeUrl"], &created["grantTypes"]), (&json!(ORIGIN), &json!([])));
    assert_eq!(created["requireVerifiedEmail"], false);
    assert!(text(&created["secretKey"]).starts_with("jsk_") && created.get("secret").is_none());

    let path = format!("/clients/{}", text(&created["id"]));
    let shown = manage(&server, &format!("GET {path}"), Value::Null).await;
    assert!(shown.get("secretKey").is_none());
    assert_eq!(manage(&server, &format!("PATCH {path}"), shown.clone()).await, shown);
}

#[tokio::test]
async fn the_home_url_follows_the_origin_until_it_is_set() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    for (change, home) in [
        (json!({ "sdk": { "origin": "https://a.example" } }), "https://a.example"),
        (json!({ "homeUrl": "https://a.example/start" }), "https://a.example/start"),
        (json!({ "sdk": { "origin": "https://b.example" } }), "https://a.example/start"),
        (json!({ "homeUrl": null }), "https://b.example"),
    ] {
        assert_eq!(shop.change(change).await["homeUrl"], home);
    }
}

#[tokio::test]
async fn invalid_callbacks_and_the_fields_of_other_kinds_are_rejected() {
    let (server, _) = start().await;
    let create = async |sdk: Value, field: &str, value: Value| {
        let mut body = json!({ "name": "Shop", "sdk": sdk });
        body[field] = value;
        attempt(&server, "POST /clients", body).await
    };
    for origin in
        ["", "http://shop.example.com", "https://shop.example.com/", "https://Shop.example"]
    {
        let response = create(json!({ "origin": origin }), "enabled", json!(true)).await;
        expect_invalid(&response, "sdk.origin");
    }
    for path in ["", "/", "back", "/a/", "//a", "/a/../b", "/a?b", "/a#b", "/%61", "/ä"] {
        let sdk = json!({ "origin": ORIGIN, "callbackPath": path });
        expect_invalid(&create(sdk, "enabled", json!(true)).await, "sdk.callbackPath");
    }
    for (field, value) in [
        ("forwardAuth", json!({ "origin": ORIGIN })),
        ("redirectUris", json!([CALLBACK])),
        ("grantTypes", json!(["client_credentials"])),
        ("authMethod", json!("none")),
        ("requirePkce", json!(true)),
        ("accessTtl", json!(60)),
        ("secret", json!("s".repeat(32))),
        ("secretKey", json!(GIVEN_KEY)),
    ] {
        expect_invalid(&create(json!({ "origin": ORIGIN }), field, value).await, field);
    }
    let claims = json!([{ "name": "plan", "value": "'pro'", "scope": "profile" }]);
    expect_invalid(&create(json!({ "origin": ORIGIN }), "claims", claims).await, "claims[0].scope");
    let sdk = json!({ "origin": "http://localhost:4000", "callbackPath": "/v1.2/~a_b-c" });
    data(&create(sdk, "clientId", json!("shop")).await);
}

#[tokio::test]
async fn the_kind_of_a_client_never_changes() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let other = json!({ "name": "Notes", "clientId": "notes", "redirectUris": [LISTED] });
    manage(&server, "POST /clients", other).await;
    for (id, sdk) in [(&*shop.id, Value::Null), ("notes", json!({ "origin": "https://a.example" }))]
    {
        let changed =
            attempt(&server, &format!("PATCH /clients/{id}"), json!({ "sdk": sdk })).await;
        expect_invalid(&changed, "sdk");
    }
    manage(&server, "PATCH /clients/notes", json!({ "sdk": null })).await;
}

#[tokio::test]
async fn a_callback_belongs_to_one_client() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({ "enabled": false })).await;
    let twin = json!({ "name": "Twin", "sdk": { "origin": ORIGIN } });
    attempt(&server, "POST /clients", twin.clone()).await.expect_error(409, "identifier_taken");
    let sdk = json!({ "sdk": { "origin": ORIGIN, "callbackPath": "/admin/callback" } });
    let admin = Shop::create(&server, sdk).await;
    let same = json!({ "sdk": { "callbackPath": "/auth/callback" } });
    let line = format!("PATCH /clients/{}", admin.id);
    attempt(&server, &line, same.clone()).await.expect_error(409, "identifier_taken");
    manage(&server, &format!("DELETE /clients/{}", shop.id), Value::Null).await;
    admin.change(same).await;
    admin.change(json!({ "sdk": { "origin": "https://a.example" } })).await;
    manage(&server, "POST /clients", twin).await;
}

#[tokio::test]
async fn the_origin_of_an_application_is_allowed_for_cors() {
    let (server, _) = start().await;
    let allowed = async |origin: &str| {
        let request = Request::get("/auth/oauth/providers").header("origin", origin);
        send(&server.app, request, "").await.header("access-control-allow-origin").to_owned()
    };
    assert_eq!(allowed(ORIGIN).await, "");
    let shop = Shop::create(&server, json!({})).await;
    assert_eq!(allowed(ORIGIN).await, ORIGIN);
    assert_eq!(allowed("https://shop.example.com:8443").await, "");
    manage(&server, &format!("DELETE /clients/{}", shop.id), Value::Null).await;
    assert_eq!(allowed(ORIGIN).await, "");
}

#[tokio::test]
async fn the_openid_provider_does_not_serve_an_application() {
    let (server, _) = start().await;
    let Shop { id, key, .. } = Shop::create(&server, json!({})).await;
    for endpoint in ["token", "introspect"] {
        let request = Request::post(format!("/tenants/default/oauth/{endpoint}"))
            .header("content-type", "application/x-www-form-urlencoded");
        let body =
            format!("grant_type=client_credentials&token=x&client_id={id}&client_secret={key}");
        assert_eq!(send(&server.app, request, &body).await.json()["error"], "invalid_client");
    }
    let query = format!("client_id={id}&response_type=code&scope=openid&redirect_uri={CALLBACK}");
    let request = Request::get(format!("/tenants/default/oauth/authorize?{query}"));
    assert_eq!(signed_in(&server, ALICE).await.send(request, "").await.status, 400);
}

async fn apply(server: &TestServer, client: Value) -> TestResponse {
    let document = json!({ "source": "git", "clients": { "shop": client } });
    attempt(server, "PUT /tenant/configuration", document).await
}

async fn accepts_key(server: &TestServer, key: &str) -> bool {
    let body = json!({ "key": "jak_1_unknown" });
    with_key(server, key, "POST /access-keys/verify", body).await.status == 200
}

#[tokio::test]
async fn a_document_describes_an_application_and_may_give_its_key() {
    let (server, _) = start().await;
    let mut client = json!({ "name": "Shop", "sdk": { "origin": ORIGIN } });
    let generated = text(&data(&apply(&server, client.clone()).await)["secrets"]["clients.shop"]);
    assert!(accepts_key(&server, &generated).await);
    client["secretKey"] = GIVEN_KEY.into();
    data(&apply(&server, client.clone()).await);
    assert!(accepts_key(&server, GIVEN_KEY).await && !accepts_key(&server, &generated).await);
    assert_eq!(data(&apply(&server, client.clone()).await)["changes"], json!([]));

    let export = manage(&server, "GET /tenant/configuration", Value::Null).await;
    assert!(!export.to_string().contains("jsk_"), "{export}");
    let exported = &export["clients"]["shop"];
    assert!(
        exported["sdk"]["origin"] == ORIGIN && exported.get("grantTypes").is_none(),
        "{export}"
    );
    assert_eq!(data(&apply(&server, exported.clone()).await)["changes"], json!([]));

    // The document does not undo a rotation.
    let rotated = manage(&server, "POST /clients/shop/rotate-secret", Value::Null).await;
    data(&apply(&server, client.clone()).await);
    assert!(accepts_key(&server, &text(&rotated["secretKey"])).await);
    let empty = json!({ "source": "git" });
    manage(&server, "PUT /tenant/configuration?allowDelete=true", empty).await;
    expect_invalid(&apply(&server, client.clone()).await, "clients.shop.secretKey");

    // Nor does the key return with a disabled client.
    client["enabled"] = false.into();
    expect_invalid(&apply(&server, client).await, "clients.shop.secretKey");
    assert!(!accepts_key(&server, GIVEN_KEY).await);
}

#[tokio::test]
async fn a_document_gives_no_foreign_key_and_changes_no_kind() {
    let (server, _) = start().await;
    let with = |key: &str| json!({ "name": "Shop", "sdk": { "origin": ORIGIN }, "secretKey": key });
    let oauth = json!({ "name": "Shop", "redirectUris": [LISTED], "secretKey": GIVEN_KEY });
    for client in [with("jsk_short"), with(&server.publishable), with(&server.secret), oauth] {
        expect_invalid(&apply(&server, client).await, "clients.shop.secretKey");
    }
    data(&apply(&server, with(GIVEN_KEY)).await);
    let changed = apply(&server, json!({ "name": "Shop", "redirectUris": [LISTED] })).await;
    expect_invalid(&changed, "clients.shop.sdk");
}
