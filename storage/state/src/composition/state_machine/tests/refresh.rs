//! Refresh tokens: rotated at each use, with a constant state per session.

use super::*;
use crate::identity::sessions::{LogOut, Session};
use janua_base::space::SpaceState;

#[test]
fn a_refresh_token_is_used_once_and_a_simultaneous_request_receives_the_same_successor() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let first = world.refresh(FIRST_TOKEN, SECOND_TOKEN).expect("a token");
    assert_eq!(first.salt, [SECOND_TOKEN; 32]);
    world.pass(Duration::from_secs(10));
    let second = world.refresh(FIRST_TOKEN, THIRD_TOKEN).expect("a token");
    assert_eq!(second.salt, [SECOND_TOKEN; 32]);
    assert_eq!(
        world.refresh(THIRD_TOKEN, FOURTH_TOKEN),
        Err(Rejection::InvalidToken),
        "its own successor is unknown"
    );
    assert!(world.refresh(SECOND_TOKEN, FOURTH_TOKEN + 1).is_ok());
}

#[test]
fn a_token_ends_the_session_once_its_successor_was_used() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    assert!(world.refresh(FIRST_TOKEN, SECOND_TOKEN).is_ok());
    assert!(world.refresh(SECOND_TOKEN, THIRD_TOKEN).is_ok());
    assert_eq!(world.refresh(FIRST_TOKEN, UNUSED_TOKEN), Err(Rejection::TokenUsed));
    assert_eq!(world.refresh(THIRD_TOKEN, UNUSED_TOKEN), Err(Rejection::SessionRevoked));
    let events = world.events();
    assert_eq!(events[events.len() - 2..], ["session.reuse_detected", "session.revoked"]);
}

#[test]
fn a_late_retry_replaces_the_unused_successor_which_then_ends_the_session() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    assert!(world.refresh(FIRST_TOKEN, SECOND_TOKEN).is_ok());
    world.pass(Duration::from_millis(10_001));
    // The grace period starts again with the new successor.
    for successor in [THIRD_TOKEN, FOURTH_TOKEN] {
        let salt = world.refresh(FIRST_TOKEN, successor).map(|refreshed| refreshed.salt);
        assert_eq!(salt, Ok([THIRD_TOKEN; 32]));
    }
    assert_eq!(world.refresh(SECOND_TOKEN, UNUSED_TOKEN), Err(Rejection::TokenUsed));
    assert_eq!(world.refresh(THIRD_TOKEN, UNUSED_TOKEN), Err(Rejection::SessionRevoked));
}

#[test]
fn the_first_refresh_token_ends_the_session_however_many_came_after_it() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let numbered = |number: u16| {
        let mut hash = [0xaa; 32];
        hash[..2].copy_from_slice(&number.to_be_bytes());
        SecretHash(hash)
    };
    let mut refresh = world.refresh_command(FIRST_TOKEN, SECOND_TOKEN);
    let mut sizes = Vec::new();
    for number in 0..1500 {
        refresh.successor = numbered(number);
        assert!(world.propose(refresh.clone()).is_ok());
        refresh.presented.hashes.secret = numbered(number);
        sizes.push(world.records.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>());
    }
    assert_eq!(sizes.first(), sizes.last(), "a rotation adds no state");
    assert_eq!(world.refresh(FIRST_TOKEN, UNUSED_TOKEN), Err(Rejection::TokenUsed));
}

#[test]
fn a_forged_refresh_token_ends_nothing_and_reveals_nothing() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    let mut forged = world.refresh_command(FIRST_TOKEN, SECOND_TOKEN);
    forged.presented.hashes.family = token(UNKNOWN_TOKEN);
    let log_out = LogOut { token: Some(forged.presented) };
    assert_eq!(world.propose(forged.clone()), Err(Rejection::InvalidToken));
    assert_eq!(world.propose(log_out), Err(Rejection::InvalidToken));
    assert_eq!(world.count::<Session>(), 1);
    world.propose_as(acting(ALICE), LogOut { token: None }).expect("a logout");
    assert_eq!(world.propose(forged), Err(Rejection::InvalidToken));
}

#[test]
fn the_last_refresh_can_be_repeated_with_its_idempotency_key_at_any_time() {
    let own_key = Some(1);
    let other_key = Some(2);
    for (key, expected) in
        [(own_key, SECOND_TOKEN), (other_key, FOURTH_TOKEN), (None, FOURTH_TOKEN)]
    {
        let mut world = World::new();
        world.register(ALICE).expect("a session");
        let refresh = |world: &mut World, presented, successor, key: Option<u8>| {
            let idempotency_key = key.map(|key| [key; 32]);
            let command = world.refresh_command(presented, successor);
            world.propose(Refresh { idempotency_key, ..command }).map(|refreshed| refreshed.salt)
        };
        assert_eq!(refresh(&mut world, FIRST_TOKEN, SECOND_TOKEN, own_key), Ok([SECOND_TOKEN; 32]));
        assert_eq!(
            refresh(&mut world, SECOND_TOKEN, THIRD_TOKEN, own_key),
            Err(Rejection::IdempotencyConflict)
        );
        world.pass(DAY);
        assert_eq!(refresh(&mut world, FIRST_TOKEN, FOURTH_TOKEN, key), Ok([expected; 32]));
    }
}

#[test]
fn a_full_disk_refuses_a_refresh_and_still_ends_the_session_of_a_reused_token() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    assert!(
        world.refresh(FIRST_TOKEN, SECOND_TOKEN).is_ok()
            && world.refresh(SECOND_TOKEN, THIRD_TOKEN).is_ok()
    );
    world.disk = SpaceState::Full;
    assert_eq!(world.refresh(THIRD_TOKEN, FOURTH_TOKEN), Err(Rejection::InsufficientStorage));
    assert_eq!(world.refresh(FIRST_TOKEN, UNUSED_TOKEN), Err(Rejection::TokenUsed));
    assert!(world.list::<Session>(()).is_empty());
}
