//! The budget of an account's changes.

use super::*;
use crate::features::accounts::Update;
use crate::frame::idempotency::{RecordedOutcome, Retention};
use crate::identity::sessions::Revoke;
use crate::identity::users::{Changes, DeleteOwnAccount};

fn limited_account() -> World {
    let mut world = World::new();
    world.account_changes = "3/hour".parse().expect("a rate");
    world.register(1).expect("a user");
    world
}

/// Changes the metadata in a new session.
fn change_in(world: &mut World, number: u8) -> Result<(), Rejection> {
    world.log_in(1, number, 100).expect("a login");
    let metadata = Some(format!(r#"{{"{number}":"{}"}}"#, "x".repeat(16_000)));
    let update = Update { changes: Changes { metadata, ..Changes::default() } };
    world.propose_as(Principal::User { user: user(1), session: session(number) }, update).map(drop)
}

#[test]
fn a_new_session_brings_no_new_budget_and_revocations_need_none() {
    let mut world = limited_account();
    (2..5).for_each(|number| change_in(&mut world, number).expect("within the budget"));
    let Err(Rejection::LimitReached { retry_after, .. }) = change_in(&mut world, 5) else {
        panic!("a fourth change");
    };
    for number in 2..6 {
        world.propose_as(acting(1), Revoke { session: session(number) }).expect("a revocation");
    }
    world.pass(retry_after);
    change_in(&mut world, 6).expect("one change has returned");
    world.propose_as(acting(1), DeleteOwnAccount { verified: Some(1) }).expect("a deletion");
}

#[test]
fn rejected_requests_store_a_limited_number_of_outcomes() {
    let mut world = limited_account();
    for number in 0..10 {
        let key =
            IdempotencyKey { digest: [number; 32], request: [0; 32], retention: Retention::Client };
        world.idempotency_keys = vec![key];
        let revoked = world.propose_as(acting(1), Revoke { session: session(9) });
        assert_eq!(revoked, Err(Rejection::NotFound));
    }
    assert_eq!(world.count::<RecordedOutcome>(), 3);
}

#[test]
fn further_accounts_at_one_ip_address_have_only_the_budget_for_ordinary_use() {
    let mut world = World::new();
    world.account_changes = "60/hour".parse().expect("a rate");
    let mut accepted_changes = |number: u8, address: &str| {
        world.origin.ip_address = Some(address.into());
        world.register(number).expect("a user");
        let is_accepted = |count: &u32| {
            let metadata = Some(format!(r#"{{"count":{count}}}"#));
            let update = Update { changes: Changes { metadata, ..Changes::default() } };
            world.propose_as(acting(number), update).is_ok()
        };
        (0..100).take_while(is_accepted).count()
    };
    for number in 1..=20 {
        assert_eq!(accepted_changes(number, "192.0.2.1"), 60);
    }
    assert_eq!(accepted_changes(21, "192.0.2.1"), 30);
    assert_eq!(accepted_changes(22, "192.0.2.2"), 60);
}
