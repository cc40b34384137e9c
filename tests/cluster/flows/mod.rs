//! Logins that start at one node and end at another one, after the tenant's owner was killed.

mod in_session;

use futures::future::join_all;
use janua_tests::browser::{location, parameter};
use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::issuer::Issuer;
use janua_tests::node::{Node, answer, send};
use janua_tests::users::PASSWORD;
use janua_tests::{Authenticator, Browser, Session, Setup, User, WebhookReceiver};
use reqwest::Method;
use serde_json::{Value, json};

const PAGE: &str = "https://app.example.com/auth/callback";
const NUMBER: &str = "+9876543210";

/// A cluster whose owner of the default tenant will be killed.
struct Scene {
    cluster: Cluster,
    owner: usize,
}

impl Scene {
    async fn set() -> Self {
        Self::with(Node::prepare).await
    }

    async fn with(base: impl Fn() -> Setup + Send + Sync + 'static) -> Self {
        let cluster = Cluster::with_setup(3, 4, Box::new(base)).await;
        let owner = cluster.leader_of_the_default_tenant().await;
        Self { cluster, owner }
    }

    /// Returns the node where flows start.
    fn owner(&self) -> &Node {
        self.cluster.node(self.owner)
    }

    /// Returns a node where flows end.
    fn other(&self) -> &Node {
        self.cluster.other_than(&[self.owner])
    }

    async fn configure(&self, settings: Value) {
        let request = self.owner().api.request(Method::PATCH, "/admin/tenants/default");
        let settings = json!({ "settings": settings });
        answer(request.bearer_auth(OPERATOR_TOKEN).json(&settings)).await.expect_ok(200);
    }

    /// Returns the token in the newest mail to an address.
    async fn token_for(&self, address: &str) -> String {
        let mails = self.owner().api.mails_shown_to(OPERATOR_TOKEN).await;
        let mail = mails.iter().find(|mail| mail.to == address);
        mail.unwrap_or_else(|| panic!("there is no mail to {address}")).token()
    }

