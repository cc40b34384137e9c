//! The costs of operations, for the estimate and the evaluation. A step takes about a nanosecond.

use crate::EvaluationError;

/// Maximum cost of one evaluation.
pub const MAX_STEPS: u64 = 500_000;

/// Cost of a node of the expression.
pub(crate) const NODE: u64 = 40;

/// Cost of a new text, list or map, without its content.
pub(crate) const ALLOCATION: u64 = 100;

/// Cost of copying an item of a list.
pub(crate) const ITEM: u64 = 30;

/// Cost of comparing two values, without their content.
pub(crate) const COMPARISON: u64 = 10;

/// Cost of formatting or parsing a number.
pub(crate) const CONVERSION: u64 = 1000;

/// Cost of comparing texts.
pub(crate) const fn compare(bytes: u64) -> u64 {
    bytes / 16
}

/// Cost of a new text. A large one also needs new pages of memory.
pub(crate) const fn copy(bytes: u64) -> u64 {
    ALLOCATION + bytes / 2 + bytes.saturating_sub(64 * 1024)
}

/// Cost of reading a text character by character.
pub(crate) const fn scan(bytes: u64) -> u64 {
    bytes * 2
}

/// Cost of searching a text for a pattern.
pub(crate) const fn search(text: u64, pattern: u64) -> u64 {
    NODE + scan(text) + 4 * scan(pattern)
}

/// Cost of finding a key among the entries of a map.
pub(crate) const fn look_up(entries: u64, key: u64) -> u64 {
    ((entries + 1).ilog2() as u64 + 2) * (COMPARISON + compare(key))
}

/// The remaining steps of an evaluation.
pub(crate) struct Meter(pub u64);

impl Meter {
    /// Counts steps before their work starts.
    pub fn charge(&mut self, steps: u64) -> Result<(), EvaluationError> {
        let Some(rest) = self.0.checked_sub(steps) else { return Err(EvaluationError::Steps) };
        self.0 = rest;
        Ok(())
    }
}
