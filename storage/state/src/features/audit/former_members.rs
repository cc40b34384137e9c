//! The search for a former member of an organization, by the name with which they sign in.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};

use super::EventFilter;
use crate::frame::event::Event;
use crate::frame::view::View;
use crate::identity::organizations::MEMBER_REMOVED;

impl View<'_> {
    /// True if a user has left or was removed, and still has the address that the organization knew.
    ///
    /// Invariant: the search confirms no later address. An organization could otherwise follow a former employee by
    /// guessing.
    pub fn is_known_as_former_member(
        &self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<bool, StorageError> {
        let filter = EventFilter {
            user: Some(user),
            types: vec![MEMBER_REMOVED.audit_name.into()],
            organization: Some(organization),
            ..EventFilter::default()
        };
        let Some(shown) = self.last_event(&filter)? else { return Ok(false) };
        // The removal of a hidden member has no origin. The organization knew an earlier state of that account.
        let stored = self.get::<Event>(shown.sequence)?;
        let was_visible = stored.is_some_and(|event| event.ip_address.is_some());
        self.has_kept_login_names(user, if was_visible { shown.sequence } else { 0 })
    }
}
