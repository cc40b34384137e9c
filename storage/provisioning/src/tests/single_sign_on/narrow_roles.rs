//! Roles with few permissions: no demotion, deletion or rename gives their holders more.

use janua_state::identity::organizations::Leave;
use janua_state::identity::roles::{
    AssignRole, CreateTenantRole, DeleteTenantRole, UnassignRole, UpdateRole, UpdateTenantRole,
};
use janua_state::testing::fixtures::organizations::{permissions, role as custom_role};
use janua_state::testing::fixtures::single_sign_on::{alice, new_issuer};

use super::role_sources::{RoleSourcesSteps, creation};
use super::setup_links::create_link;
use super::*;

/// Adds Alice to the group `IT` or removes her: by a directory, and by a login.
const ROUTES: [fn(&mut World, bool); 2] = [
    |world, is_member| world.push_group("IT", is_member),
    |world, is_member| {
        world.role_after_login(if is_member { alice(&["IT"]) } else { alice(&[]) });
    },
];

/// Creates a tenant role whose name is its key in the plural.
fn create(world: &mut World, key: &str, permission: &'static str) -> RoleId {
    let role = CreateTenantRole {
        key: key.parse().expect("a key"),
        name: format!("{key}s"),
        description: String::new(),
        permissions: permissions(&[permission]),
    };
    let created = world.propose(role).expect("a role");
    world.pass(HOUR);
    created.id()
}

fn rename(world: &mut World, key: &str, name: &str) {
    let key = key.parse().expect("a key");
    let name = Some(name.into());
    world.pass(HOUR);
    world
        .propose(UpdateTenantRole { key, name, description: None, permissions: None })
        .expect("a role");
}

fn delete(world: &mut World, key: &str) {
    world.propose(DeleteTenantRole { key: key.parse().expect("a key") }).expect("a deletion");
    while world.run_jobs() > 0 {}
}

fn roles_of(world: &World, number: u8) -> Vec<RoleId> {
    world.get::<Member>((organization(1), user(number))).expect("a member").roles().collect()
}

/// Alice, and the roles `manager` and `contributor`. The group `IT` is mapped to the first.
fn with_roles() -> (World, RoleId, RoleId) {
    let mut world = World::with_mapping(&[]);
    let manager = create(&mut world, "manager", "billing:*");
    let contributor = create(&mut world, "contributor", "billing:read");
    world.map(&[("IT", manager)]);
    (world, manager, contributor)
}

#[test]
fn a_manual_main_role_overrules_a_custom_role_until_a_group_gives_it_anew() {
    for set_membership in ROUTES {
        let (mut world, manager, contributor) = with_roles();
        set_membership(&mut world, true);
        for manual in [contributor, VIEWER, MEMBER, ADMIN] {
            world.set_by_hand(manual);
            set_membership(&mut world, true);
            assert_eq!(roles_of(&world, 5), [manual]);
            set_membership(&mut world, false);
            set_membership(&mut world, true);
            assert!(roles_of(&world, 5).contains(&manager));
        }
    }
}

#[test]
fn leaving_undoes_no_demotion_to_a_custom_role_and_keeps_no_promotion() {
    for (group, manual, after) in [
        ("managers", "contributor", "contributor"),
        ("unmapped", "contributor", "contributor"),
        ("managers", "member", "member"),
        ("contributors", "manager", "contributor"),
        ("contributors", "admin", "contributor"),
    ] {
        let mut world = extended(World::with_connections);
        let manager = create(&mut world, "manager", "billing:*");
        let contributor = create(&mut world, "contributor", "billing:read");
        let all = [manager, contributor, MEMBER, ADMIN];
        let named = |name: &str| all.into_iter().find(|role| role.name() == name).expect("a role");
        world.map(&[("managers", manager), ("contributors", contributor)]);
        world.role_after_login(alice(&[group]));
        world.set_by_hand(named(manual));
        world.propose_as(acting(5), Leave { organization: organization(1) }).expect("an end");
        world.role_after_login(alice(&[group]));
        assert_eq!(roles_of(&world, 5), [named(after)], "{group}, {manual}");
    }
}

#[test]
fn the_role_of_a_group_replaces_the_default_role() {
    for set_membership in ROUTES {
        let (mut world, manager, contributor) = with_roles();
        set_membership(&mut world, true);
        assert_eq!(roles_of(&world, 5), [manager]);
        world.set_up(1, AssignRole { role: contributor, user: user(5) });
        assert_eq!(roles_of(&world, 5), [manager, contributor]);
        world.set_up(1, UnassignRole { role: contributor, user: user(5) });
        assert_eq!(roles_of(&world, 5), [manager]);
        set_membership(&mut world, false);
        assert_eq!(roles_of(&world, 5), [MEMBER]);
    }
}

