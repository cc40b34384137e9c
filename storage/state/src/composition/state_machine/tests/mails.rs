//! The outbox, and the tokens in mails: used once, for one address, before their expiry.

use janua_base::ids::{MagicLinkId, MessageId};

use super::*;
use crate::features::upstream::{FlowOutcome, NextStep};
use crate::features::{magic_links, password_reset};
use crate::frame::level::{Bucket, Level};
use crate::frame::outbox::{Channel, Length, MAX_STORED, MAX_WAITING, Message, Remove, TokenMail};
use crate::identity::email_verification;
use crate::identity::email_verification::{Confirmation, MailRequested, Requester};
use crate::identity::users::DeleteOwnAccount;
use crate::testing::fixtures::email_changes::{confirm_as, limit, mail, outgoing, secret};
use janua_base::rate::Counter;

/// A registration of the first address, with the mails of this number and the next one.
pub(super) fn register(
    number: u8,
    session: Option<NewSession>,
    mails: u16,
) -> email_verification::Register {
    let mut registration = registration(number, session);
    registration.user.email = Some(email(1));
    email_verification::Register {
        registration,
        verification: mail(mails),
        requester: Requester::Unknown,
        notice: outgoing(mails + 1, Channel::Mail),
        limit: limit(Bucket::Registration, 3),
    }
}

fn confirm(number: u16) -> email_verification::Confirm {
    confirm_as(acting(1), number)
}

fn request_reset(address: String, number: u16) -> password_reset::Request {
    let mail = mail(number);
    let limit = limit(Bucket::PasswordReset, 3);
    password_reset::Request { email: address, mail, limit, device_token: None }
}

fn reset(number: u16) -> password_reset::Complete {
    let token = secret(number);
    let password = "new".into();
    let notice = outgoing(900, Channel::Mail);
    password_reset::Complete { token, password, proof: Default::default(), notice: Some(notice) }
}

pub(super) fn send_link(address: String, number: u16, may_sign_up: bool) -> magic_links::Send {
    magic_links::Send {
        id: MagicLinkId::new(1, number.into()),
        email: address,
        redirect_url: None,
        may_sign_up,
        mail: mail(number),
        limit: limit(Bucket::MagicLink, 0),
        device_token: None,
    }
}

pub(super) fn redeem_link(number: u16, session: u8, may_sign_up: bool) -> magic_links::Redeem {
    magic_links::Redeem {
        token: secret(number),
        new_user: user(session),
        may_sign_up,
        proof: Default::default(),
        notice: outgoing(901, Channel::Mail),
        next: NextStep::LogIn(new_login(session, SecretHash([0xdd; 32]))),
    }
}

fn logged_in(outcome: Result<FlowOutcome, Rejection>) -> StartedSession {
    match outcome {
        Ok(FlowOutcome::LoggedIn { login, .. }) => started(Ok::<_, Rejection>(login)),
        other => panic!("no login: {other:?}"),
    }
}

impl World {
    fn count_waiting(&self) -> usize {
        self.list::<Message>(Channel::Mail).len()
    }

    pub(super) fn known_user(&self) -> User {
        self.view().user_by_email(&email(1)).expect("no fault").expect("an account")
    }

    fn register_with_mail(&mut self) {
        let registered = self.propose(register(1, Some(new_session(1)), 1));
        assert!(registered.is_ok_and(|registered| registered.session.is_some()));
    }

    pub(super) fn register_verified(&mut self) {
        self.register_with_mail();
        assert_eq!(self.propose(confirm(1)), Ok(Confirmation::Verified));
    }
}

fn remaining(outcome: Result<MailRequested, Rejection>) -> u32 {
    outcome.expect("a reply").level.expect("a limit").remaining
}

#[test]
fn a_token_verifies_its_address_once_and_before_its_expiry() {
    let mut world = World::new();
    world.register_with_mail();
    assert_eq!(world.count_waiting(), 1);
    assert_eq!(world.propose(confirm(7)), Err(Rejection::InvalidToken));
    let mut late = World { records: world.records.clone(), ..World::new() };
    late.pass(HOUR);
    assert_eq!(late.propose(confirm(1)), Err(Rejection::InvalidToken));
    assert_eq!(world.propose(confirm(1)), Ok(Confirmation::Verified));
    assert!(world.known_user().profile.email_verified);
    assert_eq!(world.propose(confirm(1)), Err(Rejection::TokenUsed));
    assert!(world.has_event("user.email_verified"));
}

