//! The lines that wait because another account has their email address or username.
//!
//! Decision: such a line suspends its account only after all other lines. One of them may give the name up, and the
//! order of a file must not lock a user out.

use std::collections::HashMap;

/// Size above which the waiting lines have their last attempt before the end of the body.
const MAX_BYTES: usize = 8 * 1024 * 1024;

/// The number and the text of a line.
pub type LineText = (u64, Vec<u8>);

/// The waiting lines of an import.
#[derive(Default)]
pub struct WaitingLines {
    /// The lines of each user, in their order.
    users: Vec<Vec<LineText>>,
    /// Positions in `users`, by the id in the former system.
    positions: HashMap<String, usize>,
    count: usize,
    bytes: usize,
}

impl WaitingLines {
    pub fn count(&self) -> usize {
        self.count
    }

    pub fn is_full(&self) -> bool {
        self.bytes > MAX_BYTES
    }

    /// True if a line of the user waits. Later ones must wait too, or it would replace their values.
    pub fn has_user(&self, id: Option<&str>) -> bool {
        id.is_some_and(|id| self.positions.contains_key(id))
    }

    pub fn push(&mut self, id: Option<String>, line: LineText) {
        self.count += 1;
        self.bytes += line.1.len();
        let next = self.users.len();
        let position = id.map_or(next, |id| *self.positions.entry(id).or_insert(next));
        match self.users.get_mut(position) {
            Some(lines) => lines.push(line),
            None => self.users.push(vec![line]),
        }
    }

    /// Removes all lines. The last user comes first, so that one pass suffices if each waits for the next.
    pub fn take(&mut self) -> Vec<LineText> {
        std::mem::take(self).users.into_iter().rev().flatten().collect()
    }
}
