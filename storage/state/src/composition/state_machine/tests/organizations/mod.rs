//! Organizations: members, invitations, roles, and the rules for sessions of members.

mod browser_activity;
mod failures;
mod fairness;
mod grants;
mod guests;
mod invitations;
mod lists;
mod pictures;
mod rules;
mod strangers;
mod tenant_roles;

use super::*;
use crate::features::accounts::Update as UpdateProfile;
use crate::frame::outbox::Channel;
use crate::frame::pagination::PageRequest;
use crate::frame::permission::{Permission, Permissions};
use crate::identity::organizations::{
    AddMember, Changes, Create, Delete, Invitation, InvitationId, Invite, Leave, ListFilter,
    Member, MemberCounts, Memberships, Organization, Removal, RemoveMember, ResendInvitation,
    RevokeInvitation, RoleHolder, SearchEntry, SetRole, SlugOwner, Transfer, Update,
};
use crate::identity::roles::{
    AssignRole, CustomRoleId, DefinePermission, DeleteRole, DeletedRole, PermissionDefinition,
    Role, RoleId, SystemRole, UnassignRole, UpdateRole,
};
use crate::identity::users::{Changes as ProfileChanges, DeleteOwnAccount};
use crate::testing::fixtures::organizations::{
    accept, custom, invite, permissions, register_by, role,
};
use crate::testing::fixtures::roles::{ADMIN, MEMBER, OWNER, VIEWER};

fn missing(permission: &'static str) -> Rejection {
    Rejection::MissingPermission(Permission::new(permission))
}

fn create(number: u8) -> Create {
    let organization = new_organization(org(number), number);
    Create { organization, has_derived_slug: false, owner: None }
}

impl World {
    fn role_of(&self, number: u8) -> RoleId {
        self.member(number).expect("a member").role
    }

    fn search(&self, text: &str) -> Vec<UserId> {
        let filter = ListFilter { search: Some(text.into()), role: None };
        let page = self.view().members(org(1), &filter, &PageRequest::all()).expect("no fault");
        assert_eq!(page.total as usize, page.items.len());
        page.items.into_iter().map(|(member, _)| member.user).collect()
    }
}

#[test]
fn the_founder_owns_an_organization_whoever_is_named() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.register(2).expect("a session");
    let named = Create { owner: Some(user(2)), ..create(1) };
    world.propose_as(acting(1), named).expect("an organization");
    assert_eq!(world.role_of(1), OWNER);
    assert_eq!(world.member(2), None);
    assert_eq!(world.member_counts().with_role(OWNER), 1);
}

#[test]
fn a_slug_is_unique_and_a_derived_one_gets_a_suffix() {
    let mut world = World::with_organization(&[]);
    let mut same = create(2);
    same.organization.slug = "organization-1".into();
    assert_eq!(world.propose_as(acting(1), same.clone()), Err(Rejection::SlugTaken));
    same.has_derived_slug = true;
    let created = world.propose_as(acting(1), same).expect("an organization");
    assert!(created.slug.starts_with("organization-1-"), "{}", created.slug);
    let rename = |slug: &str| {
        let changes = Changes { slug: Some(slug.into()), ..Changes::default() };
        Update { changes }
    };
    assert_eq!(world.act(acting(1), rename(&created.slug)).err(), Some(Rejection::SlugTaken));
    assert!(world.act(acting(1), rename("other")).is_ok());
    assert_eq!(world.get::<SlugOwner>("organization-1"), None, "the old slug is free");
    assert_eq!(world.get::<SlugOwner>("other"), Some(SlugOwner(org(1))));
}

#[test]
fn only_a_server_changes_the_plan() {
    let mut world = World::with_organization(&[]);
    let update = || {
        let changes = Changes { plan: Some("enterprise".into()), ..Changes::default() };
        Update { changes }
    };
    assert_eq!(world.act(acting(1), update()).expect("an organization").plan, "free");
    assert_eq!(world.act(Principal::Operator, update()).expect("one").plan, "enterprise");
}

