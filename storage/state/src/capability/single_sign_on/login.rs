//! Rules for logins with a connection: the addresses that it may verify, and the membership that a login creates.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::upstream_account::Account;

use super::Connection;
use crate::capability::organizations::{self, Member};
use crate::capability::roles::{self, RoleId, SystemRole};
use crate::capability::users::Profile;
use crate::command::{ApplyError, Rejection};
use crate::state_machine::ApplyContext;
use crate::view::View;

/// The connection that is the provider of an account, if it is one. It must be enabled.
///
/// Invariant: an identity provider verifies addresses of its organization's domains only. The address of another domain
/// counts as unverified, whatever the provider says.
pub(crate) fn enabled_connection(
    context: &ApplyContext<'_, '_>,
    account: &mut Account,
) -> Result<Option<Connection>, ApplyError> {
    let Some(id) = account.connection() else { return Ok(None) };
    let connection = context.view().connection(id)?.filter(|connection| connection.is_enabled);
    let connection = connection.ok_or(Rejection::NotFound)?;
    connection.check_address(context, account)?;
    Ok(Some(connection))
}

impl Connection {
    /// Marks the address of an account as unverified if it belongs to no domain of the organization.
    pub(super) fn check_address(
        &self,
        context: &ApplyContext<'_, '_>,
        account: &mut Account,
    ) -> Result<(), StorageError> {
        let email = account.email.as_deref().unwrap_or_default();
        account.email_verified &= context.view().manages(self.organization, email)?;
        Ok(())
    }

    /// The role that a user with these groups gets. A role that was deleted is replaced by `member`.
    pub(super) fn role(
        &self,
        context: &ApplyContext<'_, '_>,
        groups: &[String],
    ) -> Result<RoleId, ApplyError> {
        let mut mapping = self.role_mapping.iter();
        let mapped = mapping.find(|(group, _)| groups.contains(group)).map(|(_, role)| *role);
        let role = mapped.unwrap_or(self.default_role);
        match roles::require_role(context, self.organization, role) {
            Err(ApplyError::Rejected(_)) => Ok(RoleId::System(SystemRole::Member)),
            checked => checked.map(|()| role),
        }
    }

    /// True if the groups of the provider decide who has a role.
    fn assigns(&self, role: RoleId) -> bool {
        let mut mapped = self.role_mapping.iter().map(|(_, role)| *role);
        !self.role_mapping.is_empty()
            && (role == self.default_role || mapped.any(|one| one == role))
    }

    /// Rejects a link by a user who is no active member.
    pub fn require_linkable(&self, view: &View<'_>, user: UserId) -> Result<(), ApplyError> {
        match view.get::<Member>((self.organization, user))? {
            Some(member) if member.is_suspended => Err(Rejection::AccountSuspended.into()),
            Some(_) => Ok(()),
            None => Err(Rejection::MembershipRequired.into()),
        }
    }

    /// Adds a managed user to the organization at the first login; a guest is a member already. Later logins update
    /// the role, unless it was given by other means.
    pub(crate) fn admit(
        &self,
        context: &mut ApplyContext<'_, '_>,
        profile: &Profile,
        groups: &[String],
    ) -> Result<(), ApplyError> {
        let organization = organizations::find(context, self.organization)?;
        let role = self.role(context, groups)?;
        let Some(member) = context.get::<Member>((organization.id, profile.id))? else {
            organization.require_address(&profile.email)?;
            return Member::new(organization.id, profile.id, role, context.now)
                .add(context, profile);
        };
        if member.role == role || !self.assigns(member.role) {
            return Ok(());
        }
        let changed = member.with_main_role(role);
        match changed.require_owner_besides(context, &member) {
            // The last owner keeps the role, or nobody could manage the organization.
            Err(ApplyError::Rejected(Rejection::LastOwner)) => Ok(()),
            checked => {
                checked?;
                Ok(changed.replace(context, &member)?)
            }
        }
    }
}
