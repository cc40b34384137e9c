//! Pages of organizations: invitations, members, roles and settings.

use janua_tests::chromium::Browser;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Session};
use reqwest::Method;
use serde_json::{Value, json};

use crate::accessibility::has_no_barriers;
use crate::account::sign_in;
use crate::mail::link_to;

const INVITATION: &str = "/ui/invitation";
const ORGANIZATIONS: &str = "/ui/organizations";
const MEMBERS: &str = "/ui/organization/members";
const MEMBER: &str = "/ui/organization/member";
const ROLES: &str = "/ui/organization/roles";
const SETTINGS: &str = "/ui/organization/settings";
const AUDIT: &str = "/ui/organization/audit";

/// Asserts that the user is a member of one organization with this role.
async fn has_role(node: &Node, email: &str, role: &str) {
    let login = node.api.login(email, PASSWORD).await.expect_ok(200);
    let session = Session::of(&node.api, login.data());
    let list = session.get("/organizations").await.expect_ok(200);
    let organizations = list.data()["organizations"].as_array().expect("a list");
    let roles: Vec<&Value> = organizations.iter().map(|one| &one["userRole"]).collect();
    assert_eq!(roles, [role]);
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn a_new_person_registers_on_the_page_of_an_invitation() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let acme = alice.session.creates_organization("Acme <Corp>").await;
    let email = "bob@example.com";
    let body = json!({ "email": email, "role": "admin", "message": "Welcome <b>Bob</b>!" });
    alice.session.post(&format!("/organizations/{acme}/invites"), body).await.expect_ok(201);
    let link = link_to(&node, INVITATION, email).await;

    let browser = Browser::visiting(&node).await;
    browser.open(&link).await;
    browser.expect_heading("Join Acme <Corp>").await;
    browser.expect_text("The invitation is for bob@example.com. Role: Administrator.").await;
    browser.expect_text("Welcome <b>Bob</b>!").await;
    has_no_barriers(&browser, "an invitation of a new person").await;
    assert_eq!(browser.address().await, link, "a reload needs the token");
    browser.fill("firstName", "Bob").await;
    browser.press("Create account and join").await;
    browser.expect_text("Enter a password.").await;
    assert_eq!(browser.value_of("firstName").await, "Bob");
    has_no_barriers(&browser, "an invitation with faults").await;
    browser.fill("password", PASSWORD).await;
    browser.press("Create account and join").await;
    browser.expect_heading("Your account").await;
    browser.expect_text("You have joined the organization.").await;
    has_role(&node, email, "admin").await;

    browser.open(&link).await;
    browser.expect_heading("This invitation is no longer valid").await;
    assert_eq!(browser.console_errors().await, Vec::<String>::new());
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn a_user_signs_in_and_returns_to_the_invitation() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    node.invites(&acme, &bob.email, "viewer").await;

    let browser = Browser::visiting(&node).await;
    browser.open(&link_to(&node, INVITATION, &bob.email).await).await;
    browser.expect_text("You have an account with this address.").await;
    has_no_barriers(&browser, "an invitation of a user").await;
    assert!(!browser.has_control("Create account and join").await);
    browser.press("Sign in").await;
    browser.expect_heading("Sign in").await;
    assert_eq!(browser.value_of("email").await, bob.email);
    browser.fill("password", PASSWORD).await;
    browser.press("Sign in").await;
    browser.expect_heading("Join Acme").await;
    has_no_barriers(&browser, "an invitation in a session").await;
    browser.press("Accept the invitation").await;
    browser.expect_text("You have joined the organization.").await;
    has_role(&node, &bob.email, "viewer").await;
}

#[tokio::test]
async fn only_the_invited_address_accepts_an_invitation() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let carol = node.register("carol").await;
    let acme = alice.session.creates_organization("Acme").await;
    node.invites(&acme, &bob.email, "member").await;

    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    let fields = [("email", carol.email.as_str()), ("password", PASSWORD)];
    visitor.submit("/ui/sign-in", &fields).await;
    visitor.go_to(&link_to(&node, INVITATION, &bob.email).await).await;
    visitor.expect_text("You are signed in as carol@example.com.");
    assert!(!visitor.page.text.contains("Accept the invitation</button>"));
    visitor.submit(INVITATION, &[("action", "accept")]).await;
    visitor.expect_heading("Sign in");
    let fields = [("email", bob.email.as_str()), ("password", PASSWORD)];
    visitor.submit("/ui/sign-in", &fields).await;
    visitor.expect_heading("Join Acme");
    visitor.submit(INVITATION, &[("action", "accept")]).await;
    visitor.expect_text("You have joined the organization.");
    assert_eq!(visitor.cookie("janua-invitation"), None);
}

