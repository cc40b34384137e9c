//! Size and last activity of the directory of an organization.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::identity::groups::Scope;
use janua_state::identity::organizations::Organization;
use serde::{Deserialize, Serialize};

/// State of the directory of an organization.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryState {
    /// The number of members that have a resource.
    pub users: u32,
    /// The number of groups.
    pub groups: u32,
    /// Time of the last recorded request with a token.
    pub last_request: Option<Timestamp>,
}

impl Record for DirectoryState {
    const KIND: u16 = 174;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

impl DirectoryState {
    /// Changes the state of an organization's directory. A deleted organization has none.
    pub(super) fn change(
        context: &mut ApplyContext<'_, '_>,
        scope: Scope,
        change: impl FnOnce(&mut Self),
    ) -> Result<(), StorageError> {
        let Scope::Organization(id) = scope else { return Ok(()) };
        if !context.contains::<Organization>(id)? {
            return Ok(());
        }
        let mut state = context.get::<Self>(id)?.unwrap_or_default();
        change(&mut state);
        context.put::<Self>(id, &state)
    }
}
