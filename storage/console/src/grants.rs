//! Roles of administrators, and the authority to grant them.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fmt;

use janua_base::error::StorageError;
use janua_base::ids::{TenantId, TenantNumber};
use janua_state::frame::administrator::{AdministratorId, Role};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::view::View;
use serde::{Deserialize, Serialize};

use super::{Account, Administrator};

/// Maximum number of grants of one administrator.
pub const MAX_GRANTS: usize = 1000;

/// A role in a tenant, or the role `operator`.
///
/// Invariant: a grant ends with its tenant. A later tenant with the same id has another number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    pub role: Role,
    pub tenant: Option<(TenantId, TenantNumber)>,
}

/// A grant as a request names it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestedGrant {
    pub role: Role,
    /// `None` for the role `operator`.
    pub tenant: Option<TenantId>,
}

impl Grant {
    pub(super) const OPERATOR: Self = Self { role: Role::Operator, tenant: None };

    pub(super) fn is_current(&self, view: &View<'_>) -> Result<bool, StorageError> {
        let Some((id, number)) = &self.tenant else { return Ok(true) };
        Ok(view.tenant_number(id)? == Some(*number))
    }
}

impl fmt::Display for Grant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.tenant {
            Some((tenant, _)) => write!(f, "{}:{tenant}", self.role.name()),
            None => f.write_str(self.role.name()),
        }
    }
}

impl Administrator {
    /// True for the role `operator`.
    pub fn is_operator(&self) -> bool {
        self.grants.contains(&Grant::OPERATOR)
    }

    /// The role in a tenant, if there is one.
    pub fn role_in(&self, tenant: TenantNumber) -> Option<Role> {
        let applies = |grant: &&Grant| grant.tenant.as_ref().is_none_or(|own| own.1 == tenant);
        self.grants.iter().filter(applies).map(|grant| grant.role).max()
    }

    /// The highest role in any tenant; `viewer` without a grant.
    pub fn highest_role(&self) -> Role {
        self.grants.iter().map(|grant| grant.role).max().unwrap_or(Role::Viewer)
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
                    new.insert(view.administrator(*author)?.and_then(Manager::new))
                }
            };
            if !manager.as_ref().is_some_and(|manager| manager.manages(grant)) {
                self.grants.retain(|other| other != grant);
            }
        }
        Ok(authors.is_empty() || !self.grants.is_empty())
    }

    /// The tenants that the grants name.
    pub fn tenants(&self) -> impl Iterator<Item = &(TenantId, TenantNumber)> {
        self.grants.iter().filter_map(|grant| grant.tenant.as_ref())
    }
}

/// A principal that manages administrators.
///
/// Invariant: nobody sees, grants or removes a role beyond their own.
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
            Principal::Administrator { id, .. } => view.administrator(id)?,
            _ => None,
        };
        Ok(administrator.and_then(Self::new).ok_or(Rejection::InsufficientPermissions)?)
    }

    fn new(administrator: Administrator) -> Option<Self> {
        match administrator.highest_role() {
            Role::Operator => Some(Self::Operator),
            Role::Admin => Some(Self::OfTenants(administrator)),
            Role::Support | Role::Viewer => None,
        }
    }

    pub(super) fn is_operator(&self) -> bool {
        matches!(self, Self::Operator)
    }

    pub(super) fn manages(&self, grant: &Grant) -> bool {
        match (self, &grant.tenant) {
            (Self::Operator, _) => true,
            (Self::OfTenants(own), Some((_, tenant))) => own.role_in(*tenant) == Some(Role::Admin),
            (Self::OfTenants(_), None) => false,
        }
    }

    /// True if the manager may see an administrator.
    pub fn sees(&self, administrator: &Administrator) -> bool {
        self.is_operator() || administrator.grants.iter().any(|grant| self.manages(grant))
    }

    /// Reads an administrator whom the manager may see.
    pub(super) fn find(
        &self,
        view: &View<'_>,
        id: AdministratorId,
    ) -> Result<Administrator, ApplyError> {
        Ok(view.administrator(id)?.filter(|found| self.sees(found)).ok_or(Rejection::NotFound)?)
    }

    /// Reads an account with the grants that the manager may see.
    pub fn account(&self, view: &View<'_>, id: AdministratorId) -> Result<Account, ApplyError> {
        let mut account = view.administrator_account(id)?;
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
            Self::OfTenants(own) => own.role_in(*number).is_some(),
        });
        Ok((id, number.ok_or(Rejection::NotFound)?))
    }
}
