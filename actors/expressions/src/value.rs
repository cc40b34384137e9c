//! Values of expressions. A copy shares its content, so it has a constant cost.

use std::cmp::Ordering;
use std::sync::Arc;

use serde_json::Value as Json;

use crate::steps::{self, Meter};
use crate::{EvaluationError as Error, MAX_DEPTH};

/// An input or a result.
#[derive(Debug, Clone, Default)]
pub enum Value {
    #[default]
    Null,
    Bool(bool),
    Int(i64),
    Double(f64),
    Text(Arc<str>),
    List(Arc<[Value]>),
    /// Entries in the order of their keys, so that all nodes compute the same result.
    Map(Arc<[(Arc<str>, Value)]>),
}

impl Value {
    /// Creates a list of texts.
    pub fn texts(texts: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self::List(texts.into_iter().map(|text| text.as_ref().into()).collect())
    }

    pub(crate) fn map(mut entries: Vec<(Arc<str>, Self)>) -> Result<Self, Error> {
        entries.sort_unstable_by(|one, other| one.0.cmp(&other.0));
        if entries.windows(2).any(|pair| pair[0].0 == pair[1].0) {
            return Err(Error::DuplicateKey);
        }
        Ok(Self::Map(entries.into()))
    }

    /// The number of bytes of a text, or of items of a list or map.
    pub(crate) fn length(&self) -> u64 {
        match self {
            Self::Text(text) => text.len() as u64,
            Self::List(items) => items.len() as u64,
            Self::Map(entries) => entries.len() as u64,
            _ => 0,
        }
    }

    pub(crate) fn get(&self, key: &str, meter: &mut Meter) -> Result<Option<&Self>, Error> {
        let Self::Map(entries) = self else { return Err(Error::Type) };
        meter.charge(steps::look_up(self.length(), key.len() as u64))?;
        let found = entries.binary_search_by(|entry| (*entry.0).cmp(key));
        Ok(found.ok().map(|index| &entries[index].1))
    }

    /// Orders two numbers, texts or booleans.
    pub(crate) fn order(&self, other: &Self, meter: &mut Meter) -> Result<Option<Ordering>, Error> {
        Ok(match (self, other) {
            (Self::Bool(left), Self::Bool(right)) => Some(left.cmp(right)),
            (Self::Int(left), Self::Int(right)) => Some(left.cmp(right)),
            (Self::Int(left), Self::Double(right)) => (*left as f64).partial_cmp(right),
            (Self::Double(left), Self::Int(right)) => left.partial_cmp(&(*right as f64)),
            (Self::Double(left), Self::Double(right)) => left.partial_cmp(right),
            (Self::Text(left), Self::Text(right)) => {
                meter.charge(steps::compare(left.len().min(right.len()) as u64))?;
                Some(left.cmp(right))
            }
            _ => None,
        })
    }

    pub(crate) fn equals(&self, other: &Self, meter: &mut Meter) -> Result<bool, Error> {
        meter.charge(steps::COMPARISON)?;
        match (self, other) {
            _ if self.length() != other.length() => return Ok(false),
            (Self::Null, Self::Null) => {}
            (Self::List(left), Self::List(right)) => {
                for (left, right) in left.iter().zip(right.iter()) {
                    if !left.equals(right, meter)? {
                        return Ok(false);
                    }
                }
            }
            (Self::Map(left), Self::Map(right)) => {
                for (left, right) in left.iter().zip(right.iter()) {
                    let bytes = left.0.len().min(right.0.len()) as u64;
                    meter.charge(steps::COMPARISON + steps::compare(bytes))?;
                    if left.0 != right.0 || !left.1.equals(&right.1, meter)? {
                        return Ok(false);
                    }
                }
            }
            _ => return Ok(self.order(other, meter)? == Some(Ordering::Equal)),
        }
        Ok(true)
    }

    /// Converts a result, and subtracts its length as JSON from `room`. It stops when no room remains.
    pub fn to_json(&self, room: &mut usize) -> Result<Json, Error> {
        self.subtract_length(room, MAX_DEPTH)?;
        Ok(self.json())
    }

    fn subtract_length(&self, room: &mut usize, levels: usize) -> Result<(), Error> {
        let levels = levels.checked_sub(1).ok_or(Error::Size)?;
        let bytes = match self {
            _ if self.length() > *room as u64 => return Err(Error::Size),
            Self::Double(number) if !number.is_finite() => return Err(Error::Number),
            Self::Text(text) => 2 + text.bytes().map(escaped_length).sum::<usize>(),
            Self::List(items) => {
                items.iter().try_for_each(|item| item.subtract_length(room, levels))?;
                2.max(items.len() + 1)
            }
            Self::Map(entries) => {
                for (key, value) in entries.iter() {
                    Self::Text(key.clone()).subtract_length(room, levels)?;
                    value.subtract_length(room, levels)?;
                }
                2.max(2 * entries.len() + 1)
            }
            Self::Int(number) => {
                let digits = number.unsigned_abs().max(1).ilog10() as usize + 1;
                digits + usize::from(*number < 0)
            }
            Self::Null | Self::Bool(true) => 4,
            Self::Bool(false) => 5,
            Self::Double(_) => self.json().to_string().len(),
        };
        *room = room.checked_sub(bytes).ok_or(Error::Size)?;
        Ok(())
    }

    fn json(&self) -> Json {
        match self {
            Self::Null => Json::Null,
            Self::Bool(value) => (*value).into(),
            Self::Int(number) => (*number).into(),
            Self::Double(number) => (*number).into(),
            Self::Text(text) => (**text).into(),
            Self::List(items) => items.iter().map(Self::json).collect(),
            Self::Map(entries) => entries.iter().map(|(key, item)| (&**key, item.json())).collect(),
        }
    }
}

fn escaped_length(byte: u8) -> usize {
    match byte {
        b'"' | b'\\' | b'\n' | b'\r' | b'\t' | 0x08 | 0x0c => 2,
        ..b' ' => 6,
        _ => 1,
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}

impl From<Option<&str>> for Value {
    fn from(text: Option<&str>) -> Self {
        text.map_or(Self::Null, Self::from)
    }
}

impl From<&Json> for Value {
    fn from(json: &Json) -> Self {
        match json {
            Json::Null => Self::Null,
            Json::Bool(value) => Self::Bool(*value),
            Json::Number(number) => match number.as_i64() {
                Some(number) => Self::Int(number),
                None => number.as_f64().map_or(Self::Null, Self::Double),
            },
            Json::String(text) => text.as_str().into(),
            Json::Array(items) => Self::List(items.iter().map(Self::from).collect()),
            Json::Object(entries) => {
                let entries = entries.iter().map(|(key, item)| (key.as_str().into(), item.into()));
                Self::map(entries.collect()).unwrap_or_default()
            }
        }
    }
}
