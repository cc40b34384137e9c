//! The hosted page with the audit log of an organization, and its export.

use http::Request;
use janua_pages::texts::{Catalogue, placeholders};
use janua_state::frame::event_type::{EventType, matches};
use janua_tests::visitor::form_token;
use serde_json::{Value, json};

use super::{Product, data, register, text};
use crate::support::{TestResponse, send};
use crate::test_server::{PASSWORD, token};

const PATH: &str = "/ui/organization/audit";
const ALICE: &str = "John (alice@example.com)";
const BOB: &str = "John (bob@example.com)";

/// The types of events that no organization can read.
const OF_TENANT: [&str; 12] = [
    "api_key.*",
    "client.created",
    "client.deleted",
    "client.updated",
    "configuration.*",
    "hook.*",
    "ldap.*",
    "permission.*",
    "resource_server.*",
    "saml_certificate.*",
    "tenant.*",
    "trusted_issuer.*",
];

/// A browser on the pages of Acme.
pub(super) struct Reader<'a> {
    pub product: &'a Product,
    pub cookie: String,
}

impl<'a> Reader<'a> {
    pub async fn of(product: &'a Product, name: &str) -> Self {
        Self { product, cookie: product.server.sign_in(&format!("{name}@example.com")).await }
    }

    pub async fn get(&self, address: &str) -> TestResponse {
        let request = Request::get(address).header("cookie", &self.cookie);
        send(&self.product.server.app, request, "").await
    }

    pub async fn open(&self, filter: &str) -> TestResponse {
        self.get(&format!("{PATH}?organization={}&{filter}", self.product.acme)).await
    }

    /// Returns the rows of the first page.
    pub async fn rows(&self, filter: &str) -> Vec<String> {
        let page = self.open(filter).await;
        assert_eq!(page.status, 200, "{page:?}");
        rows(&page)
    }

    pub async fn post(&self, path: &str, fields: &str) -> TestResponse {
        let request = Request::post(path).header("cookie", &self.cookie);
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        send(
            &self.product.server.app,
            request,
            &format!("formToken={}&{fields}", form_token(&self.cookie)),
        )
        .await
    }

    pub async fn export(&self, filter: &str) -> TestResponse {
        self.post(PATH, &format!("organization={}&{filter}", self.product.acme)).await
    }
}

pub(super) fn body(response: &TestResponse) -> &str {
    str::from_utf8(&response.body).unwrap()
}

/// Returns the sentence and the actor of each row, as `SENTENCE | ACTOR`.
fn rows(page: &TestResponse) -> Vec<String> {
    let plain = |html: &str| -> String {
        html.split('<').filter_map(|part| Some(part.split_once('>')?.1)).collect()
    };
    let row = |html: &str| {
        let mut cells = html.split("<td").map(|cell| plain(cell).trim().to_owned());
        format!("{} | {}", cells.next().unwrap(), cells.next().unwrap())
    };
    body(page).split("<th scope=\"row\"").skip(1).map(row).collect()
}

/// Returns the address of the next page.
fn older(page: &TestResponse) -> Option<String> {
    let (_, rest) = body(page).split_once("rel=\"next\" href=\"")?;
    Some(rest.split('"').next()?.replace("&#38;", "&"))
}

impl Product {
    /// Lets a directory create the group "Finance" with new users.
    async fn provision_group(&self, size: usize) {
        self.must("POST ~/domains", json!({ "domain": "acme.example", "verified": true })).await;
        let token = text(&self.must("POST ~/scim/token", json!({})).await["token"]);
        let mut members = Vec::new();
        for number in 0..size {
            let user = json!({
                "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
                "userName": format!("u{number}@acme.example"),
            });
            let created = self.send(&token, "POST /scim/v2/Users", user).await;
            members.push(json!({ "value": created.json()["id"] }));
        }
        let group = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"],
            "displayName": "Finance",
            "members": members,
        });
        assert_eq!(self.send(&token, "POST /scim/v2/Groups", group).await.status, 201);
    }
}

