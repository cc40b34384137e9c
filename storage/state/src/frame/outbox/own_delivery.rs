//! The mark of a tenant whose mails do not use the mail server of the cluster.

use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};

/// The tenant has its own receiver of mails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnDelivery;

impl Record for OwnDelivery {
    const KIND: u16 = 234;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl OwnDelivery {
    /// Derives the record from the tenant's settings.
    pub(crate) fn configure(
        context: &mut ApplyContext<'_, '_>,
        settings: &str,
    ) -> Result<(), StorageError> {
        let settings: Value = serde_json::from_str(settings).unwrap_or_default();
        let is_set =
            |name: &str| settings["mail"][name].as_str().is_some_and(|url| !url.is_empty());
        if is_set("smtpUrl") || is_set("webhookUrl") {
            return context.put::<Self>((), &Self);
        }
        context.delete::<Self>(());
        Ok(())
    }
}
