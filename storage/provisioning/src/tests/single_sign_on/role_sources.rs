//! Roles that are set by hand, and roles of SCIM groups and of the groups of logins.

use janua_state::identity::groups::{
    Group, GroupId, GroupMember, IndexedAttribute, IndexedValues, Scope,
};
use janua_state::identity::roles::{AssignRole, CreateRole, CustomRoleId, DeleteRole, Role};
use janua_state::testing::fixtures::single_sign_on::alice;

use super::*;
use crate::scim::{Change, GroupData, UserData, Write};
use crate::tests::given_name;

const OWNER: RoleId = RoleId::System(SystemRole::Owner);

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

pub(super) trait RoleSourcesSteps {
    /// Alice is user 5. A directory has created her.
    fn with_mapping(entries: &[(&str, RoleId)]) -> Self;
    /// Writes the only group, whose `externalId` is `A1`, with or without Alice.
    fn push_group(&mut self, name: &str, has_alice: bool);
    fn role_changes(&self) -> usize;
}

impl RoleSourcesSteps for World {
    fn with_mapping(entries: &[(&str, RoleId)]) -> Self {
        let mut world = extended(Self::with_connections);
        world.map(entries);
        world.set_up(1, creation(5, "alice"));
        world
    }

    fn push_group(&mut self, name: &str, has_alice: bool) {
        let id = GroupId::new(1, 1);
        let scope = Scope::Organization(organization(1));
        let expected = self.get::<Group>((scope, id)).map(|group| group.version);
        let indexed = IndexedValues(vec![(IndexedAttribute::GroupExternalId, "A1".into())]);
        let data = GroupData { name: name.into(), attributes: "{}".into(), indexed };
        let added = has_alice.then_some(GroupMember { user: user(5), display: None });
        let added = Vec::from_iter(added);
        let removed = Vec::from_iter((!has_alice).then(|| user(5)));
        let changes = vec![Change::SaveGroup { id, expected, data, added, removed }];
        self.set_up(1, Write { changes });
    }

    fn role_changes(&self) -> usize {
        self.all_events().iter().filter(|one| &*one.name == "organization.role_changed").count()
    }
}

#[test]
fn a_login_and_a_directory_take_away_only_their_own_roles() {
    let mut world = World::with_mapping(&[("IT", ADMIN), ("guests", VIEWER)]);
    world.push_group("IT", true);
    for groups in [&[][..], &["guests"], &["IT"]] {
        assert_eq!(world.role_after_login(alice(groups)), Some(ADMIN), "{groups:?}");
    }
    world.push_group("IT", false);
    assert_eq!((world.role_in(1, 5), world.role_changes()), (Some(ADMIN), 1));
    assert_eq!(world.role_after_login(alice(&[])), Some(MEMBER));
    assert_eq!(world.role_changes(), 2);
}

#[test]
fn a_role_that_is_set_by_hand_outlasts_the_groups() {
    let mut world = World::with_mapping(&[("IT", ADMIN), ("guests", VIEWER)]);
    world.set_by_hand(ADMIN);
    for (name, has_alice) in [("guests", true), ("IT", true), ("IT", false)] {
        world.push_group(name, has_alice);
        assert_eq!(world.role_after_login(alice(&["guests"])), Some(ADMIN), "{name}");
    }
    world.set_by_hand(VIEWER);
    assert_eq!(world.role_after_login(alice(&["IT"])), Some(ADMIN));
    assert_eq!(world.role_after_login(alice(&[])), Some(VIEWER));
}

#[test]
fn a_demotion_by_hand_holds_until_the_groups_give_the_role_anew() {
    let mut world = World::with_mapping(&[("IT", ADMIN)]);
    world.push_group("IT", true);
    world.set_by_hand(VIEWER);
    world.push_group("IT", true);
    assert_eq!(world.role_after_login(alice(&["IT"])), Some(VIEWER));
    world.push_group("IT", false);
    assert_eq!(world.role_after_login(alice(&[])), Some(VIEWER));
    assert_eq!(world.role_after_login(alice(&["IT"])), Some(ADMIN));
}

#[test]
fn a_custom_role_that_is_added_by_hand_outlasts_its_group_and_ends_with_its_deletion() {
    let mut world = World::with_mapping(&[]);
    let id = CustomRoleId::new(1, 1);
    let name = "Editors".into();
    let description = String::new();
    let role = Role {
        id,
        name,
        description,
        permissions: Default::default(),
        created: START,
        first_rename: None,
    };
    world.set_up(1, CreateRole { role });
    let custom = |world: &World| {
        let member = world.get::<Member>((organization(1), user(5))).expect("a member");
        member.roles().filter(|role| !role.is_system()).collect::<Vec<_>>()
    };
    world.set_up(1, AssignRole { role: RoleId::Custom(id), user: user(5) });
    for has_alice in [true, false, true] {
        world.push_group("Editors", has_alice);
        assert_eq!(custom(&world), [RoleId::Custom(id)]);
    }
    world.set_up(1, DeleteRole { id });
    world.sweep();
    world.map(&[("IT", ADMIN)]);
    assert_eq!(custom(&world), []);
}

