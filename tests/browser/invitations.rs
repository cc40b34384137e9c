//! Lists of invitations: on the account page, and on the page of the members.

use std::collections::BTreeSet;

use janua_tests::Node;
use janua_tests::chromium::Browser;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::json;

use crate::accessibility::has_no_barriers;
use crate::account::sign_in;

const ACCOUNT: &str = "/ui/account";

/// Returns the address of the link to the next page of invitations.
fn next_page(visitor: &Visitor) -> Option<String> {
    let (before, _) = visitor.page.text.split_once("#invitations\"")?;
    Some(before.rsplit('"').next()?.replace("&#38;", "&").replace("&amp;", "&"))
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn a_user_accepts_invitations_on_the_account_page() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register_verified("bob").await;
    let acme = alice.session.creates_organization("Acme <Corp>").await;
    node.invites(&acme, &bob.email, "admin").await;

    let browser = Browser::visiting(&node).await;
    browser.open("/ui/sign-in").await;
    browser.sign_in(&bob.email, PASSWORD).await;
    browser.expect_text("Acme <Corp>").await;
    has_no_barriers(&browser, "the account with an invitation").await;
    browser.press("Accept the invitation").await;
    browser.expect_text("You have joined the organization.").await;
    assert!(!browser.has_control("Accept the invitation").await);
    let organizations = bob.session.get("/organizations").await.expect_ok(200);
    assert_eq!(organizations.data()["organizations"][0]["userRole"], "admin");

    let bank = alice.session.creates_organization("Bank").await;
    node.invites(&bank, &bob.email, "admin").await;
    let mut visitor = Visitor::speaking("es", &node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", bob.email.as_str()), ("password", PASSWORD)]).await;
    visitor.expect_text("Aceptar la invitación");
    node.invites(&bank, &bob.email, "viewer").await;
    visitor.submit(ACCOUNT, &[("action", "accept")]).await;
    visitor.expect_text("Esta invitación ya no sirve");
    let rules = |domains| json!({ "allowedDomains": domains });
    alice.session.sets_rules(&bank, rules(vec!["bank.example"])).await.expect_ok(200);
    visitor.submit(ACCOUNT, &[("action", "accept")]).await;
    visitor.expect_text("La organización no acepta direcciones de este dominio.");
    alice.session.sets_rules(&bank, rules(Vec::new())).await.expect_ok(200);
    visitor.submit(ACCOUNT, &[("action", "accept")]).await;
    visitor.expect_text("Te has unido a la organización.");
}

#[tokio::test]
async fn both_lists_of_invitations_have_further_pages() {
    let node = Node::with("limits.email_verification", 0).start().await;
    let alice = node.register("alice").await;
    let bob = node.register_verified("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    for number in 0..51 {
        let body = json!({ "email": format!("guest-{number}@example.com") });
        let path = format!("/organizations/{acme}/invites");
        node.server_within(&acme, Method::POST, &path, body).await.expect_ok(201);
    }
    for number in 0..11 {
        let other = alice.session.creates_organization(&format!("Branch {number}")).await;
        node.invites(&other, &bob.email, "member").await;
    }
    let members = format!("/ui/organization/members?organization={acme}");
    for (user, path, size) in [(&alice, members.as_str(), 50), (&bob, ACCOUNT, 10)] {
        let mut visitor = sign_in(&node, &user.email).await;
        let rows = |visitor: &Visitor| {
            let fields = visitor.page.text.split("name=\"invitation\" value=\"").skip(1);
            BTreeSet::from_iter(fields.filter_map(|rest| rest.split('"').next())).len()
        };
        visitor.go_to(path).await;
        assert_eq!(rows(&visitor), size);
        visitor.go_to(&next_page(&visitor).expect("a link")).await;
        assert_eq!((rows(&visitor), next_page(&visitor)), (1, None));
    }
}
