//! Single sign-on on the hosted pages: the setup by a link, and the login by address.

use janua_tests::Node;
use janua_tests::chromium::Browser;
use janua_tests::customers::{self, Customer};
use janua_tests::dns_server::DnsServer;
use janua_tests::issuer::{CLIENT, Issuer, SECRET};
use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use reqwest::{Method, Url};
use serde_json::{Value, json};

use crate::accessibility::has_no_barriers;

/// Public URL of the server, independent of its real address.
const HERE: &str = "http://localhost:3000";

const SETUP: &str = "/ui/setup";

/// Approves the login at the provider, and follows the redirect back.
async fn return_from_provider(visitor: &mut Visitor, issuer: &Issuer, claims: &Value) {
    let authorization_url: Url = visitor.redirect_target().parse().expect("an address");
    let back = issuer.approve(&authorization_url, claims).to_string();
    let request = visitor.request(Method::GET, back.strip_prefix(HERE).expect("it leads here"));
    visitor.receive(request).await;
    let page = visitor.page.header("location").to_owned();
    visitor.go_to(page.strip_prefix(HERE).expect("a page of this server")).await;
}

async fn scene() -> (Node, DnsServer, Customer, Issuer) {
    let dns = DnsServer::start().await;
    let node = customers::prepare(&dns).start().await;
    let acme = Customer::create(&node, "acme").await;
    (node, dns, acme, Issuer::start().await)
}