#[test]
fn omitted_groups_leave_the_role() {
    let mut world = World::with_mapping(&[("IT", ADMIN), ("guests", VIEWER)]);
    let partial = |groups| Account { has_more_groups: true, ..alice(groups) };
    assert_eq!(world.role_after_login(partial(&["guests"])), Some(VIEWER));
    assert_eq!(world.role_after_login(alice(&["IT"])), Some(ADMIN));
    assert_eq!(world.role_after_login(partial(&[])), Some(ADMIN));
    assert_eq!(world.role_after_login(partial(&["guests"])), Some(ADMIN));
}

#[test]
fn a_mapping_applies_to_existing_groups_by_name_or_external_id() {
    let mut world = World::with_mapping(&[]);
    world.push_group("IT", true);
    for (entries, role) in [
        (&[("it", ADMIN)][..], ADMIN),
        (&[("IT", VIEWER)], VIEWER),
        (&[("a1", ADMIN), ("IT", VIEWER)], ADMIN),
        (&[("IT", MEMBER)], MEMBER),
        (&[("A1", ADMIN)], ADMIN),
        (&[], MEMBER),
    ] {
        world.map(entries);
        assert_eq!(world.role_in(1, 5), Some(role), "{entries:?}");
    }
    assert_eq!(world.role_changes(), 6);
}

#[test]
fn the_roles_of_a_mapping_end_with_its_entry_or_its_connection() {
    let ends: [fn(&mut World); 3] = [
        |world| world.map(&[]),
        |world| {
            world.change_connection(ConnectionChanges {
                is_enabled: Some(false),
                ..Default::default()
            })
        },
        |world| world.set_up(1, DeleteConnection { id: connection(1) }),
    ];
    for end in ends {
        let mut world = World::with_mapping(&[("IT", ADMIN)]);
        world.push_group("IT", true);
        assert_eq!(world.role_after_login(alice(&["IT"])), Some(ADMIN));
        end(&mut world);
        world.sweep();
        assert_eq!(world.role_in(1, 5), Some(MEMBER));
    }
}

#[test]
fn no_connection_gives_the_role_owner() {
    let mut world = World::with_mapping(&[]);
    let key = world.secret_key(&["*"]);
    let role_mapping = Some(vec![("board".into(), OWNER)]);
    for changes in [
        ConnectionChanges { role_mapping, ..Default::default() },
        ConnectionChanges { default_role: Some(OWNER), ..Default::default() },
    ] {
        let changed = world.act_in(key, 1, UpdateConnection { id: connection(1), changes });
        assert_eq!(changed.err(), Some(Rejection::InvalidInput));
    }
}

#[test]
fn a_directory_assigns_the_default_role() {
    for role in [VIEWER, ADMIN] {
        let mut world = World::with_mapping(&[]);
        world.change_connection(ConnectionChanges {
            default_role: Some(role),
            ..Default::default()
        });
        world.set_up(1, creation(6, "bob"));
        assert_eq!(world.role_in(1, 6), Some(role));
        world.push_group("admin", true);
        world.push_group("admin", false);
        assert_eq!(world.role_in(1, 5), Some(role), "after the last group");
    }
}

#[test]
fn a_changed_mapping_applies_to_all_groups_of_the_last_login() {
    let mut world = World::with_mapping(&[("IT", ADMIN), ("guests", VIEWER)]);
    assert_eq!(world.role_after_login(alice(&["guests", "IT"])), Some(ADMIN));
    for (entries, role) in [
        (&[("guests", VIEWER), ("IT", ADMIN)][..], VIEWER),
        (&[("IT", ADMIN), ("guests", VIEWER)], ADMIN),
        (&[("guests", VIEWER)], VIEWER),
    ] {
        world.map(entries);
        assert_eq!(world.role_in(1, 5), Some(role), "{entries:?}");
    }
}

#[test]
fn a_demotion_overrules_all_higher_groups_of_a_login() {
    let mut world = World::with_mapping(&[("IT", ADMIN), ("staff", MEMBER)]);
    world.role_after_login(alice(&["IT", "staff"]));
    world.set_by_hand(VIEWER);
    world.map(&[("staff", MEMBER)]);
    assert_eq!(world.role_in(1, 5), Some(VIEWER));
}
