//! The recorded log of the core, with the present rules and with changed ones.

use super::*;
use crate::frame::authorization::Principal;
use crate::frame::command::{Command, EncodedCommand, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::sessions::Refresh;

/// The scenarios that refresh a session, and the first ten in which a user acts.
fn excerpt() -> Vec<Scenario> {
    let has = |scenario: &Scenario, is_wanted: fn(&Proposal) -> bool| {
        scenario.entries.iter().any(|entry| is_wanted(&entry.proposal))
    };
    let all = read(Path::new("."), NEWEST).into_iter();
    let (mut log, others): (Vec<_>, Vec<_>) = all.partition(|one| has(one, is_refresh));
    log.extend(others.into_iter().filter(|one| has(one, is_of_user)).take(10));
    log
}

fn is_refresh(proposal: &Proposal) -> bool {
    proposal.command.name == Refresh::NAME
}

fn is_of_user(proposal: &Proposal) -> bool {
    matches!(proposal.authorization.principal, Principal::User { .. })
}

/// The state machine with one more rule for all commands: from this version on, a user needs an IP address.
fn require_address<const SINCE: u16>(
    transaction: &mut Transaction<'_>,
    proposal: Proposal,
) -> Result<Outcome, StorageError> {
    let context =
        ApplyContext::new(transaction, proposal.tenant, proposal.proposed, &proposal.authorization);
    if context.version()? >= SINCE && is_of_user(&proposal) && proposal.origin.ip_address.is_none()
    {
        return Ok(Outcome::new(Err(Rejection::IpNotAllowed)));
    }
    state_machine::apply(transaction, proposal)
}

#[test]
fn the_recorded_log_replays_to_its_digests() {
    check();
}

#[test]
fn a_changed_shared_rule_passes_the_recorded_log_only_with_a_version() {
    let log = excerpt();
    let difference = replay(&log, NEWEST, require_address::<OLDEST>).expect_err("a difference");
    assert!(difference.ends_with("now IpNotAllowed"), "{difference}");
    assert_eq!(replay(&log, NEWEST, require_address::<{ NEWEST + 1 }>), Ok(()));
}

#[test]
fn a_refresh_that_writes_another_record_fails_the_recorded_log() {
    let rules: Rules = |transaction, mut proposal| {
        if is_refresh(&proposal) {
            let mut refresh: Refresh = codec::decode(&proposal.command.content)?;
            refresh.successor.0[0] ^= 1;
            proposal.command = EncodedCommand::new(&refresh)?;
        }
        state_machine::apply(transaction, proposal)
    };
    let difference = replay(&excerpt(), NEWEST, rules).expect_err("a difference");
    assert!(difference.contains("(sessions.refresh)"), "{difference}");
}

#[test]
#[should_panic(expected = "its log never changes")]
fn the_recorded_log_of_a_released_version_cannot_be_replaced() {
    unreleased_file(Path::new("."), RELEASED);
}
