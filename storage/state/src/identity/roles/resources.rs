//! Permissions of a member for one resource of the tenant's application. Only a check that names the resource reads them.
//!
//! Invariant: all grants end with the membership, although a job deletes them in steps. They belong to a
//! numbered list, and a later membership gets another number. Otherwise a member who rejoins would regain the
//! grants that are not deleted yet.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::records::ResourceList;
use super::{RESOURCE_GRANTED, RESOURCE_REVOKED, ResourceGrant, require_grantable, require_known};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::Detail;
use crate::frame::job::Job;
use crate::frame::pagination::{MAX_RECORDS_READ, Page, PageBuilder, PageRequest};
use crate::frame::record;
use crate::frame::view::View;
use crate::identity::organizations::{self, Member};

/// The number of grants that one step removes.
const REMOVED_AT_ONCE: usize = 500;

/// The list of an ended membership whose grants still exist.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceRemoval {
    organization: OrganizationId,
    number: u64,
}

impl Job for ResourceRemoval {
    const KIND: u8 = 14;
    type Key = u64;

    fn key(&self) -> Self::Key {
        self.number
    }

    fn payer(&self) -> Option<OrganizationId> {
        Some(self.organization)
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let range =
            record::range::<ResourceGrant>(context.tenant, (self.organization, self.number));
        let keys = context.first_keys(&range, REMOVED_AT_ONCE)?;
        let is_last_step = keys.len() < REMOVED_AT_ONCE;
        keys.into_iter().for_each(|key| context.delete_key(key));
        Ok(is_last_step)
    }
}

/// Replaces the permissions of a member for a resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GrantResource {
    pub user: UserId,
    pub grant: ResourceGrant,
}

/// Removes the permissions of a member for a resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeResource {
    pub user: UserId,
    pub resource: String,
}

impl Command for GrantResource {
    const NAME: &'static str = "roles.grant_resource";
    type Reply = ResourceGrant;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ResourceGrant, ApplyError> {
        let Self { user, mut grant } = self;
        let (organization, before) = replaceable(context, user, &grant.resource)?;
        require_known(context, &mut grant.permissions)?;
        require_grantable(context, organization, [], &grant.permissions)?;
        if before.as_ref() == Some(&grant) {
            return Ok(grant);
        }
        let permissions = grant.permissions.iter().map(|one| one.as_str().to_owned()).collect();
        let event = organizations::event(RESOURCE_GRANTED, user, organization)
            .with("resourceId", grant.resource.as_str());
        context.record(event.with("permissions", Detail::List(permissions)));
        let new = ResourceList { number: context.last_sequence()?, length: 0 };
        let mut list = context.get::<ResourceList>((organization, user))?.unwrap_or(new);
        list.length += u32::from(before.is_none());
        context.put::<ResourceList>((organization, user), &list)?;
        context.put::<ResourceGrant>(((organization, list.number), &grant.resource), &grant)?;
        Ok(grant)
    }
}

impl Command for RevokeResource {
    const NAME: &'static str = "roles.revoke_resource";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let (organization, before) = replaceable(context, self.user, &self.resource)?;
        let key = (organization, self.user);
        let (Some(_), Some(list)) = (before, context.get::<ResourceList>(key)?) else {
            return Err(Rejection::NotFound.into());
        };
        context.delete::<ResourceGrant>(((organization, list.number), &self.resource));
        context.put::<ResourceList>(key, &ResourceList { length: list.length - 1, ..list })?;
        let event = organizations::event(RESOURCE_REVOKED, self.user, organization);
        context.record(event.with("resourceId", self.resource.as_str()));
        Ok(())
    }
}

/// Reads the organization of the request and the present grant. The principal must hold its permissions in the whole
/// organization. Of the members, only an owner changes the grants of an owner.
fn replaceable(
    context: &ApplyContext<'_, '_>,
    user: UserId,
    resource: &str,
) -> Result<(OrganizationId, Option<ResourceGrant>), ApplyError> {
    let member = organizations::member(context, context.organization()?.id, user)?;
    let grant = context.view().resource_grant(&member, resource)?;
    let granted = grant.clone().map(|grant| grant.permissions).unwrap_or_default();
    let owner = (member.is_owner() && !context.principal.is_server()).then_some(member.role);
    require_grantable(context, member.organization, owner, &granted)?;
    Ok((member.organization, grant))
}

/// Ends the grants of a member.
pub(super) fn end_membership(
    context: &mut ApplyContext<'_, '_>,
    member: &Member,
) -> Result<(), ApplyError> {
    let key = (member.organization, member.user);
    let Some(ResourceList { number, .. }) = context.get(key)? else { return Ok(()) };
    context.delete::<ResourceList>(key);
    Ok(context.queue_job(&ResourceRemoval { organization: member.organization, number })?)
}

impl View<'_> {
    /// The permissions of a member for a resource.
    pub fn resource_grant(
        &self,
        member: &Member,
        resource: &str,
    ) -> Result<Option<ResourceGrant>, StorageError> {
        let Some(list) = self.get::<ResourceList>((member.organization, member.user))? else {
            return Ok(None);
        };
        let mut found =
            self.get::<ResourceGrant>(((member.organization, list.number), resource))?;
        if let Some(grant) = &mut found {
            self.definitions()?.remove_deleted(&mut grant.permissions);
        }
        Ok(found)
    }

    /// All grants of a member.
    pub(crate) fn all_resource_grants(
        &self,
        member: &Member,
    ) -> Result<Vec<ResourceGrant>, StorageError> {
        let list = self.get::<ResourceList>((member.organization, member.user))?;
        list.map_or(Ok(Vec::new()), |list| self.list((member.organization, list.number)))
    }

    /// One page of the grants of a member, in the order of their resources.
    pub fn resource_grants(
        &self,
        member: &Member,
        request: &PageRequest,
    ) -> Result<Page<ResourceGrant>, StorageError> {
        let Some(list) = self.get::<ResourceList>((member.organization, member.user))? else {
            return Ok(Page { items: Vec::new(), total: 0, next: None });
        };
        let definitions = self.definitions()?;
        let range = record::range::<ResourceGrant>(self.tenant, (member.organization, list.number));
        let page = PageBuilder::new(request, MAX_RECORDS_READ).with_total(list.length);
        self.page_of_range(&range, page, |value| {
            let mut grant: ResourceGrant = record::decode(value)?;
            definitions.remove_deleted(&mut grant.permissions);
            Ok(ControlFlow::Continue(Some(grant)))
        })
    }
}
