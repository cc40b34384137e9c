//! Definitions of custom claims, and their last failures. No command evaluates an expression.

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

pub use super::records::ClaimOwner;
use super::records::LastClaimFailure;
use crate::frame::command::{ApplyError, Class, Command};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;

/// The owner of the setting `tokens.claims`.
pub const SESSION_TOKENS: ClaimOwner = [0; 16];

/// A custom claim, in records and in the API.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ClaimDefinition {
    pub name: String,
    /// A CEL expression.
    pub value: String,
    #[serde(rename = "in", default = "ClaimTarget::all")]
    pub targets: Vec<ClaimTarget>,
    /// The scope without which the claim is absent.
    pub scope: Option<String>,
    /// True if the expression may read `user.metadata`.
    #[serde(rename = "userInput", default)]
    pub has_user_input: bool,
    /// True if empty lists and objects are left out, at any depth.
    #[serde(rename = "omitEmpty", default)]
    pub omits_empty: bool,
    /// Only responses have one; see [`View::add_claim_failures`].
    pub last_failure: Option<ClaimFailure>,
}

/// A place in which a claim appears. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ClaimTarget {
    /// The access token and its introspection.
    AccessToken,
    IdToken,
    Userinfo,
}

impl ClaimTarget {
    /// All targets.
    pub fn all() -> Vec<Self> {
        vec![Self::AccessToken, Self::IdToken, Self::Userinfo]
    }
}

/// An error that has omitted a claim.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimFailure {
    /// The time, as in RFC 3339.
    pub at: String,
    pub message: String,
}

impl ClaimDefinition {
    /// Creates a claim of access tokens, without options.
    pub fn new(name: &str, value: &str) -> Self {
        Self {
            name: name.into(),
            value: value.into(),
            targets: vec![ClaimTarget::AccessToken],
            scope: None,
            has_user_input: false,
            omits_empty: false,
            last_failure: None,
        }
    }

    /// The key of the claim's last failure. A changed expression starts without one.
    pub fn failure_key(&self, owner: ClaimOwner) -> (ClaimOwner, SecretHash) {
        (owner, SecretHash::of(&format!("{} {}", self.name, self.value)))
    }
}

impl View<'_> {
    /// Completes definitions for a response.
    pub fn add_claim_failures(
        &self,
        owner: ClaimOwner,
        claims: &mut [ClaimDefinition],
    ) -> Result<(), StorageError> {
        for claim in claims {
            let last = self.get::<LastClaimFailure>(claim.failure_key(owner))?;
            claim.last_failure =
                last.map(|last| ClaimFailure { at: last.time.to_string(), message: last.message });
        }
        Ok(())
    }
}

/// Stores the messages of failures, each under its [key](ClaimDefinition::failure_key).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordClaimFailures(pub Vec<((ClaimOwner, SecretHash), String)>);

impl Command for RecordClaimFailures {
    const NAME: &'static str = "tenants.record_claim_failures";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        for (key, message) in self.0 {
            context
                .put::<LastClaimFailure>(key, &LastClaimFailure { time: context.now, message })?;
        }
        Ok(())
    }
}
