//! Canonical JSON of events (RFC 8785): the keys are sorted, and there is no space between them.
//!
//! It is written directly, because the chain hashes it for every event.

use std::fmt::Display;
use std::io::Write;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::{digest, hash_text};
use crate::frame::event::{Detail, Event, Personal};

/// The use of the text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// Input of the chain's hash: personal values are digests.
    Chained,
    /// Line of an export: with the personal values that are still stored, their salt, and the hash.
    Exported,
}

/// Writes an event.
pub(super) fn write(event: &Event, form: Form) -> Vec<u8> {
    let mut writer =
        Writer { out: Vec::with_capacity(640), form, salt: event.salt.unwrap_or_default() };
    let mut details: Vec<_> = event.details.iter().collect();
    details.sort_unstable_by(|(one, _), (other, _)| one.encode_utf16().cmp(other.encode_utf16()));
    writer.raw(b"{\"details\":{");
    for (index, (name, detail)) in details.into_iter().enumerate() {
        if index > 0 {
            writer.raw(b",");
        }
        writer.out.extend(text(name));
        writer.raw(b":");
        writer.detail(detail);
    }
    writer.raw(b"},\"eventType\":");
    writer.out.extend(text(&event.name));
    if form == Form::Exported {
        writer.plain("hashChain", Some(hash_text(&event.hash)));
    }
    writer.plain("id", Some(event.id));
    writer.personal("ipAddress", event.ip_address.as_ref());
    writer.plain("organizationId", event.organization);
    if let (Form::Exported, Some(salt)) = (form, event.salt) {
        writer.plain("salt", Some(URL_SAFE_NO_PAD.encode(salt)));
    }
    writer.key("sequence");
    writer.display(event.sequence);
    writer.plain("timestamp", Some(event.time));
    writer.personal("userAgent", event.user_agent.as_ref());
    writer.plain("userId", event.user);
    writer.raw(b"}");
    writer.out
}

/// Writes a text with quotation marks. The escapes of `serde_json` are those of RFC 8785 §3.2.2.2.
pub(super) fn text(text: &str) -> Vec<u8> {
    let mut out = Vec::with_capacity(text.len() + 2);
    // Writing to memory cannot fail.
    serde_json::to_writer(&mut out, text).ok();
    out
}

struct Writer {
    out: Vec<u8>,
    form: Form,
    salt: [u8; 16],
}

impl Writer {
    fn raw(&mut self, bytes: &[u8]) {
        self.out.extend_from_slice(bytes);
    }

    fn display(&mut self, value: impl Display) {
        // Writing to memory cannot fail.
        write!(self.out, "{value}").ok();
    }

    fn key(&mut self, name: &str) {
        self.raw(b",\"");
        self.raw(name.as_bytes());
        self.raw(b"\":");
    }

    /// Writes a field whose text needs no escapes.
    fn plain(&mut self, name: &str, value: Option<impl Display>) {
        self.key(name);
        match value {
            Some(value) => {
                self.raw(b"\"");
                self.display(value);
                self.raw(b"\"");
            }
            None => self.raw(b"null"),
        }
    }

    fn personal(&mut self, name: &str, value: Option<&Personal>) {
        self.key(name);
        match value {
            Some(value) => self.personal_value(value),
            None => self.raw(b"null"),
        }
    }

    fn detail(&mut self, detail: &Detail) {
        match detail {
            Detail::Text(value) => self.out.extend(text(value)),
            Detail::Number(number) => self.display(number),
            Detail::Flag(flag) => self.display(flag),
            Detail::Personal(value) => self.personal_value(value),
            Detail::Json(json) => self.raw(json.as_bytes()),
            // Writing to memory cannot fail.
            Detail::List(ids) => drop(serde_json::to_writer(&mut self.out, ids)),
        }
    }

    fn personal_value(&mut self, value: &Personal) {
        match value {
            Personal::Kept(value) if self.form == Form::Exported => self.out.extend(text(value)),
            value => {
                self.raw(b"{\"digest\":\"");
                let digest = URL_SAFE_NO_PAD.encode(digest(&self.salt, value));
                self.raw(digest.as_bytes());
                self.raw(b"\"}");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::frame::event_type::EventType;

    #[test]
    fn the_text_is_canonical() {
        for event_type in EventType::all() {
            let mut event = event_type.example();
            event.ip_address = Some(Personal::Kept("192.0.2.1".into()));
            event.user_agent =
                Some(Personal::Kept("a \"quoted\" \u{1f} \u{e9} \u{1f600} / \\ agent".into()));
            event.salt = Some([3; 16]);
            for form in [Form::Chained, Form::Exported] {
                let text = write(&event, form);
                let value: Value = serde_json::from_slice(&text).expect("JSON");
                let canonical = serde_json_canonicalizer::to_vec(&value).expect("canonical JSON");
                assert_eq!(String::from_utf8(text), String::from_utf8(canonical));
            }
        }
    }
}
