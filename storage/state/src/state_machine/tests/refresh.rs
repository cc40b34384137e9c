//! Refresh tokens: single-use, and recorded until their session ends.

use super::*;
use crate::capability::sessions::RefreshToken;

#[test]
fn a_refresh_token_is_used_once_and_a_simultaneous_request_receives_the_same_successor() {
    let mut world = World::new();
    world.register(1).expect("a session");
    let first = world.refresh(1, 2).expect("a token");
    assert_eq!(first.earlier_successor, None);
    world.pass(Duration::from_secs(10));
    let second = world.refresh(1, 3).expect("a token");
    assert_eq!(second.earlier_successor, Some(encrypted(&[2])));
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
    let mut current = token(1);
    for number in 0..1500 {
        assert!(world.rotate(current, numbered(number)).is_ok());
        current = numbered(number);
    }
    assert_eq!(world.refresh(1, 9), Err(Rejection::TokenUsed));
    world.pass(Duration::from_millis(WEEK_MS));
    for removed in [0, 0, 0, 1] {
        assert_eq!(world.remove_expired(), removed, "a limited number at once");
    }
    assert_eq!(world.count::<RefreshToken>(), 0);
}
