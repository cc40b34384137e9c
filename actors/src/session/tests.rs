//! Tests of the session actor.

use std::time::Duration;

use futures::FutureExt;
use futures::future::join_all;
use janua_base::ids::{TenantNumber, UserId};
use janua_base::refresh_token::RefreshToken;
use janua_state::identity::email_verification::{Register, Requester};
use janua_state::identity::sessions::{EndReason, LogOut, Session};
use janua_state::identity::users::{Activity, NewUser, Registration};
use tokio::time::{sleep, timeout};

use super::registry::Demand;
use crate::cluster::bootstrap::Bootstrap;
use crate::fixture::start_runtime;
use crate::mail::{MailKind, PostLoginRedirect};
use crate::request::context::{Context, DeviceInfo};
use crate::runtime::{Runtime, SessionCaller};
use crate::session::Tokens;

const PATIENCE: Duration = Duration::from_secs(10);

async fn start() -> (tempfile::TempDir, Runtime) {
    let directory = tempfile::tempdir().expect("a directory");
    let runtime = start_runtime(directory.path()).await;
    runtime.create_cluster(Bootstrap::default()).await.expect("a cluster");
    (directory, runtime)
}

async fn register(runtime: &Runtime, name: &str) -> (SessionCaller, Tokens) {
    let tenant = runtime.tenant(TenantNumber::DEFAULT).await.expect("an answer").expect("a tenant");
    let context = Context::system();
    let email = format!("{name}@example.com");
    let (session, seed) =
        tenant.new_session(&context, &DeviceInfo::default()).await.expect("a session");
    let redirect = PostLoginRedirect::default();
    let mail = tenant.token_mail(MailKind::Verification, &email, None, PATIENCE * 60, &redirect);
    let verification = mail.await.expect("a mail");
    let (ms, random) = runtime.clock().id_bits();
    let user = NewUser::with_email(UserId::new(ms, random), email);
    let register = Register {
        requester: Requester::Unknown,
        registration: Registration { user, session: Some(session), hides_accounts: false },
        notice: verification.mail.clone(),
        verification,
        limit: runtime.node().mail_limits.registration,
    };
    let started = tenant.propose(&context, register).await.expect("a user").session;
    let login = tenant
        .login_response(
            &context,
            started.expect("a login").into_session().expect("a session"),
            seed,
        )
        .await;
    let tokens = login.expect("tokens").tokens;
    (runtime.authenticate(&tokens.access_token).await.expect("a caller"), tokens)
}

fn actor_of(caller: &SessionCaller) -> ractor::ActorCell {
    let running = caller.tenant.session_actor(caller.user(), caller.session(), Demand::Refresh);
    running.expect("an actor").actor.get_cell()
}

async fn next_index(caller: &SessionCaller) -> u64 {
    caller.tenant.read().await.expect("the records").next_index()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parallel_refreshes_of_one_token_cause_one_proposal() {
    let (_directory, runtime) = start().await;
    let (caller, tokens) = register(&runtime, "alice").await;
    let context = Context::system();
    let before = next_index(&caller).await;
    let refreshes = (0..64).map(|_| caller.tenant.refresh(&context, &tokens.refresh_token));
    let successors = join_all(refreshes).await.into_iter().map(|one| one.expect("tokens"));
    let mut successors: Vec<_> = successors.map(|tokens| tokens.refresh_token).collect();
    successors.dedup();
    assert_eq!(successors.len(), 1);
    assert_eq!(next_index(&caller).await, before + 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_actors_lose_no_refresh_and_disturb_no_other_session() {
    let (_directory, runtime) = start().await;
    let (alice, mut tokens) = register(&runtime, "alice").await;
    let (bob, _) = register(&runtime, "bob").await;
    let context = Context::system();
    let other = actor_of(&bob);
    for round in 0..20 {
        let actor = actor_of(&alice);
        let kill = async {
            for _ in 0..round * 10 {
                tokio::task::yield_now().await;
            }
            actor.kill();
        };
        let (refreshed, ()) =
            tokio::join!(alice.tenant.refresh(&context, &tokens.refresh_token), kill);
        tokens = refreshed.expect("tokens");
    }
    assert_eq!(actor_of(&bob).get_id(), other.get_id());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_actor_loses_no_activity_and_no_watcher() {
    let (_directory, runtime) = start().await;
    let (caller, tokens) = register(&runtime, "alice").await;
    let tenant = &caller.tenant;
    let user = caller.user();
    let session = caller.session();
    let watch = runtime.watch_session((&caller).into()).expect("a watcher");
    let mut ended = Box::pin(watch.ended());
    assert_eq!((&mut ended).now_or_never(), None);
    tenant.refresh(&Context::system(), &tokens.refresh_token).await.expect("tokens");
    let last_active = async || {
        let records = tenant.read().await.expect("the records");
        tenant
            .view(&records)
            .get::<Session>((user, session))
            .expect("a record")
            .map(|one| one.last_active)
    };
    let seen = last_active().await.expect("a session").after(Duration::from_millis(1));
    assert!(tenant.record_activity(Activity { user, session, seen }));
    // The reply to this repetition shows that the actor has received the activity.
    tenant.refresh(&Context::system(), &tokens.refresh_token).await.expect("tokens");
    actor_of(&caller).kill_and_wait(Some(PATIENCE)).await.expect("the end of the actor");
    let written = async {
        while last_active().await != Some(seen) {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(PATIENCE, written).await.expect("the activity is written");
    let token = Some(RefreshToken::parse(&tokens.refresh_token).expect("a token").presented());
    tenant.propose(&Context::system(), LogOut { token }).await.expect("a logout");
    assert_eq!(timeout(PATIENCE, ended).await, Ok(Some(EndReason::LoggedOut)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sessions_work_at_the_limit_of_actors() {
    let (_directory, runtime) = start().await;
    let (caller, tokens) = register(&runtime, "alice").await;
    let actors = &runtime.node().session_actors;
    let _taken: Vec<_> = std::iter::from_fn(|| actors.permit(Demand::Refresh)).collect();
    assert!(
        caller.tenant.session_actor(caller.user(), caller.session(), Demand::Refresh).is_none()
    );
    caller.tenant.refresh(&Context::system(), &tokens.refresh_token).await.expect("tokens");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_idle_actor_stops() {
    let (_directory, runtime) = start().await;
    let actor = actor_of(&register(&runtime, "alice").await.0);
    actor.wait(Some(super::actor::IDLE + PATIENCE)).await.expect("the end of the actor");
}
