//! Signatures for requests that another node received. That node signs, as it hashes passwords.

use std::sync::Arc;

use bytes::Bytes;
use janua_base::codec;

use super::ReceivingNode;
use super::frame::Kind;
use crate::error::RequestError;
use crate::runtime::LocalNode;
use crate::tokens::SignatureJob;

impl SignatureJob {
    /// Returns the signature of the node that received the request; `None` if this node has to sign.
    ///
    /// Decision: if the other node fails for any reason, this node signs instead of returning an error. The
    /// request may already have used up a single-use code, so the client could not retry it.
    pub(crate) async fn run_at_receiving_node(
        &self,
        node: &LocalNode,
    ) -> Result<Option<Vec<u8>>, RequestError> {
        let Some(origin) = ReceivingNode::for_job(|| node.signatures.backlog()) else {
            return Ok(None);
        };
        let job = codec::encode(self)?.into();
        let call = origin.gateway.call(origin.peer, Kind::Sign, job, Bytes::new(), origin.left());
        Ok(call.await.ok().map(|reply| reply.bytes.to_vec()))
    }
}

/// Signs for another node.
pub(super) async fn work(node: &Arc<LocalNode>, job: &[u8]) -> Option<Vec<u8>> {
    codec::decode::<SignatureJob>(job).ok()?.run(node).await.ok()
}
