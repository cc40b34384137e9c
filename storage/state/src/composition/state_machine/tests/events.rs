//! Events are found by the person whom they are about, and erased by the same index.

use std::sync::atomic::{AtomicUsize, Ordering};

use janua_base::error::StorageError;
use janua_base::records::Visit;

use super::*;
use crate::features::accounts::Update;
use crate::features::audit::EventFilter;
use crate::frame::pagination::PageRequest;
use crate::identity::audit::index;
use crate::identity::sessions::LOGIN_FAILED;
use crate::identity::users::{Changes, DeleteOwnAccount, Erasure};
use crate::testing::fixtures::accounts::update_account;

/// Records that count how many of them are read.
struct Counted<'a> {
    records: &'a BTreeMap<Vec<u8>, Vec<u8>>,
    read: AtomicUsize,
}

impl Records for Counted<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.read.fetch_add(1, Ordering::Relaxed);
        Records::get(self.records, key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        self.records.scan(prefix, after, &mut |key, value| {
            self.read.fetch_add(1, Ordering::Relaxed);
            visit(key, value)
        })
    }
}

fn events_of(records: &dyn Records, user: UserId, after: u64) -> Vec<Event> {
    let mut found = Vec::new();
    let read = View::new(records, TENANT).events_of(user, after, |event| {
        found.push(event);
        ControlFlow::Continue(())
    });
    read.expect("no fault");
    found
}

impl World {
    /// Proposes this number of commands with one event each.
    fn rename(&mut self, number: u8, times: usize) {
        for time in 0..times {
            let first_name = Some(Some(format!("Name {time}")));
            let changes = Changes { first_name, ..Changes::default() };
            assert!(self.propose_as(acting(number), Update { changes }).is_ok());
        }
    }

    /// Proposes this number of commands with one event each, about no user.
    fn guess(&mut self, times: u8) {
        for number in 0..times {
            assert_eq!(self.guess_wrong(100 + number), Err(Rejection::InvalidCredentials));
        }
    }

    /// Erases the personal data of deleted users from the audit log. Returns the number of commands.
    fn erase(&mut self) -> usize {
        let mut steps = 0;
        while self.count_jobs::<Erasure>() > 0 {
            self.sweep();
            steps += 1;
        }
        steps
    }
}

#[test]
fn the_events_of_a_user_cost_the_same_among_few_and_many_others() {
    let mut costs = Vec::new();
    let mut world = World::new();
    world.register(1).expect("a session");
    world.register(2).expect("a session");
    world.rename(1, 10);
    for others in [10, 1000] {
        world.rename(2, others);
        let counted = Counted { records: &world.records, read: AtomicUsize::new(0) };
        assert_eq!(events_of(&counted, user(1), 0).len(), 12);
        costs.push(counted.read.into_inner());
    }
    assert_eq!(costs[0], costs[1]);
    assert!(
        costs[0] < 2 * 12 + 8,
        "an index entry and a record for each event, and a search: {costs:?}"
    );
}

#[test]
fn the_events_of_a_user_are_found_from_any_sequence_on() {
    let mut world = World::new();
    for number in [1, 2] {
        world.register(number).expect("a session");
    }
    for session in 3..9 {
        started(world.log_in(1, session, 3));
        started(world.log_in(2, session + 10, 3));
    }
    let all = world.all_events();
    for user in [user(1), user(2), user(3)] {
        for after in 0..=all.len() as u64 + 1 {
            let wanted = all.iter().filter(|event| event.user == Some(user));
            let wanted = wanted.filter(|event| event.sequence > after).cloned();
            assert_eq!(events_of(&world.records, user, after), wanted.collect::<Vec<_>>());
        }
    }
}

