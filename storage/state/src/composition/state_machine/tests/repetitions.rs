//! Requests that are sent again: they receive the recorded outcome and change nothing.

use super::*;
use crate::features::accounts::Update;
use crate::frame::attempt::{Attempt, ClaimRequest, LatestAttempt};
use crate::frame::idempotency::{OutcomeOfUser, RecordedOutcome, Retention};
use crate::identity::users::{Changes, DeleteOwnAccount, Erasure, FormerAddress};

/// The key of a client.
fn key(digest: u8) -> IdempotencyKey {
    IdempotencyKey { digest: [digest; 32], request: [1; 32], retention: Retention::Client }
}

impl World {
    fn with_key(&mut self, idempotency_key: IdempotencyKey, request: Request) -> Outcome {
        self.idempotency_keys = vec![idempotency_key];
        let outcome = self.outcome(TENANT, request);
        self.idempotency_keys.clear();
        outcome
    }

    /// True if a record contains this text, apart from the audit log and the erasures.
    fn contains(&self, text: &str) -> bool {
        let excluded =
            [record::range::<Event>(TENANT, ()), record::range::<FormerAddress>(TENANT, ())];
        let mut records = self.records.iter();
        records.any(|(key, value)| {
            !excluded.iter().any(|range| key.starts_with(range))
                && value.windows(text.len()).any(|part| part == text.as_bytes())
        })
    }
}

fn register(number: u8) -> Request {
    let registration = registration(number, Some(new_session(number)));
    request(Principal::Anonymous, &Register(registration))
}

fn delete(number: u8) -> Request {
    request(acting(number), &DeleteOwnAccount { verified: Some(1) })
}

const NOT_FOUND: Outcome = Outcome { result: Err(Rejection::NotFound), secrets: None };

#[test]
fn a_repeated_request_receives_the_same_outcome_and_changes_nothing() {
    let mut world = World::new();
    let first = world.with_key(key(1), register(1));
    assert_eq!(first.secrets, None);
    let before = world.records.clone();
    let again = world.with_key(key(1), register(1));
    assert_eq!((&again.result, again.secrets.is_some()), (&first.result, true));
    assert_eq!(world.records, before);
    let other = IdempotencyKey { request: [3; 32], ..key(1) };
    let conflict = world.with_key(other, register(1));
    assert_eq!(conflict.result, Err(Rejection::IdempotencyConflict));
}

#[test]
fn a_client_that_repeats_a_failed_attempt_makes_another_one() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.idempotency_keys = vec![key(4)];
    for _ in 0..2 {
        assert_eq!(world.guess_wrong(1), Err(Rejection::InvalidCredentials));
    }
    assert_eq!(world.count_events("user.login_failed"), 2);
}

#[test]
fn an_outcome_is_recorded_for_a_day() {
    let mut world = World::new();
    assert!(world.with_key(key(1), register(1)).result.is_ok());
    world.pass(DAY);
    assert!(world.with_key(key(1), register(1)).result.is_ok(), "as long as the record exists");
    assert!(world.sweep() > 0);
    let later = world.with_key(key(1), register(1));
    assert_eq!(later.result, Err(Rejection::EmailAlreadyExists));
}

#[test]
fn the_end_of_an_account_erases_recorded_outcomes_about_it() {
    let mut world = World::new();
    for number in [1, 2] {
        assert!(world.with_key(key(number), register(number)).result.is_ok());
    }
    assert_eq!(world.send(delete(1)), Ok(()));
    assert_eq!(world.with_key(key(1), register(1)), NOT_FOUND, "and it creates no other account");
    assert!(!world.contains(&email(1)));
    assert_eq!(world.view().user_by_email(&email(1)).expect("no fault"), None);
    let other = world.with_key(key(2), register(2));
    assert!(other.result.is_ok() && other.secrets.is_some());
    world.pass(DAY);
    world.sweep();
    assert_eq!((world.count::<RecordedOutcome>(), world.count::<OutcomeOfUser>()), (0, 0));
}

#[test]
fn it_erases_the_outcome_of_a_hidden_registration_as_well() {
    let mut world = World::new();
    world.register(1).expect("a session");
    let mut hidden = registration(9, None);
    hidden.user.email = Some(email(1));
    let hidden = request(Principal::Anonymous, &Register(hidden));
    assert!(world.with_key(key(9), hidden.clone()).result.is_ok());
    assert_eq!(world.send(delete(1)), Ok(()));
    assert_eq!(world.with_key(key(9), hidden), NOT_FOUND);
    assert!(!world.contains(&email(1)));
}

#[test]
fn many_recorded_outcomes_are_erased_in_steps() {
    let mut world = World::new();
    world.register(1).expect("a session");
    let update = request(acting(1), &Update { changes: Changes::default() });
    for number in 0..250_u8 {
        assert!(world.with_key(key(number), update.clone()).result.is_ok());
    }
    assert_eq!(world.send(delete(1)), Ok(()));
    let mut steps = 0;
    while world.count_jobs::<Erasure>() > 0 {
        world.sweep();
        steps += 1;
    }
    assert_eq!(steps, 2, "a hundred in each step, the first hundred with the account");
    assert!(!world.contains(&email(1)));
    assert_eq!((world.count::<RecordedOutcome>(), world.count::<OutcomeOfUser>()), (250, 0));
}

#[test]
fn the_outcome_of_another_request_with_the_same_key_remains() {
    let mut world = World::new();
    assert!(world.with_key(key(1), register(1)).result.is_ok());
    world.pass(DAY);
    world.sweep();
    let second = world.with_key(key(1), register(2));
    assert_eq!(world.send(delete(1)), Ok(()));
    assert_eq!(world.with_key(key(1), register(2)).result, second.result);
}

impl World {
    /// Applies a command as part of an attempt of one request.
    fn in_attempt(&mut self, number: u8, request: Request) -> Outcome {
        self.attempt = Some(attempt(number));
        let outcome = self.outcome(TENANT, request);
        self.attempt = None;
        outcome
    }

    fn claim(&mut self, number: u8) -> Result<bool, Rejection> {
        self.propose_for(TENANT, ClaimRequest(attempt(number)))
    }
}

fn attempt(number: u8) -> Attempt {
    Attempt { request: [7; 32], number }
}

#[test]
fn a_claim_refuses_the_late_commands_of_earlier_attempts() {
    let mut world = World::with_tenant();
    assert_eq!(world.claim(1), Ok(false));
    assert_eq!(world.in_attempt(0, register(9)).result, Err(Rejection::RequestRestarted));
    assert!(world.in_attempt(1, register(9)).result.is_ok());
    assert_eq!(world.claim(2), Ok(true));
    assert_eq!(world.claim(1), Err(Rejection::RequestRestarted));
}

#[test]
fn a_claim_finds_a_write_with_or_without_a_recorded_outcome() {
    let operation = IdempotencyKey { retention: Retention::Node, ..key(7) };
    for (keys, records) in [(vec![operation], 0), (Vec::new(), 1)] {
        let mut world = World::with_tenant();
        world.idempotency_keys = keys;
        assert!(world.in_attempt(0, register(9)).result.is_ok());
        world.idempotency_keys.clear();
        assert_eq!(world.count::<LatestAttempt>(), records);
        assert_eq!(world.claim(1), Ok(true));
    }
}

#[test]
fn a_rejected_command_lets_its_request_start_again() {
    let mut world = World::with_tenant();
    assert!(world.in_attempt(0, delete(9)).result.is_err());
    assert_eq!(world.claim(1), Ok(false));
}
