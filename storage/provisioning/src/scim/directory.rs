//! Size, last activity and failure of the directory of an organization.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{self, Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::failures::{Dependency, DependencyFailure};
use janua_state::identity::groups::Scope;
use janua_state::identity::organizations::Organization;
use serde::{Deserialize, Serialize};

use super::ScimToken;

const TOKEN_ENDED: &str =
    "The token that the directory uses has ended. Enter a new SCIM token there";

/// State of the directory of an organization.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryState {
    /// The number of members that have a resource.
    pub users: u32,
    /// The number of groups.
    pub groups: u32,
    /// Time of the last recorded request with a token.
    pub last_request: Option<Timestamp>,
    /// The token of that request. A request with an ended token identifies no organization, and is not recorded.
    pub last_token: Option<SecretHash>,
}

impl Record for DirectoryState {
    const KIND: u16 = 174;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

/// Lists the failing directories of all organizations.
pub(crate) fn list_failures(
    view: &View<'_>,
    now: Timestamp,
) -> Result<Vec<DependencyFailure>, StorageError> {
    let mut failures = Vec::new();
    for (key, state) in view.first::<DirectoryState>((), usize::MAX)? {
        if let Some(id) = record::rest_of(&key).first_chunk().copied() {
            failures.extend(state.failure(view, OrganizationId::from_bytes(id), now)?);
        }
    }
    Ok(failures)
}

impl DirectoryState {
    /// The failure of a directory that was recently active: its token has ended, or its last change was rejected.
    pub fn failure(
        &self,
        view: &View<'_>,
        organization: OrganizationId,
        now: Timestamp,
    ) -> Result<Option<DependencyFailure>, StorageError> {
        let is_active =
            self.last_request.is_some_and(|at| now.since(at) < DependencyFailure::LIFETIME);
        let Some(token) = self.last_token.filter(|_| is_active) else { return Ok(None) };
        let failure = match ScimToken::live(view, token, now)? {
            Some(_) => view.failure_of(Dependency::Directory, &organization.to_string())?,
            None => Some(DependencyFailure::new(Dependency::Directory, organization, TOKEN_ENDED)),
        };
        Ok(failure.map(|failure| DependencyFailure { organization: Some(organization), ..failure }))
    }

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
