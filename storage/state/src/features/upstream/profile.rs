//! Address and name of managed members, which follow the identity provider.

use janua_base::upstream_account::Account;

use crate::features::accounts::UpdateAccount;
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::linked_accounts::Identity;
use crate::identity::organizations;
use crate::identity::organizations::Member;
use crate::identity::single_sign_on::Connection;
use crate::identity::users::{Changes, EmailOwner, User};

impl Connection {
    /// Gives a user the address and the name of a login. An address that the user cannot have is ignored.
    ///
    /// Invariant: the present and the new email address must both be in a verified domain of the
    /// organization. Anybody can connect an identity provider, and could otherwise take over a guest's
    /// account by changing its address.
    ///
    /// Decision: a user whom a directory provisions follows only the values that have changed since the last login.
    /// Otherwise directory and provider would overwrite each other.
    pub(crate) fn update_profile(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: User,
        account: &Account,
    ) -> Result<User, ApplyError> {
        let view = context.view();
        let profile = &user.profile;
        if !view.manages(self.organization, profile.email())? {
            return Ok(user);
        }
        // A removal belongs to the address, so a new one would undo it.
        if context.version()? >= 4 && view.has_removed(self.organization, profile.email())? {
            return Ok(user);
        }
        let is_provisioned = view.is_provisioned(self.organization, profile.id)?;
        let last = view.get::<Identity>((profile.id, &account.provider))?;
        let last = last.as_ref().map_or(account, |identity| &identity.account);
        let newer = |sent: &Option<String>, last: &Option<String>, present: Option<&String>| {
            let applies = !is_provisioned || sent != last;
            sent.clone().filter(|sent| applies && Some(sent) != present)
        };
        let first_name = newer(&account.first_name, &last.first_name, profile.first_name.as_ref());
        let last_name = newer(&account.last_name, &last.last_name, profile.last_name.as_ref());
        let mut email = newer(&account.email, &last.email, profile.email.as_ref());
        if let Some(new) = &email
            && !(account.email_verified
                && organizations::find(context, self.organization)?.accepts_address(Some(new))
                && !context.contains::<EmailOwner>(new)?)
        {
            email = None;
        }
        if first_name.is_none() && last_name.is_none() && email.is_none() {
            return Ok(user);
        }
        if let Some(new) = &email
            && context.contains::<Member>((self.organization, profile.id))?
        {
            organizations::revoke_invitation(context, new, self.organization)?;
        }
        user.save(context)?;
        let first_name = first_name.map(Some);
        let last_name = last_name.map(Some);
        let update = UpdateAccount {
            user: profile.id,
            changes: Changes { first_name, last_name, ..Changes::default() },
            username: None,
            email_verified: email.is_some().then_some(true),
            email: email.map(Some),
            phone_verified: None,
            external_id: None,
            app_metadata: None,
            password: None,
            password_migration: None,
            required_actions: None,
        };
        update.apply(context)?;
        Ok(context.get::<User>(profile.id)?.ok_or(Rejection::NotFound)?)
    }
}