#[test]
fn the_last_owner_stays() {
    let mut world = World::with_organization(&[ADMIN]);
    let leave = Leave { organization: org(1) };
    assert_eq!(world.propose_as(acting(1), leave.clone()), Err(Rejection::LastOwner));
    assert_eq!(world.set_role(1, 1, ADMIN), Err(Rejection::LastOwner));
    let remove = RemoveMember { user: user(1) };
    assert_eq!(world.act(Principal::Operator, remove), Err(Rejection::LastOwner));
    let unassign = UnassignRole { role: OWNER, user: user(1) };
    assert_eq!(world.act(Principal::Operator, unassign), Err(Rejection::LastOwner));
    let delete = DeleteOwnAccount { verified: Some(1) };
    assert_eq!(world.propose_as(acting(1), delete.clone()), Err(Rejection::LastOwner));
    assert!(world.set_role(1, 2, OWNER).is_ok());
    assert_eq!(world.propose_as(acting(1), delete), Ok(()));
    assert_eq!(world.propose_as(acting(2), leave), Err(Rejection::LastOwner));
    assert_eq!((world.member_counts().total, world.member_counts().with_role(OWNER)), (1, 1));
}

#[test]
fn an_organization_ends_with_its_only_member() {
    let mut world = World::with_organization(&[]);
    assert_eq!(world.propose_as(acting(1), DeleteOwnAccount { verified: Some(1) }), Ok(()));
    assert_eq!(world.get::<Organization>(org(1)), None);
    assert!(world.has_event("organization.deleted"));
    world.sweep();
    assert_eq!(world.count::<MemberCounts>() + world.count_jobs::<Removal>(), 0);
}

#[test]
fn a_transfer_replaces_the_owner() {
    let mut world = World::with_organization(&[MEMBER, ADMIN]);
    let transfer = |number| Transfer { user: user(number) };
    assert_eq!(world.act(acting(3), transfer(3)).err(), Some(Rejection::OwnerRequired));
    assert!(world.act(acting(1), transfer(2)).is_ok());
    assert_eq!((world.role_of(1), world.role_of(2)), (ADMIN, OWNER));
    assert!(world.act(Principal::Operator, transfer(3)).is_ok());
    assert_eq!((world.role_of(2), world.role_of(3)), (ADMIN, OWNER));
    assert!(world.act(acting(3), transfer(3)).is_ok());
    assert_eq!(world.role_of(3), OWNER);
}

#[test]
fn a_suspended_member_does_not_become_the_owner() {
    let mut world = World::with_organization(&[MEMBER]);
    let suspended = Member { is_suspended: true, ..world.member(2).expect("a member") };
    world.change(|context| Ok(context.put::<Member>((org(1), user(2)), &suspended)?));
    let transferred = world.act(acting(1), Transfer { user: user(2) });
    assert_eq!(transferred.err(), Some(Rejection::AccountSuspended));
    assert_eq!((world.role_of(1), world.role_of(2)), (OWNER, MEMBER));
}

