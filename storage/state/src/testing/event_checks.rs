//! Each change of a tenant's state has an event, and each event has the details that its type declares.

use std::collections::BTreeSet;

use super::*;
use crate::frame::event::{ACTOR, EventType};
use crate::identity::sessions::{EndReason, EndedSession};

/// Records whose changes need no event, by their kind.
const BOOKKEEPING: &[(u16, &str)] = &[
    (14, "cursor of a background job"),
    (24, "last use of an API key"),
    (34, "counter of failed logins"),
    (37, "counter of wrong codes"),
    (43, "tokens of a provider"),
    (44, "code for a phone number"),
    (45, "counter of codes"),
    (47, "use of the storage quota"),
    (51, "marker of an ended session"),
    (64, "recorded outcome"),
    (65, "index of recorded outcomes"),
    (66, "single-use token"),
    (67, "message"),
    (68, "number of messages"),
    (69, "rate limit"),
    (72, "index of tokens"),
    (113, "former address, for the erasure"),
    (130, "number of messages of an organization"),
    (152, "used SAML assertion"),
    (176, "use of the tenant's storage"),
    (219, "end of a provider"),
    (226, "spent proof of work"),
    (227, "counter of wrong codes by email"),
    (287, "former id of an import"),
    (288, "former id of an import"),
    (315, "failure of a dependency"),
    (504, "latest attempt of a request"),
];

/// Commands that need no event.
const SILENT: &[(&str, &str)] = &[
    ("expiry.remove_expired", "the end was known at the beginning"),
    ("jobs.run", "the cause of the job has the event"),
    ("mfa.enroll", "the second factor is not in use yet"),
    ("mfa.step_up", "the session continues, and the API defines no event"),
    ("moves.copy_records", "the move has the events"),
    ("moves.erase_copy", "the move has the events"),
    ("moves.prepare_copy", "the move has the events"),
    ("restores.clear_copy", "the restore has the event"),
    ("restores.end_access", "the restore has the event"),
    ("sessions.expire", "the end was known at the beginning"),
    ("sessions.record_visit", "times of the last activity"),
    ("sessions.refresh", "the session continues"),
    ("sessions.select_organization", "the session continues, and the user gains no permission"),
    ("single_sign_on.accept_response", "the last failure of a connection"),
    ("single_sign_on.begin_refresh", "rate limit"),
    ("single_sign_on.record_failure", "the last failure of a connection"),
    ("single_sign_on.record_refresh", "the metadata may be unchanged"),
    ("single_sign_on.record_test_login", "result of a test"),
    ("tenants.erase", "the audit log is erased as well"),
    ("tenants.record_claim_failures", "the last failure of a claim"),
    ("users.record_activity", "times of the last activity"),
];

/// Fails if a command has changed the state of a tenant without an event, or has written an undeclared detail.
pub(super) fn check_events(command: &str, world: &World, changes: &Changes) {
    let before = &world.records;
    let mut changed = BTreeSet::new();
    let mut events = 0;
    // A command may find that its session has expired, and then does the work of `sessions.expire`.
    let mut is_expiry = false;
    for (key, value) in
        changes.writes.iter().filter(|(key, value)| before.get(*key) != value.as_ref())
    {
        match (record::type_of(key), value) {
            (None | Some((TenantNumber::CLUSTER, _)), _) => {}
            (Some((_, Event::KIND)), Some(value)) => {
                events += 1;
                check_details(&record::decode(value).expect("an event"));
            }
            (Some((_, EndedSession::KIND)), Some(value)) => {
                let marker: EndedSession = record::decode(value).expect("a marker");
                is_expiry = marker.reason == EndReason::Expired;
            }
            (Some((_, kind)), _) => drop(changed.insert(kind)),
        }
    }
    let is_of_event = |kind| audit::CAPABILITY.records.iter().any(|record| record.kind == kind);
    let keys = changes.writes.keys().filter_map(|key| record::type_of(key));
    let size = keys.filter(|(_, kind)| *kind == Event::KIND || !is_of_event(*kind)).count();
    assert!(size <= crate::frame::size::MAX_CHANGES, "{command} has {size} changes");
    let is_bookkeeping = |kind: &u16| BOOKKEEPING.iter().any(|(known, _)| known == kind);
    changed.retain(|kind| !is_bookkeeping(kind) && !world.bookkeeping.contains(kind));
    let is_silent = is_expiry
        || command.starts_with("test.")
        || SILENT.iter().chain(world.silent).any(|(name, _)| *name == command);
    assert!(
        events > 0 || is_silent || changed.is_empty(),
        "{command} changes {changed:?} without an event"
    );
}

fn check_details(event: &Event) {
    if crate::frame::event_type::is_product_name(&event.name) {
        return;
    }
    let event_type = EventType::by_name(&event.name).expect("a declared type");
    let mut names = BTreeSet::new();
    for (name, _) in &event.details {
        let is_declared = name == ACTOR || event_type.details.iter().any(|one| one.name == name);
        assert!(is_declared, "{} does not declare {name}", event.name);
        assert!(names.insert(name), "{} has {name} twice", event.name);
    }
}

#[test]
fn the_exceptions_exist() {
    let commands: BTreeSet<_> = capability::registry()
        .capabilities()
        .flat_map(|one| one.commands)
        .map(|one| one.name)
        .collect();
    let records: BTreeSet<_> = capability::registry().records().map(|one| one.kind).collect();
    assert!(SILENT.iter().all(|(name, _)| commands.contains(name)));
    assert!(BOOKKEEPING.iter().all(|(kind, _)| records.contains(kind)));
}
