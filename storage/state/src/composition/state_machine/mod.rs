//! The replicated state machine: a pure function from a proposal and the records before it to the
//! records after it. Everything that differs between two nodes, such as time and randomness, is
//! part of the proposal.

#[cfg(test)]
mod tests;

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_base::version::required_by;

use crate::cluster::recovery::must_wait_for_epoch_change;
use crate::cluster::{PendingSignOut, ShardTime};
use crate::frame::authorization::{Authorization, Principal};
use crate::frame::command::{ApplyError, Class, EncodedCommand, Outcome, Proposal, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::Origin;
use crate::frame::idempotency::CommandResult;
use crate::frame::proof_of_work::SolvedChallenge;
use crate::frame::record::Record;
use crate::frame::view::View;
use crate::frame::{capability, idempotency, version};
use crate::identity::organizations::{CREATED, MEMBER_ADDED};
use crate::identity::tenants::Suspension;
use crate::identity::{audit, configuration};
use crate::space::Usage;

/// Applies one proposal. A rejected command leaves only its idempotency record. A storage error leaves no
/// change and must stop the shard.
///
/// Invariant: an entry writes no tagged field that is newer than its data version. An older node could not read it.
pub fn apply(
    transaction: &mut Transaction<'_>,
    proposal: Proposal,
) -> Result<Outcome, StorageError> {
    let (outcome, required) = required_by(|| stage(transaction, proposal));
    let outcome = outcome?;
    if version::is_below(transaction, required)? {
        transaction.discard();
        return Ok(Outcome::new(Err(Rejection::VersionNotAgreed)));
    }
    transaction.accept();
    Ok(outcome)
}

/// Makes the changes of a proposal. The caller accepts or discards them.
fn stage(transaction: &mut Transaction<'_>, proposal: Proposal) -> Result<Outcome, StorageError> {
    let now = advance_time(transaction, &proposal)?;
    let Proposal {
        tenant,
        seed,
        mail_channel,
        default_self_service,
        origin,
        has_backend_address,
        authorization,
        idempotency_keys,
        attempt,
        disk,
        proof_of_work,
        decisions,
        secrets,
        command,
        ..
    } = proposal;
    let mut context = ApplyContext::new(transaction, tenant, now, &authorization);
    context.mail_channel = mail_channel;
    context.default_self_service = default_self_service;
    context.has_backend_address = has_backend_address;
    context.seed = seed;
    context.decisions = decisions;
    let residence = context.residence(tenant)?;
    if !residence.is_writable() {
        return Ok(Outcome::new(Err(Rejection::TenantMoving)));
    }
    if !context.admit_command(&command.name)? {
        return Ok(Outcome::new(Err(Rejection::NotFound)));
    }
    if must_wait_for_epoch_change(&context, &command.name)? {
        context.discard();
        return Ok(Outcome::new(Err(Rejection::Recovering)));
    }
    if !context.principal.ignores_suspension() && context.contains::<Suspension>(())? {
        return Ok(Outcome::new(Err(Rejection::TenantSuspended)));
    }
    if let Some(attempt) = attempt
        && attempt.is_superseded(&context)?
    {
        return Ok(Outcome::new(Err(Rejection::RequestRestarted)));
    }
    if let Some(outcome) = idempotency::find(&context.view(), &idempotency_keys)? {
        return Ok(outcome);
    }
    context.measure_space(disk)?;
    let result = run(&mut context, &authorization, &origin, proof_of_work, &command);
    context.lift_read_limit();
    let mut usage = Usage::default();
    let result = match result {
        Ok((reply, counted)) => {
            usage = counted;
            super::change_notices::send(&mut context)?;
            CommandResult::Reply(reply)
        }
        Err(ApplyError::FailedAttempt(rejection)) => {
            usage = Usage::count(&mut context)?;
            CommandResult::FailedAttempt(rejection)
        }
        Err(ApplyError::Storage(StorageError::ReadLimit)) => {
            context.discard();
            CommandResult::Rejected(Rejection::TooManyBytes)
        }
        Err(ApplyError::Rejected(rejection)) => {
            context.discard();
            context.record_refused_login(&rejection)?;
            usage = Usage::count(&mut context)?;
            // A node that sends a refused login again must not write its event twice.
            if !context.events.is_empty() && !rejection.is_kept() && context.version()? >= 4 {
                CommandResult::FailedAttempt(rejection)
            } else {
                CommandResult::Rejected(rejection)
            }
        }
        Err(ApplyError::Storage(error)) => {
            context.discard();
            return Err(error);
        }
    };
    if !context.has_space() {
        context.drop_failed_logins();
    }
    usage.save(&mut context, |context| {
        let events = context.take_events();
        audit::append(context, &origin, &seed, events)
    })?;
    context.tenant = tenant;
    idempotency::record(&mut context, &idempotency_keys, secrets, &result)?;
    if let Some(attempt) = attempt.filter(|_| !matches!(result, CommandResult::Rejected(_))) {
        attempt.record_write(&mut context)?;
    }
    context.report_changed_keys(residence)?;
    Ok(Outcome::new(result.into_result()))
}

/// Returns the outcome of a proposal that would change no record, and therefore needs no log entry.
pub fn outcome_without_effect(
    records: &dyn Records,
    proposal: &Proposal,
) -> Result<Option<Outcome>, StorageError> {
    let view = View::new(records, proposal.tenant);
    if let Some(recorded) = idempotency::find(&view, &proposal.idempotency_keys)? {
        return Ok(Some(recorded));
    }
    let mut transaction = Transaction::new(records);
    version::raise(&mut transaction, proposal.command.since)?;
    let unrecorded = Proposal { idempotency_keys: Vec::new(), attempt: None, ..proposal.clone() };
    let outcome = apply(&mut transaction, unrecorded)?;
    for (key, value) in transaction.finish().writes {
        if key != ShardTime::key() && records.get(&key)?.as_deref() != value.as_deref() {
            return Ok(None);
        }
    }
    Ok(Some(outcome))
}

fn run(
    context: &mut ApplyContext<'_, '_>,
    authorization: &Authorization,
    origin: &Origin,
    proof_of_work: Option<SolvedChallenge>,
    command: &EncodedCommand,
) -> Result<(capability::EncodedReply, Usage), ApplyError> {
    context.address = origin.ip_address.as_deref().and_then(|address| address.parse().ok());
    context.locale.clone_from(&origin.locale);
    authorization.verify(context)?;
    let command_type = capability::registry().command(&command.name)?;
    if let Principal::User { .. } = context.principal {
        let session = context.session()?;
        if session.is_impersonated() && !command_type.allows_impersonation {
            return Err(Rejection::ImpersonationNotAllowed.into());
        }
        context.act_in(&session);
    }
    if !command_type.allows_restricted_session {
        authorization.require_within_restriction(context)?;
    }
    let class = command_type.class;
    if !command_type.detects_reuse {
        context.require_space(class)?;
    }
    context.transaction.reset_read_bytes();
    if !class.ends_access() && context.principal != Principal::System {
        context.limit_reads();
    }
    if let Some(proof) = proof_of_work {
        proof.spend(context)?;
    }
    let reply = command_type.apply(context, &command.content)?;
    configuration::reject_drift(context, command_type)?;
    super::pending_changes::end(context)?;
    context.update_users()?;
    let usage = Usage::count(context)?;
    context.require_entry_size(&reply.content)?;
    require_organization_quotas(context, class, &usage.exceeded)?;
    Ok((reply, usage))
}

/// Rejects a change in one of these organizations, and any command by which somebody joins one.
///
/// Invariant: a full organization blocks nothing that its members do with their own accounts, such as a login
/// or a new name. Otherwise an owner could lock a guest out of the tenant by filling the quota.
fn require_organization_quotas(
    context: &ApplyContext<'_, '_>,
    class: Class,
    exceeded: &[OrganizationId],
) -> Result<(), Rejection> {
    if context.principal.is_server() || class.ends_access() {
        return Ok(());
    }
    for id in exceeded.iter().copied().map(Some) {
        let has_event = |event_type| {
            context
                .events
                .iter()
                .any(|(_, one)| one.event_type == event_type && one.organization == id)
        };
        let changes_it = class != Class::Login && context.organization_id() == id;
        if changes_it || (has_event(MEMBER_ADDED) && !has_event(CREATED)) {
            return Err(Rejection::QuotaExceeded);
        }
    }
    Ok(())
}

/// The time at which a proposal is applied.
fn advance_time(
    transaction: &mut Transaction<'_>,
    proposal: &Proposal,
) -> Result<Timestamp, StorageError> {
    let last = ShardTime::load(transaction)?;
    let time = last.after(proposal);
    if time != last {
        transaction.put(ShardTime::key(), time.encode()?);
        PendingSignOut::begin_if_set_back(transaction, last.now, time.now)?;
        transaction.accept();
    }
    Ok(time.now)
}
