//! Expressions of custom claims: CEL over JSON values, with a bounded cost. The crate has no state and no I/O.
//!
//! Invariant: no evaluation exceeds [`MAX_STEPS`], so one tenant's expression cannot occupy the processor
//! that all tenants share. The estimate rejects an expensive expression when it is saved. Each evaluation
//! also counts its steps, because the data can be larger than the estimate assumes.
//!
//! Decision: Janua has its own evaluator, because the crate `cel` is too slow for issuing tokens. Its parser
//! takes up to 60 ms for 2 KiB. Its interpreter cannot be stopped, and takes 5 ms for one loop over the
//! largest metadata. The fuzzer uses that crate to check our results.

mod estimate;
mod evaluate;
mod functions;
mod lexer;
mod parser;
mod shape;
mod steps;
mod value;
mod variables;

use std::sync::Arc;

// Only the example `fuzz` uses this crate, but a development dependency cannot be optional.
#[cfg(feature = "fuzz")]
use cel as _;
pub use steps::MAX_STEPS;
pub use value::Value;
pub use variables::{Field, FieldSet, Variables};

/// Maximum length of an expression, in bytes.
const MAX_SOURCE_BYTES: usize = 2048;

/// Maximum depth of an expression, and of its result.
const MAX_DEPTH: usize = 32;

/// The reason for which an expression cannot be saved.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CompileError {
    #[error("must have at most {MAX_SOURCE_BYTES} bytes")]
    Length,
    #[error("must have at most {MAX_DEPTH} levels")]
    Depth,
    #[error("has a syntax error at position {position}: expected {expected}")]
    Syntax { position: usize, expected: &'static str },
    #[error("names the unknown variable {0:.64}; a text needs quotes")]
    Variable(String),
    #[error("names the unknown field {0:.64}")]
    Field(String),
    #[error("calls {0:.64}, which is no function with these arguments")]
    Function(String),
    #[error("reads user.metadata, which users write themselves; this needs userInput")]
    UserInput,
    #[error("costs too much for the largest inputs; avoid nested loops and values that grow")]
    Cost,
}

/// The reason for which an expression has no result. It contains no data of a user.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EvaluationError {
    #[error("No such key: {0:.64}")]
    Key(Arc<str>),
    #[error("No such key or index")]
    Index,
    #[error("A map has the same key twice")]
    DuplicateKey,
    #[error("An operand is null or has the wrong type")]
    Type,
    #[error("A number is invalid, out of range or divided by zero")]
    Number,
    #[error("The evaluation needs too many steps")]
    Steps,
    #[error("The result is too large")]
    Size,
}

/// A checked expression.
#[derive(Debug)]
pub struct Expression {
    root: parser::Node,
    fields: FieldSet,
    steps: u64,
}

impl Expression {
    /// Parses an expression and bounds its cost. `user` has `metadata` only with `has_user_input`.
    pub fn compile(source: &str, has_user_input: bool) -> Result<Self, CompileError> {
        if source.len() > MAX_SOURCE_BYTES {
            return Err(CompileError::Length);
        }
        let root = parser::parse(source, has_user_input)?;
        let (steps, fields) = estimate::check(&root)?;
        Ok(Self { root, fields, steps })
    }

    /// The fields that an evaluation may read.
    pub fn fields(&self) -> FieldSet {
        self.fields
    }

    /// The estimated steps for the largest inputs.
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// Computes the result, and subtracts its steps from a budget that several expressions may share.
    pub fn evaluate(
        &self,
        variables: &Variables,
        budget: &mut u64,
    ) -> Result<Value, EvaluationError> {
        let steps = MAX_STEPS.min(*budget);
        let (result, rest) = evaluate::run(&self.root, variables, steps);
        *budget -= steps - rest;
        result
    }
}
