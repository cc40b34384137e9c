//! Either people or the groups of logins decide the roles of a member. Alice is user 5.

use super::*;
use crate::features::upstream::LinkIdentity;
use crate::frame::permission::Permissions;
use crate::identity::organizations::RoleSource::{Groups, Manual};
use crate::identity::organizations::{AddMember, Leave, SetRole, Transfer};
use crate::identity::role_mapping::SetRoleMapping;
use crate::identity::roles::{
    AssignRole, CreateTenantRole, DeleteTenantRole, GrantResource, ResourceGrant, UnassignRole,
};
use crate::testing::fixtures::organizations::{custom, permissions, role};
use crate::testing::fixtures::roles::OWNER;
use crate::testing::fixtures::single_sign_on::{alice, mapping, new_issuer};

/// Alice has signed in with the group `IT`, which gives `admin`. The default role is `viewer`.
fn with_administrator_by_group() -> World {
    let mut world = World::with_connections();
    world.set_default_role(VIEWER);
    world.map(&[("IT", ADMIN), ("staff", MEMBER)]);
    assert_eq!(world.role_after_login(alice(&["IT"])), Some(ADMIN));
    world
}

fn set_role(role: RoleId) -> SetRole {
    SetRole { user: user(5), role: Some(role), permissions: None }
}

fn set_enabled(world: &mut World, is_enabled: bool) {
    world.change_connection(ConnectionChanges {
        is_enabled: Some(is_enabled),
        ..Default::default()
    });
    world.run_jobs();
}

#[test]
fn without_an_entry_a_member_joins_with_the_default_role_and_people_decide() {
    let mut world = World::with_connections();
    world.set_default_role(VIEWER);
    assert_eq!(world.role_after_login(alice(&["admin"])), Some(VIEWER));
    world.set_by_hand(ADMIN);
    world.set_default_role(MEMBER);
    world.role_after_login(alice(&[]));
    assert_eq!(world.roles_with_source(5), (vec![ADMIN], Manual));
}

#[test]
fn each_login_gives_the_default_role_and_the_roles_of_its_groups() {
    let mut world = with_administrator_by_group();
    world.set_up(1, role(1, &["billing:read"]));
    world.map(&[("IT", ADMIN), ("staff", MEMBER), ("finance", custom(1))]);
    for (groups, roles) in [
        (&["staff", "IT"][..], vec![ADMIN]),
        (&["staff", "finance"], vec![MEMBER, custom(1)]),
        (&["finance"], vec![VIEWER, custom(1)]),
        (&[], vec![VIEWER]),
    ] {
        world.role_after_login(alice(groups));
        assert_eq!(world.roles_with_source(5), (roles, Groups), "{groups:?}");
    }
    let stored = world.list::<Identity>(user(5));
    assert!(stored.iter().all(|identity| identity.account.groups.is_empty()));
}

#[test]
fn an_incomplete_list_keeps_the_previous_groups() {
    let mut world = with_administrator_by_group();
    let incomplete = |groups| Account { has_more_groups: true, ..alice(groups) };
    assert_eq!(world.role_after_login(incomplete(&[])), Some(ADMIN));
    assert_eq!(world.role_after_login(alice(&[])), Some(VIEWER));
    assert_eq!(world.role_after_login(incomplete(&["staff"])), Some(MEMBER));
}

#[test]
fn an_administrator_by_group_cannot_keep_the_role_by_setting_it() {
    let mut world = with_administrator_by_group();
    world.set_up(1, role(1, &[]));
    let direct =
        SetRole { role: None, permissions: Some(Permissions::default()), ..set_role(ADMIN) };
    for by in [acting(5), Principal::Operator] {
        let rejections = [
            world.act_in(by, 1, set_role(ADMIN)).err(),
            world.act_in(by, 1, set_role(VIEWER)).err(),
            world.act_in(by, 1, direct.clone()).err(),
            world.act_in(by, 1, AssignRole { role: ADMIN, user: user(5) }).err(),
            world.act_in(by, 1, AssignRole { role: custom(1), user: user(5) }).err(),
            world.act_in(by, 1, UnassignRole { role: ADMIN, user: user(5) }).err(),
        ];
        assert_eq!(rejections, [const { Some(Rejection::RolesManagedByGroups) }; 6]);
    }
    let grant = ResourceGrant {
        resource: "project-42".into(),
        permissions: permissions(&["content:write"]),
    };
    world.set_up(1, GrantResource { user: user(5), grant });
    assert_eq!(world.role_after_login(alice(&[])), Some(VIEWER));
}

