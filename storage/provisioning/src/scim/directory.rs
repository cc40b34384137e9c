//! Size, last activity and failure of the directory of an organization.

use janua_base::codec::Since;
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{self, Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::failures::{Dependency, DependencyFailure};
use janua_state::identity::groups::Scope;
use janua_state::identity::organizations::{DirectoryStatus, Organization};
use serde::{Deserialize, Serialize};

use super::{ScimToken, skipped_members};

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
    /// True if the present token has ended with its author's role. An owner ends this state by issuing or revoking one.
    #[serde(with = "Since::<4>")]
    pub has_lost_token: bool,
}

impl Record for DirectoryState {
    const KIND: u16 = 174;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

/// Reads the state of an organization's directory for its owners.
pub(crate) fn status(
    view: &View<'_>,
    organization: OrganizationId,
    now: Timestamp,
) -> Result<DirectoryStatus, StorageError> {
    let state = view.get::<DirectoryState>(organization)?.unwrap_or_default();
    Ok(DirectoryStatus {
        has_lost_token: state.has_lost_token,
        failure: state.failure(view, organization, now)?.map(|failure| failure.cause),
    })
}

/// Lists the failures of the tenant's directory, and the failing directories of all organizations.
pub(crate) fn list_failures(
    view: &View<'_>,
    now: Timestamp,
) -> Result<Vec<DependencyFailure>, StorageError> {
    let mut failures = skipped_members::list(view)?;
    for (key, state) in view.first::<DirectoryState>((), usize::MAX)? {
        if let Some(id) = record::rest_of(&key).first_chunk().copied() {
            failures.extend(state.failure(view, OrganizationId::from_bytes(id), now)?);
        }
    }
    Ok(failures)
}

impl DirectoryState {
    /// The failure of a directory: its token has ended, or its last change was rejected. A directory that has long been
    /// silent fails only if it has lost its token without an owner's decision.
    pub fn failure(
        &self,
        view: &View<'_>,
        organization: OrganizationId,
        now: Timestamp,
    ) -> Result<Option<DependencyFailure>, StorageError> {
        let is_active =
            self.last_request.is_some_and(|at| now.since(at) < DependencyFailure::LIFETIME);
        let ended = || DependencyFailure::new(Dependency::Directory, organization, TOKEN_ENDED);
        let failure = match self.last_token.filter(|_| is_active) {
            _ if self.has_lost_token => Some(ended()),
            Some(token) if ScimToken::live(view, token, now)?.is_none() => Some(ended()),
            Some(_) => view.failure_of(Dependency::Directory, &organization.to_string())?,
            None => None,
        };
        Ok(failure.map(|failure| DependencyFailure { organization: Some(organization), ..failure }))
    }

    /// Sets [`Self::has_lost_token`]. Returns true if this is a change.
    pub(super) fn set_token_lost(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
        is_lost: bool,
    ) -> Result<bool, StorageError> {
        let is_change = context.version()? >= 4
            && context.get::<Self>(organization)?.unwrap_or_default().has_lost_token != is_lost;
        if is_change {
            let scope = Scope::Organization(organization);
            Self::change(context, scope, |state| state.has_lost_token = is_lost)?;
        }
        Ok(is_change)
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