#[tokio::test]
async fn a_user_selects_and_leaves_organizations() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    let bank = bob.session.creates_organization("Bank").await;
    node.adds_member(&acme, &bob, "viewer").await;

    let mut visitor = sign_in(&node, &bob.email).await;
    visitor.go_to(MEMBERS).await;
    visitor.expect_heading("Organizations");
    visitor.submit(ORGANIZATIONS, &[("organization", &acme), ("action", "switch")]).await;
    visitor.expect_text("Active organization changed.");
    visitor.go_to(MEMBERS).await;
    visitor.expect_heading("Acme");
    assert!(!visitor.page.text.contains("Invite member"), "a viewer cannot invite");
    visitor.go_to(ORGANIZATIONS).await;
    visitor.submit(ORGANIZATIONS, &[("organization", &bank), ("action", "leave")]).await;
    visitor.expect_text("The organization needs an owner.");
    visitor.submit(ORGANIZATIONS, &[("organization", &acme), ("action", "leave")]).await;
    visitor.expect_text("You have left the organization.");
    visitor.go_to(&format!("{MEMBERS}?organization={acme}")).await;
    assert_eq!(visitor.page.status, 404);
}

#[tokio::test]
async fn an_owner_manages_members_and_invitations() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    node.adds_member(&acme, &bob, "viewer").await;

    let mut visitor = sign_in(&node, &alice.email).await;
    visitor.go_to(MEMBERS).await;
    let invite = |email| [("action", "invite"), ("email", email), ("role", "member")];
    for (email, text) in [
        ("carol", "Enter an address such as"),
        (bob.email.as_str(), "Someone with this email address is already a member."),
        ("carol@example.com", "Invitation sent to carol@example.com."),
    ] {
        visitor.submit(MEMBERS, &invite(email)).await;
        visitor.expect_text(text);
    }
    let first = link_to(&node, INVITATION, "carol@example.com").await;
    let id = visitor.page.text.split("name=\"invitation\" value=\"").nth(1);
    let id = id.and_then(|rest| rest.split('"').next()).expect("an invitation").to_owned();
    visitor.submit(MEMBERS, &[("action", "resend"), ("invitation", &id)]).await;
    visitor.expect_text("Invitation sent to carol@example.com.");
    assert_ne!(link_to(&node, INVITATION, "carol@example.com").await, first);
    visitor.submit(MEMBERS, &[("action", "revoke"), ("invitation", &id)]).await;
    visitor.expect_text("Invitation revoked.");
    assert!(!visitor.page.text.contains("carol@example.com"));
}

#[tokio::test]
async fn an_owner_changes_roles_and_permissions_of_a_member() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    visitor.go_to(ORGANIZATIONS).await;
    visitor.submit(ORGANIZATIONS, &[("action", "create"), ("name", " ")]).await;
    visitor.expect_text("Enter a value.");
    visitor.submit(ORGANIZATIONS, &[("action", "create"), ("name", "Acme")]).await;
    visitor.expect_heading("Acme");
    let list = alice.session.get("/organizations").await.expect_ok(200);
    let acme = list.data()["organizations"][0]["id"].as_str().expect("an id").to_owned();
    node.adds_member(&acme, &bob, "viewer").await;
    let role = json!({ "name": "Auditor", "permissions": ["audit:read"] });
    let role = alice.session.post("/roles", role).await.expect_ok(201).text_of("id");

    visitor.go_to(MEMBERS).await;
    let page = visitor.link(MEMBER);
    visitor.go_to(&page).await;
    let save = |permissions| [("action", "save"), ("role", "member"), ("permissions", permissions)];
    visitor.submit(MEMBER, &save("everything")).await;
    visitor.expect_text("Choose only permissions from the list");
    visitor.expect_text("<option value=\"member\" selected>");
    visitor.submit(MEMBER, &save("billing:read, webhooks:read")).await;
    visitor.expect_text("value=\"billing:read\" checked");
    visitor.expect_text("value=\"webhooks:read\" checked");
    visitor.submit(MEMBER, &[("action", "assign"), ("role", &role)]).await;
    visitor.expect_text("value=\"unassign\"");
    let members = alice.session.get(&format!("/organizations/{acme}/members")).await;
    let members = members.expect_ok(200).data()["members"].as_array().expect("a list").clone();
    let member = members.iter().find(|one| one["id"] == *bob.id).expect("a member");
    let has = |permission: &str| {
        member["permissions"].as_array().expect("a list").contains(&json!(permission))
    };
    assert_eq!(member["role"], "member");
    assert!(has("billing:read") && has("audit:read"), "{member}");
    visitor.submit(MEMBER, &[("action", "unassign"), ("role", &role)]).await;
    visitor.expect_text("value=\"assign\"");
    visitor.submit(MEMBER, &[("action", "remove")]).await;
    visitor.expect_text("Member removed from the organization.");
    assert!(!visitor.page.text.contains(&bob.email));
}

