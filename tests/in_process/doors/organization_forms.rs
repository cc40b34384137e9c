//! The forms for several invitations, for a role and for a member.

use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

use super::Scene;

const MEMBER: &str = "/ui/organization/member";
const MEMBERS: &str = "/ui/organization/members";
const ROLES: &str = "/ui/organization/roles";

/// Returns the path of a new organization, and an owner on its members page.
async fn open_members(scene: &Scene) -> (String, Visitor) {
    let acme = scene.organization("acme", false).await;
    let mut owner = scene.sign_in_to(&acme, "owner").await;
    owner.go_to(MEMBERS).await;
    (acme, owner)
}

async fn invite(owner: &mut Visitor, addresses: &str) {
    owner.submit(MEMBERS, &[("action", "invite"), ("email", addresses), ("role", "viewer")]).await;
}

async fn count_invitations(scene: &Scene, acme: &str) -> usize {
    let list = scene.manage(Method::GET, &format!("{acme}/invites?limit=100"), Value::Null).await;
    list.data()["invites"].as_array().unwrap().len()
}

fn addresses(count: usize) -> String {
    (0..count).map(|number| format!("p{number}@example.com")).collect::<Vec<_>>().join(" ")
}

/// Returns the content of the field with the addresses.
fn field(owner: &Visitor) -> &str {
    let (_, rest) = owner.page.text.split_once(r#"<textarea id="email""#).unwrap();
    rest.split_once('>').unwrap().1.split_once("</textarea>").unwrap().0
}

#[tokio::test]
async fn the_form_reports_each_address_and_keeps_the_failed_ones() {
    let scene = Scene::start().await;
    let (acme, mut owner) = open_members(&scene).await;
    let pasted =
        "Ann Doe <ann@example.com>, ANN@example.com\ncarol\nacme@owners.example bob@example.com";
    invite(&mut owner, pasted).await;
    for text in [
        "Addresses invited: 2 of 4.",
        "Enter an address such as",
        "Someone with this email address is already a member.",
        r#"value="viewer" selected"#,
    ] {
        owner.expect_text(text);
    }
    assert_eq!(field(&owner), "carol\nacme@owners.example");
    assert_eq!(count_invitations(&scene, &acme).await, 2);
}

#[tokio::test]
async fn the_form_takes_fifty_addresses_and_no_more() {
    let scene = Scene::start().await;
    let (acme, mut owner) = open_members(&scene).await;
    invite(&mut owner, &addresses(51)).await;
    owner.expect_text("Enter at most 50 addresses");
    assert_eq!((owner.page.status, field(&owner)), (400, &*addresses(51)));
    assert_eq!(count_invitations(&scene, &acme).await, 0);
    invite(&mut owner, &addresses(50)).await;
    owner.expect_text("Addresses invited: 50 of 50.");
    assert_eq!((field(&owner), count_invitations(&scene, &acme).await), ("", 50));
}

#[tokio::test]
async fn each_address_counts_in_the_limits() {
    for (limit, rate) in [
        ("limits.invitations", "3/day"),
        ("limits.api", "20/day"),
        ("limits.account_changes", "10/day"),
    ] {
        let scene = Scene::with(&[(limit, rate)]).await;
        let (acme, mut owner) = open_members(&scene).await;
        invite(&mut owner, &addresses(40)).await;
        owner.expect_text("Too many attempts.");
        let invited = count_invitations(&scene, &acme).await;
        assert!((1..40).contains(&invited), "{limit}");
        // That limit also refuses the page with the remaining addresses.
        if limit != "limits.api" {
            assert_eq!(field(&owner).lines().count(), 40 - invited, "{limit}");
        }
    }
}

#[tokio::test]
async fn the_form_warns_of_too_few_seats_and_invites_nobody_without_one() {
    let scene = Scene::start().await;
    let (acme, mut owner) = open_members(&scene).await;
    scene.manage(Method::PATCH, &acme, json!({ "maxMembers": 3 })).await;
    invite(&mut owner, &addresses(2)).await;
    owner.expect_text("Seats available: 1.");
    scene.manage(Method::PATCH, &acme, json!({ "maxMembers": 2 })).await;
    invite(&mut owner, "a@example.com b@example.com").await;
    owner.expect_text("Addresses invited: 0 of 2.");
    assert_eq!((owner.page.status, field(&owner)), (409, "a@example.com\nb@example.com"));
}

#[tokio::test]
async fn permissions_without_a_page_are_in_a_closed_section_unless_the_role_has_them() {
    let scene = Scene::start().await;
    let (_, mut owner) = open_members(&scene).await;
    scene
        .manage(Method::POST, "/permissions", json!({ "id": "projects:read", "name": "Read" }))
        .await;
    let is_open = |owner: &Visitor, permission: &str| {
        let text = &owner.page.text;
        text.find(&format!(r#"value="{permission}""#)).unwrap()
            < text.find("<summary>More permissions").unwrap()
    };
    owner.go_to(ROLES).await;
    for permission in ["projects:read", "members:write", "audit:read"] {
        assert!(is_open(&owner, permission), "{permission}");
    }
    for permission in ["api_keys:read", "access_keys:read", "users:read", "settings:write"] {
        assert!(!is_open(&owner, permission), "{permission}");
    }
    scene.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let role = [("action", "save"), ("name", "Reader"), ("permissions", "users:read")];
    owner.post_form(ROLES, &role).await;
    let edit = owner.page.header("location").replace("changed=", "role=");
    owner.go_to(&edit).await;
    assert!(is_open(&owner, "users:read") && is_open(&owner, "access_keys:read"));
    assert!(!is_open(&owner, "api_keys:read"));
}

/// True if the button of an action is in a closed confirmation.
fn needs_confirmation(visitor: &Visitor, action: &str) -> bool {
    let button = format!(r#"name="action" value="{action}""#);
    let (before, _) = visitor.page.text.split_once(&button).unwrap();
    before.rfind(r#"<details class="menu" name="menu">"#) > before.rfind("</details>")
}

#[tokio::test]
async fn the_page_of_a_member_explains_a_removal_and_asks_for_a_confirmation() {
    let scene = Scene::start().await;
    let (acme, mut owner) = open_members(&scene).await;
    scene.manage(Method::PATCH, &acme, json!({ "features": ["scim"] })).await;
    let issued = scene.manage(Method::POST, &format!("{acme}/scim/token"), json!({})).await;
    let push = scene.api.request(Method::POST, "/scim/v2/Users");
    let push = push.bearer_auth(issued.text_of("token"));
    let ann = answer(push.json(&json!({ "userName": "ann@acme.example" }))).await;
    let ann: Value = serde_json::from_str(&ann.text).unwrap();
    let bob = json!({ "email": "bob@acme.example" });
    let bob = scene.manage(Method::POST, "/users", bob).await.text_of("id");
    scene.manage(Method::POST, &format!("{acme}/members"), json!({ "userId": bob })).await;

    for (user, is_provisioned) in [(ann["id"].as_str().unwrap(), true), (bob.as_str(), false)] {
        owner.go_to(&format!("{MEMBER}?user={user}")).await;
        owner.expect_text("cannot rejoin with single sign-on until they are invited");
        assert_eq!(owner.page.text.contains("can add them again"), is_provisioned);
        assert!(needs_confirmation(&owner, "transfer") && needs_confirmation(&owner, "remove"));
        assert!(!needs_confirmation(&owner, "save"));
        owner.submit(MEMBER, &[("action", "remove")]).await;
        owner.expect_text("Member removed from the organization.");
    }
}
