//! The end of keys with their user, provider, membership, author or role.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::{Detail, PendingEvent};
use janua_state::frame::notice::Item;
use janua_state::frame::view::View;
use janua_state::identity::callbacks::Callbacks;
use janua_state::identity::organizations::{Withdrawal, credential_withdrawal};
use janua_state::identity::previews::Consequences;
use janua_state::identity::sessions::{EndReason, ProviderEnd};

use crate::key::{OrganizationKey, ProviderKey, UserKey};
use crate::{AccessKey, AccessKeyId, Authority, KEY_ID, REVOKED};

pub(crate) const CALLBACKS: Callbacks = Callbacks {
    erase_user: Some(|context, user| Ok(end_personal(context, user.profile.id, None)?)),
    reset_account: Some(|context, user, _| Ok(end_personal(context, user.profile.id, None)?)),
    end_all_sessions: Some(|context, user, reason| match reason {
        EndReason::PasswordChanged | EndReason::PasswordReset | EndReason::Suspended => {
            end_personal(context, user, None)
        }
        _ => Ok(()),
    }),
    end_membership: Some(|context, member| {
        Ok(end_personal(context, member.user, Some(member.organization))?)
    }),
    end_provider: Some(end_provider),
    assign_provider: Some(assign_provider),
    withdraw_credentials: Some(withdraw),
    describe_end: Some(describe_end),
    personal_key: Some(crate::verification::personal_key),
    ..Callbacks::NONE
};

/// Ends the keys of a user: those for one organization, or all.
fn end_personal(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
    only: Option<OrganizationId>,
) -> Result<(), StorageError> {
    for UserKey(hash, organization) in context.list::<UserKey>(user)? {
        if (only.is_none() || only == organization)
            && let Some(key) = context.get::<AccessKey>(hash)?
        {
            end(context, &key);
        }
    }
    Ok(())
}

/// Removes the keys that have ended with a provider. Returns false if the entry has no room for all of them.
fn end_provider(
    context: &mut ApplyContext<'_, '_>,
    ended: &ProviderEnd,
) -> Result<bool, StorageError> {
    while context.has_room() {
        let oldest = context.view().next::<ProviderKey>(ended.provider, None, 1)?.pop();
        let Some((place, entry)) = oldest.filter(|(_, entry)| ended.covers(entry.1)) else {
            return Ok(true);
        };
        if let Some(key) = context.get::<AccessKey>(entry.0)? {
            end(context, &key);
        }
        context.delete_key(place);
    }
    Ok(false)
}

/// Makes the keys of a user end with a provider. Those that have a provider end now.
fn assign_provider(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
    name: &str,
) -> Result<(), StorageError> {
    for UserKey(hash, _) in context.list::<UserKey>(user)? {
        let Some(key) = context.get::<AccessKey>(hash)? else { continue };
        if key.provider.is_some() {
            end(context, &key);
        } else {
            AccessKey { provider: Some((name.into(), context.now)), ..key }.save(context)?;
        }
    }
    Ok(())
}

fn end(context: &mut ApplyContext<'_, '_>, key: &AccessKey) {
    key.delete(context);
    context
        .record(credential_withdrawal::event(key.event(REVOKED).without_origin(), key.author_id()));
}

/// Ends the keys that have lost their author or their role. Returns false if the entry has no room for all of them.
fn withdraw(
    context: &mut ApplyContext<'_, '_>,
    withdrawal: &Withdrawal,
    ended: &mut Vec<Item>,
) -> Result<bool, StorageError> {
    let organization = withdrawal.organization();
    // A suspended member also loses the personal keys for the organization.
    if let Some(user) = withdrawal.author()
        && withdrawal.ends(Some(user), &|| Ok(true))?
    {
        end_personal(context, user, Some(organization))?;
    }
    let has_former_roles = context.view().has_former_permissions()?;
    let mut verdicts = BTreeMap::new();
    for OrganizationKey(hash, author) in context.list::<OrganizationKey>(organization)? {
        context.reads += 1;
        if withdrawal.author().is_some() && withdrawal.author() != author {
            continue;
        }
        let Some(key) = context.get::<AccessKey>(hash)? else { continue };
        let Authority::Role { role, .. } = key.authority else { continue };
        // The age of a key counts only while the change of a tenant role is unfinished.
        let issued = key.author.as_ref().filter(|_| has_former_roles).map(|author| author.issued);
        let has_ended = match verdicts.entry((author, role, issued)) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(new) => *new
                .insert(withdrawal.ends(author, &|| Ok(true))? || !key.is_backed(&context.view())?),
        };
        if has_ended {
            if !context.has_room() {
                return Ok(false);
            }
            end(context, &key);
            let id = key.id.to_string();
            ended.push(Item::Text { key: "mail.item_key_revoked".into(), id, user: None });
        }
    }
    Ok(true)
}

/// Adds the name of a revoked key to a preview.
fn describe_end(
    view: &View<'_>,
    event: &PendingEvent,
    found: &mut Consequences,
) -> Result<(), StorageError> {
    let id = event.details.iter().find_map(|(name, detail)| match detail {
        Detail::Text(id) if name == KEY_ID.name => id.parse::<AccessKeyId>().ok(),
        _ => None,
    });
    let Some(id) = id.filter(|_| event.event_type == REVOKED) else { return Ok(()) };
    let hash = match (event.user, event.organization) {
        (Some(user), _) => view.get::<UserKey>((user, id))?.map(|entry| entry.0),
        (None, Some(owner)) => view.get::<OrganizationKey>((owner, id))?.map(|entry| entry.0),
        (None, None) => None,
    };
    if let Some(hash) = hash {
        found.access_keys.extend(view.get::<AccessKey>(hash)?.map(|key| key.name));
    }
    Ok(())
}
