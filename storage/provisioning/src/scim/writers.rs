//! The callers who have written the resource of a user. They differ in their authority over the account.
//!
//! Invariant: after a weaker caller has changed an identifier, the resource sets no address or password until a stronger
//! one has confirmed it. A directory that has searched for that value may take the resource for another person's.

use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::identity::users::Profile;
use serde::{Deserialize, Serialize};

use super::{AddressAuthority, UserData};

/// The writers of a resource.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Writers {
    /// The least authority among them.
    pub weakest: AddressAuthority,
    /// The highest authority that may rely on the identifiers.
    confirmed: AddressAuthority,
}

impl Writers {
    /// Adds a caller. A whole resource with the address of the account shows that the caller means this person.
    pub(super) fn add(
        &mut self,
        writer: AddressAuthority,
        is_managed: bool,
        account: &Profile,
        data: &UserData,
    ) {
        self.weakest = self.weakest.min(writer);
        // The owner of a domain controls its accounts anyway.
        let level = if is_managed && writer > AddressAuthority::None {
            AddressAuthority::All
        } else {
            writer
        };
        if data.changes_identifiers {
            self.confirmed = self.confirmed.min(level);
        }
        if data.is_whole && data.email.as_ref().is_some_and(|email| account.has_email(email)) {
            self.confirmed = self.confirmed.max(level);
        }
    }

    /// True if a caller has confirmed the resource since an earlier state.
    pub(super) fn is_confirmed_since(self, before: Self) -> bool {
        self.confirmed > before.confirmed
    }

    /// Rejects a new address or password if the caller may have taken the resource for another person's.
    pub(super) fn require_confirmed(
        self,
        writer: AddressAuthority,
        account: &Profile,
        data: &UserData,
    ) -> Result<(), ApplyError> {
        let has_new_address = data.email.as_ref().is_some_and(|email| !account.has_email(email));
        if writer > self.confirmed && (has_new_address || data.password.is_some()) {
            return Err(Rejection::UnconfirmedResource.into());
        }
        Ok(())
    }
}
