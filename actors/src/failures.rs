//! Reports about the external systems that a tenant depends on.
//!
//! Invariant: a dependency that keeps working causes no write, and one that keeps failing causes one per
//! minute. Otherwise each failed call during an outage would add an entry to the Raft log.

use std::time::Duration;

use futures::future::BoxFuture;
use janua_state::identity::failures::{Dependency, RecordResult};

use crate::error::RequestError;
use crate::request::context::Context;
use crate::tenant::TenantRef;

/// Time after which a lasting failure is recorded again.
const RESOLUTION: Duration = Duration::from_secs(60);

/// Time after which the caller continues without the record, such as without a quorum.
const MAX_RECORDING_TIME: Duration = Duration::from_secs(1);

/// Maximum length of a cause, in characters.
const MAX_CAUSE_LENGTH: usize = 300;

impl TenantRef {
    /// Records the result of a use of a dependency: the cause of its failure, or `None`. This is best effort.
    pub fn report_result(
        &self,
        dependency: Dependency,
        id: &str,
        cause: Option<&str>,
    ) -> BoxFuture<'_, ()> {
        let result = RecordResult { dependency, id: id.into(), cause: cause.map(redact) };
        Box::pin(async move {
            let within = self.node().extend_limit(MAX_RECORDING_TIME);
            if let Ok(Err(error)) = tokio::time::timeout(within, record(self, result)).await {
                tracing::debug!(%error, "the result of a dependency was not recorded");
            }
        })
    }
}

async fn record(tenant: &TenantRef, result: RecordResult) -> Result<(), RequestError> {
    let node = tenant.node();
    if is_change(tenant, &result)? {
        node.propose_to(tenant.number(), &Context::system(), &result).await?;
    }
    Ok(())
}

fn is_change(tenant: &TenantRef, result: &RecordResult) -> Result<bool, RequestError> {
    let records = tenant.shard().follow()?;
    let now = tenant.node().clock.now();
    let known = tenant.view(&records).failure_of(result.dependency, &result.id)?;
    let failed_at = known.and_then(|known| known.at);
    Ok(match result.cause {
        Some(_) => failed_at.is_none_or(|at| now.distance(at) >= RESOLUTION),
        None => failed_at.is_some(),
    })
}

/// Shortens a cause, and omits its email addresses, because it outlasts the erasure of a user.
fn redact(cause: &str) -> String {
    let words = cause.split_whitespace().map(|word| if word.contains('@') { "…" } else { word });
    words.collect::<Vec<_>>().join(" ").chars().take(MAX_CAUSE_LENGTH).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cause_is_short_and_names_no_email_address() {
        assert_eq!(redact("451 <ada@example.com>:\r\n try later"), "451 … try later");
        assert_eq!(redact(&"é".repeat(1000)).chars().count(), MAX_CAUSE_LENGTH);
    }
}
