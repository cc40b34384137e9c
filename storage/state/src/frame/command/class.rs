//! The class of a command. Its priority and every exemption from a limit follow from it.

use serde::{Deserialize, Serialize};

/// Class of a command, in the order of priority. Each has its own queue, which no flood of another class can fill.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Class {
    /// A step to a session, also for a forgotten password, or a refresh. The cluster's records of activity have this class too.
    ///
    /// Invariant: no quota refuses a login, so no other request has this class, however urgent it is.
    Login,
    /// The end of a session or of a token.
    Logout,
    /// Any other command that only deletes, revokes, suspends or resets.
    ///
    /// Invariant: no budget refuses a logout or a removal, so no stranger can repeat one at will with a lasting effect.
    Removal,
    /// An ordinary change, also a demotion or a stricter rule.
    Change,
    /// Imports, provisioning, and the steps of background jobs.
    Bulk,
}

impl Class {
    /// All classes, in the order of their numbers.
    pub const ALL: [Self; 5] = [Self::Login, Self::Logout, Self::Removal, Self::Change, Self::Bulk];

    /// Label in metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Login => "login",
            Self::Logout => "logout",
            Self::Removal => "removal",
            Self::Change => "change",
            Self::Bulk => "bulk",
        }
    }

    /// True for logouts and removals.
    pub const fn ends_access(self) -> bool {
        matches!(self, Self::Logout | Self::Removal)
    }
}
