//! The records of a tenant that follow from others: lists, seats, role mappings and the use of quotas.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_provisioning_state::scim::ScimUser;
use janua_state::features::mfa::Factors;
use janua_state::frame::view::View;
use janua_state::identity::groups::Scope;
use janua_state::identity::organizations::{Member, Organization};
use janua_state::identity::users::lists::{self, List, ListEntry};
use janua_state::identity::users::{Order, User};
use janua_state::space;

use crate::report::ChangedMapping;
use crate::roles;
use crate::shard::Tenant;

/// Number of organizations that are in memory at once.
const CHUNK: usize = 100;

/// Adds the derived records to the converted ones. Returns the role mappings that need a review.
pub fn complete(tenant: &Tenant<'_>) -> Result<Vec<ChangedMapping>, StorageError> {
    list_users(tenant)?;
    list_provisioned(tenant, Scope::Tenant)?;
    allow_disowning(tenant)?;

    let records = tenant.new.records();
    let view = View::new(&records, tenant.number);
    let mut changed = Vec::new();
    let mut after = None;
    loop {
        let organizations = view.list_after::<Organization>((), after, CHUNK)?;
        let Some(last) = organizations.last() else { break };
        after = Some(last.id);
        for organization in &organizations {
            list_members(tenant, organization.id)?;
            list_provisioned(tenant, Scope::Organization(organization.id))?;
            changed.extend(roles::merge_mappings(tenant, organization)?);
        }
    }
    // This comes last, because it measures all other records.
    tenant.change(space::recount)?;
    Ok(changed)
}

fn list_users(tenant: &Tenant<'_>) -> Result<(), StorageError> {
    tenant.change_each((), |context, _, User { profile, .. }| {
        for order in [Order::Oldest, Order::Newest] {
            let position = order.position(profile.id);
            context.put::<ListEntry>((List::All(order), position.as_slice()), &ListEntry)?;
        }
        lists::add_modified(context, Scope::Tenant, profile.id, profile.created)
    })
}

fn list_provisioned(tenant: &Tenant<'_>, scope: Scope) -> Result<(), StorageError> {
    tenant.change_each(scope, |context, _, provisioned: ScimUser| {
        lists::add_modified(context, scope, provisioned.user, provisioned.modified)
    })
}

/// Lists the members for the directory, and releases the seats of deactivated ones. Data version 1 has no index of them.
fn list_members(tenant: &Tenant<'_>, id: OrganizationId) -> Result<(), StorageError> {
    tenant.change_each(id, |context, _, member: Member| {
        if member.is_deactivated(&context.view())? {
            member.index_seat(context, true)?;
        }
        // A membership outlasts its deleted account until a job ends it.
        let Some(User { profile, .. }) = context.get::<User>(member.user)? else { return Ok(()) };
        lists::add_modified(context, Scope::Organization(id), profile.id, profile.created)
    })
}

/// Marks the users whose factors a reset has left unconfirmed. The present rule lets only a marked user disown them, so
/// the others could never enter an account to which a stranger had added a factor.
fn allow_disowning(tenant: &Tenant<'_>) -> Result<(), StorageError> {
    tenant.change_each((), |context, key, factors: Factors| {
        if factors.unconfirmed
            && let Some(id) = key.last_chunk().copied().map(UserId::from_bytes)
            && let Some(user) = context.get::<User>(id)?
        {
            context.put::<User>(id, &User { needs_kept_factor: true, ..user })?;
        }
        Ok(())
    })
}
