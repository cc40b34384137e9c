//! The state and the timers that SAML adds to the runtime of a node.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use janua_actors::error::RequestError;
use janua_actors::extension::{Extension, ExtensionFactory};
use janua_actors::runtime::LocalNode;
use janua_actors::tenant::Scans;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;

use super::metadata::ScheduledRefresh;

/// State of SAML on one node.
pub struct SamlRuntime {
    /// The pool for XML and keys.
    pub pool: Scans,
}

/// Returns the part of this crate for the options of the runtime.
pub fn extension() -> ExtensionFactory {
    Box::new(|_| Ok(Arc::new(SamlRuntime { pool: Scans::new("saml") })))
}

impl Extension for SamlRuntime {
    fn name(&self) -> &'static str {
        "saml"
    }

    fn timer_job(
        &self,
        node: &Arc<LocalNode>,
        records: &dyn Records,
        key: &[u8],
        now: Timestamp,
    ) -> Result<Option<BoxFuture<'static, ()>>, RequestError> {
        let refresh = ScheduledRefresh::of(records, key, now)?;
        Ok(refresh.map(|refresh| refresh.run(node.clone()).boxed()))
    }
}
