//! Commands of a shard whose time was wrong.

use super::*;
use crate::cluster::{ContinueSignOut, PendingSignOut, SetTime, ShardTime};
use crate::frame::idempotency::Retention;

impl World {
    /// One proposal under a clock that is ahead.
    fn advance(&mut self, by: Duration) {
        let now = self.now;
        self.pass(by);
        assert_eq!(self.propose(RemoveExpired { entries: Vec::new() }), Ok(Vec::new()));
        self.now = now;
    }

    fn time(&self) -> Timestamp {
        ShardTime::load(&self.records).expect("no fault").now
    }

    fn set_time(&mut self) {
        assert_eq!(self.propose_for(TenantNumber::CLUSTER, SetTime), Ok(()));
    }

    fn lock_account(&mut self) {
        for _ in 0..POLICY.attempts {
            assert_eq!(self.guess_wrong(1), Err(Rejection::InvalidCredentials));
        }
        assert!(matches!(self.guess_wrong(1), Err(Rejection::AccountLocked { .. })));
    }
}

#[test]
fn the_time_of_a_shard_never_decreases() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.now = Timestamp::from_unix_ms(START.unix_ms() - 1000);
    assert_eq!(world.register(2).expect("a session").profile.created, START);
}

#[test]
fn a_repeated_request_changes_nothing_whatever_the_clocks_say() {
    for jump in [Duration::from_secs(50 * 60), 24 * DAY] {
        let mut world = World::new();
        world.advance(jump);
        let digest = [1; 32];
        let request = [2; 32];
        world.idempotency_keys =
            vec![IdempotencyKey { digest, request, retention: Retention::Node }];
        let first = world.register(1).expect("a session");
        for _ in 0..3 {
            assert_eq!(world.register(1).as_ref(), Ok(&first));
            world.pass(jump);
        }
        assert_eq!(world.count_events("user.created"), 1);
    }
}

#[test]
fn a_lock_ends_although_the_time_of_the_shard_is_days_ahead() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.advance(24 * DAY);
    world.lock_account();
    world.pass(POLICY.duration * 2);
    assert_eq!(world.guess_wrong(1), Err(Rejection::InvalidCredentials));
}

#[test]
fn the_operator_sets_the_time_back() {
    let mut world = World::new();
    world.advance(24 * DAY);
    assert_eq!(world.time(), START.after(24 * DAY));
    world.set_time();
    assert_eq!(world.time(), START);
    assert_eq!(world.register(1).expect("a session").profile.created, START);
}

#[test]
fn attempts_that_failed_under_a_wrong_time_lock_no_account_afterwards() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.advance(24 * DAY);
    world.lock_account();
    world.set_time();
    world.lock_account();
}

#[test]
fn a_refresh_token_that_was_used_under_a_wrong_time_has_no_grace_period_afterwards() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.pass(DAY);
    assert!(world.refresh(1, 2).is_ok());
    world.now = START;
    world.set_time();
    assert_eq!(world.refresh(1, 3).map(|refreshed| refreshed.salt), Ok([3; 32]));
}

#[test]
fn only_a_large_correction_of_the_time_signs_the_tenants_out() {
    for (error, sign_outs) in [(Duration::from_secs(59 * 60), 0), (24 * DAY, 1)] {
        let mut world = World::new();
        world.must(request(Principal::System, &super::remaining_commands::create_tenant()));
        world.advance(error);
        world.register(1).expect("a session");
        world.set_time();
        while let Some(PendingSignOut(tenant)) =
            PendingSignOut::load(&world.records).expect("no fault")
        {
            let step = ContinueSignOut { tenant, key: Some(super::remaining_commands::key(2)) };
            assert_eq!(world.propose_for(TenantNumber::CLUSTER, step), Ok(true));
        }
        assert_eq!(world.count_events("tenant.signed_out"), sign_outs);
        assert_eq!(world.refresh(1, 2).is_ok(), sign_outs == 0);
    }
}
