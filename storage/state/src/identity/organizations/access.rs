//! The rules of organizations for the sessions of their members.
//!
//! Invariant: each place where a session starts, continues or acts calls one of these functions, and they
//! read the current records. A new rule, such as an IP range, thus applies to the next request of existing
//! sessions, and not only to new logins.
//!
//! Invariant: rules restrict the logins and sessions only of managed members, whose domain the organization
//! has verified. For a guest, they apply only to requests in the organization, or any owner could lock a
//! guest out of the whole tenant. `ssoRequired` applies to every address of the domain.

use std::net::IpAddr;

use ipnet::IpNet;
use janua_base::codec::SkippedText;
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::timestamp::Timestamp;

use super::timeouts::Timeout;
use super::{Member, Organization};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::permission::Permission;
use crate::frame::view::View;
use crate::identity::sessions::{Method, Session};
use crate::identity::single_sign_on::Connection;
use crate::identity::users::User;

/// The part of a login that the rules of organizations concern.
#[derive(Debug, Clone, Copy)]
pub struct Authentication<'a> {
    pub user: UserId,
    pub methods: &'a [Method],
    /// The connection of a single sign-on, with its organization.
    pub connection: Option<(OrganizationId, ConnectionId)>,
}

impl<'a> From<&'a Session> for Authentication<'a> {
    fn from(session: &'a Session) -> Self {
        Self { user: session.user, methods: &session.methods, connection: session.connection }
    }
}

impl Authentication<'_> {
    /// True for a login by a connection of the organization, or by a provider of the tenant if those count.
    pub(super) fn is_federated_for(
        self,
        organization: OrganizationId,
        forbids_fallback: bool,
    ) -> bool {
        match self.connection {
            Some((owner, _)) => owner == organization,
            None => !forbids_fallback && self.methods.contains(&Method::Federated),
        }
    }

    /// True if a federated login has used an enabled one of these connections, or none is enabled.
    pub(super) fn is_accepted_by(self, connections: &[Connection]) -> bool {
        let used = self.connection.map(|(_, id)| id);
        let mut enabled = connections.iter().filter(|one| one.is_enabled).peekable();
        enabled.peek().is_none() || enabled.any(|one| Some(one.id) == used)
    }
}

/// A request of a session.
#[derive(Debug, Clone, Copy)]
pub struct SessionRequest<'a> {
    pub session: &'a Session,
    /// IP address of the client.
    pub address: Option<IpAddr>,
    /// Time of the request.
    pub now: Timestamp,
}

impl View<'_> {
    /// True if a normalized address is in a verified domain of the organization. A member with such an address is a
    /// managed member; every other member is a guest.
    pub fn manages(
        &self,
        organization: OrganizationId,
        email: Option<&str>,
    ) -> Result<bool, StorageError> {
        Ok(self.organization_by_address(email)? == Some(organization))
    }

    /// True if the address of a user is in a verified domain of the organization.
    pub fn manages_user(
        &self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<bool, StorageError> {
        Ok(self.manager_of(user)? == Some(organization))
    }

    /// The organization that has verified the domain of a user's address.
    pub(super) fn manager_of(&self, user: UserId) -> Result<Option<OrganizationId>, StorageError> {
        let Some(user) = self.get::<User>(user)? else { return Ok(None) };
        self.organization_by_address(user.profile.email())
    }

    /// The organization that requires single sign-on for a normalized address.
    ///
    /// Invariant: only the domain decides. If the membership did, the removal of an employee would make the old password
    /// and the refused refresh tokens work again.
    pub fn organization_requiring_sso(
        &self,
        email: Option<&str>,
    ) -> Result<Option<Organization<SkippedText>>, StorageError> {
        let Some(id) = self.organization_by_address(email)? else { return Ok(None) };
        let organization = self.get::<Organization<SkippedText>>(id)?;
        Ok(organization.filter(|organization| organization.settings.sso_required))
    }
}

/// The only organization in which a session can act; `None` for an ordinary session.
///
/// Invariant: a login through a connection reaches the whole account only while its organization manages the
/// email address. Anybody can connect an identity provider, and could otherwise act everywhere as each guest
/// who has linked it.
pub fn restriction(
    view: &View<'_>,
    user: UserId,
    connection: Option<(OrganizationId, ConnectionId)>,
) -> Result<Option<OrganizationId>, StorageError> {
    match connection {
        Some((organization, _)) if !view.manages_user(organization, user)? => {
            Ok(Some(organization))
        }
        _ => Ok(None),
    }
}

