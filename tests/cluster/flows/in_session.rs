//! Flows that start within a session, on a hosted page or at a server, and continue at another node
//! after the owner was killed. One cluster is used for all of them.

use janua_tests::browser::parameter;
use janua_tests::cluster::Cluster;
use janua_tests::issuer::Issuer;
use janua_tests::node::{Api, Node, answer};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{App, Session, User};
use reqwest::{Method, Url};
use serde_json::{Value, json};

use super::{PAGE, Scene};

/// bcrypt of `PASSWORD`, by libc's crypt.
const IMPORTED: &str = "$2y$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC";

/// Of RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

/// Starts to link a provider; returns the callback parameters that its page posts at the end.
async fn begin_link(user: &User, issuer: &Issuer, claims: &Value) -> Value {
    let body = json!({ "redirectUri": PAGE, "state": "page-state" });
    let begun = user.session.post("/auth/oauth/acme/link", body).await.expect_ok(200);
    let authorization_url: Url = begun.text_of("authorizationUrl").parse().expect("a URL");
    let back = issuer.approve(&authorization_url, claims);
    json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") })
}

/// Imports a user with a password hash of another program.
async fn import_user(cluster: &Cluster, owner: &Node, email: &str) {
    let line = json!({ "email": email, "passwordHash": IMPORTED }).to_string();
    let request = owner.api.request(Method::POST, "/users/import");
    let request = request.header("X-API-Key", cluster.node(1).keys().secret);
    let request = request.header("Content-Type", "application/x-ndjson").body(line);
    assert_eq!(answer(request).await.expect_ok(200).data()["imported"], 1);
}

/// Opens the hosted page for the application's login.
async fn at_the_page(node: &Node) -> Visitor {
    let query = format!("redirect_uri={PAGE}&state=page-state&code_challenge={CHALLENGE}");
    Visitor::open(node, &format!("/ui/sign-in?{query}&code_challenge_method=S256")).await
}

/// Returns the request body for the exchange of the application's code.
#[track_caller]
fn code_of(visitor: &Visitor) -> Value {
    let landed: Url = visitor.redirect_target().parse().expect("a URL");
    assert_eq!(parameter(&landed, "state"), "page-state", "{landed}");
    json!({ "code": parameter(&landed, "code"), "codeVerifier": VERIFIER })
}

/// Exchanges the application's code, which is valid once.
async fn exchange(api: &Api, code: Value) {
    let entered = api.post("/auth/oauth/exchange", code.clone()).await.expect_ok(200);
    Session::of(api, entered.data()).expect_active().await;
    api.post("/auth/oauth/exchange", code).await.expect_error(401, "token_used");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn flows_of_sessions_and_pages_continue_at_another_node() {
    let issuer = Issuer::start().await;
    let base = issuer.base().to_owned();
    let scene = Scene::with(move || Issuer::known_at(&base, "acme", Node::prepare())).await;
    scene.configure(json!({ "redirectUrls": [PAGE] })).await;
    let owner = scene.owner();
    let alice = owner.register("alice").await;
    let bob = owner.register("bob").await;
    let carol = owner.register("carol").await;
    let dave = owner.register("dave").await;
    // Started before the second factor was enabled, so the session has no step-up.
    let stale = alice.log_in().await;
    let mut app = alice.enrol_app().await;
    let codes = ("/users/me/mfa/backup-codes", json!({ "password": PASSWORD }));
    stale.post(codes.0, codes.1.clone()).await.expect_error(403, "mfa_required");
    let step_up = json!({ "code": app.code().await });
    stale.post("/users/me/mfa/step-up", step_up.clone()).await.expect_ok(200);

    let mut enrolling = App::with_secret(&bob.request_totp_secret().await.text_of("secret"));
    let claims = json!({ "sub": "carol-1", "email": "carol@elsewhere.example" });
    let linking = begin_link(&carol, &issuer, &claims).await;
    import_user(&scene.cluster, owner, "imported@example.com").await;

    let mut signed_in = at_the_page(owner).await;
    let credentials = [("email", dave.email.as_str()), ("password", PASSWORD)];
    signed_in.post_form("/ui/sign-in", &credentials).await;
    let code = code_of(&signed_in);
    let mut pending_login = at_the_page(owner).await;
    let credentials = [("email", alice.email.as_str()), ("password", PASSWORD)];
    pending_login.submit("/ui/sign-in", &credentials).await;
    scene.owner_dies(&bob).await;

    let other = scene.other();
    let api = &scene.other().api;
    // The step-up is valid, and its code is used.
    let stale = stale.at(other);
    stale.post(codes.0, codes.1).await.expect_ok(200);
    stale.post("/users/me/mfa/step-up", step_up).await.expect_error(401, "invalid_mfa_code");

    let here = bob.session.at(other);
    let first = json!({ "code": enrolling.code().await });
    let enabled = here.post("/users/me/mfa/totp/verify", first).await.expect_ok(200);
    let backup = enabled.data()["backupCodes"][0].as_str().expect("a code").to_owned();
    let bob = User { api: api.clone(), ..bob };
    let token = bob.enter_password().await;
    let entered = api.send_backup_code(&token, &backup).await.expect_ok(200);
    Session::of(api, entered.data()).expect_active().await;
    let token = bob.enter_password().await;
    api.send_backup_code(&token, &backup).await.expect_error(401, "invalid_mfa_code");

    let here = carol.session.at(other);
    let linked = here.post("/auth/oauth/acme/callback", linking.clone()).await.expect_ok(200);
    assert_eq!(linked.data()["identity"]["subject"], "carol-1");
    here.post("/auth/oauth/acme/callback", linking).await.expect_error(401, "token_used");

    let wrong = "Not-the-password-7!";
    api.login("imported@example.com", wrong).await.expect_error(401, "invalid_credentials");
    for _ in 0..2 {
        // The first login has replaced the hash by one with our parameters.
        let entered = api.login("imported@example.com", PASSWORD).await.expect_ok(200);
        Session::of(api, entered.data()).expect_active().await;
    }

    exchange(api, code).await;
    pending_login.switch_to(other);
    pending_login.post_form("/ui/mfa", &[("method", "totp"), ("code", &app.code().await)]).await;
    exchange(api, code_of(&pending_login)).await;
    pending_login.expect_signed_in().await;
    signed_in.switch_to(other);
    signed_in.expect_signed_in().await;
}
