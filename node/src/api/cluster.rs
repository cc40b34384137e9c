//! Operation of a running cluster.

use std::path::Path;
use std::time::SystemTime;

use http::Method;
use http_body_util::BodyExt;
use janua_base::task;
use janua_engine::backup::Checksum;
use serde::Deserialize;
use serde_json::{Value, json};

use super::call::interrupted;
use super::fields::optional_time;
use super::{ApiError, Call, Client, List};
use crate::backup::{BackupFile, RecoveryKey};
use crate::error::{Error, failed};
use crate::temporary::Mail;

/// The operator's calls: status, backups, and all endpoints below `/admin`; see [`Node::cluster`](crate::Node::cluster).
///
/// ```no_run
/// # async fn example(janua: janua::Node) -> Result<(), Box<dyn std::error::Error>> {
/// let cluster = janua.cluster();
/// for warning in cluster.status().await?.warnings {
///     eprintln!("{warning}");
/// }
/// let key = janua::RecoveryKey::generate();
/// println!("Store this key apart from the backup: {}", key.expose());
/// cluster.backup("monday.backup", &key).await?;
/// # Ok(()) }
/// ```
#[derive(Debug, Clone)]
pub struct Cluster(pub(crate) Client);

/// The state of a cluster, as `janua cluster status` shows it.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ClusterStatus {
    /// Id of the cluster. A restore creates a new one.
    pub cluster_id: String,
    /// The verdict.
    pub health: Health,
    /// Number of further nodes that may fail.
    pub tolerated_failures: usize,
    /// The data version on which all nodes have agreed.
    pub agreed_version: u16,
    /// Problems that the operator has to correct. Show them to that person.
    pub warnings: Vec<String>,
    /// Steps that remain before production, such as a mail server.
    pub advice: Vec<String>,
    /// Time of the restore since which mail, webhooks and backups wait for [`Cluster::resume`].
    #[serde(deserialize_with = "optional_time")]
    pub deliveries_paused_at: Option<SystemTime>,
    /// The nodes.
    pub nodes: Vec<NodeStatus>,
}

/// The verdict about a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Health {
    /// Every node works, every replica has caught up, and neither backups nor mail fail.
    Healthy,
    /// A node, a disk, the backups or the mail server fail, or a restored cluster is paused. The cluster still serves all tenants.
    Degraded,
    /// Some tenants have no quorum.
    Unavailable,
}

/// One node in a [`ClusterStatus`].
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct NodeStatus {
    /// Number of the node in the cluster.
    pub id: u64,
    /// The node's [name](crate::Builder::name).
    pub name: String,
    /// `joining`, `member`, `draining` or `removed`.
    pub state: String,
    /// True if the answering node has a connection to it.
    pub reachable: bool,
    /// The version of Janua that it runs.
    pub program_version: String,
    /// Numbers of the shards that it leads.
    pub leads: Vec<u16>,
    /// Free bytes on its disk; `None` if it does not respond.
    pub disk_free_bytes: Option<u64>,
}

/// A complete backup file.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Backup {
    /// Size of the file in bytes.
    pub bytes: u64,
    /// SHA-256 of the file, in hexadecimal.
    pub sha256: String,
    /// Shards whose replicas differ; usually none. The backup has only one replica of each.
    pub disputed_shards: Vec<u16>,
}

impl Cluster {
    /// Returns the state of the cluster, as this node sees it.
    ///
    /// # Errors
    ///
    /// The node has stopped (`service_unavailable`).
    pub async fn status(&self) -> Result<ClusterStatus, ApiError> {
        self.call(Method::GET, "/admin/cluster").send().await
    }

    /// Writes an encrypted backup of all tenants to a new file, while the cluster serves. It contains every write that
    /// was acknowledged before this call. [`Builder::restore`](crate::Builder::restore) reads it with the same key.
    ///
    /// # Errors
    ///
    /// The file exists or cannot be written, or a shard has no quorum. No incomplete file has the name.
    pub async fn backup(&self, file: impl AsRef<Path>, key: &RecoveryKey) -> Result<Backup, Error> {
        let path = file.as_ref().to_owned();
        let mut file = blocking(move || BackupFile::create(&path)).await?;
        let call = self.call(Method::POST, "/admin/backup").json(&recipient(key)?);
        let (head, mut body) = call.response().await?.into_parts();
        let mut checksum = Checksum::default();
        let mut bytes = 0;
        while let Some(frame) = body.frame().await {
            let chunk = frame.map_err(interrupted)?.into_data().unwrap_or_default();
            bytes += chunk.len() as u64;
            (file, checksum) = blocking(move || {
                checksum.add(&chunk);
                file.write(&chunk).map(|()| (file, checksum))
            })
            .await?;
        }
        blocking(|| file.complete()).await?;
        let disputed = head.headers.get_all("x-janua-disputed-shards").iter();
        let disputed_shards = disputed.filter_map(|it| it.to_str().ok()?.parse().ok()).collect();
        Ok(Backup { bytes, sha256: checksum.hex(), disputed_shards })
    }

    /// Sets your own key for backups, before you [schedule](crate::Builder::backups) them. The cluster can encrypt to
    /// the key, but does not store it. Setting the same key again changes nothing.
    ///
    /// # Errors
    ///
    /// The cluster has another key (`recovery_key_conflict`); see [`replace_recovery_key`](Self::replace_recovery_key).
    pub async fn set_recovery_key(&self, key: &RecoveryKey) -> Result<(), Error> {
        self.put_recovery_key(recipient(key)?).await
    }

    /// Encrypts later backups to another key. Earlier backups still need their own.
    ///
    /// # Errors
    ///
    /// The cluster has no quorum.
    pub async fn replace_recovery_key(&self, key: &RecoveryKey) -> Result<(), Error> {
        let mut body = recipient(key)?;
        body["replace"] = true.into();
        self.put_recovery_key(body).await
    }

    /// Lets a restored cluster send mail and webhooks, write backups, and erase expired data. Call it once this cluster
    /// replaces the original one. Do not call it in a drill.
    ///
    /// # Errors
    ///
    /// The cluster has no quorum (`service_unavailable`).
    pub async fn resume(&self) -> Result<(), ApiError> {
        self.call(Method::POST, "/admin/cluster/resume").done().await
    }

    /// Prepares a call of any endpoint below `/admin`, such as `POST /admin/tenants`.
    pub fn call(&self, method: Method, path: &str) -> Call {
        self.0.call(method, path)
    }

    /// Lists the stored mails of a cluster without a mail server, newest first.
    pub(crate) fn outbox(&self) -> List<Mail> {
        List::new(self.call(Method::GET, "/admin/outbox"), "mails")
    }

    async fn put_recovery_key(&self, body: Value) -> Result<(), Error> {
        Ok(self.call(Method::PUT, "/admin/backup/recovery-key").json(&body).done().await?)
    }
}

/// Returns the fields with which a node encrypts to a key.
fn recipient(key: &RecoveryKey) -> Result<Value, Error> {
    let to = key.0.recipient().map_err(failed)?;
    Ok(
        json!({ "publicKey": to.public.to_string(), "authenticationKey": *to.authentication_text() }),
    )
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    task::named("backup file").spawn_blocking(work).await.map_err(failed)?
}
