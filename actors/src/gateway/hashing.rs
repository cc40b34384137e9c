//! Password hashing for requests that another node received. The receiving node hashes, with the
//! same short queue as for its own requests.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use janua_base::codec;
use janua_base::password::Password;
use janua_base::payer::Payer;
use janua_services::hashing::{HashingError, PasswordCheck, Plaintext};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use zeroize::Zeroize;

use super::frame::Kind;
use super::{CallError, ReceivingNode};
use crate::error::RequestError;
use crate::runtime::LocalNode;

#[derive(Serialize, Deserialize)]
struct Job {
    payer: Payer,
    password: String,
    wanted: HashingTask,
}

impl Drop for Job {
    fn drop(&mut self) {
        self.password.zeroize();
    }
}

#[derive(Serialize, Deserialize)]
enum HashingTask {
    Hash,
    Comparison(Option<Password>),
}

/// Result of a job: the PHC string of a new password, or the result of a comparison.
type HashingReply<T> = Result<T, HashingError>;

impl LocalNode {
    /// Returns the PHC string of a new password. If another node received the request, that node may hash.
    pub fn hash_password(
        &self,
        payer: Payer,
        password: Plaintext,
    ) -> BoxFuture<'_, Result<String, RequestError>> {
        Box::pin(async move {
            if let Some(origin) = ReceivingNode::for_job(|| self.hashing.backlog())
                && let Some(phc) = origin.delegate(payer, &password, HashingTask::Hash).await?
            {
                return Ok(phc);
            }
            Ok(self.hashing.hash(payer, password).await?)
        })
    }

    /// Verifies `password` against the stored one. If another node received the request, that node may verify.
    pub fn verify_password(
        &self,
        payer: Payer,
        password: Plaintext,
        stored: Option<Password>,
    ) -> BoxFuture<'_, Result<PasswordCheck, RequestError>> {
        // No text matches the password of a directory.
        let stored = stored.filter(|stored| !stored.phc.is_empty());
        Box::pin(async move {
            if let Some(origin) = ReceivingNode::for_job(|| self.hashing.backlog())
                && let Some(check) = origin
                    .delegate(payer, &password, HashingTask::Comparison(stored.clone()))
                    .await?
            {
                return Ok(check);
            }
            Ok(self.hashing.verify(payer, password, stored).await?)
        })
    }
}

impl ReceivingNode {
    /// Runs a job at this node; `None` if it cannot be reached.
    async fn delegate<T: DeserializeOwned>(
        &self,
        payer: Payer,
        password: &Plaintext,
        wanted: HashingTask,
    ) -> Result<Option<T>, RequestError> {
        let job = codec::encode(&Job { payer, password: password.expose_sent().into(), wanted })?;
        let gateway = &self.gateway;
        let within = self.left();
        match gateway.call(self.peer, Kind::Hash, job.into(), Bytes::new(), within).await {
            Ok(reply) => Ok(Some(codec::decode::<HashingReply<T>>(&reply.bytes)??)),
            Err(CallError::Busy) => {
                Err(RequestError::Overloaded { retry_after: Duration::from_secs(1) })
            }
            Err(CallError::Unreachable | CallError::Unknown) => Ok(None),
        }
    }
}

/// Runs a hashing job for another node.
pub(super) async fn work(node: &Arc<LocalNode>, job: &[u8]) -> Option<Vec<u8>> {
    let mut job: Job = codec::decode(job).ok()?;
    let password = Plaintext::new(&job.password)?;
    match std::mem::replace(&mut job.wanted, HashingTask::Hash) {
        HashingTask::Hash => codec::encode(&node.hashing.hash(job.payer, password).await).ok(),
        HashingTask::Comparison(stored) => {
            codec::encode(&node.hashing.verify(job.payer, password, stored).await).ok()
        }
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("job", Format::of_value::<Job>()),
            ("hash", Format::of_value::<HashingReply<String>>()),
            ("comparison", Format::of_value::<HashingReply<PasswordCheck>>()),
        ];
        golden::check("golden/hashing.txt", &formats);
    }
}