#[test]
fn a_token_is_valid_for_one_purpose() {
    let mut world = World::new();
    world.register_with_mail();
    remaining(world.propose(request_reset(email(1), 10)));
    assert!(world.propose(send_link(email(1), 20, false)).is_ok());
    for number in [1, 20] {
        assert_eq!(world.propose(reset(number)), Err(Rejection::InvalidToken));
    }
    for number in [10, 20] {
        assert_eq!(world.propose(confirm(number)), Err(Rejection::InvalidToken));
    }
    assert_eq!(world.propose(redeem_link(1, 5, true)), Err(Rejection::InvalidToken));
}

#[test]
fn the_reply_to_a_reset_request_does_not_depend_on_the_account() {
    let mut world = World::new();
    world.register_with_mail();
    let mut stranger = World { records: world.records.clone(), ..World::new() };
    for (left, number) in [(2, 10), (1, 11), (0, 12)] {
        let known = world.propose(request_reset(email(1), number));
        assert_eq!(known, stranger.propose(request_reset(email(9), number)));
        assert_eq!(remaining(known), left);
    }
    let full_at = world.now.after(HOUR);
    let level = Level { bucket: Bucket::PasswordReset, limit: 3, remaining: 0, full_at };
    let refused = Err(Rejection::LimitReached { retry_after: HOUR / 3, level: Some(level) });
    assert_eq!(world.propose(request_reset(email(1), 13)), refused);
    assert_eq!(stranger.propose(request_reset(email(9), 13)), refused);
    assert_eq!((world.count_waiting(), stranger.count_waiting()), (4, 1));
    world.pass(HOUR / 3);
    assert_eq!(remaining(world.propose(request_reset(email(1), 13))), 0, "one is available again");
}

#[test]
fn a_reset_ends_every_session_and_every_earlier_token() {
    let mut world = World::new();
    world.register_verified();
    for number in [10, 11] {
        remaining(world.propose(request_reset(email(1), number)));
    }
    assert!(world.propose(send_link(email(1), 20, false)).is_ok());
    for _ in 0..5 {
        assert_eq!(world.guess_wrong(1), Err(Rejection::InvalidCredentials));
    }
    assert_eq!(world.propose(reset(10)), Ok(1));
    assert_eq!(world.refresh(1, 30), Err(Rejection::SessionRevoked));
    assert_eq!(world.known_user().password.expect("a password").generation, 2);
    assert_eq!(world.view().lockout(&email(1)).expect("no fault"), None, "it unlocks the address");
    assert_eq!(world.propose(reset(10)), Err(Rejection::TokenUsed));
    assert_eq!(world.propose(reset(11)), Err(Rejection::InvalidToken));
    assert_eq!(world.propose(redeem_link(20, 5, false)), Err(Rejection::InvalidToken));
    assert!(world.has_event("user.password_reset"));
}

#[test]
fn a_stranger_who_has_registered_an_address_loses_access_to_its_owner() {
    let by_reset: fn(&mut World) = |world| assert!(world.propose(reset(10)).is_ok());
    let by_link: fn(&mut World) = |world| assert!(world.propose(redeem_link(20, 5, false)).is_ok());
    for owner_signs_in in [by_reset, by_link] {
        let mut world = World::new();
        world.register_with_mail();
        remaining(world.propose(request_reset(email(1), 10)));
        assert!(world.propose(send_link(email(1), 20, false)).is_ok());
        owner_signs_in(&mut world);
        let owner = world.known_user();
        assert!(owner.profile.email_verified);
        assert!(owner.password.is_none_or(|password| password.phc == "new"));
        assert_eq!(world.refresh(1, 30), Err(Rejection::SessionRevoked));
    }
}

#[test]
fn no_generation_of_a_password_comes_twice() {
    let mut world = World::new();
    world.register_with_mail();
    remaining(world.propose(request_reset(email(1), 10)));
    assert!(world.propose(send_link(email(1), 20, false)).is_ok());
    logged_in(world.propose(redeem_link(20, 5, false)));
    assert_eq!(world.known_user().generation(), 0, "the unverified password is removed");
    remaining(world.propose(request_reset(email(1), 11)));
    assert_eq!(world.propose(reset(11)), Ok(1));
    assert!(world.known_user().generation() > 1);
    assert_eq!(world.propose(reset(10)), Err(Rejection::InvalidToken));
}

