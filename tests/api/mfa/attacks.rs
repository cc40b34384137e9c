//! Guessed second factors, replays and single-use codes.

use janua_tests::node::answer;
use janua_tests::{Node, concurrently};
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn five_wrong_codes_invalidate_a_temporary_token() {
    let node = Node::start().await;
    // Avoids the limit of wrong codes per user, which counts over all tokens.
    node.configure(json!({ "lockout": { "attempts": 100 } })).await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    for _ in 0..5 {
        node.api.send_code(&token, &app.wrong_code()).await.expect_error(401, "invalid_mfa_code");
    }
    let right = app.code().await;
    node.api.send_code(&token, &right).await.expect_error(401, "token_used");
    let fresh = alice.enter_password().await;
    node.api.send_code(&fresh, &right).await.expect_ok(200);
}

#[tokio::test]
async fn guesses_are_counted_over_fresh_tokens_and_right_passwords() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    for _ in 0..5 {
        let token = alice.enter_password().await;
        node.api.send_code(&token, &app.wrong_code()).await.expect_error(401, "invalid_mfa_code");
    }
    let token = alice.enter_password().await;
    let locked = node.api.send_code(&token, &app.code().await).await;
    let locked = locked.expect_error(423, "account_locked");
    assert!(!locked.header("retry-after").is_empty());
    assert!(locked.text.contains("Too many wrong codes"), "a new password does not help");
    let backup = &app.backup_codes[0];
    node.api.send_backup_code(&token, backup).await.expect_error(423, "account_locked");
    node.restart().await;
    node.api.send_backup_code(&token, backup).await.expect_error(423, "account_locked");
    alice.session.expect_active().await;
}

#[tokio::test]
async fn parallel_guesses_are_counted_exactly() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let app = alice.enrol_app().await;
    let mut tokens = Vec::new();
    for _ in 0..32 {
        tokens.push(alice.enter_password().await);
    }
    let answers = concurrently(32, |number| {
        let api = node.api.clone();
        let token = tokens[number].clone();
        let code = app.wrong_code();
        async move { api.send_code(&token, &code).await.status }
    });
    let answers = answers.await;
    let wrong = answers.iter().filter(|status| **status == 401).count();
    let locked = answers.iter().filter(|status| **status == 423).count();
    assert_eq!((wrong, locked), (5, 27), "{answers:?}");
}

#[tokio::test]
async fn a_right_code_resets_the_count_of_wrong_ones() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    for _ in 0..2 {
        let token = alice.enter_password().await;
        for _ in 0..4 {
            node.api
                .send_code(&token, &app.wrong_code())
                .await
                .expect_error(401, "invalid_mfa_code");
        }
        node.api.send_code(&token, &app.code().await).await.expect_ok(200);
    }
}

#[tokio::test]
async fn a_code_is_single_use_across_tokens() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    node.api.send_code(&token, &app.last_code()).await.expect_error(401, "invalid_mfa_code");
    node.api.send_code(&token, &app.code().await).await.expect_ok(200);
    let token = alice.enter_password().await;
    let spent = app.last_code();
    node.api.send_code(&token, &spent).await.expect_error(401, "invalid_mfa_code");
    node.restart().await;
    node.api.send_code(&token, &spent).await.expect_error(401, "invalid_mfa_code");
}

#[tokio::test]
async fn one_of_many_concurrent_uses_of_a_code_is_accepted() {
    let node = Node::start().await;
    node.configure(json!({ "lockout": { "attempts": 1000 } })).await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let code = app.code().await;
    let one = alice.enter_password().await;
    let same_token = vec![one; 64];
    assert_eq!(admitted(&node, "totp", &same_token, &code).await, 1);
    let mut fresh_tokens = Vec::new();
    for _ in 0..64 {
        fresh_tokens.push(alice.enter_password().await);
    }
    let code = app.code().await;
    assert_eq!(admitted(&node, "totp", &fresh_tokens, &code).await, 1);
    assert_eq!(admitted(&node, "backup_code", &fresh_tokens, &app.backup_codes[3]).await, 1);
}

/// Returns the number of sessions from one code that is sent with several tokens at once.
async fn admitted(node: &Node, method: &'static str, tokens: &[String], code: &str) -> usize {
    let answers = concurrently(tokens.len(), |number| {
        let api = node.api.clone();
        let token = tokens[number].clone();
        let code = code.to_owned();
        async move { api.send_factor(&token, method, "code", code.into()).await }
    });
    let answers = answers.await;
    let refused = answers.iter().filter(|answer| answer.status == 401).count();
    let admitted = answers.iter().filter(|answer| answer.status == 200).count();
    assert_eq!(admitted + refused, tokens.len(), "{answers:?}");
    admitted
}

#[tokio::test]
async fn a_backup_code_is_single_use_in_every_spelling() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    let typed = format!(" {} ", app.backup_codes[0].to_uppercase().replace('-', " "));
    node.api.send_backup_code(&token, &typed).await.expect_ok(200);
    let token = alice.enter_password().await;
    let again = node.api.send_backup_code(&token, &app.backup_codes[0]).await;
    again.expect_error(401, "invalid_mfa_code");
    node.api.send_code(&token, &app.backup_codes[1]).await.expect_error(401, "invalid_mfa_code");
    node.api.send_backup_code(&token, &app.backup_codes[1]).await.expect_ok(200);
}

#[tokio::test]
async fn a_backup_code_is_its_owner_s_alone() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let of_alice = alice.enrol_app().await;
    let _ = bob.enrol_app().await;
    let token = bob.enter_password().await;
    let answer = node.api.send_backup_code(&token, &of_alice.backup_codes[0]).await;
    answer.expect_error(401, "invalid_mfa_code");
}

#[tokio::test]
async fn only_temporary_tokens_stand_for_a_first_factor() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let code = app.code().await;
    let made_up = format!("tmp_1_{}", "A".repeat(43));
    for token in [made_up.as_str(), "tmp_nonsense", "x", &alice.session.refresh_token] {
        node.api.send_code(token, &code).await.expect_error(401, "invalid_token");
    }
    let token = alice.enter_password().await;
    node.api.me(&token).await.expect_error(401, "invalid_token");
    node.api.refresh(&token).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_password_change_invalidates_temporary_tokens() {
    let node = Node::start().await;
    let mut alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    alice.change_password("A-second-river-41!").await;
    node.api.send_code(&token, &app.code().await).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn an_administrator_unlocks_a_second_factor() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    for _ in 0..5 {
        node.api.send_code(&token, &app.wrong_code()).await.expect_error(401, "invalid_mfa_code");
    }
    let token = alice.enter_password().await;
    let code = app.code().await;
    node.api.send_code(&token, &code).await.expect_error(423, "account_locked");
    let unlock = format!("/users/{}/unlock", alice.id);
    answer(node.server(Method::POST, &unlock)).await.expect_ok(200);
    node.api.send_code(&token, &code).await.expect_ok(200);
}

#[tokio::test]
async fn a_suspended_user_cannot_complete_a_login() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    let token = alice.enter_password().await;
    let suspend = format!("/users/{}/suspend", alice.id);
    answer(node.server(Method::POST, &suspend)).await.expect_ok(200);
    node.api.send_code(&token, &app.code().await).await.expect_error(403, "account_suspended");
}
