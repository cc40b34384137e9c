//! Dry runs of changes before they are proposed.

use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_state::frame::authorization::Authorization;
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::feature_set::Features;
use janua_state::frame::view::View;

use super::Change;
use super::group_members::Pace;

/// A copy of the records to which changes are applied one after the other. Nothing is stored.
///
/// A bulk request is computed with it: each operation depends on those before it, and the one that fails is known.
pub struct DryRun<'r> {
    transaction: Transaction<'r>,
    tenant: TenantNumber,
    now: Timestamp,
    authorization: Authorization,
    default_self_service: Features,
    pace: Pace,
    /// The cost of the changes so far.
    cost: usize,
}

impl<'r> DryRun<'r> {
    /// Starts with the present records, for a command with this number of changes.
    pub fn new(
        records: &'r dyn Records,
        tenant: TenantNumber,
        now: Timestamp,
        authorization: Authorization,
        default_self_service: Features,
        changes: usize,
    ) -> Self {
        let pace = Pace::of(changes);
        Self {
            transaction: Transaction::new(records),
            tenant,
            now,
            authorization,
            default_self_service,
            pace,
            cost: 0,
        }
    }

    /// The records with all changes so far.
    pub fn view(&self) -> View<'_> {
        View::new(&self.transaction, self.tenant)
    }

    /// Applies a change, and returns the id of its resource.
    pub fn apply(&mut self, change: Change) -> Result<[u8; 16], ApplyError> {
        let Self { transaction, tenant, now, authorization, default_self_service, pace, cost } =
            self;
        let mut context = ApplyContext::new(transaction, *tenant, *now, authorization);
        context.earlier_cost = *cost;
        context.default_self_service = *default_self_service;
        let result = change.apply(&mut context, *pace);
        *cost = context.cost();
        match &result {
            Ok(_) => self.transaction.accept(),
            Err(_) => self.transaction.discard(),
        }
        result
    }
}
