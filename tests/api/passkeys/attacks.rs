//! Attacks on passkeys: replays, forgeries, copies and enumeration of accounts.

use janua_tests::authenticator::Forgery;
use janua_tests::response::has_exactly;
use janua_tests::{Authenticator, Node, concurrently};
use serde_json::{Value, json};

#[tokio::test]
async fn a_login_without_an_address_needs_a_user_handle() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    key.remove_user_handle();
    let anybody = node.api.begin_passkey_login(json!({})).await;
    let signed = key.sign(&anybody);
    node.api.complete_passkey_login(signed).await.expect_error(401, "invalid_credentials");
    let options = node.api.begin_passkey_login(json!({ "email": alice.email })).await;
    let signed = key.sign(&options);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
}

#[tokio::test]
async fn an_empty_user_handle_counts_as_absent() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    for (begin, status) in [(json!({}), 401), (json!({ "email": alice.email }), 200)] {
        let mut signed = key.sign(&node.api.begin_passkey_login(begin).await);
        signed["response"]["userHandle"] = "".into();
        let answer = node.api.complete_passkey_login(signed).await;
        assert_eq!(answer.status, status, "{}", answer.text);
    }
}

#[tokio::test]
async fn a_challenge_for_one_token_is_no_good_with_another() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    alice.enrol_app().await;
    let one = alice.enter_password().await;
    let other = alice.enter_password().await;
    let options = node.api.begin_passkey_login(json!({ "tempToken": one })).await;
    let signed = key.sign(&options);
    let answer = node.api.send_factor(&other, "passkey", "credential", signed.clone()).await;
    answer.expect_error(401, "invalid_token");
    let first_factor = key.sign(&node.api.begin_passkey_login(json!({})).await);
    let answer = node.api.send_factor(&other, "passkey", "credential", first_factor).await;
    answer.expect_error(401, "invalid_token");
    node.api.send_factor(&one, "passkey", "credential", signed).await.expect_ok(200);
}

#[tokio::test]
async fn an_address_without_a_passkey_is_answered_like_one_with() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    alice.session.register_passkey().await;
    let begin = async |email: &str| node.api.begin_passkey_login(json!({ "email": email })).await;
    let with = begin(&alice.email).await;
    let without = begin(&bob.email).await;
    let unknown = begin("nobody@example.com").await;
    for options in [&with, &without, &unknown] {
        let allowed = options["allowCredentials"].as_array().expect("a list");
        assert!((1..=3).contains(&allowed.len()), "{options}");
        for credential in allowed {
            has_exactly(credential, &["id", "type"]);
            assert!(credential["id"].as_str().is_some_and(|id| id.len() >= 20), "{options}");
        }
        let names = |options: &Value| -> Vec<String> {
            options.as_object().expect("an object").keys().cloned().collect()
        };
        assert_eq!(names(options), names(&with));
    }
    assert_eq!(begin("nobody@example.com").await["allowCredentials"], unknown["allowCredentials"]);
    assert_eq!(begin("NoBody@Example.com").await["allowCredentials"], unknown["allowCredentials"]);
    assert_eq!(begin(&bob.email).await["allowCredentials"], without["allowCredentials"]);
    assert_ne!(without["allowCredentials"], unknown["allowCredentials"]);
}

#[tokio::test]
async fn a_challenge_for_one_address_is_not_answered_by_the_passkey_of_another() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    alice.session.register_passkey().await;
    let (mut of_bob, _) = bob.session.register_passkey().await;
    for email in [alice.email.as_str(), "nobody@example.com"] {
        let mut options = node.api.begin_passkey_login(json!({ "email": email })).await;
        options["allowCredentials"] = json!([]);
        let signed = of_bob.sign(&options);
        node.api.complete_passkey_login(signed).await.expect_error(401, "invalid_credentials");
    }
}

