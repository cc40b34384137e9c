//! Exported events: one JSON object per line, which can be verified with standard tools.
//!
//! The first line is a signed head of the events before the export, and the last line one of all events. Between them,
//! each line is the canonical JSON of an event with its hash, and with its salt if that is still stored.
//!
//! Invariant: each line has only one valid form, which the verifier writes again and compares byte by byte.
//! Otherwise an edit that parsing hides, such as a duplicate JSON key, would pass the verification.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;

use super::canonical::{self, Form};
use super::head::{HeadLine, SignedHead};
use super::{Head, chain_hash};
use crate::frame::event::{Detail, Event, PERSONAL_DETAILS, Personal};

/// Prefix of the text form of a hash: the version of the chain.
const VERSION: &str = "h1:";

/// The event as a line of an export, without the end of the line.
pub fn to_line(event: &Event) -> String {
    String::from_utf8(canonical::write(event, Form::Exported)).unwrap_or_default()
}

/// The text form of a hash in exports and heads.
pub fn hash_text(hash: &[u8; 32]) -> String {
    format!("{VERSION}{}", URL_SAFE_NO_PAD.encode(hash))
}

/// Reason why an export is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExportProblem {
    /// The line is neither an exported event nor a head.
    #[error("not a line of an export: {0}")]
    Malformed(String),
    /// An event is missing before this one, or occurs twice.
    #[error("event {found} follows, but event {expected} is expected")]
    Gap {
        /// The expected sequence number.
        expected: u64,
        /// The sequence number of the event.
        found: u64,
    },
    /// The event, or one before it, was changed.
    #[error("event {0} does not match its hash")]
    Changed(u64),
    /// The signature of a head is invalid.
    #[error("the signature of the head is invalid")]
    Signature,
    /// A key that is not trusted has signed a head.
    #[error("the head is signed by the unknown key {0}")]
    UnknownKey(String),
    /// The head at the end is not that of the events.
    #[error("the head is that of event {signed}, but the last event is {found}")]
    OtherHead {
        /// Sequence number of the signed head.
        signed: u64,
        /// Sequence number of the last event.
        found: u64,
    },
    /// The beginning or the end is missing.
    #[error("the {0} of the export is missing")]
    Incomplete(&'static str),
    /// A line follows the last one.
    #[error("a line follows the end of the export")]
    AfterEnd,
}

/// Verifies an export, line by line.
#[derive(Debug, Clone, Default)]
pub struct ExportVerifier {
    /// Public keys that may sign; any if there are none.
    trusted: Vec<String>,
    reached: Option<Head>,
    start: Option<HeadLine>,
    end: Option<HeadLine>,
    checked: u64,
}

impl ExportVerifier {
    /// Accepts only heads that one of these keys has signed.
    pub fn trusting(trusted: Vec<String>) -> Self {
        Self { trusted, ..Self::default() }
    }

    /// Number of valid events so far.
    pub fn checked(&self) -> u64 {
        self.checked
    }

    /// Verifies the next line.
    pub fn take(&mut self, line: &str) -> Result<(), ExportProblem> {
        if self.end.is_some() {
            return Err(ExportProblem::AfterEnd);
        }
        if line.starts_with("{\"head\":") {
            return self.take_head(line);
        }
        let reached = self.reached.as_ref().ok_or(ExportProblem::Incomplete("beginning"))?;
        let event = parse(line)?;
        let expected = reached.sequence + 1;
        let found = event.sequence;
        if expected != found {
            return Err(ExportProblem::Gap { expected, found });
        }
        if chain_hash(&reached.hash, &event) != event.hash {
            return Err(ExportProblem::Changed(found));
        }
        self.reached = Some(Head { sequence: found, hash: event.hash });
        self.checked += 1;
        Ok(())
    }

    fn take_head(&mut self, text: &str) -> Result<(), ExportProblem> {
        let line: HeadLine = serde_json::from_str(text).map_err(malformed)?;
        let HeadLine { head, public_key } = &line;
        if serde_json::to_string(&line).map_err(malformed)? != text {
            return Err(malformed("another form of JSON"));
        }
        if !head.is_signed_by(public_key) {
            return Err(ExportProblem::Signature);
        }
        if !self.trusted.is_empty() && !self.trusted.contains(public_key) {
            return Err(ExportProblem::UnknownKey(public_key.clone()));
        }
        let hash = bytes(&head.hash, VERSION).ok_or_else(|| malformed("no hash"))?;
        let signed = Head { sequence: head.sequence, hash };
        match &self.reached {
            None => (self.reached, self.start) = (Some(signed), Some(line)),
            Some(reached) if *reached == signed => self.end = Some(line),
            Some(reached) => {
                let signed = signed.sequence;
                let found = reached.sequence;
                return Err(ExportProblem::OtherHead { signed, found });
            }
        }
        Ok(())
    }

