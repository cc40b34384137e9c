//! The rules of organizations for the sessions of their members.
//!
//! Invariant: each place where a session starts, continues or acts calls one of these functions. They read the
//! current records, so that a changed rule applies to the next request.

use std::net::IpAddr;

use ipnet::IpNet;

use super::{ConnectionId, Member, Organization, OrganizationId};
use crate::capability::roles::{RoleId, SystemRole};
use crate::capability::sessions::{Method, Session};
use crate::capability::single_sign_on::Connection;
use crate::capability::users::User;
use crate::command::{ApplyError, Rejection};
use crate::error::StorageError;
use crate::ids::UserId;
use crate::permission::Permission;
use crate::view::View;

/// The part of a session that the rules of organizations concern.
#[derive(Debug, Clone, Copy)]
pub struct Authentication<'a> {
    /// The user.
    pub user: UserId,
    /// The methods of the login.
    pub methods: &'a [Method],
    /// The connection of the login, if it was a single sign-on.
    pub connection: Option<ConnectionId>,
}

impl<'a> From<&'a Session> for Authentication<'a> {
    fn from(session: &'a Session) -> Self {
        Self { user: session.user, methods: &session.methods, connection: session.connection }
    }
}

/// Checks that a user may act in an organization now: the user is a member and meets its rules. If a permission is
/// required, the member has it.
///
/// A user who is no member learns nothing about the organization.
pub fn authorize(
    view: &View<'_>,
    organization: OrganizationId,
    authentication: Authentication<'_>,
    address: Option<IpAddr>,
    permission: Option<&Permission>,
) -> Result<(Organization, Member), ApplyError> {
    let found = view.get::<Organization>(organization)?;
    let member = view.get::<Member>((organization, authentication.user))?;
    let (Some(organization), Some(member)) = (found, member) else {
        return Err(Rejection::OrganizationNotFound.into());
    };
    if member.is_suspended {
        return Err(Rejection::AccountSuspended.into());
    }
    require_address(&organization, address)?;
    require_single_sign_on(view, &organization, &member, authentication)?;
    if organization.settings.mfa_required
        && !has_second_factor(view, organization.id, authentication)?
    {
        return Err(Rejection::MfaRequired.into());
    }
    match permission {
        Some(permission) if !view.grants(&member)?.include(permission) => {
            Err(Rejection::MissingPermission(permission.clone()).into())
        }
        _ => Ok((organization, member)),
    }
}

/// Checks that the organizations of a user accept a login, or the refresh of a session.
pub fn accept_login(view: &View<'_>, authentication: Authentication<'_>) -> Result<(), ApplyError> {
    for (organization, member) in binding_memberships(view, authentication.user)? {
        require_single_sign_on(view, &organization, &member, authentication)?;
    }
    Ok(())
}

/// The memberships whose rules apply to all sessions of a user.
///
/// Invariant: a stranger who registers an address, or adds it to an organization, cannot lock its owner out. Only an
/// organization that has proven the domain binds a user who did not join it.
fn binding_memberships(
    view: &View<'_>,
    user: UserId,
) -> Result<Vec<(Organization, Member)>, StorageError> {
    let mut binding = Vec::new();
    for (organization, member) in view.organizations_of(user)? {
        let is_binding = !member.is_suspended
            && (!member.precedes_owner || owns_domain_of(view, organization.id, user)?);
        if is_binding {
            binding.push((organization, member));
        }
    }
    Ok(binding)
}

fn owns_domain_of(
    view: &View<'_>,
    organization: OrganizationId,
    user: UserId,
) -> Result<bool, StorageError> {
    let Some(user) = view.get::<User>(user)? else { return Ok(false) };
    let owner = view.organization_by_address(&user.profile.email)?;
    Ok(owner.is_some_and(|owner| owner.id == organization))
}

/// The shortest `sessionTimeout` of a user's organizations, in milliseconds.
pub fn idle_timeout(view: &View<'_>, user: UserId) -> Result<Option<u64>, StorageError> {
    let organizations = binding_memberships(view, user)?;
    let timeouts = organizations.iter().filter_map(|(one, _)| one.settings.session_timeout);
    Ok(timeouts.min().map(|seconds| u64::from(seconds) * 1000))
}

fn require_address(organization: &Organization, address: Option<IpAddr>) -> Result<(), Rejection> {
    let ranges = &organization.settings.allowed_ip_ranges;
    let is_allowed = ranges.is_empty()
        || address.is_some_and(|address| {
            let address = address.to_canonical();
            let ranges = ranges.iter().filter_map(|range| range.parse::<IpNet>().ok());
            ranges.into_iter().any(|range| range.contains(&address))
        });
    if is_allowed { Ok(()) } else { Err(Rejection::IpNotAllowed) }
}

/// Single sign-on is a login by a connection of the organization. While it has none, it is a login by a linked
/// provider. An owner may also use a passkey, so that a broken connection locks nobody out for ever.
fn require_single_sign_on(
    view: &View<'_>,
    organization: &Organization,
    member: &Member,
    authentication: Authentication<'_>,
) -> Result<(), ApplyError> {
    if !organization.settings.sso_required {
        return Ok(());
    }
    let is_owner = member.role == RoleId::System(SystemRole::Owner);
    let has_passkey = authentication.methods.contains(&Method::Passkey);
    if is_owner && has_passkey {
        return Ok(());
    }
    let connections = view.connections_of(organization.id)?;
    let mut enabled = connections.iter().filter(|connection| connection.is_enabled).peekable();
    let is_accepted = match enabled.peek() {
        Some(_) => enabled.any(|connection| Some(connection.id) == authentication.connection),
        None => authentication.methods.contains(&Method::Federated),
    };
    if is_accepted { Ok(()) } else { Err(Rejection::SsoRequired.into()) }
}

/// The identity provider of the organization decides about the factors of a single sign-on. That of another one does
/// not: every user can found an organization and connect a provider of their own.
fn has_second_factor(
    view: &View<'_>,
    organization: OrganizationId,
    authentication: Authentication<'_>,
) -> Result<bool, StorageError> {
    if authentication.methods.iter().any(|method| method.is_second_factor()) {
        return Ok(true);
    }
    let Some(id) = authentication.connection else { return Ok(false) };
    Ok(view.get::<Connection>((organization, id))?.is_some())
}

impl View<'_> {
    /// True if a normalized address is in a verified domain of the organization. A member with such an address is a
    /// managed member; every other member is a guest.
    pub fn manages(&self, organization: OrganizationId, email: &str) -> Result<bool, StorageError> {
        Ok(self.organization_by_address(email)?.is_some_and(|owner| owner.id == organization))
    }
}
