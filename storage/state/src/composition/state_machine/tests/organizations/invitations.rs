//! Invitations: who accepts them, and what remains.

use super::*;
use crate::identity::organizations::{AcceptListedInvitation, Invitee};
use crate::testing::fixtures::accounts::update_account;

#[test]
fn an_invitation_is_accepted_once_by_its_address() {
    let mut world = World::with_organization(&[]);
    world.register(2).expect("a session");
    world.register(3).expect("a session");
    world.act(acting(1), invite(2, MEMBER, 51)).expect("an invitation");
    world.act(acting(1), invite(2, ADMIN, 50)).expect("an invitation");
    assert_eq!(world.member_counts().invitations, 1);
    let stranger = world.propose_as(acting(3), accept(2, 50));
    assert_eq!(stranger.err(), Some(Rejection::InvitedAddressDiffers));
    let accepted = world.propose_as(acting(2), accept(2, 50)).expect("a member");
    assert_eq!((accepted.member.role, accepted.session), (ADMIN, None));
    assert!(world.user(2).profile.email_verified, "the link was mailed to the address");
    assert_eq!(world.propose_as(acting(2), accept(2, 50)).err(), Some(Rejection::TokenUsed));
    let other = world.propose_as(acting(2), accept(2, 51));
    assert_eq!(other.err(), Some(Rejection::InvalidToken), "it was replaced");
    assert_eq!((world.member_counts().invitations, world.member_counts().total), (0, 2));
    assert_eq!(world.act(acting(1), invite(2, MEMBER, 52)), Err(Rejection::MemberAlreadyExists));
}

#[test]
fn two_invitations_of_one_address_create_one_user() {
    let mut world = World::with_organization(&[]);
    world.propose_as(acting(1), create(2)).expect("an organization");
    world.act(acting(1), invite(9, MEMBER, 50)).expect("an invitation");
    let elsewhere = Authorization { organization: Some(org(2)), ..acting(1).into() };
    let command = EncodedCommand::new(&invite(9, MEMBER, 51)).expect("a command");
    assert!(world.outcome_of(TENANT, elsewhere, command).result.is_ok());
    let first = world.propose_as(Principal::Anonymous, register_by(9, 50, 9)).expect("a member");
    assert!(first.session.is_some() && first.profile.email_verified);
    let records = world.records.clone();
    let second = world.propose_as(Principal::Anonymous, register_by(9, 51, 10));
    assert_eq!(second.err(), Some(Rejection::EmailAlreadyExists));
    assert_eq!(world.records, records, "the second invitation can still be accepted");
    let session = Principal::User { user: user(9), session: session(9) };
    assert!(world.propose_as(session, accept(9, 51)).is_ok());
}

#[test]
fn a_revoked_or_expired_invitation_is_invalid() {
    let mut world = World::with_organization(&[]);
    for (number, token) in [(8, 50), (9, 51)] {
        world.act(acting(1), invite(number, MEMBER, token)).expect("an invitation");
    }
    let revoke = RevokeInvitation { id: InvitationId::new(1, 50) };
    assert_eq!(world.act(acting(1), revoke.clone()), Ok(()));
    assert_eq!(world.act(acting(1), revoke), Err(Rejection::NotFound));
    world.pass(HOUR);
    world.sweep();
    assert_eq!((world.count::<Invitation>(), world.member_counts().invitations), (0, 0));
    assert_eq!(world.count::<Invitee>(), 0);
    for (number, token) in [(8, 50), (9, 51)] {
        let late = world.propose_as(Principal::Anonymous, register_by(number, token, 9));
        assert_eq!(late.err(), Some(Rejection::InvalidToken), "{token}");
    }
}

#[test]
fn invitations_of_a_deleted_account_end() {
    let mut world = World::with_organization(&[]);
    world.register(2).expect("a session");
    world.must(update_account(|update| {
        (update.user, update.email_verified) = (user(2), Some(true));
    }));
    world.act(acting(1), invite(2, MEMBER, 50)).expect("an invitation");
    assert_eq!(world.propose_as(acting(2), DeleteOwnAccount { verified: Some(1) }), Ok(()));
    assert_eq!((world.count::<Invitation>(), world.member_counts().invitations), (0, 0));
    assert!(!world.is_pending(2, 50));
}