#[test]
fn a_contractor_who_returns_without_the_claim_gains_nothing() {
    let mut world = World::with_connections();
    let narrowing = mapping(&[("contractors", VIEWER)]);
    let rejection = world.act_in(Principal::Operator, 1, narrowing).err();
    assert_eq!(rejection, Some(Rejection::RoleBelowDefault("groups.contractors".into())));

    world.set_default_role(VIEWER);
    world.map(&[("contractors", VIEWER), ("staff", MEMBER)]);
    assert_eq!(world.role_after_login(alice(&["contractors"])), Some(VIEWER));
    world.propose_as(acting(5), Leave { organization: organization(1) }).expect("an end");
    assert_eq!(world.role_after_login(alice(&[])), Some(VIEWER));
    let raise = SetRoleMapping { default_role: Some(MEMBER), groups: None };
    let rejection = world.act_in(Principal::Operator, 1, raise).err();
    assert_eq!(rejection, Some(Rejection::RoleBelowDefault("groups.contractors".into())));
}

#[test]
fn a_new_entry_applies_at_the_next_login_and_every_other_change_at_once() {
    let mut world = World::with_connections();
    world.role_after_login(alice(&[]));
    world.set_by_hand(ADMIN);
    world.map(&[("IT", ADMIN)]);
    assert_eq!(world.roles_with_source(5), (vec![ADMIN], Manual));
    world.role_after_login(alice(&["IT"]));
    assert_eq!(world.roles_with_source(5), (vec![ADMIN], Groups));

    world.set_default_role(VIEWER);
    for (entries, role) in [
        (&[("IT", MEMBER)][..], MEMBER),
        (&[("IT", ADMIN)], ADMIN),
        (&[("staff", MEMBER)], VIEWER),
        (&[("IT", ADMIN)], VIEWER),
    ] {
        world.map(entries);
        assert_eq!(world.roles_with_source(5), (vec![role], Groups), "{entries:?}");
    }
}

#[test]
fn the_groups_of_a_login_count_while_its_connection_is_enabled() {
    let mut world = with_administrator_by_group();
    set_enabled(&mut world, false);
    assert_eq!(world.roles_with_source(5), (vec![VIEWER], Groups));
    set_enabled(&mut world, true);
    assert_eq!(world.roles_with_source(5), (vec![ADMIN], Groups));
}

#[test]
fn a_member_has_the_default_role_when_groups_stop_deciding() {
    let ends: [fn(&mut World); 4] = [
        |world| world.map(&[]),
        |world| world.set_up(1, DeleteConnection { id: connection(1) }),
        |world| world.set_up(1, RemoveDomain { domain: "acme1.example".into() }),
        |world| {
            world.must(update_account(|update| {
                update.user = user(5);
                update.email = Some(Some("alice@private.example".into()));
            }));
        },
    ];
    for (number, end) in ends.into_iter().enumerate() {
        let mut world = with_administrator_by_group();
        end(&mut world);
        world.run_jobs();
        assert_eq!(world.roles_with_source(5), (vec![VIEWER], Manual), "end {number}");
        world.set_by_hand(MEMBER);
    }
}

#[test]
fn a_link_that_a_login_replaces_changes_no_role() {
    let mut world = with_administrator_by_group();
    world.set_up(1, new_issuer());
    let issuer = "https://mallory.example".into();
    world.role_after_login(Account { issuer, ..alice(&["IT"]) });
    assert!(world.has_event("user.oauth_unlinked"));
    assert!(!world.has_event("organization.role_changed"));
}

