//! Claims about the organization in which a session acts.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_state::frame::view::View;
use janua_state::identity::organizations::access;
use janua_state::identity::roles::{Grants, RoleId};
use janua_state::identity::sessions::{Claims, Session};

/// Maximum length of all permissions in a token, in bytes. Proxies reject requests with long headers.
const MAX_PERMISSIONS_BYTES: usize = 4096;

/// The organization, roles and permissions of an access token. The server itself does not read them: it checks the current
/// records.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OrganizationClaims {
    /// Id of the organization.
    pub org: Option<String>,
    /// Names of system roles and ids of custom ones.
    pub roles: Option<Vec<String>>,
    /// Every permission of the user; `None` if they are too long for a token.
    pub permissions: Option<Vec<String>>,
    /// True if the session can act only in this organization.
    pub is_restricted: bool,
}

impl OrganizationClaims {
    /// Expands the grants of the claims into the permissions of the tenant.
    pub fn read(view: &View<'_>, claims: &Claims) -> Result<Option<Self>, StorageError> {
        let Some(id) = claims.organization else { return Ok(None) };
        let is_restricted = match view.get::<Session>((claims.user, claims.session))? {
            Some(session) => access::restriction(view, session.user, session.connection)?.is_some(),
            // An organization must not obtain an ordinary token by ending the session before the token is signed.
            None => !view.manages_user(id, claims.user)?,
        };
        Ok(Some(Self { is_restricted, ..Self::of(view, id, &claims.grants)? }))
    }

    /// Expands the grants of a member of an organization.
    pub fn of(
        view: &View<'_>,
        organization: OrganizationId,
        grants: &Grants,
    ) -> Result<Self, StorageError> {
        let permissions = grants.expand(&view.known_permissions()?);
        let length: usize = permissions.iter().map(|permission| permission.as_str().len()).sum();
        let permissions = permissions.iter().map(ToString::to_string).collect();
        Ok(Self {
            org: Some(organization.to_string()),
            roles: Some(grants.roles().map(RoleId::name).collect()),
            permissions: (length <= MAX_PERMISSIONS_BYTES).then_some(permissions),
            is_restricted: false,
        })
    }
}
