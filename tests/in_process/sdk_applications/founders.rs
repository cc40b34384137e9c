//! The founder of an organization: its creation during a login, the verification of the owner, and its seats.

use super::*;

const BOB: &str = "bob@example.com";

/// The address to which a guard sends a user without an organization.
fn step() -> String {
    format!("/ui/continue?redirect_uri={CALLBACK}&prompt=select_organization")
}

async fn organization_after(shop: &Shop<'_>, page: &TestResponse) -> String {
    text(&claims(&data(&shop.exchange(&code_of(page)).await))["org"])
}

#[tokio::test]
async fn a_user_without_an_organization_creates_one_and_arrives_in_it() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let mut browser = signed_in(&server, ALICE).await;
    assert!(browser.text(&step()).await.contains("Create your organization"));
    let unnamed = browser.submit(&step(), "action=create&name=").await;
    let unnamed = follow(&mut browser, unnamed).await;
    assert!(unnamed.status == 400 && html(&unnamed).contains("Organization name"), "{unnamed:?}");

    let id =
        organization_after(&shop, &browser.post(&step(), "action=create&name=Acme").await).await;
    assert_eq!(
        manage(&server, &format!("GET /organizations/{id}"), Value::Null).await["name"],
        "Acme"
    );
    let sign_in = browser.text(&format!("/ui/sign-in?redirect_uri={CALLBACK}")).await;
    assert!(sign_in.contains("Continue as alice@example.com in Acme"), "{sign_in}");
}

#[tokio::test]
async fn the_step_lists_invitations_to_a_verified_address_or_says_whom_to_ask() {
    let (server, _) = start().await;
    configure(&server, json!({ "organizations": { "creation": "servers" } })).await;
    let shop = Shop::create(&server, json!({})).await;
    let bob = server.register(BOB).await;
    assert_eq!(data(&server.get("/organizations", &token(&bob)).await)["canCreate"], false);
    let id = text(&manage(&server, "POST /organizations", json!({ "name": "Globex" })).await["id"]);
    let invite = format!("POST /organizations/{id}/invites");
    let invitation = text(&manage(&server, &invite, json!({ "email": BOB })).await["inviteId"]);
    let accept = format!("action=accept&organization={id}&invitation={invitation}");

    let mut browser = signed_in(&server, BOB).await;
    let page = browser.text(&step()).await;
    assert!(page.contains("Ask an administrator") && page.contains("Send verification email"));
    assert!(!page.contains("Globex") && !page.contains("Create organization"));
    assert_eq!(browser.post(&step(), "action=create&name=Acme").await.status, 403);
    assert_eq!(browser.post(&step(), &accept).await.status, 404);

    let user = format!("PATCH /users/{}", text(&bob["user"]["id"]));
    manage(&server, &user, json!({ "emailVerified": true })).await;
    assert!(browser.text(&step()).await.contains("Globex"));
    assert_eq!(organization_after(&shop, &browser.post(&step(), &accept).await).await, id);
}

#[tokio::test]
async fn single_sign_on_and_scim_wait_for_the_verification_of_the_owner() {
    let (server, _) = start().await;
    let bob = server.register(BOB).await;
    let acme = json!({ "name": "Acme", "ownerId": bob["user"]["id"], "features": ["sso", "scim"] });
    let id = text(&manage(&server, "POST /organizations", acme).await["id"]);
    let setup = [
        ("domains", json!({ "domain": "acme.example" })),
        ("connections", json!({ "type": "oidc", "enabled": false })),
        ("setup-links", json!({})),
        ("scim/token", json!({})),
    ];
    let request =
        |path: &str| bearing(Request::post(format!("/organizations/{id}/{path}")), &token(&bob));
    for (path, body) in &setup {
        server.send(request(path), body).await.expect_error(403, "email_not_verified");
    }

    let mut browser = signed_in(&server, BOB).await;
    let warning = "may revoke the invitations that you have sent";
    for page in ["members", "roles", "settings"] {
        assert!(
            browser.text(&format!("/ui/organization/{page}")).await.contains(warning),
            "{page}"
        );
    }
    let connect = format!("action=connect&organization={id}");
    let refused = browser.submit("/ui/organization/settings", &connect).await;
    expect_denial(&follow(&mut browser, refused).await, "address first");
    let sent = browser.post("/ui/organizations", &format!("action=verify&organization={id}")).await;
    assert!(html(&follow(&mut browser, sent).await).contains("We sent you a link"));
    let (_, link) = server.mail_to(BOB).await;
    browser.post("/ui/verify", &format!("token={link}")).await;

    assert!(!browser.text("/ui/organization/members").await.contains(warning));
    for (path, body) in &setup {
        data(&server.send(request(path), body).await);
    }
}

#[tokio::test]
async fn a_new_organization_has_the_seats_of_the_tenant_and_its_page_offers_more() {
    let (server, _) = start().await;
    let upgrade = format!("{ORIGIN}/billing");
    let settings =
        json!({ "organizations": { "maxMembers": 1 }, "branding": { "upgradeUrl": upgrade } });
    configure(&server, settings).await;
    let alice = token(&server.log_in(ALICE).await);
    let create = || bearing(Request::post("/organizations"), &alice);
    for max in [json!(9), Value::Null] {
        let body = json!({ "name": "Large", "maxMembers": max });
        server.send(create(), &body).await.expect_error(403, "insufficient_permissions");
        assert_eq!(manage(&server, "POST /organizations", body).await["maxMembers"], max);
    }
    let acme = data(&server.send(create(), &json!({ "name": "Acme" })).await);
    assert_eq!(json!([acme["seatsUsed"], acme["maxMembers"]]), json!([1, 1]));

    let mut browser = signed_in(&server, ALICE).await;
    let id = text(&acme["id"]);
    let invite = format!("action=invite&organization={id}&email={BOB}&role=member");
    let page = browser.submit("/ui/organization/members", &invite).await;
    let page = follow(&mut browser, page).await;
    assert_eq!(page.status, 409);
    for words in ["Nobody was invited", "1 of 1", upgrade.as_str()] {
        assert!(html(&page).contains(words), "{words}");
    }
    manage(&server, &format!("PATCH /organizations/{id}"), json!({ "maxMembers": 2 })).await;
    assert_eq!(browser.post("/ui/organization/members", &invite).await.status, 303);
}