#[test]
fn an_invitation_that_is_sent_again_has_another_token() {
    let mut world = World::with_organization(&[]);
    world.register(2).expect("a session");
    world.act(acting(1), invite(2, MEMBER, 50)).expect("an invitation");
    let Invite { mail, limit, .. } = invite(2, MEMBER, 51);
    let resend = ResendInvitation { id: InvitationId::new(1, 50), mail, limit };
    world.act(acting(1), resend).expect("an invitation");
    assert_eq!(world.count_events("organization.invite_resent"), 1);
    let earlier = world.propose_as(acting(2), accept(2, 50));
    assert_eq!(earlier.err(), Some(Rejection::InvalidToken));
    assert!(world.propose_as(acting(2), accept(2, 51)).is_ok());
}

#[test]
fn an_administrator_cannot_extend_the_invitation_of_an_owner() {
    let mut world = World::with_organization(&[ADMIN]);
    world.act(acting(1), invite(9, OWNER, 50)).expect("an invitation");
    let Invite { mail, limit, .. } = invite(9, OWNER, 51);
    let resend = ResendInvitation { id: InvitationId::new(1, 50), mail, limit };
    assert_eq!(world.act(acting(2), resend), Err(Rejection::OwnerRequired));
}

#[test]
fn an_invitation_inherits_nothing_from_the_one_that_it_replaces() {
    let mut world = World::with_organization(&[ADMIN]);
    let mut first = invite(9, OWNER, 50);
    first.invitation.permissions = permissions(&["billing:write"]);
    world.act(acting(1), first).expect("an invitation");
    assert_eq!(world.act(acting(2), invite(9, OWNER, 51)), Err(Rejection::OwnerRequired));
    assert!(world.is_pending(9, 50), "a rejected invitation replaces none");
    let second = world.act(acting(2), invite(9, VIEWER, 52)).expect("an invitation");
    assert_eq!((second.role, second.invited_by), (VIEWER, Some(user(2))));
    assert!(second.permissions.is_empty() && !world.is_pending(9, 50));
    assert_eq!(world.count_events("organization.invite_revoked"), 1);
    world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
    assert_eq!((world.count::<Invitation>(), world.count::<Invitee>()), (0, 0));
}

#[test]
fn no_invitation_outlives_a_membership() {
    let mut world = World::with_organization(&[]);
    world.register(2).expect("a session");
    world.act(acting(1), invite(2, ADMIN, 50)).expect("an invitation");
    assert_eq!(world.add(2, VIEWER).expect("a member").role, VIEWER);
    assert!(!world.is_pending(2, 50));

    world.act(acting(1), invite(9, ADMIN, 51)).expect("an invitation");
    world.must(update_account(|update| {
        (update.user, update.email) = (user(2), Some(Some(email(9))));
        update.email_verified = Some(true);
    }));
    assert_eq!(listed(&world, 2), [], "a member needs no invitation");
    world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
    assert!(!world.is_pending(9, 51));
    assert_eq!(world.member_counts().invitations, 0);
}

fn listed(world: &World, number: u8) -> Vec<RoleId> {
    let page = world.view().invitations_for(&world.user(number), &PageRequest::all(), world.now);
    page.expect("no fault").items.iter().map(|invitation| invitation.role).collect()
}

fn accept_listed(token: u8) -> AcceptListedInvitation {
    AcceptListedInvitation { organization: org(1), id: InvitationId::new(1, token.into()) }
}

#[test]
fn only_a_verified_account_accepts_without_the_link() {
    let mut world = World::with_organization(&[]);
    world.register(2).expect("a session");
    world.act(acting(1), invite(2, ADMIN, 50)).expect("an invitation");
    assert_eq!(listed(&world, 2), []);
    assert_eq!(world.propose_as(acting(2), accept_listed(50)).err(), Some(Rejection::NotFound));

    world.must(update_account(|update| {
        (update.user, update.email_verified) = (user(2), Some(true))
    }));
    world.pass(HOUR);
    assert_eq!(listed(&world, 2), [], "it has expired");
    world.act(acting(1), invite(2, MEMBER, 51)).expect("an invitation");
    assert_eq!(listed(&world, 2), [MEMBER]);
    for (by, token) in [(1, 51), (2, 50)] {
        let refused = world.propose_as(acting(by), accept_listed(token));
        assert_eq!(refused.err(), Some(Rejection::NotFound));
    }
    let accepted = world.propose_as(acting(2), accept_listed(51)).expect("a member");
    assert_eq!((accepted.member.role, listed(&world, 2)), (MEMBER, Vec::new()));
    assert_eq!(world.propose_as(acting(2), accept(2, 51)).err(), Some(Rejection::TokenUsed));
}
