//! The class of a command. Its priority and every exemption from a limit follow from it.

use janua_base::named_enum;

named_enum! {
    /// Class of a command, in the order of priority. Each has its own queue, which no flood of another class can fill.
    Class {
        /// A step to a session, also for a forgotten password, or a refresh. The cluster's records of activity have this class too.
        ///
        /// Invariant: no quota refuses a login, so no other request has this class, however urgent it is.
        Login = "login",
        /// The end of a session or of a token.
        Logout = "logout",
        /// Any other command that only deletes, revokes, suspends or resets.
        ///
        /// Invariant: no budget refuses a logout or a removal, so no stranger can repeat one at will with a lasting effect.
        Removal = "removal",
        /// An ordinary change, also a demotion or a stricter rule.
        Change = "change",
        /// Imports, provisioning, and the steps of background jobs.
        Bulk = "bulk",
    }
}

impl Class {
    /// True for logouts and removals.
    pub const fn ends_access(self) -> bool {
        matches!(self, Self::Logout | Self::Removal)
    }
}
