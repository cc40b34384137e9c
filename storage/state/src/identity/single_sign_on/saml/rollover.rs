//! Roll-over of certificates: refreshes of the metadata from its URL.

use std::time::Duration;

use janua_base::ids::ConnectionId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{IdpMetadata, SamlSettings};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::single_sign_on::records::RefreshTimer;
use crate::identity::single_sign_on::{CONNECTION_UPDATED, Protocol};

/// Maximum number of refreshes that unknown keys cause in any `WINDOW`.
const MAX_REFRESHES: usize = 4;

/// See `MAX_REFRESHES`.
const WINDOW: Duration = Duration::from_secs(60);

impl SamlSettings {
    /// True if a signature with an unknown key may cause a refresh now.
    pub fn allows_refresh(&self, now: Timestamp) -> bool {
        let recent = self.refreshes.iter().filter(|at| now.distance(**at) < WINDOW);
        self.metadata.as_ref().is_some_and(|idp| idp.url.is_some())
            && recent.count() < MAX_REFRESHES
    }
}

/// Counts a refresh because of an unknown key. Replies with false if the limit forbids it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BeginRefresh {
    pub connection: ConnectionId,
}

/// Records the result of a refresh.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordRefresh {
    pub connection: ConnectionId,
    /// The URL that was read. The result has no effect if the connection has another one by now.
    pub url: String,
    /// The values; `None` if the document was unavailable or invalid.
    pub metadata: Option<IdpMetadata>,
}

impl Command for BeginRefresh {
    const NAME: &'static str = "single_sign_on.begin_refresh";
    const CLASS: Class = Class::Login;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let mut connection =
            context.view().connection(self.connection)?.ok_or(Rejection::NotFound)?;
        let Protocol::Saml(saml) = &mut connection.protocol else { return Ok(false) };
        if !saml.allows_refresh(context.now) {
            return Ok(false);
        }
        saml.refreshes.retain(|at| context.now.distance(*at) < WINDOW);
        saml.refreshes.push(context.now);
        connection.put(context)?;
        Ok(true)
    }
}

impl Command for RecordRefresh {
    const NAME: &'static str = "single_sign_on.record_refresh";
    const CLASS: Class = Class::Login;
    type Reply = ();

    /// Invariant: a refresh never changes the entity id; a document with another one counts as a failure.
    /// Otherwise the server of the metadata URL could switch the connection to another issuer without an
    /// owner's approval.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Some(mut connection) = context.view().connection(self.connection)? else {
            return Ok(());
        };
        let Protocol::Saml(saml) = &mut connection.protocol else { return Ok(()) };
        let stored = saml.metadata.as_mut().filter(|idp| idp.url.as_ref() == Some(&self.url));
        let Some(stored) = stored else { return Ok(()) };
        let read = self.metadata.filter(|read| read.entity_id == stored.entity_id);
        saml.is_metadata_unavailable = read.is_none();
        if let Some(read) = read.filter(|read| read != stored) {
            *stored = read;
            context.record(connection.event(CONNECTION_UPDATED).without_origin());
        }
        connection.put(context)?;
        Ok(RefreshTimer::set(context, self.connection, true)?)
    }
}
