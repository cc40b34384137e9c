//! The builder of custom claims, for session tokens, the OpenID provider and the preview.

mod cache;
mod inputs;
mod rules;

use std::sync::Arc;

use janua_base::dependencies;
use janua_expressions::{EvaluationError, FieldSet, MAX_STEPS, Value, Variables};
use janua_state::identity::tenants::claims::{
    ClaimDefinition, ClaimOwner, ClaimTarget, RecordClaimFailures,
};
use serde_json::{Map, Value as Json};

pub(crate) use self::cache::ClaimCache;
use self::cache::CompiledClaim;
pub use self::inputs::ClaimInputs;
pub use self::rules::{MAX_CLAIMS, TokenKind, is_name, validate, validate_setting};
use crate::error::RequestError;
use crate::request::context::Context;
use crate::tenant::TenantRef;

/// Maximum length of all custom claims of a response, as the members of a JSON object.
pub const MAX_OUTPUT_BYTES: usize = 4096 - "{".len();

/// Maximum cost of all of them. They run on a thread that other tenants share.
const MAX_TOTAL_STEPS: u64 = 4 * MAX_STEPS;

/// Evaluated claims, each with its value or its error.
#[derive(Default)]
pub struct ClaimResults(Vec<(Arc<CompiledClaim>, Result<Json, ClaimError>)>);

/// The reason for which a claim has no value.
#[derive(Clone)]
struct ClaimError {
    message: String,
    /// True if the value is too large or takes too many steps, although the expression may be right.
    exceeds_limit: bool,
}

impl From<EvaluationError> for ClaimError {
    fn from(error: EvaluationError) -> Self {
        let exceeds_limit = matches!(error, EvaluationError::Size | EvaluationError::Steps);
        Self { message: error.to_string(), exceeds_limit }
    }
}

impl ClaimResults {
    /// Adds the claims of one target, or all of them.
    ///
    /// Invariant: a custom claim that fails or is null also removes the standard claim of the same name. For
    /// example, if an expression that filters `groups` fails, the token must not fall back to all groups.
    pub fn add_to(&self, claims: &mut Map<String, Json>, target: Option<ClaimTarget>) {
        for (claim, result) in &self.0 {
            let ClaimDefinition { name, targets, .. } = &claim.definition;
            if target.is_some_and(|target| !targets.contains(&target)) {
                continue;
            }
            // These two describe the value that is replaced.
            match name.as_str() {
                "groups" => drop(claims.remove("groups_overage")),
                "email" => drop(claims.remove("email_verified")),
                _ => {}
            }
            match result {
                Ok(Json::Null) | Err(_) => claims.remove(name),
                Ok(value) => claims.insert(name.clone(), value.clone()),
            };
        }
    }

    /// Returns the claims of a session token: all that have a value, and `claims_overage` if one exceeds a limit.
    ///
    /// Decision: such a token is marked, and not refused. Otherwise large metadata of a user, or of any of their
    /// organizations, would keep the user from the account in which they could repair it.
    pub(crate) fn values(&self) -> Map<String, Json> {
        let mut values = Map::new();
        self.add_to(&mut values, None);
        if self.exceeding_limit().next().is_some() {
            values.insert("claims_overage".into(), true.into());
        }
        values
    }

    /// The names of the claims that have no value because they exceed a limit.
    pub fn exceeding_limit(&self) -> impl Iterator<Item = &str> {
        let exceeding = self.0.iter().filter(|(_, it)| matches!(it, Err(it) if it.exceeds_limit));
        exceeding.map(|(claim, _)| claim.definition.name.as_str())
    }

    /// Returns one value for each definition, in their order. That of a failed claim is null.
    pub fn in_order(&self) -> Vec<Json> {
        self.0.iter().map(|(_, result)| result.clone().unwrap_or_default()).collect()
    }

    /// The names of the claims that have failed, with their messages.
    pub fn errors(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().filter_map(|(claim, result)| {
            Some((claim.definition.name.as_str(), result.as_ref().err()?.message.as_str()))
        })
    }
}

/// The custom claims of one tenant.
#[derive(Clone, Copy)]
pub struct CustomClaims<'a> {
    tenant: &'a TenantRef,
}

