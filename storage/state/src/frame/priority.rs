//! Priorities with which commands are admitted to the log. They have no effect on `apply`.

use serde::{Deserialize, Serialize};

use crate::frame::authorization::{Authorization, Principal};
use crate::frame::capability::CommandType;
use crate::frame::command::Charge;

/// Priority of a command, the highest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Priority {
    /// Logins, refreshes and other requests of people about their own accounts.
    Interactive,
    /// Logouts and other removals of access. They have their own queue, which no flood of logins can fill.
    Revocation,
    /// Changes that need a permission, and short background jobs.
    Management,
    /// Imports, provisioning, and the steps of long jobs.
    Bulk,
}

impl Priority {
    /// All priorities, in the order of their numbers.
    pub const ALL: [Self; 4] = [Self::Interactive, Self::Revocation, Self::Management, Self::Bulk];

    /// The priority that a command declares, or else the one that follows from its charge and its authorization.
    pub fn of(command: &CommandType, authorization: &Authorization) -> Self {
        if let Some(declared) = command.priority {
            return declared;
        }
        match (authorization.principal, &authorization.permission) {
            _ if command.charge == Charge::Exempt => Self::Revocation,
            (Principal::Anonymous | Principal::User { .. }, None) => Self::Interactive,
            _ => Self::Management,
        }
    }

    /// Label in metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Interactive => "interactive",
            Self::Revocation => "revocation",
            Self::Management => "management",
            Self::Bulk => "bulk",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frame::capability::registry;

    #[test]
    fn a_priority_is_declared_or_derived() {
        for (name, principal, expected) in [
            ("passwords.log_in", Principal::Anonymous, Priority::Interactive),
            ("passwords.record_failed_login", Principal::Anonymous, Priority::Interactive),
            ("sessions.refresh", Principal::Anonymous, Priority::Interactive),
            ("sessions.log_out", Principal::Anonymous, Priority::Revocation),
            ("users.end_sessions", Principal::Operator, Priority::Revocation),
            ("api_keys.revoke", Principal::Operator, Priority::Revocation),
            ("users.create", Principal::Operator, Priority::Management),
            ("outbox.remove", Principal::System, Priority::Management),
            ("users.import", Principal::Operator, Priority::Bulk),
            ("expiry.remove_expired", Principal::System, Priority::Bulk),
        ] {
            let command = registry().command(name).expect("a command");
            assert_eq!(Priority::of(command, &principal.into()), expected, "{name}");
        }
    }
}
