//! Backups: the recovery key that encrypts them, and the archive of the cluster.

use janua_base::encryption::Key;
use janua_base::ids::TenantNumber;
use janua_engine::backup::recovery_key::{Recipient, RecoveryPublicKey};
use janua_engine::backup::{Archive, BackupOptions};
use janua_state::capability::cluster::agreed;
use janua_state::capability::tenants::{BackupRecipient, Cluster, SetRecoveryKey};
use janua_state::command::Rejection;
use janua_state::view::View;
use zeroize::Zeroizing;

use crate::context::Context;
use crate::error::RequestError;
use crate::runtime::Runtime;

/// Context under which the authentication key of backups is encrypted.
const AUTHENTICATION: &[u8] = b"backup authentication key";

impl Runtime {
    /// The public key to which backups are encrypted, if one is set.
    pub async fn recovery_key(&self) -> Result<Option<RecoveryPublicKey>, RequestError> {
        let records = self.node().shards.of(TenantNumber::CLUSTER).read().await?;
        let recipient = View::new(&records, TenantNumber::CLUSTER).get::<BackupRecipient>(())?;
        Ok(recipient.map(|recipient| RecoveryPublicKey(recipient.public)))
    }

    /// Encrypts backups to this recipient from now on. Another recipient is replaced only if
    /// `replace` is set.
    pub async fn set_recovery_key(
        &self,
        context: &Context,
        recipient: &Recipient,
        replace: bool,
    ) -> Result<(), RequestError> {
        let (node, key) = (self.node(), recipient.authentication.expose());
        let authentication = node.cluster_key.encrypt(node.clock.random(), AUTHENTICATION, key)?;
        let recipient = BackupRecipient { public: recipient.public.0, authentication };
        let set = SetRecoveryKey { recipient, replace };
        match self.cluster(&context.for_step(), &set).await {
            Err(RequestError::Rejected(Rejection::AlreadyExists, _)) => {
                Err(Rejection::RecoveryKeyConflict.into())
            }
            outcome => outcome,
        }
    }

    /// Starts a backup of every write that was acknowledged before. Returns it with the key that it
    /// is encrypted to.
    ///
    /// Decision: the node that receives the request takes the backup, from its own replicas, even
    /// of shards that other nodes lead. It fetches a shard from another node only if it has no
    /// replica of it.
    ///
    /// Decision: the first shard, which has the directory of tenants, is read first. Every tenant
    /// in that directory is then present in its own shard. A tenant that is created meanwhile may
    /// be in its shard alone; a restore removes it.
    pub async fn back_up(&self) -> Result<(Archive, RecoveryPublicKey), RequestError> {
        let node = self.node();
        let mut parts = Vec::new();
        for shard in node.shards.iter() {
            parts.push(node.part_of(shard).await?);
        }
        let records = node.shards.of(TenantNumber::CLUSTER).follow()?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        let recipient = view.get::<BackupRecipient>(())?.ok_or(Rejection::RecoveryKeyConflict)?;
        let to = self.decrypt_recipient(&recipient)?;
        let public = to.public;
        let cluster = view.get::<Cluster>(())?;
        let cluster =
            cluster.ok_or_else(|| RequestError::unavailable("there is no cluster yet"))?;
        let order = BackupOptions {
            cluster: cluster.id,
            key: node.cluster_key.clone(),
            data_version: agreed(&records)?.into(),
            program: env!("CARGO_PKG_VERSION").into(),
            begun: node.clock.now(),
            to,
            random: node.clock.random(),
        };
        Ok((Archive::from_parts(parts, order)?, public))
    }

    fn decrypt_recipient(&self, recipient: &BackupRecipient) -> Result<Recipient, RequestError> {
        let key = self.node().cluster_key.decrypt(AUTHENTICATION, &recipient.authentication)?;
        let key = Zeroizing::new(key);
        let wrong = |_| RequestError::unavailable("an authentication key of the wrong length");
        let authentication = key.as_slice().try_into().map(Key::new).map_err(wrong)?;
        Ok(Recipient { public: RecoveryPublicKey(recipient.public), authentication })
    }
}