#[test]
fn a_deleted_default_role_gives_viewer() {
    let (mut world, _, contributor) = with_roles();
    world.change_connection(ConnectionChanges {
        default_role: Some(contributor),
        ..Default::default()
    });
    world.set_up(1, creation(6, "bob"));
    assert_eq!(roles_of(&world, 6), [contributor]);
    delete(&mut world, "contributor");
    world.set_up(1, creation(7, "carol"));
    world.enter(8, employee(1, "dave")).expect("a session");
    for number in 6..=8 {
        assert_eq!(roles_of(&world, number), [VIEWER], "user {number}");
    }
    world.set_up(1, create_link());
    world.act_in(SetupLink::holder(SETUP), 1, new_issuer()).expect("a change");
    world.set_up(1, creation(9, "erin"));
    assert_eq!(roles_of(&world, 9), [VIEWER]);
}

#[test]
fn a_deleted_role_of_a_group_gives_viewer() {
    for set_membership in ROUTES {
        let (mut world, ..) = with_roles();
        delete(&mut world, "manager");
        set_membership(&mut world, true);
        assert_eq!(roles_of(&world, 5), [VIEWER]);
        world.map(&[("IT", ADMIN)]);
        assert_eq!(roles_of(&world, 5), [ADMIN]);
    }
}

#[test]
fn a_group_keeps_its_role_if_tenant_roles_exchange_their_names() {
    let (mut world, manager, contributor) = with_roles();
    world.push_group("Contributors", true);
    rename(&mut world, "contributor", "Managers");
    rename(&mut world, "manager", "Contributors");
    for (mapping, role) in
        [(&[][..], contributor), (&[("A1", manager)], manager), (&[], contributor)]
    {
        world.map(mapping);
        world.push_group("Contributors", true);
        assert_eq!(roles_of(&world, 5), [role], "{mapping:?}");
    }
}

#[test]
fn the_new_name_of_a_tenant_role_reaches_only_groups_that_take_it_later() {
    let (mut world, manager, _) = with_roles();
    world.push_group("Staff", true);
    rename(&mut world, "manager", "Staff");
    for (name, role) in [("Staff", MEMBER), ("Managers", MEMBER), ("Staff", manager)] {
        for _ in 0..2 {
            world.push_group(name, true);
            assert_eq!(roles_of(&world, 5), [role], "{name}");
        }
    }
}

#[test]
fn a_rename_of_a_custom_role_changes_no_group() {
    for (group, has_role) in [("Role", true), ("Staff", false)] {
        let mut world = World::with_mapping(&[]);
        let id = world.set_up(1, custom_role(1, &[])).id;
        world.push_group(group, true);
        let name = Some("Staff".into());
        world.set_up(1, UpdateRole { id, name, description: None, permissions: None });
        world.push_group(group, true);
        assert_eq!(roles_of(&world, 5).contains(&RoleId::Custom(id)), has_role, "{group}");
    }
}

#[test]
fn an_omitted_claim_raises_no_role_and_ends_no_demotion() {
    let (mut world, manager, _) = with_roles();
    let omitted = Account { lacks_groups_claim: true, ..alice(&[]) };
    world.map(&[("IT", ADMIN), ("managers", manager), ("guests", VIEWER)]);
    for (group, role) in [("IT", MEMBER), ("managers", VIEWER), ("guests", VIEWER)] {
        world.role_after_login(alice(&[group]));
        for _ in 0..2 {
            world.role_after_login(omitted.clone());
            assert_eq!(roles_of(&world, 5), [role], "{group}");
        }
    }
    assert_eq!(world.role_after_login(alice(&[])), Some(MEMBER));
    world.role_after_login(alice(&["IT"]));
    world.set_by_hand(VIEWER);
    for (between, role) in [(omitted, VIEWER), (alice(&[]), ADMIN)] {
        world.role_after_login(between);
        assert_eq!(world.role_after_login(alice(&["IT"])), Some(role));
    }
}

fn set_enabled(world: &mut World, is_enabled: bool) {
    world.change_connection(ConnectionChanges {
        is_enabled: Some(is_enabled),
        ..Default::default()
    });
    while world.run_jobs() > 0 {}
}

#[test]
fn no_change_of_a_connection_ends_a_demotion() {
    for set_membership in ROUTES {
        let (mut world, manager, contributor) = with_roles();
        set_membership(&mut world, true);
        world.set_by_hand(contributor);
        set_enabled(&mut world, false);
        set_enabled(&mut world, true);
        let original = [("IT", manager)];
        for mapping in [&original[..], &[("IT", VIEWER)], &original, &[("HR", manager)], &original]
        {
            world.map(mapping);
            set_membership(&mut world, true);
            assert_eq!(roles_of(&world, 5), [contributor], "{mapping:?}");
        }
        set_membership(&mut world, false);
        set_membership(&mut world, true);
        assert_eq!(roles_of(&world, 5), [contributor, manager]);
    }
}