/// Checks that a session may act in an organization now: the user is a member and meets its rules. If a permission is
/// required, the member has it.
///
/// A user who is no member learns nothing about the organization.
pub fn authorize(
    view: &View<'_>,
    organization: OrganizationId,
    request: SessionRequest<'_>,
    permission: Option<&Permission>,
) -> Result<Member, ApplyError> {
    let Session { user, connection, .. } = *request.session;
    if restriction(view, user, connection)?.is_some_and(|only| only != organization) {
        return Err(Rejection::RestrictedSession.into());
    }
    let found = view.get::<Organization>(organization)?;
    let (Some(organization), Some(member)) = (found, view.get::<Member>((organization, user))?)
    else {
        return Err(Rejection::OrganizationNotFound.into());
    };
    require_rules(view, &organization, &member, request)?;
    match permission {
        Some(permission) if !view.grants(&member)?.include(permission) => {
            Err(Rejection::MissingPermission(permission.clone()).into())
        }
        _ => Ok(member),
    }
}

/// True if a session meets the rules of one of its user's organizations.
pub fn meets_rules(
    view: &View<'_>,
    organization: &Organization,
    member: &Member,
    request: SessionRequest<'_>,
) -> Result<bool, ApplyError> {
    match require_rules(view, organization, member, request) {
        Err(ApplyError::Rejected(_)) => Ok(false),
        checked => checked.map(|()| true),
    }
}

/// Rejects a session that does not meet them.
pub fn require_rules(
    view: &View<'_>,
    organization: &Organization,
    member: &Member,
    request: SessionRequest<'_>,
) -> Result<(), ApplyError> {
    let SessionRequest { session, address, now } = request;
    if member.is_suspended {
        return Err(Rejection::AccountSuspended.into());
    }
    // An organization does not learn of the impersonation of a hidden member.
    if session.is_impersonated()
        && (organization.settings.forbids_impersonation || view.is_hidden(member)?)
    {
        return Err(Rejection::ImpersonationNotAllowed.into());
    }
    if !allows_address(&organization.settings.allowed_ip_ranges, address) {
        return Err(Rejection::IpNotAllowed.into());
    }
    require_methods(view, organization, session.into())?;
    match Timeout::of(view, organization, member)? {
        Some(timeout) => Ok(timeout.require_active(session, now)?),
        None => Ok(()),
    }
}

/// Rejects a login that does not meet `ssoRequired` or `mfaRequired`.
pub fn require_methods(
    view: &View<'_>,
    organization: &Organization,
    login: Authentication<'_>,
) -> Result<(), ApplyError> {
    require_single_sign_on(view, organization, login)?;
    if organization.settings.mfa_required
        && !login.methods.contains(&Method::Impersonation)
        && !has_second_factor(organization.id, login)
    {
        return Err(Rejection::MfaRequired.into());
    }
    Ok(())
}

/// The membership that the next access token of a session describes.
///
/// Invariant: a token names no organization whose rules would reject the request, because applications trust
/// it without asking. A restricted session then gets no token at all: without an organization, it would pass
/// for an ordinary one.
pub(crate) fn membership_of_token(
    view: &View<'_>,
    request: SessionRequest<'_>,
) -> Result<Option<Member>, ApplyError> {
    let session = request.session;
    if let Some(only) = restriction(view, session.user, session.connection)? {
        return match authorize(view, only, request, None) {
            Err(ApplyError::Rejected(Rejection::OrganizationNotFound)) => {
                Err(Rejection::RestrictedSession.into())
            }
            authorized => authorized.map(Some),
        };
    }
    if session.is_personal {
        return Ok(None);
    }
    let Some(id) = view.default_organization(session.user, session.organization)? else {
        return Ok(None);
    };
    accepted_member(view, id, request)
}

/// The membership of a session's user in an organization, if the session meets its rules.
pub fn accepted_member(
    view: &View<'_>,
    id: OrganizationId,
    request: SessionRequest<'_>,
) -> Result<Option<Member>, ApplyError> {
    match (view.get::<Organization>(id)?, view.get::<Member>((id, request.session.user))?) {
        (Some(organization), Some(member))
            if meets_rules(view, &organization, &member, request)? =>
        {
            Ok(Some(member))
        }
        _ => Ok(None),
    }
}

