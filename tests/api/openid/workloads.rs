//! Workload identity.

use janua_tests::WebhookReceiver;
use janua_tests::oauth_client::{ClientKey, ISSUER, PLATFORM, now};

use super::*;

#[tokio::test]
async fn a_workload_authenticates_with_exactly_its_claims_until_its_issuer_is_deleted() {
    let node = Node::start().await;
    let key = ClientKey::generate("a");
    create_api(&node).await;
    let jwks = json!({ "keys": [key.jwk] });
    let trust = async |body| node.manage(Method::POST, "/trusted-issuers", body).await;
    for body in [
        json!({}),
        json!({ "issuer": "https://127.0.0.1" }),
        json!({ "issuer": ISSUER, "jwks": jwks }),
        json!({ "issuer": PLATFORM, "jwks": jwks, "jwksUri": PLATFORM }),
        json!({ "issuer": PLATFORM, "jwks": jwks, "ttl": 1 }),
        json!({ "issuer": PLATFORM, "jwks": { "keys": [{ "kty": "oct", "k": "AA" }] } }),
    ] {
        assert_eq!(trust(body.clone()).await.status, 400, "{body}");
    }
    let id = trust(json!({ "issuer": PLATFORM, "jwks": jwks })).await.expect_ok(201).text_of("id");
    let workload = json!({ "issuerId": id, "subject": "job", "claims": { "project": 7 } });
    let client =
        create_service(&node, json!({ "authMethod": "federated_jwt", "federation": [workload] }))
            .await;
    let attempt = async |token: &str| client.post_as_workload(token, &[CLIENT_CREDENTIALS]).await;
    let invalid = [
        json!({ "sub": "job2" }),
        json!({ "iss": API }),
        json!({ "aud": format!("{ISSUER}/oauth/token") }),
        json!({ "project": "7" }),
        json!({ "project": null }),
        json!({ "iat": null }),
        json!({ "iat": now() + 300 }),
        json!({ "nbf": now() + 300 }),
        json!({ "exp": now() - 1 }),
        json!({ "exp": now() + 4000 }),
    ];
    let forged = ClientKey::generate("a").workload_token(&json!({}));
    for token in invalid.iter().map(|changes| key.workload_token(changes)).chain([forged]) {
        attempt(&token).await.expect_oauth_error(401, "invalid_client");
    }

    let issuer = format!("/trusted-issuers/{id}");
    let own = format!("/clients/{}", client.id);
    for (path, change, status) in [
        (&issuer, json!({ "issuer": API }), 400),
        (&own, json!({ "grantTypes": ["authorization_code"] }), 400),
        (&own, json!({ "federation": [workload, workload] }), 400),
        (&issuer, json!({ "issuer": PLATFORM, "maxTtl": 7200, "jwksUri": null }), 200),
    ] {
        assert_eq!(node.manage(Method::PATCH, path, change).await.status, status);
    }
    let valid = key.workload_token(&json!({ "exp": now() + 4000 }));
    let server = OAuthClient::create(&node, json!({ "introspects": [API] })).await;
    let first = attempt(&valid).await;
    let second = attempt(&valid).await;
    assert!(server.is_active(first.member("access_token")).await);
    node.log.wait_for(&format!(r#"client={} issuer={id} subject="job""#, client.id)).await;
    assert!(!node.log.text().contains(&valid));
    node.manage(Method::DELETE, &issuer, Value::Null).await.expect_ok(200);
    trust(json!({ "issuer": PLATFORM, "jwks": jwks, "maxTtl": 7200 })).await.expect_ok(201);
    assert!(!server.is_active(second.member("access_token")).await);
    attempt(&valid).await.expect_oauth_error(401, "invalid_client");
    let renamed = node.manage(Method::PATCH, &own, json!({ "name": "Job" })).await.expect_ok(200);
    assert_eq!(renamed.data()["federation"], json!([]));
    assert!(!server.is_active(first.member("access_token")).await);
}

#[tokio::test]
async fn the_keys_of_a_workload_come_from_a_url_or_from_the_document_of_its_own_issuer() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    create_api(&node).await;
    let platform = WebhookReceiver::start().await;
    let key = ClientKey::generate("a");
    let [own, other, keys] = ["own", "other", "keys"].map(|name| platform.url_of(name));
    let document = json!({ "issuer": own, "jwks_uri": keys, "keys": [key.jwk] });
    platform.respond_with(move |_| document.clone());
    for (issuer, url, status) in
        [(&own, None, 200), (&other, Some(&keys), 200), (&other, None, 401)]
    {
        let body = json!({ "issuer": issuer, "jwksUri": url });
        let id = node.manage(Method::POST, "/trusted-issuers", body).await.text_of("id");
        let workload = json!({ "issuerId": id, "subject": "job" });
        let client = create_service(
            &node,
            json!({ "authMethod": "federated_jwt", "federation": [workload] }),
        )
        .await;
        let token = key.workload_token(&json!({ "iss": issuer }));
        for _ in 0..4 {
            assert_eq!(client.post_as_workload(&token, &[CLIENT_CREDENTIALS]).await.status, status);
        }
    }
    assert_eq!(platform.received().len(), 5, "keys are cached, and a failure is repeated once");
}

#[tokio::test]
async fn a_workload_of_github_needs_a_permanent_id() {
    const BY_NAME: &str = "repo:acme/shop:ref:refs/heads/main";
    let node = Node::start().await;
    let jwks = json!({ "keys": [ClientKey::generate("a").jwk] });
    let github = json!({ "issuer": "https://token.actions.githubusercontent.com", "jwks": jwks });
    let id = node.manage(Method::POST, "/trusted-issuers", github).await.text_of("id");
    for (subject, claims, status) in [
        (BY_NAME, json!(null), 400),
        (BY_NAME, json!({ "repository": "acme/shop" }), 400),
        ("repo:acme/shop:ref:refs/tags/shop@1", json!(null), 400),
        ("repo:acme/shop:environment:repository_id", json!(null), 400),
        (BY_NAME, json!({ "repository_id": "4711" }), 201),
        (BY_NAME, json!({ "repository_owner_id": "12" }), 201),
        ("repo:acme@12/shop@4711:ref:refs/heads/main", json!(null), 201),
        ("repository_id:4711:ref:refs/heads/main", json!(null), 201),
    ] {
        let client = json!({
            "name": "Deployment", "authMethod": "federated_jwt", "grantTypes": ["client_credentials"],
            "federation": [{ "issuerId": id, "subject": subject, "claims": claims }],
        });
        let created = node.manage(Method::POST, "/clients", client).await;
        assert_eq!(created.status, status, "{subject} {claims}: {}", created.text);
    }
}