#[test]
fn leaving_while_the_group_is_not_mapped_ends_no_demotion() {
    let mut world = extended(World::with_connections);
    world.map(&[("IT", ADMIN)]);
    world.role_after_login(alice(&["IT"]));
    world.set_by_hand(VIEWER);
    world.map(&[]);
    world.propose_as(acting(5), Leave { organization: organization(1) }).expect("an end");
    world.map(&[("IT", ADMIN)]);
    assert_eq!(world.role_after_login(alice(&["IT"])), Some(VIEWER));
}

#[test]
fn a_deleted_role_is_no_longer_overruled() {
    let (mut world, _, contributor) = with_roles();
    world.push_group("IT", true);
    world.set_by_hand(contributor);
    delete(&mut world, "manager");
    world.map(&[]);
    let member = world.get::<Member>((organization(1), user(5))).expect("a member");
    assert_eq!(member.sources.overruled, []);
}

#[test]
fn a_disabled_connection_only_lowers_the_role_of_a_newcomer() {
    let (mut world, manager, _) = with_roles();
    set_enabled(&mut world, false);
    for (number, default, role) in [(6, VIEWER, VIEWER), (7, manager, VIEWER), (8, ADMIN, MEMBER)] {
        world.change_connection(ConnectionChanges {
            default_role: Some(default),
            ..Default::default()
        });
        world.set_up(1, creation(number, &format!("user{number}")));
        assert_eq!(roles_of(&world, number), [role]);
    }
}

fn omit_claim(world: &mut World) {
    world.role_after_login(Account { lacks_groups_claim: true, ..alice(&[]) });
}

#[test]
fn unknown_groups_promote_nobody() {
    let disable: fn(&mut World) = |world| set_enabled(world, false);
    let omit: fn(&mut World) = omit_claim;
    for (route, hide) in [(0, disable), (1, disable), (1, omit)] {
        let set_membership = ROUTES[route];
        let (mut world, manager, _) = with_roles();
        let reader = create(&mut world, "reader", "content:read");
        for (mapped, meanwhile) in
            [(reader, reader), (VIEWER, VIEWER), (manager, VIEWER), (ADMIN, MEMBER)]
        {
            world.map(&[("IT", mapped)]);
            set_membership(&mut world, true);
            for _ in 0..2 {
                hide(&mut world);
                assert_eq!(roles_of(&world, 5), [meanwhile], "route {route}, {mapped:?}");
            }
            set_enabled(&mut world, true);
            set_membership(&mut world, true);
            assert_eq!(roles_of(&world, 5), [mapped]);
            set_membership(&mut world, false);
            assert_eq!(roles_of(&world, 5), [MEMBER]);
        }
    }
}

#[test]
fn a_demotion_overrules_hidden_groups_and_no_later_one() {
    let disable: fn(&mut World) = |world| set_enabled(world, false);
    let omit: fn(&mut World) = omit_claim;
    for (set_membership, hide) in [(ROUTES[0], disable), (ROUTES[1], disable), (ROUTES[1], omit)] {
        for (was_in_group, role) in [(true, VIEWER), (false, ADMIN)] {
            let mut world = World::with_mapping(&[("IT", ADMIN)]);
            set_membership(&mut world, true);
            set_membership(&mut world, was_in_group);
            hide(&mut world);
            world.set_by_hand(VIEWER);
            set_enabled(&mut world, true);
            set_membership(&mut world, true);
            assert_eq!(roles_of(&world, 5), [role]);
        }
    }
}

#[test]
fn no_mapping_and_no_incomplete_list_reveals_a_hidden_group() {
    let mut world = World::with_mapping(&[("IT", ADMIN)]);
    world.role_after_login(alice(&["IT"]));
    omit_claim(&mut world);
    world.map(&[("IT", ADMIN), ("guests", VIEWER)]);
    let partial = Account { has_more_groups: true, ..alice(&[]) };
    assert_eq!(world.role_after_login(partial), Some(MEMBER));
}

#[test]
fn a_mapped_group_receives_the_role_with_its_name_only_after_the_deletion_of_the_connection() {
    let mut world = World::with_mapping(&[("admin", VIEWER)]);
    world.push_group("admin", true);
    set_enabled(&mut world, false);
    world.push_group("admin", true);
    assert_eq!(roles_of(&world, 5), [VIEWER]);
    world.set_up(1, DeleteConnection { id: connection(1) });
    while world.run_jobs() > 0 {}
    assert_eq!(roles_of(&world, 5), [ADMIN]);
}
