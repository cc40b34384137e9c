//! The last use of each API key.

use janua_base::ids::ApiKeyId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::CurrentSecret;
use crate::frame::command::{ApplyError, Class, Command};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record, Restoration};

/// Prefix and last use of a key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// The first characters of the current secret, by which people recognize the key.
    pub prefix: String,
    /// Time of its last use, accurate to some minutes.
    pub last_used: Option<Timestamp>,
}

impl Record for Usage {
    const KIND: u16 = 24;
    const BOUND: Bound = Bound::Per("ApiKey");
    const RESTORATION: Restoration = Restoration::ApiKey;
    type Key<'a> = ApiKeyId;
}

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