#[tokio::test]
async fn a_challenge_is_answered_once() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut key = Authenticator::new();
    let credential = key.create_passkey(&alice.session.begin_passkey_registration().await);
    alice.session.complete_passkey_registration(credential.clone()).await.expect_ok(201);
    alice.session.complete_passkey_registration(credential).await.expect_error(401, "token_used");
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed.clone()).await.expect_ok(200);
    node.api.complete_passkey_login(signed.clone()).await.expect_error(401, "token_used");
    node.restart().await;
    node.api.complete_passkey_login(signed).await.expect_error(401, "token_used");
}

#[tokio::test]
async fn one_of_many_concurrent_responses_is_accepted() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    let answers = concurrently(64, |_| {
        let api = node.api.clone();
        let signed = signed.clone();
        async move { api.complete_passkey_login(signed).await }
    });
    let answers = answers.await;
    let admitted = answers.iter().filter(|answer| answer.status == 200).count();
    let refused = answers.iter().filter(|answer| answer.code() == "token_used").count();
    assert_eq!((admitted, refused), (1, 63), "{answers:?}");
}

#[tokio::test]
async fn a_registration_is_completed_by_the_session_that_began_it() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let elsewhere = alice.log_in().await;
    let options = alice.session.begin_passkey_registration().await;
    let credential = Authenticator::new().create_passkey(&options);
    bob.session
        .complete_passkey_registration(credential.clone())
        .await
        .expect_error(401, "invalid_token");
    elsewhere
        .complete_passkey_registration(credential.clone())
        .await
        .expect_error(401, "invalid_token");
    alice.session.complete_passkey_registration(credential).await.expect_ok(201);
}

#[tokio::test]
async fn challenges_are_good_for_what_they_were_issued_for() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let to_register = alice.session.begin_passkey_registration().await;
    let login = json!({ "challenge": to_register["challenge"], "rpId": "localhost" });
    let signed = key.forge(&login, Forgery::default());
    node.api.complete_passkey_login(signed).await.expect_error(401, "invalid_token");
    let to_log_in = node.api.begin_passkey_login(json!({})).await;
    let mut creation = to_register.clone();
    creation["challenge"] = to_log_in["challenge"].clone();
    creation["excludeCredentials"] = json!([]);
    let credential = Authenticator::new().create_passkey(&creation);
    alice
        .session
        .complete_passkey_registration(credential)
        .await
        .expect_error(401, "invalid_token");
    creation["challenge"] = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA".into();
    let credential = Authenticator::new().create_passkey(&creation);
    alice
        .session
        .complete_passkey_registration(credential)
        .await
        .expect_error(401, "invalid_token");
}

#[tokio::test]
async fn foreign_and_unverified_signatures_are_rejected() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let lies = [
        Forgery { origin: "https://evil.example", ..Forgery::default() },
        Forgery { origin: "http://localhost:3001", ..Forgery::default() },
        Forgery { origin: "https://localhost:3000", ..Forgery::default() },
        Forgery { rp_id: "evil.example", ..Forgery::default() },
        Forgery { kind: "webauthn.create", ..Forgery::default() },
        Forgery { cross_origin: true, ..Forgery::default() },
    ];
    for forgery in lies {
        let options = node.api.begin_passkey_login(json!({})).await;
        let signed = key.forge(&options, forgery);
        node.api.complete_passkey_login(signed).await.expect_error(401, "invalid_credentials");
    }
    let mut lax = node.api.begin_passkey_login(json!({})).await;
    lax["userVerification"] = "discouraged".into();
    let unverified = key.sign(&lax);
    node.api.complete_passkey_login(unverified).await.expect_error(401, "invalid_credentials");
    let options = node.api.begin_passkey_login(json!({})).await;
    let mut forged = key.sign(&options);
    let other = key.sign(&node.api.begin_passkey_login(json!({})).await);
    forged["response"]["signature"] = other["response"]["signature"].clone();
    node.api.complete_passkey_login(forged).await.expect_error(401, "invalid_credentials");
    let honest = node.api.begin_passkey_login(json!({})).await;
    let signed = key.forge(&honest, Forgery::default());
    node.api.complete_passkey_login(signed).await.expect_ok(200);
}

