//! The rules of data version 3, in which a disabled webhook lost its retries and its place in the event log.

use janua_base::error::StorageError;
use janua_state::frame::context::ApplyContext;

use crate::{Webhook, WebhookId, delivery};

/// Ends the retries of a disabled webhook, if the entry has data version 3.
pub(crate) fn end_retries(
    context: &mut ApplyContext<'_, '_>,
    webhook: WebhookId,
) -> Result<(), StorageError> {
    if context.version()? < 4 { delivery::give_up_all(context, webhook) } else { Ok(()) }
}

/// Adapts the deliveries to a change of `is_active`.
pub(crate) fn switch(
    context: &mut ApplyContext<'_, '_>,
    webhook: &Webhook,
    was_active: bool,
) -> Result<(), StorageError> {
    match (was_active, webhook.is_active) {
        (false, true) => webhook.start(context),
        (true, false) => delivery::give_up_all(context, webhook.id),
        _ => Ok(()),
    }
}
