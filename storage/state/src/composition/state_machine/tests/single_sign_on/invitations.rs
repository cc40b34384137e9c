//! Invited people who join by single sign-on.

use super::*;
use crate::identity::organizations::{AcceptInvitation, Invitation, RemoveMember};
use crate::testing::fixtures::organizations::invite;

impl World {
    /// Invites an employee of the first organization to the organization with this number.
    fn invite_employee(&mut self, number: u8, name: &str, role: RoleId, token: u8) {
        let mut invite = invite(5, role, token);
        invite.invitation.email = format!("{name}@acme1.example");
        invite.invitation.permissions = [Permission::new("billing:write")].into_iter().collect();
        self.set_up(number, invite);
    }
}

#[test]
fn a_login_accepts_the_invitation_of_its_own_organization() {
    let mut world = World::with_connections();
    world.invite_employee(1, "alice", ADMIN, 50);
    world.invite_employee(2, "alice", ADMIN, 51);
    world.enter(5, employee(1, "alice")).expect("a session");
    world.enter(6, employee(1, "alice")).expect("a session");
    assert_eq!((world.role_in(1, 5), world.role_in(2, 5)), (Some(ADMIN), None));
    let member = world.get::<Member>((organization(1), user(5))).expect("a member");
    assert!(member.permissions.covers(&Permission::new("billing:write")));
    assert!(world.has_event("organization.invite_accepted"));
    assert!(!world.has_event("organization.invite_revoked"));
    assert_eq!(world.count::<Invitation>(), 1);

    world.set_up(1, RemoveMember { user: user(5) });
    assert_eq!(world.enter(7, employee(1, "alice")).err(), Some(Rejection::AddressRemoved));
    let alice = Principal::User { user: user(5), session: session(6) };
    let again = world.propose_as(alice, AcceptInvitation { token: secret(5, 50) });
    assert_eq!(again.err(), Some(Rejection::TokenUsed));
}

#[test]
fn groups_replace_the_role_and_the_permissions_of_an_invitation() {
    let mut world = World::with_connections();
    world.map(&[("admins", ADMIN)]);
    world.invite_employee(1, "alice", ADMIN, 50);
    world.invite_employee(1, "bob", VIEWER, 51);
    world.enter(5, employee(1, "alice")).expect("a session");
    let bob = Account { groups: vec!["admins".into()], ..employee(1, "bob") };
    world.enter(6, bob).expect("a session");
    assert_eq!((world.role_in(1, 5), world.role_in(1, 6)), (Some(MEMBER), Some(ADMIN)));
    assert!(world.list::<Member>(organization(1)).iter().all(|one| one.permissions.is_empty()));
}

#[test]
fn without_jit_provisioning_only_a_valid_invitation_admits() {
    let mut world = World::with_connections();
    let off = ConnectionChanges { allows_jit_provisioning: Some(false), ..Default::default() };
    world.change_connection(off);
    world.invite_employee(1, "alice", ADMIN, 50);
    world.pass(HOUR);
    assert_eq!(world.enter(5, employee(1, "alice")).err(), Some(Rejection::MembershipRequired));
    world.invite_employee(1, "alice", VIEWER, 51);
    world.enter(5, employee(1, "alice")).expect("a session");
    assert_eq!(world.role_in(1, 5), Some(VIEWER));
}

#[test]
fn a_member_who_moves_to_an_invited_address_ends_its_invitation() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    world.invite_employee(1, "smith", ADMIN, 50);
    world.invite_employee(2, "smith", ADMIN, 51);
    let moved = Account { subject: "alice".into(), ..employee(1, "smith") };
    world.enter(6, moved).expect("a session");
    assert_eq!((world.role_in(1, 5), world.count::<Invitation>()), (Some(MEMBER), 1));
}