/// Checks that the organization of a user's domain accepts a login, new or continued.
pub fn accept_login(
    view: &View<'_>,
    login: Authentication<'_>,
    now: Timestamp,
) -> Result<(), ApplyError> {
    let Some(user) = view.get::<User>(login.user)? else { return Ok(()) };
    accept_login_of(view, &user, login, now)
}

/// Does the same for a user whose record is already read.
pub(crate) fn accept_login_of(
    view: &View<'_>,
    user: &User,
    login: Authentication<'_>,
    now: Timestamp,
) -> Result<(), ApplyError> {
    let Some(organization) = view.organization_requiring_sso(user.profile.email())? else {
        return Ok(());
    };
    require_single_sign_on(view, &organization, login)?;
    if view.version()? >= 4 && is_shut_out(view, organization.id, user, login, now)? {
        return Err(Rejection::SsoRequired.into());
    }
    Ok(())
}

/// True for the login of a user who is no member, and could not become one by signing in again.
fn is_shut_out(
    view: &View<'_>,
    organization: OrganizationId,
    user: &User,
    login: Authentication<'_>,
    now: Timestamp,
) -> Result<bool, StorageError> {
    if login.methods.contains(&Method::Impersonation)
        || view.contains::<Member>((organization, login.user))?
        || view.invitation_for(user, organization, now)?.is_some()
    {
        return Ok(false);
    }
    let email = user.profile.email();
    if view.has_removed(organization, email)? {
        return Ok(true);
    }
    let Some(key) = login.connection else { return Ok(false) };
    Ok(view.get::<Connection>(key)?.is_none_or(|used| !used.allows_jit_provisioning)
        || view.get::<Organization>(organization)?.is_none_or(|it| !it.accepts_address(email)))
}

/// Rejects a registration without a connection if [`accept_login`] would refuse its first login. Otherwise it could leave
/// an account that nobody can use. `is_by_provider` is true for a provider of the tenant.
pub(crate) fn accept_registration(
    view: &View<'_>,
    email: &str,
    is_by_provider: bool,
) -> Result<(), ApplyError> {
    let Some(organization) = view.organization_requiring_sso(Some(email))? else { return Ok(()) };
    let is_accepted = is_by_provider
        && !organization.settings.forbids_sso_fallback
        && view.enabled_connections(organization.id)?.is_empty();
    if is_accepted { Ok(()) } else { Err(Rejection::SsoRequired.into()) }
}

/// True if a list `allowedIpRanges` is empty, or contains an IP address.
pub fn allows_address(ranges: &[String], address: Option<IpAddr>) -> bool {
    ranges.is_empty()
        || address.is_some_and(|address| {
            let address = address.to_canonical();
            let ranges = ranges.iter().filter_map(|range| range.parse::<IpNet>().ok());
            ranges.into_iter().any(|range| range.contains(&address))
        })
}

/// Single sign-on is a login by a connection of the organization. While it has none, it is a login by a provider of
/// the tenant, unless `ssoFallback` is off.
/// A managed owner may also use a passkey, so that a broken connection does not lock the account for ever.
fn require_single_sign_on<Text>(
    view: &View<'_>,
    organization: &Organization<Text>,
    login: Authentication<'_>,
) -> Result<(), ApplyError> {
    if !organization.settings.sso_required || login.methods.contains(&Method::Impersonation) {
        return Ok(());
    }
    if login.methods.contains(&Method::Passkey)
        && view.get::<Member>((organization.id, login.user))?.is_some_and(|one| one.is_owner())
        && view.manages_user(organization.id, login.user)?
    {
        return Ok(());
    }
    if let Some((_, used)) = login.connection
        && view.get::<Connection>((organization.id, used))?.is_some_and(|used| used.is_enabled)
    {
        return Ok(());
    }
    let is_accepted = login
        .is_federated_for(organization.id, organization.settings.forbids_sso_fallback)
        && login.is_accepted_by(&view.connections_of(organization.id)?);
    if is_accepted { Ok(()) } else { Err(Rejection::SsoRequired.into()) }
}

/// The identity provider of the organization decides about the factors of a single sign-on. That of another one does
/// not: every user can create an organization and connect a provider of their own.
pub(super) fn has_second_factor(organization: OrganizationId, login: Authentication<'_>) -> bool {
    login.methods.iter().any(|method| method.is_second_factor())
        || login.connection.is_some_and(|(owner, _)| owner == organization)
}
