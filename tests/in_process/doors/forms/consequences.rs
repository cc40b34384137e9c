//! A confirmation names what ends, as the rule itself finds it.

use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::{Value, json};

use super::{
    Acme, DATA, GROUPS, KEYS, MEMBER, MEMBERS, OUT_OF_DATE, ROLES, SETTINGS, SETUP, german, values,
};

const ORGANIZATIONS: &str = "/ui/organizations";

#[tokio::test]
async fn the_deletion_of_an_account_names_the_organization_that_goes_with_it() {
    let acme = Acme::start().await;
    let mut old = acme.tab(DATA).await;
    assert!(!old.page.text.contains("will be deleted"));
    let mut other = acme.tab(ORGANIZATIONS).await;
    other.submit(ORGANIZATIONS, &[("action", "create"), ("name", "Side project")]).await;

    let deletion = [("currentPassword", PASSWORD), ("confirmation", "DELETE")];
    old.submit(DATA, &deletion).await;
    old.expect_text(OUT_OF_DATE);
    old.expect_text("These organizations will be deleted with all their data: Side project.");
    old.submit(DATA, &deletion).await;
    assert!(old.address.starts_with("/ui/done/deleted"), "{}", old.page.text);
}

#[tokio::test]
async fn a_removal_and_a_demotion_name_the_keys_and_invitations_of_the_member() {
    let acme = Acme::start().await;
    let mut admin = acme.scene.sign_in_to(&acme.path, "admin").await;
    admin.go_to(KEYS).await;
    admin.submit(KEYS, &[("action", "create"), ("name", "Deploy"), ("role", "member")]).await;
    let invite = |email| [("action", "invite"), ("email", email), ("role", "member")];
    admin.go_to(MEMBERS).await;
    admin.submit(MEMBERS, &invite("ann@example.com")).await;
    let id = acme.send(Method::GET, "/members?role=admin", Value::Null).await["members"][0]["id"]
        .clone();

    let mut page = acme.tab(&format!("{MEMBER}?user={}", id.as_str().unwrap())).await;
    page.expect_text("These access keys will stop working: Deploy.");
    page.expect_text("These invitations will be revoked: ann@example.com.");
    page.submit(MEMBER, &[("action", "save"), ("role", "viewer")]).await;
    page.expect_text("Nothing has been changed yet.");

    admin.submit(MEMBERS, &invite("bob@example.com")).await;
    page.confirm().await;
    page.expect_text(OUT_OF_DATE);
    page.submit(MEMBER, &[("action", "save"), ("role", "viewer")]).await;
    page.expect_text("bob@example.com");
    let mut translated = page.clone();
    translated.go_to(&german(&page.page.text)).await;
    translated.expect_text(r#"value="viewer" selected"#);
    assert!(!translated.page.text.contains("will stop working"));

    let question = page.address.clone();
    page.confirm().await;
    page.expect_text("Role and permissions of admin@example.com updated.");
    page.go_to(&question).await;
    assert!(!page.page.text.contains("Nothing has been changed yet."));
    assert_eq!(acme.send(Method::GET, "/access-keys", Value::Null).await["accessKeys"], json!([]));
}

#[tokio::test]
async fn the_deletion_of_a_role_names_its_keys() {
    let acme = Acme::start().await;
    let role = json!({ "name": "Sales", "permissions": ["members:read"] });
    let role = acme.save_role(Method::POST, "/roles", role).await;
    acme.tab(KEYS)
        .await
        .submit(KEYS, &[("action", "create"), ("name", "CRM"), ("role", &role)])
        .await;

    let mut page = acme.tab(&format!("{ROLES}?role={role}")).await;
    page.submit(ROLES, &[("action", "delete")]).await;
    page.expect_text("These access keys will stop working: CRM.");
    page.expect_text(r#"value="Sales""#);
    page.confirm().await;
    page.expect_text("Role deleted.");
}

#[tokio::test]
async fn an_owner_lists_and_revokes_setup_links_and_the_scim_token() {
    let acme = Acme::start().await;
    let mut staff = acme.scene.open(&acme.scene.setup_link(&acme.path).await).await;
    let mut old = staff.clone();
    staff.submit(SETUP, &[("action", "issue-scim-token")]).await;
    old.submit(SETUP, &[("action", "issue-scim-token")]).await;
    old.expect_text(OUT_OF_DATE);
    acme.tab(SETTINGS).await.submit(SETTINGS, &[("action", "connect")]).await;

    let mut page = acme.tab(GROUPS).await;
    page.expect_text("<bdi>Janua</bdi> · ");
    page.expect_text("<bdi>owner@example.com</bdi> · ");
    let shown = values(&staff).len();
    page.submit(GROUPS, &[("action", "revoke-token")]).await;
    staff.reload().await;
    assert!(values(&staff).len() < shown, "the page still offers the token");
    page.submit(GROUPS, &[("action", "revoke-links")]).await;
    page.expect_text("There is no setup link and no SCIM token.");
    staff.reload().await;
    assert!(staff.forms().is_empty(), "{}", staff.page.text);
}
