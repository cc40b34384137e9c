//! Reasons why storage does not serve, for the operator.

/// Health of the storage: one line for each problem, none if it serves.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Health {
    /// Problems, for `/health/ready`.
    pub reasons: Vec<String>,
}

impl Health {
    /// Checks whether everything serves.
    pub fn is_ready(&self) -> bool {
        self.reasons.is_empty()
    }
}
