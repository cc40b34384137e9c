//! Organizations, their members and invitations.

pub mod arrivals;
pub mod export;
mod features;
mod invitations;
mod lifecycle;
mod lockout;
mod members;
mod overview;
mod search;
mod selection;
pub mod steps;

pub use invitations::{
    AcceptedInvitation, Invitations, MailState, NewInvitation, NewMember, ReceivedInvitation,
};
use janua_actors::tenant::TenantRef;
use janua_base::error::StorageError;
use janua_state::frame::permission::Permission;
use janua_state::frame::view::View;
use janua_state::identity::organizations::{Member, Organization};
use janua_state::identity::roles::RoleId;
use janua_state::space::organizations::StorageLevel;
pub(crate) use lifecycle::with_defaults;
pub use lockout::Lockout;
pub use members::{MemberInfo, Members};
pub use search::OrganizationFilter;
pub use selection::{AccessToken, Standing};

/// The organizations of a tenant.
#[derive(Clone, Copy)]
pub struct Organizations<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Organizations<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }
}

/// An organization, as a caller sees it.
#[derive(Debug, Clone)]
pub struct OrganizationInfo {
    pub organization: Organization,
    /// The number of its members.
    pub member_count: u32,
    /// The number of members that count for `max_members`.
    pub seats_used: u32,
    pub storage: StorageLevel,
    /// The membership of the caller; `None` for a server.
    pub membership: Option<MembershipInfo>,
}

/// The role and the permissions of a member.
#[derive(Debug, Clone)]
pub struct MembershipInfo {
    /// The main role.
    pub role: RoleId,
    /// The main role, and then the further ones.
    pub roles: Vec<RoleId>,
    /// Every permission that a role grants or that was granted directly.
    pub permissions: Vec<Permission>,
}

impl OrganizationInfo {
    pub(crate) fn new(
        view: &View<'_>,
        organization: Organization,
        membership: Option<MembershipInfo>,
    ) -> Result<Self, StorageError> {
        let member_count = view.member_counts(organization.id)?.total;
        let seats_used = view.seats_used(organization.id)?;
        let storage = view.storage_of(organization.id)?.unwrap_or_default();
        Ok(Self { organization, member_count, seats_used, storage, membership })
    }
}

impl MembershipInfo {
    /// Expands the permissions of a member into those that are `known`.
    pub(crate) fn new(
        view: &View<'_>,
        member: &Member,
        known: &[Permission],
    ) -> Result<Self, StorageError> {
        let effective = view.effective_member(member)?;
        Ok(Self {
            role: effective.role,
            roles: effective.roles().collect(),
            permissions: view.grants(member)?.expand(known),
        })
    }
}
