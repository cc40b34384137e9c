//! Operators and functions. Each counts its steps before it works.

use std::cmp::Ordering;

use crate::EvaluationError as Error;
use crate::Value::{self, Bool, Double, Int, List, Map, Null, Text};
use crate::steps::{self, Meter};

/// Maximum length of a number as text.
pub(crate) const MAX_NUMBER_BYTES: u64 = 32;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Function {
    Not,
    Negate,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Equal,
    NotEqual,
    Less,
    AtMost,
    Greater,
    AtLeast,
    In,
    Index,
    Size,
    ToInt,
    ToDouble,
    ToText,
    Contains,
    StartsWith,
    EndsWith,
    LowerAscii,
    UpperAscii,
    Trim,
    Substring,
    Replace,
    Split,
    Join,
}

impl Function {
    /// Finds a function without a receiver. Each has one argument.
    pub fn global(name: &str) -> Option<Self> {
        Some(match name {
            "size" => Self::Size,
            "int" => Self::ToInt,
            "double" => Self::ToDouble,
            "string" => Self::ToText,
            _ => return None,
        })
    }

    pub fn method(name: &str, arguments: usize) -> Option<Self> {
        Some(match (name, arguments) {
            ("size", 0) => Self::Size,
            ("contains", 1) => Self::Contains,
            ("startsWith", 1) => Self::StartsWith,
            ("endsWith", 1) => Self::EndsWith,
            ("lowerAscii", 0) => Self::LowerAscii,
            ("upperAscii", 0) => Self::UpperAscii,
            ("trim", 0) => Self::Trim,
            ("substring", 1 | 2) => Self::Substring,
            ("replace", 2) => Self::Replace,
            ("split", 1) => Self::Split,
            ("join", 0 | 1) => Self::Join,
            _ => return None,
        })
    }

    pub fn call(self, arguments: &[Value], meter: &mut Meter) -> Result<Value, Error> {
        Ok(match (self, arguments) {
            (Self::Not, [Bool(value)]) => Bool(!value),
            (Self::Negate, [Int(number)]) => Int(number.checked_neg().ok_or(Error::Number)?),
            (Self::Negate, [Double(number)]) => Double(-number),
            (Self::Equal, [left, right]) => Bool(left.equals(right, meter)?),
            (Self::NotEqual, [left, right]) => Bool(!left.equals(right, meter)?),
            (Self::Less | Self::AtMost | Self::Greater | Self::AtLeast, [left, right]) => {
                Bool(match left.order(right, meter)?.ok_or(Error::Type)? {
                    Ordering::Less => matches!(self, Self::Less | Self::AtMost),
                    Ordering::Equal => matches!(self, Self::AtMost | Self::AtLeast),
                    Ordering::Greater => matches!(self, Self::Greater | Self::AtLeast),
                })
            }
            (Self::In, [wanted, List(items)]) => {
                for item in items.iter() {
                    if wanted.equals(item, meter)? {
                        return Ok(Bool(true));
                    }
                }
                Bool(false)
            }
            (Self::In, [Text(key), map]) => Bool(map.get(key, meter)?.is_some()),
            (Self::In, [Null | Bool(_) | Int(_) | Double(_), Map(_)]) => Bool(false),
            (Self::Index, [map, Text(key)]) => map.get(key, meter)?.ok_or(Error::Index)?.clone(),
            (Self::Index, [List(items), Int(index)]) => {
                let item = usize::try_from(*index).ok().and_then(|index| items.get(index));
                item.ok_or(Error::Index)?.clone()
            }
            (Self::Size, [items @ (List(_) | Map(_))]) => Int(items.length() as i64),
            (Self::Add, [List(left), List(right)]) => {
                meter
                    .charge(steps::ALLOCATION + (left.len() + right.len()) as u64 * steps::ITEM)?;
                List(left.iter().chain(right.iter()).cloned().collect())
            }
            (Self::Join, [List(items)]) => join(items, "", meter)?,
            (Self::Join, [List(items), Text(separator)]) => join(items, separator, meter)?,
            (Self::ToInt | Self::ToDouble | Self::ToText, [value]) => {
                meter.charge(steps::CONVERSION)?;
                self.convert(value)?
            }
            (_, [Int(left), Int(right)]) => Int(self.on_integers(*left, *right)?),
            (Self::Add, [Double(left), Double(right)]) => Double(left + right),
            (Self::Subtract, [Double(left), Double(right)]) => Double(left - right),
            (Self::Multiply, [Double(left), Double(right)]) => Double(left * right),
            (Self::Divide, [Double(left), Double(right)]) => Double(left / right),
            (_, [Text(text), rest @ ..]) => self.on_text(text, rest, meter)?,
            _ => return Err(Error::Type),
        })
    }

    fn on_integers(self, left: i64, right: i64) -> Result<i64, Error> {
        let result = match self {
            Self::Add => left.checked_add(right),
            Self::Subtract => left.checked_sub(right),
            Self::Multiply => left.checked_mul(right),
            Self::Divide => left.checked_div(right),
            Self::Remainder => left.checked_rem(right),
            _ => return Err(Error::Type),
        };
        result.ok_or(Error::Number)
    }

