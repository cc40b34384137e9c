//! Revocation: tokens are rejected in every request after the acknowledged end of a session, also
//! under load and on open connections.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use janua_tests::{Node, Session, User, wait};
use serde_json::json;
use tokio::task::JoinSet;

const WORKERS: usize = 16;
const ROUNDS: usize = 10;
/// Number of requests per worker after the revocation.
const SENT_AFTER: usize = 20;

/// Number of workers that use a session continuously.
struct Load {
    ended: Arc<AtomicBool>,
    accepted: Arc<AtomicUsize>,
    workers: JoinSet<usize>,
}

impl Load {
    fn on(session: &Session) -> Self {
        let ended = Arc::new(AtomicBool::new(false));
        let accepted = Arc::new(AtomicUsize::new(0));
        let mut workers = JoinSet::new();
        for _ in 0..WORKERS {
            let session = session.clone();
            let ended = ended.clone();
            let accepted = accepted.clone();
            workers.spawn(async move {
                let mut sent_after = 0;
                let mut wrongly_accepted = 0;
                while sent_after < SENT_AFTER {
                    let is_after = ended.load(Ordering::SeqCst);
                    let was_accepted = session.me().await.status == 200;
                    sent_after += usize::from(is_after);
                    wrongly_accepted += usize::from(is_after && was_accepted);
                    accepted.fetch_add(usize::from(was_accepted), Ordering::SeqCst);
                }
                wrongly_accepted
            });
        }
        Self { ended, accepted, workers }
    }

    /// Waits until every connection is open and requests are accepted.
    async fn is_under_way(&self) {
        wait::until("requests are being accepted", async || {
            (self.accepted.load(Ordering::SeqCst) > WORKERS * 4).then_some(())
        })
        .await;
    }

    /// Marks the revocation as acknowledged; returns the number of requests accepted after it.
    async fn after_the_end(self) -> usize {
        self.ended.store(true, Ordering::SeqCst);
        self.workers.join_all().await.into_iter().sum()
    }
}

async fn nothing_is_accepted_after(end: impl AsyncFn(&User, &Session)) {
    let node = Node::start().await;
    for round in 0..ROUNDS {
        let user = node.register(&format!("alice-{round}")).await;
        let session = user.log_in().await;
        let load = Load::on(&session);
        load.is_under_way().await;
        end(&user, &session).await;
        assert_eq!(load.after_the_end().await, 0, "accepted after the end, in round {round}");
        session.refresh().await.expect_error(401, "session_revoked");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn nothing_is_accepted_after_a_session_was_revoked() {
    nothing_is_accepted_after(async |user, session| {
        let path = format!("/sessions/{}", session.id().await);
        user.session.delete(&path).await.expect_ok(200);
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn nothing_is_accepted_after_all_others_were_revoked() {
    nothing_is_accepted_after(async |user, _| {
        user.session.delete("/sessions").await.expect_ok(200);
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn nothing_is_accepted_after_logout() {
    nothing_is_accepted_after(async |_, session| {
        session.log_out().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn nothing_is_accepted_after_a_password_change() {
    nothing_is_accepted_after(async |user, _| {
        let request = json!({
            "currentPassword": user.password, "newPassword": "A-second-river-41!",
            "logoutOtherSessions": true,
        });
        user.session.post("/users/me/change-password", request).await.expect_ok(200);
    })
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_revocation_survives_a_kill() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let phone = alice.log_in().await;
    phone.log_out().await;
    node.restart().await;
    phone.expect_revoked().await;
    alice.session.expect_active().await;
}
