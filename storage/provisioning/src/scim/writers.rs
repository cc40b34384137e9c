//! The callers who have written the resource of a user. They differ in their authority over the account.
//!
//! Invariant: after a weaker caller has changed an identifier, a stronger one sets no address or password through the
//! resource. A directory that has searched for that value may take the resource for another person's.
//!
//! Decision: no request ends this state. A directory remembers what it has found, and sends back what it has read.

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
    trusted_by: AddressAuthority,
}

impl Writers {
    /// Adds a caller.
    pub(super) fn add(&mut self, writer: AddressAuthority, is_managed: bool, data: &UserData) {
        self.weakest = self.weakest.min(writer);
        // The owner of a domain controls its accounts anyway.
        let controls_account = is_managed && writer > AddressAuthority::None;
        if data.changes_identifiers && !controls_account {
            self.trusted_by = self.trusted_by.min(writer);
        }
    }

    /// Rejects a new address or password if the caller may have taken the resource for another person's.
    pub(super) fn require_trust(
        self,
        writer: AddressAuthority,
        account: &Profile,
        data: &UserData,
    ) -> Result<(), ApplyError> {
        let has_new_address = data.email.as_ref().is_some_and(|email| !account.has_email(email));
        if writer > self.trusted_by && (has_new_address || data.password.is_some()) {
            return Err(Rejection::UnconfirmedResource.into());
        }
        Ok(())
    }
}
