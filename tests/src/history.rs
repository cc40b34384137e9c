//! History of the operations on one register in real time, and a check that it is linearizable
//! (Herlihy & Wing 1990). The check is that of `todc-utils` (Wing & Gong, Lowe).
//!
//! A write without a response may take effect at any later time, or never. So it stays open until
//! the end of the history. A read without a response is left out, and so is such a write if nobody has
//! read its value: it explains nothing, and each one would double the time of the check.

use std::sync::{Arc, Mutex};

use todc_utils::specifications::register::{RegisterOperation as Operation, RegisterSpecification};
use todc_utils::{Action, History, WGLChecker};

/// A register with its recorded operations.
#[derive(Clone, Default)]
pub struct Register(Arc<Mutex<Vec<Entry>>>);

#[derive(Clone)]
enum Entry {
    Started(Option<u64>),
    Completed { started_at: usize, operation: Operation<u64> },
}

/// An operation that waits for its response. If it is dropped, the response was lost.
pub struct PendingOperation {
    register: Register,
    at: usize,
}

impl Register {
    /// Records the start of a read.
    pub fn start_read(&self) -> PendingOperation {
        self.start(None)
    }

    /// Records the start of a write.
    pub fn start_write(&self, value: u64) -> PendingOperation {
        self.start(Some(value))
    }

    fn start(&self, write: Option<u64>) -> PendingOperation {
        let mut entries = self.0.lock().expect("no holder panics");
        entries.push(Entry::Started(write));
        PendingOperation { register: self.clone(), at: entries.len() - 1 }
    }

    /// Returns the number of completed operations.
    pub fn completed(&self) -> usize {
        let entries = self.0.lock().expect("no holder panics");
        entries.iter().filter(|entry| matches!(entry, Entry::Completed { .. })).count()
    }

    /// Returns true if the history is linearizable.
    pub fn is_linearizable(&self) -> bool {
        let entries = self.0.lock().expect("no holder panics").clone();
        let was_read = |value: u64| {
            entries.iter().any(|entry| match entry {
                Entry::Completed { operation: Operation::Read(read), .. } => *read == Some(value),
                _ => false,
            })
        };
        let mut actions = Vec::new();
        let mut open = Vec::new();
        let mut is_completed = vec![false; entries.len()];
        for entry in entries.iter() {
            if let Entry::Completed { started_at, .. } = entry {
                is_completed[*started_at] = true;
            }
        }
        for (at, entry) in entries.iter().enumerate() {
            match entry {
                Entry::Started(Some(value)) if !is_completed[at] && !was_read(*value) => {}
                Entry::Started(Some(value)) => {
                    actions.push((at, Action::Call(Operation::Write(*value))));
                    if !is_completed[at] {
                        open.push((at, Action::Response(Operation::Write(*value))));
                    }
                }
                Entry::Started(None) if is_completed[at] => {
                    actions.push((at, Action::Call(Operation::Read(None))));
                }
                Entry::Started(None) => {}
                Entry::Completed { started_at, operation } => {
                    actions.push((*started_at, Action::Response(*operation)));
                }
            }
        }
        actions.extend(open);
        if actions.is_empty() {
            return true;
        }
        WGLChecker::<RegisterSpecification<u64>>::is_linearizable(History::from_actions(actions))
    }

    /// Formats the history for a failed test.
    pub fn to_text(&self) -> String {
        let entries = self.0.lock().expect("no holder panics");
        let line = |(at, entry): (usize, &Entry)| match entry {
            Entry::Started(Some(value)) => format!("{at}: writes {value}"),
            Entry::Started(None) => format!("{at}: reads"),
            Entry::Completed { started_at, operation } => {
                format!("{started_at}: returned {operation:?}")
            }
        };
        entries.iter().enumerate().map(line).collect::<Vec<_>>().join("\n")
    }
}

impl PendingOperation {
    /// Completes a read with this value.
    pub fn complete_read(self, value: u64) {
        self.complete(Operation::Read(Some(value)));
    }

    /// Completes a write.
    pub fn complete_write(self) {
        let written = match self.register.0.lock().expect("no holder panics")[self.at] {
            Entry::Started(Some(value)) => value,
            _ => panic!("only a write is done"),
        };
        self.complete(Operation::Write(written));
    }

    /// Records a rejected write, which never takes effect.
    pub fn is_rejected(self) {
        self.register.0.lock().expect("no holder panics")[self.at] = Entry::Started(None);
    }

    fn complete(self, operation: Operation<u64>) {
        let mut entries = self.register.0.lock().expect("no holder panics");
        entries.push(Entry::Completed { started_at: self.at, operation });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stale_read_is_detected() {
        let register = Register::default();
        register.start_write(1).complete_write();
        register.start_read().complete_read(1);
        assert!(register.is_linearizable());
        register.start_read().complete_read(0);
        assert!(!register.is_linearizable());
    }

    #[test]
    fn a_write_whose_answer_was_lost_may_have_happened_or_not() {
        for seen in [[0, 0], [0, 7], [7, 7]] {
            let register = Register::default();
            drop(register.start_write(7));
            seen.into_iter().for_each(|value| register.start_read().complete_read(value));
            assert!(register.is_linearizable(), "{seen:?}");
        }
        let register = Register::default();
        drop(register.start_write(7));
        [7, 0].into_iter().for_each(|value| register.start_read().complete_read(value));
        assert!(!register.is_linearizable(), "it has happened, and not any more");
    }

    #[test]
    fn many_lost_writes_do_not_slow_down_the_check() {
        let register = Register::default();
        (1..=100).for_each(|value| drop(register.start_write(value)));
        register.start_read().complete_read(50);
        assert!(register.is_linearizable());
        register.start_read().complete_read(0);
        assert!(!register.is_linearizable());
    }

    #[test]
    fn a_rejected_write_never_takes_effect() {
        let register = Register::default();
        register.start_write(7).is_rejected();
        register.start_read().complete_read(7);
        assert!(!register.is_linearizable());
    }
}
