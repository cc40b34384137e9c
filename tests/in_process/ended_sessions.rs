//! Tests of sessions that end between the authentication of a request and its operation.

use http::Request;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_identity::email_verification::EmailVerification;
use janua_identity::passkeys::Passkeys;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::PageRequest;

use crate::support::send;
use crate::test_server::{TestServer, bearing, token};

fn context() -> Context {
    Context { authorization: Principal::Anonymous.into(), ..Context::system() }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_session_that_has_ended_gets_neither_mails_nor_ceremonies() {
    let server = TestServer::new().await;
    let first = server.register("user@example.com").await;
    let second = server.log_in("user@example.com").await;
    let runtime = server.app.runtime().unwrap();
    let caller = runtime.authenticate(&token(&first)).await.unwrap();
    let tenant = &caller.tenant;
    let all = PageRequest::all();
    let mails = async || runtime.stored_mails(Some(tenant), &all).await.unwrap().total;
    EmailVerification::of(tenant).send(&context(), &caller, &Default::default()).await.unwrap();
    Passkeys::of(tenant).begin_registration(&context(), &caller, None, None).await.unwrap();
    let before = mails().await;
    let revoke = bearing(Request::delete("/sessions"), &token(&second));
    assert_eq!(send(&server.app, revoke, "").await.status, 200);
    let sent = EmailVerification::of(tenant).send(&context(), &caller, &Default::default()).await;
    assert!(
        matches!(sent, Err(RequestError::Rejected(Rejection::SessionRevoked, _))),
        "{:?}",
        sent.err()
    );
    let begun = Passkeys::of(tenant).begin_registration(&context(), &caller, None, None).await;
    assert!(
        matches!(begun, Err(RequestError::Rejected(Rejection::SessionRevoked, _))),
        "{:?}",
        begun.err()
    );
    assert_eq!(mails().await, before);
}
