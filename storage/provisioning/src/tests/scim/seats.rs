//! Seats of the members whom a directory deactivates.

use janua_state::features::accounts::Reactivate;
use janua_state::testing::fixtures::organizations::invite;
use janua_state::testing::fixtures::roles::MEMBER;

use super::*;

const FULL: Option<Rejection> = Some(Rejection::MemberLimitReached);

fn seats(world: &World) -> u32 {
    world.view().seats_used(organization(1)).expect("no fault")
}

/// An organization with two seats: those of its owner and of user 2, who is a managed member or a guest.
fn full_organization(is_managed: bool) -> World {
    let mut world = new_world();
    world.found(1);
    world.set_domain(is_managed);
    world.set_up(1, IssueToken { token: TOKEN, grace_ms: 0 });
    let changes = organizations::Changes { max_members: Some(Some(2)), ..Default::default() };
    world.set_up(1, organizations::Update { changes });
    assert_eq!(hire(&mut world, 2, true), None);
    world
}

fn hire(world: &mut World, number: u8, is_active: bool) -> Option<Rejection> {
    let changes = vec![creation(number, UserData { is_active: Some(is_active), ..data(number) })];
    world.propose_in(Principal::Operator, 1, Write { changes }).err()
}

#[test]
fn a_leaver_frees_a_seat_and_needs_one_to_return() {
    for is_managed in [true, false] {
        let mut world = full_organization(is_managed);
        assert_eq!(hire(&mut world, 3, true), FULL);
        world.set_active(2, false);
        assert_eq!(seats(&world), 1);
        assert_eq!(hire(&mut world, 3, true), None);

        let data = UserData { is_active: Some(true), ..data(2) };
        let update = Change::UpdateUser { id: user(2), expected: 2, data };
        assert_eq!(world.provision(vec![update]).err(), FULL);
        assert_eq!(world.propose_as(Principal::Operator, Reactivate { user: user(2) }).err(), FULL);
        assert_eq!(seats(&world), 2);

        world.set_active(3, false);
        world.set_active(2, true);
        assert_eq!(seats(&world), 2);
        world.remove_account(user(3));
        assert_eq!((seats(&world), world.member_counts().total), (2, 2));
    }
}

#[test]
fn an_inactive_newcomer_needs_no_seat_and_an_invitation_does() {
    let mut world = full_organization(true);
    assert_eq!((hire(&mut world, 3, false), seats(&world)), (None, 2));
    assert_eq!(world.act(acting(1), invite(9, MEMBER, 50)).err(), FULL);
    world.set_active(2, false);
    world.act(acting(1), invite(9, MEMBER, 50)).expect("an invitation");
}
