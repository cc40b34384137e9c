//! The management of clients, resource servers and grants.

use janua_tests::oauth_client::{CALLBACK, ClientKey, ISSUER};

use super::*;

#[tokio::test]
async fn a_client_has_defaults_and_its_secret_is_shown_once() {
    let node = Node::start().await;
    let body = json!({ "name": "App", "redirectUris": [CALLBACK] });
    let created = node.manage(Method::POST, "/clients", body).await.expect_ok(201);
    let id = created.text_of("id");
    let secret = created.text_of("secret");
    assert!(id.starts_with("cli_") && secret.starts_with("jcs_"));
    let path = format!("/clients/{id}");
    let shown = node.manage(Method::GET, &path, Value::Null).await.expect_ok(200);
    let mut expected = json!({
        "id": id, "name": "App", "source": "api", "authMethod": "client_secret_basic",
        "grantTypes": ["authorization_code", "refresh_token"], "redirectUris": [CALLBACK],
        "backchannelLogoutUri": null, "jwks": null, "jwksUri": null, "forwardAuth": null,
        "sdk": null, "saml": null, "logoUrl": null, "firstParty": false, "organizationId": null,
        "requirePkce": false, "requirePar": false, "requireDpop": false,
        "requireVerifiedEmail": true, "username": "username", "idTokenAlgorithm": "RS256",
        "accessTokenAlgorithm": "RS256", "clientId": id, "homeUrl": null, "subject": "id",
        "access": { "allow": null, "mfa": "optional", "allowedIpRanges": [], "impersonation": false },
        "additionalAudiences": null, "accessTokenType": "at+jwt", "audienceIncludesClient": false, "roleClaims": null,
        "offlineGroupIds": null,
        "rotatesRefreshTokens": true, "accessTtl": null, "enabled": true,
        "createdAt": created.data()["createdAt"],
    });
    let empty_lists = "allowedRedirectUris claims defaultScopes deniedScopes exchanges federation \
                       introspects postLogoutRedirectUris redirectOrigins redirectPatterns resources";
    for field in empty_lists.split(' ') {
        expected[field] = json!([]);
    }
    assert_eq!(shown.data(), &expected);
    assert_eq!(
        node.manage(Method::GET, "/clients", Value::Null).await.data()["clients"][0],
        expected
    );
    let renamed = node.manage(Method::PATCH, &path, json!({ "name": "Other" })).await;
    assert!(renamed.expect_ok(200).data().get("secret").is_none());

    let mut secrets = vec![secret];
    for _ in 0..2 {
        let rotated =
            node.manage(Method::POST, &format!("{path}/rotate-secret"), Value::Null).await;
        secrets.push(rotated.text_of("secret"));
    }
    for (secret, status) in secrets.into_iter().zip([401, 200, 200]) {
        let client = OAuthClient { api: node.api.clone(), id: id.clone(), secret };
        assert_eq!(client.post("revoke", &[("token", "x")]).await.status, status);
    }
    node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    node.manage(Method::GET, &path, Value::Null).await.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn an_invalid_client_or_resource_server_names_its_field() {
    let node = Node::start().await;
    let api = format!("/resource-servers/{}", create_api(&node).await);
    let client = format!("/clients/{}", OAuthClient::create(&node, json!({})).await.id);
    let mut private = ClientKey::generate("a").jwk;
    private["d"] = "AAAA".into();
    for (body, field) in [
        (json!({ "redirectUris": [] }), "redirectUris"),
        (json!({ "postLogoutRedirectUris": ["http://app.example/"] }), "postLogoutRedirectUris[0]"),
        (json!({ "authMethod": "none", "grantTypes": ["client_credentials"] }), "grantTypes"),
        (json!({ "authMethod": "private_key_jwt" }), "jwks"),
        (json!({ "jwks": { "keys": [private] } }), "jwks"),
        (json!({ "backchannelLogoutUri": "https://127.0.0.1/" }), "backchannelLogoutUri"),
        (json!({ "resources": [{ "identifier": ISSUER }] }), "resources[0].identifier"),
        (json!({ "resources": [{ "identifier": API, "scopes": ["x"] }] }), "resources[0].scopes"),
        (json!({ "organizationId": "org_01jhmz5ajs9p9tbgc0n4d5x9xq" }), "organizationId"),
        (json!({ "accessTtl": 0 }), "accessTtl"),
    ] {
        let rejected = node.manage(Method::PATCH, &client, body).await;
        assert_eq!(
            rejected.expect_error(400, "validation_error").fields_at_fault(),
            [field].into()
        );
    }
    for identifier in [ISSUER, "http://localhost:3000/", "api", "https://api.example/#a"] {
        let body = json!({ "name": "API", "identifier": identifier });
        let rejected = node.manage(Method::POST, "/resource-servers", body).await;
        assert_eq!(rejected.fields_at_fault(), ["identifier"].into(), "{identifier}");
    }
    for body in [json!({ "identifier": "urn:other" }), json!({ "scopes": [{ "name": "openid" }] })]
    {
        node.manage(Method::PATCH, &api, body).await.expect_error(400, "validation_error");
    }
}

#[tokio::test]
async fn session_tokens_never_have_the_audience_of_a_resource_server() {
    let node = Node::start().await;
    create_api(&node).await;
    let set = async |audience: &str| {
        let body = json!({ "settings": { "tokens": { "audience": audience } } });
        node.manage(Method::PATCH, "/tenant", body).await
    };
    for audience in [API.to_owned(), format!("{API}/")] {
        let rejected = set(&audience).await.expect_error(400, "validation_error");
        assert_eq!(rejected.fields_at_fault(), ["settings.tokens.audience"].into());
    }
    set("https://app.example").await.expect_ok(200);
    let body = json!({ "name": "API", "identifier": "https://app.example" });
    let rejected = node.manage(Method::POST, "/resource-servers", body).await;
    assert_eq!(rejected.fields_at_fault(), ["identifier"].into());
}

#[tokio::test]
async fn a_self_registered_client_gains_no_privilege_by_a_change() {
    let node = Node::start().await;
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    let metadata = json!({ "redirect_uris": [CALLBACK] });
    let registered = node.api.post("/tenants/default/oauth/register", metadata).await;
    let path = format!("/clients/{}", registered.member("client_id"));
    for body in [
        json!({ "firstParty": true }),
        json!({ "requirePkce": false }),
        json!({ "grantTypes": ["client_credentials"] }),
    ] {
        node.manage(Method::PATCH, &path, body).await.expect_error(400, "validation_error");
    }
    node.manage(Method::PATCH, &path, json!({ "enabled": false })).await.expect_ok(200);
}

#[tokio::test]
async fn no_role_of_an_organization_holds_a_permission_for_clients() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.session.creates_organization("Acme").await;
    alice.session.get("/clients").await.expect_error(403, "insufficient_permissions");
    for permission in ["clients:write", "clients:*"] {
        let role = json!({ "name": "Developer", "permissions": [permission] });
        alice.session.post("/roles", role).await.expect_error(400, "validation_error");
    }
    let definition = json!({ "id": "clients:read", "name": "Clients" });
    assert_eq!(node.manage(Method::POST, "/permissions", definition).await.status, 409);
}

