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

/// Number of the first role that a test creates.
const CUSTOM_ROLE: u8 = 1;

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
        let page = self.view().members(org(ACME), &filter, &PageRequest::all()).expect("no fault");
        assert_eq!(page.total as usize, page.items.len());
        page.items.into_iter().map(|(member, _)| member.user).collect()
    }
}

#[test]
fn the_founder_owns_an_organization_whoever_is_named() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    world.register(BOB).expect("a session");
    let named = Create { owner: Some(user(BOB)), ..create(ACME) };
    world.propose_as(acting(ALICE), named).expect("an organization");
    assert_eq!(world.role_of(ALICE), OWNER);
    assert_eq!(world.member(BOB), None);
    assert_eq!(world.member_counts().with_role(OWNER), 1);
}

#[test]
fn a_slug_is_unique_and_a_derived_one_gets_a_suffix() {
    let mut world = World::with_organization(&[]);
    let mut same = create(GLOBEX);
    same.organization.slug = "organization-1".into();
    assert_eq!(world.propose_as(acting(ALICE), same.clone()), Err(Rejection::SlugTaken));
    same.has_derived_slug = true;
    let created = world.propose_as(acting(ALICE), same).expect("an organization");
    assert!(created.slug.starts_with("organization-1-"), "{}", created.slug);
    let rename = |slug: &str| {
        let changes = Changes { slug: Some(slug.into()), ..Changes::default() };
        Update { changes }
    };
    assert_eq!(world.act(acting(ALICE), rename(&created.slug)).err(), Some(Rejection::SlugTaken));
    assert!(world.act(acting(ALICE), rename("other")).is_ok());
    assert_eq!(world.get::<SlugOwner>("organization-1"), None, "the old slug is free");
    assert_eq!(world.get::<SlugOwner>("other"), Some(SlugOwner(org(ACME))));
}

#[test]
fn only_a_server_changes_the_plan() {
    let mut world = World::with_organization(&[]);
    let update = || {
        let changes = Changes { plan: Some("enterprise".into()), ..Changes::default() };
        Update { changes }
    };
    assert_eq!(world.act(acting(ALICE), update()).expect("an organization").plan, "free");
    assert_eq!(world.act(Principal::Operator, update()).expect("one").plan, "enterprise");
}

#[test]
fn the_last_owner_stays() {
    let mut world = World::with_organization(&[ADMIN]);
    let leave = Leave { organization: org(ACME) };
    assert_eq!(world.propose_as(acting(ALICE), leave.clone()), Err(Rejection::LastOwner));
    assert_eq!(world.set_role(ALICE, ALICE, ADMIN), Err(Rejection::LastOwner));
    let remove = RemoveMember { user: user(ALICE) };
    assert_eq!(world.act(Principal::Operator, remove), Err(Rejection::LastOwner));
    let unassign = UnassignRole { role: OWNER, user: user(ALICE) };
    assert_eq!(world.act(Principal::Operator, unassign), Err(Rejection::LastOwner));
    let delete = DeleteOwnAccount { verified: Some(FIRST_PASSWORD) };
    assert_eq!(world.propose_as(acting(ALICE), delete.clone()), Err(Rejection::LastOwner));
    assert!(world.set_role(ALICE, BOB, OWNER).is_ok());
    assert_eq!(world.propose_as(acting(ALICE), delete), Ok(()));
    assert_eq!(world.propose_as(acting(BOB), leave), Err(Rejection::LastOwner));
    assert_eq!((world.member_counts().total, world.member_counts().with_role(OWNER)), (1, 1));
}

#[test]
fn an_organization_ends_with_its_only_member() {
    let mut world = World::with_organization(&[]);
    assert_eq!(
        world.propose_as(acting(ALICE), DeleteOwnAccount { verified: Some(FIRST_PASSWORD) }),
        Ok(())
    );
    assert_eq!(world.get::<Organization>(org(ACME)), None);
    assert!(world.has_event("organization.deleted"));
    world.sweep();
    assert_eq!(world.count::<MemberCounts>() + world.count_jobs::<Removal>(), 0);
}

#[test]
fn a_transfer_replaces_the_owner() {
    let mut world = World::with_organization(&[MEMBER, ADMIN]);
    let transfer = |number| Transfer { user: user(number) };
    assert_eq!(world.act(acting(CAROL), transfer(CAROL)).err(), Some(Rejection::OwnerRequired));
    assert!(world.act(acting(ALICE), transfer(BOB)).is_ok());
    assert_eq!((world.role_of(ALICE), world.role_of(BOB)), (ADMIN, OWNER));
    assert!(world.act(Principal::Operator, transfer(CAROL)).is_ok());
    assert_eq!((world.role_of(BOB), world.role_of(CAROL)), (ADMIN, OWNER));
    assert_eq!(world.act(acting(CAROL), transfer(CAROL)).err(), Some(Rejection::TransferToSelf));
    assert_eq!(world.role_of(CAROL), OWNER);
}

