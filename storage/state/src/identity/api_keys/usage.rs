//! The last use of each API key.

use janua_base::ids::ApiKeyId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{CurrentSecret, Usage};
use crate::frame::command::{ApplyError, Class, Command};
use crate::frame::context::ApplyContext;

/// Records the last use of some keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordUse {
    /// The keys, with the time of their last use.
    pub keys: Vec<(ApiKeyId, Timestamp)>,
}

impl Command for RecordUse {
    const NAME: &'static str = "api_keys.record_use";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        for (id, at) in self.keys {
            let mut usage = context.get::<Usage>(id)?.unwrap_or_default();
            let exists = context.contains::<CurrentSecret>(id)?;
            if exists && usage.last_used.is_none_or(|last| last < at) {
                usage.last_used = Some(at);
                context.put::<Usage>(id, &usage)?;
            }
        }
        Ok(())
    }
}