#[tokio::test]
async fn forms_show_the_permissions_of_the_product() {
    let node = Node::start().await;
    node.configure(json!({ "organizations": { "selfService": ["webhooks"] } })).await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    let own = json!({ "id": "content:publish", "name": "Publish", "description": "Go live" });
    answer(node.server(Method::POST, "/permissions").json(&own)).await.expect_ok(201);
    for (key, permissions) in
        [("accountant", json!(["billing:*", "content:read"])), ("chief", json!(["*"]))]
    {
        let role =
            json!({ "key": key, "name": key, "description": "Pays", "permissions": permissions });
        answer(node.server(Method::POST, "/tenant/roles").json(&role)).await.expect_ok(201);
    }
    node.adds_member(&acme, &bob, "accountant").await;

    let mut visitor = sign_in(&node, &alice.email).await;
    for path in [ROLES, MEMBER] {
        visitor.go_to(&format!("{path}?user={}", bob.id)).await;
        let boxes = visitor.page.text.split("name=\"permissions\" value=\"").skip(1);
        let offered: Vec<_> = boxes.filter_map(|rest| rest.split('"').next()).collect();
        assert_eq!(offered[0], "content:publish");
        visitor.expect_text("Publish <small class=\"hint\">Go live");
        for shown in ["billing:write", "content:read", "webhooks:read", "members:read"] {
            assert!(offered.contains(&shown), "{path} lacks {shown}");
        }
        for omitted in ["content:write", "campaigns:", "analytics:", "scim:"] {
            assert!(!visitor.page.text.contains(omitted), "{path} has {omitted}");
        }
    }
    visitor.expect_text("<span data-role=\"accountant\">Pays");
    visitor.expect_text("<details class=\"field\">");
    let direct = [("action", "save"), ("role", "viewer"), ("permissions", "scim:read")];
    visitor.submit(MEMBER, &direct).await;
    visitor.expect_text("value=\"scim:read\" checked");
}

#[tokio::test]
async fn an_owner_transfers_and_deletes_an_organization() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    node.adds_member(&acme, &bob, "viewer").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    visitor.go_to(MEMBERS).await;
    let page = visitor.link(MEMBER);
    visitor.go_to(&page).await;
    visitor.submit(MEMBER, &[("action", "transfer")]).await;
    visitor.expect_text("Ownership transferred to ");
    has_role(&node, &bob.email, "owner").await;
    has_role(&node, &alice.email, "admin").await;
    visitor.go_to(SETTINGS).await;
    assert!(!visitor.page.text.contains("Delete organization"), "she is no owner any more");
    visitor.submit(SETTINGS, &[("action", "delete"), ("confirmation", "DELETE")]).await;
    visitor.expect_text("You do not have permission to do this.");

    let mut visitor = sign_in(&node, &bob.email).await;
    visitor.go_to(SETTINGS).await;
    visitor.submit(SETTINGS, &[("action", "delete")]).await;
    visitor.expect_text("Check the box to confirm.");
    visitor.submit(SETTINGS, &[("action", "delete"), ("confirmation", "DELETE")]).await;
    visitor.expect_text("Organization deleted.");
    visitor.expect_text("You do not belong to any organization yet.");
}

