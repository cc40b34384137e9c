//! Lines of `POST /tenant/import`, and files that already have this format.

use std::io::BufRead;

use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::export::{Sink, Source, TenantData};
use crate::input::{FileError, Input};
use crate::user::{ExportedUser, ImportLine, Problem, elements, text};

/// The type of a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LineType {
    Permission,
    Organization,
    Role,
    User,
}

/// A line that is ready for the node.
pub struct ExportedLine {
    pub subject: Subject,
    /// Former ids of the organizations that it defines or names.
    pub organizations: Vec<String>,
    /// JSON without a line ending.
    pub content: Vec<u8>,
}

/// The values that a report shows about a line.
pub enum Subject {
    User(Box<ExportedUser>),
    Resource(Resource),
}

/// A permission, organization or role.
pub struct Resource {
    pub line_type: LineType,
    /// The identifier of its line.
    pub id: String,
    /// Former id of the organization of a custom role.
    pub organization: Option<String>,
    pub problems: Vec<Problem>,
}

impl ExportedLine {
    /// Encodes a line, with the problems of its translation.
    pub fn new(line: &Value, problems: Vec<Problem>) -> Self {
        Self::with_content(line, line.to_string().into_bytes(), problems)
    }

    fn with_content(line: &Value, content: Vec<u8>, problems: Vec<Problem>) -> Self {
        let line_type = LineType::deserialize(&line["type"]).unwrap_or(LineType::User);
        let (identifier, organization) = match line_type {
            LineType::Permission => ("id", None),
            LineType::Organization => ("formerId", text(&line["formerId"])),
            LineType::Role => ("key", text(&line["organization"])),
            LineType::User => {
                let memberships = elements(&line["memberships"]).iter();
                let organizations =
                    memberships.filter_map(|one| text(&one["organization"])).collect();
                let user = ExportedUser { problems, ..reported_user(line) };
                return Self { subject: Subject::User(user.into()), organizations, content };
            }
        };
        let id = text(&line[identifier]).unwrap_or_default();
        let organizations = Vec::from_iter(organization.clone());
        let organization = organization.filter(|_| line_type == LineType::Role);
        Self {
            subject: Subject::Resource(Resource { line_type, id, organization, problems }),
            organizations,
            content,
        }
    }
}

/// The values of a user that a summary names or counts.
fn reported_user(line: &Value) -> ExportedUser {
    let id = ["formerId", "externalId", "id"].into_iter().find_map(|name| text(&line[name]));
    let is_kept = |id: &String| line["formerId"].is_null() && id.starts_with(UserId::PREFIX);
    let user = ExportedUser::from(ImportLine {
        external_id: id.unwrap_or_default(),
        email: text(&line["email"]),
        username: text(&line["username"]),
        password_hash: text(&line["passwordHash"]),
        totp_secret: text(&line["totpSecret"]),
        identities: Deserialize::deserialize(&line["identities"]).unwrap_or_default(),
        ..ImportLine::default()
    });
    ExportedUser { kept_id: text(&line["id"]).filter(is_kept), ..user }
}

/// Files from `janua users export` or from a script. The node judges each line, so they pass unchanged.
#[derive(Default)]
pub struct JanuaLines(Vec<ExportedLine>);

impl Source for JanuaLines {
    fn read(&mut self, mut input: Input, _: &mut Sink<'_>) -> Result<(), FileError> {
        let mut has_object = false;
        for number in 1_u64.. {
            let mut bytes = Vec::new();
            if input.read_until(b'\n', &mut bytes)? == 0 {
                break;
            }
            let content = bytes.trim_ascii();
            let line = match serde_json::from_slice::<Value>(content) {
                _ if content.is_empty() => continue,
                Err(error) if error.is_eof() && !bytes.ends_with(b"\n") => {
                    return Err(FileError::truncated());
                }
                Ok(line) if line.is_object() => {
                    has_object = true;
                    line
                }
                _ => serde_json::json!({ "id": format!("line {number}") }),
            };
            self.0.push(ExportedLine::with_content(&line, content.into(), Vec::new()));
        }
        if has_object {
            Ok(())
        } else {
            Err(FileError::new("does not have one JSON object on each line"))
        }
    }

    fn finish(&mut self) -> Result<TenantData, &'static str> {
        let lacks_email = |line: &ExportedLine| matches!(&line.subject, Subject::User(user) if user.line.email.is_none() && user.line.username.is_some());
        let needs_optional_email = self.0.iter().any(lacks_email);
        Ok(TenantData {
            needs_optional_email,
            lines: std::mem::take(&mut self.0),
            ..TenantData::default()
        })
    }
}
