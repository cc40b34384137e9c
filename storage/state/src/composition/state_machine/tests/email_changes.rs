//! Changes of addresses: the reader of the new one confirms, and that of the old one can undo.

use super::fixtures::set_password;
use super::*;
use crate::features::accounts::EndSessions;
use crate::features::password_reset;
use crate::frame::level::Bucket;
use crate::frame::outbox::{Channel, Length, MAX_WAITING_ORDINARY, Message, PayerLength, Urgency};
use crate::identity::email_verification::{AccountProof, Confirm, Confirmation, RequestChange};
use crate::identity::sessions::Revoke;
use crate::testing::fixtures::accounts::update_account;
use crate::testing::fixtures::email_changes::{confirm_as, limit, mail, proof_of, request_change};
use janua_base::payer::Party;

/// Changes the address of the first user to that of the second one.
fn changed() -> World {
    let mut world = World::new();
    world.register_verified();
    world.propose_as(acting(1), request_change(10)).expect("a request");
    let confirm = Confirm { undo: Some(mail(20)), ..confirm_as(acting(1), 10) };
    assert_eq!(world.propose_as(acting(1), confirm), Ok(Confirmation::Changed));
    world
}

#[test]
fn a_new_address_replaces_the_old_one_when_it_is_confirmed() {
    let mut world = World::new();
    world.register_verified();
    let requested = world.propose_as(acting(1), request_change(10)).expect("a request");
    assert_eq!(requested.email, Some(email(1)));
    assert_eq!(requested.pending_email(world.now), Some(&*email(2)));
    assert_eq!(
        world.propose_as(acting(1), confirm_as(acting(1), 10)),
        Err(Rejection::Stale),
        "it notifies nobody"
    );
    let world = changed();
    let user = world.view().user_by_email(&email(2)).expect("no fault").expect("an account");
    assert!(user.profile.email_verified && user.profile.pending_email.is_none());
    assert!(world.view().user_by_email(&email(1)).is_ok_and(|user| user.is_none()));
    assert_eq!(user.sessions, 1, "sessions remain");
}

#[test]
fn a_new_address_is_confirmed_only_in_the_session_that_asked_or_with_the_password() {
    let password = AccountProof { password: Some(1), ..AccountProof::default() };
    let other_session = AccountProof::of_session(user(1), session(2));
    let refused = Err(Rejection::AuthenticationRequired);
    for (proof, expected) in [
        (AccountProof::default(), refused.clone()),
        (proof_of(acting(3)), refused.clone()),
        (other_session, refused),
        (proof_of(acting(1)), Ok(Confirmation::Changed)),
        (password, Ok(Confirmation::Changed)),
    ] {
        let mut world = World::new();
        world.register_verified();
        started(world.log_in(1, 2, 100));
        world.register(3).expect("an account");
        world.propose_as(acting(1), request_change(10)).expect("a request");
        let confirm = Confirm { proof, undo: Some(mail(20)), ..confirm_as(acting(1), 10) };
        assert_eq!(world.propose_as(Principal::Anonymous, confirm), expected, "{proof:?}");
    }
}

#[test]
fn a_change_of_the_address_by_a_server_ends_the_undo_links() {
    let mut world = changed();
    world.must(update_account(|update| update.email = Some(Some(email(3)))));
    assert_eq!(world.propose(confirm_as(Principal::Anonymous, 20)), Err(Rejection::InvalidToken));
}

#[test]
fn a_request_for_another_address_expires_and_can_be_replaced() {
    let mut world = World::new();
    world.register_verified();
    world.propose_as(acting(1), request_change(10)).expect("a request");
    let third = RequestChange { email: email(3), ..request_change(12) };
    world.propose_as(acting(1), third).expect("a request");
    let with_undo = |number| Confirm { undo: Some(mail(20)), ..confirm_as(acting(1), number) };
    assert_eq!(world.propose(with_undo(10)), Err(Rejection::InvalidToken));
    world.pass(HOUR);
    assert_eq!(world.propose(with_undo(12)), Err(Rejection::InvalidToken));
    assert_eq!(world.known_user().profile.pending_email(world.now), None);
}

#[test]
fn a_requested_address_is_not_confirmed_after_another_session_was_ended() {
    for (name, end) in [
        ("a password", set_password(true)),
        (
            "a password by an operator",
            update_account(|update| update.password = Some("new".into())),
        ),
        ("the end of the session", request(acting(1), &Revoke { session: session(2) })),
        ("the end of the others", request(acting(1), &revoke_others())),
        ("the end of all", request(Principal::Operator, &EndSessions { user: user(1) })),
    ] {
        let mut world = World::new();
        world.register_verified();
        started(world.log_in(1, 2, 100));
        let thief = Principal::User { user: user(1), session: session(2) };
        world.propose_as(thief, request_change(10)).expect("a request");
        world.must(end);
        let confirm = Confirm { undo: Some(mail(20)), ..confirm_as(acting(1), 10) };
        assert_eq!(world.propose(confirm), Err(Rejection::InvalidToken), "after {name}");
        assert_eq!(world.known_user().profile.pending_email, None, "after {name}");
    }
}

