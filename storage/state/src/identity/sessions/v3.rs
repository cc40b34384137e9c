//! The rules of data version 3 for a login that continues. Each command asks some of them, in its own order.

use janua_base::timestamp::Timestamp;

use super::Session;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::view::View;
use crate::identity::organizations::access;

impl Session {
    /// All rules.
    pub(super) fn require_login_rules_v3(
        &self,
        view: &View<'_>,
        now: Timestamp,
    ) -> Result<(), ApplyError> {
        access::accept_login(view, self.into(), now)?;
        self.require_factor_and_entry_v3(view, now)
    }

    /// The rules of the tenant and of the LDAP directory, without that of the organization.
    pub(super) fn require_factor_and_entry_v3(
        &self,
        view: &View<'_>,
        now: Timestamp,
    ) -> Result<(), ApplyError> {
        self.require_mfa_rule(view)?;
        if let Some(connection) = self.ldap_connection()
            && view.is_ldap_stale(connection, self.user, now)?
        {
            return Err(Rejection::ReauthenticationRequired.into());
        }
        Ok(())
    }
}