    /// Kills the owner, and waits until another node serves its sessions.
    async fn owner_dies(&self, user: &User) {
        self.owner().kill_9();
        user.session.at(self.other()).wait_until_accepted().await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn mailed_links_survive_the_node_that_sent_them() {
    let scene = Scene::set().await;
    let owner = scene.owner();
    let alice = owner.register("alice").await;
    let bob = owner.register("bob").await;
    let carol = owner.register("carol").await;
    owner.api.post("/auth/magic-link/send", json!({ "email": alice.email })).await.expect_ok(200);
    let link = scene.token_for(&alice.email).await;
    owner.api.post("/auth/password/forgot", json!({ "email": bob.email })).await.expect_ok(200);
    let reset = scene.token_for(&bob.email).await;
    let verification = scene.token_for(&carol.email).await;
    scene.owner_dies(&carol).await;

    let api = &scene.other().api;
    let path = format!("/auth/magic-link/verify?token={link}");
    let entered = api.get(&path).await.expect_ok(200);
    Session::of(api, entered.data()).expect_active().await;
    api.get(&path).await.expect_error(401, "token_used");

    let new = "A-second-river-41!";
    let body = json!({ "token": reset, "newPassword": new });
    api.post("/auth/password/reset", body.clone()).await.expect_ok(200);
    api.post("/auth/password/reset", body).await.expect_error(401, "token_used");
    api.login(&bob.email, new).await.expect_ok(200);
    api.login(&bob.email, PASSWORD).await.expect_error(401, "invalid_credentials");
    bob.session.at(scene.other()).expect_revoked().await;

    let body = json!({ "token": verification, "password": PASSWORD });
    api.post("/auth/verify-email", body.clone()).await.expect_ok(200);
    api.post("/auth/verify-email", body).await.expect_error(401, "token_used");
    let me = carol.session.at(scene.other()).me().await.expect_ok(200);
    assert_eq!(me.data()["emailVerified"], true);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn second_factors_are_single_use_across_nodes() {
    let scene = Scene::set().await;
    let alice = scene.owner().register("alice").await;
    let bob = scene.owner().register("bob").await;
    let mut app = alice.enrol_app().await;
    let backup = bob.enrol_app().await.backup_codes;
    let used = alice.enter_password().await;
    scene.owner().api.send_code(&used, &app.code().await).await.expect_ok(200);
    let waiting = alice.enter_password().await;
    let first = bob.enter_password().await;
    let second = bob.enter_password().await;
    scene.owner().api.send_backup_code(&first, &backup[0]).await.expect_ok(200);
    scene.owner_dies(&alice).await;

    let api = &scene.other().api;
    api.send_code(&used, &app.last_code()).await.expect_error(401, "token_used");
    // A code for a request to the killed node is sent to another node.
    api.send_code(&waiting, &app.last_code()).await.expect_error(401, "invalid_mfa_code");
    let entered = api.send_code(&waiting, &app.code().await).await.expect_ok(200);
    Session::of(api, entered.data()).expect_active().await;
    api.send_backup_code(&second, &backup[0]).await.expect_error(401, "invalid_mfa_code");
    let entered = api.send_backup_code(&second, &backup[1]).await.expect_ok(200);
    Session::of(api, entered.data()).expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_challenge_of_a_killed_node_is_accepted() {
    let scene = Scene::set().await;
    let alice = scene.owner().register("alice").await;
    let bob = scene.owner().register("bob").await;
    let (mut key, _) = alice.session.register_passkey().await;
    let login = scene.owner().api.begin_passkey_login(json!({ "email": alice.email })).await;
    let registration = bob.session.begin_passkey_registration().await;
    scene.owner_dies(&alice).await;

    let api = &scene.other().api;
    let signed = key.sign(&login);
    let entered = api.complete_passkey_login(signed.clone()).await.expect_ok(200);
    Session::of(api, entered.data()).expect_active().await;
    api.complete_passkey_login(signed).await.expect_error(401, "token_used");

    let here = bob.session.at(scene.other());
    let made = Authenticator::new().create_passkey(&registration);
    here.complete_passkey_registration(made.clone()).await.expect_ok(201);
    here.complete_passkey_registration(made).await.expect_error(401, "token_used");
    let listed = here.get("/passkeys").await.expect_ok(200);
    assert_eq!(listed.data()["passkeys"].as_array().map(Vec::len), Some(1));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_provider_callback_works_at_another_node() {
    let issuer = Issuer::start().await;
    let base = issuer.base().to_owned();
    let scene = Scene::with(move || Issuer::known_at(&base, "acme", Node::prepare())).await;
    scene.configure(json!({ "redirectUrls": [PAGE] })).await;
    let witness = scene.owner().register("witness").await;
    let path = format!("/auth/oauth/acme?redirect_uri={PAGE}&state=page-state");
    let mut led = Browser::new(&scene.owner().api);
    let mut posting = Browser::new(&scene.owner().api);
    let claims = |name: &str| json!({ "sub": name, "email": format!("{name}@example.com"), "email_verified": true });
    let back = issuer.approve(&location(&led.visit(&path).await), &claims("alice"));
    let posted = issuer.approve(&location(&posting.visit(&path).await), &claims("bob"));
    scene.owner_dies(&witness).await;

    let api = &scene.other().api;
    let landed = location(&led.at(api).asks(back.as_str()).await);
    assert_eq!(parameter(&landed, "state"), "page-state", "{landed}");
    let code = json!({ "code": parameter(&landed, "code") });
    let entered = api.post("/auth/oauth/exchange", code.clone()).await.expect_ok(200);
    Session::of(api, entered.data()).expect_active().await;
    api.post("/auth/oauth/exchange", code).await.expect_error(401, "token_used");

    let body = json!({ "code": parameter(&posted, "code"), "state": parameter(&posted, "state") });
    let entered = api.post("/auth/oauth/acme/callback", body.clone()).await.expect_ok(200);
    Session::of(api, entered.data()).expect_active().await;
    api.post("/auth/oauth/acme/callback", body).await.expect_error(401, "token_used");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_code_that_was_sent_to_a_phone_is_known_to_every_node() {
    let receiver = WebhookReceiver::start().await;
    let scene = Scene::with(|| Node::with("outbound.allow_private_addresses", true)).await;
    scene
        .configure(json!({ "sms": { "webhookUrl": receiver.url(), "secret": "whsec_of-texts" } }))
        .await;
    let alice = scene.owner().register("alice").await;
    alice.session.put("/users/me", json!({ "phoneNumber": NUMBER })).await.expect_ok(200);
    alice.session.post("/users/me/verify-phone/send", json!({})).await.expect_ok(200);
    let code = json!({ "code": receiver.call(0).await.body["code"] });
    scene.owner_dies(&alice).await;

    let here = alice.session.at(scene.other());
    here.post("/users/me/verify-phone/confirm", code.clone()).await.expect_ok(200);
    assert_eq!(here.me().await.data()["phoneVerified"], true);
    here.post("/users/me/verify-phone/confirm", code).await.expect_error(401, "token_used");
}

/// The owner is killed while links are followed. No user receives an error because of their own
/// first attempt, although nodes may repeat the request.
#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_link_used_during_a_failover_succeeds_for_its_user() {
    let scene = Scene::set().await;
    scene.configure(json!({ "magicLinkSignup": true })).await;
    let witness = scene.owner().register("witness").await;
    let mut links = Vec::new();
    for number in 0..40 {
        let email = format!("reader-{number}@example.com");
        scene
            .owner()
            .api
            .post("/auth/magic-link/send", json!({ "email": email }))
            .await
            .expect_ok(200);
        links.push(scene.token_for(&email).await);
    }
    let api = &scene.other().api;
    let following = links.iter().enumerate().map(|(number, link)| {
        let scene = &scene;
        async move {
            if number == 10 {
                scene.owner().kill_9();
            }
            let path = format!("/auth/magic-link/verify?token={link}");
            send(api.request(Method::GET, &path)).await.expect("a node that lives answers")
        }
    });
    let answers = join_all(following).await;
    witness.session.at(scene.other()).wait_until_accepted().await;
    for answer in answers {
        assert!([200, 503].contains(&answer.status), "{}", answer.text);
        if answer.status == 200 {
            Session::of(api, answer.data()).expect_active().await;
        }
    }
}
