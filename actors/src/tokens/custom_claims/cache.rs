//! Compiled claims. Each use compares them with the current definitions, so no change has to invalidate them.

use std::sync::Arc;
use std::time::Duration;

use janua_base::caches;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_expressions::{CompileError, Expression};
use janua_state::identity::tenants::claims::{ClaimDefinition, ClaimOwner};
use parking_lot::Mutex;
use quick_cache::Weighter;
use quick_cache::sync::Cache;

/// Maximum length of all cached definitions, in bytes.
const MAX_SOURCE_BYTES: u64 = 1 << 20;

/// Minimum time between two recorded failures of a claim.
const FAILURE_INTERVAL: Duration = Duration::from_secs(60);

pub(super) struct CompiledClaim {
    pub owner: ClaimOwner,
    pub definition: ClaimDefinition,
    /// Another release may have accepted the expression.
    pub expression: Result<Expression, CompileError>,
    next_report: Mutex<Timestamp>,
}

impl CompiledClaim {
    pub fn new(owner: ClaimOwner, definition: &ClaimDefinition) -> Arc<Self> {
        let expression = Expression::compile(&definition.value, definition.has_user_input);
        let definition = definition.clone();
        Arc::new(Self { owner, definition, expression, next_report: Mutex::default() })
    }

    /// Returns true if a failure may be recorded now.
    pub fn admit_report(&self, now: Timestamp) -> bool {
        let mut next = self.next_report.lock();
        let is_due = *next <= now;
        if is_due {
            *next = now.after(FAILURE_INTERVAL);
        }
        is_due
    }
}

type Key = (TenantNumber, ClaimOwner);
type CompiledClaims = Arc<[Arc<CompiledClaim>]>;

#[derive(Clone)]
struct SourceBytes;

impl Weighter<Key, CompiledClaims> for SourceBytes {
    fn weight(&self, _: &Key, claims: &CompiledClaims) -> u64 {
        claims.iter().map(|claim| 32 + claim.definition.value.len() as u64).sum()
    }
}

/// The compiled claims of a node, by their owner.
pub(crate) struct ClaimCache(Arc<Cache<Key, CompiledClaims, SourceBytes>>);

impl Default for ClaimCache {
    fn default() -> Self {
        // Few expected items result in few parts, each large enough for the longest list.
        let cache = Cache::with_weighter(128, MAX_SOURCE_BYTES, SourceBytes);
        Self(caches::counted("custom_claims", cache, Cache::len))
    }
}

impl ClaimCache {
    pub(super) fn get(&self, key: Key, definitions: &[ClaimDefinition]) -> CompiledClaims {
        if let Some(cached) = self.0.get(&key)
            && cached.iter().map(|claim| &claim.definition).eq(definitions)
        {
            return cached;
        }
        let compiled: CompiledClaims =
            definitions.iter().map(|one| CompiledClaim::new(key.1, one)).collect();
        self.0.insert(key, compiled.clone());
        compiled
    }
}
