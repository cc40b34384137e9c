//! Invitations, setup links and SCIM tokens end with the authority of their author.

use janua_base::rate::Rate;
use janua_state::features::accounts;
use janua_state::identity::organizations::credential_withdrawal::Withdrawal;
use janua_state::testing::fixtures::organizations::set_suspended;

use janua_state::features::accounts::Reactivate;

use super::*;
use crate::scim::RevokeToken;
use crate::setup_links::CompleteSetup;

/// Organization 1 with a second owner, who has issued one credential of each kind.
fn with_author() -> World {
    let mut world = extended(|| World::with_organization(&[OWNER]));
    world.issue_credentials(2);
    world
}

fn manage(world: &mut World, action: Action) {
    world.propose_as(Principal::Operator, Manage { user: user(2), action }).expect("a user");
}

fn expect_invalid(world: &mut World, name: &str) {
    let invalid = Some(Rejection::InvalidToken);
    let accepted = world.propose_as(Principal::Anonymous, register_by(9, 50, 9));
    assert_eq!(accepted.err(), invalid, "{name}");
    assert_eq!(world.act(SetupLink::holder(LINK), CompleteSetup).err(), invalid, "{name}");
    assert_eq!(world.act(ScimToken::holder(SCIM), RevokeToken).err(), invalid, "{name}");
}

#[test]
fn credentials_end_with_their_author_and_stay_invalid_when_the_author_returns() {
    type Cause = fn(&mut World);
    let causes: [(&str, Cause); 6] = [
        ("removal", |world| {
            world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
            world.add(2, OWNER).expect("a member");
        }),
        ("leaving", |world| {
            world.propose_as(acting(2), Leave { organization: org(1) }).expect("a removal");
        }),
        ("another role", |world| {
            world.set_role(1, 2, MEMBER).expect("a member");
            world.set_role(1, 2, OWNER).expect("a member");
        }),
        ("suspension of the account", |world| {
            manage(world, Action::Suspend);
            world.propose_as(Principal::Operator, Reactivate { user: user(2) }).expect("a user");
        }),
        ("suspension of the member", |world| {
            set_suspended(world, true);
            set_suspended(world, false);
        }),
        ("deletion", |world| {
            let delete = accounts::Delete { user: user(2) };
            world.propose_as(Principal::Operator, delete).expect("a deletion");
        }),
    ];
    for (name, cause) in causes {
        let mut world = with_author();
        cause(&mut world);
        assert_eq!(world.credentials(), [0, 0, 0], "{name}");
        assert_eq!(world.member_counts().invitations, 0, "{name}");
        expect_invalid(&mut world, name);
    }
}

#[test]
fn events_record_the_end_of_credentials_and_the_owners_receive_a_mail() {
    let mut world = with_author();
    let seen = world.seen_by(1, |world| {
        world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
    });
    let expected = ["scim_token_revoked", "setup_link_revoked", "invite_revoked", "member_removed"];
    assert_eq!(names(&seen), expected.map(|name| format!("organization.{name}")));
    let mails: Vec<_> = world.notices().into_iter().map(|mail| (mail.kind, mail.to)).collect();
    assert_eq!(mails, [(NoticeKind::ScimTokenEnded, email(1))]);
}

#[test]
fn each_use_of_a_credential_checks_its_author() {
    let mut world = with_author();
    let demoted = Member { role: VIEWER, ..world.member(2).expect("a member") };
    world.change(|context| Ok(context.put::<Member>((org(1), user(2)), &demoted)?));
    assert_eq!(world.credentials(), [1, 1, 1]);
    expect_invalid(&mut world, "a change that has withdrawn nothing");
}

#[test]
fn a_transfer_ends_only_the_credentials_that_need_an_owner() {
    let mut world = extended(|| World::with_organization(&[MEMBER]));
    world.issue_credentials(1);
    world.act(acting(1), invite(8, OWNER, 51)).expect("an invitation");
    world.act(acting(1), Transfer { user: user(2) }).expect("a transfer");
    assert_eq!(world.credentials(), [1, 0, 0]);
    assert_eq!(world.list::<Invitation>(org(1))[0].role, ADMIN);
}

#[test]
fn invitations_end_with_the_custom_role_that_permitted_them() {
    let id = CustomRoleId::new(1, 1);
    let fewer = Some(permissions(&["billing:read"]));
    let update = UpdateRole { id, name: None, description: None, permissions: fewer };
    for is_deleted in [false, true] {
        let mut world = extended(|| World::with_organization(&[MEMBER]));
        world.act(acting(1), role(1, &["invites:write"])).expect("a role");
        world.act(acting(1), AssignRole { role: custom(1), user: user(2) }).expect("a member");
        world.act(acting(1), invite(8, MEMBER, 51)).expect("an invitation");
        world.act(acting(2), invite(9, MEMBER, 50)).expect("an invitation");
        if is_deleted {
            world.act(acting(1), DeleteRole { id }).expect("a deletion");
        } else {
            world.act(acting(1), update.clone()).expect("a role");
        }
        assert_eq!(world.credentials(), [1, 0, 0], "the invitation of the owner remains");
    }
}

#[test]
fn a_token_has_the_author_of_its_setup_link_and_that_of_a_server_has_none() {
    let mut world = with_author();
    let second = SecretHash([203; 32]);
    let third = SecretHash([204; 32]);
    let permission = Some(Permission::new("scim:write"));
    let principal = SetupLink::holder(LINK);
    let holder = Authorization { principal, cookie: None, permission, organization: Some(org(1)) };
    let issue = EncodedCommand::new(&IssueToken { token: second, grace_ms: 0 }).expect("a command");
    assert!(world.outcome_of(TENANT, holder, issue).result.is_ok());
    world
        .act(Principal::Operator, IssueToken { token: third, grace_ms: WEEK_MS })
        .expect("a token");
    world.act(Principal::Operator, invite(8, OWNER, 51)).expect("an invitation");
    assert_eq!(world.get::<ScimToken>(second).expect("a token").author, Some(user(2)));
    world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
    assert_eq!(world.credentials(), [1, 0, 1]);
    assert_eq!(world.get::<ScimToken>(third).expect("a token").author, None);
}

#[test]
fn many_invitations_are_invalid_at_once_and_removed_in_steps() {
    let mut world = extended(|| World::with_organization(&[ADMIN]));
    for number in 10..=250 {
        for token in 1..=3 {
            let mut invite = invite(number, MEMBER, token);
            invite.invitation.id = InvitationId::new(number.into(), token.into());
            if token < 3 {
                invite.invitation.email = format!("{token}.{}", email(number));
            }
            invite.limit.total.rate = Rate::OFF;
            world.act(acting(2), invite).expect("an invitation");
        }
    }
    let before = world.records.clone();
    world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
    let written = world.records.iter().filter(|(key, value)| before.get(*key) != Some(value));
    let removed = before.keys().filter(|key| !world.records.contains_key(*key));
    assert!(written.count() + removed.count() < 2_500);
    world.add(2, ADMIN).expect("a member");
    assert!(world.get::<Invitation>((org(1), InvitationId::new(250, 3))).is_some());
    let accepted = world.propose_as(Principal::Anonymous, register_by(250, 3, 250));
    assert_eq!(accepted.err(), Some(Rejection::InvalidToken));
    world.complete_steps();
    assert_eq!((world.credentials(), world.count_jobs::<Withdrawal>()), ([0, 0, 0], 0));
    assert_eq!(world.count_events("organization.invite_revoked"), 723);
}
