//! Selection of the resource server, for clients that cannot send `resource`.

use janua_tests::oauth_client::part;

use super::*;

const FILES: &str = "https://files.example";
const MAIL: &str = "https://mail.example";

#[tokio::test]
async fn a_scope_or_an_audience_selects_the_resource() {
    let node = Node::start().await;
    let mut resources = Vec::new();
    for (identifier, own, algorithm) in [(FILES, "files", None), (MAIL, "mail", Some("RS256"))] {
        let body = json!({
            "name": own, "identifier": identifier, "scopes": [{ "name": own }, { "name": "read" }],
            "allowsSelfRegistered": identifier == FILES, "accessTokenAlgorithm": algorithm,
        });
        node.manage(Method::POST, "/resource-servers", body).await.expect_ok(201);
        resources.push(json!({ "identifier": identifier, "scopes": [own, "read"] }));
    }
    let grants =
        ["authorization_code", "client_credentials", "urn:ietf:params:oauth:grant-type:jwt-bearer"];
    let settings = json!({ "resources": resources, "grantTypes": grants[..2], "accessTokenAlgorithm": "ES256" });
    let notes = Application::create(&node, settings).await;
    let mut tab = Tab::signed_in(&node, &node.register("alice").await).await;
    for (scope, audience, granted, selected) in [
        ("openid files read", "", "openid files read", FILES),
        ("openid read", "", "openid", ISSUER),
        ("openid read files", MAIL, "openid read", MAIL),
        ("openid", MAIL, "openid mail read", MAIL),
        // A typo grants nothing.
        ("openid reed", MAIL, "openid", MAIL),
    ] {
        let fields = [("scope", scope), ("audience", audience), ("grant_type", grants[1])];
        let tokens = notes.tokens(&mut tab, &fields).await;
        assert_eq!(tokens.get("scope"), granted);
        assert_eq!(tokens.claim_of("access_token", "aud"), selected);
        assert_eq!(part(tokens.get("access_token"), 0)["alg"] == "RS256", selected == MAIL);
        assert!(notes.is_active(&tokens).await);
        let own = notes.post("token", &fields).await;
        assert_eq!(own.body["scope"].as_str(), granted.strip_prefix("openid "));
    }
    tab.open(&notes.address(&[("scope", "reed"), ("resource", MAIL)])).await;
    tab.expect_error("invalid_scope");
    tab.open(&notes.address(&[("scope", "files mail")])).await;
    tab.expect_error("invalid_scope");
    tab.open(&notes.address(&[("resource", FILES), ("audience", MAIL)])).await;
    tab.expect_error("invalid_target");

    let agent = Application::register(&node).await;
    let change = json!({ "requireVerifiedEmail": false });
    node.manage(Method::PATCH, &format!("/clients/{}", agent.id), change).await.expect_ok(200);
    tab.open(&agent.address(&[("scope", "read mail")])).await;
    tab.decide("allow").await;
    assert_eq!(agent.redeem(&tab).await.claim_of("access_token", "aud"), FILES);
    let metadata = json!({ "redirect_uris": [BACK], "grant_types": grants });
    let registered = node.api.post(&format!("{OAUTH}/register"), metadata).await;
    assert_eq!(registered.body["grant_types"], json!(["authorization_code"]));
}
