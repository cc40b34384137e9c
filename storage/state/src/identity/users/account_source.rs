//! The causes of new accounts.

use janua_base::ids::UserId;

use crate::identity::sessions::Method;

/// The cause of a new account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountSource {
    /// The person registers with a login method.
    Own(Method),
    /// The person accepts the invitation of a member, or with `None` that of a server.
    Invitation(Option<UserId>),
    /// The person logs in with the connection of an organization.
    Connection,
    /// A server or a directory creates the account, by the route with this name.
    Server(&'static str),
}

impl AccountSource {
    /// The `method` of the event `user.created`.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Own(method) => method.name(),
            Self::Invitation(_) => "invitation",
            Self::Connection => Method::Federated.name(),
            Self::Server(route) => route,
        }
    }
}
