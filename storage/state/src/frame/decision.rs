//! Decisions about registrations and logins that are made outside `apply`, and enter the log as data.

use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use crate::frame::event::Origin;

/// An action that may need a decision. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Occasion {
    Registration,
    Login,
}

/// The source of a decision. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decider {
    /// A handler of the application that embeds the node.
    Embedded,
    /// The tenant's hook. Each change gives it another revision.
    Tenant { revision: u64 },
}

/// The action that a decision concerns. A decision is valid only for an equal question.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    pub occasion: Occasion,
    pub decider: Decider,
    pub user: UserId,
    pub email: Option<String>,
    /// True if the person has proven the address.
    pub email_verified: bool,
    pub username: Option<String>,
    pub first_name: Option<String>,
    pub last_name: Option<String>,
    /// A name of `login.methods`, `invitation` or `connection`.
    pub method: String,
    /// The origin of a new session. It may differ from that of the request.
    pub origin: Option<Origin>,
    /// The groups of the tenant with which a session would start. A login stores its changes of them only afterwards.
    pub group_ids: Vec<String>,
}

impl std::fmt::Debug for Question {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Question").field("occasion", &self.occasion).finish_non_exhaustive()
    }
}

/// The answer to a question. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    Allow {
        /// A merge patch of `appMetadata`: a JSON object, as text.
        patch: Option<String>,
        /// True if the action continues without a patch whose result is too large.
        allows_failure: bool,
    },
    /// Rejects the action, with a message for the user that may be empty.
    Deny(String),
    /// The hook has failed, and the action must not continue without it.
    Failure,
}

/// The decisions of a proposal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decisions {
    /// The occasions for which the proposer has an embedded handler. `apply` reads no configuration.
    pub embedded: Vec<Occasion>,
    pub obtained: Vec<(Question, Decision)>,
}
