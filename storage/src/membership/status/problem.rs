//! An item of the cluster's list of problems.

use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

/// A problem that the operator has to correct.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Problem {
    pub kind: ProblemKind,
    /// Identifies the subject among those of its kind, such as a host; may be empty.
    pub id: String,
    /// Cause and next step, for the operator.
    pub text: String,
    /// Time of a failed attempt, if one is recorded.
    pub at: Option<Timestamp>,
}

/// The subject of a problem. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProblemKind {
    /// A node has failed or is behind, or its replicas are damaged or differ.
    Node,
    /// A disk is low or full.
    Disk,
    /// A restored cluster waits for `janua cluster resume`.
    Paused,
    Backup,
    Mail,
    Certificate,
    /// The public URL leads to another server.
    PublicUrl,
    /// A tenant is beyond its storage quota.
    Quota,
    /// Any other problem, such as a wrong clock or a setting that differs between nodes.
    Cluster,
}

impl ProblemKind {
    /// All kinds.
    pub const ALL: [Self; 9] = [
        Self::Node,
        Self::Disk,
        Self::Paused,
        Self::Backup,
        Self::Mail,
        Self::Certificate,
        Self::PublicUrl,
        Self::Quota,
        Self::Cluster,
    ];

    /// Returns the name in the API and in the metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Node => "node",
            Self::Disk => "disk",
            Self::Paused => "paused",
            Self::Backup => "backup",
            Self::Mail => "mail",
            Self::Certificate => "certificate",
            Self::PublicUrl => "public_url",
            Self::Quota => "quota",
            Self::Cluster => "cluster",
        }
    }

    /// True if the data has lost protection, or mail is not sent.
    ///
    /// Decision: only these problems change the health. An upgrade waits for `healthy` after each node, so mixed
    /// versions or the certificate of one tenant would otherwise stop it.
    pub fn is_degrading(self) -> bool {
        matches!(self, Self::Node | Self::Disk | Self::Paused | Self::Backup | Self::Mail)
    }

    /// Creates a problem of this kind, without id and time.
    pub fn problem(self, text: impl Into<String>) -> Problem {
        Problem { kind: self, id: String::new(), text: text.into(), at: None }
    }

    /// Creates a problem of this kind for each text.
    pub fn problems(self, texts: impl IntoIterator<Item = impl Into<String>>) -> Vec<Problem> {
        texts.into_iter().map(|text| self.problem(text)).collect()
    }
}
