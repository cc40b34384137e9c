//! Memberships from before the first proof of an address. A stranger may have caused them.
//!
//! Decision: they stay, because most are the owner's own. But a stranger may have joined the account to an
//! organization to watch its real owner. An organization with other members therefore sees the account as it
//! was before the proof, until the user selects it. Its lists and counts do not change.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::{Admission, Member, Memberships, event, search};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::users::{self, Profile, Status, User};

/// The account of a hidden member, as it was before the proof.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FrozenAccount {
    profile: Profile,
    status: Status,
}

impl Record for FrozenAccount {
    const KIND: u16 = 110;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, UserId);
}

/// Marks the memberships of a user who proves `email`. The stored account is still that before the proof.
pub(crate) fn mark_earlier_memberships(
    context: &mut ApplyContext<'_, '_>,
    id: UserId,
    email: Option<&str>,
) -> Result<(), StorageError> {
    context.lift_read_limit();
    let Some(User { profile, status, .. }) = context.get::<User>(id)? else { return Ok(()) };
    let frozen = FrozenAccount { profile, status };
    for (organization, member) in context.view().organizations_of(id)? {
        let is_exempt = matches!(member.admission, Admission::ByServer | Admission::Hidden)
            || context.view().manages(organization.id, email)?;
        if is_exempt {
            continue;
        }
        let mut admission = Admission::BeforeProof;
        if context.view().member_counts(organization.id)?.total > 1 {
            admission = Admission::Hidden;
            context.put::<FrozenAccount>((organization.id, id), &frozen)?;
        }
        let member = Member { admission, ..member };
        Memberships::update(context, &member)?;
        context.put::<Member>((organization.id, id), &member)?;
    }
    Ok(())
}

/// Shows the current account to an organization that its user has selected.
pub(crate) fn reveal_membership(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    user: UserId,
) -> Result<(), StorageError> {
    let key = (organization, user);
    let Some(frozen) = context.get::<FrozenAccount>(key)? else { return Ok(()) };
    let (Some(member), Some(account)) = (context.get::<Member>(key)?, context.get::<User>(user)?)
    else {
        return Ok(());
    };
    context.delete::<FrozenAccount>(key);
    search::remove(context, organization, &frozen.profile)?;
    search::add(context, organization, &account.profile)?;
    let updated = event(users::UPDATED, user, organization).without_origin();
    context.record(updated.with("fields", "email,firstName,lastName,avatar"));
    let member = Member { admission: Admission::BeforeProof, ..member };
    Memberships::update(context, &member)?;
    context.put::<Member>(key, &member)
}

/// Removes a member from the search index of the organization, with the frozen account.
pub(super) fn forget_account(
    context: &mut ApplyContext<'_, '_>,
    member: &Member,
) -> Result<(), StorageError> {
    let key = (member.organization, member.user);
    if let Some(frozen) = context.get::<FrozenAccount>(key)? {
        context.delete::<FrozenAccount>(key);
        search::remove(context, member.organization, &frozen.profile)
    } else if let Some(user) = context.get::<User>(member.user)? {
        search::remove(context, member.organization, &user.profile)
    } else {
        Ok(())
    }
}

impl View<'_> {
    /// True if the organization learns nothing about the account of a member. It may have verified the domain of the
    /// address since the proof.
    pub fn is_hidden(&self, member: &Member) -> Result<bool, StorageError> {
        if member.admission != Admission::Hidden {
            return Ok(false);
        }
        let Some(user) = self.get::<User>(member.user)? else { return Ok(true) };
        Ok(!self.manages(member.organization, user.profile.email())?)
    }

    /// The account of a member, as the organization may see it.
    ///
    /// Invariant: every response that shows a member to an organization takes the account from here, or it
    /// would reveal the present profile of a hidden member. The result must never be saved, because its
    /// profile may be outdated.
    pub fn account_of(&self, member: &Member) -> Result<Option<User>, StorageError> {
        let Some(user) = self.get::<User>(member.user)? else { return Ok(None) };
        if !self.is_hidden(member)? {
            return Ok(Some(user));
        }
        let frozen = self.get::<FrozenAccount>((member.organization, member.user))?;
        Ok(frozen.map(|FrozenAccount { profile, status }| User { profile, status, ..user }))
    }
}
