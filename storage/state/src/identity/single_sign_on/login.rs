//! Rules for logins with a connection: the addresses that it may verify, and the membership that a login creates.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::upstream_account::Account;

use super::Connection;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations;
use crate::identity::organizations::{LoginGroups, Member};
use crate::identity::role_mapping::RoleRules;
use crate::identity::users::User;

/// The actor of a role that changes by the groups of a login.
const ACTOR: &str = "sso";

/// The connection that is the provider of an account, if it is one. It must be enabled.
///
/// Invariant: an email address outside the organization's verified domains counts as unverified, whatever the
/// provider claims. Anybody can connect a provider, and could otherwise claim any address and be linked to
/// its account.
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
    pub(crate) fn check_address(
        &self,
        context: &ApplyContext<'_, '_>,
        account: &mut Account,
    ) -> Result<(), StorageError> {
        let email = account.email.as_deref();
        account.email_verified &= context.view().manages(self.organization, email)?;
        Ok(())
    }

    /// The groups of a login. An incomplete list keeps those of the previous login with the same connection.
    fn login_groups(&self, account: &Account, previous: Option<&LoginGroups>) -> LoginGroups {
        let mut names = BTreeSet::from_iter(&account.groups);
        if let Some(previous) = previous
            && previous.connection == self.id
            && account.has_more_groups
        {
            names.extend(&previous.names);
        }
        LoginGroups { connection: self.id, names: names.into_iter().cloned().collect() }
    }

    /// Stores the groups of a linked account, and gives the member the roles that follow.
    pub(crate) fn update_groups(
        &self,
        context: &mut ApplyContext<'_, '_>,
        member: &Member,
        account: &Account,
    ) -> Result<(), StorageError> {
        let login_groups = Some(self.login_groups(account, member.login_groups.as_ref()));
        let rules = RoleRules::of(&context.view(), self.organization)?;
        let updated =
            rules.evaluate(&context.view(), &Member { login_groups, ..member.clone() })?;
        context.with_initiator(Some(ACTOR.into()), |context| updated.replace(context, member))
    }

    /// Rejects a link by a user who is no active member.
    pub fn require_linkable(&self, view: &View<'_>, user: UserId) -> Result<(), ApplyError> {
        match view.get::<Member>((self.organization, user))? {
            Some(member) if member.is_suspended => Err(Rejection::AccountSuspended.into()),
            Some(_) => Ok(()),
            None => Err(Rejection::MembershipRequired.into()),
        }
    }

    /// Adds a managed user to the organization at the first login; a guest is a member already. An invitation
    /// of the address applies. Later logins update the groups. The account is already linked.
    pub(crate) fn admit(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: &User,
        account: &Account,
    ) -> Result<(), ApplyError> {
        let organization = organizations::find(context, self.organization)?;
        let view = context.view();
        let profile = &user.profile;
        if let Some(member) = view.get::<Member>((organization.id, profile.id))? {
            return Ok(self.update_groups(context, &member, account)?);
        }
        let groups = self.login_groups(account, None);
        if let Some(invitation) = view.invitation_for(user, organization.id, context.now)? {
            return invitation.accept_at_login(context, profile, groups);
        }
        view.require_not_removed(organization.id, profile.email())?;
        if !self.allows_jit_provisioning {
            return Err(Rejection::MembershipRequired.into());
        }
        organization.require_address(profile.email())?;
        let role = view.role_mapping(organization.id)?.default_role;
        let mut member = Member::new(organization.id, profile.id, role, context.now);
        member.login_groups = Some(groups);
        member.add(context, profile)
    }
}