#[test]
fn a_suspended_member_does_not_become_the_owner() {
    let mut world = World::with_organization(&[MEMBER]);
    let suspended = Member { is_suspended: true, ..world.member(BOB).expect("a member") };
    world.change(|context| Ok(context.put::<Member>((org(ACME), user(BOB)), &suspended)?));
    let transferred = world.act(acting(ALICE), Transfer { user: user(BOB) });
    assert_eq!(transferred.err(), Some(Rejection::AccountSuspended));
    assert_eq!((world.role_of(ALICE), world.role_of(BOB)), (OWNER, MEMBER));
}

#[test]
fn nobody_grants_what_they_do_not_hold() {
    let mut world = World::with_organization(&[ADMIN, MEMBER, VIEWER]);
    for (by, number, role) in [(CAROL, CAROL, ADMIN), (CAROL, DAVE, ADMIN)] {
        let refused = world.set_role(by, number, role);
        assert!(matches!(refused, Err(Rejection::MissingPermission(_))), "{by} {refused:?}");
    }
    for (number, role) in [(CAROL, OWNER), (BOB, OWNER), (ALICE, VIEWER)] {
        assert_eq!(world.set_role(BOB, number, role), Err(Rejection::OwnerRequired));
    }
    let remove = RemoveMember { user: user(ALICE) };
    assert_eq!(world.act(acting(BOB), remove), Err(Rejection::OwnerRequired));
    assert_eq!(
        world.act(acting(CAROL), role(CUSTOM_ROLE, &["billing:read"])).err(),
        Some(missing("billing:read"))
    );
    assert_eq!(world.act(acting(BOB), role(CUSTOM_ROLE, &["*"])).err(), Some(missing("*")));
    let unknown = Rejection::UnknownPermission(Permission::new("projects:read"));
    assert_eq!(
        world.act(acting(ALICE), role(CUSTOM_ROLE, &["projects:read"])).err(),
        Some(unknown)
    );
    let direct =
        SetRole { user: user(DAVE), role: None, permissions: Some(permissions(&["audit:read"])) };
    assert_eq!(world.act(acting(CAROL), direct.clone()), Err(missing("audit:read")));
    assert!(world.act(acting(BOB), direct).is_ok());
    // Now Carol cannot change Dave, who holds more.
    assert_eq!(world.set_role(CAROL, DAVE, VIEWER), Err(missing("audit:read")));
}

#[test]
fn a_user_cannot_add_others_without_an_invitation() {
    let mut world = World::with_organization(&[]);
    world.register(BOB).expect("a session");
    let add = AddMember { user: user(BOB), role: MEMBER, permissions: Permissions::default() };
    assert_eq!(world.act(acting(ALICE), add), Err(Rejection::InsufficientPermissions));
    assert!(world.add(BOB, MEMBER).is_ok());
    assert_eq!(world.add(BOB, ADMIN), Err(Rejection::MemberAlreadyExists));
}

#[test]
fn a_changed_role_applies_at_once() {
    let mut world = World::with_organization(&[VIEWER]);
    world.act(acting(ALICE), role(CUSTOM_ROLE, &["billing:read"])).expect("a role");
    world
        .act(acting(ALICE), AssignRole { role: custom(CUSTOM_ROLE), user: user(BOB) })
        .expect("a member");
    let may = |world: &World, permission| {
        let member = world.member(BOB).expect("a member");
        world.view().grants(&member).expect("no fault").include(&Permission::new(permission))
    };
    assert!(may(&world, "billing:read") && !may(&world, "billing:write"));
    let update = UpdateRole {
        id: CustomRoleId::new(1, CUSTOM_ROLE.into()),
        name: None,
        description: None,
        permissions: Some(permissions(&["billing:write"])),
    };
    assert!(world.act(acting(ALICE), update).is_ok());
    assert!(may(&world, "billing:write") && !may(&world, "billing:read"));
}

#[test]
fn a_deleted_role_grants_nothing_and_leaves_its_members() {
    let mut world = World::with_organization(&[VIEWER, VIEWER]);
    world.act(acting(ALICE), role(CUSTOM_ROLE, &["billing:read"])).expect("a role");
    world
        .act(acting(ALICE), AssignRole { role: custom(CUSTOM_ROLE), user: user(BOB) })
        .expect("a member");
    assert_eq!(
        world.set_role(ALICE, CAROL, custom(CUSTOM_ROLE)).map(|member| member.role),
        Ok(custom(CUSTOM_ROLE))
    );
    assert_eq!(world.member_counts().with_role(custom(CUSTOM_ROLE)), 2);
    let delete = DeleteRole { id: CustomRoleId::new(1, CUSTOM_ROLE.into()) };
    assert_eq!(world.act(acting(ALICE), delete), Ok(()));
    for number in [BOB, CAROL] {
        let member = world.member(number).expect("a member");
        let grants = world.view().grants(&member).expect("no fault");
        assert!(!grants.include(&Permission::new("billing:read")), "{number}");
    }
    assert_eq!(world.set_role(ALICE, BOB, custom(CUSTOM_ROLE)), Err(Rejection::RoleNotFound));
    assert_eq!(world.sweep(), 1);
    assert_eq!((world.role_of(BOB), world.role_of(CAROL)), (VIEWER, VIEWER));
    assert_eq!(world.member(BOB).expect("a member").further_roles, []);
    assert_eq!(world.member_counts().with_role(custom(CUSTOM_ROLE)), 0);
    assert_eq!(world.count_jobs::<DeletedRole>(), 0);
}

