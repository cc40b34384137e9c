//! The record that an import keeps about an account, for the next import.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::causes::Causes;
use super::members::MemberOrigins;
use super::memberships::ImportedMemberships;
use super::parts::{ImportedPart, PartValues};
use super::v1;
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
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedAccount {
    /// Absent if no import has created the account, or if data version 1 counts it as changed.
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

impl ImportedAccount {
    /// Reads the record of an existing account, or derives it from the digest of data version 1.
    pub(super) fn load(
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
    ) -> Result<Self, StorageError> {
        if let Some(record) = context.get::<Self>(user.profile.id)? {
            return Ok(record);
        }
        if !v1::is_unchanged(&context.view(), user)? {
            return Ok(Self { parts: None, causes: Causes::presume_v1(user) });
        }
        let causes = Causes::take_over_v1(user);
        user.save(context)?;
        let unknown = PartValues::default();
        Ok(Self {
            parts: Some(AccountParts::of(&context.view(), user, &unknown, &unknown)?),
            causes,
        })
    }
}

/// Marks an account of data version 1 as changed. Its digest cannot tell a backend's suspension from an import's.
pub fn invalidate_digest_v1(
    context: &ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), StorageError> {
    if user.import_digest.is_some() && context.version()? >= 2 {
        user.import_digest = Some(v1::unmatched_digest());
    }
    Ok(())
}

fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    if context.version()? >= 2 {
        context.delete::<ImportedAccount>(user.profile.id);
    }
    Ok(())
}

/// Keeps later imports from adding a login method to an account that is reset.
fn reset(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    _: ResetCause,
) -> Result<(), ApplyError> {
    if context.version()? < 2 || user.import_digest.is_none() {
        return Ok(());
    }
    user.import_digest = Some(v1::unmatched_digest());
    if let Some(mut record) = context.get::<ImportedAccount>(user.profile.id)?
        && let Some(parts) = &mut record.parts
    {
        parts.was_reset = true;
        context.put::<ImportedAccount>(user.profile.id, &record)?;
    }
    Ok(())
}