#[test]
fn nobody_grants_what_they_do_not_hold() {
    let mut world = World::with_organization(&[ADMIN, MEMBER, VIEWER]);
    for (by, number, role) in [(3, 3, ADMIN), (3, 4, ADMIN)] {
        let refused = world.set_role(by, number, role);
        assert!(matches!(refused, Err(Rejection::MissingPermission(_))), "{by} {refused:?}");
    }
    for (number, role) in [(3, OWNER), (2, OWNER), (1, VIEWER)] {
        assert_eq!(world.set_role(2, number, role), Err(Rejection::OwnerRequired));
    }
    let remove = RemoveMember { user: user(1) };
    assert_eq!(world.act(acting(2), remove), Err(Rejection::OwnerRequired));
    assert_eq!(
        world.act(acting(3), role(1, &["billing:read"])).err(),
        Some(missing("billing:read"))
    );
    assert_eq!(world.act(acting(2), role(1, &["*"])).err(), Some(missing("*")));
    let unknown = Rejection::UnknownPermission(Permission::new("projects:read"));
    assert_eq!(world.act(acting(1), role(1, &["projects:read"])).err(), Some(unknown));
    let direct =
        SetRole { user: user(4), role: None, permissions: Some(permissions(&["audit:read"])) };
    assert_eq!(world.act(acting(3), direct.clone()), Err(missing("audit:read")));
    assert!(world.act(acting(2), direct).is_ok());
    // Now user 3 cannot change user 4, who holds more.
    assert_eq!(world.set_role(3, 4, VIEWER), Err(missing("audit:read")));
}

#[test]
fn a_user_cannot_add_others_without_an_invitation() {
    let mut world = World::with_organization(&[]);
    world.register(2).expect("a session");
    let add = AddMember { user: user(2), role: MEMBER, permissions: Permissions::default() };
    assert_eq!(world.act(acting(1), add), Err(Rejection::InsufficientPermissions));
    assert!(world.add(2, MEMBER).is_ok());
    assert_eq!(world.add(2, ADMIN), Err(Rejection::MemberAlreadyExists));
}

#[test]
fn a_changed_role_applies_at_once() {
    let mut world = World::with_organization(&[VIEWER]);
    world.act(acting(1), role(1, &["billing:read"])).expect("a role");
    world.act(acting(1), AssignRole { role: custom(1), user: user(2) }).expect("a member");
    let may = |world: &World, permission| {
        let member = world.member(2).expect("a member");
        world.view().grants(&member).expect("no fault").include(&Permission::new(permission))
    };
    assert!(may(&world, "billing:read") && !may(&world, "billing:write"));
    let update = UpdateRole {
        id: CustomRoleId::new(1, 1),
        name: None,
        description: None,
        permissions: Some(permissions(&["billing:write"])),
    };
    assert!(world.act(acting(1), update).is_ok());
    assert!(may(&world, "billing:write") && !may(&world, "billing:read"));
}

#[test]
fn a_deleted_role_grants_nothing_and_leaves_its_members() {
    let mut world = World::with_organization(&[VIEWER, VIEWER]);
    world.act(acting(1), role(1, &["billing:read"])).expect("a role");
    world.act(acting(1), AssignRole { role: custom(1), user: user(2) }).expect("a member");
    assert_eq!(world.set_role(1, 3, custom(1)).map(|member| member.role), Ok(custom(1)));
    assert_eq!(world.member_counts().with_role(custom(1)), 2);
    let delete = DeleteRole { id: CustomRoleId::new(1, 1) };
    assert_eq!(world.act(acting(1), delete), Ok(()));
    for number in [2, 3] {
        let member = world.member(number).expect("a member");
        let grants = world.view().grants(&member).expect("no fault");
        assert!(!grants.include(&Permission::new("billing:read")), "{number}");
    }
    assert_eq!(world.set_role(1, 2, custom(1)), Err(Rejection::RoleNotFound));
    assert_eq!(world.sweep(), 1);
    assert_eq!((world.role_of(2), world.role_of(3)), (VIEWER, VIEWER));
    assert_eq!(world.member(2).expect("a member").further_roles, []);
    assert_eq!(world.member_counts().with_role(custom(1)), 0);
    assert_eq!(world.count_jobs::<DeletedRole>(), 0);
}

#[test]
fn the_loss_of_a_role_grants_nothing() {
    let mut world = World::with_organization(&[ADMIN, VIEWER]);
    for number in [2, 3] {
        let role = world.role_of(number);
        world.act(acting(1), UnassignRole { role, user: user(number) }).expect("a member");
        assert_eq!(world.role_of(number), VIEWER);
    }
    let unassign = UnassignRole { role: MEMBER, user: user(3) };
    assert_eq!(world.act(acting(1), unassign), Err(Rejection::NotFound));
}

