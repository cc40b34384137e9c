//! Replacement of the operator token of a running cluster, requested with a node's data directory. The
//! client has the cluster's secret, or no node would respond, and proves that it has the cluster's
//! key.

use janua_base::encryption::Key;
use janua_base::secret::{Secret, SecretHash};
use janua_base::timestamp::Timestamp;
use janua_base::version::NEWEST;
use janua_engine::link::wire::Hello;
use janua_engine::link::{Identity, IdentityError, Secrets};
use janua_state::cluster::ReplaceOperatorToken;
use serde::{Deserialize, Serialize};

use super::control::{ControlRequest, ControlResponse};
use super::{Inner, join};

/// Label that binds the proof to its purpose.
const PURPOSE: &[u8] = b"janua operator token reset 1";

/// Hash of the new token, with a proof of authorization.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Replacement {
    token: SecretHash,
    proof: [u8; 32],
}

impl Replacement {
    /// Creates a request for the cluster with this key.
    pub fn new(key: &Key, token: SecretHash) -> Self {
        Self { token, proof: proof(key, &token) }
    }

    fn is_proved(&self, key: &Key) -> bool {
        let expected = proof(key, &self.token);
        aws_lc_rs::constant_time::verify_slices_are_equal(&expected, &self.proof).is_ok()
    }
}

fn proof(key: &Key, token: &SecretHash) -> [u8; 32] {
    key.mac(&[PURPOSE, &token.0].concat())
}

/// Reasons why the token was probably not replaced.
#[derive(Debug, thiserror::Error)]
pub enum ReplacementError {
    /// The certificate for the connection could not be created.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// No node has replaced the token.
    #[error("no node of the cluster has reset the token: {0}")]
    Failed(String),
}

/// Sends the request to the nodes at these addresses, one after the other.
pub async fn replace(
    addresses: &[String],
    secrets: &Secrets,
    now: Timestamp,
    key: &Key,
    token: &Secret,
) -> Result<(), ReplacementError> {
    let identity = Identity::new(secrets, 0, now)?;
    let message = ControlRequest::ReplaceOperatorToken(Replacement::new(key, token.hash()));
    let mut problems = Vec::new();
    for address in addresses {
        let hello = Hello { data: NEWEST, ..Hello::default() };
        match join::send_to_member(&identity, address, hello, &message).await {
            Ok((_, ControlResponse::Done)) => return Ok(()),
            Ok((_, ControlResponse::Rejected(problem) | ControlResponse::Unavailable(problem))) => {
                problems.push(format!("{address}: {problem}"));
            }
            Ok(_) => problems.push(format!("{address}: unexpected type of response")),
            Err(error) => problems.push(format!("{address}: {error}")),
        }
    }
    Err(ReplacementError::Failed(problems.join("; ")))
}

impl Inner {
    /// Verifies the proof, and proposes the new token.
    pub(super) async fn replace_operator_token(&self, request: Replacement) -> ControlResponse {
        if !request.is_proved(&self.key) {
            return ControlResponse::Rejected("the caller does not have the cluster's key".into());
        }
        match self.propose(&ReplaceOperatorToken { token: request.token }).await {
            Ok(()) => {
                tracing::warn!("the operator token has been reset, from a node's data directory");
                ControlResponse::Done
            }
            Err(problem) => ControlResponse::Unavailable(problem.to_string()),
        }
    }
}
