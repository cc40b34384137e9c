//! Readers for the APIs of Clerk, WorkOS and Auth0.
//!
//! Invariant: the import fails if a list cannot be read completely. A missing entry looks like a removal at
//! the source, so a lost page would end memberships or suspend users.
//!
//! Invariant: no error quotes the body of a response. The source may repeat the API key there, which would
//! then appear in terminals and CI logs.

pub mod auth0;
pub mod clerk;
pub mod workos;

use std::collections::HashSet;
use std::io::{BufReader, Cursor};
use std::{panic, thread};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::error::Error;
use crate::unreadable::ReadableJson;

/// Number of times that a list is read while it changes.
const MAX_READINGS: usize = 5;

/// Number of concurrent requests.
const AT_ONCE: usize = 4;

/// The API of a source.
pub trait Api: Sync {
    /// Returns the body of a successful `GET` request for a path with its query.
    fn get(&self, path: &str) -> Result<Vec<u8>, Error>;
}

/// The names that an API has for the parts of a list with cursors.
struct CursorNames {
    /// The field with the entries.
    entries: &'static str,
    /// The parameter of a request that takes the cursor.
    parameter: &'static str,
    /// JSON pointer to the cursor of the next page.
    next: &'static str,
    /// A field that each page has, also the last one.
    required: &'static str,
}

impl dyn Api + '_ {
    fn json(&self, path: &str) -> Result<Value, Error> {
        let body = ReadableJson::new(Box::new(Cursor::new(self.get(path)?)));
        serde_json::from_reader(BufReader::new(body)).map_err(|_| malformed(path, "is not JSON"))
    }

    /// Reads a list with cursors.
    fn by_cursor<T: DeserializeOwned>(
        &self,
        path: &str,
        names: &CursorNames,
    ) -> Result<Vec<T>, Error> {
        let mut all = Vec::new();
        let mut cursors = HashSet::new();
        let mut next = path.to_owned();
        loop {
            let page = self.json(&next)?;
            all.extend(parse::<Vec<T>>(path, &page[names.entries])?);
            let is_complete = !page[names.required].is_null()
                && page["total"].as_u64().is_none_or(|total| total <= all.len() as u64);
            match page.pointer(names.next).unwrap_or(&Value::Null) {
                Value::Null if is_complete => return Ok(all),
                Value::String(cursor) if cursors.insert(cursor.clone()) => {
                    let separator = if path.contains('?') { '&' } else { '?' };
                    next = format!("{path}{separator}{}={}", names.parameter, encode(cursor));
                }
                _ => return Err(malformed(path, "has no valid cursor for its next page")),
            }
        }
    }
}

/// Reads a list with offsets. `page` returns the entries from an offset on, and the total.
///
/// A change between two pages can hide an entry. It shows in the total or as a repeated entry, and the reading begins again.
fn by_offset<T: DeserializeOwned>(
    path: &str,
    mut page: impl FnMut(usize) -> Result<(Value, Value), Error>,
) -> Result<Vec<T>, Error> {
    'reading: for _ in 0..MAX_READINGS {
        let mut all = Vec::new();
        let mut ids = HashSet::new();
        let mut first_total = None;
        loop {
            let (Value::Array(entries), Some(total)) =
                page(all.len()).map(|(list, total)| (list, total.as_u64()))?
            else {
                return Err(malformed(path, "lacks its list or its total"));
            };
            for entry in &entries {
                all.push(parse(path, entry)?);
                ids.insert(entry.get("id").unwrap_or(entry).to_string());
            }
            let is_stable = *first_total.get_or_insert(total) == total && ids.len() == all.len();
            if is_stable && all.len() as u64 == total {
                return Ok(all);
            }
            if !is_stable || entries.is_empty() || all.len() as u64 > total {
                continue 'reading;
            }
        }
    }
    Err(malformed(path, "does not match its total; the list is incomplete, or changes too fast"))
}

/// Runs the requests for each item, a few at a time.
fn for_each<T: Send, R: Send>(
    items: Vec<T>,
    read: impl Fn(T) -> Result<R, Error> + Sync,
) -> Result<Vec<R>, Error> {
    let mut items = items.into_iter();
    let mut results = Vec::new();
    while items.len() > 0 {
        let joined = thread::scope(|scope| {
            let running =
                Vec::from_iter(items.by_ref().take(AT_ONCE).map(|item| scope.spawn(|| read(item))));
            Vec::from_iter(running.into_iter().map(thread::ScopedJoinHandle::join))
        });
        for result in joined {
            results.push(result.unwrap_or_else(|cause| panic::resume_unwind(cause))?);
        }
    }
    Ok(results)
}

fn parse<T: DeserializeOwned>(path: &str, value: &Value) -> Result<T, Error> {
    T::deserialize(value).map_err(|error| match error.to_string() {
        // Only this message of serde has no value of the input.
        text if text.starts_with("missing field") => malformed(path, &format!("has a {text}")),
        _ => malformed(path, "has a value of an unexpected type"),
    })
}

fn malformed(path: &str, problem: &str) -> Error {
    Error::Input(format!("the source's response to GET {path} {problem}; nothing was imported"))
}

/// Encodes a segment of a path, or a value of a query.
fn encode(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'_').remove(b'-');
    utf8_percent_encode(text, RESERVED).to_string()
}
