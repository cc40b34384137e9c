//! Requests of a directory that only take access away. No quota, budget or full disk rejects them.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::Charge;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::json;
use janua_state::frame::size::Growth;
use janua_state::identity::groups::{Group, GroupMember, IndexedAttribute, IndexedValues, Scope};
use janua_state::identity::{budget, growth};

use super::users::{ScimAccount, ScimUser};
use super::{Change, UserData};

/// Estimated ratio of the stored size of a resource, with its indexes, to the size of its attributes.
const STORED_FACTOR: usize = 3;

/// Exempts a command whose changes are all deactivations, deletions or removals from groups.
///
/// Invariant: a deactivation stores nothing beyond a limit. Its other values are dropped then.
pub(super) fn exempt(
    context: &mut ApplyContext<'_, '_>,
    changes: &mut [Change],
) -> Result<(), StorageError> {
    let scope = Scope::from(context.organization_id());
    let mut bytes = 0;
    for change in changes.iter() {
        if !is_removal(context, scope, change)? {
            if changes.len() > 1 {
                context.growth = Growth::Strict;
            }
            return Ok(());
        }
        if let Change::UpdateUser { data, .. } = change {
            bytes += STORED_FACTOR * data.attributes.len();
        }
    }
    if changes.len() == 1 {
        context.lift_read_limit();
    }
    context.growth = Growth::Never;
    let mut fits = growth::rejection(context, bytes as u64)?.is_none();
    if let Some(id) = scope.organization().filter(|_| !context.principal.is_server()) {
        context.charge = Charge::Exempt;
        fits &= has_room(context, id, bytes)?;
    }
    if fits {
        return Ok(());
    }
    for change in changes {
        if let Change::UpdateUser { id, data, .. } = change
            && let Some(user) = ScimAccount::shown(&context.view(), scope, *id)?
        {
            keep_values(data, user);
        }
    }
    Ok(())
}

/// Gives a further change of a user the version that the earlier one has left. Dropped values leave another version than
/// the proposer has expected.
pub(super) fn follow_version(
    context: &ApplyContext<'_, '_>,
    changed: &mut BTreeSet<UserId>,
    change: &mut Change,
) -> Result<(), StorageError> {
    if let Change::UpdateUser { id, expected, .. } | Change::DeleteUser { id, expected } = change
        && !changed.insert(*id)
    {
        let record = context.get::<ScimUser>((context.organization_id().into(), *id))?;
        *expected = record.map_or(0, |record| record.version);
    }
    Ok(())
}

fn is_removal(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    change: &Change,
) -> Result<bool, StorageError> {
    Ok(match change {
        Change::CreateUser { .. } => false,
        Change::UpdateUser { data, .. } => data.is_active == Some(false),
        Change::DeleteUser { .. } | Change::DeleteGroup { .. } => true,
        Change::SaveGroup { id, data, added, removed, .. } => {
            let Some(first) = removed.first().filter(|_| added.is_empty()) else {
                return Ok(false);
            };
            let group = context.get::<Group>((scope, *id))?;
            group.is_some_and(|group| group.attributes == data.attributes)
                && context.contains::<GroupMember>((scope, (*id, *first)))?
        }
    })
}

fn has_room(
    context: &ApplyContext<'_, '_>,
    id: OrganizationId,
    bytes: usize,
) -> Result<bool, StorageError> {
    let storage = context.view().storage_of(id)?.unwrap_or_default();
    Ok(storage.used + bytes as u64 <= storage.quota && budget::has_room(context, id)?)
}

/// Replaces the values of a deactivation by the present ones. A member without a resource receives the smallest one.
fn keep_values(data: &mut UserData, user: ScimAccount) {
    let profile = user.account.profile;
    (data.attributes, data.indexed) = match user.record {
        Some(record) => (record.attributes, record.indexed),
        None => (
            json::to_text(serde_json::json!({ "userName": profile.login_name() })),
            IndexedValues(vec![(IndexedAttribute::UserName, profile.login_name().into())]),
        ),
    };
    (data.first_name, data.last_name) = (profile.first_name, profile.last_name);
    (data.email, data.password) = (None, None);
}
