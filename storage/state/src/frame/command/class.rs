//! The class of a command. Its priority and every exemption from a limit follow from it.

use janua_base::named_enum;

named_enum! {
    /// Class of a command, in the order of priority. Each has its own queue, which no flood of another class can fill.
    Class {
        /// A step to a session, also for a forgotten password, or a refresh. The cluster's records of activity have this class too.
        ///
        /// Invariant: only these commands have this class, however urgent another one is. No quota rejects a
        /// login, so any other request in this class could store data beyond the quota.
        Login = "login",
        /// The end of a session or of a token.
        Logout = "logout",
        /// Any other command that only deletes, revokes, suspends or resets.
        ///
        /// Invariant: a stranger must not be able to repeat a logout or a removal so that it stores data each
        /// time. No write budget limits these classes, so such a command could fill the disk.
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
