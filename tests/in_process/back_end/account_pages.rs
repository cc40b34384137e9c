//! The hosted account pages show only what is of use to their visitor.

use janua_tests::Authenticator;
use serde_json::{Value, json};

use super::audit_page::{Reader, body};
use super::{Person, Product, data, register};

const ACCOUNT: &str = "/ui/account";
const APPLICATIONS: &str = "/ui/applications";
const IDENTITIES: &str = "/ui/identities";
const ORGANIZATIONS: &str = "/ui/organizations";
const PASSKEYS: &str = "/ui/passkeys";

impl Product {
    async fn change_settings(&self, settings: Value) {
        self.must("PATCH /tenant", json!({ "settings": settings })).await;
    }

    /// Registers a passkey with an optional name, and returns the name that it has received.
    async fn add_passkey(&self, person: &Person, mut key: Authenticator, name: Value) -> Value {
        let send = async |line: &str, body: Value| data(self.send(&person.token, line, body).await);
        let options = send("POST /auth/passkeys/register/begin", json!({})).await;
        let mut credential = key.create_passkey(&options);
        credential["name"] = name;
        send("POST /auth/passkeys/register/complete", credential).await;
        send("GET /passkeys", Value::Null).await["passkeys"][0]["name"].take()
    }
}

impl Reader<'_> {
    /// True if the page at `path` has a link to `target`.
    async fn has_link(&self, path: &str, target: &str) -> bool {
        let page = self.get(path).await;
        assert_eq!(page.status, 200, "{page:?}");
        body(&page).contains(&format!("href=\"{target}"))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn linked_accounts_appear_with_the_first_provider() {
    let product = Product::new().await;
    let bob = Reader::of(&product, "bob").await;
    assert!(!bob.has_link(ACCOUNT, IDENTITIES).await);
    let github =
        json!({ "enabled": true, "clientId": "acme", "clientSecret": "the-client-secret" });
    product.change_settings(json!({ "oauth": { "github": github } })).await;
    assert!(bob.has_link(ACCOUNT, IDENTITIES).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn applications_appear_with_the_first_one_that_users_can_open() {
    let product = Product::new().await;
    let bob = Reader::of(&product, "bob").await;
    assert!(!bob.has_link(ACCOUNT, APPLICATIONS).await);
    let shop = json!({ "name": "Shop", "sdk": { "origin": "https://shop.example.com" } });
    product.must("POST /clients", shop).await;
    assert!(bob.has_link(ACCOUNT, APPLICATIONS).await);
    let page = bob.get(APPLICATIONS).await;
    assert!(body(&page).contains("Shop") && !body(&page).contains("class=\"empty\""), "{page:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn organizations_appear_for_a_member_or_for_a_user_who_can_create_one() {
    let product = Product::new().await;
    register(&product.server, "eve").await;
    let eve = Reader::of(&product, "eve").await;
    assert!(eve.has_link(ACCOUNT, ORGANIZATIONS).await);
    product.change_settings(json!({ "organizations": { "creation": "servers" } })).await;
    assert!(!eve.has_link(ACCOUNT, ORGANIZATIONS).await);
    assert!(Reader::of(&product, "bob").await.has_link(ACCOUNT, ORGANIZATIONS).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disabled_method_appears_only_for_a_user_who_has_a_passkey_to_remove() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let bob = Reader::of(&product, "bob").await;
    product.add_passkey(&product.alice, Authenticator::new(), Value::Null).await;
    product.change_settings(json!({ "login": { "methods": ["magicLink"] } })).await;
    assert!(!bob.has_link(ACCOUNT, "/ui/password").await);
    assert!(!bob.has_link(ACCOUNT, PASSKEYS).await);
    assert!(alice.has_link("/ui/profile", PASSKEYS).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_has_only_the_tabs_that_the_role_can_use() {
    const ROLES: &str = "/ui/organization/roles";
    const SETTINGS: &str = "/ui/organization/settings";
    let product = Product::new().await;
    let members = format!("/ui/organization/members?organization={}", product.acme);
    let alice = Reader::of(&product, "alice").await;
    let bob = Reader::of(&product, "bob").await;
    assert!(alice.has_link(&members, SETTINGS).await);
    assert!(!bob.has_link(&members, SETTINGS).await);
    assert!(bob.has_link(&members, ROLES).await);

    let role = json!({ "name": "Guest", "permissions": ["members:read"] });
    let role = data(product.send(&product.alice.token, "POST /roles", role).await);
    let demote = format!("POST ~/members/{}/role", product.bob.id);
    product.must(&demote, json!({ "role": role["id"] })).await;
    assert!(!bob.has_link(&members, ROLES).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_passkey_without_a_name_is_named_after_its_provider() {
    const ONE_PASSWORD: &str = "bada5566-a7aa-401f-bd96-45619a55120d";
    let product = Product::new().await;
    for (user, aaguid, given, expected) in [
        ("ann", ONE_PASSWORD, Value::Null, "1Password"),
        ("ben", "08987058-cadc-4b81-b6e1-30de50dcbe96", Value::Null, "Windows Hello"),
        ("cleo", ONE_PASSWORD, json!("Laptop"), "Laptop"),
        ("dan", "00000000-0000-0000-0000-000000000000", Value::Null, "Passkey"),
    ] {
        let person = register(&product.server, user).await;
        let key = Authenticator::with_aaguid(aaguid);
        assert_eq!(product.add_passkey(&person, key, given).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_link_for_more_seats_selects_the_organization_of_the_page() {
    const BILLING: &str = "https://app.example.com/billing";
    let product = Product::new().await;
    product.change_settings(json!({ "branding": { "upgradeUrl": BILLING } })).await;
    product.must("PATCH ~", json!({ "maxMembers": 10 })).await;
    let members = format!("/ui/organization/members?organization={}", product.acme);
    let alice = Reader::of(&product, "alice").await;
    assert!(alice.has_link(&members, &format!("{BILLING}\"")).await);

    let beta = json!({ "name": "Beta" });
    data(product.send(&product.alice.token, "POST /organizations", beta).await);
    let selecting = format!("{BILLING}?janua_organization={}\"", product.acme);
    assert!(alice.has_link(&members, &selecting).await);
}
