//! Links whose subject is an email address. Unlike a permanent id, such a subject can pass to another person.
//!
//! Invariant: such a link ends when the user's email address changes. Otherwise a new employee who receives
//! the old address at the provider would sign in to the account of its previous holder.

use janua_base::error::StorageError;
use janua_base::upstream_account::Account;

use crate::frame::context::ApplyContext;
use crate::identity::groups;
use crate::identity::linked_accounts::{Identity, IdentityOwner};
use crate::identity::users::Profile;

/// Ends the links that depend on the email address which a user is about to leave for `new`.
///
/// The subject of a managed member may be a login name in the form of another address. Directories rename both together.
pub(crate) fn unlink_address(
    context: &mut ApplyContext<'_, '_>,
    profile: &Profile,
    new: Option<&str>,
) -> Result<(), StorageError> {
    for identity in context.list::<Identity>(profile.id)? {
        let Some(subject) = identity.account.subject_address() else { continue };
        let is_login_name = identity.depends_on_domain
            && identity.account.email.as_ref().is_some_and(|email| profile.has_email(email));
        if profile.has_email(&subject) || (is_login_name && Some(subject.as_str()) != new) {
            identity.unlink(context);
            groups::leave_mapped(context, profile.id, &identity.account)?;
        }
    }
    Ok(())
}

/// Gives the first permanent id from a connection to the link whose subject is the email address of the login.
pub(crate) fn adopt_permanent_id(
    context: &mut ApplyContext<'_, '_>,
    account: &Account,
) -> Result<(), StorageError> {
    let Some(email) = account.email.clone().filter(|_| account.email_verified) else {
        return Ok(());
    };
    if account.connection().is_none()
        || account.subject_address().is_some()
        || context.contains::<IdentityOwner>(account.digest())?
    {
        return Ok(());
    }
    let former = Account { subject: email, ..account.clone() };
    if let Some(IdentityOwner(user)) = context.get(former.digest())?
        && let Some(mut identity) = context.get::<Identity>((user, &account.provider))?
        && identity.account.email == account.email
    {
        identity.unlink(context);
        identity.account.subject.clone_from(&account.subject);
        IdentityOwner(user).link(context, account)?;
        context.put::<Identity>((user, &account.provider), &identity)?;
    }
    Ok(())
}

impl Identity {
    /// True if the subject is an email address, and the connection now sends a permanent id or the user's own address.
    pub(crate) fn is_replaced_by(&self, account: &Account, profile: &Profile) -> bool {
        account.connection().is_some()
            && self.account.subject != account.subject
            && self.account.subject_address().is_some()
            && account.subject_address().is_none_or(|subject| profile.has_email(&subject))
    }

    /// True if the subject is the email address of a login, although the linked user had another one at the provider.
    pub(crate) fn has_new_holder(&self, account: &Account, profile: &Profile) -> bool {
        self.depends_on_domain
            && account.email != self.account.email
            && account.email.as_ref().is_some_and(|email| !profile.has_email(email))
            && account.email == account.subject_address()
    }
}
