//! Results of an import into a cluster with data version 1, whose responses lack the status of an account.

use std::collections::HashSet;

use janua_importers::user::{Code, ExportedUser};

use super::summary::Outcome;
use crate::failure::Failure;
use crate::remote::OperatorClient;
use crate::reply::Resource;

pub const NOTE: &str = "the cluster has data version 1: an account that was used or changed in Janua is not updated, \
    and only a ban suspends it. Upgrade all nodes, remove cluster.max_data_version, and repeat the import";

const NOT_SUSPENDED: &str =
    "The account is not suspended, because it was released or has changed (data version 1)";

/// The ids of the users who were suspended before the import.
pub struct SuspendedUsers(HashSet<String>);

impl SuspendedUsers {
    pub async fn read(node: &OperatorClient) -> Result<Self, Failure> {
        let users =
            node.list::<Resource>("/users", &[("status", Some("suspended"))], None).await?.items;
        Ok(Self(users.into_iter().map(|user| user.id).collect()))
    }

    /// Gives the line the status of its account, and reports a suspension that is missing.
    pub fn complete(
        &self,
        user: &mut ExportedUser,
        id: Option<&str>,
        outcome: Outcome,
        allows_lost_factors: bool,
    ) {
        if outcome == Outcome::Unchanged || user.line.suspended.is_null() {
            user.line.suspended = id.is_some_and(|id| self.0.contains(id)).into();
        }
        let has_cause =
            user.line.suspend_once || (user.has_lost_all_factors() && !allows_lost_factors);
        if !has_cause || user.line.suspended == true {
            return;
        }
        match user.problems.iter_mut().find(|problem| problem.code == Code::SecondFactorLost) {
            Some(problem) => problem.message = format!("{NOT_SUSPENDED}. {}", problem.message),
            None => user.add_problem(Code::Kept, NOT_SUSPENDED),
        }
    }
}
