//! Permissions that a tenant defines, and grants for single resources.

use std::sync::atomic::{AtomicUsize, Ordering};

use janua_base::error::StorageError;
use janua_base::records::Visit;

use super::*;
use crate::identity::roles::{
    DeletePermission, GrantResource, ResourceGrant, RevokeResource, UpdatePermission,
};

const READ: &str = "projects:read";

fn grant(number: u8, resource: impl ToString, texts: &[&'static str]) -> GrantResource {
    let grant = ResourceGrant { resource: resource.to_string(), permissions: permissions(texts) };
    GrantResource { user: user(number), grant }
}

fn set_direct(number: u8, texts: &[&'static str]) -> SetRole {
    SetRole { user: user(number), role: None, permissions: Some(permissions(texts)) }
}

impl World {
    fn define_permission(&mut self, id: &'static str, roles: &[SystemRole]) {
        let (name, description, category) = Default::default();
        let permission = Permission::new(id);
        let roles = roles.to_vec();
        let definition = PermissionDefinition { permission, name, description, category, roles };
        self.propose(DefinePermission { definition }).expect("a permission");
    }

    fn delete_permission(&mut self, id: &'static str) {
        self.propose(DeletePermission { permission: Permission::new(id) }).expect("a permission");
    }

    fn holds_permission(&self, number: u8, permission: &'static str) -> bool {
        let grants = self.view().grants(&self.member(number).expect("a member"));
        grants.expect("no fault").include(&Permission::new(permission))
    }

    fn granted_for(&self, number: u8, resource: &str) -> Option<usize> {
        let found = self.view().resource_grant(&self.member(number).expect("a member"), resource);
        found.expect("no fault").map(|grant| grant.permissions.iter().len())
    }
}

#[test]
fn a_permission_reaches_its_role_and_the_higher_ones() {
    let mut world = World::with_organization(&[ADMIN, MEMBER, VIEWER]);
    let holders = |world: &World| [1, 2, 3, 4].map(|number| world.holds_permission(number, READ));
    world.define_permission(READ, &[SystemRole::Admin]);
    assert_eq!(holders(&world), [true, true, false, false]);
    for (rank, role) in SystemRole::ALL.into_iter().enumerate() {
        let (name, description, category) = Default::default();
        let permission = Permission::new(READ);
        let roles = Some(vec![SystemRole::Owner, role]);
        let update = UpdatePermission { permission, name, description, category, roles };
        world.propose(update).expect("a permission");
        assert_eq!(holders(&world), [0, 1, 2, 3].map(|other| other <= rank), "{role:?}");
    }
    assert!(!world.holds_permission(4, "projects:*"), "only a wildcard covers a wildcard");
}

#[test]
fn the_rules_for_granting_cover_the_permissions_of_system_roles() {
    let mut world = World::with_organization(&[ADMIN, VIEWER, VIEWER]);
    world.act(acting(1), set_direct(3, &["content:write"])).expect("a member");
    world.define_permission(READ, &[SystemRole::Member]);
    assert_eq!(world.set_role(3, 3, MEMBER), Err(missing(READ)));
    assert_eq!(world.act(acting(3), invite(9, MEMBER, 9)).err(), Some(missing(READ)));
    world.set_role(2, 3, MEMBER).expect("a member");
    world.act(acting(3), set_direct(4, &[READ])).expect("a member holds it");
    world.define_permission("projects:delete", &[SystemRole::Owner]);
    for wanted in ["projects:delete", "projects:*"] {
        assert_eq!(world.act(acting(2), role(1, &[wanted])).err(), Some(missing(wanted)));
    }
}

#[test]
fn a_permission_that_is_defined_again_restores_no_grant() {
    let mut world = World::with_organization(&[VIEWER, VIEWER]);
    world.register(4).expect("a session");
    world.define_permission(READ, &[SystemRole::Admin]);
    world.define_permission("tasks:read", &[SystemRole::Admin]);
    let both = &[READ, "tasks:read"];
    world.act(acting(1), role(1, both)).expect("a role");
    world.set_role(1, 2, custom(1)).expect("a member");
    world.act(acting(1), set_direct(3, both)).expect("a member");
    world.act(acting(1), grant(3, "a", both)).expect("a grant");
    let mut invitation = invite(4, VIEWER, 4);
    invitation.invitation.permissions = permissions(both);
    world.act(acting(1), invitation).expect("an invitation");

    world.delete_permission(READ);
    world.define_permission(READ, &[SystemRole::Admin]);
    world.propose_as(acting(4), accept(4, 4)).expect("a member");
    // A change of something else grants nothing.
    let mut other = role(2, &[]);
    other.role.name = "Other".into();
    world.act(acting(1), other).expect("a role");
    world.act(acting(1), AssignRole { role: custom(2), user: user(3) }).expect("a member");
    for number in [2, 3, 4] {
        assert!(!world.holds_permission(number, READ), "{number}");
        assert!(world.holds_permission(number, "tasks:read"), "{number}");
    }
    assert_eq!(world.granted_for(3, "a"), Some(1));

    world.act(acting(1), set_direct(3, both)).expect("a member");
    world.act(acting(1), grant(3, "a", both)).expect("a grant");
    assert!(world.holds_permission(3, READ));
    assert_eq!(world.granted_for(3, "a"), Some(2));
}

#[test]
fn a_deleted_permission_leaves_many_roles_in_steps() {
    let mut world = World::with_organization(&[]);
    world.define_permission(READ, &[SystemRole::Admin]);
    let id = |number| CustomRoleId::new(1, number);
    world.change(|context| {
        for id in (0..450).map(id) {
            context.put::<Role>((org(1), id), &Role { id, ..role(0, &[READ]).role })?;
        }
        Ok(())
    });
    world.delete_permission(READ);
    world.define_permission(READ, &[SystemRole::Admin]);
    assert_eq!(world.count_events("role.updated"), 200);
    let last = world.view().role(org(1), RoleId::Custom(id(449))).expect("no fault");
    assert!(last.expect("a role").permissions.is_empty(), "the grant has ended before its step");
    assert_eq!([world.sweep(), world.sweep()], [0, 1]);
    assert_eq!(world.count_events("role.updated"), 450);
}

#[test]
fn the_rules_for_granting_apply_to_resources() {
    let mut world = World::with_organization(&[ADMIN, MEMBER]);
    let of_owners = "organizations:delete";
    assert_eq!(world.act(acting(2), grant(3, "a", &[of_owners])), Err(missing(of_owners)));
    assert_eq!(world.act(acting(2), grant(1, "a", &["audit:read"])), Err(Rejection::OwnerRequired));
    assert_eq!(world.act(acting(2), grant(9, "a", &["audit:read"])), Err(Rejection::NotFound));
    world.act(acting(1), grant(3, "a", &[of_owners])).expect("a grant");
    assert!(!world.holds_permission(3, of_owners), "it opens no endpoint");
    assert_eq!(world.act(acting(3), grant(3, "b", &[of_owners])), Err(missing(of_owners)));
    assert_eq!(world.act(acting(2), grant(3, "a", &["audit:read"])), Err(missing(of_owners)));
    let revoke = RevokeResource { user: user(3), resource: "a".into() };
    assert_eq!(world.act(acting(2), revoke.clone()), Err(missing(of_owners)));
    assert_eq!(world.act(acting(1), revoke), Ok(()));
}

#[test]
fn grants_for_resources_end_with_the_membership() {
    let mut world = World::with_organization(&[MEMBER]);
    for resource in 0..600 {
        world.act(acting(1), grant(2, resource, &["audit:read"])).expect("a grant");
    }
    world.act(acting(1), RemoveMember { user: user(2) }).expect("a member");
    world.add(2, MEMBER).expect("a member");
    assert_eq!(world.granted_for(2, "599"), None);
    world.act(acting(1), grant(2, 599, &["audit:read"])).expect("a grant");
    assert_eq!([world.sweep(), world.sweep()], [0, 1]);
    assert_eq!((world.count::<ResourceGrant>(), world.granted_for(2, "599")), (1, Some(1)));
    world.act(acting(1), Delete).expect("an organization");
    while world.sweep() > 0 {}
    assert_eq!(world.count::<ResourceGrant>(), 0);
}

/// Records that count their lookups, and fail at a scan.
struct Lookups<'a>(&'a World, AtomicUsize);

impl Records for Lookups<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.1.fetch_add(1, Ordering::Relaxed);
        Records::get(&self.0.records, key)
    }

    fn scan(&self, _: &[u8], _: Option<&[u8]>, _: Visit<'_>) -> Result<(), StorageError> {
        panic!("a scan")
    }
}

#[test]
fn the_grant_for_a_resource_is_read_without_a_scan() {
    let mut world = World::with_organization(&[MEMBER]);
    for resource in 0..10 {
        world.act(acting(1), grant(2, resource, &["audit:read"])).expect("a grant");
    }
    let records = Lookups(&world, 0.into());
    let member = world.member(2).expect("a member");
    let found = View::new(&records, TENANT).resource_grant(&member, "9").expect("no fault");
    assert_eq!((found.is_some(), records.1.into_inner()), (true, 3));
}
