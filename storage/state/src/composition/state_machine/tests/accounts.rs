//! Accounts and their sessions.

use super::*;
use crate::features::accounts::Update;
use crate::identity::sessions::{EndedSession, LogOut, Session};
use crate::identity::users::{Changes, DeleteOwnAccount};

#[test]
fn an_address_is_registered_once() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let before = world.records.clone();
    assert_eq!(world.register(ALICE), Err(Rejection::EmailAlreadyExists));
    assert_eq!(world.records, before, "a rejected command changes nothing");
    assert_eq!(world.events(), ["user.created", "session.created"]);
}

#[test]
fn a_session_that_has_ended_is_distinguished_from_an_unknown_one() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let log_out = LogOut { token: Some(world.presented(FIRST_TOKEN)) };
    assert_eq!(world.propose(log_out.clone()), Ok(()));
    assert_eq!(world.propose(log_out), Err(Rejection::SessionRevoked));
    assert_eq!(world.refresh(FIRST_TOKEN, SECOND_TOKEN), Err(Rejection::SessionRevoked));
    assert_eq!(world.refresh(UNKNOWN_TOKEN, UNKNOWN_TOKEN + 1), Err(Rejection::InvalidToken));
}

#[test]
fn the_oldest_session_ends_where_there_are_too_many() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let max_sessions = 3;
    for session in 2..5 {
        started(world.log_in(ALICE, session, max_sessions));
    }
    let live: Vec<_> = world.list::<Session>(user(ALICE));
    let live: Vec<_> = live.iter().map(|session| session.token.secret).collect();
    assert_eq!(live, [token(2), token(3), token(4)]);
    assert_eq!(world.refresh(FIRST_TOKEN, UNUSED_TOKEN), Err(Rejection::SessionRevoked));
}

#[test]
fn a_device_keeps_its_id() {
    let mut world = World::new();
    let first = world.register(ALICE).expect("a session").device;
    assert_eq!(started(world.log_in(ALICE, SECOND_SESSION, SESSION_LIMIT)).device, first);
}

#[test]
fn an_update_without_a_change_records_no_event() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let changes = Changes { phone_number: Some(Some("+4912345".into())), ..Changes::default() };
    let update = Update { changes };
    assert!(world.propose_as(acting(ALICE), update.clone()).is_ok());
    let events = world.events().len();
    assert!(world.propose_as(acting(ALICE), update).is_ok());
    assert_eq!(world.events().len(), events);
}

#[test]
fn a_deleted_account_ends_its_sessions_and_frees_its_address() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let delete = |verified| DeleteOwnAccount { verified: Some(verified) };
    assert_eq!(
        world.propose_as(acting(ALICE), delete(FIRST_PASSWORD + 1)),
        Err(Rejection::InvalidCredentials)
    );
    assert_eq!(world.propose_as(acting(ALICE), delete(FIRST_PASSWORD)), Ok(()));
    assert_eq!(world.refresh(FIRST_TOKEN, SECOND_TOKEN), Err(Rejection::SessionRevoked));
    assert_eq!(world.view().user_by_email(&email(ALICE)).expect("no fault"), None);
    assert!(world.has_event("user.deleted"));
}

#[test]
fn expired_records_are_removed_and_no_others() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    world.register(BOB).expect("a session");
    // `SECOND_TOKEN` has the number of Bob's first token.
    let successor = 5;
    assert!(world.refresh(FIRST_TOKEN, successor).is_ok());
    assert_eq!(world.guess_wrong(CAROL), Err(Rejection::InvalidCredentials));
    let all = world.records.keys().cloned().map(|key| (world.now, key)).collect();
    let removed = world.propose_for(TenantNumber::CLUSTER, RemoveExpired { entries: all });
    assert!(!removed.expect("a reply").contains(&true), "the time of the shard decides");
    world.pass(Duration::from_millis(WEEK_MS));
    assert_eq!(world.sweep(), 3, "two sessions and a failed attempt");
    assert_eq!(world.refresh(successor, successor + 1), Err(Rejection::SessionExpired));
    assert_eq!(world.sweep(), 0);
    world.pass(Duration::from_secs(3600));
    assert_eq!(world.sweep(), 2, "the records of both ends");
    assert_eq!(world.refresh(successor, successor + 1), Err(Rejection::InvalidToken));
    assert_eq!(world.count::<EndedSession>() + world.count::<Session>(), 0);
    assert_eq!(world.count_under(&record::range::<expiry::Entry>(TenantNumber::CLUSTER, ())), 0);
}

#[test]
fn an_expiry_that_moves_to_a_later_time_is_found_again() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    world.pass(DAY);
    let sliding = Refresh {
        sliding_ttl_ms: Some(WEEK_MS),
        ..world.refresh_command(FIRST_TOKEN, SECOND_TOKEN)
    };
    assert!(world.propose(sliding).is_ok());
    world.pass(Duration::from_millis(WEEK_MS) - DAY);
    assert_eq!(world.sweep(), 0);
    assert_eq!(world.count::<Session>(), 1);
    world.pass(DAY);
    assert_eq!(world.sweep(), 1);
    assert_eq!(world.count::<Session>(), 0);
}
