//! Passkeys of administrators.

use janua_tests::Authenticator;
use janua_tests::administrators::{cookie_of, path_of};
use janua_tests::mails::token_in;

use super::*;

/// Requests the options of a ceremony, like the script of the page.
pub async fn challenge(visitor: &Visitor, path: &str, fields: &str) -> Value {
    let token = visitor.form_token();
    let request = visitor.request(Method::POST, path).body(format!("formToken={token}{fields}"));
    let request = request.header("Content-Type", "application/x-www-form-urlencoded");
    answer(request).await.expect_ok(200).data().clone()
}

/// Redeems a link with a new passkey.
pub async fn redeem(node: &Node, link: &str) -> (Visitor, Authenticator) {
    let mut visitor = Visitor::open(node, path_of(link)).await;
    let fields = format!("&token={}&name=Ada&email=ada%40example.com", token_in(link));
    let options = challenge(&visitor, "/console/setup-challenge", &fields).await;
    let mut authenticator = Authenticator::new();
    let credential = authenticator.create_passkey(&options).to_string();
    let fields = [("name", "Ada"), ("email", "ada@example.com"), ("credential", &credential)];
    visitor.submit("/console/setup", &fields).await;
    cookie_of(&visitor);
    (visitor, authenticator)
}

async fn signs_in(node: &Node, authenticator: &mut Authenticator) -> bool {
    let mut visitor = Visitor::open(node, "/console/sign-in").await;
    let options = challenge(&visitor, "/console/sign-in-challenge", "").await;
    let credential = authenticator.sign(&options).to_string();
    visitor.submit("/console/sign-in-passkey", &[("credential", &credential)]).await;
    visitor.cookie("janua-console").is_some()
}

pub async fn call(visitor: &Visitor, method: Method, path: &str) -> Response {
    answer(visitor.request(method, path).header("X-Janua-Console", "1")).await
}

#[tokio::test]
async fn an_administrator_adds_and_removes_passkeys_and_a_link_replaces_them() {
    let node = Node::start().await;
    let (mut visitor, mut first) = redeem(&node, &printed_link(&node).expect("a link")).await;
    assert!(signs_in(&node, &mut first).await);

    visitor.go_to("/console/passkey").await;
    let mut second = Authenticator::new();
    let options = challenge(&visitor, "/console/passkey-challenge", "").await;
    let credential = second.create_passkey(&options).to_string();
    visitor.submit("/console/passkey", &[("credential", &credential)]).await;
    let listed = call(&visitor, Method::GET, "/admin/me/passkeys").await.expect_ok(200);
    let [older, newer] = column(&listed, "passkeys", "id")[..] else { panic!("{}", listed.text) };
    call(&visitor, Method::DELETE, &format!("/admin/me/passkeys/{older}")).await.expect_ok(200);
    let last = call(&visitor, Method::DELETE, &format!("/admin/me/passkeys/{newer}")).await;
    last.expect_error(409, "last_login_method");
    assert!(!signs_in(&node, &mut first).await);
    assert!(signs_in(&node, &mut second).await);

    let id = call(&visitor, Method::GET, "/admin/me").await.text_of("id");
    let link = node.operator(Method::POST, &format!("{ADMINISTRATORS}/{id}/link"), None).await;
    let (_, mut third) = redeem(&node, &link.text_of("url")).await;
    assert!(!signs_in(&node, &mut second).await);
    assert!(signs_in(&node, &mut third).await);
}

#[tokio::test]
async fn the_passkey_of_a_user_does_not_open_the_console() {
    let node = Node::start().await;
    let (mut authenticator, _) = node.register("alice").await.session.register_passkey().await;
    assert!(!signs_in(&node, &mut authenticator).await);
}
