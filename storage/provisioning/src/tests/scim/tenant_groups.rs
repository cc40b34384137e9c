//! Groups of the tenant.

use janua_state::features::upstream::{CompleteProviderLogin, NextStep};
use janua_state::frame::job::StoredJob;
use janua_state::identity::groups::{Counter, MAX_GROUPS, Scope};
use janua_state::testing::fixtures::accounts::provider_login;

use super::*;
use crate::scim::{AddGroupMember, DeleteGroup, RemoveGroupMember, SaveGroup};

fn new_group(number: u8) -> SaveGroup {
    let name = number.to_string();
    let indexed = IndexedValues(vec![(IndexedAttribute::GroupName, name.clone())]);
    let data = GroupData { name, attributes: "{}".into(), indexed };
    SaveGroup { id: group(number), expected: None, data, description: None, member_of: None }
}

fn by_scim(number: u8, added: Vec<GroupMember>) -> Write {
    let SaveGroup { id, data, .. } = new_group(number);
    Write {
        changes: vec![Change::SaveGroup { id, expected: None, data, added, removed: Vec::new() }],
    }
}

fn count(world: &World, counter: Counter) -> u32 {
    counter.read(&world.view()).expect("a number")
}

#[test]
fn the_limits_of_groups_hold_for_rest_and_scim() {
    let (mut world, server) = (new_world(), Principal::Operator);
    world.register(1).expect("a user");
    let set = |number, is_member| {
        let (group, user) = (group(number), user(1));
        if is_member {
            request(server, &AddGroupMember { group, user })
        } else {
            request(server, &RemoveGroupMember { group, user })
        }
    };
    world.must_all((0..=200).map(|number| request(server, &new_group(number))));
    world.must_all((0..200).chain([0]).map(|number| set(number, true)));
    let with_member = by_scim(201, vec![GroupMember { user: user(1), display: None }]);
    for beyond in [set(200, true), request(server, &with_member)] {
        assert_eq!(world.send(beyond), Err(Rejection::TooManyGroups));
    }
    world.must_all([set(0, false), set(0, false), request(server, &DeleteGroup { id: group(1) })]);
    assert_eq!(world.view().scim_groups_of(Scope::Tenant, user(1)).unwrap().count(), 198);
    assert!(world.view().can_join_group(Scope::Tenant, group(200), user(1)).unwrap());
    assert_eq!(count(&world, Counter::Groups), 200);
    assert_eq!(world.count_events("group.updated"), 201);

    world.change(|context| Ok(Counter::Groups.add(context, MAX_GROUPS.cast_signed() - 201)?));
    world.must(request(server, &with_member));
    for beyond in [request(server, &new_group(202)), request(server, &by_scim(202, Vec::new()))] {
        assert_eq!(world.send(beyond), Err(Rejection::TooManyGroups));
    }
}

#[test]
fn the_review_of_a_lost_group_takes_steps_and_ends() {
    let (mut world, server) = (new_world(), Principal::Operator);
    world.must(request(server, &new_group(0)));
    world.must(request(server, &SaveGroup { member_of: Some(vec![group(0)]), ..new_group(1) }));
    for number in 1..=120 {
        world.register(number).expect("a user");
        world.must(request(server, &AddGroupMember { group: group(1), user: user(number) }));
    }
    assert!(world.view().is_in_group(user(120), &[group(0)]).unwrap());
    world.must(request(server, &DeleteGroup { id: group(0) }));
    assert!(!world.view().is_in_group(user(120), &[group(0)]).unwrap());
    assert_eq!(world.count::<StoredJob>(), 1);
    world.run_jobs();
    assert_eq!(world.count::<StoredJob>(), 0);
}

#[test]
fn a_login_at_a_provider_joins_and_leaves_a_mapped_group() {
    let mut world = new_world();
    world.must(request(Principal::Operator, &new_group(1)));
    for (session, claimed, members) in [(1, "staff", 1), (2, "other", 0)] {
        let mut login = CompleteProviderLogin {
            group_mapping: vec![("staff".into(), group(1))],
            ..provider_login(NextStep::LogIn(new_login(session, temporary(session))))
        };
        login.account.groups = vec![claimed.into()];
        world.propose_as(Principal::Anonymous, login).expect("a login");
        assert_eq!(count(&world, Counter::MembersOf(group(1))), members);
    }
}
