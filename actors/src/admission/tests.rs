//! Tests of the admission at a running node. A test holds the capacity of a class, so that its commands have to wait.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use janua_base::payer::Party;
use janua_state::cluster::ShardTime;
use janua_state::features::accounts::{EndSessions, Import};
use janua_state::frame::command::Class::{self, Bulk, Login, Removal};
use janua_state::frame::command::EncodedCommand;
use janua_state::frame::expiry::RemoveExpired;
use janua_state::identity::users::RecordActivity;

use super::capacity::Window;
use super::{Grant, Ticket};
use crate::cluster::bootstrap::Bootstrap;
use crate::error::RequestError;
use crate::fixture::start_runtime;
use crate::request::context::Context;
use crate::runtime::Runtime;
use crate::tenant::{LimitKey, TenantRef};

/// Number of small commands that exceeds the default size of a queue.
const FLOOD: usize = 4200;

/// A write that returns the position of the log after it.
type Write = BoxFuture<'static, Result<u64, RequestError>>;

struct Fixture {
    tenant: TenantRef,
    _runtime: Runtime,
    _directory: tempfile::TempDir,
}

impl Fixture {
    async fn start() -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let runtime = start_runtime(directory.path()).await;
        runtime.create_cluster(Bootstrap::default()).await.expect("a cluster");
        let tenant = runtime.tenant(TenantNumber::DEFAULT).await.expect("an answer");
        Self { tenant: tenant.expect("the tenant"), _runtime: runtime, _directory: directory }
    }

    /// Occupies the allowance of a class, as many other tenants would.
    fn block(&self, class: Class) -> (Grant, Vec<Window>) {
        let capacity = self.tenant.shard().capacity();
        let windows: Vec<_> = (0..20_000).map(|_| capacity.open_window(class)).collect();
        let grant = windows[0].try_acquire(Duration::from_secs(60), Instant::now());
        (grant.expect("an idle capacity"), windows)
    }

    /// Submits a command of an organization.
    fn submit(&self, class: Class, organization: u128) -> Write {
        let tenant = self.tenant.clone();
        let command = match class {
            Login => EncodedCommand::new(&RecordActivity { activity: Vec::new() }),
            Removal => EncodedCommand::new(&EndSessions { user: UserId::new(1, 1) }),
            _ => EncodedCommand::new(&Import::default()),
        };
        let proposal =
            tenant.node().proposal(tenant.number(), &Context::system(), command.unwrap());
        let payer = tenant.payer(Some(OrganizationId::new(1, organization)));
        let ticket = Ticket { waits_if_full: false, ..Ticket::admitted(payer) };
        let write = async move {
            tenant.mailbox().write(tenant.node(), proposal.into(), ticket).await?;
            Ok(tenant.shard().applied_position())
        };
        let mut write: Write = tokio::task::coop::unconstrained(write).boxed();
        match (&mut write).now_or_never() {
            Some(result) => futures::future::ready(result).boxed(),
            None => write,
        }
    }

    /// Returns when the actor has handled all earlier messages.
    async fn settle(&self) {
        assert!(self.tenant.enter(LimitKey::AuditVerifications, 1).await.is_ok());
    }

    /// Kills the actor, and waits for the next one.
    async fn kill_actor(&self) {
        let mailbox = self.tenant.mailbox();
        let actor = mailbox.actor().expect("an actor");
        actor.kill_and_wait(None).await.expect("its end");
        mailbox.wait_for_actor(Some(actor.get_id())).await.expect("a new actor");
    }

    fn position(&self) -> u64 {
        self.tenant.shard().applied_position()
    }
}

#[tokio::test]
async fn jobs_and_streams_wait_at_the_actor_while_logins_and_revocations_pass() {
    let fixture = Fixture::start().await;
    let tenant = &fixture.tenant;
    let node = fixture.tenant.node();
    let context = Context::system();
    let before = fixture.position();
    let blocked = fixture.block(Bulk);
    let import = Import::default();
    let sweep = RemoveExpired { entries: Vec::new() };
    let detached = TenantRef::detached(tenant.id().clone(), tenant.number(), node.clone());
    assert!(Arc::ptr_eq(&detached.mailbox(), &tenant.mailbox()));
    let others = async {
        fixture.submit(Login, 1).await?;
        assert_eq!(fixture.submit(Removal, 1).await?, before + 2);
        drop(blocked);
        Ok(())
    };
    let all = tokio::try_join!(
        detached.propose(&context, Import::default()),
        node.propose_as_leader(tenant.number(), &import),
        node.propose_to(tenant.number(), &context, &import),
        node.propose_as_leader(tenant.shard(), &sweep),
        others,
    );
    assert_eq!((all.err(), fixture.position()), (None, before + 6));
}

#[tokio::test]
async fn a_full_queue_rejects_only_its_party_and_organizations_take_turns() {
    let fixture = Fixture::start().await;
    let before = fixture.position();
    let blocked = fixture.block(Bulk);
    let mut flood: Vec<_> = (0..FLOOD).map(|_| fixture.submit(Bulk, 1)).collect();
    let quiet = fixture.submit(Bulk, 2);
    let newest = flood.pop().expect("a write").await;
    assert!(matches!(newest, Err(RequestError::Overloaded { .. })), "{newest:?}");
    drop(blocked);
    assert!(quiet.await.expect("a write") < before + FLOOD as u64 / 4);
}