#[test]
fn the_personal_data_of_a_deleted_user_is_erased_from_the_audit_log_in_steps() {
    let mut world = World::new();
    let failed = Err(Rejection::InvalidCredentials);
    // Without an account, only the address identifies the subject of a failed login.
    assert_eq!(world.guess_wrong(1), failed);
    for number in [1, 2] {
        world.register(number).expect("a session");
    }
    world.rename(1, 250);
    assert_eq!(world.guess_wrong(1), failed);
    assert_eq!(world.guess_wrong(2), failed);
    let delete = DeleteOwnAccount { verified: Some(1) };
    assert_eq!(world.propose_as(acting(1), delete), Ok(()));
    // Another person has the address from now on.
    assert_eq!(world.guess_wrong(1), failed);
    assert_eq!(world.erase(), 3, "a hundred records in each command");
    let is_about = |event: &Event, address: &str| {
        event.user == Some(user(1)) || audit::to_json(event).to_string().contains(address)
    };
    let all = world.all_events();
    let kept: Vec<_> = all.iter().filter(|event| event.salt.is_some()).collect();
    let of_address: Vec<_> = kept.iter().filter(|event| is_about(event, &email(1))).collect();
    assert_eq!(of_address.len(), 1, "{of_address:?}");
    assert_eq!(of_address[0].sequence, all.len() as u64);
    assert_eq!(kept.len(), 3, "and those of another user");
    let mut found = events_of(&world.records, user(1), 0);
    assert_eq!(found.len(), 254, "an administrator still finds them by user");
    assert_eq!(found.pop().map(|event| event.name), Some("user.deleted".into()));
}

#[test]
fn the_index_contains_no_address_of_a_deleted_user() {
    let mut world = World::new();
    world.register(1).expect("a session");
    // Their first address belongs to no user afterwards.
    world.must(update_account(|update| update.email = Some(Some(email(3)))));
    assert_eq!(world.guess_wrong(3), Err(Rejection::InvalidCredentials));
    let delete = DeleteOwnAccount { verified: Some(1) };
    assert_eq!(world.propose_as(acting(1), delete), Ok(()));
    world.erase();
    assert_eq!(index::address_entries(&world.view()), 0);
}

#[test]
fn events_are_removed_after_their_retention_and_the_rest_verifies() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.rename(1, 230);
    world.pass(20 * DAY);
    world.guess(5);
    let before = world.view().audit_head().expect("a head");
    let root = world.view().audit_root(before.sequence).expect("a root");
    world.change(|context| {
        Ok(audit::configure_retention(context, r#"{"auditRetentionDays": 30}"#)?)
    });
    world.sweep();
    assert_eq!(world.all_events().len() as u64, before.sequence, "none is old enough");
    world.pass(11 * DAY);
    for _ in 0..5 {
        world.sweep();
    }
    let view = world.view();
    assert_eq!(world.count::<Event>(), 5);
    let checkpoint = view.audit_checkpoint().expect("a checkpoint").sequence;
    assert_eq!(checkpoint, before.sequence - 5);
    assert_eq!(world.all_events().len(), 5, "the rest of the chain is valid");
    assert!(events_of(&world.records, user(1), 0).is_empty());
    let filter =
        EventFilter { types: vec![LOGIN_FAILED.audit_name.into()], ..EventFilter::default() };
    let page = view.find_events(&filter, &PageRequest::all()).expect("a page");
    assert_eq!((page.total, page.items.len()), (5, 5));
    assert!(page.items.iter().all(|(_, is_valid)| *is_valid));
    assert_eq!(view.audit_root(before.sequence).expect("a root"), root, "proofs stay valid");
    for sequence in [checkpoint, checkpoint + 1, before.sequence] {
        assert!(view.inclusion_proof(sequence, before.sequence).expect("a read").is_some());
    }
    for sequence in 1..=before.sequence {
        view.inclusion_proof(sequence, before.sequence).expect("a proof, or none");
        let proof = view.consistency_proof(sequence, before.sequence).expect("a proof, or none");
        assert!(proof.is_some() || sequence < checkpoint);
    }
    let merkle_nodes = world.count_under(&crate::frame::record::kind_range(TENANT, 85));
    assert_eq!(merkle_nodes, 3, "the roots of 128, 64 and 32 events");
    world.pass(40 * DAY);
    for _ in 0..3 {
        world.sweep();
    }
    assert_eq!(world.count::<Event>(), 0);
    world.guess(40);
    assert_eq!(world.all_events().len(), 40);
}