#[tokio::test]
async fn an_administrator_sets_up_single_sign_on_by_a_link() {
    let (node, dns, acme, issuer) = scene().await;
    let created = acme.send(Method::POST, "/setup-links", json!({})).await.expect_ok(201);
    let url = created.text_of("url");
    let mut visitor = Visitor::open(&node, url.strip_prefix(HERE).expect("a page")).await;
    visitor.expect_heading("Set up single sign-on");
    visitor.expect_text("for acme");
    visitor.expect_text(r#"data-go="domain" aria-current="step""#);

    visitor.submit(SETUP, &[("action", "add-domain"), ("domain", "no domain")]).await;
    visitor.expect_text("Enter a domain such as example.com.");
    let domain = ("domain", "https://acme.example/");
    visitor.submit(SETUP, &[("action", "add-domain"), domain]).await;
    visitor.expect_text("_janua-challenge.acme.example");
    let verify = [("action", "verify-domain"), ("domain", "acme.example")];
    visitor.submit(SETUP, &verify).await;
    visitor.expect_text("The TXT record was not found.");
    let added = acme.add_domain().await;
    visitor.expect_text(&added.text_of("txtValue"));
    dns.publish(&added.text_of("txtName"), &added.text_of("txtValue"));
    visitor.submit(SETUP, &verify).await;
    visitor.expect_text("Domain verified.");
    visitor.go_to(visitor.address.clone().split('&').next().unwrap()).await;
    visitor.expect_text(r#"data-go="provider" aria-current="step""#);

    visitor.submit(SETUP, &[("action", "issue-scim-token")]).await;
    visitor.expect_text("autofocus><p>Copy the token now.");
    let token = visitor.page.text.split("<code>scim_").nth(1).expect("a token");
    let token = format!("scim_{}", token.split('<').next().expect("a token"));
    let directory = async |method: Method, path: &str| {
        let request = node.api.request(method, path).bearer_auth(&token).body("{}");
        answer(request.header("Content-Type", "application/scim+json")).await
    };
    visitor.expect_text("Its requests appear here.");
    assert_eq!(directory(Method::GET, "/scim/v2/Users?filter=userName+pr").await.status, 200);
    assert_eq!(directory(Method::POST, "/scim/v2/Users").await.status, 400);
    visitor.reload().await;
    visitor.expect_text("GET /scim/v2/Users → 200");
    visitor.expect_text("POST /scim/v2/Users → 400");
    visitor.expect_text("userName: is required");

    let connect = |issuer: &str| {
        [("action", "connect"), ("issuer", issuer), ("clientId", CLIENT), ("clientSecret", SECRET)]
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
    };
    for (address, text) in [
        ("http://127.0.0.1:1", "We could not find an OpenID Connect issuer at this URL."),
        (issuer.base(), "Start a test login"),
    ] {
        let fields = connect(address);
        let fields: Vec<_> = fields.iter().map(|(name, value)| (&**name, &**value)).collect();
        visitor.submit(SETUP, &fields).await;
        visitor.expect_text(text);
    }
    for (jit, text) in
        [("false", r#"value="false" selected"#), ("true", r#"value="true" selected"#)]
    {
        let options = [("groupsClaim", "cognito:groups"), ("jitProvisioning", jit)];
        let client = [("action", "connect"), ("issuer", issuer.base()), ("clientId", CLIENT)];
        visitor.submit(SETUP, &[&client[..], &options].concat()).await;
        visitor.expect_text(r#"value="cognito:groups""#);
        visitor.expect_text(text);
    }
    visitor.submit(SETUP, &[("action", "test")]).await;
    let stranger = json!({ "sub": "b", "email": "bob@bank.example" });
    return_from_provider(&mut visitor, &issuer, &stranger).await;
    visitor.expect_text("bob@bank.example cannot sign in");
    visitor.expect_text("If you finish now, single sign-on stays off");
    visitor.submit(SETUP, &[("action", "test")]).await;
    return_from_provider(&mut visitor, &issuer, &acme.employee("alice")).await;
    visitor.expect_text("alice@acme.example can sign in, with the role Member.");
    visitor.submit(SETUP, &[("action", "finish")]).await;
    visitor.expect_heading("Single sign-on is on");
    visitor.go_to(url.strip_prefix(HERE).expect("a page")).await;
    visitor.expect_heading("This setup link is no longer valid");

    // The address alone leads to the provider now.
    let mut employee = Visitor::open(&node, "/ui/sign-in").await;
    employee.submit("/ui/sign-in", &[("email", "alice@acme.example"), ("action", "sso")]).await;
    return_from_provider(&mut employee, &issuer, &acme.employee("alice")).await;
    employee.expect_text("You are signed in as alice@acme.example.");
}

#[tokio::test]
async fn a_required_provider_replaces_the_password_on_the_sign_in_page() {
    let (node, dns, acme, issuer) = scene().await;
    acme.publish_and_verify_domain(&dns).await;
    acme.connect(&issuer, json!({})).await;
    let password = [("email", "alice@acme.example"), ("password", "Wrong-river-11!")];
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &password).await;
    visitor.expect_text("Invalid email address or password.");
    acme.configure(json!({ "ssoRequired": true })).await;
    visitor.submit("/ui/sign-in", &password).await;
    assert!(visitor.redirect_target().starts_with(issuer.base()));
}

#[tokio::test]
async fn a_failed_test_login_shows_the_reason() {
    let (node, dns, acme, issuer) = scene().await;
    acme.publish_and_verify_domain(&dns).await;
    acme.connect(&issuer, json!({ "clientSecret": "wrong" })).await;
    let created = acme.send(Method::POST, "/setup-links", json!({})).await.expect_ok(201);
    let url = created.text_of("url");
    let mut visitor = Visitor::open(&node, url.strip_prefix(HERE).expect("a page")).await;
    visitor.expect_text("A secret is stored.");
    visitor.submit(SETUP, &[("action", "test")]).await;
    return_from_provider(&mut visitor, &issuer, &acme.employee("alice")).await;
    visitor.expect_text("invalid_client");
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn the_page_shows_requests_of_the_directory_without_a_reload() {
    let node = Node::start().await;
    let acme = Customer::create(&node, "acme").await;
    let created = acme.send(Method::POST, "/setup-links", json!({})).await.expect_ok(201);
    let issued = acme.send(Method::POST, "/scim/token", json!({})).await.expect_ok(201);
    let browser = Browser::visiting(&node).await;
    browser.open(created.text_of("url").strip_prefix(HERE).expect("a page")).await;
    assert!(!browser.text().await.contains("Its requests appear here."), "one step is visible");
    browser.press("Directory sync").await;
    browser.expect_text("Its requests appear here.").await;
    let request = node.api.request(Method::GET, "/scim/v2/Groups");
    assert_eq!(answer(request.bearer_auth(issued.text_of("token"))).await.status, 200);
    browser.expect_text("GET /scim/v2/Groups → 200").await;
    assert_eq!(browser.console_errors().await, Vec::<String>::new());
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn it_staff_map_a_group_and_its_member_receives_the_role() {
    let (node, dns, acme, issuer) = scene().await;
    acme.publish_and_verify_domain(&dns).await;
    acme.connect(&issuer, json!({})).await;
    let link = acme.send(Method::POST, "/setup-links", json!({})).await.text_of("url");
    let token = acme.send(Method::POST, "/scim/token", json!({})).await.text_of("token");
    let push = async |path: &str, resource: Value| -> Value {
        let request = node.api.request(Method::POST, path).bearer_auth(&token).json(&resource);
        serde_json::from_str(&answer(request).await.text).expect("a resource")
    };
    let administrators = async || acme.send(Method::GET, "/members?role=admin", Value::Null).await;
    let browser = Browser::visiting(&node).await;
    browser.open(link.strip_prefix(HERE).expect("a page")).await;
    browser.press("Directory sync").await;
    let ann = push("/scim/v2/Users", json!({ "userName": "ann@acme.example" })).await;
    for (name, members) in [("IT", json!([{ "value": ann["id"] }])), ("Sales", json!([]))] {
        push("/scim/v2/Groups", json!({ "displayName": name, "members": members })).await;
    }
    browser.expect_text("Sales").await;

    browser.press("Roles").await;
    let offered =
        "return [...document.querySelector('[name=group]').list.options].map(one => one.value)";
    assert_eq!(browser.run_script(offered).await, json!(["IT", "Sales"]));
    browser.press("Add mapping").await;
    browser.expect_text("Enter a value.").await;
    has_no_barriers(&browser, "a mapping without a group").await;
    browser.fill("group", "IT").await;
    browser.run_script("document.querySelector('[name=role]').value = 'admin'").await;
    browser.press("Add mapping").await;
    browser.expect_text("IT → Administrator").await;
    assert!(administrators().await.text.contains("ann@acme.example"));
    has_no_barriers(&browser, "the roles of groups").await;
    browser.run_script("document.querySelector('[data-go=directory]').click()").await;
    has_no_barriers(&browser, "the groups of the directory").await;

    browser.open("/ui/sign-in").await;
    browser.sign_in(&acme.owner.email, &acme.owner.password).await;
    browser.expect_heading("Your account").await;
    browser.open("/ui/organization/settings").await;
    browser.press("Groups and directory sync").await;
    browser.expect_text("Last request").await;
    has_no_barriers(&browser, "/ui/organization/groups").await;
    browser.press("Remove").await;
    browser.expect_text("ann@acme.example").await;
    browser.press("Make this change").await;
    browser.expect_text("Mapping removed.").await;
    assert!(!administrators().await.text.contains("ann@acme.example"));
    browser.press("Audit log").await;
    let actors = "return [...document.querySelectorAll('tbody tr')]
        .filter(row => row.innerText.includes('The role of')).map(row => row.cells[1].innerText)";
    let actors = browser.run_script(actors).await;
    assert!(actors[0].as_str().is_some_and(|name| name.contains(&acme.owner.email)), "{actors}");
    assert_eq!(actors[1], "Setup link");
}

#[tokio::test]
async fn a_guest_links_the_connection_and_signs_in_with_it_on_the_pages() {
    let (node, _dns, acme, issuer) = scene().await;
    acme.connect(&issuer, json!({})).await;
    let guest = node.register("guest").await;
    node.adds_member(&acme.id, &guest, "member").await;
    acme.configure(json!({ "ssoRequired": true })).await;
    let members = "/ui/organization/members";
    let claims = json!({ "sub": "guest" });
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &guest.email), ("password", &guest.password)]).await;
    visitor.go_to(members).await;
    visitor.expect_text("requires single sign-on");
    visitor.go_to(&visitor.link("/ui/identities")).await;
    visitor.submit("/ui/link", &[]).await;
    return_from_provider(&mut visitor, &issuer, &claims).await;
    visitor.expect_text("Account linked. acme requires you to sign in");
    visitor.submit("/ui/provider", &[]).await;
    return_from_provider(&mut visitor, &issuer, &claims).await;
    visitor.expect_heading("Signed in to one organization");
    visitor.go_to(&visitor.link(members)).await;
    visitor.expect_heading("acme");
}

#[tokio::test]
async fn an_invited_person_joins_by_single_sign_on_with_the_role_that_the_page_shows() {
    let (node, dns, acme, issuer) = scene().await;
    acme.publish_and_verify_domain(&dns).await;
    acme.connect(&issuer, json!({ "jitProvisioning": false })).await;
    node.configure(json!({ "applicationUrl": "https://app.example" })).await;
    let token = node.invites(&acme.id, "alice@acme.example", "admin").await;
    let link = format!("/ui/invitation?token={token}");
    let mut visitor = Visitor::open(&node, &link).await;
    visitor.expect_text("Role: Administrator.");
    visitor.submit("/ui/invitation", &[("action", "sign-in")]).await;
    visitor.submit("/ui/sign-in", &[("email", "alice@acme.example"), ("action", "sso")]).await;
    return_from_provider(&mut visitor, &issuer, &acme.employee("alice")).await;
    let target = format!("https://app.example/?janua_organization={}", acme.id);
    assert_eq!(visitor.redirect_target(), target);
    assert_eq!(visitor.cookie("janua-invitation"), None);
    let administrators = acme.send(Method::GET, "/members?role=admin", Value::Null).await;
    assert!(administrators.text.contains("alice@acme.example"), "{}", administrators.text);
    visitor.go_to(&link).await;
    visitor.expect_heading("This invitation is no longer valid");
}
