//! The login methods of an account. Resets and snapshots count them, so the record of a passkey is in `users`.

use janua_base::error::StorageError;
use janua_base::ids::ConnectionId;

use super::Passkey;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::login_policy::LoginMethod;
use crate::identity::users::User;

impl User {
    /// The method of each credential. Mail does not count, because its delivery depends on other
    /// servers.
    pub(crate) fn login_methods(
        &self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<Vec<Option<LoginMethod>>, StorageError> {
        let id = self.profile.id;
        let passkeys = context.list::<Passkey>(id)?.into_iter();
        let passkeys = passkeys.filter(|passkey| !passkey.needs_first_factor).count();
        let mut methods = vec![Some(LoginMethod::Passkey); passkeys];
        methods.extend(
            (self.password.is_some() || self.password_migration)
                .then_some(Some(LoginMethod::Password)),
        );
        for identity in context.view().identities_of(id)? {
            methods.push(LoginMethod::of_provider(&identity.account.provider));
        }
        Ok(methods)
    }

    /// Rejects a user who has just removed their last login method, or the last enabled one.
    /// `None` stands for a connection.
    pub(crate) fn require_other_login_method(
        &self,
        context: &ApplyContext<'_, '_>,
        removed: Option<LoginMethod>,
    ) -> Result<(), ApplyError> {
        let policy = context.view().login_policy()?;
        let mut methods = self.login_methods(context)?;
        let is_enabled = |method: &Option<LoginMethod>| method.is_none_or(|one| policy.allows(one));
        if is_enabled(&removed) {
            methods.retain(is_enabled);
        }
        if methods.is_empty() { Err(Rejection::LastLoginMethod.into()) } else { Ok(()) }
    }
}

impl LoginMethod {
    /// The method of a provider; `None` for the connection of an organization, which no tenant disables.
    pub(crate) fn of_provider(name: &str) -> Option<Self> {
        name.parse::<ConnectionId>().is_err().then_some(Self::Provider)
    }
}

impl View<'_> {
    /// Rejects the use or setup of a method that `login.methods` does not list.
    pub fn require_method(&self, method: LoginMethod) -> Result<(), ApplyError> {
        let is_enabled = self.login_policy()?.allows(method);
        if is_enabled { Ok(()) } else { Err(Rejection::LoginMethodDisabled.into()) }
    }

    pub(crate) fn require_provider(&self, name: &str) -> Result<(), ApplyError> {
        LoginMethod::of_provider(name).map_or(Ok(()), |method| self.require_method(method))
    }
}
