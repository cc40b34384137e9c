//! Roles of administrators, and the authority to grant them.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use janua_base::error::StorageError;
use janua_base::ids::{TenantId, TenantNumber};
use janua_state::frame::administrator::{AdministratorId, Grant, Role, Roles};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::view::View;
use serde::{Deserialize, Serialize};

use super::{Account, Administrator};

/// Maximum number of grants of one administrator.
pub const MAX_GRANTS: usize = 1000;

/// A grant as a request names it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestedGrant {
    pub role: Role,
    /// `None` for the role `operator`.
    pub tenant: Option<TenantId>,
}

/// True unless the tenant of the grant was deleted.
pub(super) fn is_current(view: &View<'_>, grant: &Grant) -> Result<bool, StorageError> {
    let Some((id, number)) = &grant.tenant else { return Ok(true) };
    Ok(view.tenant_number(id)? == Some(*number))
}

impl Administrator {
    /// The roles that the grants give.
    pub fn roles(&self) -> Roles<'_> {
        Roles(&self.grants)
    }

    /// Records the principal as the author of the new grants of an open invitation.
    pub(super) fn record_author(&mut self, principal: Principal, before: &[Grant]) {
        self.authors.retain(|(grant, _)| self.grants.contains(grant));
        if let Principal::Administrator { id, .. } = principal
            && !self.is_active
        {
            let added = self.grants.iter().filter(|grant| !before.contains(grant));
            self.authors.extend(added.map(|grant| (grant.clone(), id)));
        }
    }

    /// Removes the grants that their authors could no longer give. Returns false if these were the last ones.
    pub(super) fn confirm_grants(&mut self, view: &View<'_>) -> Result<bool, ApplyError> {
        let mut managers = BTreeMap::new();
        let authors = std::mem::take(&mut self.authors);
        for (grant, author) in &authors {
            let manager = match managers.entry(*author) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => {
                    new.insert(Administrator::read(view, *author)?.and_then(Manager::new))
                }
            };
            if !manager.as_ref().is_some_and(|manager| manager.manages(grant)) {
                self.grants.retain(|other| other != grant);
            }
        }
        Ok(authors.is_empty() || !self.grants.is_empty())
    }
}

/// A principal that manages administrators.
///
/// Invariant: a manager sees, grants and removes only the roles in tenants that they manage. Otherwise the
/// `admin` of one tenant could make themselves an operator, or remove the staff of another tenant.
pub enum Manager {
    Operator,
    /// An administrator who manages the tenants in which they have the role `admin`.
    OfTenants(Administrator),
}

impl Manager {
    /// Reads the present authority of a principal.
    pub fn of(view: &View<'_>, principal: Principal) -> Result<Self, ApplyError> {
        let administrator = match principal {
            Principal::Operator | Principal::System => return Ok(Self::Operator),
            Principal::Administrator { id, .. } => Administrator::read(view, id)?,
            _ => None,
        };
        Ok(administrator.and_then(Self::new).ok_or(Rejection::InsufficientPermissions)?)
    }

    fn new(administrator: Administrator) -> Option<Self> {
        match administrator.roles().highest() {
            Role::Operator => Some(Self::Operator),
            Role::Admin => Some(Self::OfTenants(administrator)),
            Role::Support | Role::Viewer => None,
        }
    }

    /// True if the manager may receive links.
    pub fn is_operator(&self) -> bool {
        matches!(self, Self::Operator)
    }

    pub(super) fn manages(&self, grant: &Grant) -> bool {
        match (self, &grant.tenant) {
            (Self::Operator, _) => true,
            (Self::OfTenants(own), Some((_, tenant))) => {
                own.roles().in_tenant(*tenant) == Some(Role::Admin)
            }
            (Self::OfTenants(_), None) => false,
        }
    }

    /// True if the manager may see an administrator.
    pub fn sees(&self, administrator: &Administrator) -> bool {
        self.is_operator() || administrator.grants.iter().any(|grant| self.manages(grant))
    }

    /// Reads an administrator whom the manager may see.
    pub fn find(&self, view: &View<'_>, id: AdministratorId) -> Result<Administrator, ApplyError> {
        Ok(Administrator::read(view, id)?
            .filter(|found| self.sees(found))
            .ok_or(Rejection::NotFound)?)
    }

    /// Reads an account with the grants that the manager may see.
    pub fn account(&self, view: &View<'_>, id: AdministratorId) -> Result<Account, ApplyError> {
        let mut account = Account::read(view, id)?;
        account.grants.retain(|grant| self.manages(grant));
        Ok(account)
    }

    /// Adds grants. Each replaces the role in its tenant.
    pub(super) fn grant(
        &self,
        view: &View<'_>,
        administrator: &mut Administrator,
        requested: Vec<RequestedGrant>,
    ) -> Result<(), ApplyError> {
        for RequestedGrant { role, tenant } in requested {
            if (role == Role::Operator) != tenant.is_none() {
                return Err(Rejection::InvalidInput.into());
            }
            let tenant = tenant.map(|id| self.tenant(view, id)).transpose()?;
            let grant = Grant { role, tenant };
            if !self.manages(&grant) {
                return Err(Rejection::InsufficientPermissions.into());
            }
            match administrator.grants.iter_mut().find(|other| other.tenant == grant.tenant) {
                Some(other) => *other = grant,
                None => administrator.grants.push(grant),
            }
        }
        if administrator.grants.len() > MAX_GRANTS {
            return Err(Rejection::TooMany.into());
        }
        Ok(())
    }

    /// Finds a tenant in which the manager has any role.
    fn tenant(
        &self,
        view: &View<'_>,
        id: TenantId,
    ) -> Result<(TenantId, TenantNumber), ApplyError> {
        let number = view.tenant_number(&id)?.filter(|number| match self {
            Self::Operator => true,
            Self::OfTenants(own) => own.roles().in_tenant(*number).is_some(),
        });
        Ok((id, number.ok_or(Rejection::NotFound)?))
    }
}