#[tokio::test]
async fn a_passkey_for_another_site_or_without_verification_is_rejected() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let options = alice.session.begin_passkey_registration().await;
    let elsewhere = Authenticator::new().create_passkey_at("http://localhost:3001", &options);
    alice
        .session
        .complete_passkey_registration(elsewhere)
        .await
        .expect_error(401, "invalid_credentials");
    let mut lax = alice.session.begin_passkey_registration().await;
    lax["authenticatorSelection"]["userVerification"] = "discouraged".into();
    let unverified = Authenticator::new().create_passkey(&lax);
    alice
        .session
        .complete_passkey_registration(unverified)
        .await
        .expect_error(401, "invalid_credentials");
    let options = alice.session.begin_passkey_registration().await;
    let of_other = Authenticator::new().create_passkey_for("evil.example", &options);
    alice
        .session
        .complete_passkey_registration(of_other)
        .await
        .expect_error(401, "invalid_credentials");
    assert_eq!(alice.session.get("/passkeys").await.data()["passkeys"], json!([]));
}

#[tokio::test]
async fn a_copied_authenticator_is_detected_by_its_counter() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let mut copy = key.clone();
    for _ in 0..2 {
        let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
        node.api.complete_passkey_login(signed).await.expect_ok(200);
    }
    let signed = copy.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_error(401, "invalid_credentials");
    node.log.wait_for("it may have been copied").await;
}

#[tokio::test]
async fn a_counter_grows_whichever_of_two_answers_comes_first() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let earlier = key.sign(&node.api.begin_passkey_login(json!({})).await);
    let later = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(later).await.expect_ok(200);
    node.api.complete_passkey_login(earlier).await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn both_ids_denote_the_same_bytes() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let (mut other, _) = bob.session.register_passkey().await;
    let of_bob = other.sign(&node.api.begin_passkey_login(json!({})).await);
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    for (field, value) in [("id", &of_bob["id"]), ("rawId", &of_bob["rawId"])] {
        let mut mixed = signed.clone();
        mixed[field] = value.clone();
        let refused =
            node.api.complete_passkey_login(mixed).await.expect_error(400, "validation_error");
        assert!(refused.fields_at_fault().contains("id"), "{}", refused.text);
    }
    let mut padded = signed;
    padded["id"] = format!("{}==", padded["id"].as_str().expect("a text")).into();
    node.api.complete_passkey_login(padded).await.expect_ok(200);
}

#[tokio::test]
async fn a_credential_must_be_whole() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    let mut nothing = node.api.complete_passkey_login(json!({})).await;
    nothing = nothing.expect_error(400, "validation_error");
    for field in ["id", "rawId", "response", "type"] {
        assert!(nothing.fields_at_fault().contains(field), "{field}: {}", nothing.text);
    }
    for (field, value) in [
        ("/type", json!("password")),
        ("/rawId", json!("not base64!")),
        ("/response/signature", json!("")),
        ("/response/clientDataJSON", json!("bm90IEpTT04")),
        ("/response/authenticatorData", json!(7)),
    ] {
        let mut broken = signed.clone();
        *broken.pointer_mut(field).expect("a field") = value;
        let refused = node.api.complete_passkey_login(broken).await;
        let refused = refused.expect_error(400, "validation_error");
        let named = field[1..].replace('/', ".");
        assert!(refused.fields_at_fault().contains(named.as_str()), "{named}: {}", refused.text);
    }
    node.api.complete_passkey_login(signed).await.expect_ok(200);
}

#[tokio::test]
async fn a_credential_belongs_to_one_account() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let again = alice.session.begin_passkey_registration().await;
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    assert_eq!(again["excludeCredentials"][0]["id"], signed["rawId"]);
    // The attacker's authenticator uses the id of Alice's passkey for its own key.
    let options = bob.session.begin_passkey_registration().await;
    let taken = Authenticator::new().create_passkey_with_id(&options, &signed["rawId"]);
    let refused = bob
        .session
        .complete_passkey_registration(taken)
        .await
        .expect_error(400, "validation_error");
    assert!(refused.fields_at_fault().contains("id"), "{}", refused.text);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
}
