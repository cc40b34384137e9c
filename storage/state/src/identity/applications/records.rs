//! Records of applications, and the index of their sessions.

use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

janua_base::declare_ids! {
    /// An application. It has the id of its client.
    ApplicationId = "cli_";
}

/// The part of a client that hosted pages and CORS need. It also exists while the client is disabled.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Application {
    pub id: ApplicationId,
    /// The `clientId`.
    pub client_id: String,
    pub name: String,
    /// Scheme, host and port.
    pub origin: String,
    /// The URL that receives its codes.
    pub callback: String,
    /// The page to which the account page leads back.
    pub home_url: String,
    pub is_enabled: bool,
}

impl Record for Application {
    const KIND: u16 = 238;
    const BOUND: Bound = Bound::Servers;
    /// Digest of the callback.
    type Key<'a> = SecretHash;
}

impl Application {
    /// True if the tenant has an application.
    pub fn exists(view: &View<'_>) -> Result<bool, StorageError> {
        Ok(!view.first::<Self>((), 1)?.is_empty())
    }
}

/// The application of a token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplicationRef {
    pub id: ApplicationId,
    /// The claim `client_id`.
    pub client_id: String,
}

/// A login that an application has admitted. A code carries it to the session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdmittedLogin {
    pub application: ApplicationRef,
    /// Number of changes of the client until then. A client that is enabled again accepts no earlier login.
    pub epoch: u32,
    /// IP address of the browser that has received the code.
    pub address: Option<IpAddr>,
}

/// Index of the sessions by their application.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ApplicationSession(pub(super) UserId, pub(super) SessionId);

impl Record for ApplicationSession {
    const KIND: u16 = 239;
    const BOUND: Bound = Bound::Per("Session");
    type Key<'a> = (ApplicationId, SessionId);
}
