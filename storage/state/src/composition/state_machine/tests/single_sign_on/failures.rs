//! The last failure of a connection, and the index of failing connections.

use super::*;
use crate::features::upstream::RecordFailure;
use crate::identity::single_sign_on::Failure;

fn fail(world: &mut World, is_fault: bool) {
    let failure =
        Failure { reason: "provider".into(), message: "invalid_client".into(), at: START };
    world.propose(RecordFailure { connection: connection(1), failure, is_fault }).unwrap();
}

fn count_failing(world: &World) -> usize {
    world.view().failing_connections(10).unwrap().len()
}

#[test]
fn an_enabled_connection_is_failing_from_a_fault_until_a_login_succeeds() {
    let mut world = World::with_connections();
    for (is_fault, count) in [(false, 0), (true, 1), (false, 1)] {
        fail(&mut world, is_fault);
        assert_eq!(count_failing(&world), count);
    }
    world.enter(6, employee(2, "bob")).expect("a session");
    assert_eq!(count_failing(&world), 1);
    world.enter(5, employee(1, "alice")).expect("a session");
    assert_eq!(count_failing(&world), 0);

    fail(&mut world, true);
    world.change_connection(ConnectionChanges { is_enabled: Some(false), ..Default::default() });
    assert_eq!(count_failing(&world), 0);
}

#[test]
fn a_login_without_a_free_seat_leaves_its_cause_and_an_event_but_no_account() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    let changes = organizations::Changes { max_members: Some(Some(1)), ..Default::default() };
    world.set_up(1, Update { changes });
    assert_eq!(world.enter(6, employee(1, "bob")).err(), Some(Rejection::MemberLimitReached));

    let stored = world.view().connection(connection(1)).unwrap().unwrap();
    let message = "Expected a free seat (member_limit_reached), received a user at acme1.example";
    assert_eq!(stored.last_failure().unwrap().message, message);
    assert_eq!((world.count_events("user.login_failed"), count_failing(&world)), (1, 0));
    assert!(world.view().user_by_email("bob@acme1.example").unwrap().is_none());
}
