//! Impacts: the effects of commands that need more authority than the permission of an endpoint.
//!
//! Invariant: authority follows the effect, by whatever route. The code that causes an effect states it with
//! [`ApplyContext::require`], and only this file decides what it needs. An unchanged value has no impact.

use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::permission::{Permission, Permissions};
use crate::identity::groups::GROUP_UPDATED;

/// An effect that needs a scope of a secret key, or a recent login of an administrator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Impact {
    /// Decides where logins, tokens or codes go, or whose claims about a user count.
    RouteLogins,
    /// Sets the password or the email address of an account.
    SetCredentials,
    /// Sends the data of users to a URL.
    ReceiveUserData,
    /// Sends the passwords that users type to a URL.
    ReceivePasswords,
    /// Ends a suspension that has another author.
    LiftSuspension,
    AddMembers,
    /// Changes a group of the tenant, which grants access to applications.
    ChangeGroups,
    DeleteAccount,
    /// Changes the time for which the audit log keeps its events.
    ChangeRetention,
    /// Deletes any other resource.
    Delete,
    /// Lets a rule accept requests that it has rejected.
    WeakenRule,
    /// Gives a person an existing account, or more than the role `member`. That person could delete, or weaken a rule.
    DelegateAuthority,
}

impl Impact {
    /// The scopes of which a server needs one, if there are any.
    const fn scopes(self) -> &'static [&'static str] {
        match self {
            Self::RouteLogins | Self::SetCredentials => &["users:write"],
            Self::ReceiveUserData => &["users:read", "audit:read"],
            Self::LiftSuspension => &["users:support"],
            Self::AddMembers => &["members:write"],
            Self::ChangeGroups => &["groups:write"],
            Self::DeleteAccount => &["users:delete"],
            Self::ChangeRetention | Self::ReceivePasswords => &["*"],
            Self::Delete | Self::WeakenRule | Self::DelegateAuthority => &[],
        }
    }

    const fn needs_recent_login(self) -> bool {
        !matches!(
            self,
            Self::SetCredentials | Self::LiftSuspension | Self::AddMembers | Self::ChangeGroups
        )
    }
}

impl ApplyContext<'_, '_> {
    /// Rejects a principal whose scopes or login do not cover an impact of the command.
    pub fn require(&self, impact: Impact) -> Result<(), ApplyError> {
        self.require_scope(impact)?;
        if impact.needs_recent_login() && self.has_old_login() {
            return Err(Rejection::OldConsoleLogin.into());
        }
        Ok(())
    }

    /// Rejects a principal whose scopes do not cover an impact.
    pub fn require_scope(&self, impact: Impact) -> Result<(), ApplyError> {
        if let needed @ [first, ..] = impact.scopes() {
            let held = self.scopes()?;
            if !needed.iter().any(|scope| held.covers(&Permission::new(scope))) {
                return Err(Rejection::MissingPermission(Permission::new(first)).into());
            }
        }
        Ok(())
    }

    /// True if the principal is a server with the authority for an impact.
    pub fn is_server_for(&self, impact: Impact) -> Result<bool, ApplyError> {
        match self.require(impact) {
            Err(ApplyError::Rejected(_)) => Ok(false),
            checked => checked.map(|()| self.principal.is_server()),
        }
    }

    /// Requires a recent login for each event of a deletion or of a changed group, so that no command can omit it.
    /// The name and the members of a group decide about access to applications, and about second factors.
    pub(crate) fn require_recorded_impacts(&mut self) -> Result<(), ApplyError> {
        let is_sensitive = |event: &PendingEvent| {
            event.event_type.name.ends_with("deleted")
                || event.event_type.name == GROUP_UPDATED.name
        };
        if self.has_old_login() && self.last_event(is_sensitive).is_some() {
            return Err(Rejection::OldConsoleLogin.into());
        }
        Ok(())
    }

    /// The scopes that limit the principal and everything that it issues. A registered credential has those of
    /// its author. Users have no such limit: their roles decide.
    pub fn scopes(&self) -> Result<Permissions, ApplyError> {
        let scopes = match self.principal {
            Principal::Credential { .. } => self.credential_author()?.map(|author| author.scopes),
            Principal::User { .. } | Principal::Anonymous => Some(Permissions::all()),
            server => Some(server.permissions(self)?),
        };
        Ok(scopes.ok_or(Rejection::InvalidToken)?)
    }

    pub(crate) fn has_old_login(&self) -> bool {
        matches!(self.principal, Principal::Administrator { has_recent_login: false, .. })
    }
}
