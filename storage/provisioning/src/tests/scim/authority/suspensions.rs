//! A suspension belongs to its author.

use janua_state::features::accounts::Reactivate;

use super::*;

#[test]
fn a_directory_lifts_only_its_own_suspension() {
    let suspend = Manage { user: user(2), action: Action::Suspend };
    for is_directory_first in [true, false] {
        let mut world = World::with_directory();
        world.provision_user(2);
        if is_directory_first {
            world.set_active(2, false);
        }
        world.propose(suspend).expect("a suspension");
        world.set_active(2, false);
        world.set_active(2, true);
        assert!(world.is_suspended(2));
        world.set_active(2, false);
        world.propose(Reactivate { user: user(2) }).expect("a user");
        assert!(!world.is_suspended(2), "a server lifts all");
    }
}

#[test]
fn a_key_lifts_the_suspension_that_a_token_of_the_same_directory_has_set() {
    let mut world = World::with_guest();
    world.set_active(2, false);
    let key = world.secret_key(&["scim:write"]);
    assert_eq!(world.update_as(key, 2, activity(2, true)), Ok(()));
    assert!(!world.membership(2).expect("a member").is_suspended);
}

#[test]
fn the_removal_of_a_member_lifts_no_suspension() {
    let mut world = World::with_directory();
    world.provision_user(2);
    world.set_active(2, false);
    world.propose_in(acting(1), 1, RemoveMember { user: user(2) }).expect("a removal");
    assert!(world.is_suspended(2));
    world.provision_user(2);
    assert!(!world.is_suspended(2), "the directory brings the user back");
}

#[test]
fn a_guest_who_leaves_and_joins_again_is_still_suspended() {
    let mut world = World::with_guest();
    world.set_active(2, false);
    let leave = Leave { organization: organization(1) };
    world.propose_as(acting(2), leave.clone()).expect("a departure");
    let profile = world.user(2).profile;
    world.change(|context| {
        context.principal = acting(2);
        Member::new(organization(1), user(2), MEMBER, START).add(context, &profile)
    });
    assert!(world.membership(2).expect("a member").is_suspended);
    world.propose_as(acting(2), leave).expect("a departure");
    world.add_to(1, 2, MEMBER);
    assert!(!world.membership(2).expect("a member").is_suspended, "a server has added the user");
    world.set_active(2, false);
    world.propose(Reactivate { user: user(2) }).expect("a user");
    assert!(!world.membership(2).expect("a member").is_suspended, "a server has reactivated");
}