    /// Completes the verification. Returns the signed head of the log, with its public key.
    pub fn finish(&self) -> Result<&HeadLine, ExportProblem> {
        match (&self.start, &self.end) {
            (None, _) => Err(ExportProblem::Incomplete("beginning")),
            (Some(start), Some(end))
                if start.public_key == end.public_key && is_later(&start.head, &end.head) =>
            {
                Ok(end)
            }
            (Some(_), Some(_)) => {
                Err(malformed("the first and the last head belong to different logs"))
            }
            (Some(_), None) => Err(ExportProblem::Incomplete("end")),
        }
    }
}

fn is_later(start: &SignedHead, end: &SignedHead) -> bool {
    start.tenant_id == end.tenant_id && start.epoch <= end.epoch
}

fn malformed(problem: impl ToString) -> ExportProblem {
    ExportProblem::Malformed(problem.to_string())
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Line {
    details: BTreeMap<String, serde_json::Value>,
    event_type: String,
    hash_chain: String,
    id: String,
    ip_address: Option<Value>,
    organization_id: Option<String>,
    salt: Option<String>,
    sequence: u64,
    timestamp: String,
    user_agent: Option<Value>,
    user_id: Option<String>,
}

/// A personal value.
#[derive(Deserialize)]
#[serde(untagged)]
enum Value {
    Text(String),
    Digest { digest: String },
}

impl Value {
    fn into_personal(self) -> Option<Personal> {
        match self {
            Self::Text(text) => Some(Personal::Kept(text)),
            Self::Digest { digest } => bytes(&digest, "").map(Personal::Erased),
        }
    }
}

fn parse_detail(name: &str, value: serde_json::Value) -> Option<Detail> {
    if PERSONAL_DETAILS.contains(&name) {
        return serde_json::from_value::<Value>(value).ok()?.into_personal().map(Detail::Personal);
    }
    // The canonical form would round a number above 2^53.
    Some(value.as_u64().map_or_else(|| Detail::json(&value), Detail::Number))
}

/// Reads the event of a line, which must be written exactly as `to_line` does.
fn parse(text: &str) -> Result<Event, ExportProblem> {
    let line: Line = serde_json::from_str(text).map_err(malformed)?;
    let event = line.into_event().ok_or_else(|| malformed("a field with another type"))?;
    // A salt that protects nothing would be covered by no hash.
    let has_value = event.personal_values().any(|value| matches!(value, Personal::Kept(_)));
    if event.salt.is_some() != has_value {
        return Err(malformed("a personal value without a salt, or a salt without a value"));
    }
    if canonical::write(&event, Form::Exported) != text.as_bytes() {
        return Err(malformed("another form of JSON"));
    }
    Ok(event)
}

impl Line {
    fn into_event(self) -> Option<Event> {
        let personal = |value: Option<Value>| value.map(Value::into_personal);
        let details = self.details.into_iter().map(|(name, value)| {
            let detail = parse_detail(&name, value)?;
            Some((name, detail))
        });
        Some(Event {
            id: self.id.parse().ok()?,
            sequence: self.sequence,
            // A line has no epoch, and its hash needs none.
            epoch: 0,
            user: self.user_id.map(|text| text.parse()).transpose().ok()?,
            organization: self.organization_id.map(|text| text.parse()).transpose().ok()?,
            audience: Vec::new(),
            time: self.timestamp.parse().ok()?,
            ip_address: transpose(personal(self.ip_address))?,
            user_agent: transpose(personal(self.user_agent))?,
            details: details.collect::<Option<_>>()?,
            snapshot: None,
            salt: transpose(self.salt.map(|salt| bytes(&salt, "")))?,
            hash: bytes(&self.hash_chain, VERSION)?,
            name: self.event_type,
        })
    }
}

/// `None` if there is a value that could not be read.
fn transpose<T>(value: Option<Option<T>>) -> Option<Option<T>> {
    match value {
        Some(None) => None,
        Some(value) => Some(value),
        None => Some(None),
    }
}

fn bytes<const N: usize>(text: &str, prefix: &str) -> Option<[u8; N]> {
    URL_SAFE_NO_PAD.decode(text.strip_prefix(prefix)?).ok()?.try_into().ok()
}
