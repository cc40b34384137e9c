//! Lists of organizations. A user, an invited address, an id or an external id is found without a scan.

use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::organizations::{ExternalIdOwner, ListFilter, Member, Organization};

use super::{MembershipInfo, OrganizationInfo, Organizations};

/// Filters of a list of organizations.
#[derive(Debug, Clone, Default)]
pub struct OrganizationFilter {
    /// A member of the organizations. Only a server can name another user than the current one.
    pub user: Option<UserId>,
    /// Id in the tenant's application.
    pub external_id: Option<String>,
    /// A normalized address that the organizations have invited. Only a server can name one.
    pub invited_email: Option<String>,
    /// The role of the member, and a part of the name or slug, or the id.
    pub list: ListFilter,
}

impl OrganizationFilter {
    /// The text of the search, if it is an id.
    fn id(&self) -> Option<OrganizationId> {
        self.list.search.as_deref()?.parse().ok()
    }

    fn matches(&self, organization: &Organization, member: Option<&Member>) -> bool {
        let id = self.id().map(|_| organization.id.to_string()).unwrap_or_default();
        let names = [&*organization.name, &*organization.slug, &*id];
        self.list.matches(&names, member.into_iter().flat_map(Member::roles))
            && (self.external_id.is_none() || self.external_id == organization.external_id)
    }
}

impl Organizations<'_> {
    /// Lists the organizations of a user, or those of the tenant for a server, in the order of their creation.
    pub async fn list(
        self,
        caller: Option<&SessionCaller>,
        filter: OrganizationFilter,
        request: PageRequest,
    ) -> Result<Page<OrganizationInfo>, RequestError> {
        let current = caller.map(SessionCaller::user);
        match (current.or(filter.user), filter.user) {
            (Some(user), Some(named)) if user != named => Err(Rejection::ServerRequired.into()),
            (Some(_), _) if filter.invited_email.is_some() => {
                Err(RequestError::field("invitedEmail", "requires a secret key, and no userId"))
            }
            (Some(user), _) => self.list_of_user(user, filter, &request).await,
            (None, _) if filter.list.role.is_some() => {
                Err(RequestError::field("role", "requires userId, because a server has no role"))
            }
            (None, _) => self.list_all(filter, request).await,
        }
    }

    async fn list_of_user(
        self,
        user: UserId,
        mut filter: OrganizationFilter,
        request: &PageRequest,
    ) -> Result<Page<OrganizationInfo>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        filter.list = filter.list.resolve(&view)?;
        let known = view.known_permissions()?;
        let mut memberships = view.organizations_of(user)?;
        memberships.retain(|(organization, member)| filter.matches(organization, Some(member)));
        let page = Page::of(memberships, request, |(organization, _)| organization.id);
        page.try_filter_map(|(organization, member)| {
            let membership = MembershipInfo::new(&view, &member, &known)?;
            Ok(Some(OrganizationInfo::new(&view, organization, Some(membership))?))
        })
    }

    async fn list_all(
        self,
        filter: OrganizationFilter,
        request: PageRequest,
    ) -> Result<Page<OrganizationInfo>, RequestError> {
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        let is_scan = filter.external_id.is_none() && filter.id().is_none();
        let read = move || -> Result<Page<OrganizationInfo>, RequestError> {
            let view = tenant.view(&records);
            let matches = |organization: &Organization| filter.matches(organization, None);
            let page = if let Some(email) = &filter.invited_email {
                view.inviting_organizations(email, &request, matches)?
            } else if is_scan && filter.list.search.as_deref().is_none_or(str::is_empty) {
                view.page_of_all((), &request, view.totals()?.organizations)?
            } else if is_scan {
                view.page((), &request, |one: &Organization| ControlFlow::Continue(matches(one)))?
            } else {
                let id = match &filter.external_id {
                    Some(id) => view.get::<ExternalIdOwner>(id)?.map(|owner| owner.0),
                    None => filter.id(),
                };
                let found = id.map(|id| view.get::<Organization>(id)).transpose()?.flatten();
                Page::of(found.filter(matches), &request, |organization| organization.id)
            };
            page.try_filter_map(|one| Ok(Some(OrganizationInfo::new(&view, one, None)?)))
        };
        if is_scan { self.tenant.scan(self.tenant.payer(None), read).await } else { read() }
    }
}
