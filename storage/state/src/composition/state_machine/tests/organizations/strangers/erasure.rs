//! The personal data that the deletion of an account erases from events, and the invitations that it leaves.

use super::*;
use crate::features::accounts;
use crate::frame::outbox::FailedAttempt;
use crate::identity::failures::RecordFailedMail;

impl World {
    fn delete_account(&mut self, number: u8) {
        self.move_to("198.51.100.1");
        self.propose_as(Principal::Operator, accounts::Delete { user: user(number) })
            .expect("a deletion");
        self.complete_steps();
    }

    /// The number of events that contain a text.
    fn mentions(&self, text: &str) -> usize {
        self.all_events().iter().filter(|event| audit::to_line(event).contains(text)).count()
    }

    /// A server changes Bob's address.
    fn set_address(&mut self, address: String, is_verified: bool) {
        self.must(update_account(|update| {
            (update.user, update.email) = (user(BOB), Some(Some(address)));
            update.email_verified = Some(is_verified);
        }));
    }
}

/// Bob has an account, and Acme has invited the address.
fn with_invitee(is_verified: bool) -> World {
    let mut world = World::with_organization(&[]);
    world.register(BOB).expect("a session");
    world.set_address(email(BOB), is_verified);
    world.act(acting(ALICE), invite(BOB, MEMBER, INVITATION_TOKEN)).expect("an invitation");
    world
}

#[test]
fn a_deletion_erases_the_origin_of_events_that_the_user_caused_about_others() {
    let mut world = World::with_organization(&[ADMIN, MEMBER]);
    world.move_to("192.0.2.7");
    world.act(acting(BOB), invite(IVAN, MEMBER, INVITATION_TOKEN)).expect("an invitation");
    world.set_role(BOB, CAROL, VIEWER).expect("a member");
    assert_eq!(world.mentions("192.0.2.7"), 2);
    world.delete_account(BOB);
    assert_eq!(world.mentions("192.0.2.7"), 0);
    let mut invited =
        world.all_events().into_iter().filter(|one| one.name.ends_with("invite_created"));
    assert_eq!(invited.next().map(|event| event.salt), Some(None));
}

#[test]
fn a_deletion_erases_former_addresses() {
    let mut world = with_invitee(true);
    world.set_address(email(CAROL), true);
    world.guess_wrong(BOB).expect_err("no account");
    world.set_address(email(DAVE), true);
    world.delete_account(BOB);
    for number in [BOB, CAROL, DAVE] {
        let address = email(number);
        let has_address =
            |bytes: &Vec<u8>| bytes.windows(address.len()).any(|part| part == address.as_bytes());
        assert_eq!(world.mentions(&address), 0, "{address}");
        assert!(!world.records.values().any(has_address), "{address}");
    }
}

#[test]
fn a_deletion_leaves_the_events_of_the_next_owner_of_a_former_address() {
    let mut world = with_invitee(true);
    world.set_address(email(CAROL), true);
    let mut next = registration(DAVE, None);
    next.user.email = Some(email(BOB));
    world.propose(Register(next)).expect("an account");
    world.act(acting(ALICE), invite(BOB, MEMBER, INVITATION_TOKEN + 1)).expect("an invitation");
    world.delete_account(BOB);
    assert_eq!(world.mentions(&email(BOB)), 2);
}

#[test]
fn an_account_that_never_verified_its_address_leaves_the_invitations_to_it() {
    for changes_address in [false, true] {
        let mut world = with_invitee(false);
        if changes_address {
            world.set_address(email(CAROL), true);
        }
        world.delete_account(BOB);
        assert_eq!(world.mentions(&email(BOB)), 1, "only the invitation");
        assert_eq!(world.count::<Message>(), 1, "its mail still waits");
        world
            .propose_as(Principal::Anonymous, register_by(BOB, INVITATION_TOKEN, ERIN))
            .expect("a member");
    }
}

#[test]
fn an_account_with_a_verified_address_ends_the_invitations_to_it() {
    let mut world = with_invitee(true);
    world.delete_account(BOB);
    assert_eq!((world.mentions(&email(BOB)), world.count::<Invitation>()), (0, 0));
}

#[test]
fn only_a_verified_account_erases_the_failed_mail_of_an_invitation() {
    for (is_verified, remaining) in [(false, 2), (true, 0)] {
        let mut world = with_invitee(is_verified);
        let id = invite(BOB, MEMBER, INVITATION_TOKEN).mail.mail.id;
        let attempt =
            FailedAttempt { kind: "invitation".into(), email: email(BOB), status_code: None };
        world.propose(RecordFailedMail { id, attempt, is_permanent: true }).expect("a record");
        world.delete_account(BOB);
        assert_eq!(world.mentions(&email(BOB)), remaining);
    }
}
