//! Text messages to numbers that are given up.

use std::sync::atomic::{AtomicUsize, Ordering};

use janua_base::error::StorageError;
use janua_base::ids::MessageId;
use janua_base::rate::Rate;
use janua_base::records::Visit;
use janua_base::space::SpaceState;

use super::fixtures::text_message;
use super::*;
use crate::features::accounts::Update;
use crate::features::phones::SendCode;
use crate::frame::decision::Decisions;
use crate::frame::outbox::{Channel, Message, Remove};
use crate::frame::subject_index::SubjectEntry;
use crate::identity::users::{Changes, DeleteOwnAccount};

/// Records that count the entries that are visited.
struct Counted<'a> {
    records: &'a BTreeMap<Vec<u8>, Vec<u8>>,
    visited: AtomicUsize,
}

impl Records for Counted<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        Records::get(self.records, key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        self.records.scan(prefix, after, &mut |key, value| {
            self.visited.fetch_add(1, Ordering::Relaxed);
            visit(key, value)
        })
    }
}

fn change_number(number: u8, phone: &str) -> Request {
    let changes = Changes { phone_number: Some(Some(phone.into())), ..Changes::default() };
    request(acting(number), &Update { changes })
}

impl World {
    /// Registers a user to whose number a code is sent.
    fn with_message(&mut self, number: u8) {
        self.register(number).expect("a session");
        let phone = format!("+49123{number}");
        self.must(change_number(number, &phone));
        let send = SendCode {
            number: phone,
            code: [1; 32],
            rate: Rate::new(5, Duration::from_secs(3600)),
            message: text_message(number),
        };
        assert_eq!(self.propose_as(acting(number), send), Ok(()));
    }

    fn has_message(&self, number: u8) -> bool {
        self.get::<Message>((Channel::Sms, text_message(number).id)).is_some()
    }

    /// The number of records that a command visits.
    fn count_visited(&self, request: Request) -> usize {
        let counted = Counted { records: &self.records, visited: AtomicUsize::new(0) };
        let proposal = Proposal {
            tenant: TENANT,
            proposed: self.now,
            seed: [0; 32],
            mail_channel: Channel::Mail,
            default_self_service: Default::default(),
            disk: SpaceState::Normal,
            proof_of_work: None,
            decisions: Decisions::default(),
            origin: Origin::default(),
            has_backend_address: false,
            authorization: request.principal.into(),
            idempotency_keys: Vec::new(),
            attempt: None,
            secrets: None,
            command: request.command,
        };
        let outcome = apply(&mut Transaction::new(&counted), proposal).expect("no fault");
        assert!(outcome.result.is_ok());
        counted.visited.into_inner()
    }
}

#[test]
fn a_text_message_is_withdrawn_with_its_number_and_no_other_is() {
    let delete = request(acting(1), &DeleteOwnAccount { verified: Some(1) });
    for given_up in [change_number(1, "+49999"), delete] {
        let mut world = World::new();
        world.with_message(1);
        world.with_message(2);
        world.must(given_up);
        assert!(!world.has_message(1) && world.has_message(2));
    }
}

#[test]
fn a_change_of_number_visits_no_messages_of_others() {
    let mut world = World::new();
    world.with_message(1);
    world.with_message(2);
    let alone = world.count_visited(change_number(1, "+49999"));
    let other =
        world.records[&record::key::<Message>(TENANT, (Channel::Sms, text_message(2).id))].clone();
    for number in 0..1000_u128 {
        let key = record::key::<Message>(TENANT, (Channel::Sms, MessageId::new(2, number)));
        world.records.insert(key, other.clone());
    }
    assert_eq!(world.count_visited(change_number(1, "+49999")), alone);
}

#[test]
fn the_index_entry_of_a_sent_message_expires() {
    let mut world = World::new();
    world.with_message(1);
    let sent = Remove { channel: Channel::Sms, id: text_message(1).id };
    assert_eq!(world.propose(sent), Ok(()));
    assert_eq!((world.count::<Message>(), world.count::<SubjectEntry>()), (0, 1));
    world.pass(Duration::from_secs(600));
    world.sweep();
    assert_eq!(world.count::<SubjectEntry>(), 0);
}
