//! The record that an import keeps about an account, for the next import.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::causes::Causes;
use super::members::MemberOrigins;
use super::memberships::ImportedMemberships;
use super::parts::{ImportedPart, PartValues};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::callbacks::Callbacks;
use crate::identity::reset::ResetCause;
use crate::identity::users::{RequiredAction, User};

pub const CALLBACKS: Callbacks =
    Callbacks { erase_user: Some(erase), reset_account: Some(reset), ..Callbacks::NONE };

/// An account, as imports have left it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedAccount {
    /// Absent if no import has created the account.
    pub(super) parts: Option<AccountParts>,
    pub(super) causes: Causes,
}

impl Record for ImportedAccount {
    const KIND: u16 = 285;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = UserId;
}

/// The parts of an account that follow the source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountParts {
    pub profile: ImportedPart,
    pub credentials: ImportedPart,
    /// True after a reset, which removes the devices that show a login.
    pub was_reset: bool,
    /// The required actions that the source has.
    pub actions: BTreeSet<RequiredAction>,
    /// The memberships from `organizationIds` and `groupIds`.
    pub memberships: ImportedMemberships,
    pub members: MemberOrigins,
}

impl AccountParts {
    /// The parts of an account whose values all come from imports. `profile` and `credentials` are those of its line.
    pub fn of(
        view: &View<'_>,
        user: &User,
        profile: &PartValues,
        credentials: &PartValues,
    ) -> Result<Self, StorageError> {
        Ok(Self {
            profile: ImportedPart::new(&PartValues::of_profile(user)?, profile)?,
            credentials: ImportedPart::new(&PartValues::of_credentials(view, user)?, credentials)?,
            was_reset: false,
            actions: user.required_actions.clone(),
            memberships: ImportedMemberships::all_of(view, user.profile.id)?,
            members: MemberOrigins::default(),
        })
    }
}

fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    context.delete::<ImportedAccount>(user.profile.id);
    Ok(())
}

/// Keeps later imports from adding a login method to an account that is reset.
fn reset(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    _: ResetCause,
) -> Result<(), ApplyError> {
    if let Some(mut record) = context.get::<ImportedAccount>(user.profile.id)?
        && let Some(parts) = &mut record.parts
    {
        parts.was_reset = true;
        context.put::<ImportedAccount>(user.profile.id, &record)?;
    }
    Ok(())
}
