//! A tenant's configuration document as a file, for `janua apply` and for the start of a node.

mod blank;
mod location;

use std::cmp::Reverse;
use std::path::{Path, PathBuf};
use std::{env, fmt, fs};

use janua_api::configuration::{SETTINGS, check_form, data_url};
use janua_base::ids::TenantId;
use janua_http::configuration::SectionType;
use serde::Serialize;
use serde_json::{Value, json};

pub use self::location::follow;

/// Path of the endpoints that export and apply a document.
pub const PATH: &str = "/tenant/configuration";

/// Fields of resources with keys that a tenant chooses. `claims: {env: production}` is data, and no reference.
const MAPS: [&str; 3] = ["claims", "appMetadata", "headers"];

/// A parsed file.
pub struct Document {
    file: PathBuf,
    text: String,
    /// The content with its references `{env: NAME}` and `{file: PATH}`.
    pub written: Value,
    /// The content with the values of the references.
    pub resolved: Value,
    /// The tenant that it names.
    pub tenant: Option<TenantId>,
}

/// A reason for which a document is refused.
#[derive(Debug, Clone, Serialize)]
pub struct Fault {
    file: String,
    line: Option<usize>,
    path: Option<String>,
    /// The error code of the API, if the node has found the fault.
    code: Option<String>,
    message: String,
}

impl Fault {
    fn new(file: &Path, message: impl fmt::Display) -> Self {
        let file = file.display().to_string();
        let message = message.to_string();
        Self { file, line: None, path: None, code: None, message }
    }

    /// True if the file itself is wrong, and not only in conflict with stored state.
    pub(crate) fn is_of_file(&self) -> bool {
        matches!(self.code.as_deref(), None | Some("validation_error" | "payload_too_large"))
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.line.map(|line| format!(":{line}")).unwrap_or_default();
        let path = self.path.as_ref().map(|path| format!("{path}: ")).unwrap_or_default();
        let code = self.code.as_ref().map(|code| format!(" ({code})")).unwrap_or_default();
        write!(f, "{}{line}: {path}{}{code}", self.file, self.message)
    }
}

impl Document {
    /// Reads a file in YAML or JSON, and resolves its references.
    pub fn read(file: &Path) -> Result<Self, Vec<Fault>> {
        let text = fs::read_to_string(file)
            .map_err(|error| vec![Fault::new(file, format!("cannot be read: {error}"))])?;
        let malformed = |error: yaml_serde::Error| {
            vec![Fault { line: error.location().map(|at| at.line()), ..Fault::new(file, &error) }]
        };
        let written = parse(&text).map_err(malformed)?;
        if !written.is_object() {
            return Err(vec![Fault::new(file, "must be a mapping, such as `tenant: default`")]);
        }
        let blanks = blank::find(&text).map_err(malformed)?;
        let resolved = written.clone();
        let mut document = Self { file: file.into(), text, written, resolved, tenant: None };
        document.refuse_blanks(&blanks)?;
        document.resolve()?;
        if let Some(name) = document.resolved.get("tenant") {
            let name = name.as_str().and_then(|name| name.parse().ok());
            let invalid = || vec![document.fault("tenant", "must be a slug or an id")];
            document.tenant = Some(name.ok_or_else(invalid)?);
        }
        Ok(document)
    }

    /// Refuses each field and setting that has nothing after its colon.
    ///
    /// Invariant: only an explicit `null` selects a default, because a blank is usually an accident. A
    /// template with a missing variable leaves `registration:`, and commenting out the last group leaves
    /// `allow:`. The defaults of both would admit everybody.
    fn refuse_blanks(&self, blanks: &[Vec<String>]) -> Result<(), Vec<Fault>> {
        let rule = "is blank; write a value, or null for the default";
        let refused = blanks.iter().filter(|steps| !may_be_blank(steps));
        let faults: Vec<_> = refused.map(|steps| self.fault(&steps.join("."), rule)).collect();
        if faults.is_empty() { Ok(()) } else { Err(faults) }
    }

