//! Tenant roles, before and after the background has cleaned up.

use std::sync::atomic::AtomicUsize;

use super::super::read_bytes::CountedRecords;
use super::*;
use crate::identity::roles::{CreateTenantRole, DeleteTenantRole, RoleKey, UpdateTenantRole};

const INVITES: &str = "invites:write";
const AUDIT: &str = "audit:read";

fn role_key(text: &str) -> RoleKey {
    text.parse().expect("a key")
}

fn with_permissions(key: &str, texts: &[&'static str]) -> UpdateTenantRole {
    UpdateTenantRole {
        key: role_key(key),
        name: None,
        description: None,
        permissions: Some(permissions(texts)),
    }
}

impl World {
    /// Returns the id as a request names it.
    fn create_tenant_role(&mut self, name: &str, texts: &[&'static str]) -> RoleId {
        let key = role_key(name);
        let permissions = permissions(texts);
        let create =
            CreateTenantRole { key, name: name.into(), description: String::new(), permissions };
        self.propose(create).expect("a role");
        RoleId::Tenant(key, None)
    }

    fn change_tenant_role(&mut self, key: &str, texts: &[&'static str]) {
        self.now = self.now.after_ms(1);
        self.propose(with_permissions(key, texts)).expect("a role");
    }

    /// User 2 is a `lead`, and has invited a `clerk`.
    fn with_invited_clerk() -> Self {
        let mut world = Self::with_organization(&[VIEWER]);
        let lead = world.create_tenant_role("lead", &[INVITES]);
        let clerk = world.create_tenant_role("clerk", &[]);
        world.set_role(1, 2, lead).expect("a member");
        world.act(acting(2), invite(9, clerk, 9)).expect("an invitation");
        world
    }

    fn is_clerk_invited(&self) -> bool {
        self.view().invitation(org(1), InvitationId::new(1, 9)).expect("no fault").is_some()
    }
}

#[test]
fn an_invitation_ends_with_a_change_and_does_not_return_if_that_is_undone() {
    let cases: [(&str, &[&str], &[&str]); 2] =
        [("lead", &[], &[INVITES]), ("clerk", &[AUDIT], &[])];
    for (key, changed, original) in cases {
        let mut world = World::with_invited_clerk();
        for texts in [changed, original] {
            world.change_tenant_role(key, texts);
            assert!(!world.is_clerk_invited(), "{key}");
        }
        world
            .act(acting(2), invite(8, RoleId::Tenant(role_key("clerk"), None), 8))
            .expect("a later invitation");
        world.sweep();
        assert!(!world.is_clerk_invited(), "{key}");
        assert_eq!(world.member_counts().invitations, 1);
    }
}

#[test]
fn a_promotion_restores_no_invitation() {
    let mut world = World::with_invited_clerk();
    world.change_tenant_role("lead", &[]);
    world.set_role(1, 2, ADMIN).expect("a member");
    assert!(!world.is_clerk_invited());
}

#[test]
fn an_invitation_continues_if_both_roles_gain_a_permission() {
    let mut world = World::with_invited_clerk();
    world.change_tenant_role("lead", &[INVITES, AUDIT]);
    world.change_tenant_role("clerk", &[AUDIT]);
    world.sweep();
    assert!(world.is_clerk_invited());
}

#[test]
fn a_key_that_is_created_again_restores_no_grant() {
    let mut world = World::with_organization(&[MEMBER, MEMBER]);
    let clerk = world.create_tenant_role("clerk", &[AUDIT]);
    world.set_role(1, 2, clerk).expect("a member");
    world.register(4).expect("a session");
    world.act(acting(1), invite(4, clerk, 4)).expect("an invitation");
    world.propose(DeleteTenantRole { key: role_key("clerk") }).expect("a role");
    world.create_tenant_role("clerk", &[AUDIT]);
    world.set_role(1, 3, clerk).expect("a member");
    world.propose_as(acting(4), accept(4, 4)).expect("a member");
    let held = world.view().grants(&world.member(2).expect("a member")).expect("no fault");
    assert_eq!(held.roles().collect::<Vec<_>>(), [VIEWER]);
    while world.sweep() > 0 {}
    assert_eq!([2, 3, 4].map(|number| world.role_of(number).name()), ["viewer", "clerk", "viewer"]);
}

#[test]
fn a_change_and_a_deletion_read_as_many_records_with_50_organizations_as_with_two() {
    let reads = |organizations: u8| {
        let mut world = World::with_invited_clerk();
        for number in 2..=organizations {
            world.propose_as(acting(1), create(number)).expect("an organization");
        }
        let records = CountedRecords(&world.records, AtomicUsize::new(0));
        let authorization = Authorization::from(Principal::Operator);
        let applied =
            authorization.check_with(&View::new(&records, TENANT), world.now, |context| {
                with_permissions("lead", &[]).apply(context)?;
                DeleteTenantRole { key: role_key("lead") }.apply(context)
            });
        applied.expect("a role");
        records.1.into_inner()
    };
    assert_eq!(reads(50), reads(2));
}
