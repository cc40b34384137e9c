//! A login through a connection that fails before its provider has identified a user.

use janua_base::ids::ConnectionId;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::single_sign_on::Failure;

/// Stores the last failure of a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordFailure {
    pub connection: ConnectionId,
    pub failure: Failure,
    /// True if no stranger can have caused it. The connection is then failing.
    pub is_fault: bool,
}

impl Command for RecordFailure {
    const NAME: &'static str = "single_sign_on.record_failure";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut connection =
            context.view().connection(self.connection)?.ok_or(Rejection::NotFound)?;
        if self.is_fault {
            connection.fault = Some(self.failure.clone());
        }
        Ok(connection.record_failure(context, self.failure)?)
    }
}
