//! History of the clients' requests and answers, in order, and its verification: each key is a
//! register whose history must be linearizable (Herlihy & Wing 1990).
//!
//! A write without an answer remains open to the end; a read without an answer is ignored.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::sync::Arc;

use parking_lot::Mutex;
use todc_utils::specifications::register::{RegisterOperation as Operation, RegisterSpecification};
use todc_utils::{Action, History as Checked, WGLChecker};
use xxhash_rust::xxh3::xxh3_64;

/// Event of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event {
    /// A client starts to set a key to a value, which is also the number of the operation.
    Writes { key: u64, value: u64 },
    /// The write was acknowledged.
    Written { key: u64, value: u64 },
    /// A client starts to read a key.
    Reads { key: u64, question: u64 },
    /// The read has returned this value.
    Read { key: u64, question: u64, value: u64 },
}

/// History of one simulation; clones share it.
#[derive(Clone, Default)]
pub struct History(Arc<Mutex<Vec<Event>>>);

impl History {
    /// Records an event.
    pub fn note(&self, event: Event) {
        self.0.lock().push(event);
    }

    /// Returns the number of answered requests.
    pub fn answers(&self) -> usize {
        let answered = |event: &&Event| matches!(event, Event::Written { .. } | Event::Read { .. });
        self.0.lock().iter().filter(answered).count()
    }

    /// Returns the acknowledged writes.
    pub fn written(&self) -> BTreeSet<u64> {
        let written = |event: &Event| match event {
            Event::Written { value, .. } => Some(*value),
            _ => None,
        };
        self.0.lock().iter().filter_map(written).collect()
    }

    /// Returns a hash of the history.
    pub fn digest(&self) -> u64 {
        xxh3_64(self.describe(None).as_bytes())
    }

    /// Returns the history as text, of one key or of all.
    pub fn describe(&self, key: Option<u64>) -> String {
        let mut text = String::new();
        for event in self.0.lock().iter().filter(|event| key.is_none_or(|key| event.key() == key)) {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "{event:?}");
        }
        text
    }

    /// Returns a key whose history is not linearizable, if there is one.
    pub fn unexplained(&self) -> Option<u64> {
        let mut keys: BTreeMap<u64, Vec<Event>> = BTreeMap::new();
        for event in self.0.lock().iter() {
            keys.entry(event.key()).or_default().push(*event);
        }
        keys.iter().find(|(_, events)| !is_linearizable(events)).map(|(key, _)| *key)
    }
}

impl Event {
    fn key(&self) -> u64 {
        match self {
            Self::Writes { key, .. }
            | Self::Written { key, .. }
            | Self::Reads { key, .. }
            | Self::Read { key, .. } => *key,
        }
    }
}

fn is_linearizable(events: &[Event]) -> bool {
    let mut numbers = BTreeMap::new();
    let mut actions = Vec::new();
    let mut open = BTreeMap::new();
    let answered = events.iter().filter_map(|event| match event {
        Event::Read { question, .. } => Some(*question),
        _ => None,
    });
    let answered: BTreeSet<u64> = answered.collect();
    let mut number = |writes: bool, name: u64| {
        let next = numbers.len();
        *numbers.entry((writes, name)).or_insert(next)
    };
    for event in events {
        match *event {
            Event::Writes { value, .. } => {
                let number = number(true, value);
                actions.push((number, Action::Call(Operation::Write(value))));
                open.insert(number, value);
            }
            Event::Written { value, .. } => {
                let number = number(true, value);
                actions.push((number, Action::Response(Operation::Write(value))));
                open.remove(&number);
            }
            Event::Reads { question, .. } if answered.contains(&question) => {
                actions.push((number(false, question), Action::Call(Operation::Read(None))));
            }
            Event::Reads { .. } => {}
            Event::Read { question, value, .. } => {
                let number = number(false, question);
                actions.push((number, Action::Response(Operation::Read(Some(value)))));
            }
        }
    }
    let left_open = open.into_iter();
    actions.extend(left_open.map(|(at, value)| (at, Action::Response(Operation::Write(value)))));
    if actions.is_empty() {
        return true;
    }
    WGLChecker::<RegisterSpecification<u64>>::is_linearizable(Checked::from_actions(actions))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history_of(events: &[Event]) -> History {
        let history = History::default();
        events.iter().for_each(|event| history.note(*event));
        history
    }

    #[test]
    fn a_stale_read_is_detected() {
        let key = 3;
        let value = 7;
        let mut events = vec![
            Event::Writes { key, value },
            Event::Written { key, value },
            Event::Reads { key, question: 1 },
            Event::Read { key, question: 1, value },
        ];
        assert_eq!(history_of(&events).unexplained(), None);
        events.extend([
            Event::Reads { key, question: 2 },
            Event::Read { key, question: 2, value: 0 },
        ]);
        assert_eq!(history_of(&events).unexplained(), Some(key));
    }

    #[test]
    fn a_write_whose_answer_was_lost_may_have_happened_or_not() {
        for seen in [[0, 0], [0, 7], [7, 7], [7, 0]] {
            let key = 1;
            let mut events = vec![Event::Writes { key, value: 7 }];
            for (question, value) in (0..).zip(seen) {
                events.push(Event::Reads { key, question });
                events.push(Event::Read { key, question, value });
            }
            let found = history_of(&events).unexplained();
            assert_eq!(found.is_some(), seen == [7, 0], "{seen:?}");
        }
    }
}
