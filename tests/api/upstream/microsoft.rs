//! Microsoft: one provider with many issuers and with unverified addresses.

use janua_tests::issuer::{CLIENT, Issuer, SECRET, Signature};
use janua_tests::{Browser, Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

use super::{PAGE, alice, body, changed, configure, start_login_with};

const TENANT: &str = "9188040d-6c67-4c5b-b112-36a304b66dad";

async fn scene() -> (Node, Issuer) {
    let issuer = Issuer::start().await;
    let setup = Node::with("oauth.microsoft.base_url", issuer.base());
    let setup = setup.with("oauth.microsoft.client_id", CLIENT);
    let node = setup.with("oauth.microsoft.client_secret", SECRET).start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    (node, issuer)
}

/// Signs in with a token from the tenant `issuer_of` that contains the tenant id `tid`.
async fn sign_in(
    node: &Node,
    issuer: &Issuer,
    (issuer_of, tid): (&'static str, &'static str),
    claims: &Value,
) -> Response {
    let base = issuer.base().to_owned();
    issuer.sign(Signature::Own, move |claims| {
        claims["iss"] = format!("{base}/{issuer_of}/v2.0").into();
        claims["tid"] = tid.into();
    });
    let authorization_url = start_login_with(&mut Browser::new(&node.api), "microsoft").await;
    let back = issuer.approve(&authorization_url, claims);
    node.api.post("/auth/oauth/microsoft/callback", body(&back)).await
}

#[tokio::test]
async fn every_tenant_is_an_issuer_of_its_own() {
    let (node, issuer) = scene().await;
    let mine = sign_in(&node, &issuer, (TENANT, TENANT), &alice()).await.expect_ok(200);
    let other = "11111111-2222-3333-4444-555555555555";
    for (iss, tid) in [(other, TENANT), (TENANT, other), ("common", "common"), (TENANT, "../x")] {
        let answer = sign_in(&node, &issuer, (iss, tid), &alice()).await;
        answer.expect_error(401, "invalid_credentials");
    }
    // The same subject of another issuer is another user.
    let stranger = changed(&alice(), json!({ "email": "eve@example.com" }));
    let theirs = sign_in(&node, &issuer, (other, other), &stranger).await.expect_ok(200);
    assert_ne!(mine.text_of("user.id"), theirs.text_of("user.id"));
}

#[tokio::test]
async fn an_address_is_verified_only_where_the_owner_of_its_domain_was_seen() {
    let (node, issuer) = scene().await;
    let victim = node.register("alice").await;
    // The owner of a Microsoft tenant can set any value as `email`.
    let answer = sign_in(&node, &issuer, (TENANT, TENANT), &alice()).await;
    answer.expect_error(409, "account_link_required");
    victim.session.expect_active().await;
    let seen = changed(&alice(), json!({ "xms_edov": true, "sub": "x", "email": "x@example.com" }));
    let answer = sign_in(&node, &issuer, (TENANT, TENANT), &seen).await.expect_ok(200);
    let session = janua_tests::Session::of(&node.api, answer.data());
    assert_eq!(session.me().await.data()["emailVerified"], true);
}

#[tokio::test]
async fn a_group_mapping_needs_the_issuer_of_one_directory() {
    let (node, _issuer) = scene().await;
    let id = node.manage(Method::POST, "/groups", json!({ "name": "Admins" })).await.text_of("id");
    let mapping = json!([{ "group": "Admin", "groupId": id }]);
    let of_cluster = json!({ "enabled": true, "groupMapping": mapping });
    let refused = node.try_configure(json!({ "oauth": { "microsoft": of_cluster } })).await;
    let refused = refused.expect_error(400, "validation_error");
    assert!(refused.text.contains("the issuer of one directory"), "{}", refused.text);

    let with_directory = |directory: &str| {
        let issuer = format!("https://login.microsoftonline.com/{directory}/v2.0");
        let own = json!({ "clientId": CLIENT, "clientSecret": SECRET, "issuer": issuer });
        json!({ "oauth": { "microsoft": changed(&of_cluster, own) } })
    };
    node.configure(with_directory("11111111-2222-3333-4444-555555555555")).await;
    for directory in ["common", "organizations"] {
        node.try_configure(with_directory(directory)).await.expect_error(400, "validation_error");
    }
}
