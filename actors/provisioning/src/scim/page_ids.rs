//! The ids on one page of a list, which may have resources of several types.

use janua_actors::error::RequestError;
use janua_base::error::StorageError;
use janua_provisioning_state::scim::DirectoryState;
use janua_scim::schema::ResourceType;
use janua_state::frame::pagination::PageRequest;
use janua_state::frame::view::View;
use janua_state::identity::groups::{Counter, Group, Scope};
use janua_state::identity::organizations::Member;
use janua_state::identity::users::Order;

use super::error::request_error;
use super::resource::{Reader, ResourceId};

/// The cost of passing a key without decoding its record, in values.
pub(super) const KEY_WEIGHT: usize = 4;

/// Collects a page while the parts of a list are added in their order.
pub(super) struct PageIds {
    /// The number of resources before the page.
    offset: usize,
    limit: usize,
    pub page: Vec<ResourceId>,
    /// The number of resources that were added.
    pub total: usize,
}

impl PageIds {
    pub fn new(offset: usize, limit: usize) -> Self {
        Self { offset, limit, page: Vec::new(), total: 0 }
    }

    /// The part of the page that the next resources may fill.
    fn remainder(&self) -> PageRequest {
        let offset = self.offset.saturating_sub(self.total);
        PageRequest { cursor: None, offset, limit: self.limit - self.page.len() }
    }

    /// Adds these resources to the list.
    pub fn add(&mut self, ids: Vec<ResourceId>) {
        let PageRequest { offset, limit, .. } = self.remainder();
        self.total += ids.len();
        self.page.extend(ids.into_iter().skip(offset).take(limit));
    }

    /// Adds all resources of a type to the list. Their number is stored, so it reads only those on the page.
    pub fn add_all(
        &mut self,
        reader: &Reader<'_>,
        resource_type: ResourceType,
    ) -> Result<(), RequestError> {
        let Reader { view, scope, budget, .. } = *reader;
        let request = self.remainder();
        let total = count(&view, scope, resource_type)?;
        self.total += total as usize;
        if request.limit > 0 && request.offset < total as usize {
            budget.count(request.offset * KEY_WEIGHT).map_err(request_error)?;
            self.page.extend(read(&view, scope, resource_type, &request, total)?);
        }
        Ok(())
    }
}

/// The number of resources of a type.
fn count(view: &View<'_>, scope: Scope, resource_type: ResourceType) -> Result<u32, StorageError> {
    Ok(match (resource_type, scope) {
        (ResourceType::User, Scope::Tenant) => view.totals()?.users,
        (ResourceType::User, Scope::Organization(id)) => view.member_counts(id)?.total,
        (ResourceType::Group, Scope::Tenant) => Counter::Groups.read(view)?,
        (ResourceType::Group, Scope::Organization(id)) => {
            view.get::<DirectoryState>(id)?.unwrap_or_default().groups
        }
    })
}

/// One page of the resources of a type, in the order of their creation.
fn read(
    view: &View<'_>,
    scope: Scope,
    resource_type: ResourceType,
    request: &PageRequest,
    total: u32,
) -> Result<Vec<ResourceId>, StorageError> {
    Ok(match (resource_type, scope) {
        (ResourceType::User, Scope::Tenant) => {
            let users = view.user_ids(Order::Oldest, request)?.items;
            users.into_iter().map(ResourceId::User).collect()
        }
        (ResourceType::User, Scope::Organization(id)) => {
            let members = view.page_of_all::<Member>(id, request, total)?.items;
            members.iter().map(|member| ResourceId::User(member.user)).collect()
        }
        (ResourceType::Group, _) => {
            let groups = view.page_of_all::<Group>(scope, request, total)?.items;
            groups.iter().map(|group| ResourceId::Group(group.id)).collect()
        }
    })
}
