//! Rules for logins with a connection: the addresses that it may verify, and the membership that a login creates.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::upstream_account::Account;

use super::Connection;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations;
use crate::identity::organizations::{LoginGroup, Member, RoleSources};
use crate::identity::roles::RoleId;
use crate::identity::users::User;

/// The actor of a role that changes by the groups of a login.
const ACTOR: &str = "sso";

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

/// The groups of a member's logins, with the roles that these connections map to them now.
///
/// A disabled connection keeps its groups. It also takes over the roles of its mapping that `scim` no longer has.
pub(crate) fn remap(
    context: &ApplyContext<'_, '_>,
    connections: &[Connection],
    member: &Member,
    scim: &[RoleId],
) -> Result<Vec<LoginGroup>, StorageError> {
    let mut groups: Vec<LoginGroup> = Vec::new();
    for login in member.sources.logins.chunk_by(|one, next| one.connection == next.connection) {
        let id = login.first().map(|group| group.connection);
        match connections.iter().find(|one| Some(one.id) == id) {
            Some(one) if one.is_enabled => groups.extend(one.merge_groups(context, &[], login)?),
            Some(one) if !one.role_mapping.is_empty() => groups.extend_from_slice(login),
            _ => {}
        }
    }
    for &role in member.sources.scim.iter().filter(|role| !scim.contains(role)) {
        let maps_role = |one: &Connection| one.role_mapping.iter().any(|entry| entry.1 == role);
        if let Some(disabled) = connections.iter().find(|one| !one.is_enabled && maps_role(one)) {
            groups.retain(|group| !(group.is_of_directory && group.role == role));
            groups.push(LoginGroup { is_of_directory: true, ..disabled.group("", role) });
            groups.sort_by_key(|group| group.connection);
        }
    }
    Ok(groups)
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

    /// The entries of the mapping with a group of the user. Those with a deleted role give `viewer`, and count only
    /// if there is no other one.
    fn mapped_groups(
        &self,
        context: &ApplyContext<'_, '_>,
        has_group: impl Fn(&String) -> bool,
    ) -> Result<Vec<LoginGroup>, StorageError> {
        let mut groups = Vec::new();
        let mut deleted = Vec::new();
        for (name, mapped) in self.role_mapping.iter().filter(|(name, _)| has_group(name)) {
            let role = context.view().role_or_viewer(self.organization, *mapped)?;
            let list = if role == *mapped { &mut groups } else { &mut deleted };
            list.push(self.group(name, role));
        }
        Ok(if groups.is_empty() { deleted } else { groups })
    }

    fn group(&self, name: &str, role: RoleId) -> LoginGroup {
        LoginGroup {
            connection: self.id,
            name: name.into(),
            role,
            is_hidden: false,
            is_of_directory: false,
        }
    }

    /// The mapped groups among the reported ones and those of an earlier login. Only a report reveals a hidden group.
    fn merge_groups(
        &self,
        context: &ApplyContext<'_, '_>,
        reported: &[String],
        earlier: &[LoginGroup],
    ) -> Result<Vec<LoginGroup>, StorageError> {
        let find = |name: &str| earlier.iter().find(|one| !one.is_of_directory && one.name == name);
        let mut groups = self.mapped_groups(context, |name| {
            reported.contains(name) || find(name.as_str()).is_some()
        })?;
        for group in groups.iter_mut().filter(|group| !reported.contains(&group.name)) {
            group.is_hidden = find(group.name.as_str()).is_some_and(|one| one.is_hidden);
        }
        Ok(groups)
    }

    /// The role with which a user with these groups joins.
    pub(crate) fn role(
        &self,
        context: &ApplyContext<'_, '_>,
        groups: &[String],
    ) -> Result<RoleId, StorageError> {
        let mapped = self.mapped_groups(context, |name| groups.contains(name))?;
        match mapped.first() {
            Some(group) => Ok(group.role),
            None => context.view().role_or_viewer(self.organization, self.default_role),
        }
    }

    /// The sources with the groups of a login. If the provider has omitted groups, those of the last login count too.
    fn sources_after(
        &self,
        context: &ApplyContext<'_, '_>,
        mut sources: RoleSources,
        account: &Account,
    ) -> Result<RoleSources, StorageError> {
        let last: Vec<_> =
            sources.logins.extract_if(.., |group| group.connection == self.id).collect();
        let earlier: &[LoginGroup] = if account.has_more_groups { &last } else { &[] };
        sources.logins.extend(self.merge_groups(context, &account.groups, earlier)?);
        sources.logins.sort_by_key(|group| group.connection);
        // An account lists only mapped groups, so the absence of another one proves nothing.
        let is_mapped = |name: &String| self.role_mapping.iter().any(|(mapped, _)| mapped == name);
        let has_group = |name: &String| account.has_more_groups || account.groups.contains(name);
        let left = last.iter().filter(|group| is_mapped(&group.name) && !has_group(&group.name));
        sources.end_overruling(&Vec::from_iter(left.map(|group| group.role)));
        Ok(sources)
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
    /// of the address applies. Later logins update the role that comes from their groups.
    pub(crate) fn admit(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: &User,
        account: &Account,
    ) -> Result<(), ApplyError> {
        let organization = organizations::find(context, self.organization)?;
        let view = context.view();
        let profile = &user.profile;
        let default = view.role_or_viewer(self.organization, self.default_role)?;
        if let Some(member) = view.get::<Member>((organization.id, profile.id))? {
            if account.has_more_groups && self.saml().is_some() {
                return Ok(());
            }
            if account.lacks_groups_claim && !account.has_more_groups {
                return member.hide_groups(
                    context,
                    member.sources.clone(),
                    &[self.id],
                    Some(default),
                );
            }
            let sources = self.sources_after(context, member.sources.clone(), account)?;
            return context.with_initiator(Some(ACTOR.into()), |context| {
                member.set_group_roles(context, sources, Some(default))
            });
        }
        let sources = RoleSources { default: Some(default), ..RoleSources::default() };
        let sources = self.sources_after(context, sources, account)?;
        if let Some(invitation) = view.invitation_for(user, organization.id, context.now)? {
            return invitation.accept_at_login(context, profile, sources);
        }
        view.require_not_removed(organization.id, profile.email())?;
        if !self.allows_jit_provisioning {
            return Err(Rejection::MembershipRequired.into());
        }
        organization.require_address(profile.email())?;
        Member::from_sources(organization.id, profile.id, sources, context.now)
            .add(context, profile)
    }
}
