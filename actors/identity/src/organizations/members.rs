//! Members of organizations.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::permission::{Permission, Permissions};
use janua_state::identity::organizations::{
    AddMember, DirectoryStatus, ListFilter, Member, RemoveMember, SetRole,
};
use janua_state::identity::roles::RoleId;
use janua_state::identity::users::User;

use super::MembershipInfo;

/// The offset from which a page of members is a long read.
const LARGE_OFFSET: usize = 2_000;

/// A member, as other members see them.
#[derive(Debug, Clone)]
pub struct MemberInfo {
    /// The membership.
    pub member: Member,
    /// The account.
    pub user: User,
    /// Every permission that a role grants or that was granted directly.
    pub permissions: Vec<Permission>,
}

/// The members of a tenant's organizations.
#[derive(Clone, Copy)]
pub struct Members<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Members<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the members of an organization.
    pub async fn list(
        self,
        organization: OrganizationId,
        filter: &ListFilter,
        request: &PageRequest,
    ) -> Result<Page<MemberInfo>, RequestError> {
        let records = self.tenant.read().await?;
        let is_long = request.offset >= LARGE_OFFSET || filter.search.is_some();
        let tenant = self.tenant.clone();
        let filter = filter.clone();
        let request = request.clone();
        let read = move || -> Result<Page<MemberInfo>, RequestError> {
            let view = tenant.view(&records);
            let known = view.known_permissions()?;
            let filter = filter.resolve(&view)?;
            view.members(organization, &filter, &request)?.try_filter_map(|(member, user)| {
                let member = view.effective_member(&member)?.into_owned();
                let permissions = MembershipInfo::new(&view, &member, &known)?.permissions;
                Ok(Some(MemberInfo { member, user, permissions }))
            })
        };
        if is_long {
            self.tenant.scan(self.tenant.payer(Some(organization)), read).await
        } else {
            read()
        }
    }

    /// Reads a member of an organization.
    pub async fn get(
        self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<MemberInfo, RequestError> {
        let records = self.tenant.read().await?;
        let member = self.tenant.view(&records).get::<Member>((organization, user))?;
        self.describe(member.ok_or(Rejection::NotFound)?).await
    }

    /// Reads the state of the directory that provisions an organization's members.
    pub async fn directory_status(
        self,
        organization: OrganizationId,
    ) -> Result<DirectoryStatus, RequestError> {
        let records = self.tenant.read().await?;
        let now = self.tenant.node().clock.now();
        Ok(self.tenant.view(&records).directory_status(organization, now)?)
    }

    /// True if the directory of the organization manages a member. It can add the member again after a removal.
    pub async fn is_provisioned(self, member: &Member) -> Result<bool, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).is_provisioned(member.organization, member.user)?)
    }

    /// Adds a user to the organization of the request, which a server selects.
    pub async fn add(
        self,
        context: &Context,
        organization: OrganizationId,
        user: UserId,
        role: RoleId,
        permissions: Permissions,
    ) -> Result<MemberInfo, RequestError> {
        self.tenant.organization_for_server(Some(organization)).await?;
        let context = context.in_organization(organization);
        let member = self.tenant.propose(&context, AddMember { user, role, permissions }).await?;
        self.describe(member).await
    }

    /// Changes the main role or the direct permissions of a member. A role replaces everything that the member has.
    pub async fn set_role(
        self,
        context: &Context,
        user: UserId,
        role: Option<RoleId>,
        permissions: Option<Permissions>,
    ) -> Result<MemberInfo, RequestError> {
        let member = self.tenant.propose(context, SetRole { user, role, permissions }).await?;
        self.describe(member).await
    }

    /// Removes a member from the organization of the request.
    pub async fn remove(self, context: &Context, user: UserId) -> Result<(), RequestError> {
        self.tenant.propose(context, RemoveMember { user }).await
    }

    pub(crate) async fn describe(self, member: Member) -> Result<MemberInfo, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        // The reply to a retried request has the earlier membership, which may be hidden or have ended since.
        let present = view.get::<Member>((member.organization, member.user))?;
        let user = view.account_of(&present.ok_or(Rejection::NotFound)?)?;
        let user = user.ok_or(Rejection::NotFound)?;
        let known = view.known_permissions()?;
        let mut member = view.effective_member(&member)?.into_owned();
        view.definitions()?.remove_deleted(&mut member.permissions);
        let permissions = MembershipInfo::new(&view, &member, &known)?.permissions;
        Ok(MemberInfo { member, user, permissions })
    }
}
