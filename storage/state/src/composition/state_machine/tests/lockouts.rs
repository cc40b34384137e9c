//! Failed attempts, and the locks that follow.

use super::*;
use crate::features::password_login::RecordRefusedLogin;
use crate::frame::idempotency::Retention;
use crate::identity::passwords::{BeginAttempt, EndAttempt, Lockout, RecordFailedReauthentication};
use crate::identity::users::DeleteOwnAccount;

const FAILED: Result<(), Rejection> = Err(Rejection::InvalidCredentials);

#[test]
fn five_wrong_passwords_lock_an_address_and_the_sixth_is_not_verified() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    for _ in 0..5 {
        assert_eq!(world.guess_wrong(ALICE), FAILED);
    }
    let retry_after = POLICY.duration;
    assert_eq!(world.guess_wrong(ALICE), Err(Rejection::AccountLocked { retry_after }));
    assert_eq!(
        world.log_in(ALICE, SECOND_SESSION, SESSION_LIMIT),
        Err(Rejection::AccountLocked { retry_after })
    );
    assert_eq!(world.count_events("user.account_locked"), 1);
    world.pass(POLICY.duration);
    started(world.log_in(ALICE, SECOND_SESSION, SESSION_LIMIT));
}

#[test]
fn failed_attempts_are_forgotten_after_the_window_or_a_login() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    for _ in 0..2 {
        for _ in 0..4 {
            assert_eq!(world.guess_wrong(ALICE), FAILED);
        }
        world.pass(POLICY.window);
    }
    for session in 10..12 {
        for _ in 0..4 {
            assert_eq!(world.guess_wrong(ALICE), FAILED);
        }
        started(world.log_in(ALICE, session, SESSION_LIMIT));
    }
}

#[test]
fn failed_attempts_are_counted_in_every_window() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let minute = Duration::from_secs(60);
    assert_eq!(world.guess_wrong(ALICE), FAILED);
    world.pass(POLICY.window - minute);
    for _ in 0..3 {
        assert_eq!(world.guess_wrong(ALICE), FAILED);
    }
    world.pass(2 * minute);
    for _ in 0..2 {
        assert_eq!(world.guess_wrong(ALICE), FAILED);
    }
    assert!(matches!(world.guess_wrong(ALICE), Err(Rejection::AccountLocked { .. })));
}

#[test]
fn a_failed_attempt_that_a_node_repeats_is_counted_once() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let guess = |world: &mut World, number: u8| {
        let digest = [number; 32];
        let request = [0; 32];
        world.idempotency_keys =
            vec![IdempotencyKey { digest, request, retention: Retention::Node }];
        world.propose(RecordFailedLogin {
            name: email(ALICE),
            user: Some(user(ALICE)),
            device_token: None,
            policy: POLICY,
        })
    };
    for number in 1..=5 {
        // The last of them is the one that locks the address.
        for _ in 0..4 {
            assert_eq!(guess(&mut world, number), FAILED);
        }
    }
    assert_eq!(world.count_events("user.login_failed"), 5);
    assert!(matches!(guess(&mut world, 6), Err(Rejection::AccountLocked { .. })));
}

#[test]
fn failed_attempts_in_sessions_and_at_logins_are_counted_separately() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    for _ in 0..5 {
        assert_eq!(world.guess_wrong(ALICE), FAILED);
    }
    let failed = RecordFailedReauthentication { policy: POLICY };
    for _ in 0..5 {
        assert_eq!(world.propose_as(acting(ALICE), failed.clone()), FAILED);
    }
    let locked = world.propose_as(acting(ALICE), failed);
    assert!(matches!(locked, Err(Rejection::AccountLocked { .. })));
    let delete =
        world.propose_as(acting(ALICE), DeleteOwnAccount { verified: Some(FIRST_PASSWORD) });
    assert!(matches!(delete, Err(Rejection::AccountLocked { .. })));
}

#[test]
fn a_stranger_who_locks_an_address_does_not_lock_the_sessions_of_its_user() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    for _ in 0..5 {
        assert_eq!(world.guess_wrong(ALICE), FAILED);
    }
    assert_eq!(
        world.propose_as(acting(ALICE), DeleteOwnAccount { verified: Some(FIRST_PASSWORD) }),
        Ok(())
    );
}

#[test]
fn a_login_with_disabled_passwords_is_recorded_and_locks_nothing() {
    let mut world = World::new();
    let login =
        RecordRefusedLogin { name: email(ALICE), rejection: Rejection::LoginMethodDisabled };
    assert_eq!(world.propose(login), Err(Rejection::LoginMethodDisabled));
    assert!(world.has_event("user.login_failed"));
    assert!(world.view().lockout(&email(ALICE)).expect("no fault").is_none());
}

#[test]
fn an_attempt_at_another_server_counts_from_its_beginning_unless_its_password_was_not_wrong() {
    let mut world = World::new();
    let begin = || BeginAttempt { counter: "@entry".into(), policy: POLICY };
    for (rejection, count) in
        [(None, 0), (Some(Rejection::InvalidCredentials), 1), (Some(Rejection::PasswordExpired), 1)]
    {
        let attempt = world.propose(begin()).expect("an attempt");
        let end =
            EndAttempt { attempt, user: None, name: "ada".into(), rejection: rejection.clone() };
        assert_eq!(world.propose(end).err(), rejection);
        assert_eq!(world.get::<Lockout>("@entry").map_or(0, |one| one.failures.len()), count);
    }
    for _ in 1..POLICY.attempts {
        world.propose(begin()).expect("an attempt that never ends");
    }
    assert!(matches!(world.propose(begin()), Err(Rejection::AccountLocked { .. })));
}

#[test]
fn late_rejections_lock_a_counter_although_another_attempt_is_always_open() {
    let mut world = World::new();
    let begin = || BeginAttempt { counter: "@entry".into(), policy: POLICY };
    let end =
        |attempt, rejection| EndAttempt { attempt, user: None, name: "ada".into(), rejection };
    let wrong = || Some(Rejection::InvalidCredentials);
    for _ in 1..POLICY.attempts {
        world.propose(begin()).expect("an attempt that stays counted");
    }
    let late = world.propose(begin()).expect("the last attempt");
    world.propose(end(late.clone(), None)).expect("its timeout");
    world.pass(Duration::from_secs(3));
    let open = world.propose(begin()).expect("another attempt");
    world.pass(Duration::from_secs(1));
    assert_eq!(world.propose(end(late, wrong())).err(), wrong());
    world.propose(end(open, None)).expect("its timeout");
    assert!(matches!(world.propose(begin()), Err(Rejection::AccountLocked { .. })));
}