#[test]
fn the_loss_of_a_role_grants_nothing() {
    let mut world = World::with_organization(&[ADMIN, VIEWER]);
    for number in [BOB, CAROL] {
        let role = world.role_of(number);
        world.act(acting(ALICE), UnassignRole { role, user: user(number) }).expect("a member");
        assert_eq!(world.role_of(number), VIEWER);
    }
    let unassign = UnassignRole { role: MEMBER, user: user(CAROL) };
    assert_eq!(world.act(acting(ALICE), unassign), Err(Rejection::NotFound));
}

#[test]
fn an_administrator_keeps_nothing_of_his_own_grants_after_a_demotion() {
    type Demotion = fn(&mut World) -> Result<Member, Rejection>;
    let demotions: [Demotion; 3] = [
        |world| world.set_role(ALICE, BOB, VIEWER),
        |world| world.act(acting(ALICE), AssignRole { role: VIEWER, user: user(BOB) }),
        |world| world.act(acting(ALICE), UnassignRole { role: ADMIN, user: user(BOB) }),
    ];
    for demote in demotions {
        let mut world = World::with_organization(&[ADMIN]);
        let wanted = ["members:write", "roles:write"];
        world.act(acting(BOB), role(CUSTOM_ROLE, &wanted)).expect("a role");
        let assign = AssignRole { role: custom(CUSTOM_ROLE), user: user(BOB) };
        world.act(acting(BOB), assign).expect("a member");
        let direct =
            SetRole { user: user(BOB), role: None, permissions: Some(permissions(&wanted)) };
        let bob = world.act(acting(BOB), direct).expect("a member");
        assert_eq!(bob.further_roles, [custom(CUSTOM_ROLE)]);

        let bob = demote(&mut world).expect("a member");
        assert_eq!(Vec::from_iter(bob.roles()), [VIEWER]);
        assert!(bob.permissions.is_empty());
        assert!(world.set_role(BOB, BOB, ADMIN).is_err());
    }
}

#[test]
fn a_member_gains_no_permission_by_giving_up_a_role() {
    let mut world = World::with_organization(&[VIEWER]);
    world.act(acting(ALICE), role(CUSTOM_ROLE, &["roles:write"])).expect("a role");
    world.set_role(ALICE, BOB, custom(CUSTOM_ROLE)).expect("a member");
    let unassign = || UnassignRole { role: custom(CUSTOM_ROLE), user: user(BOB) };
    let unassigned = world.act(acting(BOB), unassign()).map(drop);
    for result in [
        unassigned,
        world.act(acting(BOB), DeleteRole { id: CustomRoleId::new(1, CUSTOM_ROLE.into()) }),
    ] {
        assert!(matches!(result, Err(Rejection::MissingPermission(_))), "{result:?}");
    }
    world.act(acting(ALICE), unassign()).expect("a member");
    assert_eq!(world.role_of(BOB), VIEWER);
}

#[test]
fn a_defined_permission_can_be_granted() {
    let mut world = World::with_organization(&[]);
    let define = || {
        let permission = Permission::parse_any("projects:read").expect("a permission");
        let name = "Projects".into();
        let description = String::new();
        let category = String::new();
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
    for (number, text) in [(CUSTOM_ROLE, "projects:read"), (CUSTOM_ROLE + 1, "projects:*")] {
        let mut create = role(number, &[text]);
        create.role.name = text.into();
        assert!(world.act(acting(ALICE), create).is_ok(), "{text}");
    }
    assert!(world.act(acting(ALICE), role(CUSTOM_ROLE + 2, &["projects:write"])).is_err());
}

#[test]
fn a_deleted_organization_is_removed_in_steps() {
    let mut world = World::with_organization(&[]);
    for number in 2..=230 {
        world.register(number).expect("a session");
        world.add(number, MEMBER).expect("a member");
    }
    world.act(acting(ALICE), role(CUSTOM_ROLE, &["billing:read"])).expect("a role");
    let invitee = 250;
    let invitation_token = 250;
    world.act(acting(ALICE), invite(invitee, MEMBER, invitation_token)).expect("an invitation");
    assert_eq!(world.act(acting(ALICE), Delete), Ok(()));
    assert_eq!(world.get::<SlugOwner>("organization-1"), None);
    let authorized = world.act(acting(ALICE), role(CUSTOM_ROLE + 1, &[]));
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
    assert!(
        !world.is_pending(invitee, invitation_token),
        "the invitation can no longer be accepted"
    );
}
