//! Refresh tokens: single-use, with a constant state per session.

use super::*;
use crate::identity::sessions::{LogOut, Session};
use janua_base::space::SpaceState;

#[test]
fn a_refresh_token_is_used_once_and_a_simultaneous_request_receives_the_same_successor() {
    let mut world = World::new();
    world.register(1).expect("a session");
    let first = world.refresh(1, 2).expect("a token");
    assert_eq!(first.salt, [2; 32]);
    world.pass(Duration::from_secs(10));
    let second = world.refresh(1, 3).expect("a token");
    assert_eq!(second.salt, [2; 32]);
    assert_eq!(world.refresh(3, 4), Err(Rejection::InvalidToken), "its own successor is unknown");
    assert!(world.refresh(2, 5).is_ok());
}

#[test]
fn a_used_refresh_token_ends_the_session() {
    for late in [Duration::from_millis(10_001), Duration::ZERO] {
        let mut world = World::new();
        world.register(1).expect("a session");
        assert!(world.refresh(1, 2).is_ok());
        if late.is_zero() {
            assert!(world.refresh(2, 3).is_ok());
        }
        world.pass(late);
        assert_eq!(world.refresh(1, 9), Err(Rejection::TokenUsed));
        let current = if late.is_zero() { 3 } else { 2 };
        assert_eq!(world.refresh(current, 9), Err(Rejection::SessionRevoked));
        let events = world.events();
        assert_eq!(events[events.len() - 2..], ["session.reuse_detected", "session.revoked"]);
    }
}

#[test]
fn the_first_refresh_token_ends_the_session_however_many_came_after_it() {
    let mut world = World::new();
    world.register(1).expect("a session");
    let numbered = |number: u16| {
        let mut hash = [0xaa; 32];
        hash[..2].copy_from_slice(&number.to_be_bytes());
        SecretHash(hash)
    };
    let mut refresh = world.refresh_command(1, 2);
    let mut sizes = Vec::new();
    for number in 0..1500 {
        refresh.successor = numbered(number);
        assert!(world.propose(refresh.clone()).is_ok());
        refresh.presented.hashes.secret = numbered(number);
        sizes.push(world.records.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>());
    }
    assert_eq!(sizes.first(), sizes.last(), "a rotation adds no state");
    assert_eq!(world.refresh(1, 9), Err(Rejection::TokenUsed));
}

#[test]
fn a_forged_refresh_token_ends_nothing_and_reveals_nothing() {
    let mut world = World::new();
    world.register(1).expect("a session");
    let mut forged = world.refresh_command(1, 2);
    forged.presented.hashes.family = token(7);
    let log_out = LogOut { token: Some(forged.presented) };
    assert_eq!(world.propose(forged.clone()), Err(Rejection::InvalidToken));
    assert_eq!(world.propose(log_out), Err(Rejection::InvalidToken));
    assert_eq!(world.count::<Session>(), 1);
    world.propose_as(acting(1), LogOut { token: None }).expect("a logout");
    assert_eq!(world.propose(forged), Err(Rejection::InvalidToken));
}

#[test]
fn the_last_refresh_can_be_repeated_with_its_idempotency_key_at_any_time() {
    for (key, expected) in [(Some(1), Ok([2; 32])), (Some(2), Err(())), (None, Err(()))] {
        let mut world = World::new();
        world.register(1).expect("a session");
        let refresh = |world: &mut World, presented, successor, key: Option<u8>| {
            let idempotency_key = key.map(|key| [key; 32]);
            let command = world.refresh_command(presented, successor);
            world.propose(Refresh { idempotency_key, ..command }).map(|refreshed| refreshed.salt)
        };
        assert_eq!(refresh(&mut world, 1, 2, Some(1)), Ok([2; 32]));
        assert_eq!(refresh(&mut world, 2, 3, Some(1)), Err(Rejection::IdempotencyConflict));
        world.pass(DAY);
        assert_eq!(refresh(&mut world, 1, 4, key), expected.map_err(|()| Rejection::TokenUsed));
    }
}

#[test]
fn a_full_disk_refuses_a_refresh_and_still_ends_the_session_of_a_reused_token() {
    let mut world = World::new();
    world.register(1).expect("a session");
    assert!(world.refresh(1, 2).is_ok() && world.refresh(2, 3).is_ok());
    world.disk = SpaceState::Full;
    assert_eq!(world.refresh(3, 4), Err(Rejection::InsufficientStorage));
    assert_eq!(world.refresh(1, 9), Err(Rejection::TokenUsed));
    assert!(world.list::<Session>(()).is_empty());
}
