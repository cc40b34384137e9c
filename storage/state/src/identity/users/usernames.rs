//! Usernames: the updates of their index, and the rules for a name that a person chooses.
//!
//! Invariant: only the backend can give an account a username that another one has had. Applications use the
//! name as a key, so a stranger who took a released name would inherit the data of its former holder.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::username::Username;

use super::records::UsernameHolder;
use super::{AccountSource, User, erasure};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::login_policy::AssignedBy;

/// Makes a user the holder of a name, if there is one.
pub(super) fn hold(
    context: &mut ApplyContext<'_, '_>,
    name: Option<&str>,
    user: UserId,
) -> Result<(), StorageError> {
    name.map_or(Ok(()), |name| context.put(SecretHash::of(name), &UsernameHolder(user)))
}

impl View<'_> {
    /// The user who signs in with a normalized email address or username.
    ///
    /// Invariant: if registrations hide existing accounts, a new username is unknown until the email address
    /// is verified. Both share one lockout. An attacker could otherwise register an address with a username,
    /// lock the username, and see from the locked address that it had no account before.
    pub fn user_by_login_name(&self, name: &str) -> Result<Option<User>, StorageError> {
        if name.contains('@') {
            return self.user_by_email(name);
        }
        let user = self.user_by_username(name)?;
        Ok(user.filter(|user| user.password.is_none() || user.login_password().is_some()))
    }
}

impl AccountSource {
    /// Rejects a normalized username that a new account may not have.
    pub fn admit_username(self, view: &View<'_>, name: Option<&str>) -> Result<(), ApplyError> {
        let Some(name) = name else { return Ok(()) };
        let is_taken = if matches!(self, Self::Server(_)) {
            view.user_by_username(name)?.is_some()
        } else if view.login_policy()?.usernames.assigned_by == AssignedBy::Users
            && Username::is_choosable(name)
        {
            view.last_username_holder(name)?.is_some()
        } else {
            return Err(Rejection::InvalidInput.into());
        };
        if is_taken { Err(Rejection::UsernameTaken.into()) } else { Ok(()) }
    }
}

impl User {
    /// Sets another normalized username, also a former one of another account. A rejection changes nothing. The caller
    /// updates the search index and saves the user.
    pub fn set_username(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        name: Option<String>,
    ) -> Result<(), ApplyError> {
        match &name {
            Some(name) if context.view().user_by_username(name)?.is_some() => {
                return Err(Rejection::UsernameTaken.into());
            }
            None if self.profile.email.is_none() => return Err(Rejection::InvalidInput.into()),
            _ => {}
        }
        erasure::give_up_username(context, self)?;
        hold(context, name.as_deref(), self.profile.id)?;
        self.profile.username = name;
        Ok(())
    }
}
