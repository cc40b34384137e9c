//! The events of suspended members, and of users who join and leave groups.

use janua_state::features::accounts::{Action, Manage, Reactivate};
use serde_json::{Value, json};

use super::*;

trait EventsSteps {
    /// The start (true) and the end of each suspension of user 2.
    fn suspensions(&self) -> Vec<bool>;
    fn admit(&mut self);
}

impl EventsSteps for World {
    fn suspensions(&self) -> Vec<bool> {
        let events = self.all_events().into_iter().filter(|event| event.user == Some(user(2)));
        let changes = events.filter_map(|event| match &*event.name {
            "organization.member_suspended" => Some(true),
            "organization.member_reactivated" => Some(false),
            _ => None,
        });
        changes.collect()
    }

    fn admit(&mut self) {
        let role = RoleId::System(SystemRole::Member);
        let add = AddMember { user: user(2), role, permissions: Permissions::default() };
        self.propose_in(Principal::Operator, 1, add).expect("a member");
    }
}

#[test]
fn each_start_and_end_of_a_suspension_has_one_event() {
    for is_guest in [true, false] {
        let mut world = World::with_directory();
        if is_guest {
            world.register_guest(2);
        } else {
            world.register(2).expect("a user");
        }
        world.admit();
        for is_active in [true, false, false, true, true, false] {
            world.set_active(2, is_active);
        }
        let suspend =
            request(Principal::Operator, &Manage { user: user(2), action: Action::Suspend });
        let reactivate = || request(Principal::Operator, &Reactivate { user: user(2) });
        world.must_all([reactivate(), reactivate(), suspend, reactivate()]);
        assert_eq!(world.suspensions(), [true, false, true, false], "guest: {is_guest}");
    }
}

#[test]
fn a_user_who_joins_with_a_suspension_has_its_event() {
    let mut world = World::with_directory();
    world.provision_user(2);
    world.set_active(2, false);
    let remove = organizations::RemoveMember { user: user(2) };
    world.propose_in(acting(1), 1, remove).expect("a removal");
    world.admit();
    assert_eq!(world.suspensions(), [true, true]);
}

#[test]
fn the_events_of_a_group_list_only_the_users_who_have_joined_or_left() {
    let mut world = World::with_directory();
    (2..=4).for_each(|number| world.provision_user(number));
    world.save_group(None, "Developers", &[2, 3], &[]);
    // User 2 is a member already, user 1 is none, and user 9 does not exist.
    world.save_group(Some(1), "Developers", &[2, 4, 9], &[1, 3]);
    world.provision(vec![Change::DeleteUser { id: user(4), expected: 1 }]).expect("a deletion");
    let events = world.all_events().into_iter().filter(|event| event.name.starts_with("group."));
    let objects = events.map(|event| audit::to_payload(&event, "")["data"]["object"].clone());
    let lists: Vec<Value> =
        objects.map(|one| json!([one["addedMembers"], one["removedMembers"]])).collect();
    let [two, three, four] = [2, 3, 4].map(|number| user(number).to_string());
    assert_eq!(lists, [json!([[two, three], []]), json!([[four], [three]]), json!([[], [four]])]);
}