#[test]
fn the_reader_of_the_old_address_can_undo_the_change() {
    let mut world = changed();
    // Somebody registers the old address to prevent this.
    let mut squatter = registration(3, Some(new_session(3)));
    squatter.user.email = Some(email(1));
    world.propose(Register(squatter)).expect("an account");
    assert_eq!(world.propose(confirm_as(Principal::Anonymous, 20)), Ok(Confirmation::Restored));
    let restored = world.known_user();
    assert_eq!(restored.profile.id, user(1));
    assert!(restored.profile.email_verified && restored.password.is_none());
    assert_eq!(restored.sessions, 0);
    assert_eq!(world.propose(confirm_as(Principal::Anonymous, 20)), Err(Rejection::TokenUsed));
}

#[test]
fn an_undone_change_ends_the_links_to_later_addresses() {
    let restored: Result<Confirmation, Rejection> = Ok(Confirmation::Restored);
    for (links, expected) in [
        ([20, 40], [restored.clone(), Err(Rejection::InvalidToken)]),
        ([40, 20], [restored.clone(), restored]),
    ] {
        let mut world = changed();
        world.pass(Duration::from_secs(60));
        let third = RequestChange { email: email(3), ..request_change(30) };
        world.propose_as(acting(1), third).expect("a request");
        let confirm = Confirm { undo: Some(mail(40)), ..confirm_as(acting(1), 30) };
        assert_eq!(world.propose_as(acting(1), confirm), Ok(Confirmation::Changed));
        assert_eq!(
            links.map(|link| world.propose(confirm_as(Principal::Anonymous, link))),
            expected
        );
        assert_eq!(world.known_user().profile.id, user(1), "the first address wins");
    }
}

#[test]
fn an_address_with_an_account_is_neither_revealed_nor_taken() {
    let mut world = World::new();
    world.register_verified();
    world.register(2).expect("an account");
    let requested = world.propose_as(acting(1), request_change(10)).expect("a request");
    assert_eq!(requested.pending_email(world.now), Some(&*email(2)));
    assert_eq!(world.propose(confirm_as(acting(1), 10)), Err(Rejection::InvalidToken));
}

#[test]
fn the_mail_to_a_new_address_counts_for_the_user_and_the_undo_link_does_not() {
    let mut world = World::new();
    world.register_verified();
    let limited = |number| {
        let mut change = request_change(number);
        change.mail.mail.user_rate = limit(Bucket::UserMessages, 1).rate;
        change
    };
    world.propose_as(acting(1), limited(10)).expect("a request");
    let message: Message = world.get((Channel::Mail, mail(10).mail.id)).expect("a mail");
    assert_eq!((message.payer, message.urgency), (Party::User(user(1)), Urgency::Ordinary));
    let second = world.propose_as(acting(1), limited(12));
    assert!(matches!(second, Err(Rejection::LimitReached { .. })));
    let confirm = Confirm { undo: Some(limited(20).mail), ..confirm_as(acting(1), 10) };
    assert_eq!(world.propose_as(acting(1), confirm), Ok(Confirmation::Changed));
}

#[test]
fn mails_to_new_addresses_leave_places_for_password_resets() {
    let mut world = World::new();
    world.register_verified();
    world.change(|context| Ok(context.put(Channel::Mail, &Length(MAX_WAITING_ORDINARY))?));
    assert_eq!(world.propose_as(acting(1), request_change(10)), Err(Rejection::OutboxFull));
    let limit = limit(Bucket::PasswordReset, 3);
    world
        .propose(password_reset::Request {
            email: email(1),
            mail: mail(20),
            limit,
            device_token: None,
        })
        .expect("a mail");
}

#[test]
fn one_payer_fills_at_most_half_of_the_outbox() {
    let mut world = World::new();
    world.register_verified();
    world.propose_as(acting(1), request_change(10)).expect("a request");
    let payer = Party::User(user(1));
    let half = MAX_WAITING_ORDINARY / 2;
    assert_eq!(world.get(payer), Some(PayerLength(1)));
    world.change(|context| Ok(context.put(Channel::Mail, &Length(half))?));
    world.propose_as(acting(1), request_change(12)).expect("others have filled that half");
    world.change(|context| Ok(context.put(payer, &PayerLength(half))?));
    assert_eq!(world.propose_as(acting(1), request_change(14)), Err(Rejection::OutboxFull));
}
