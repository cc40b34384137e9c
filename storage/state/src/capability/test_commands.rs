//! Commands for tests only.

use serde::{Deserialize, Serialize};

use super::{Capability, CommandType};
use crate::capability::users::{RegisteredUser, Registration};
use crate::command::{ApplyError, Command};
use crate::state_machine::ApplyContext;
use crate::version::NEWEST;

/// Registration of the commands.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<Register>(), CommandType::of::<LaterCommand>()],
    ..Capability::EMPTY
};

/// A command that the version after the newest one introduces.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LaterCommand;

impl Command for LaterCommand {
    const NAME: &'static str = "test.later";
    const SINCE: u16 = NEWEST + 1;
    type Reply = ();

    fn apply(self, _: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        Ok(())
    }
}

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