impl<'a> CustomClaims<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Evaluates saved claims, and records nothing. A later list replaces the names of an earlier one.
    pub async fn compute(
        self,
        lists: &[(ClaimOwner, &[ClaimDefinition])],
        inputs: &ClaimInputs<'_>,
    ) -> Result<ClaimResults, RequestError> {
        let node = self.tenant.node();
        let mut claims = Vec::new();
        for (owner, list) in lists.iter().filter(|(_, list)| !list.is_empty()) {
            claims
                .extend_from_slice(&node.compiled_claims.get((self.tenant.number(), *owner), list));
        }
        claims.retain(|claim| claim.definition.scope.iter().all(|it| inputs.scopes.contains(it)));
        self.evaluate(claims, inputs).await
    }

    /// Evaluates saved claims, and records their failures.
    pub async fn build(
        self,
        lists: &[(ClaimOwner, &[ClaimDefinition])],
        inputs: &ClaimInputs<'_>,
    ) -> Result<ClaimResults, RequestError> {
        let results = self.compute(lists, inputs).await?;
        self.record_failures(&results).await;
        Ok(results)
    }

    /// Records the failures of claims that a client receives.
    pub async fn record_failures(self, results: &ClaimResults) {
        let node = self.tenant.node();
        let mut failures = Vec::new();
        for (claim, result) in &results.0 {
            let Err(ClaimError { message, .. }) = result else { continue };
            dependencies::forbid_reuse();
            metrics::counter!("janua_claim_failures_total").increment(1);
            if claim.admit_report(node.clock.now()) {
                failures.push((claim.definition.failure_key(claim.owner), message.clone()));
            }
        }
        if !failures.is_empty() {
            // The token does not depend on this record.
            let _ = self.tenant.propose(&Context::system(), RecordClaimFailures(failures)).await;
        }
    }

    /// Validates and evaluates claims, whatever their scopes. It records nothing.
    pub async fn preview(
        self,
        mut list: Vec<ClaimDefinition>,
        kind: TokenKind,
        inputs: &ClaimInputs<'_>,
    ) -> Result<ClaimResults, RequestError> {
        validate(&mut list, kind)?;
        let claims =
            list.iter().map(|one| CompiledClaim::new(ClaimOwner::default(), one)).collect();
        self.evaluate(claims, inputs).await
    }

    async fn evaluate(
        self,
        claims: Vec<Arc<CompiledClaim>>,
        inputs: &ClaimInputs<'_>,
    ) -> Result<ClaimResults, RequestError> {
        let records = self.tenant.read().await?;
        let expressions = claims.iter().flat_map(|claim| &claim.expression);
        let fields = expressions.fold(FieldSet::default(), |all, one| all | one.fields());
        let mut results: Vec<_> = claims.into_iter().map(|claim| (claim, Ok(Json::Null))).collect();
        if let Some(variables) = inputs.read(&self.tenant.view(&records), fields)? {
            let bytes = inputs.room.unwrap_or(MAX_OUTPUT_BYTES);
            let mut budget = ClaimBudget { bytes, steps: MAX_TOTAL_STEPS };
            // Invariant: claims with user input are evaluated last, because all claims share one size budget.
            // Otherwise a user with large metadata could push the other claims out of the token.
            for has_user_input in [false, true] {
                for (claim, result) in &mut results {
                    if claim.definition.has_user_input == has_user_input {
                        *result = budget.evaluate(claim, &variables);
                    }
                }
            }
        }
        Ok(ClaimResults(results))
    }
}

/// The remaining output and work of one response.
struct ClaimBudget {
    bytes: usize,
    steps: u64,
}

impl ClaimBudget {
    fn evaluate(
        &mut self,
        claim: &CompiledClaim,
        variables: &Variables,
    ) -> Result<Json, ClaimError> {
        let expression = claim.expression.as_ref();
        let expression = expression
            .map_err(|error| ClaimError { message: error.to_string(), exceeds_limit: false })?;
        let value = expression.evaluate(variables, &mut self.steps)?;
        let json = self.convert(&claim.definition.name, &value)?;
        Ok(if claim.definition.omits_empty { without_empty(json) } else { json })
    }

    fn convert(&mut self, name: &str, value: &Value) -> Result<Json, EvaluationError> {
        if matches!(value, Value::Null) {
            return Ok(Json::Null);
        }
        let mut rest = self.bytes.saturating_sub(name.len() + r#""":,"#.len());
        let json = value.to_json(&mut rest)?;
        self.bytes = rest;
        Ok(json)
    }
}

/// Removes null, empty lists and empty objects at any depth. Returns null if nothing remains.
fn without_empty(value: Json) -> Json {
    let kept = |value| Some(without_empty(value)).filter(|value| !value.is_null());
    match value {
        Json::Array(items) => {
            let items: Vec<_> = items.into_iter().filter_map(kept).collect();
            if items.is_empty() { Json::Null } else { items.into() }
        }
        Json::Object(fields) => {
            let fields = fields.into_iter().filter_map(|(name, value)| Some((name, kept(value)?)));
            let fields: Map<_, _> = fields.collect();
            if fields.is_empty() { Json::Null } else { fields.into() }
        }
        other => other,
    }
}
