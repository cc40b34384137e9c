//! Permission checks for applications. A check reads the membership, the custom roles and the named resource grants of a user.

use std::collections::BTreeMap;
use std::net::IpAddr;

use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::named_enum;
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permission;
use janua_state::frame::view::View;
use janua_state::identity::organizations::{Member, Organization, access};
use janua_state::identity::roles::Source;
use janua_state::identity::users::{Status, User};

use super::Roles;

const READ_USERS: Permission = Permission::new("users:read");

/// Question whether a user has permissions in an organization.
#[derive(Debug, Clone)]
pub struct PermissionCheck {
    pub user: UserId,
    /// The organization. A user in exactly one may omit it.
    pub organization: Option<OrganizationId>,
    /// The resource whose grant counts too.
    pub resource: Option<String>,
    pub permissions: Vec<Permission>,
}

/// Request for all permissions of a user in an organization.
#[derive(Debug, Clone)]
pub struct PermissionQuery {
    pub user: UserId,
    /// The organization. A user in exactly one may omit it.
    pub organization: Option<OrganizationId>,
    /// The resources whose grants are listed too.
    pub resources: Vec<String>,
}

/// The permissions of a user, without wildcards.
#[derive(Debug, Default)]
pub struct HeldPermissions {
    pub in_organization: Vec<Permission>,
    /// The further permissions for each resource that has a grant.
    pub by_resource: BTreeMap<String, Vec<Permission>>,
}

/// Result for one permission: its source, or the reason for which the user does not have it.
pub type PermissionResult = (Permission, Result<Source, DenialReason>);

named_enum! {
    /// Reason for which a user does not have a permission.
    DenialReason {
        /// No role and no direct permission grants it.
        InsufficientPrivileges = "insufficient_privileges",
        /// The user is no member of the organization.
        NotAMember = "not_a_member",
        /// Neither the catalogue nor the tenant defines the permission.
        UnknownPermission = "unknown_permission",
        /// The user is suspended.
        AccountSuspended = "account_suspended",
    }
}

impl Roles<'_> {
    /// Checks permissions of a user. Users may check their own; those of others require `users:read` in the organization. A
    /// server has that permission as a scope, which the endpoint checks.
    ///
    /// Invariant: a user gets the same result for an unknown organization as for one in which the checked
    /// user is no member. Otherwise this check would reveal which organizations exist.
    pub async fn check_permissions(
        self,
        caller: Option<&SessionCaller>,
        address: IpAddr,
        check: PermissionCheck,
    ) -> Result<Vec<PermissionResult>, RequestError> {
        let PermissionCheck { user, organization, resource, permissions } = check;
        let member = self.checked_member(caller, address, user, organization).await?;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let for_resource = match (&member, &resource) {
            (Some(member), Some(resource)) => view.resource_grant(member, resource)?,
            _ => None,
        };
        let for_resource = for_resource.map(|grant| grant.permissions).unwrap_or_default();
        let is_suspended = member.as_ref().is_some_and(|member| member.is_suspended);
        let definitions = view.definitions()?;
        let grants = member.map(|member| view.grants(&member)).transpose()?;
        let check = |permission: Permission| {
            let result = match &grants {
                _ if is_suspended => Err(DenialReason::AccountSuspended),
                None => Err(DenialReason::NotAMember),
                Some(_) if !definitions.is_known(&permission) => {
                    Err(DenialReason::UnknownPermission)
                }
                Some(_) if for_resource.covers(&permission) => Ok(Source::Resource),
                Some(grants) => {
                    grants.source(&permission).ok_or(DenialReason::InsufficientPrivileges)
                }
            };
            (permission, result)
        };
        Ok(permissions.into_iter().map(check).collect())
    }

    /// Lists the permissions that [`Self::check_permissions`] would grant, for the same callers.
    pub async fn list_permissions(
        self,
        caller: Option<&SessionCaller>,
        address: IpAddr,
        query: PermissionQuery,
    ) -> Result<HeldPermissions, RequestError> {
        let PermissionQuery { user, organization, resources } = query;
        let member = self.checked_member(caller, address, user, organization).await?;
        let Some(member) = member.filter(|member| !member.is_suspended) else {
            return Ok(HeldPermissions::default());
        };
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let grants = view.grants(&member)?;
        let (in_organization, others): (Vec<_>, Vec<_>) =
            view.known_permissions()?.iter().cloned().partition(|one| grants.include(one));
        let mut by_resource = BTreeMap::new();
        for resource in resources {
            if let Some(grant) = view.resource_grant(&member, &resource)? {
                let added = others.iter().filter(|one| grant.permissions.covers(one));
                by_resource.insert(resource, added.cloned().collect());
            }
        }
        Ok(HeldPermissions { in_organization, by_resource })
    }

    /// Reads the membership that a check concerns, if the caller may check it. It is suspended if its account is.
    async fn checked_member(
        &self,
        caller: Option<&SessionCaller>,
        address: IpAddr,
        user: UserId,
        organization: Option<OrganizationId>,
    ) -> Result<Option<Member>, RequestError> {
        let is_own = caller.is_some_and(|caller| caller.user() == user);
        let organization = match caller {
            Some(caller) if !is_own => {
                Some(caller.organization(organization, Some(address), Some(&READ_USERS)).await?)
            }
            Some(caller) => match (caller.active.restriction, organization) {
                (Some(only), Some(named)) if named != only => {
                    return Err(Rejection::RestrictedSession.into());
                }
                (only, named) => named.or(only),
            },
            None => organization,
        };
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        // The session of a suspended user has ended, so own permissions need no account.
        let account = if is_own { None } else { view.get::<User>(user)? };
        if caller.is_none() {
            account.as_ref().ok_or(Rejection::NotFound)?;
            if let Some(organization) = organization {
                view.get::<Organization>(organization)?.ok_or(Rejection::OrganizationNotFound)?;
            }
        }
        let member = match organization {
            Some(organization) => view.get::<Member>((organization, user))?,
            None => only_membership(&view, user, caller)?,
        };
        // Another member sees the account as the organization does.
        let account = match (&member, caller) {
            (Some(member), Some(_)) if !is_own => view.account_of(member)?,
            _ => account,
        };
        let is_suspended = member.as_ref().is_some_and(|member| {
            member.is_suspended || account.is_some_and(|account| account.status != Status::Active)
        });
        // The answer grants what the server would grant.
        if let (Some(caller), Some(member)) = (caller.filter(|_| is_own && !is_suspended), &member)
        {
            access::authorize(
                &view,
                member.organization,
                caller.request_from(Some(address)),
                None,
            )?;
        }
        Ok(member.map(|mut member| {
            member.is_suspended = is_suspended;
            member
        }))
    }
}

/// The membership of a user if the check names no organization; `None` if there is none.
fn only_membership(
    view: &View<'_>,
    user: UserId,
    caller: Option<&SessionCaller>,
) -> Result<Option<Member>, RequestError> {
    let selected = caller.and_then(|caller| caller.active.session.organization);
    match view.default_organization(user, selected)? {
        Some(id) => Ok(view.get::<Member>((id, user))?),
        None if view.rules_of(user)?.is_empty() => Ok(None),
        None => Err(Rejection::OrganizationRequired.into()),
    }
}
