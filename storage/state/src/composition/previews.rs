//! Previews: a change runs on a draft of the records, and its events show what would end with it.
//!
//! Decision: a confirmation has no copy of the rules. A copy would miss the next thing that ends with a member or a role.

use std::collections::{BTreeSet, VecDeque};
use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;

use crate::frame::authorization::{Authorization, Principal};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::feature_set::Features;
use crate::frame::job::{QueuedJob, RunJobs};
use crate::frame::record::{self, Record};
use crate::frame::view::View;
use crate::identity::organizations::Removal;
use crate::identity::previews::Consequences;
use crate::identity::users::Erasure;

/// Maximum number of steps of background jobs that a preview runs.
const MAX_STEPS: usize = 10;

/// The request for which a change is previewed.
#[derive(Debug, Clone)]
pub struct Preview {
    pub authorization: Authorization,
    pub now: Timestamp,
    /// IP address of the client.
    pub address: Option<IpAddr>,
    /// See [`Proposal`](crate::frame::command::Proposal).
    pub default_self_service: Features,
}

impl Preview {
    /// Runs a change and its background jobs on a draft. Returns the rejection of a change that would fail.
    pub fn run(
        &self,
        view: &View<'_>,
        change: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<(), ApplyError>,
    ) -> Result<Consequences, ApplyError> {
        let mut draft = Transaction::new(view.records);
        let mut events = Vec::new();
        let mut jobs = VecDeque::new();

        let mut context = ApplyContext::new(&mut draft, view.tenant, self.now, &self.authorization);
        context.address = self.address;
        context.default_self_service = self.default_self_service;
        self.authorization.verify(&context)?;
        // No command that ends something admits an impersonated session.
        if matches!(context.principal, Principal::User { .. })
            && context.session()?.is_impersonated()
        {
            return Err(Rejection::ImpersonationNotAllowed.into());
        }
        change(&mut context)?;
        super::pending_changes::end(&mut context)?;
        finish_entry(&mut context, &mut events, &mut jobs)?;

        let system = Authorization::from(Principal::System);
        for _ in 0..MAX_STEPS {
            let Some(job) = jobs.pop_front() else { break };
            let mut context = ApplyContext::new(&mut draft, view.tenant, self.now, &system);
            RunJobs(vec![job]).apply(&mut context)?;
            finish_entry(&mut context, &mut events, &mut jobs)?;
        }

        let after = View::new(&draft, view.tenant);
        let mut found = Consequences::of(view, &after, &events)?;
        found.has_more |= !jobs.is_empty();
        // An organization must not learn of a change of a guest's address.
        if self.authorization.organization.is_none() {
            for user in BTreeSet::from_iter(events.iter().filter_map(|event| event.user)) {
                found.add_email_change(view, &after, user, self.now)?;
            }
        }
        Ok(found)
    }
}

/// Accepts the changes of one entry into the draft, and collects its events and the jobs that it has left.
fn finish_entry(
    context: &mut ApplyContext<'_, '_>,
    events: &mut Vec<PendingEvent>,
    jobs: &mut VecDeque<QueuedJob>,
) -> Result<(), StorageError> {
    context.update_users()?;
    events.extend(context.take_events().into_iter().map(|(_, event)| event));
    for (key, value) in context.transaction.writes() {
        if let Some(value) = value
            && record::type_of(key).is_some_and(|(_, kind)| kind == QueuedJob::KIND)
        {
            let job: QueuedJob = record::decode(value)?;
            // These two take long, and only remove the records of what has already ended.
            if !job.id.is::<Erasure>() && !job.id.is::<Removal>() {
                jobs.push_back(job);
            }
        }
    }
    context.accept();
    context.transaction.reset_read_bytes();
    Ok(())
}
