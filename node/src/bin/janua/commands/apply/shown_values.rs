//! The values of a document that a plan may print.
//!
//! Invariant: a plan prints no secret, and no content of a file, because plans end up in CI logs. Hiding only
//! the secret fields is not enough, since a secret may be put into any field by mistake.

use janua::document::{Document, Reference, pointer_to, references, sections};
use janua_api::configuration::SETTINGS;
use reqwest::Url;
use serde_json::{Value, json};

/// Returns the document with the values of the variables that are no secret. Other references stay as written.
pub fn of_document(document: &Document) -> Value {
    let mut shown = without_secrets(&document.written);
    let mut variables = Vec::new();
    let mut secrets = Vec::new();
    for (steps, reference) in references(&document.written) {
        let pointer = pointer_to(&steps);
        let value = document.resolved.pointer(&pointer).and_then(Value::as_str).unwrap_or_default();
        if shown.pointer(&pointer).and_then(Reference::of).is_none() {
            secrets.push(value);
        } else if matches!(reference, Reference::Variable(name) if !looks_secret(name, value)) {
            variables.push((pointer, value));
        }
    }
    for (pointer, value) in variables {
        if !secrets.iter().any(|secret| !secret.is_empty() && value.contains(secret))
            && let Some(place) = shown.pointer_mut(&pointer)
        {
            *place = value.into();
        }
    }
    without_images(shown)
}

/// Replaces each image of a document by its type and size.
pub fn without_images(mut document: Value) -> Value {
    let branding = document.pointer_mut("/settings/branding").and_then(Value::as_object_mut);
    for (_, value) in branding.into_iter().flatten() {
        let image =
            value.as_str().and_then(|url| url.strip_prefix("data:")?.split_once(";base64,"));
        if let Some((media_type, content)) = image {
            let bytes = content.trim_end_matches('=').len() * 3 / 4;
            *value = format!("({media_type}, {bytes} bytes)").into();
        }
    }
    document
}

/// True if the name or the value of a variable is typical of a secret.
fn looks_secret(name: &str, value: &str) -> bool {
    let name = name.to_ascii_uppercase();
    ["SECRET", "PASSWORD"].iter().any(|word| name.contains(word))
        || ["KEY", "TOKEN"].iter().any(|word| name.ends_with(word))
        || ["jsk_", "jop_", "PRIVATE KEY"].iter().any(|mark| value.contains(mark))
        || Url::parse(value).is_ok_and(|url| url.password().is_some() || url.query().is_some())
}

fn without_secrets(document: &Value) -> Value {
    let mut document = document.clone();
    for path in SETTINGS.secrets {
        hide(&mut document[SETTINGS.name], path);
    }
    for section in sections() {
        for path in section.outline.secrets {
            hide(&mut document[section.outline.name], &format!("*.{path}"));
        }
    }
    document
}

/// Replaces the fields at a path, in which `*` is any name.
fn hide(value: &mut Value, path: &str) {
    if path.is_empty() {
        *value = json!("(secret)");
    }
    for item in value.as_array_mut().into_iter().flatten() {
        hide(item, path);
    }
    let (first, rest) = path.split_once('.').unwrap_or((path, ""));
    for (name, field) in value.as_object_mut().into_iter().flatten() {
        if first == "*" || first == name.as_str() {
            hide(field, rest);
        }
    }
}