#[tokio::test]
async fn an_owner_changes_roles_and_settings() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let acme = alice.session.creates_organization("Acme").await;

    let mut visitor = sign_in(&node, &alice.email).await;
    visitor.go_to(ROLES).await;
    let save =
        |permissions| [("action", "save"), ("name", "Auditor"), ("permissions", permissions)];
    visitor.submit(ROLES, &save("everything")).await;
    visitor.expect_text("Choose only permissions from the list");
    visitor.submit(ROLES, &save("members:read, roles:read")).await;
    visitor.expect_text("<summary>2 permissions</summary>");
    visitor.expect_text("<span title=\"roles:read\">Read</span>");
    visitor.expect_text("Role Auditor created.");
    visitor.expect_text("role=role_");

    visitor.go_to(SETTINGS).await;
    let save = |timeout| {
        [
            ("action", "save"),
            ("name", "Acme Corp"),
            ("allowedDomains", "example.com, acme.example"),
            ("sessionTimeout", timeout),
        ]
    };
    visitor.submit(SETTINGS, &save("soon")).await;
    visitor.expect_text("Enter a number from 1 to 525600.");
    visitor.submit(SETTINGS, &save("30")).await;
    visitor.expect_heading("Acme Corp");
    let changed = alice.session.get(&format!("/organizations/{acme}")).await.expect_ok(200);
    let settings = &changed.data()["settings"];
    assert_eq!(settings["allowedDomains"], json!(["example.com", "acme.example"]));
    assert_eq!(settings["sessionTimeout"], 1800);
    visitor.submit(SETTINGS, &[("action", "connect")]).await;
    visitor.expect_text("autofocus><p>Copy the link now.");
    visitor.expect_text("/ui/setup?token=setup_");
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn the_pages_of_an_organization_have_no_accessibility_violations() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    alice.session.creates_organization("Bank").await;
    node.adds_member(&acme, &bob, "viewer").await;
    node.invites(&acme, "carol@example.com", "member").await;

    let browser = Browser::visiting(&node).await;
    browser.open("/ui/sign-in").await;
    browser.sign_in(&alice.email, PASSWORD).await;
    browser.expect_heading("Your account").await;
    let role = json!({ "name": "Auditor", "permissions": ["audit:read"] });
    let created = alice.session.within(&acme, Method::POST, "/roles", Some(role)).await;
    created.expect_ok(201);
    browser.open(&format!("{ROLES}?organization={acme}")).await;
    browser.fill("name", "Editor").await;
    browser
        .run_script("for (const box of document.querySelectorAll('[value^=invites]')) box.click()")
        .await;
    browser.press("Create role").await;
    browser.expect_text("Role Editor created.").await;
    let last =
        "return [...document.querySelectorAll('tr:last-child dd span')].map(one => one.title)";
    assert_eq!(browser.run_script(last).await, json!(["invites:read", "invites:write"]));
    browser.open(&format!("{MEMBERS}?organization={acme}")).await;
    let hint = "const role = document.querySelector('#role'); role.value = 'viewer';
        role.dispatchEvent(new Event('change')); return role.nextElementSibling.innerText";
    assert_eq!(browser.run_script(hint).await, "Read members and content");
    browser.fill("email", "Dan <dan@example.com>\neve, erin@example.com").await;
    browser.fill("message", "See acme.example").await;
    browser.press("Send invitation").await;
    browser.expect_text("Addresses invited: 2 of 3.").await;
    browser.expect_text("We left your message out of the email").await;
    has_no_barriers(&browser, "the results of several invitations").await;
    for path in [ORGANIZATIONS, MEMBERS, MEMBER, ROLES, SETTINGS, AUDIT] {
        browser.open(&format!("{path}?organization={acme}&user={}", bob.id)).await;
        browser
            .run_script(
                "for (const one of document.querySelectorAll('main details')) one.open = true",
            )
            .await;
        has_no_barriers(&browser, path).await;
    }

    // A box that wraps on a phone would look like a resource of its own, such as "Delete".
    browser.emulate_screen(375, 700).await;
    browser.open(&format!("{ROLES}?organization={acme}")).await;
    let lines =
        "const boxes = document.querySelectorAll('[name=permissions][value^=organization]');
        return [boxes.length, new Set([...boxes].map(box => box.offsetTop)).size]";
    assert_eq!(browser.run_script(lines).await, json!([3, 1]), "boxes, and their lines");
    assert_eq!(browser.console_errors().await, Vec::<String>::new());
}
