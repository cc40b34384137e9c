//! Tests of the audit chain, its indexes and its exports.

use std::collections::BTreeMap;

use janua_base::encryption::Key;
use janua_base::ids::{TenantId, UserId};
use janua_base::transaction::Transaction;

use super::*;
use crate::frame::authorization::Principal;
use crate::frame::record;
use crate::identity::sessions::{LOGGED_IN, LOGGED_OUT};
use crate::identity::users;

pub(crate) type Memory = BTreeMap<Vec<u8>, Vec<u8>>;
pub(crate) const TENANT: TenantNumber = TenantNumber(1);
pub(crate) const START: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);

pub(crate) fn user(number: u64) -> UserId {
    UserId::new(1, number.into())
}

pub(crate) fn append_to(memory: &mut Memory, now: Timestamp, events: Vec<PendingEvent>) {
    let origin = Origin { ip_address: Some("192.0.2.1".into()), user_agent: None, locale: None };
    let mut transaction = Transaction::new(memory);
    let mut context = ApplyContext::new(&mut transaction, TENANT, now, &Principal::System.into());
    let events = events.into_iter().map(|event| (TENANT, event)).collect();
    append(&mut context, &origin, &[9; 32], events).expect("an append");
    transaction.accept();
    for (key, value) in transaction.finish().writes {
        memory.insert(key, value.expect("appends remove nothing"));
    }
}

fn chain_of_three() -> Memory {
    let mut memory = Memory::new();
    let created = PendingEvent::new(users::CREATED, None).with_personal("email", "a@example.com");
    append_to(&mut memory, START, vec![created]);
    let both = vec![PendingEvent::new(LOGGED_IN, None), PendingEvent::new(LOGGED_OUT, None)];
    append_to(&mut memory, START, both);
    memory
}

/// A chain with one event a second. Its user and type depend on the sequence.
pub(crate) fn chain_of(length: u64) -> Memory {
    let mut memory = Memory::new();
    for number in 1..=length {
        let event_type = if number.is_multiple_of(2) { LOGGED_IN } else { LOGGED_OUT };
        let event = PendingEvent::new(event_type, user(number % 3));
        append_to(&mut memory, START.after_ms(number * 1000), vec![event]);
    }
    memory
}

fn change(memory: &mut Memory, sequence: u64, change: impl Fn(&mut Event)) {
    let key = record::key::<Event>(TENANT, sequence);
    let mut event: Event = record::decode(&memory[&key]).expect("an event");
    change(&mut event);
    memory.insert(key, event.encode().expect("an event"));
}

fn first_invalid(memory: &Memory) -> Option<u64> {
    verify(memory, TENANT).expect("a walk").first_invalid
}

#[test]
fn a_chain_verifies_until_an_event_is_changed() {
    let mut memory = chain_of_three();
    let sound = verify(&memory, TENANT).expect("a walk");
    assert_eq!((sound.checked, sound.first_invalid), (3, None));
    change(&mut memory, 2, |event| event.name = "user.login_failed".into());
    assert_eq!(first_invalid(&memory), Some(2));
}

#[test]
fn a_cut_tail_shows() {
    let mut memory = chain_of_three();
    memory.remove(&record::key::<Event>(TENANT, 3));
    assert_eq!(first_invalid(&memory), Some(3));
}

#[test]
fn erasing_a_value_and_its_salt_leaves_the_chain_whole() {
    let mut memory = chain_of_three();
    change(&mut memory, 1, |event| {
        let salt = event.salt.expect("a salt");
        let erased =
            |text: &str| Personal::Erased(encryption::mac(&salt, format!("{text:?}").as_bytes()));
        event.erase();
        assert_eq!(event.ip_address, Some(erased("192.0.2.1")));
        assert_eq!(event.details[0].1, Detail::Personal(erased("a@example.com")));
        assert_eq!(event.salt, None);
    });
    assert_eq!(first_invalid(&memory), None);
    assert_eq!(verified(&exported(&memory)), Ok(3));
}

