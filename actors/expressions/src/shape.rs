//! Upper bounds of the values that a part of an expression can have.

use std::rc::Rc;

use crate::{MAX_DEPTH, Value, steps};

/// Maximum number of bytes, and of values, that an intermediate result may contain.
const MAX_SIZE: u64 = 256 * 1024;

/// The assumed length of a list in metadata.
///
/// Decision: 16 KiB can hold 8,000 items, and that number would forbid every loop over metadata. The estimate divides
/// the bytes among fewer items. A longer list works until the evaluation has used its steps.
const JSON_ITEMS: u64 = 100;

/// Bounds of a value of any type. The default is a number, a boolean or null.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shape {
    /// Length of all texts and keys, at any depth.
    pub bytes: u64,
    /// Number of all items and keys, at any depth.
    pub values: u64,
    /// Length as a list or map.
    pub items: u64,
    depth: usize,
    /// Bounds of each item and key; `None` if only the totals are known.
    part: Option<Rc<Shape>>,
}

impl Shape {
    pub fn text(bytes: u64) -> Self {
        Self { bytes, ..Self::default() }
    }

    /// A value of which only the total length is known.
    pub fn json(bytes: u64) -> Self {
        let items = JSON_ITEMS.min(bytes + 1);
        Self { bytes, values: items.max(bytes / 2), items, ..Self::default() }
    }

    /// A list of items with the same bounds.
    pub fn list(items: u64, item: Self) -> Self {
        let bytes = items * item.bytes;
        let values = items * (item.values + 1);
        Self { bytes, values, items, depth: item.depth + 1, part: Some(Rc::new(item)) }
    }

    /// A list or map of a length, from the bounds of its items and keys.
    pub fn collection(length: usize, parts: impl IntoIterator<Item = Self>) -> Self {
        let mut bytes = 0;
        let mut values = 0;
        let mut largest = Self::default();
        for part in parts {
            bytes += part.bytes;
            values += part.values + 1;
            largest = largest.union(&part);
        }
        Self { bytes, values, ..Self::list(length as u64, largest) }
    }

    pub fn of(value: &Value) -> Self {
        match value {
            Value::List(items) => Self::collection(items.len(), items.iter().map(Self::of)),
            Value::Map(entries) => {
                let keys = entries.iter().map(|(key, _)| Self::text(key.len() as u64));
                let items = entries.iter().map(|(_, item)| Self::of(item));
                Self::collection(entries.len(), keys.chain(items))
            }
            _ => Self::text(value.length()),
        }
    }

    /// The bounds of a value that has one of two shapes.
    pub fn union(&self, other: &Self) -> Self {
        let part = match (&self.part, &other.part) {
            (part, _) if other.items == 0 => part.clone(),
            (_, part) if self.items == 0 => part.clone(),
            (None, None) => None,
            _ => Some(Rc::new(self.loop_item().union(&other.loop_item()))),
        };
        Self {
            bytes: self.bytes.max(other.bytes),
            values: self.values.max(other.values),
            items: self.items.max(other.items),
            depth: self.depth.max(other.depth),
            part,
        }
    }

    /// The bounds of the result of `+`.
    pub fn concatenation(&self, other: &Self) -> Self {
        let bytes = self.bytes + other.bytes;
        let values = self.values + other.values;
        Self { bytes, values, items: self.items + other.items, ..self.union(other) }
    }

    /// The bounds of one selected item.
    pub fn selected_item(&self) -> Self {
        self.part.as_deref().unwrap_or(self).clone()
    }

    /// The bounds of each item when all are visited.
    pub fn loop_item(&self) -> Self {
        self.part.as_deref().cloned().unwrap_or_else(|| {
            let [bytes, values] = [self.bytes, self.values].map(|total| total / self.items.max(1));
            Self { bytes, values, items: self.items.isqrt(), ..Self::default() }
        })
    }

    /// The cost of a comparison with another value.
    pub fn comparison(&self, other: &Self) -> u64 {
        (self.values.min(other.values) + 1) * steps::COMPARISON
            + steps::compare(self.bytes.min(other.bytes))
    }

    pub fn is_too_large(&self) -> bool {
        self.bytes.max(self.values).max(self.items) > MAX_SIZE || self.depth > MAX_DEPTH
    }
}