#[test]
fn a_member_gains_no_permission_by_giving_up_a_role() {
    let mut world = World::with_organization(&[VIEWER]);
    world.act(acting(1), role(1, &["roles:write"])).expect("a role");
    world.set_role(1, 2, custom(1)).expect("a member");
    let unassign = || UnassignRole { role: custom(1), user: user(2) };
    let unassigned = world.act(acting(2), unassign()).map(drop);
    for result in [unassigned, world.act(acting(2), DeleteRole { id: CustomRoleId::new(1, 1) })] {
        assert!(matches!(result, Err(Rejection::MissingPermission(_))), "{result:?}");
    }
    world.act(acting(1), unassign()).expect("a member");
    assert_eq!(world.role_of(2), VIEWER);

    // A group could make another holder of the role a member.
    world.act(acting(1), AssignRole { role: custom(1), user: user(2) }).expect("a member");
    let delete = || DeleteRole { id: CustomRoleId::new(1, 1) };
    assert!(matches!(world.act(acting(2), delete()), Err(Rejection::MissingPermission(_))));
    world.set_role(1, 2, MEMBER).expect("a member");
    world.act(acting(2), delete()).expect("a deletion");
}

#[test]
fn a_defined_permission_can_be_granted() {
    let mut world = World::with_organization(&[]);
    let define = || {
        let permission = Permission::parse_any("projects:read").expect("a permission");
        let (name, description, category) = ("Projects".into(), String::new(), String::new());
        DefinePermission {
            definition: PermissionDefinition {
                permission,
                name,
                description,
                category,
                roles: Vec::new(),
            },
        }
    };
    assert!(world.propose_as(Principal::Operator, define()).is_ok());
    let again = world.propose_as(Principal::Operator, define());
    assert_eq!(again, Err(Rejection::PermissionAlreadyExists));
    for (number, text) in [(1, "projects:read"), (2, "projects:*")] {
        assert!(world.act(acting(1), role(number, &[text])).is_ok(), "{text}");
    }
    assert!(world.act(acting(1), role(3, &["projects:write"])).is_err());
}

#[test]
fn a_deleted_organization_is_removed_in_steps() {
    let mut world = World::with_organization(&[]);
    for number in 2..=230 {
        world.register(number).expect("a session");
        world.add(number, MEMBER).expect("a member");
    }
    world.act(acting(1), role(1, &["billing:read"])).expect("a role");
    world.act(acting(1), invite(250, MEMBER, 250)).expect("an invitation");
    assert_eq!(world.act(acting(1), Delete), Ok(()));
    assert_eq!(world.get::<SlugOwner>("organization-1"), None);
    let authorized = world.act(acting(1), role(2, &[]));
    assert_eq!(authorized.err(), Some(Rejection::OrganizationNotFound));
    let mut steps = 1;
    while world.sweep() == 0 {
        steps += 1;
        assert!(steps < 20);
    }
    assert!(steps > 1, "so many members are more than one step");
    let prefixes = [
        record::range::<Member>(TENANT, ()),
        record::range::<Memberships>(TENANT, ()),
        record::range::<RoleHolder>(TENANT, ()),
        record::range::<SearchEntry>(TENANT, ()),
        record::range::<MemberCounts>(TENANT, ()),
        record::range::<Role>(TENANT, ()),
        record::range::<Invitation>(TENANT, ()),
        record::range::<crate::identity::organizations::Invitee>(TENANT, ()),
        record::range::<crate::frame::job::StoredJob>(TENANT, ()),
    ];
    for prefix in prefixes {
        assert_eq!(world.count_under(&prefix), 0, "{prefix:?}");
    }
    assert!(!world.is_pending(250, 250), "the invitation can no longer be accepted");
}