#[test]
fn a_list_has_all_remaining_events_and_leaves_no_record() {
    // The list ends before, at and after the end of a chunk.
    for length in [31, 32, 33] {
        let mut memory = Memory::new();
        let events = (0..length).map(|_| PendingEvent::new(LOGGED_IN, user(1)));
        append_to(&mut memory, START, events.collect());
        let mut transaction = Transaction::new(&memory);
        let system = Principal::System.into();
        let mut context = ApplyContext::new(&mut transaction, TENANT, START, &system);
        for oldest in View::new(&memory, TENANT).events_after(0, 100).expect("events") {
            for after in [0, 15, 16, 17, length] {
                let mut found = Vec::new();
                let visited = context.view().events_of(user(1), after, |event| {
                    found.push(event.sequence);
                    ControlFlow::Continue(())
                });
                visited.expect("a list");
                assert_eq!(found, Vec::from_iter(oldest.sequence.max(after + 1)..=length));
            }
            index::remove(&mut context, &oldest).expect("a removal");
        }
        assert!(context.list::<ListChunk>(()).expect("chunks").is_empty());
        assert!(context.list::<ListTail>(()).expect("tails").is_empty());
    }
}

fn key() -> AuditKey {
    AuditKey::derive(&Key::new([7; 32])).expect("a key")
}

/// A complete export, as the server sends it.
fn exported(memory: &Memory) -> Vec<String> {
    let view = View::new(memory, TENANT);
    let start = view.audit_checkpoint().expect("a checkpoint");
    let heads =
        [Head { sequence: start.sequence, hash: start.hash }, view.audit_head().expect("a head")];
    let heads = heads.map(|head| {
        let head =
            key().sign(&view, &TenantId::default_tenant(), head, START).expect("a signature");
        serde_json::to_string(&HeadLine { head, public_key: key().public_key() }).expect("JSON")
    });
    let [first, last] = heads;
    let mut lines = vec![first];
    export(memory, TENANT, |line| lines.push(line)).expect("an export");
    lines.push(last);
    lines
}

fn verified(lines: &[String]) -> Result<u64, ExportProblem> {
    let mut verifier = ExportVerifier::default();
    lines.iter().try_for_each(|line| verifier.take(line))?;
    verifier.finish()?;
    Ok(verifier.checked())
}

#[test]
fn an_export_verifies_until_a_line_is_missing_or_moved() {
    let lines = exported(&chain_of(20));
    assert_eq!(lines.len(), 22);
    assert_eq!(verified(&lines), Ok(20));
    for missing in 0..lines.len() {
        let mut cut = lines.clone();
        cut.remove(missing);
        assert!(verified(&cut).is_err(), "without line {missing}");
        assert!(verified(&lines[..missing]).is_err(), "cut at {missing}");
        if missing > 0 {
            let mut swapped = lines.clone();
            swapped.swap(missing - 1, missing);
            assert!(verified(&swapped).is_err(), "{missing} swapped");
        }
    }
    assert_eq!(verified(&lines[..21]), Err(ExportProblem::Incomplete("end")));
    let other = ExportVerifier::trusting(vec!["another".into()]).take(&lines[0]);
    assert_eq!(other, Err(ExportProblem::UnknownKey(key().public_key())));
}

#[test]
fn every_changed_byte_of_an_export_is_found() {
    let lines = exported(&chain_of_three());
    for (number, line) in lines.iter().enumerate() {
        for position in 0..line.len() {
            for bit in [1, 4, 32] {
                let mut bytes = line.clone().into_bytes();
                bytes[position] ^= bit;
                let Ok(changed) = String::from_utf8(bytes) else { continue };
                let mut lines = lines.clone();
                lines[number] = changed;
                assert!(verified(&lines).is_err(), "{}", lines[number]);
            }
        }
    }
}

#[test]
fn the_documented_events_are_valid() {
    let page = include_str!("../../../../../docs/behaviour/audit.md");
    let lines = exported(&chain_of_three());
    for line in &lines[1..4] {
        assert!(
            page.contains(line),
            "docs/behaviour/audit.md must contain:\n{}",
            lines[1..4].join("\n")
        );
    }
}
