//! The rule of data version 3 for the login that a personal key remembers.

use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::view::View;
use janua_state::identity::organizations::access::{self, Authentication};
use janua_state::identity::users::User;

/// Rejects the login by the rules of the LDAP directory, of a restriction, and of the organization, in this order.
pub(crate) fn require_login(
    view: &View<'_>,
    user: &User,
    login: Authentication<'_>,
    now: Timestamp,
) -> Result<(), ApplyError> {
    if let Some(entry) = &user.ldap
        && view.is_ldap_stale(entry.connection, login.user, now)?
    {
        return Err(Rejection::ReauthenticationRequired.into());
    }
    if access::restriction(view, login.user, login.connection)?.is_some() {
        return Err(Rejection::RestrictedSession.into());
    }
    if view.organization_by_address(user.profile.email())?.is_some() {
        access::accept_login(view, login, now)?;
    }
    Ok(())
}
