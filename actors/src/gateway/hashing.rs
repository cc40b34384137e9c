//! Password hashing for requests that another node received. The receiving node hashes, with the
//! same short queue as for its own requests.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use janua_base::codec;
use janua_base::password::Password;
use janua_base::payer::Payer;
use janua_services::hashing::{PasswordCheck, Plaintext};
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

#[derive(Serialize, Deserialize)]
enum HashingReply {
    Hashed(String),
    Compared(PasswordCheck),
    Busy { retry_after_ms: u64 },
    Failed(String),
}

impl LocalNode {
    /// Returns the PHC string of a new password. If another node received the request, that node may hash.
    pub fn hash_password(
        &self,
        payer: Payer,
        password: Plaintext,
    ) -> BoxFuture<'_, Result<String, RequestError>> {
        Box::pin(async move {
            if let Some(origin) = ReceivingNode::for_job(|| self.hashing.backlog())
                && let Some(phc) = origin.hash(payer, &password).await?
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
                && let Some(check) = origin.verify(payer, &password, stored.clone()).await?
            {
                return Ok(check);
            }
            Ok(self.hashing.verify(payer, password, stored).await?)
        })
    }
}

impl ReceivingNode {
    /// Returns the PHC string of a new password; `None` if the node cannot be reached.
    async fn hash(
        &self,
        payer: Payer,
        password: &Plaintext,
    ) -> Result<Option<String>, RequestError> {
        match self.delegate(payer, password, HashingTask::Hash).await? {
            Some(HashingReply::Hashed(phc)) => Ok(Some(phc)),
            Some(reply) => Err(reply.error()),
            None => Ok(None),
        }
    }

    /// Verifies `password` against the stored one; `None` if the node cannot be reached.
    async fn verify(
        &self,
        payer: Payer,
        password: &Plaintext,
        stored: Option<Password>,
    ) -> Result<Option<PasswordCheck>, RequestError> {
        match self.delegate(payer, password, HashingTask::Comparison(stored)).await? {
            Some(HashingReply::Compared(check)) => Ok(Some(check)),
            Some(reply) => Err(reply.error()),
            None => Ok(None),
        }
    }

    async fn delegate(
        &self,
        payer: Payer,
        password: &Plaintext,
        wanted: HashingTask,
    ) -> Result<Option<HashingReply>, RequestError> {
        let job = codec::encode(&Job { payer, password: password.expose_sent().into(), wanted })?;
        let (gateway, within) = (&self.gateway, self.left());
        match gateway.call(self.peer, Kind::Hash, job.into(), Bytes::new(), within).await {
            Ok(reply) => Ok(Some(codec::decode(&reply.bytes)?)),
            Err(CallError::Busy) => {
                Err(RequestError::Overloaded { retry_after: Duration::from_secs(1) })
            }
            Err(CallError::Unreachable | CallError::Unknown) => Ok(None),
        }
    }
}

impl HashingReply {
    fn of(error: RequestError) -> Self {
        match error {
            RequestError::Overloaded { retry_after } => {
                let retry_after_ms = u64::try_from(retry_after.as_millis()).unwrap_or(u64::MAX);
                Self::Busy { retry_after_ms }
            }
            error => Self::Failed(error.to_string()),
        }
    }

    fn error(self) -> RequestError {
        match self {
            Self::Busy { retry_after_ms } => {
                RequestError::Overloaded { retry_after: Duration::from_millis(retry_after_ms) }
            }
            Self::Failed(reason) => RequestError::unavailable(reason),
            Self::Hashed(_) | Self::Compared(_) => {
                RequestError::unavailable("the result belongs to another kind of hashing job")
            }
        }
    }
}

/// Runs a hashing job for another node.
pub(super) async fn work(node: &Arc<LocalNode>, job: &[u8]) -> Option<Vec<u8>> {
    let mut job: Job = codec::decode(job).ok()?;
    let password = Plaintext::new(&job.password)?;
    let done = match std::mem::replace(&mut job.wanted, HashingTask::Hash) {
        HashingTask::Hash => node.hashing.hash(job.payer, password).await.map(HashingReply::Hashed),
        HashingTask::Comparison(stored) => {
            node.hashing.verify(job.payer, password, stored).await.map(HashingReply::Compared)
        }
    };
    codec::encode(&done.unwrap_or_else(|error| HashingReply::of(error.into()))).ok()
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats =
            [("job", Format::of_value::<Job>()), ("reply", Format::of_value::<HashingReply>())];
        golden::check("golden/hashing.txt", &formats);
    }
}
