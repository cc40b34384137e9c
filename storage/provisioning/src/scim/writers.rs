//! The callers who have written the resource of a user. They differ in their authority over the account.
//!
//! Invariant: a resource sets no address or password while it has an identifier from a caller without that authority.
//! A directory that searches for this value would take the resource for another person's.

use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::identity::groups::{IndexedAttribute, IndexedValues};
use janua_state::identity::users::Profile;
use serde::{Deserialize, Serialize};

use super::{AddressAuthority, UserData};

/// The writers of a resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Writers {
    /// The least authority among them.
    pub weakest: AddressAuthority,
    /// The present values of the index that a caller without authority has chosen.
    unproven: IndexedValues,
    /// True from the time that a search could find one of these values, until none of them is left.
    may_be_confused: bool,
}

impl Default for Writers {
    fn default() -> Self {
        Self {
            weakest: AddressAuthority::All,
            unproven: IndexedValues::default(),
            may_be_confused: false,
        }
    }
}

impl Writers {
    /// Adds the caller who replaces the indexed values of a resource.
    pub(super) fn add(
        &mut self,
        writer: AddressAuthority,
        account: &Profile,
        before: &IndexedValues,
        after: &IndexedValues,
    ) {
        self.weakest = self.weakest.min(writer);
        let is_unproven = |entry: &&(IndexedAttribute, String)| {
            // The empty value stands for many addresses, of which any may be new.
            let is_new = entry.1.is_empty() || !before.0.contains(entry);
            let is_own = entry.1.eq_ignore_ascii_case(account.login_name());
            self.unproven.0.contains(entry)
                || (writer == AddressAuthority::None && is_new && !is_own)
        };
        self.unproven = IndexedValues(after.0.iter().filter(is_unproven).cloned().collect());
        // A stronger caller sees the address of the account in the place of a single one.
        let is_address = |entry: &&(_, String)| entry.0 == IndexedAttribute::EmailValue;
        let has_one_address = after.0.iter().filter(is_address).count() == 1;
        let is_shown = |entry| !is_address(&entry) || !has_one_address || entry.1.is_empty();
        self.may_be_confused =
            self.unproven.0.iter().any(|entry| self.may_be_confused || is_shown(entry));
    }

    /// Rejects a new address or password if the resource may have been taken for another person's.
    pub(super) fn require_proven(
        &self,
        account: &Profile,
        data: &UserData,
    ) -> Result<(), ApplyError> {
        let has_new_address = data.email.as_ref().is_some_and(|email| !account.has_email(email));
        if self.may_be_confused && (has_new_address || data.password.is_some()) {
            return Err(Rejection::UnprovenIdentifier.into());
        }
        Ok(())
    }
}
