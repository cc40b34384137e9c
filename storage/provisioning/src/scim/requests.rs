//! Latest requests of directories. The page of a setup link shows them to the administrator of the directory.

use janua_base::ids::OrganizationId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::identity::groups::Scope;
use serde::{Deserialize, Serialize};

use super::DirectoryState;
use crate::setup_links::SetupLink;

/// The number of requests that are kept for each organization.
const KEPT: usize = 10;

/// Time for which they are kept after the last one, in milliseconds.
const KEPT_MS: u64 = 7 * 24 * 3_600_000;

/// A request of a directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScimClientRequest {
    /// Time of the response.
    pub time: Timestamp,
    /// Method and path.
    pub request: String,
    /// Status of the response.
    pub status: u16,
    /// Reason of a rejection.
    pub reason: Option<String>,
}

/// The latest requests of the directory of an organization, the last one at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScimClientRequests {
    pub requests: Vec<ScimClientRequest>,
    expires: Timestamp,
}

impl Record for ScimClientRequests {
    const KIND: u16 = 107;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

/// Records the time of a request. Its details are kept only while the organization has a setup link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordRequest {
    pub organization: OrganizationId,
    /// Method and path.
    pub request: String,
    /// Status of the response.
    pub status: u16,
    /// Reason of a rejection.
    pub reason: Option<String>,
    pub token: SecretHash,
}

impl Command for RecordRequest {
    const NAME: &'static str = "scim.record_request";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self { organization, request, status, reason, token } = self;
        let scope = Scope::Organization(organization);
        let now = context.now;
        DirectoryState::change(context, scope, |state| {
            state.last_request = Some(now);
            state.last_token = Some(token);
        })?;
        if context.list::<SetupLink>(organization)?.is_empty() {
            return Ok(());
        }
        let earlier = context.get::<ScimClientRequests>(organization)?;
        let mut requests = earlier.map(|earlier| earlier.requests).unwrap_or_default();
        requests.drain(..(requests.len() + 1).saturating_sub(KEPT));
        requests.push(ScimClientRequest { time: context.now, request, status, reason });
        let expires = context.now.after_ms(KEPT_MS);
        context
            .put::<ScimClientRequests>(organization, &ScimClientRequests { requests, expires })?;
        Ok(())
    }
}