#[test]
fn every_event_of_an_organization_has_a_sentence_with_known_values() {
    janua::register_extensions();
    let texts = Catalogue::default().select(["en"]);
    for one in EventType::of_tenants() {
        let sentence = texts.get(&format!("audit.{}", one.audit_name));
        let is_of_tenant = OF_TENANT.iter().any(|pattern| matches(pattern, one.audit_name));
        assert_eq!(sentence.is_none(), is_of_tenant, "the text audit.{}", one.audit_name);
        for name in placeholders(sentence.unwrap_or_default()) {
            let is_known = name == "user" || one.details.iter().any(|detail| detail.name == name);
            assert!(is_known, "{} has no detail {name}", one.audit_name);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mapped_group_and_its_role_name_the_party_that_changed_the_mapping() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let owner = &product.alice.token;
    product.provision_group(1).await;
    let role = json!({ "name": "Payer", "permissions": ["billing:read"] });
    let role = data(product.send(owner, "POST /roles", role).await);
    for mapping in [
        json!({ "groups": { "Finance": role["id"] } }),
        json!({ "defaultRole": "viewer", "groups": {} }),
    ] {
        data(product.send(owner, "PUT ~/role-mapping", mapping).await);
    }
    let expected = [
        format!("The role of u0@acme.example changed from Member to Viewer | {ALICE}"),
        format!("The group Finance no longer gives the role Payer | {ALICE}"),
        format!("The default role changed from Member to Viewer | {ALICE}"),
        format!("u0@acme.example received Payer | {ALICE}"),
        format!("The group Finance now gives the role Payer | {ALICE}"),
        format!("The role Payer was created | {ALICE}"),
    ];
    let shown = alice.rows("").await;
    assert_eq!(shown[..6], expected);
    assert!(shown.contains(&"The group Finance was created | Directory sync".into()), "{shown:?}");

    let link = text(&product.must("POST ~/setup-links", json!({})).await["url"]);
    let (_, token) = link.split_once('?').unwrap();
    alice.post("/ui/setup", &format!("{token}&action=add-domain&domain=acme.test")).await;
    assert_eq!(alice.rows("kind=sso").await[0], "The domain acme.test was added | Setup link");
    let german = alice.rows("kind=sso&lang=de").await;
    assert_eq!(german[0], "Die Domain acme.test wurde hinzugefügt | Einrichtungslink");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_member_with_the_permission_sees_the_log_and_its_tab() {
    let product = Product::new().await;
    register(&product.server, "eve").await;
    let bob = Reader::of(&product, "bob").await;
    let eve = Reader::of(&product, "eve").await;
    let members = format!("/ui/organization/members?organization={}", product.acme);
    assert!(!body(&bob.get(&members).await).contains(PATH));
    assert_eq!(bob.open("").await.header("location"), members);
    assert_eq!(bob.export("").await.status, 403);
    assert_eq!((eve.open("").await.status, eve.export("").await.status), (404, 404));

    let role = json!({ "name": "Auditor", "permissions": ["audit:read"] });
    let role = data(product.send(&product.alice.token, "POST /roles", role).await);
    let promote = format!("POST ~/members/{}/role", product.bob.id);
    product.must(&promote, json!({ "role": role["id"] })).await;
    assert!(body(&bob.get(&members).await).contains(PATH));
    assert_eq!((bob.open("").await.status, bob.export("").await.status), (200, 200));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_page_shows_no_more_than_the_api() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let bob = &product.bob.id;
    product.must("POST /organizations", json!({ "name": "Bank", "ownerId": bob })).await;
    product.must(&format!("POST /users/{bob}/suspend"), json!({})).await;
    assert_eq!(alice.rows("").await[0], format!("The account of {BOB} was suspended | "));

    product.must(&format!("DELETE ~/members/{bob}"), Value::Null).await;
    let page = alice.open("").await;
    let file = alice.export("").await;
    let removed = format!("{BOB} was removed from the organization");
    assert_eq!(rows(&page)[0], format!("{removed} | Janua (system)"));
    assert!(body(&file).contains(&removed));
    assert_eq!(alice.rows("person=bob@example.com").await.len(), 3);
    assert_eq!(alice.rows(&format!("person={bob}")).await.len(), 3);
    // The organization cannot confirm a guess of his next address.
    product.must(&format!("PATCH /users/{bob}"), json!({ "email": "bob@bank.example" })).await;
    assert_eq!(alice.rows("person=bob@bank.example").await, [""; 0]);

    let api = data(product.send(&product.alice.token, "POST /audit/events", json!({})).await);
    let events = api["events"].as_array().unwrap();
    assert_eq!((rows(&page).len(), body(&file).lines().count()), (events.len(), events.len() + 1));
    for (line, event) in body(&file).lines().skip(1).zip(events) {
        assert!(line.contains(&text(&event["id"])), "{line}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_login_or_logout_is_one_row_of_the_page_and_two_events_of_the_export() {
    let product = Product::new().await;
    // Only the logins of managed members are events of the organization.
    product.must("POST ~/domains", json!({ "domain": "acme.example", "verified": true })).await;
    let ada = json!({ "email": "ada@acme.example", "password": PASSWORD, "emailVerified": true });
    let ada = product.must("POST /users", ada).await;
    product.must("POST ~/members", json!({ "userId": ada["id"], "role": "member" })).await;
    let session = token(&product.server.log_in("ada@acme.example").await);
    data(product.send(&session, "POST /auth/logout", json!({})).await);

    let alice = Reader::of(&product, "alice").await;
    let filter = "person=ada@acme.example&kind=logins";
    assert_eq!(
        alice.rows(filter).await,
        ["ada@acme.example signed out | ", "ada@acme.example signed in | "]
    );
    let file = alice.export(filter).await;
    for name in ["user.login", "session.created", "user.logout", "session.revoked"] {
        assert!(body(&file).contains(name), "{name}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_filter_selects_by_person_kind_and_day() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let demote = format!("POST ~/members/{}/role", product.bob.id);
    data(product.send(&product.alice.token, &demote, json!({ "role": "viewer" })).await);
    let demoted = format!("The role of {BOB} changed from Member to Viewer | {ALICE}");
    let joined = format!("{BOB} joined as Member | Janua (system)");
    assert_eq!(alice.rows("person=+Bob@Example.com").await, [demoted.as_str(), &joined]);
    assert_eq!(alice.rows("person=bob@example.com&kind=members").await, [joined]);
    assert_eq!(alice.rows("person=alice@example.com&kind=roles").await, [demoted]);

    let newest = product.must("POST /audit/events", json!({})).await;
    let day = &text(&newest["events"][0]["timestamp"])[..10];
    assert_eq!(alice.rows(&format!("from={day}&to={day}&kind=roles")).await.len(), 1);
    for filter in ["to=2020-01-01", "from=9999-12-31", "person=nobody@example.com"] {
        assert!(body(&alice.open(filter).await).contains("No events found."), "{filter}");
    }
    for (filter, message) in [
        ("from=2026-02-30", "Enter dates as"),
        ("from=2026-02-02&to=2026-02-01", "cannot be before"),
        ("kind=other", "choose a category"),
    ] {
        let page = alice.open(filter).await;
        assert!(page.status == 400 && body(&page).contains(message), "{page:?}");
        assert_eq!(alice.export(filter).await.status, 400, "{filter}");
    }
    assert_eq!(alice.open("before=x").await.status, 400);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pages_of_a_person_have_each_event_once() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let owner = &product.alice;
    let mut expected = Vec::new();
    for number in 0..60 {
        let rename = json!({ "firstName": format!("A{number}") });
        product.must(&format!("PATCH /users/{}", owner.id), rename).await;
        data(product.send(&owner.token, "PATCH ~", json!({ "name": format!("N{number}") })).await);
        expected.extend(["The organization’s settings", "The account of"]);
    }
    let mut page = alice.open("person=alice@example.com").await;
    let mut all = rows(&page);
    assert_eq!(all.len(), 50);
    while let Some(address) = older(&page) {
        page = alice.get(&address).await;
        all.extend(rows(&page));
    }
    expected.extend(["A59 (alice@example.com) joined", "The organization was created"]);
    assert_eq!(all.len(), expected.len(), "{all:#?}");
    assert!(all.iter().zip(expected).all(|(row, start)| row.starts_with(start)), "{all:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_name_is_neither_markup_nor_a_formula_and_exports_are_limited() {
    let product = Product::new().await;
    let alice = Reader::of(&product, "alice").await;
    let rename = json!({ "firstName": "=1+\"<b>{role}\";@A1" });
    product.must(&format!("PATCH /users/{}", product.bob.id), rename).await;
    assert!(!body(&alice.open("").await).contains("<b>"));
    let file = alice.export("kind=members&person=bob@example.com").await;
    assert_eq!(file.header("content-type"), "text/csv; charset=utf-8");
    assert_eq!(file.header("content-disposition"), "attachment; filename=\"audit-log.csv\"");
    assert_eq!(file.header("cache-control"), "no-store");
    let lines: Vec<_> = body(&file).split_terminator("\r\n").collect();
    assert!(lines[0].starts_with("\u{feff}\"Time (UTC)\",\"Event\",\"Done by\","), "{lines:?}");
    let sentence = r#","'=1+""<b>{role}"";'@A1 (bob@example.com) joined as Member","#;
    assert!(lines.len() == 2 && lines[1].contains(sentence), "{lines:?}");

    for _ in 1..10 {
        assert_eq!(alice.export("").await.status, 200);
    }
    let refused = Reader::of(&product, "alice").await.export("").await;
    assert!(refused.status == 429 && body(&refused).contains("Too many"), "{refused:?}");
    assert_eq!(alice.open("").await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_ends_after_ten_thousand_events_and_says_so() {
    let product = Product::new().await;
    product.provision_group(100).await;
    for role in ["admin", "member"].repeat(50) {
        product.must("PUT ~/role-mapping", json!({ "groups": { "Finance": role } })).await;
    }
    let file = Reader::of(&product, "alice").await.export("").await;
    let lines: Vec<_> = body(&file).lines().collect();
    assert_eq!(lines.len(), 10_002);
    assert!(lines[10_001].contains("This export is incomplete."), "{}", lines[10_001]);
}
