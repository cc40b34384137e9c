//! Device tokens and their counters. The token of a login has the number of its session.

use super::fixtures::*;
use super::*;
use crate::features::mfa::{Proof, VerifySecondFactor};
use crate::features::password_login;
use crate::identity::device_tokens::DeviceTokens;
use crate::identity::sessions::LoginOutcome;
use crate::identity::users::DeleteOwnAccount;
use crate::testing::fixtures::accounts::update_account;

fn world_with_devices(count: u8) -> World {
    let mut world = World::new();
    world.register(1).expect("a session");
    for number in 2..=count {
        world.pass(Duration::from_secs(1));
        started(world.log_in(1, number, 100));
    }
    world
}

fn log_in(world: &mut World, session: u8, device: u8) -> Result<LoginOutcome, Rejection> {
    let mut new = new_login(session, temporary(session));
    new.device_token.presented = Some(token(device));
    world.propose(password_login::LogIn { user: user(1), verified: 1, rehashed: None, new })
}

/// Sends wrong passwords with a token until they are locked, and returns their number.
fn exhaust(world: &mut World, device: u8) -> usize {
    let device_token = Some(token(device));
    let failed =
        RecordFailedLogin { name: email(1), user: Some(user(1)), device_token, policy: POLICY };
    (0..100)
        .take_while(|_| world.propose(failed.clone()) == Err(Rejection::InvalidCredentials))
        .count()
}

fn is_valid(world: &World, device: u8) -> bool {
    let counter = world.view().login_counter("", Some(user(1)), Some(token(device)));
    !counter.expect("no fault").is_empty()
}

fn is_locked<T>(result: Result<T, Rejection>) -> bool {
    matches!(result, Err(Rejection::AccountLocked { .. }))
}

#[test]
fn each_device_has_its_own_counter() {
    let mut world = world_with_devices(2);
    world.register(9).expect("a session");
    assert_eq!((exhaust(&mut world, 9), exhaust(&mut world, 2)), (5, 5));
    started(log_in(&mut world, 3, 1));
    assert!(is_locked(log_in(&mut world, 4, 2)));
    assert!(is_locked(world.log_in(1, 4, 100)), "the token of another user counts for the address");
    assert_eq!((exhaust(&mut world, 3), exhaust(&mut world, 1)), (5, 0));
}

#[test]
fn more_tokens_bring_no_more_guesses() {
    let mut world = world_with_devices(20);
    assert_eq!((1..=20).map(|device| exhaust(&mut world, device)).sum::<usize>(), 20);
    world.keep_in_browser(1);
    assert!(!world.open_application(1, new_session(30)).has_device_token);
}

#[test]
fn only_a_new_device_displaces_the_oldest_of_twenty() {
    let mut world = world_with_devices(21);
    started(log_in(&mut world, 22, 21));
    started(log_in(&mut world, 23, 22));
    assert_eq!(
        [1, 2, 21, 22, 23].map(|device| is_valid(&world, device)),
        [false, true, false, true, true]
    );
}

#[test]
fn wrong_codes_of_a_stranger_do_not_lock_a_known_device() {
    let mut world = world_with_devices(1);
    world.must_all([enroll(), enable(100)]);
    let mut answer = |number, device, time_step| {
        assert!(requires_mfa(&log_in(&mut world, number, device)));
        let temp_token = temporary(number);
        let new = new_session(number);
        let proof = Proof::Totp { generation: 1, time_step };
        world.propose(VerifySecondFactor { temp_token, user: user(1), proof, policy: POLICY, new })
    };
    answer(2, 0, Some(101)).expect("a session");
    for number in 3..8 {
        assert_eq!(answer(number, 0, None), Err(Rejection::InvalidMfaCode));
    }
    assert!(is_locked(answer(8, 7, Some(102))), "a password alone yields no token");
    answer(9, 2, Some(102)).expect("a session");
}

#[test]
fn a_recovery_or_a_change_of_factors_ends_all_device_tokens() {
    for (name, changes) in [
        ("a reset", vec![confirm(acting(1)), reset()]),
        (
            "a password by a server",
            vec![update_account(|update| update.password = Some("new".into()))],
        ),
        ("an app", vec![enroll(), enable(100)]),
        ("a passkey", vec![register_passkey()]),
        ("an erasure", vec![request(acting(1), &DeleteOwnAccount { verified: Some(1) })]),
    ] {
        let mut world = World::unverified();
        assert!(is_valid(&world, 1), "{name}");
        world.must_all(changes);
        assert_eq!(world.count::<DeviceTokens>(), 0, "{name}");
    }
    let mut world = World::unverified();
    world.log_in_by_mail(1);
    assert!(!is_valid(&world, 1), "the first proof of the address");
}

#[test]
fn a_change_of_the_password_spares_only_the_token_of_its_device() {
    let mut world = world_with_devices(2);
    world.must(set_password(true));
    assert!(is_valid(&world, 1) && !is_valid(&world, 2));
}
