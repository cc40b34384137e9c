//! The write of a proposal, with the decisions that `apply` demands for it.

use janua_base::ids::TenantNumber;
use janua_state::frame::command::{Outcome, Proposal, Rejection};
use janua_state::frame::decision::Decisions;

use crate::admission::Ticket;
use crate::error::RequestError;
use crate::extension::DecisionSource;
use crate::request::context::Context;
use crate::request::run::Run;
use crate::runtime::LocalNode;
use crate::tenant::TenantRef;

/// Maximum number of decisions of a proposal. It needs four at most, unless a hook or the user changes meanwhile.
const MAX_DECISIONS: usize = 6;

impl TenantRef {
    /// Writes a proposal. While it lacks a decision, obtains that and writes the proposal again.
    pub(super) async fn write_with_decisions(
        &self,
        context: &Context,
        run: Option<&Run>,
        proposal: &mut Proposal,
        ticket: Ticket,
    ) -> Result<Outcome, RequestError> {
        let node = &self.0.node;
        loop {
            let mut outcome = self.write_in_run(run, proposal, ticket).await?;
            if outcome.result == Err(Rejection::TenantMoving) {
                outcome = node.write_until_known(proposal.clone(), ticket).await?;
            }
            let Err(Rejection::DecisionRequired(question)) = outcome.result else {
                return Ok(outcome);
            };
            let obtained = &mut proposal.decisions.obtained;
            let source = node.decision_source().filter(|_| obtained.len() < MAX_DECISIONS);
            let source = source.ok_or(Rejection::HookFailed)?;
            let decision = source.decide(self, context, &question).await?;
            obtained.push((*question, decision));
            proposal.proposed = node.clock.now();
        }
    }

    /// Passes a proposal to the tenant's actor. If this node no longer leads, a request without effects starts again at the
    /// leader. Any other sends only this command there.
    async fn write_in_run(
        &self,
        run: Option<&Run>,
        proposal: &Proposal,
        ticket: Ticket,
    ) -> Result<Outcome, RequestError> {
        let node = &self.0.node;
        let had_effects = run.is_some_and(Run::has_effects);
        run.map_or(Ok(()), Run::begin_effect)?;
        let written = self.mailbox().write(node, Box::new(proposal.clone()), ticket).await;
        let Some(run) = run else { return written };
        match written {
            Err(RequestError::NotLeader(_)) if had_effects => {}
            Err(RequestError::OutcomeUnknown { .. }) => {}
            // Any other error means that nothing was proposed.
            written => return written.inspect_err(|error| run.cancel_effect(error)),
        }
        node.write_until_known(proposal.clone(), ticket).await
    }
}

impl LocalNode {
    fn decision_source(&self) -> Option<&dyn DecisionSource> {
        self.extensions().iter().find_map(|extension| extension.decision_source())
    }

    /// The decisions of a new proposal. The accounts of the console need none.
    pub(super) fn initial_decisions(&self, tenant: TenantNumber) -> Decisions {
        let source = self.decision_source().filter(|_| tenant != TenantNumber::CLUSTER);
        let embedded = source.map(|source| source.embedded()).unwrap_or_default();
        Decisions { embedded, obtained: Vec::new() }
    }
}