#[tokio::test]
async fn a_full_queue_rejects_no_revocation() {
    let fixture = Fixture::start().await;
    let blocked = fixture.block(Removal);
    let flood: Vec<_> = (0..FLOOD).map(|_| fixture.submit(Removal, 1)).collect();
    let last = fixture.submit(Removal, 1);
    fixture.settle().await;
    drop((flood, blocked));
    last.await.expect("a write");
}

#[tokio::test]
async fn a_full_queue_loses_no_failed_attempt() {
    let fixture = Fixture::start().await;
    let before = fixture.position();
    let blocked = fixture.block(Login);
    let flood: Vec<_> = (0..FLOOD).map(|_| fixture.submit(Login, 1)).collect();
    let context = Context::system();
    let command = RecordActivity { activity: Vec::new() };
    let sender = Party::Organization(OrganizationId::new(1, 1));
    let release = async {
        fixture.settle().await;
        drop((flood, blocked));
    };
    let _ = tokio::join!(
        crate::request::payer::scope(
            sender,
            None,
            fixture.tenant.record_failure(&context, &command)
        ),
        release
    );
    assert_eq!(fixture.position(), before + 1, "and cancelled commands are not written");
}

#[tokio::test]
async fn a_cancelled_command_keeps_its_grant_until_it_is_applied() {
    let fixture = Fixture::start().await;
    let before = fixture.position();
    let (held, others) = fixture.block(Bulk);
    // A large command without a measurement takes the whole capacity.
    let entries = vec![(fixture.tenant.node().clock.now(), vec![0; 1000]); 500];
    let context = Context::system();
    let mut large = Box::pin(fixture.tenant.propose(&context, RemoveExpired { entries }));
    assert!((&mut large).now_or_never().is_none());
    fixture.settle().await;
    let next = others[0].request_turn(Duration::from_millis(1));
    drop(held);
    fixture.settle().await;
    drop(large);
    assert!(next.await.is_ok());
    assert_eq!(fixture.position(), before + 1);
}

#[tokio::test]
async fn a_command_has_the_time_of_its_admission() {
    let fixture = Fixture::start().await;
    let blocked = fixture.block(Bulk);
    let write = fixture.submit(Bulk, 1);
    let clock = &fixture.tenant.node().clock;
    let later = clock.now().after(Duration::from_millis(5));
    while clock.now() < later {
        fixture.settle().await;
    }
    drop(blocked);
    write.await.expect("a write");
    let records = fixture.tenant.shard().follow().expect("the records");
    assert!(ShardTime::load(&records).expect("a time").now >= later);
}

#[tokio::test]
async fn each_command_of_a_failed_actor_is_written_once() {
    let fixture = Fixture::start().await;
    let before = fixture.position();
    let blocked = fixture.block(Bulk);
    let waiting = fixture.submit(Bulk, 1);
    let in_flight = fixture.submit(Login, 1);
    fixture.settle().await;
    let in_mailbox = fixture.submit(Bulk, 1);
    fixture.kill_actor().await;
    drop(blocked);
    let results = join_all([waiting, in_flight, in_mailbox]).await;
    assert!(results.iter().all(Result::is_ok), "{results:?}");
    assert_eq!(fixture.position(), before + 3);
}

#[tokio::test]
async fn a_command_fails_clearly_after_the_second_failure_of_its_actor() {
    let fixture = Fixture::start().await;
    let before = fixture.position();
    let _blocked = fixture.block(Bulk);
    let mut write = fixture.submit(Bulk, 1);
    fixture.kill_actor().await;
    assert!((&mut write).now_or_never().is_none());
    fixture.kill_actor().await;
    assert!(matches!(write.await, Err(RequestError::Unavailable { .. })));
    assert_eq!(fixture.position(), before);
}

#[tokio::test]
async fn a_waiting_command_survives_the_end_of_several_terms() {
    let fixture = Fixture::start().await;
    let before = fixture.position();
    let blocked = fixture.block(Bulk);
    let mailbox = fixture.tenant.mailbox();
    let mut write = fixture.submit(Bulk, 1);
    for _ in 0..3 {
        fixture.settle().await;
        let actor = mailbox.actor().expect("an actor");
        mailbox.fence();
        actor.wait(None).await.expect("no time limit");
        drop(actor);
        mailbox.wait_for_actor(None).await.expect("the next actor");
        let result = (&mut write).now_or_never();
        assert!(result.is_none(), "{result:?}");
    }
    drop(blocked);
    write.await.expect("a write");
    assert_eq!(fixture.position(), before + 1);
}

#[tokio::test]
async fn a_command_of_a_later_version_fails_with_the_remedy() {
    let fixture = Fixture::start().await;
    let tenant = &fixture.tenant;
    let before = fixture.position();
    let mut command = EncodedCommand::new(&Import::default()).expect("a command");
    command.since = u16::MAX;
    let proposal = tenant.node().proposal(tenant.number(), &Context::system(), command);
    let ticket = tenant.node().ticket(&proposal);
    let written = tenant.node().write(tenant.shard(), proposal, ticket).await;
    assert!(written.is_err_and(|error| error.to_string().contains("finish the upgrade")));
    assert_eq!(fixture.position(), before);
}
