//! Rules for the signed tokens of clients, and the single use of their ids.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_openid_state::{Spend, SpentId};
use janua_services::jwt::Jwt;
use janua_state::frame::command::Command;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::Provider;

/// Signature algorithms of client assertions and DPoP proofs.
pub const CLIENT_ALGORITHMS: [&str; 4] = ["RS256", "PS256", "ES256", "EdDSA"];

/// Maximum length of a token that is read, in bytes.
const MAX_BYTES: usize = 128 * 1024;

/// The header of a token.
#[derive(Deserialize)]
pub(crate) struct Header {
    pub alg: String,
    pub typ: Option<String>,
    pub kid: Option<String>,
    pub jwk: Option<Value>,
    crit: Option<Value>,
}

impl Header {
    /// Reads the header. No critical extension is supported.
    pub fn of(token: &str) -> Option<Self> {
        bounded(token)?.header::<Self>().filter(|header| header.crit.is_none())
    }

    /// True if a client may sign with the algorithm. `Ed25519` is the newer name of `EdDSA` (RFC 9864).
    pub fn has_client_algorithm(&self) -> bool {
        CLIENT_ALGORITHMS.contains(&self.alg.as_str()) || self.alg == "Ed25519"
    }
}

/// Reads the claims of a token. It does not verify the signature.
pub(crate) fn claims<T: DeserializeOwned>(token: &str) -> Option<T> {
    bounded(token)?.claims()
}

fn bounded(token: &str) -> Option<Jwt<'_>> {
    (token.len() <= MAX_BYTES).then(|| Jwt::new(token))
}

/// Converts a NumericDate, which may have a fraction.
pub(crate) fn time(seconds: f64) -> Timestamp {
    Timestamp::from_unix_ms((seconds * 1000.0) as u64)
}

/// The SHA-256 of a text in base64url, or of its first bytes.
pub(crate) fn digest(text: &str, bytes: usize) -> String {
    URL_SAFE_NO_PAD.encode(&SecretHash::of(text).0[..bytes])
}

/// The key of a `jti`. `kind` and `sender` contain no line break.
pub(crate) fn id_digest(kind: &str, sender: &str, jti: &str) -> SecretHash {
    SecretHash::of(&format!("{kind}\n{sender}\n{jti}"))
}

impl Provider {
    /// Spends the id of a token. Returns false if another request has done so, at any node.
    pub(crate) async fn spend<C: Command<Reply = bool>>(
        &self,
        context: &Context,
        digest: SecretHash,
        expires: Timestamp,
        command: fn(Spend) -> C,
    ) -> Result<bool, RequestError> {
        let operation = context.operation.map(|it| [it.node, it.incarnation, it.number]);
        let spend = command(Spend { digest, spent: SpentId { expires, operation } });
        let prepare = async { Ok(PreparedCommand::new(&spend)?.without_budget()) };
        Ok(self.tenant.propose_with(&context.for_step(), prepare).await?.reply)
    }

    /// Records the end of an access token.
    pub(crate) async fn revoke_id(
        &self,
        context: &Context,
        digest: SecretHash,
        expires: Timestamp,
    ) -> Result<(), RequestError> {
        let spend = Spend { digest, spent: SpentId { expires, operation: None } };
        self.tenant.propose(&context.for_step(), spend).await.map(drop)
    }
}

/// A text among the claims of an unverified token.
pub fn claimed_text(token: &str, name: &str) -> Option<String> {
    claims::<Value>(token)?[name].as_str().map(String::from)
}
