//! Concurrent requests about one organization.

use janua_tests::users::PASSWORD;
use janua_tests::{Node, concurrently};
use reqwest::Method;
use serde_json::json;

const ACCEPT: &str = "/organizations/invites/accept";

#[tokio::test]
async fn parallel_acceptances_of_one_invitation_create_one_member() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let organization = alice.session.creates_organization("Acme").await;
    let token = node.invites(&organization, &bob.email, "member").await;
    let answers = concurrently(64, |_| {
        let session = bob.session.clone();
        let body = json!({ "token": token });
        async move { session.post(ACCEPT, body).await }
    });
    let answers = answers.await;
    let accepted = answers.iter().filter(|answer| answer.status == 200).count();
    let used = answers.iter().filter(|answer| answer.code() == "token_used").count();
    assert_eq!((accepted, used), (1, 63));
    let newcomer = node.invites(&organization, "carol@example.com", "member").await;
    let answers = concurrently(64, |_| {
        let api = node.api.clone();
        let body = json!({ "token": newcomer, "password": PASSWORD });
        async move { api.post(ACCEPT, body).await }
    });
    let accepted = answers.await.iter().filter(|answer| answer.status == 200).count();
    assert_eq!(accepted, 1);
    let members = alice.session.get(&format!("/organizations/{organization}/members")).await;
    assert_eq!(members.expect_ok(200).data()["totalCount"], 3);
}

#[tokio::test]
async fn parallel_demotions_leave_an_owner() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let mut owners = vec![alice.clone()];
    for number in 1..8 {
        let user = node.register(&format!("owner-{number}")).await;
        node.adds_member(&organization, &user, "owner").await;
        owners.push(user);
    }
    let answers = concurrently(owners.len(), |number| {
        // Each owner demotes the next one, or leaves.
        let session = owners[number].session.clone();
        let next = &owners[(number + 1) % owners.len()];
        let path = if number % 2 == 0 {
            format!("/organizations/{organization}/members/{}/role", next.id)
        } else {
            format!("/organizations/{organization}/leave")
        };
        async move { session.post(&path, json!({ "role": "viewer" })).await }
    });
    for answer in answers.await {
        assert!([200, 403, 404, 409].contains(&answer.status), "{}", answer.text);
    }
    let path = format!("/organizations/{organization}/members?role=owner");
    let left = janua_tests::node::answer(node.server(Method::GET, &path)).await.expect_ok(200);
    assert!(left.data()["totalCount"].as_u64() >= Some(1), "{}", left.text);
}

#[tokio::test]
async fn parallel_registrations_through_two_invitations_create_one_user() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut tokens = Vec::new();
    for name in ["Acme", "Beta"] {
        let organization = alice.session.creates_organization(name).await;
        tokens.push(node.invites(&organization, "bob@example.com", "member").await);
    }
    let answers = concurrently(32, |number| {
        let api = node.api.clone();
        let token = tokens[number % 2].clone();
        async move { api.post(ACCEPT, json!({ "token": token, "password": PASSWORD })).await }
    });
    let answers = answers.await;
    assert_eq!(answers.iter().filter(|answer| answer.status == 200).count(), 1);
    let request = node.server(Method::GET, "/users?search=bob");
    let users = janua_tests::node::answer(request).await.expect_ok(200);
    assert_eq!(users.data()["totalCount"], 1);
}
