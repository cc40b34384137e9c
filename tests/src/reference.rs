//! Parser of the API reference: its sections with their example requests and responses.

use std::fs;

use serde_json::Value;

use crate::program::workspace;

/// One `### METHOD /path` section.
#[derive(Debug, Clone)]
pub struct Section {
    /// `POST`
    pub method: String,
    /// `/sessions/{sessionId}`, in the form of the endpoint declarations.
    pub path: String,
    /// The example request.
    pub request: Option<Value>,
    /// The example response with its status.
    pub response: Option<(u16, Value)>,
}

/// Returns all sections in the order of the document.
pub fn sections() -> Vec<Section> {
    let text = fs::read_to_string(workspace().join("tests/contract/reference.md"));
    let text = text.expect("the reference lies in tests/contract");
    let mut sections = Vec::new();
    for part in text.split("\n### ").skip(1) {
        let (title, body) = part.split_once('\n').unwrap_or((part, ""));
        let Some((method, path)) = title.split_once(' ').filter(|(_, path)| path.starts_with('/'))
        else {
            continue;
        };
        sections.push(Section {
            method: method.into(),
            path: braces(path.trim()),
            request: example(body, "**Request:**").map(|(_, value)| value),
            response: example(body, "**Response (").map(|(after, value)| (status(after), value)),
        });
    }
    sections
}

/// Converts `:name` to `{name}`.
fn braces(path: &str) -> String {
    let parts = path.split('/').map(|part| match part.strip_prefix(':') {
        Some(name) => format!("{{{name}}}"),
        None => part.into(),
    });
    parts.collect::<Vec<_>>().join("/")
}

fn status(after_label: &str) -> u16 {
    let (number, _) = after_label.split_once(')').expect("Response (STATUS)");
    number.parse().expect("a status")
}

/// Returns the JSON block after a label, and the text after the label.
fn example<'a>(body: &'a str, label: &str) -> Option<(&'a str, Value)> {
    let (_, after) = body.split_once(label)?;
    let (between, block) = after.split_once("```json\n")?;
    if between.contains("**") && !between.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let (json, _) = block.split_once("\n```")?;
    Some((after, serde_json::from_str(json).expect("the example is JSON")))
}

/// Additional fields of responses, each with its reason.
const BEYOND: &[(&str, &str)] = &[
    (".data.excludeCredentials", "WebAuthn §5.4.3: an authenticator makes no second passkey"),
    (".data.authenticatorSelection", "WebAuthn §5.4.4: what the request asked for"),
    (".data.ordering", "how later events wait can be chosen"),
    (".data.organizationId", "a user creates webhooks of an organization"),
    (".data.hasPassword", "a password may have been removed"),
    (".data.deviceToken", "a known device has its own lockout counter"),
    (".data.passwordRemoved", "the address of the example was never verified before"),
    (".data.backlog", "health of a webhook"),
    (".data.lastSuccessAt", "health of a webhook"),
    (".data.failingSince", "health of a webhook"),
    (".data.webhooks[0].backlog", "as for one webhook"),
    (".data.webhooks[0].lastSuccessAt", "as for one webhook"),
    (".data.webhooks[0].failingSince", "as for one webhook"),
    (".data.names", "the names for the ids in events"),
    (".data.storageQuota", "a server sets it for an organization"),
    (".data.storageUsed", "the use of that quota"),
    (".data.externalId", "a server sets it for an organization"),
    (".data.metadata is not in", "a server sets it for an organization"),
    (".data.features", "a server grants them to an organization"),
    (".data.organizations[0].features", "as for one organization"),
    (".data.members[0].roles", "a member can have several roles"),
    (".data.members[0].roleSource", "either people or groups decide the roles"),
    (".data.organizations[0].userRoles", "as for a member"),
    (".data.maxMembers", "a server sets it for an organization"),
    (".data.organizations[0].externalId", "as for one organization"),
    (".data.organizations[0].metadata", "as for one organization"),
    (".data.seatsUsed", "the members that count for maxMembers"),
    (".data.organizations[0].seatsUsed", "as for one organization"),
    (".data.organizations[0].maxMembers", "as for one organization"),
];

/// Compares a response with an example: the same fields at every depth, and values of the same
/// type. A value of the response may be null.
pub fn differences(example: &Value, answer: &Value) -> Vec<String> {
    let mut wrong = differences_at(example, answer, "");
    wrong.retain(|what| !BEYOND.iter().any(|(field, _)| what.starts_with(field)));
    wrong
}

fn differences_at(example: &Value, answer: &Value, at: &str) -> Vec<String> {
    match (example, answer) {
        (Value::Object(wanted), Value::Object(found)) => {
            let missing = wanted.keys().filter(|key| !found.contains_key(*key));
            let missing = missing.map(|key| format!("{at}.{key} is missing"));
            let extra = found.keys().filter(|key| !wanted.contains_key(*key));
            let extra = extra.map(|key| format!("{at}.{key} is not in the reference"));
            let inside =
                wanted.iter().filter(|(key, _)| *key != "metadata").flat_map(|(key, value)| {
                    let answer = found.get(key);
                    answer.map_or(vec![], |answer| {
                        differences_at(value, answer, &format!("{at}.{key}"))
                    })
                });
            missing.chain(extra).chain(inside).collect()
        }
        (Value::Array(wanted), Value::Array(found)) => match (wanted.first(), found.first()) {
            (Some(wanted), Some(found)) => differences_at(wanted, found, &format!("{at}[0]")),
            _ => vec![],
        },
        (_, Value::Null) => vec![],
        (wanted, found) if std::mem::discriminant(wanted) == std::mem::discriminant(found) => {
            vec![]
        }
        (wanted, found) => vec![format!("{at} is {found}, in the reference {wanted}")],
    }
}