    /// Finds `${NAME}` in secrets and URLs. Every reader of the file would know such a secret.
    fn placeholders(&self, value: &Value, path: &str, field: &str, faults: &mut Vec<Fault>) {
        let has_placeholder =
            |text: &str| text.split_once("${").is_some_and(|it| it.1.contains('}'));
        if value.as_str().is_some_and(has_placeholder) && is_secret_or_url(field) {
            faults.push(self.fault(&path[1..], "is a placeholder; write {env: NAME}"));
        }
        for (key, child) in location::children(value) {
            // The items of a list, and the headers of a webhook, belong to their field.
            let field = if value.is_array() || field == "headers" { field } else { &key };
            if !path.is_empty() || key != "texts" {
                self.placeholders(child, &format!("{path}.{key}"), field, faults);
            }
        }
    }

    fn resolve(&mut self) -> Result<(), Vec<Fault>> {
        let mut faults = Vec::new();
        self.placeholders(&self.written, "", "", &mut faults);
        for (steps, reference) in references(&self.written) {
            let pointer = pointer_to(&steps);
            match reference.read(&self.file) {
                Ok(text) => {
                    let number = text.parse::<u64>().ok().filter(|_| pointer == "/revision");
                    if let Some(place) = self.resolved.pointer_mut(&pointer) {
                        *place = number.map_or(Value::String(text), Value::from);
                    }
                }
                Err(message) => faults.push(self.fault(&steps.join("."), &message)),
            }
        }
        if faults.is_empty() { Ok(()) } else { Err(faults) }
    }

    /// Finds the faults that show without a tenant, such as unknown fields.
    pub fn check_form(&self) -> Result<(), Vec<Fault>> {
        check_form(&sections(), self.resolved.clone())
            .map_err(|error| self.faults(&json!({ "details": error.details() })))
    }

    /// Returns the request that creates the tenant, unless the document has a fault that shows without a tenant. The name
    /// is also the id, so the file determines the issuer.
    ///
    /// Invariant: the tenant is created with `registration: closed`. The cluster serves it at once, and it remains if the
    /// document is refused, so strangers could otherwise register under the default settings.
    pub fn new_tenant(&self, name: &TenantId) -> Result<Value, Vec<Fault>> {
        self.check_form()?;
        let settings = json!({ "registration": "closed" });
        Ok(json!({ "id": name.as_str(), "slug": name.as_str(), "settings": settings }))
    }

    /// Returns the change that gives a new tenant the default `registration` after its first document, unless this sets it.
    pub fn opening(&self) -> Option<Value> {
        let is_set =
            self.resolved.pointer("/settings/registration").is_some_and(|it| !it.is_null());
        (!is_set).then(|| json!({ "settings": { "registration": null } }))
    }

    /// Creates the fault of a field, with its line.
    pub fn fault(&self, path: &str, message: &str) -> Fault {
        let line = location::line(&self.text, &follow(&self.written, path).0);
        Fault { line, path: Some(path.into()), ..Fault::new(&self.file, message) }
    }

    /// Converts `error` of a response.
    pub fn faults(&self, error: &Value) -> Vec<Fault> {
        let details = error["details"].as_array().into_iter().flatten();
        let mut faults: Vec<_> = details
            .filter_map(|one| one["field"].as_str().zip(one["message"].as_str()))
            .map(|(path, message)| self.fault(path, &self.without_values(path, message)))
            .collect();
        if faults.is_empty() {
            let message = error["message"].as_str().unwrap_or("is refused");
            faults.push(Fault::new(&self.file, self.without_values("", message)));
        }
        let code = error["code"].as_str().map(str::to_owned);
        faults.into_iter().map(|fault| Fault { code: code.clone(), ..fault }).collect()
    }

    /// Replaces the values of references in the message about a field by the references as written.
    ///
    /// Invariant: an error shows the reference instead of its value, in every field. Otherwise a secret that
    /// was put into the wrong field by mistake would be printed to the log.
    fn without_values(&self, path: &str, message: &str) -> String {
        let field = follow(&self.written, path).0;
        let mut found = Vec::new();
        for (steps, reference) in references(&self.written) {
            let value = self.resolved.pointer(&pointer_to(&steps)).and_then(Value::as_str);
            if let Some(value) = value.filter(|value| !value.is_empty())
                && steps.starts_with(&field)
            {
                found.push((value, reference.to_string()));
            }
        }
        // One value may contain another.
        found.sort_by_key(|(value, _)| Reverse(value.len()));
        // The node shortens a long message, which leaves parts of a value.
        if let Some((_, reference)) = found.first().filter(|_| message.contains('…')) {
            return format!("{reference} is not valid");
        }
        let mut shown = message.to_owned();
        for (value, reference) in found {
            shown = shown.replace(value, &reference);
        }
        shown
    }
}

