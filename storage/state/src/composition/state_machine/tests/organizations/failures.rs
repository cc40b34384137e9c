//! Failed mails, and failures of dependencies.

use super::*;
use crate::features::last_mail::MailState;
use crate::frame::outbox::{FailedAttempt, Message, Remove};
use crate::identity::failures::{Dependency, DependencyFailure, RecordFailedMail, RecordResult};

fn rejection(invite: &Invite, status_code: u16) -> RecordFailedMail {
    let attempt = FailedAttempt {
        kind: "invitation".into(),
        email: invite.invitation.email.clone(),
        status_code: Some(status_code),
    };
    RecordFailedMail { id: invite.mail.mail.id, attempt, is_permanent: status_code >= 500 }
}

#[test]
fn an_invitation_shows_the_failure_of_its_last_mail() {
    let mut world = World::with_organization(&[]);
    let [first, second, third] = [50, 51, 52].map(|token| invite(9, MEMBER, token));
    let id = world.act(acting(1), first.clone()).expect("an invitation").id;
    let shown = |world: &World| world.get::<Invitation>((org(1), id))?.delivery_error?.status_code;
    for _ in 0..2 {
        world.propose(rejection(&first, 550)).expect("a record");
        assert_eq!((shown(&world), world.count_events("mail.failed")), (Some(550), 1));
    }
    assert!(world.all_events().pop().expect("an event").is_visible_to(Some(org(1))));

    for Invite { mail, limit, .. } in [second.clone(), third] {
        world.act(acting(1), ResendInvitation { id, mail, limit }).expect("a new mail");
    }
    world.propose(rejection(&second, 550)).expect("a record");
    assert_eq!((shown(&world), world.count_events("mail.failed")), (None, 2));
}

#[test]
fn the_last_mail_stays_failed_if_an_older_one_fails_after_it() {
    let mut world = World::with_organization(&[]);
    let [older, newer] = [50, 51].map(|token| invite(9, MEMBER, token));
    let id = world.act(acting(1), older.clone()).expect("an invitation").id;
    let Invite { mail, limit, .. } = newer.clone();
    world.act(acting(1), ResendInvitation { id, mail, limit }).expect("a new mail");
    for (mail, status_code) in [(&newer, 550), (&older, 554)] {
        world.propose(rejection(mail, status_code)).expect("a record");
        let last = world.view().last_mail(&newer.invitation.email).expect("no fault");
        let last = last.expect("a mail");
        assert_eq!((last.state, last.status_code), (MailState::Failed, Some(550)));
    }
}

#[test]
fn a_delayed_mail_fails_only_if_it_expires() {
    let mut world = World::with_organization(&[]);
    let late = invite(8, MEMBER, 50);
    let lost = invite(9, MEMBER, 51);
    for one in [&late, &lost] {
        world.act(acting(1), one.clone()).expect("an invitation");
        world.propose(rejection(one, 451)).expect("a record");
    }
    world.propose(Remove { channel: Channel::Mail, id: late.mail.mail.id }).expect("a removal");
    assert_eq!(world.count_events("mail.failed"), 0);
    world.pass(HOUR);
    world.sweep();
    assert_eq!(world.count_events("mail.failed"), 1);
    assert_eq!(world.get::<Message>((Channel::Mail, lost.mail.mail.id)), None);
}

#[test]
fn a_failure_ends_with_a_success_or_after_a_week() {
    let mut world = World::new();
    for (id, cause) in [("login", Some("late")), ("password", Some("late")), ("login", None)] {
        let dependency = Dependency::Hook;
        let cause = cause.map(String::from);
        world.propose(RecordResult { dependency, id: id.into(), cause }).expect("a record");
    }
    assert_eq!(world.count::<DependencyFailure>(), 1);
    world.pass(DependencyFailure::LIFETIME);
    world.sweep();
    assert_eq!(world.count::<DependencyFailure>(), 0);
}
