//! Accounts of an LDAP directory. The extension `ldap` links them, and verifies their passwords.
//!
//! Invariant: such an account signs in only by bind or passkey. Otherwise an employee could add a local
//! password or a provider, and keep access after the directory has disabled them. `User::set_password`, the
//! first proof of an email address, the link to a provider and `sessions::start` enforce this for all routes.

use janua_base::error::StorageError;

use super::{LdapIdentity, RequiredAction, UPDATED, User, approve};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::view::View;
use crate::identity::sessions::{self, EndReason, Method};
use crate::identity::{device_tokens, email_verification, passwords, proofs, reset};

impl LdapIdentity {
    /// The rule that refuses a login with this first factor, if there is one.
    pub(crate) fn refusal(
        &self,
        view: &View<'_>,
        first_factor: Option<&Method>,
    ) -> Result<Option<Rejection>, StorageError> {
        if !matches!(first_factor, Some(Method::Password | Method::Passkey)) {
            return Ok(Some(Rejection::ManagedByDirectory));
        }
        Ok((!view.is_ldap_enabled(self.connection)?).then_some(Rejection::AccountSuspended))
    }
}

impl User {
    /// Rejects the account of a directory.
    pub fn require_local(&self) -> Result<(), Rejection> {
        if self.ldap.is_none() { Ok(()) } else { Err(Rejection::ManagedByDirectory) }
    }

    /// The key of the failed logins of the account, by whichever name.
    pub fn lockout_key(&self) -> String {
        self.ldap.as_ref().map_or_else(|| self.profile.login_name().into(), LdapIdentity::counter)
    }

    /// The name of the provider with which all sessions of the account end: the id of its connection.
    pub fn ldap_provider(&self) -> Option<String> {
        self.ldap.as_ref().map(|identity| identity.connection.to_string())
    }

    /// Assigns a new account to an entry. The caller saves the user.
    pub fn link_entry(&mut self, context: &ApplyContext<'_, '_>, identity: LdapIdentity) {
        self.replace_password(String::new(), context.now);
        self.is_self_registered = false;
        self.password_removed = false;
        self.required_actions.remove(&RequiredAction::SetPassword);
        self.ldap = Some(identity);
    }

    /// Transfers an existing account to the entry that has its email address. The caller saves the user.
    pub fn transfer_to_entry(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        identity: LdapIdentity,
    ) -> Result<(), ApplyError> {
        if self.ldap.is_none() {
            reset::claim(context, self, reset::Claimant::Person)?;
        }
        self.profile.pending_email = None;
        approve(context, self)?;
        passwords::unlock(context, self)?;
        proofs::revoke_tokens(context, self)?;
        email_verification::end_undo_links(context, self.profile.id)?;
        sessions::assign_provider(context, self, &identity.connection.to_string())?;
        self.link_entry(context, identity);
        context
            .record(PendingEvent::new(UPDATED, self.profile.id).with("fields", "ldapConnectionId"));
        Ok(())
    }

    /// Ends all access from before a change of the password in the directory. The caller saves the user.
    pub fn end_directory_password(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        self.replace_password(String::new(), context.now);
        context.record(PendingEvent::new(passwords::CHANGED, self.profile.id));
        device_tokens::end_all(context, self.profile.id);
        sessions::end_all(context, self, None, EndReason::PasswordChanged)?;
        proofs::revoke_tokens(context, self)
    }
}
