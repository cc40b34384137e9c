//! Two tabs, a reload and Back in a real browser, with and without scripts.

use janua_tests::Node;
use janua_tests::chromium::Browser;
use janua_tests::second_factors::App;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::json;

use crate::accessibility::has_no_barriers;

const ALICE: &str = "alice@example.com";
const KEYS: &str = "/ui/organization/access-keys";
const OTHER_USER: &str = "this browser has signed in or out since the page was opened";

async fn start(node: &Node, scripts: bool) -> Browser {
    let browser = Browser::visiting(node).await;
    browser.enable_scripts(scripts).await;
    browser
}

async fn values(browser: &Browser) -> Vec<String> {
    let script = "return [...document.querySelectorAll('.copy code')].map((it) => it.textContent)";
    serde_json::from_value(browser.run_script(script).await).unwrap()
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn a_reload_and_back_repeat_nothing_and_keep_new_secrets() {
    for scripts in [true, false] {
        let node = Node::start().await;
        node.configure(json!({ "accessKeys": { "enabled": true } })).await;
        let alice = node.register_verified("alice").await;
        alice.session.creates_organization("Acme").await;
        let globex = alice.session.creates_organization("Globex").await;
        let browser = start(&node, scripts).await;

        browser.open(&format!("{KEYS}?organization={globex}")).await;
        browser.sign_in(ALICE, "not-her-password").await;
        for _ in 0..6 {
            browser.expect_text("Invalid email address or password.").await;
            browser.reload().await;
        }
        browser.fill("password", PASSWORD).await;
        browser.press("Sign in").await;
        browser.expect_heading("Globex").await;

        browser.fill("name", "Deploy").await;
        browser.press("Create key").await;
        browser.expect_heading("Copy your key").await;
        let key = values(&browser).await;
        browser.reload().await;
        browser.press("Continue").await;
        browser.expect_heading("Globex").await;
        browser.back().await;
        browser.expect_heading("Copy your key").await;
        assert_eq!(values(&browser).await, key);
        let keys = alice.session.get(&format!("/organizations/{globex}/access-keys")).await;
        assert_eq!(keys.data()["accessKeys"].as_array().unwrap().len(), 1);

        browser.open("/ui/authenticator").await;
        browser.fill("currentPassword", PASSWORD).await;
        browser.run_script("document.querySelector('[value=enroll]').click()").await;
        browser.wait_for_url("/ui/authenticator?enroll").await;
        let mut app = App::with_secret(&values(&browser).await[0]);
        browser.reload().await;
        browser.fill("code", &app.code().await).await;
        browser.press("Confirm").await;
        browser.wait_for_url("/ui/backup-codes").await;
        let codes = values(&browser).await;
        browser.reload().await;
        assert_eq!((values(&browser).await, codes.len()), (codes, 10));
    }
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn an_old_tab_acts_neither_for_another_user_nor_on_other_values() {
    for scripts in [true, false] {
        let node = Node::start().await;
        let alice = node.register_verified("alice").await;
        let bob = node.register_verified("bob").await;
        let acme = alice.session.creates_organization("Acme").await;
        let browser = start(&node, scripts).await;
        browser.open("/ui/organization/settings").await;
        browser.sign_in(ALICE, PASSWORD).await;
        browser.expect_heading("Acme").await;
        alice
            .session
            .sets_rules(&acme, json!({ "allowedDomains": ["example.com"] }))
            .await
            .expect_ok(200);
        browser.fill("name", "Acme Inc").await;
        browser.press("Save changes").await;
        browser.expect_text("the page was out of date").await;
        assert_eq!(browser.value_of("allowedDomains").await, "example.com");

        browser.open("/ui/data").await;
        browser.expect_text("These organizations will be deleted with all their data: Acme.").await;
        if scripts {
            has_no_barriers(&browser, "a deletion with its consequences").await;
        }
        let first = browser.open_tab().await;
        browser.enable_scripts(scripts).await;
        browser.open("/ui/sign-in").await;
        browser.sign_in("bob@example.com", PASSWORD).await;
        browser.expect_heading("Your account").await;
        browser.switch_to(first).await;
        browser.fill("currentPassword", PASSWORD).await;
        browser.run_script("document.querySelector('#confirmation').click(); document.querySelector('button.danger').click()").await;
        browser.expect_text(OTHER_USER).await;
        browser.reload().await;
        browser.expect_text("bob@example.com").await;
        bob.session.expect_active().await;
        alice.session.expect_active().await;
    }
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn a_question_names_what_ends_and_input_survives_another_language() {
    let node = Node::start().await;
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let name = "a-very-long-address-of-somebody-whose-company-likes-long-names";
    let alice = node.register(name).await;
    let acme = alice.session.creates_organization("Acme").await;
    let browser = start(&node, true).await;
    browser.open("/ui/account").await;
    browser.sign_in(&format!("{name}@example.com"), PASSWORD).await;
    browser.expect_text("is not confirmed yet").await;
    has_no_barriers(&browser, "an account with a long address").await;

    node.set_verified(&alice, true).await;
    let path = format!("/organizations/{acme}");
    node.manage(Method::PATCH, &path, json!({ "features": ["sso", "scim"] })).await.expect_ok(200);
    alice.session.post(&format!("{path}/setup-links"), json!({})).await.expect_ok(201);
    node.manage(Method::POST, &format!("{path}/scim/token"), json!({})).await;
    browser.open("/ui/organization/groups").await;
    has_no_barriers(&browser, "the setup links and the token of an organization").await;

    let role = json!({ "name": "Sales", "permissions": ["members:read"] });
    let role = alice.session.post("/roles", role).await.text_of("id");
    let key = json!({ "name": "CRM", "role": role });
    alice.session.post(&format!("{path}/access-keys"), key).await.expect_ok(201);
    browser.open(&format!("/ui/organization/roles?role={role}")).await;
    browser.fill("description", "Sells things").await;
    browser.run_script("document.querySelector('[hreflang=de]').click()").await;
    browser.expect_text("Beschreibung").await;
    assert_eq!(browser.value_of("description").await, "Sells things");

    browser.open(&format!("/ui/organization/roles?role={role}")).await;
    browser.confirm("Delete role").await;
    browser.expect_text("These access keys will stop working: CRM.").await;
    has_no_barriers(&browser, "a question about consequences").await;
    browser.press("Make this change").await;
    browser.expect_text("Role deleted.").await;
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn a_long_address_makes_no_page_scroll_sideways_on_a_phone() {
    let node = Node::start().await;
    let browser = start(&node, true).await;
    browser.emulate_screen(375, 700).await;
    browser.open("/ui/sign-up").await;
    browser.fill("email", &format!("{0}@{0}.example.com", "maximiliane".repeat(5))).await;
    browser.fill("password", PASSWORD).await;
    browser.press("Create account").await;
    browser.expect_heading("Your account").await;
    for page in ["/ui/account", "/ui/profile", "/ui/password", "/ui/data", "/ui/organizations"] {
        browser.open(page).await;
        let width = browser.run_script("return document.documentElement.scrollWidth").await;
        assert_eq!(width, 375, "{page}");
    }
}
