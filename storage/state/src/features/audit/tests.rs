//! Tests of the queries of the audit log.

use std::sync::atomic::{AtomicUsize, Ordering};

use janua_base::error::StorageError;
use janua_base::ids::EventId;
use janua_base::records::{Records, Visit};

use super::EventFilter;
use super::candidates::Candidates;
use crate::frame::event::{Event, PendingEvent};
use crate::frame::pagination::{Page, PageRequest};
use crate::frame::view::View;
use crate::identity::audit::tests::{Memory, START, TENANT, append_to, chain_of, user};
use crate::identity::sessions::{LOGGED_IN, LOGGED_OUT, LOGIN_FAILED};

#[test]
fn an_event_is_found_by_its_id() {
    let memory = chain_of(20);
    let view = View::new(&memory, TENANT);
    for event in view.events_after(0, 20).expect("events") {
        assert_eq!(view.event_by_id(event.id).expect("a read"), Some(event));
    }
    assert_eq!(view.event_by_id(EventId::new(START.unix_ms() + 3000, 5)).expect("a read"), None);
}

fn page(memory: &Memory, filter: &EventFilter, request: &PageRequest) -> Page<u64> {
    let page = View::new(memory, TENANT).find_events(filter, request).expect("a page");
    let valid = |(event, is_valid): (Event, bool)| Ok::<_, ()>(is_valid.then_some(event.sequence));
    page.try_filter_map(valid).expect("sequences")
}

#[test]
fn all_filters_combine() {
    let memory = chain_of(60);
    let all = View::new(&memory, TENANT).events_after(0, 60).expect("events");
    let times = [None, Some(START.after_ms(20_000)), Some(START.after_ms(45_999))];
    let types: [Vec<String>; 3] = [
        vec![],
        vec![LOGGED_IN.audit_name.into()],
        vec![LOGGED_IN.audit_name.into(), LOGGED_OUT.audit_name.into()],
    ];
    for user in [None, Some(user(1)), Some(user(7))] {
        for types in &types {
            for (from, to) in times.iter().flat_map(|from| times.map(|to| (*from, to))) {
                let filter =
                    EventFilter { user, types: types.clone(), from, to, ..EventFilter::default() };
                let in_time = |event: &&Event| {
                    from.is_none_or(|from| event.time >= from)
                        && to.is_none_or(|to| event.time.unix_seconds() <= to.unix_seconds())
                };
                let expected =
                    all.iter().rev().filter(in_time).filter(|event| filter.matches(event));
                let expected: Vec<_> = expected.map(|event| event.sequence).collect();
                let request = PageRequest { offset: 3, limit: 5, cursor: None };
                let found = page(&memory, &filter, &request);
                let items: Vec<_> = expected.iter().copied().skip(3).take(5).collect();
                assert_eq!(
                    (found.items, found.total as usize),
                    (items, expected.len()),
                    "{filter:?}"
                );
                assert_eq!(found.next.is_some(), expected.len() > 8, "{filter:?}");
            }
        }
    }
}

/// Records that count their single reads.
struct Counted(Memory, AtomicUsize);

impl Records for Counted {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.1.fetch_add(1, Ordering::Relaxed);
        Records::get(&self.0, key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        self.0.scan(prefix, after, visit)
    }
}

#[test]
fn an_offset_with_several_types_is_exact_and_needs_few_reads() {
    const EVENTS: u64 = 4000;
    // One type is frequent, one is rare, and one occurs in long runs.
    let event = |number: u64| match (number % 97, number / 300 % 3) {
        (0, _) => PendingEvent::new(LOGIN_FAILED, None),
        (_, 0) => PendingEvent::new(LOGGED_OUT, None),
        _ => PendingEvent::new(LOGGED_IN, None),
    };
    let mut records = Counted(Memory::new(), AtomicUsize::new(0));
    append_to(&mut records.0, START, (0..EVENTS).map(event).collect());
    let types = vec![
        LOGGED_IN.audit_name.into(),
        LOGGED_OUT.audit_name.into(),
        LOGIN_FAILED.audit_name.into(),
    ];
    let filter = EventFilter { types, ..EventFilter::default() };
    for offset in (0..20).chain((20..EVENTS).step_by(7)).chain([EVENTS - 1, EVENTS, u64::MAX]) {
        let view = View::new(&records, TENANT);
        let mut candidates = Candidates::of(view, &filter, 1..EVENTS + 1).expect("lists");
        records.1.store(0, Ordering::Relaxed);
        candidates.skip(offset).expect("reads");
        let reads = records.1.load(Ordering::Relaxed);
        let left = EVENTS.saturating_sub(offset);
        assert!(reads < 60, "{reads} reads for the offset {offset}");
        assert_eq!(candidates.count(), left);
        assert_eq!(candidates.pop().expect("a read"), (left > 0).then_some(left), "{offset}");
    }
}

#[test]
fn two_filters_count_exactly_without_reading_the_events() {
    let mut memory = Memory::new();
    append_to(
        &mut memory,
        START,
        (0..3000).map(|_| PendingEvent::new(LOGGED_IN, user(1))).collect(),
    );
    let records = Counted(memory, AtomicUsize::new(0));
    let filter = EventFilter {
        user: Some(user(1)),
        types: vec![LOGGED_IN.audit_name.into()],
        ..EventFilter::default()
    };
    let request = PageRequest { limit: 10, ..PageRequest::default() };
    let page = View::new(&records, TENANT).find_events(&filter, &request).expect("a page");
    assert_eq!((page.items.len(), page.total, page.is_total_minimum()), (10, 3000, false));
    // Each of the two lists has a chunk for 16 events.
    assert!(records.1.into_inner() < 500);
}

#[test]
fn pages_by_cursor_repeat_no_event_while_others_arrive() {
    let by_user = EventFilter { user: Some(user(1)), ..EventFilter::default() };
    let by_both = EventFilter { types: vec![LOGGED_IN.audit_name.into()], ..by_user.clone() };
    for filter in [EventFilter::default(), by_user, by_both] {
        let mut memory = chain_of(30);
        let all = page(&memory, &filter, &PageRequest::all());
        assert_eq!((all.items.len(), &all.next), (all.total as usize, &None));
        let mut request = PageRequest { limit: 2, ..PageRequest::default() };
        let mut found = Vec::new();
        loop {
            let Page { items, total, next } = page(&memory, &filter, &request);
            assert_eq!(total, all.total, "{filter:?}");
            found.extend(items);
            request.cursor = next;
            if request.cursor.is_none() {
                break;
            }
            let newer = PendingEvent::new(LOGGED_IN, user(1));
            append_to(&mut memory, START.after_ms(60_000), vec![newer]);
        }
        assert_eq!(found, all.items, "{filter:?}");
    }
}

#[test]
fn the_next_events_continue_behind_the_last_inspected_one() {
    let memory = chain_of(10);
    let view = View::new(&memory, TENANT);
    let filter = EventFilter { types: vec![LOGGED_IN.audit_name.into()], ..EventFilter::default() };
    let batch = view.next_events(&filter, 1, 2).expect("a batch");
    let sequences: Vec<_> = batch.events.iter().map(|event| event.sequence).collect();
    assert_eq!((sequences, batch.last, batch.has_more), (vec![2, 4], 4, true));
    let batch = view.next_events(&filter, 9, 2).expect("a batch");
    assert_eq!((batch.events.len(), batch.last, batch.has_more), (1, 10, false));
    assert_eq!(view.next_events(&filter, 10, 2).expect("a batch").last, 10);
}
