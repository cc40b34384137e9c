//! The rules for a login that has already happened.
//!
//! Invariant: everything that continues a login asks [`Authentication::require_continuable`]: a refresh, a cookie, a code,
//! a token of the OpenID provider and a personal key. A copy of the rules would miss the next one, and a removed employee
//! would keep her access through that copy.

use janua_base::ids::LdapConnectionId;
use janua_base::timestamp::Timestamp;

use super::Session;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::view::View;
use crate::identity::organizations::Timeouts;
use crate::identity::organizations::access::{self, Authentication};
use crate::identity::users::User;

impl Authentication<'_> {
    /// Checks that the parties that manage the user still accept the login: the organization with the domain of the email
    /// address, and the LDAP `directory` of the account.
    pub fn require_continuable(
        self,
        view: &View<'_>,
        user: &User,
        directory: Option<LdapConnectionId>,
        now: Timestamp,
    ) -> Result<(), ApplyError> {
        access::accept_login_of(view, user, self, now)?;
        match directory {
            Some(id) if view.is_ldap_stale(id, self.user, now)? => {
                Err(Rejection::ReauthenticationRequired.into())
            }
            _ => Ok(()),
        }
    }
}

impl Session {
    /// Checks that the session may receive another refresh token. A suspended user has no session.
    pub fn require_renewable(&self, view: &View<'_>, now: Timestamp) -> Result<(), ApplyError> {
        if self.has_lost_source(view)? || self.is_denied(view, None)? {
            return Err(Rejection::SessionRevoked.into());
        }
        if Timeouts::of(view, self.user)?.has_ended(self, now) {
            return Err(Rejection::SessionExpired.into());
        }
        self.require_login_rules(view, now)
    }

    /// Checks that the login can continue, and meets the tenant's rule for second factors.
    pub fn require_login_rules(&self, view: &View<'_>, now: Timestamp) -> Result<(), ApplyError> {
        if view.version()? < 4 {
            return self.require_login_rules_v3(view, now);
        }
        if let Some(user) = view.get::<User>(self.user)? {
            Authentication::from(self).require_continuable(
                view,
                &user,
                self.ldap_connection(),
                now,
            )?;
        }
        self.require_mfa_rule(view)
    }

    /// The LDAP connection with which the session ends.
    pub(super) fn ldap_connection(&self) -> Option<LdapConnectionId> {
        self.provider.as_ref()?.0.parse().ok()
    }
}
