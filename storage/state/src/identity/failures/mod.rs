//! Failures of the external systems that a tenant depends on, and of single mails.
//!
//! A capability records the result of a call with [`RecordResult`], unless its own records show it. An extension lists
//! its present failures with the callback `list_failures`.

mod mail;
mod records;

pub use mail::RecordFailedMail;
pub use records::{Dependency, DependencyFailure};
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command};
use crate::frame::context::ApplyContext;
use crate::frame::outbox::MAIL_FAILED;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<RecordResult>(), CommandType::of::<RecordFailedMail>()],
    records: &[RecordType::of::<DependencyFailure>()],
    events: &[MAIL_FAILED],
    ..Capability::EMPTY
};

/// Records the result of a use of a dependency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordResult {
    pub dependency: Dependency,
    pub id: String,
    /// The cause of a failure; `None` after a success.
    pub cause: Option<String>,
}

impl Command for RecordResult {
    const NAME: &'static str = "failures.record_result";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let key = (self.dependency, self.id.as_str());
        let Some(cause) = self.cause else {
            context.delete::<DependencyFailure>(key);
            return Ok(());
        };
        let failure = DependencyFailure {
            at: Some(context.now),
            ..DependencyFailure::new(self.dependency, &self.id, cause)
        };
        Ok(context.put::<DependencyFailure>(key, &failure)?)
    }
}