    fn convert(self, value: &Value) -> Result<Value, Error> {
        Ok(match (self, value) {
            (Self::ToInt, Int(_)) | (Self::ToDouble, Double(_)) | (Self::ToText, Text(_)) => {
                value.clone()
            }
            (_, Text(_)) if value.length() > MAX_NUMBER_BYTES => return Err(Error::Number),
            (Self::ToInt, Double(number)) if number.abs() < i64::MAX as f64 => Int(*number as i64),
            (Self::ToInt, Double(_)) => return Err(Error::Number),
            (Self::ToInt, Text(text)) => Int(text.parse().map_err(|_| Error::Number)?),
            (Self::ToDouble, Int(number)) => Double(*number as f64),
            (Self::ToDouble, Text(text)) => Double(text.parse().map_err(|_| Error::Number)?),
            (Self::ToText, Bool(value)) => value.to_string().as_str().into(),
            (Self::ToText, Int(number)) => number.to_string().as_str().into(),
            (Self::ToText, Double(number)) => serde_json::Number::from_f64(*number)
                .ok_or(Error::Number)?
                .to_string()
                .trim_end_matches(".0")
                .into(),
            _ => return Err(Error::Type),
        })
    }

    fn on_text(self, text: &str, arguments: &[Value], meter: &mut Meter) -> Result<Value, Error> {
        let other = match arguments {
            [Text(other), ..] => other.len(),
            _ => 0,
        };
        meter.charge(self.text_steps(text.len() as u64, other as u64))?;
        Ok(match (self, arguments) {
            (Self::Add, [Text(other)]) => [text, other].concat().as_str().into(),
            (Self::Size, []) => Int(text.chars().count() as i64),
            // Unlike `contains`, `matches` takes linear time for all patterns.
            (Self::Contains, [Text(part)]) => {
                Bool(part.len() <= text.len() && text.matches(&**part).next().is_some())
            }
            (Self::StartsWith, [Text(part)]) => Bool(text.starts_with(&**part)),
            (Self::EndsWith, [Text(part)]) => Bool(text.ends_with(&**part)),
            (Self::LowerAscii, []) => text.to_ascii_lowercase().as_str().into(),
            (Self::UpperAscii, []) => text.to_ascii_uppercase().as_str().into(),
            (Self::Trim, []) => text.trim().into(),
            (Self::Substring, [Int(start)]) => text[offset(text, *start)?..].into(),
            (Self::Substring, [Int(start), Int(end)]) => {
                let rest = &text[offset(text, *start)?..];
                rest[..offset(rest, end.saturating_sub(*start))?].into()
            }
            (Self::Replace, [Text(pattern), Text(replacement)]) => {
                let mut parts = Vec::new();
                for part in text.split(&**pattern) {
                    meter.charge(steps::copy(replacement.len() as u64))?;
                    parts.push(part);
                }
                parts.join(replacement).as_str().into()
            }
            (Self::Split, [Text(separator)]) => {
                let mut parts = Vec::new();
                for part in text.split(&**separator) {
                    meter.charge(steps::ALLOCATION + steps::ITEM)?;
                    if !(separator.is_empty() && part.is_empty()) {
                        parts.push(part.into());
                    }
                }
                List(parts.into())
            }
            _ => return Err(Error::Type),
        })
    }

    /// The cost for a text and the next argument, by their lengths. Each match of a pattern is additional.
    pub fn text_steps(self, text: u64, other: u64) -> u64 {
        match self {
            Self::Add => steps::copy(text + other),
            Self::Size => text / 4,
            Self::StartsWith | Self::EndsWith => steps::compare(text.min(other)),
            Self::Contains => steps::search(text, text.min(other)),
            Self::LowerAscii | Self::UpperAscii => steps::copy(text),
            Self::Trim | Self::Substring => steps::scan(text) + steps::copy(text),
            Self::Replace | Self::Split => steps::search(text, other) + steps::copy(text),
            _ => 0,
        }
    }
}

/// The offset of a character, in bytes.
fn offset(text: &str, index: i64) -> Result<usize, Error> {
    let mut offsets = text.char_indices().map(|(offset, _)| offset).chain([text.len()]);
    usize::try_from(index).ok().and_then(|index| offsets.nth(index)).ok_or(Error::Index)
}

fn join(items: &[Value], separator: &str, meter: &mut Meter) -> Result<Value, Error> {
    meter.charge(steps::ALLOCATION + items.len() as u64 * steps::ITEM)?;
    let texts = items.iter().map(|item| match item {
        Text(text) => Ok(&**text),
        _ => Err(Error::Type),
    });
    let texts = texts.collect::<Result<Vec<_>, _>>()?;
    let bytes: usize = texts.iter().map(|text| text.len() + separator.len()).sum();
    meter.charge(steps::copy(bytes as u64))?;
    Ok(texts.join(separator).as_str().into())
}
