//! Failed logins through an OpenID Connect connection, as the employee, support and IT staff see them.

use janua_tests::issuer::SECRET;
use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use reqwest::Method;

use super::*;

async fn read(node: &Node, path: &str) -> Value {
    answer(node.server(Method::GET, path)).await.expect_ok(200).data().clone()
}

/// Opens a URL of the node, and follows its redirects.
async fn visit(visitor: &mut Visitor, url: &str) {
    let mut url = url.to_owned();
    while !url.is_empty() {
        let request = visitor.request(Method::GET, url.trim_start_matches("http://localhost:3000"));
        visitor.receive(request).await;
        url = visitor.page.header("location").to_owned();
    }
}

/// Signs in at the provider to which the page has sent the visitor.
async fn approve(visitor: &mut Visitor, issuer: &Issuer, claims: &Value) {
    let back = issuer.approve(&visitor.redirect_target().parse().expect("a URL"), claims);
    visit(visitor, back.as_str()).await;
}

#[tokio::test]
async fn support_finds_an_expired_secret_and_a_new_setup_link_replaces_it() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    let ada = acme.employee("ada");
    let login = sign_in(&node, &issuer, &connection, &ada).await.unwrap();
    let user = format!("/users/{}", id(&login.data()["user"]));
    let path = format!("/connections/{}", id(&connection));
    acme.send(Method::PATCH, &path, json!({ "clientSecret": "expired" })).await.expect_ok(200);

    let mut employee = Visitor::open(&node, "/ui/sign-in").await;
    employee.post_form("/ui/sign-in", &[("email", "ada@acme.example"), ("action", "sso")]).await;
    approve(&mut employee, &issuer, &ada).await;
    employee.expect_text("IT administrator");
    assert!(!employee.page.text.contains("invalid_client"));

    let check = format!("{user}/login-check");
    let cause = "the provider rejects this client: invalid_client";
    let blocker = json!({
        "code": "connection_failing", "organizationId": acme.id, "connectionId": connection["id"],
        "message": format!("The single sign-on of acme is failing: {cause}"),
    });
    assert_eq!(read(&node, &check).await["blockers"], json!([blocker]));

    let link = acme.send(Method::POST, "/setup-links", json!({})).await.expect_ok(201);
    let mut staff = Visitor::open(&node, "/ui/sign-in").await;
    visit(&mut staff, &link.text_of("url")).await;
    staff.expect_text("Members cannot sign in");
    staff.expect_text(cause);
    let form = [
        ("action", "connect"),
        ("issuer", issuer.base()),
        ("clientId", "janua"),
        ("clientSecret", SECRET),
    ];
    staff.submit("/ui/setup", &form).await;
    staff.post_form("/ui/setup", &[("action", "test")]).await;
    approve(&mut staff, &issuer, &ada).await;

    assert_eq!(read(&node, &check).await["blockers"], json!([]));
    sign_in(&node, &issuer, &connection, &ada).await.unwrap().expect_ok(200);
    let overview = read(&node, &format!("{user}/overview")).await;
    assert_eq!(overview["lastConnectionFailure"]["message"], cause);
}

#[tokio::test]
async fn only_a_fault_that_no_stranger_can_cause_makes_a_connection_failing() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    let path = format!("/organizations/{}/connections/{}", acme.id, id(&connection));
    let expect = async |query: &str, reason: &str, text: &str, is_failing: bool| {
        let (mut browser, url) = start_login(&node, &connection).await;
        let mut back = issuer.approve(&url, &acme.employee("ada"));
        let replaced = if query.starts_with("iss=") { "iss=" } else { "code=" };
        let kept = back.query().unwrap().split('&').filter(|pair| !pair.starts_with(replaced));
        let forged = Vec::from_iter(kept.chain([query])).join("&");
        back.set_query(Some(&forged));
        browser.asks(back.as_str()).await;
        let shown = read(&node, &path).await;
        assert_eq!(shown["lastFailure"]["reason"], reason, "{shown}");
        assert!(shown["lastFailure"]["message"].as_str().unwrap().contains(text), "{shown}");
        assert_eq!(shown["warnings"][0]["code"] == "connection_failing", is_failing, "{shown}");
    };
    expect("error=invalid_client.+Call+us", "status", r#"error "invalid_client""#, false).await;
    expect("code=forged", "token", "rejected the code", false).await;
    expect("iss=https://other.example", "issuer", "another issuer", false).await;
    issuer.set_busy(true);
    expect("code=forged", "provider", "429", false).await;
    issuer.set_busy(false);
    issuer.set_down(true);
    expect("code=forged", "provider", "answered with 5", true).await;

    issuer.set_down(false);
    sign_in(&node, &issuer, &connection, &acme.employee("ada")).await.unwrap().expect_ok(200);
    assert_eq!(read(&node, &path).await["warnings"], json!([]));
}
