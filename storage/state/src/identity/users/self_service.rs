//! The changes that a tenant allows users to make to their own accounts.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Changes, Profile};
use crate::frame::command::Rejection;

/// The section `account` of the settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct AccountSettings {
    /// The fields that users change themselves.
    pub editable: Vec<AccountField>,
    /// True if users may delete their account.
    pub deletion: bool,
}

/// A field that a tenant can make read-only for users. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum AccountField {
    Email,
    Name,
    Avatar,
    PhoneNumber,
    Metadata,
}

impl AccountField {
    /// All fields.
    pub const ALL: [Self; 5] =
        [Self::Email, Self::Name, Self::Avatar, Self::PhoneNumber, Self::Metadata];
}

impl Default for AccountSettings {
    fn default() -> Self {
        Self { editable: AccountField::ALL.into(), deletion: true }
    }
}

impl AccountSettings {
    /// Rejects a read-only field.
    pub fn require_editable(&self, field: AccountField) -> Result<(), Rejection> {
        if self.editable.contains(&field) { Ok(()) } else { Err(Rejection::SelfServiceDisabled) }
    }

    /// Rejects the deletion of an account by its user, unless the tenant allows it.
    pub fn require_deletable(&self) -> Result<(), Rejection> {
        if self.deletion { Ok(()) } else { Err(Rejection::SelfServiceDisabled) }
    }

    /// Rejects a new value for a read-only field. A form may repeat the present one.
    pub fn admit(&self, changes: &Changes, old: &Profile) -> Result<(), Rejection> {
        let mut new = old.clone();
        changes.clone().merge_into(&mut new);
        let parse = |text: &str| serde_json::from_str::<Value>(text).ok();
        let is_changed = |field: &AccountField| match field {
            AccountField::Email => false,
            AccountField::Name => {
                new.first_name != old.first_name || new.last_name != old.last_name
            }
            AccountField::Avatar => new.avatar != old.avatar,
            AccountField::PhoneNumber => new.phone_number != old.phone_number,
            AccountField::Metadata => parse(&new.metadata) != parse(&old.metadata),
        };
        let is_allowed = |field: &AccountField| self.editable.contains(field) || !is_changed(field);
        if AccountField::ALL.iter().all(is_allowed) {
            Ok(())
        } else {
            Err(Rejection::SelfServiceDisabled)
        }
    }
}
