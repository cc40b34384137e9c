//! Commands for tests only.

use serde::{Deserialize, Serialize};

use super::{Capability, CommandType};
use crate::capability::users::{RegisteredUser, Registration};
use crate::command::{ApplyError, Command};
use crate::state_machine::ApplyContext;

/// Registration of the commands.
pub const CAPABILITY: Capability =
    Capability { commands: &[CommandType::of::<Register>()], ..Capability::EMPTY };

/// Registers a user without a mail.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Register(pub Registration);

impl Command for Register {
    const NAME: &'static str = "test.register";
    type Reply = RegisteredUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<RegisteredUser, ApplyError> {
        self.0.complete(context)
    }
}
