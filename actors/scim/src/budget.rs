//! Bounds of the work of one request.
//!
//! Invariant: each part of the work is charged to the budget before it starts, so an expensive filter or
//! patch is rejected before it occupies the node. The budget counts values instead of time. Otherwise the
//! same request could pass on an idle node and fail on a busy one.
//!
//! Decision: work starts in the task of its request, with a small allowance that is enough for most requests.
//! A larger one starts again on a thread for long reads, so that it does not block the async runtime. It
//! stops there as soon as its client disconnects.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;

use crate::error::{ScimError, TOO_MANY};
use crate::normalize::invalid;
use crate::path::Attributes;

/// Maximum size of a resource as JSON, without the members of a group.
pub const MAX_RESOURCE_BYTES: usize = 65_536;

/// Maximum product of the operations of a request and the values of the resources that they change.
const MAX_OPERATION_VALUES: usize = 1_000_000;

/// Maximum product of the terms of a filter and the resources that it reads.
const MAX_COMPARISONS: usize = 500_000;

/// The number of values that a request may process inline.
pub const MAX_INLINE_VALUES: usize = 20_000;

/// The number of bytes that cost as much as one value.
const BYTES_PER_VALUE: usize = 16;

/// Size of a JSON value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Size {
    values: usize,
    /// Lower bound of its length as text.
    pub bytes: usize,
}

impl Size {
    /// Measures a value.
    pub fn of(value: &Value) -> Self {
        match value {
            Value::String(text) => Self { values: 1, bytes: text.len() + 2 },
            Value::Array(items) => Self::of_entries(items.iter().map(|item| (0, item))),
            Value::Object(members) => Self::of_attributes(members),
            _ => Self { values: 1, bytes: 1 },
        }
    }

    /// Measures the members of an object.
    pub fn of_attributes<'a>(members: impl IntoIterator<Item = (&'a String, &'a Value)>) -> Self {
        Self::of_entries(members.into_iter().map(|(name, value)| (name.len() + 3, value)))
    }

    /// Measures values, each with the length of its name.
    fn of_entries<'a>(entries: impl Iterator<Item = (usize, &'a Value)>) -> Self {
        let mut size = Self { values: 1, bytes: 1 };
        for (name, value) in entries {
            let Self { values, bytes } = Self::of(value);
            size.values += values;
            size.bytes += name + bytes + 1;
        }
        size
    }

    /// The cost of one pass, in values. A long text counts as several.
    pub fn weight(self) -> usize {
        self.values + self.bytes / BYTES_PER_VALUE
    }
}

/// The cost of one pass over a resource, in values.
pub fn weight(resource: &Attributes) -> usize {
    Size::of_attributes(resource).weight()
}

/// Creates the error of a resource that exceeds [`MAX_RESOURCE_BYTES`].
pub fn too_large() -> ScimError {
    invalid("body", &format!("a resource has at most {MAX_RESOURCE_BYTES} bytes as JSON"))
}

/// The work that one request has done.
#[derive(Debug, Default)]
pub struct Budget {
    is_inline: bool,
    is_cancelled: Arc<AtomicBool>,
    values: Cell<usize>,
    operation_values: Cell<usize>,
    comparisons: Cell<usize>,
}

impl Budget {
    /// Creates the budget of work that runs in the task of its request.
    pub fn inline() -> Self {
        Self { is_inline: true, ..Self::default() }
    }

    /// Returns a guard that stops the work of this budget when it is dropped.
    pub fn cancel_on_drop(&self) -> CancelOnDrop {
        CancelOnDrop(self.is_cancelled.clone())
    }

    /// Counts work that is linear in the request or in its response. Ends work that needs a thread, or whose client
    /// is gone.
    pub fn count(&self, values: usize) -> Result<(), ScimError> {
        add(&self.values, values);
        if self.needs_thread() || self.is_cancelled.load(Ordering::Relaxed) {
            return Err(ScimError::Stopped);
        }
        Ok(())
    }

    /// Pays for the values that operations process.
    pub fn spend_on_operations(&self, values: usize) -> Result<(), ScimError> {
        if add(&self.operation_values, values) > MAX_OPERATION_VALUES {
            let bound = format!("operations times values must be at most {MAX_OPERATION_VALUES}");
            return Err(ScimError::new(TOO_MANY, "Operations", bound + "; send several requests"));
        }
        self.count(values)
    }

    /// Pays for comparisons of a filter.
    pub fn spend_on_filter(&self, comparisons: usize) -> Result<(), ScimError> {
        if add(&self.comparisons, comparisons) > MAX_COMPARISONS {
            let bound = format!("terms times resources must be at most {MAX_COMPARISONS}");
            return Err(ScimError::new(TOO_MANY, "filter", bound + "; use fewer terms"));
        }
        self.count(comparisons)
    }

    /// True if inline work has exceeded its allowance, and must start again on a thread.
    pub fn needs_thread(&self) -> bool {
        self.is_inline && self.values.get() > MAX_INLINE_VALUES
    }
}

fn add(counter: &Cell<usize>, amount: usize) -> usize {
    counter.set(counter.get().saturating_add(amount));
    counter.get()
}

/// Cancels the work of a budget when its request is dropped.
pub struct CancelOnDrop(Arc<AtomicBool>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}