#[test]
fn a_link_creates_an_account_only_if_that_is_allowed_when_it_is_sent_and_when_it_is_used() {
    let mut world = World::new();
    assert!(world.propose(send_link(email(1), 20, false)).is_ok());
    assert_eq!(world.count_waiting(), 0);
    assert_eq!(world.propose(redeem_link(20, 5, true)), Err(Rejection::InvalidToken));
    assert!(world.propose(send_link(email(1), 21, true)).is_ok());
    assert_eq!(world.count_waiting(), 1);
    assert_eq!(world.propose(redeem_link(21, 5, false)), Err(Rejection::InvalidToken));
    let new_user = logged_in(world.propose(redeem_link(21, 5, true))).profile;
    assert!(new_user.email_verified);
    assert_eq!(world.known_user().password, None);
    assert_eq!(world.propose(redeem_link(21, 6, true)), Err(Rejection::TokenUsed));
}

#[test]
fn a_hidden_registration_sends_a_limited_number_of_mails_to_the_owner_of_the_account() {
    let mut world = World::new();
    world.register_with_mail();
    for (number, mails) in [(10, 2), (20, 3), (30, 3), (40, 3)] {
        let again = world.propose(register(2, None, number)).expect("a reply");
        assert_eq!(again.session, None);
        assert_eq!(world.count_waiting(), mails);
    }
    assert_eq!(world.propose(confirm(10)), Err(Rejection::InvalidToken), "they contain no token");
}

#[test]
fn the_tokens_of_a_deleted_account_are_invalid() {
    let mut world = World::new();
    world.register_with_mail();
    remaining(world.propose(request_reset(email(1), 10)));
    let delete = DeleteOwnAccount { verified: Some(1) };
    assert_eq!(world.propose_as(acting(1), delete), Ok(()));
    assert!(world.propose(register(2, Some(new_session(2)), 5)).is_ok());
    assert_eq!(world.propose(reset(10)), Err(Rejection::InvalidToken));
    assert_eq!(world.propose(confirm(1)), Err(Rejection::InvalidToken));
}

#[test]
fn sent_and_expired_mails_leave_the_outbox() {
    let mut world = World::new();
    world.register_with_mail();
    remaining(world.propose(request_reset(email(1), 10)));
    assert_eq!(world.length(Channel::Mail), 2);
    for _ in 0..2 {
        let sent = Remove { channel: Channel::Mail, id: MessageId::new(1, 1) };
        assert_eq!(world.propose(sent), Ok(()));
        assert_eq!(world.length(Channel::Mail), 1);
    }
    world.pass(HOUR);
    assert!(world.sweep() > 0);
    assert_eq!((world.length(Channel::Mail), world.count_waiting()), (0, 0));
    assert_eq!(world.count::<Counter>(), 0, "full buckets are removed");
}

#[test]
fn a_full_outbox_rejects_all_addresses_alike_and_no_account() {
    let mut world = World::new();
    world.register_verified();
    world.change(|context| Ok(context.put::<Length>(Channel::Mail, &Length(MAX_WAITING))?));
    let full = Err(Rejection::OutboxFull);
    assert_eq!(world.propose(request_reset(email(1), 10)), full);
    assert_eq!(world.propose(request_reset(email(9), 10)), full);
    assert_eq!(world.propose(send_link(email(9), 10, false)), full);
    let delete = DeleteOwnAccount { verified: Some(1) };
    assert_eq!(world.propose_as(acting(1), delete), Ok(()));
    assert!(world.propose(register(2, Some(new_session(2)), 5)).is_ok());
}

#[test]
fn a_new_stored_mail_replaces_the_oldest_one() {
    let mut world = World::new();
    world.register(1).expect("a session");
    for number in 0..MAX_STORED as u16 + 2 {
        let request = password_reset::Request {
            email: email(1),
            mail: TokenMail { token: secret(number), mail: outgoing(number, Channel::Stored) },
            limit: limit(Bucket::PasswordReset, 0),
            device_token: None,
        };
        assert!(world.propose(request).is_ok());
    }
    let stored = world.list::<Message>(Channel::Stored);
    assert_eq!((stored.len(), stored[0].id), (MAX_STORED as usize, MessageId::new(2, 2)));
}
