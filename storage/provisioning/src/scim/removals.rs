//! Requests of a directory that only take access away. No quota, budget or low disk rejects them.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::json;
use janua_state::identity::groups::{Group, GroupMember, IndexedAttribute, IndexedValues, Scope};
use janua_state::identity::users::Changes;
use serde::{Deserialize, Serialize};

use super::users::{ScimAccount, ScimUser};
use super::{Change, ResourceIds, UserData, Write};

/// Estimated ratio of the stored size of a resource, with its indexes, to the size of its attributes.
const STORED_FACTOR: usize = 3;

/// A [`Write`] as a removal. It is rejected with [`Rejection::WidensAccess`] if it contains another change.
///
/// Decision: the content of a request decides whether it is a removal, because SCIM deactivates users and
/// removes members by ordinary `PUT` and `PATCH`. As ordinary changes, they would fail at a full quota, and a
/// dismissed employee would keep access.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remove {
    pub changes: Vec<Change>,
}

impl Command for Remove {
    const NAME: &'static str = "scim.remove";
    const CLASS: Class = Class::Removal;
    type Reply = ResourceIds;

    fn apply(mut self, context: &mut ApplyContext<'_, '_>) -> Result<ResourceIds, ApplyError> {
        if !reduce_to_removals(context, &mut self.changes)? {
            return Err(Rejection::WidensAccess.into());
        }
        Write { changes: self.changes }.apply(context)
    }
}

/// True if all changes are deactivations, deletions or removals from groups.
///
/// Invariant: if the quota or the disk has no room, a deactivation applies without its other values. No limit
/// rejects a removal, so a directory could otherwise store any amount of data by adding `active: false`.
fn reduce_to_removals(
    context: &mut ApplyContext<'_, '_>,
    changes: &mut [Change],
) -> Result<bool, ApplyError> {
    if changes.len() > 1 {
        context.limit_reads();
    }
    let scope = Scope::from(context.organization_id());
    let mut bytes = 0;
    for change in changes.iter() {
        if !is_removal(context, scope, change)? {
            return Ok(false);
        }
        if let Change::UpdateUser { data, .. } = change {
            bytes += STORED_FACTOR * data.attributes.len();
        }
    }
    let organization = scope.organization().filter(|_| !context.principal.is_server());
    let storage = organization.map_or(Ok(None), |id| context.view().storage_of(id))?;
    let fits = context.has_space()
        && storage.is_none_or(|storage| storage.used + bytes as u64 <= storage.quota);
    let mut deactivated = BTreeSet::new();
    for change in changes {
        if let Change::UpdateUser { id, data, .. } = change
            && let Some(user) = ScimAccount::shown(&context.view(), scope, *id)?
        {
            if !fits {
                keep_values(data, user);
            } else if !user.is_active() || !deactivated.insert(*id) {
                // Only the other values change, which a directory could repeat for ever.
                return Ok(false);
            }
        }
    }
    Ok(true)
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
    data.profile = Changes::default();
    (data.email, data.password) = (None, None);
}
