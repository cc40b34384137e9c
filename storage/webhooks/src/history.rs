//! Access to past events through webhooks. A webhook receives the events from its start on; earlier ones belong to the
//! audit log.

use crate::authorization::Authorization;
use crate::capability::organizations::Member;
use crate::command::{ApplyError, Rejection};
use crate::error::StorageError;
use crate::permission::Permission;
use crate::state_machine::ApplyContext;
use crate::timestamp::Timestamp;
use crate::transaction::Transaction;
use crate::view::View;

/// The permission to read past events.
const READ_HISTORY: Permission = Permission::new("audit:read");

/// True if the principal may read past events.
pub(super) fn allows_history(context: &ApplyContext<'_, '_>) -> Result<bool, StorageError> {
    let (Ok((user, _)), Some(organization)) = (context.user_session(), context.organization_id())
    else {
        return Ok(context.principal.permissions(context)?.covers(&READ_HISTORY));
    };
    let Some(member) = context.get::<Member>((organization, user))? else { return Ok(false) };
    Ok(context.view().grants(&member)?.include(&READ_HISTORY))
}

/// Rejects a principal who may not read past events.
pub(super) fn require_history(context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
    if allows_history(context)? {
        Ok(())
    } else {
        Err(Rejection::MissingPermission(READ_HISTORY).into())
    }
}

impl View<'_> {
    /// True if the principal of a request may read past events.
    pub fn allows_history(
        &self,
        authorization: &Authorization,
        now: Timestamp,
    ) -> Result<bool, StorageError> {
        let mut transaction = Transaction::new(self.records);
        allows_history(&ApplyContext::new(&mut transaction, self.tenant, now, authorization))
    }
}
