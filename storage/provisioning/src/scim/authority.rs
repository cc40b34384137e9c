//! Authority of a directory over members and accounts: one function for each decision.
//!
//! Invariant: only a verified domain reaches an account. For a guest, a directory changes the SCIM attributes and the
//! membership.
//!
//! Invariant: a token does nothing that its author could not do. The present permissions of the author count.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::permission::Permission;
use janua_state::identity::groups::Scope;
use janua_state::identity::impact::Impact;
use janua_state::identity::organizations::Member;
use janua_state::identity::roles;
use janua_state::identity::users::{SuspendedBy, User};
use serde::{Deserialize, Serialize};

use super::{ScimToken, credential};

const REMOVE_MEMBERS: Permission = Permission::new("members:write");

/// True if the directory may create and change the account with this address. A server may for every address.
pub(super) fn reaches_account(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    email: Option<&str>,
) -> Result<bool, StorageError> {
    Ok(context.principal.is_server() || owns_domain(context, scope, email)?)
}

/// True if the organization has verified the domain of an address.
pub(super) fn owns_domain(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    email: Option<&str>,
) -> Result<bool, StorageError> {
    scope.organization().map_or(Ok(false), |id| context.view().manages(id, email))
}

/// The author of the suspensions that the principal causes.
pub(super) fn suspender(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
) -> Result<SuspendedBy, ApplyError> {
    match (context.principal, scope) {
        _ if context.is_server_for(Impact::LiftSuspension)? => Ok(SuspendedBy::Server),
        (Principal::ApiKey { key, .. }, _) => Ok(SuspendedBy::ApiKey(key)),
        (_, Scope::Organization(id)) => Ok(SuspendedBy::ScimClient(id)),
        (_, Scope::Tenant) => Err(Rejection::InsufficientPermissions.into()),
    }
}

/// True if the principal may delete an account or change its address. A directory would otherwise evade the suspension
/// by a server: it could create another account with the address.
pub(super) fn may_release_address(context: &ApplyContext<'_, '_>, account: &User) -> bool {
    context.principal.is_server()
        || account.suspended_by.iter().all(|author| matches!(author, SuspendedBy::ScimClient(_)))
}

/// True if the principal is an owner, the token of an owner, or a server.
pub(super) fn acts_as_owner(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
) -> Result<bool, ApplyError> {
    match (scope.organization(), author(context)?) {
        (Some(organization), Some(author)) => is_owner(context, organization, author),
        _ => Ok(true),
    }
}

/// True if the principal is a token whose key has lost its authority.
///
/// Decision: such a token sets no password or address, and keeps its other rights. Its directory must still be able to
/// add, demote and remove members.
pub(super) fn has_lost_key(context: &ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
    let Principal::Credential { kind: credential::KIND, token } = context.principal else {
        return Ok(false);
    };
    let Some(key) = find_token(context, token)?.key else { return Ok(false) };
    Ok(!key.holds(&context.view())?)
}

/// Rejects a new password or address from a principal without the scope for it.
pub(super) fn require_credentials_scope(context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
    if has_lost_key(context)? {
        return Err(Rejection::MissingPermission(Permission::new("users:write")).into());
    }
    context.require(Impact::SetCredentials)
}

/// The accounts whose address and password a caller may set, in ascending order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AddressAuthority {
    None,
    /// Those in the verified domains of an organization.
    Domains,
    #[default]
    All,
}

impl AddressAuthority {
    /// The authority of the principal.
    pub(super) fn of(context: &ApplyContext<'_, '_>, scope: Scope) -> Result<Self, ApplyError> {
        match require_credentials_scope(context) {
            Ok(()) if context.principal.is_server() => Ok(Self::All),
            Ok(()) if acts_as_owner(context, scope)? => Ok(Self::Domains),
            Ok(()) | Err(ApplyError::Rejected(_)) => Ok(Self::None),
            Err(error) => Err(error),
        }
    }
}

/// Rejects a change of a member whom the author could not remove.
pub(super) fn require_removable(
    context: &ApplyContext<'_, '_>,
    member: &Member,
) -> Result<(), ApplyError> {
    let Some(author) = author(context)? else { return Ok(()) };
    let organization = member.organization;
    if member.is_owner() && !is_owner(context, organization, author)? {
        return Err(Rejection::OwnerRequired.into());
    }
    roles::require_grantable(context, organization, [], &[REMOVE_MEMBERS].into_iter().collect())?;
    roles::require_grantable(context, organization, member.roles(), &member.permissions)
}

/// The member on whose behalf the principal acts; `None` for a server and for its tokens.
pub(super) fn author(context: &ApplyContext<'_, '_>) -> Result<Option<UserId>, ApplyError> {
    match context.principal {
        Principal::User { user, .. } => Ok(Some(user)),
        Principal::Credential { kind: credential::KIND, token } => {
            Ok(find_token(context, token)?.author)
        }
        principal if principal.is_server() => Ok(None),
        _ => Err(Rejection::InsufficientPermissions.into()),
    }
}

fn find_token(context: &ApplyContext<'_, '_>, token: SecretHash) -> Result<ScimToken, ApplyError> {
    Ok(context.get::<ScimToken>(token)?.ok_or(Rejection::InvalidToken)?)
}

fn is_owner(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    user: UserId,
) -> Result<bool, ApplyError> {
    Ok(context.get::<Member>((organization, user))?.is_some_and(|member| member.is_owner()))
}
