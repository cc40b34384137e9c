//! Signatures and key pairs for extensions. RSA occupies a core, so it has a pool of its own.

use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::Duration;

use janua_base::caches;
use janua_base::encryption::Encrypted;
use janua_base::payer::Payer;
use janua_services::fair::{Pool, Threads};
use janua_state::identity::tenants::{Algorithm, SigningKey, Tenant};
use quick_cache::sync::Cache;
use serde::{Deserialize, Serialize};

use super::keys::{Signer, generate};
use crate::error::RequestError;
use crate::runtime::LocalNode;
use crate::tenant::TenantRef;

/// Number of slots for each core. One tenant can hold half of all slots, which keeps every core busy.
const SLOTS_PER_CORE: usize = 4;

/// Maximum number of waiting jobs of one tenant.
const MAX_WAITING: usize = 2048;

/// Maximum time that a job waits for a slot.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// Approximate duration of an RSA signature.
const SIGNATURE_TIME: Duration = Duration::from_millis(1);

/// Maximum number of parsed private keys in memory.
const MAX_SIGNERS: usize = 1024;

/// The threads of a node that sign.
pub(crate) struct SignaturePool {
    pool: Arc<Pool>,
    threads: Arc<Threads>,
    /// Parsed keys by `kid` and algorithm.
    signers: Arc<Cache<(String, Algorithm), Arc<Signer>>>,
}

/// A message to sign. Every node can decrypt the keys, also without a replica of the tenant.
#[derive(Serialize, Deserialize)]
pub(crate) struct SignatureJob {
    payer: Payer,
    tenant_key: Encrypted,
    key: SigningKey,
    message: String,
}

impl Default for SignaturePool {
    fn default() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        Self {
            pool: Pool::new("signatures", SLOTS_PER_CORE * cores, MAX_WAITING, MAX_WAIT),
            threads: Threads::preferred("signatures"),
            signers: caches::counted("signers", Cache::new(MAX_SIGNERS), Cache::len),
        }
    }
}

impl SignaturePool {
    /// Estimates the time until all waiting jobs have started.
    pub fn backlog(&self) -> Duration {
        SIGNATURE_TIME.mul_f64(self.pool.count_waiting() as f64)
    }

    pub async fn run<T: Send + 'static>(
        &self,
        payer: Payer,
        work: impl FnOnce() -> Result<T, RequestError> + Send + 'static,
    ) -> Result<T, RequestError> {
        self.threads.run(self.pool.acquire(payer).await?, |()| work()).await?
    }
}

impl SignatureJob {
    /// Signs on this node.
    pub async fn run(self, node: &Arc<LocalNode>) -> Result<Vec<u8>, RequestError> {
        let Self { payer, tenant_key, key, message } = self;
        let shared = node.clone();
        let sign = move || sign_here(&shared, &tenant_key, &key, &message);
        node.signatures.run(payer, sign).await
    }
}

/// Signs on the calling thread.
fn sign_here(
    node: &LocalNode,
    tenant_key: &Encrypted,
    key: &SigningKey,
    message: &str,
) -> Result<Vec<u8>, RequestError> {
    let id = (key.kid.clone(), key.algorithm);
    let signer = node.signatures.signers.get_or_insert_with(&id, || {
        let tenant_key = Tenant::decrypt_key(&node.cluster_key, tenant_key)?;
        Ok::<_, RequestError>(Arc::new(Signer::decrypt(key, &tenant_key)?))
    })?;
    signer.sign(message.as_bytes(), false)
}

impl TenantRef {
    /// Generates a key of the tenant. The caller stores it.
    pub async fn generate_key(
        &self,
        algorithm: Algorithm,
        number: u32,
    ) -> Result<SigningKey, RequestError> {
        let tenant = self.number();
        let key = self.encryption_key().await?;
        let clock = self.node().clock.clone();
        let work = move || generate(algorithm, tenant, number, &key, &*clock);
        self.node().signatures.run(self.payer(None), work).await
    }

    /// Signs with a key of `generate_key`. If another node received the request, that node may sign.
    ///
    /// Decision: ES256 is signed on this thread, because the signature costs less than passing the job to
    /// another thread or node.
    pub async fn sign(&self, key: &SigningKey, message: &str) -> Result<Vec<u8>, RequestError> {
        let cached = self.cached().await?;
        if key.algorithm == Algorithm::ES256 {
            return sign_here(self.node(), &cached.tenant.key, key, message);
        }
        let job = SignatureJob {
            payer: self.payer(None),
            tenant_key: cached.tenant.key.clone(),
            key: key.clone(),
            message: message.into(),
        };
        match job.run_at_receiving_node(self.node()).await? {
            Some(signature) => Ok(signature),
            None => job.run(self.node()).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [("job", Format::of_value::<SignatureJob>())];
        golden::check("golden/signatures.txt", &formats);
    }
}