#[test]
fn groups_decide_for_a_guest_from_the_link_on() {
    let mut world = World::with_member(ADMIN);
    world.set_default_role(VIEWER);
    world.map(&[("staff", MEMBER)]);
    assert_eq!(world.roles_with_source(1), (vec![ADMIN], Manual));
    let account = Account { email: Some(email(1)), ..alice(&["staff"]) };
    world.propose_as(acting(1), LinkIdentity { account, tokens: None }).expect("a link");
    assert_eq!(world.roles_with_source(1), (vec![MEMBER], Groups));
}

#[test]
fn groups_decide_for_no_owner_but_for_a_former_one() {
    let mut world = with_administrator_by_group();
    world.set_by_hand(OWNER);
    world.role_after_login(alice(&["staff"]));
    assert_eq!(world.roles_with_source(5), (vec![OWNER], Manual));

    world.enter(6, employee(1, "bob")).expect("a session");
    world.set_up(1, Transfer { user: user(6) });
    assert_eq!(world.roles_with_source(5), (vec![MEMBER], Groups));
    assert_eq!(world.roles_with_source(6), (vec![OWNER], Manual));
    world.set_by_hand(OWNER);
    assert_eq!(world.set_up(1, set_role(ADMIN)).role, MEMBER);
}

#[test]
fn a_linked_user_whom_the_backend_adds_again_has_only_the_default_role() {
    let mut world = with_administrator_by_group();
    world.propose_as(acting(5), Leave { organization: organization(1) }).expect("an end");
    let permissions = permissions(&["billing:read"]);
    let added = world.set_up(1, AddMember { user: user(5), role: ADMIN, permissions });
    assert!(added.permissions.is_empty());
    assert_eq!(world.roles_with_source(5), (vec![VIEWER], Groups));
}

#[test]
fn a_deleted_role_gives_nothing_and_a_deleted_default_role_gives_viewer() {
    let mut world = World::with_connections();
    let create = |key: &str| CreateTenantRole {
        key: key.parse().expect("a key"),
        name: key.into(),
        description: String::new(),
        permissions: Permissions::default(),
    };
    let reader = world.propose(create("reader")).expect("a role");
    let payer = world.propose(create("payer")).expect("a role");
    world.set_default_role(reader.id());
    world.map(&[("finance", payer.id())]);
    world.role_after_login(alice(&["finance"]));
    assert_eq!(world.roles_with_source(5), (vec![reader.id(), payer.id()], Groups));

    for key in [reader.key, payer.key] {
        world.propose(DeleteTenantRole { key }).expect("a deletion");
    }
    // Neither the same key nor a change of another entry brings the role back.
    world.propose(create("payer")).expect("a role");
    world.map(&[("finance", payer.id()), ("IT", ADMIN)]);
    world.role_after_login(alice(&["finance"]));
    assert_eq!(world.roles_with_source(5), (vec![VIEWER], Groups));
}

#[test]
fn no_mapping_gives_the_role_owner_or_an_unknown_role() {
    let mut world = World::with_connections();
    let as_default = |role| SetRoleMapping { default_role: Some(role), groups: None };
    for (command, rejection) in [
        (as_default(OWNER), Rejection::MappingGivesOwner("defaultRole".into())),
        (mapping(&[("board", OWNER)]), Rejection::MappingGivesOwner("groups.board".into())),
        (as_default(custom(1)), Rejection::UnknownRole("defaultRole".into())),
        (mapping(&[("board", custom(1))]), Rejection::UnknownRole("groups.board".into())),
        (mapping(&[(" ", ADMIN)]), Rejection::InvalidMappedGroup),
    ] {
        assert_eq!(world.act_in(Principal::Operator, 1, command).err(), Some(rejection));
    }
}

#[test]
fn the_groups_of_a_login_end_with_its_link() {
    let mut world = with_administrator_by_group();
    world.set_up(1, RemoveDomain { domain: "acme1.example".into() });
    world.run_jobs();
    let member = world.get::<Member>((organization(1), user(5))).expect("a member");
    assert_eq!(member.login_groups, None);
}
