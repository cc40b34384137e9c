//! Binds of a connection's service account.
//!
//! Invariant: a wrong password reaches the directory once in 15 minutes, or the directory would lock that account. Of
//! concurrent requests, one binds first. The others share its failure, or follow its success in parallel.

use std::sync::Arc;
use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::text;
use janua_actors::request::payer;
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_ldap_state::{LdapConnection, LdapConnectionId};
use quick_cache::sync::Cache;
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::Ldap;
use crate::client::LdapError;
use crate::reader::Reader;

/// Time without binds after the rejection of a service account.
const PAUSE: Duration = Duration::from_secs(15 * 60);

/// Maximum number of revisions of connections whose last bind a node keeps.
const CAPACITY: usize = 16_384;

/// The last bind of each revision of a connection.
pub(crate) struct ServiceBinds(Cache<Revision, Arc<Mutex<Option<LastBind>>>>);

/// A revision of a connection. A restored copy has the same ids as its original.
type Revision = (TenantNumber, LdapConnectionId, u64);

impl ServiceBinds {
    pub fn new() -> Self {
        Self(Cache::new(CAPACITY))
    }
}

#[derive(Clone)]
struct LastBind {
    /// The result applies to the requests that arrive before this time.
    until: Instant,
    /// The URLs, beginning with the one that has responded.
    result: Result<Vec<String>, LdapError>,
}

/// A failure of the directory, or of this node.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OpenError {
    #[error(transparent)]
    Directory(#[from] LdapError),
    #[error(transparent)]
    Request(#[from] RequestError),
}

impl From<StorageError> for OpenError {
    fn from(error: StorageError) -> Self {
        Self::Request(error.into())
    }
}

impl From<OpenError> for RequestError {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Directory(error) => Self::unavailable(format!("LDAP: {error}")),
            OpenError::Request(error) => error,
        }
    }
}

impl Ldap<'_> {
    /// Connects to a directory as its service account.
    pub(crate) async fn open(self, connection: &LdapConnection) -> Result<Reader, OpenError> {
        let directories = self.directories()?;
        let cached = self.tenant.cached().await?;
        if cached.is_paused {
            let reason = "a restored copy calls no directory until `janua tenant resume`";
            return Err(RequestError::unavailable(reason).into());
        }
        let key = &cached.key;
        let password = key.decrypt(LdapConnection::PASSWORD_CONTEXT, &connection.bind_password);
        let password = text(password.map_err(RequestError::from)?)?;
        let arrived = Instant::now();
        let now = self.tenant.node().clock.now();
        let binds = &directories.service_binds.0;
        let revision = (self.tenant.number(), connection.id, connection.revision);
        let last = binds.get_or_insert_with(&revision, || Ok::<_, RequestError>(Arc::default()))?;
        let mut guard = last.lock_owned().await;
        let mut connection = connection.clone();
        let is_first = match guard.clone() {
            Some(last) if last.until > arrived => {
                connection.settings.urls = last.result?;
                false
            }
            // A server that is down delays one request, and not each one.
            Some(LastBind { result: Ok(urls), .. }) => {
                connection.settings.urls = urls;
                true
            }
            _ => true,
        };
        let version = self.tenant.node().agreed_version();
        let open = async move {
            Reader::open(&connection, password.expose(), &directories.networks, now, version).await
        };
        if !is_first {
            drop(guard);
            return Ok(open.await?);
        }
        // The task records a rejection even if the caller has left.
        let task = payer::spawn("LDAP connection", async move {
            let opened = open.await;
            let is_rejected = matches!(opened, Err(LdapError::ServiceBind { .. }));
            *guard = Some(LastBind {
                until: Instant::now() + if is_rejected { PAUSE } else { Duration::ZERO },
                result: opened
                    .as_ref()
                    .map(|reader| reader.settings.urls.clone())
                    .map_err(Clone::clone),
            });
            opened
        });
        Ok(task.await.map_err(|error| RequestError::unavailable(error.to_string()))??)
    }
}
