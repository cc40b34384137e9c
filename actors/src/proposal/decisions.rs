//! The write of a proposal, with the decisions that `apply` demands for it.

use janua_base::ids::TenantNumber;
use janua_state::frame::command::{Outcome, Proposal, Rejection};
use janua_state::frame::decision::Decisions;

use super::send::Envelope;
use crate::admission::Ticket;
use crate::error::RequestError;
use crate::extension::DecisionSource;
use crate::request::context::Context;
use crate::runtime::LocalNode;
use crate::tenant::TenantRef;

/// Maximum number of decisions of a proposal. It needs four at most, unless a hook or the user changes meanwhile.
const MAX_DECISIONS: usize = 6;

impl TenantRef {
    /// Sends a proposal. While it lacks a decision, obtains that and sends the proposal again.
    pub(super) async fn send_with_decisions(
        &self,
        context: &Context,
        proposal: &mut Proposal,
        ticket: Ticket,
    ) -> Result<Outcome, RequestError> {
        let node = &self.0.node;
        loop {
            let mailbox = self.mailbox();
            let envelope = Envelope {
                destination: self.number().into(),
                owner: context.run.as_ref(),
                mailbox: Some(&mailbox),
                ticket,
            };
            let outcome = node.send(envelope, proposal).await?;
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
