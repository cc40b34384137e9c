//! Everything that is pending for a user ends with the account: mails, tokens, codes, challenges, and their
//! index entries.

use super::fixtures::MAGIC_LINK;
use super::*;
use crate::features::accounts::{Delete, UpdateAccount};
use crate::frame::outbox::{Channel, Message, Remove};
use crate::frame::subject_index::SubjectEntry;
use crate::identity::users::{Changes, DeleteOwnAccount};

impl World {
    /// The numbers of mails that wait, and of those that are stored.
    fn lengths(&self) -> (u32, u32) {
        (self.length(Channel::Mail), self.length(Channel::Stored))
    }

    fn counts(&self) -> [usize; 3] {
        [self.count::<OneTimeToken>(), self.count::<Message>(), self.count::<SubjectEntry>()]
    }
}

#[test]
fn the_end_of_an_account_removes_all_that_is_pending_for_its_user() {
    let by_user = request(acting(1), &DeleteOwnAccount { verified: Some(1) });
    let by_operator = request(Principal::Operator, &Delete { user: user(1) });
    for delete in [by_user, by_operator] {
        let mut world = World::new();
        world.with_all_pending(1);
        let of_one = world.counts();
        assert_eq!(of_one, [9, 3, 12]);
        world.with_all_pending(2);
        assert_eq!(world.lengths(), (4, 2));
        world.must(delete);
        assert_eq!(world.counts(), of_one, "that of another user remains");
        assert_eq!(world.lengths(), (2, 1));
        assert_eq!(world.list::<Message>(Channel::Mail).len(), 2);
    }
}

#[test]
fn no_mail_is_sent_to_an_address_that_was_changed() {
    let mut world = World::new();
    world.with_all_pending(1);
    world.with_all_pending(2);
    let update_account = UpdateAccount {
        user: user(1),
        changes: Changes::default(),
        email: Some(Some(email(3))),
        username: None,
        email_verified: None,
        phone_verified: None,
        external_id: None,
        app_metadata: None,
        password: None,
        password_migration: None,
        required_actions: None,
    };
    assert!(world.propose(update_account).is_ok());
    assert_eq!(world.lengths(), (2, 1));
    let left = world.list::<Message>(Channel::Mail).into_iter().map(|mail| mail.id);
    let of_other = [1, MAGIC_LINK].map(|number| mail(2, number, Channel::Mail).mail.id);
    assert_eq!(left.collect::<Vec<_>>(), of_other);
}

#[test]
fn an_index_entry_expires_with_its_record() {
    let mut world = World::new();
    world.with_all_pending(1);
    let channel = Channel::Mail;
    let id = mail(1, 1, Channel::Mail).mail.id;
    assert_eq!(world.propose(Remove { channel, id }), Ok(()));
    world.pass(7 * DAY);
    world.sweep();
    assert_eq!(world.counts(), [0, 0, 0]);
}