/// True for a whole section, and for a resource without fields, such as `admins:` among the groups.
fn may_be_blank(steps: &[String]) -> bool {
    match steps {
        [name] => !["tenant", "source", "revision"].contains(&name.as_str()),
        [section, _] => section != SETTINGS.name,
        _ => false,
    }
}

/// True for the name of a field with secrets or URLs.
fn is_secret_or_url(field: &str) -> bool {
    let field = field.to_ascii_lowercase();
    let parts = ["secret", "password", "key", "headers", "url", "uri", "origin", "issuer"];
    field == "identifier" || parts.iter().any(|part| field.contains(part))
}

/// Returns the JSON Pointer (RFC 6901) of keys and indexes.
pub fn pointer_to(steps: &[String]) -> String {
    let escape = |step: &String| format!("/{}", step.replace('~', "~0").replace('/', "~1"));
    steps.iter().map(escape).collect()
}

/// Returns the sections of resources that this program has.
pub fn sections() -> Vec<SectionType> {
    crate::endpoints().into_iter().flat_map(|capability| capability.sections).collect()
}

/// Parses YAML with its merge keys. A repeated key is an error.
fn parse(text: &str) -> Result<Value, yaml_serde::Error> {
    let mut value: yaml_serde::Value = yaml_serde::from_str(text)?;
    value.apply_merge()?;
    serde_json::to_value(value).map_err(serde::de::Error::custom)
}

/// A value that comes from outside the document.
pub enum Reference<'a> {
    /// `{env: NAME}`
    Variable(&'a str),
    /// `{file: PATH}`
    File(&'a str),
}

impl fmt::Display for Reference<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Variable(name) => write!(f, "{{env: {name}}}"),
            Self::File(path) => write!(f, "{{file: {path}}}"),
        }
    }
}

impl<'a> Reference<'a> {
    /// Recognizes a reference.
    pub fn of(value: &'a Value) -> Option<Self> {
        value.as_object().filter(|fields| fields.len() == 1)?;
        value["env"].as_str().map(Self::Variable).or(value["file"].as_str().map(Self::File))
    }

    fn read(&self, document: &Path) -> Result<String, String> {
        match self {
            // CI systems pass a missing secret as an empty variable, which would remove some secrets.
            Self::Variable(name) => env::var(name)
                .ok()
                .filter(|text| !text.is_empty())
                .ok_or_else(|| format!("the environment variable {name} is not set, or empty")),
            Self::File(path) => {
                let path = document.with_file_name(path);
                let content = fs::read(&path)
                    .map_err(|error| format!("{} cannot be read: {error}", path.display()))?;
                if let Some(image) = data_url(&content) {
                    return Ok(image);
                }
                let text = String::from_utf8(content).map_err(|_| {
                    format!(
                        "{} is neither a text in UTF-8 nor a PNG, JPEG or WebP file",
                        path.display()
                    )
                })?;
                // A failed command leaves an empty file. An empty `issuer`, for example, admits every Microsoft account.
                if text.trim().is_empty() {
                    return Err(format!("{} is empty; write the value into it", path.display()));
                }
                Ok(text.strip_suffix("\r\n").or(text.strip_suffix('\n')).unwrap_or(&text).into())
            }
        }
    }
}

/// Returns the references of a document, each with the keys and indexes that lead to it.
pub fn references(document: &Value) -> Vec<(Vec<String>, Reference<'_>)> {
    let mut found = Vec::new();
    let mut pending = vec![(Vec::<String>::new(), document)];
    while let Some((parents, value)) = pending.pop() {
        for (key, child) in location::children(value) {
            if is_free_json(&parents, &key) {
                continue;
            }
            let is_map = MAPS.contains(&key.as_str());
            let steps = [parents.as_slice(), &[key]].concat();
            match Reference::of(child) {
                Some(reference) if !is_map => found.push((steps, reference)),
                _ => pending.push((steps, child)),
            }
        }
    }
    found
}

