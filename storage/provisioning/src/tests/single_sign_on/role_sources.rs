//! Either people or the groups of a directory decide the roles of a member. Alice is user 5.

use janua_state::identity::groups::{
    Group, GroupId, GroupMember, IndexedAttribute, IndexedValues, Scope,
};
use janua_state::identity::organizations::RoleSource::{Groups, Manual};
use janua_state::identity::organizations::SetRole;
use janua_state::identity::role_mapping::RoleRules;
use janua_state::testing::fixtures::organizations::permissions;
use janua_state::testing::fixtures::roles::OWNER;
use janua_state::testing::fixtures::single_sign_on::alice;

use super::*;
use crate::scim::{Change, GroupData, UserData, Write};
use crate::tests::given_name;

/// The creation of the user with this number by a directory.
pub(super) fn creation(number: u8, name: &str) -> Write {
    let data = UserData {
        attributes: "{}".into(),
        indexed: IndexedValues::default(),
        email: employee(1, name).email,
        profile: given_name(Some("Directory")),
        password: None,
        is_active: None,
    };
    Write { changes: vec![Change::CreateUser { id: user(number), data, may_register: true }] }
}

/// A directory has created Alice.
fn with_mapping(entries: &[(&str, RoleId)]) -> World {
    let mut world = extended(World::with_connections);
    world.map(entries);
    world.set_up(1, creation(5, "alice"));
    world
}

fn version_of_group(world: &World) -> Option<u32> {
    let key = (Scope::Organization(organization(1)), GroupId::new(1, 1));
    world.get::<Group>(key).map(|group| group.version)
}

/// Writes the only group, whose `externalId` is `A1`, with or without Alice.
fn push_group(world: &mut World, name: &str, has_alice: bool) {
    let id = GroupId::new(1, 1);
    let expected = version_of_group(world);
    let indexed = IndexedValues(vec![(IndexedAttribute::GroupExternalId, "A1".into())]);
    let data = GroupData { name: name.into(), attributes: "{}".into(), indexed };
    let added = Vec::from_iter(has_alice.then_some(GroupMember { user: user(5), display: None }));
    let removed = Vec::from_iter((!has_alice).then(|| user(5)));
    let changes = vec![Change::SaveGroup { id, expected, data, added, removed }];
    world.set_up(1, Write { changes });
    world.run_jobs();
}

fn delete_group(world: &mut World) {
    let expected = version_of_group(world).expect("a group");
    let changes = vec![Change::DeleteGroup { id: GroupId::new(1, 1), expected }];
    world.set_up(1, Write { changes });
    world.run_jobs();
}

#[test]
fn without_an_entry_no_group_gives_a_role_and_people_decide() {
    let mut world = with_mapping(&[]);
    push_group(&mut world, "admin", true);
    assert_eq!(world.roles_with_source(5), (vec![MEMBER], Manual));
    world.set_by_hand(VIEWER);
    push_group(&mut world, "admin", false);
    world.set_default_role(ADMIN);
    world.set_up(1, creation(6, "bob"));
    assert_eq!((world.role_in(1, 5), world.role_in(1, 6)), (Some(VIEWER), Some(ADMIN)));
}

#[test]
fn groups_decide_for_a_provisioned_member_who_has_none() {
    let mut world = with_mapping(&[("IT", ADMIN)]);
    assert_eq!(world.roles_with_source(5), (vec![MEMBER], Groups));
    let promotion = SetRole { user: user(5), role: Some(ADMIN), permissions: None };
    let rejection = world.act_in(Principal::Operator, 1, promotion).err();
    assert_eq!(rejection, Some(Rejection::RolesManagedByGroups));
}

#[test]
fn a_mapping_applies_at_once_to_groups_by_name_or_external_id() {
    let mut world = with_mapping(&[]);
    world.set_default_role(VIEWER);
    push_group(&mut world, "IT", true);
    for (entries, role, source) in [
        (&[("it", ADMIN)][..], ADMIN, Groups),
        (&[("IT", MEMBER)], MEMBER, Groups),
        (&[("a1", ADMIN), ("IT", MEMBER)], ADMIN, Groups),
        (&[("Sales", ADMIN)], VIEWER, Groups),
        (&[("A1", ADMIN)], ADMIN, Groups),
        (&[], VIEWER, Manual),
    ] {
        world.map(entries);
        assert_eq!(world.roles_with_source(5), (vec![role], source), "{entries:?}");
    }
}

#[test]
fn the_role_follows_the_name_and_the_members_of_a_group() {
    let mut world = with_mapping(&[("IT", ADMIN)]);
    for (name, has_alice, role) in
        [("IT", true, ADMIN), ("admin", true, MEMBER), ("IT", true, ADMIN), ("IT", false, MEMBER)]
    {
        push_group(&mut world, name, has_alice);
        assert_eq!(world.role_in(1, 5), Some(role), "{name}, {has_alice}");
    }
}

#[test]
fn the_groups_of_a_login_count_only_while_the_directory_has_no_group() {
    let mut world = with_mapping(&[("IT", ADMIN)]);
    let bob = Account { groups: vec!["IT".into()], ..employee(1, "bob") };
    world.enter(6, bob).expect("a session");
    assert_eq!(world.role_in(1, 6), Some(ADMIN));

    push_group(&mut world, "IT", true);
    assert_eq!(world.role_after_login(alice(&[])), Some(ADMIN));
    assert_eq!(world.roles_with_source(6), (vec![MEMBER], Groups));
    delete_group(&mut world);
    assert_eq!((world.role_in(1, 5), world.role_in(1, 6)), (Some(MEMBER), Some(MEMBER)));
    assert_eq!(world.role_after_login(alice(&["IT"])), Some(ADMIN));
}

#[test]
fn the_groups_of_a_login_do_not_return_with_the_last_group_before_the_update_has_run() {
    let mut world = with_mapping(&[("IT", ADMIN)]);
    assert_eq!(world.role_after_login(alice(&["IT"])), Some(ADMIN));
    let id = GroupId::new(1, 1);
    let data =
        GroupData { name: "IT".into(), attributes: "{}".into(), indexed: Default::default() };
    let create = Change::SaveGroup { id, expected: None, data, added: vec![], removed: vec![] };
    world.set_up(1, Write { changes: vec![create] });
    delete_group(&mut world);
    assert_eq!(world.role_in(1, 5), Some(MEMBER));
}

#[test]
fn the_first_entry_discards_the_rights_of_the_members_that_the_warning_names() {
    let mut world = extended(|| World::with_member(ADMIN));
    for (number, name) in [(5, "alice"), (6, "bob"), (7, "carol"), (8, "dave")] {
        world.set_up(1, creation(number, name));
    }
    world.set_by_hand(ADMIN);
    let direct = Some(permissions(&["billing:read"]));
    world.set_up(1, SetRole { user: user(6), role: None, permissions: direct });
    world.set_up(1, SetRole { user: user(7), role: Some(OWNER), permissions: None });
    push_group(&mut world, "Sales", true);
    let rules = RoleRules::of(&world.view(), organization(1)).expect("no fault");
    let found = rules.members_at_risk(&world.view(), 10).expect("no fault");
    assert_eq!(Vec::from_iter(found.members.iter().map(|one| one.user)), [user(5), user(6)]);

    world.map(&[("IT", ADMIN)]);
    let members = world.list::<Member>(organization(1));
    assert!(members.iter().all(|one| one.permissions.is_empty()));
    let roles = Vec::from_iter(members.iter().map(|one| one.role));
    assert_eq!(roles, [ADMIN, MEMBER, MEMBER, OWNER, MEMBER]);
}