#[tokio::test]
async fn a_user_and_a_server_list_and_revoke_grants() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let client = OAuthClient::create(&node, json!({})).await;
    let mut browser = node.signed_in(&alice).await;
    let tokens = client.tokens(&mut browser, "openid offline_access").await;
    assert!(alice.session.list().await.iter().any(|session| session["clientId"] == client.id));
    let grant = alice.session.get("/users/me/grants").await.data()["grants"][0].clone();
    let names = ["id", "clientId", "clientName", "scopes", "createdAt", "lastUsedAt"];
    janua_tests::response::has_exactly(&grant, &names);
    assert_eq!(alice.session.get("/users/me/export").await.data()["grants"], json!([grant]));
    let of_client = format!("/clients/{}/grants", client.id);
    assert_eq!(
        node.manage(Method::GET, &of_client, Value::Null).await.data()["grants"][0]["userId"],
        alice.id
    );

    let id = grant["id"].as_str().unwrap();
    let foreign = bob.session.delete(&format!("/users/me/grants/{id}")).await;
    foreign.expect_error(404, "resource_not_found");
    let path = format!("/users/{}/grants/{id}", alice.id);
    node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    assert!(!client.is_active(tokens.member("access_token")).await);
    assert!(alice.session.list().await.iter().all(|session| session.get("clientId").is_none()));

    let events =
        node.manage(Method::GET, "/events?types=grant.*,client.authorized", Value::Null).await;
    let events = events.data()["events"].as_array().unwrap();
    assert_eq!(events.len(), 3);
    for object in events.iter().map(|event| &event["data"]["object"]) {
        assert!(object["clientId"] == client.id && object["userId"] == alice.id, "{object}");
    }
}