/// True for a field of a resource that stores any JSON.
///
/// Invariant: references are not resolved in such a field. Otherwise a tenant could store JSON that looks
/// like a reference, and applying its export would send it the operator's environment variables.
fn is_free_json(parents: &[String], key: &str) -> bool {
    match parents {
        [_, _] => key == "jwks",
        [_, _, field, _] => field == "federation" && key == "claims",
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "\
revision: {file: number}
clients:
  a: &common
    secret: {file: secret}
    claims: {env: production}
  a.b:
    <<: *common
    redirectUris:
      - one
      - two
";

    /// Reads a text beside the file `empty`, and returns its faults as `LINE PATH`.
    fn faults_of(text: &str) -> Vec<String> {
        let directory = tempfile::tempdir().expect("a directory");
        let file = directory.path().join("acme.yaml");
        fs::write(&file, text).expect("a file");
        fs::write(directory.path().join("empty"), "\n").expect("a file");
        let faults = Document::read(&file).err().unwrap_or_default();
        let place = |fault: Fault| {
            format!("{} {}", fault.line.unwrap_or_default(), fault.path.unwrap_or_default())
        };
        faults.into_iter().map(place).collect()
    }

    #[test]
    fn a_blank_field_or_setting_is_refused_with_its_line() {
        for (text, fault) in [
            ("settings:\n  registration:\n  botProtection: always", "2 settings.registration"),
            ("settings: {login: {mfa: }}", "1 settings.login.mfa"),
            ("clients:\n  wiki:\n    access:\n    name: Wiki", "3 clients.wiki.access"),
            (
                "clients:\n  wiki:\n    access:\n      allow:\n        # groups: [staff]",
                "4 clients.wiki.access.allow",
            ),
            (
                "resourceServers:\n  api:\n    scopes:\n      - name: a\n      - groups:",
                "5 resourceServers.api.scopes.1.groups",
            ),
            ("clients:\n  wiki:\n    <<: {access: }", "2 clients.wiki.access"),
            ("source: git\nrevision:", "2 revision"),
        ] {
            assert_eq!(faults_of(text), [fault], "{text}");
        }
    }

    #[test]
    fn a_written_null_a_blank_section_and_a_resource_without_fields_are_accepted() {
        for text in [
            "settings: {registration: null, login: ~, applicationUrl: ''}",
            r#"{"clients": {"wiki": {"access": {"allow": null}}}}"#,
            "settings:\nclients:\ngroups:\n  admins:\n  7:",
        ] {
            assert_eq!(faults_of(text), Vec::<String>::new(), "{text}");
        }
    }

    #[test]
    fn a_reference_to_an_empty_file_is_refused() {
        let text = "settings: {oauth: {microsoft: {issuer: {file: empty}}}}";
        assert_eq!(faults_of(text), ["1 settings.oauth.microsoft.issuer"]);
    }

    #[test]
    fn free_json_has_no_references() {
        let stored = json!({ "stage": { "env": "JANUA_OPERATOR_TOKEN" } });
        let client = json!({ "jwks": { "keys": [stored] }, "federation": [{ "claims": stored }] });
        assert!(references(&json!({ "clients": { "job": client } })).is_empty());
    }

    #[test]
    fn references_are_resolved_and_a_path_leads_to_its_line() {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in [("acme.yaml", TEXT), ("number", "7\n"), ("secret", "8\n\n")] {
            fs::write(directory.path().join(name), text).unwrap();
        }
        let document = Document::read(&directory.path().join("acme.yaml")).unwrap();
        assert_eq!(document.resolved["revision"], 7);
        assert_eq!(
            document.resolved["clients"]["a.b"],
            json!({ "secret": "8\n", "claims": { "env": "production" }, "redirectUris": ["one", "two"] })
        );
        for (path, line) in [
            ("revision", Some(1)),
            ("clients.a.claims", Some(5)),
            ("clients.a.absent", Some(3)),
            ("clients.a.b.secret", Some(6)),
            ("clients.a.b.redirectUris", Some(8)),
            ("clients.a.b.redirectUris.0", Some(9)),
            ("clients.a.b.redirectUris[1]", Some(10)),
            ("groups.absent", None),
        ] {
            assert_eq!(document.fault(path, "").line, line, "{path}");
        }
    }
}
