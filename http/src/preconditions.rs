//! `If-Match` for resources whose change replaces values that the client has read (RFC 9110 §13.1.1).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::IF_MATCH;
use janua_actors::tenant::{LimitKey, Permit, TenantRef};
use janua_services::entity_tag::is_same_version;
use serde::Serialize;
use serde_json::json;
use sha2::{Digest, Sha256};

use crate::call::Call;
use crate::error::{Code, Error};

/// Returns the entity tag of the values that a client can change in a resource.
pub fn entity_tag(values: &impl Serialize) -> String {
    let digest = Sha256::digest(json!(values).to_string());
    format!("\"{}\"", URL_SAFE_NO_PAD.encode(&digest[..12]))
}

impl Call {
    /// Rejects a request whose `If-Match` lacks the entity tag that `current` reads. `resource` is a name that is unique
    /// in the tenant.
    ///
    /// Invariant: the handler keeps the permit until its change is applied. Otherwise two clients that have read the same
    /// version could both pass, and the second would undo the change of the first.
    pub async fn require_version(
        &self,
        tenant: &TenantRef,
        resource: String,
        current: impl Future<Output = Result<String, Error>>,
    ) -> Result<Option<Permit>, Error> {
        let Some(expected) = self.entity_tags(&IF_MATCH) else { return Ok(None) };
        let permit = tenant.enter(LimitKey::Resource(resource), 1).await?;
        let current = current.await?;
        let is_current = expected.iter().any(|tag| tag == "*" || is_same_version(tag, &current));
        // An earlier attempt of this request may itself have changed the version.
        if is_current || tenant.is_repeated(&self.context()).await? {
            Ok(Some(permit))
        } else {
            Err(Code::PreconditionFailed.into())
        }
    }
}
