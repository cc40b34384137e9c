//! The layers of a configuration: defaults, file, environment, flags. This module contains the
//! known keys and the source of each value; `values` parses the values.
//!
//! Decision: the shipped `cluster.toml` *is* the layer of defaults, so that the documented defaults
//! and the real ones cannot differ.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use toml::{Table, Value};

use super::problem::{Problem, Source};
use super::values::Setting;

/// The file that documents every key.
pub const DEFAULTS: &str = include_str!("../../../cluster.toml");

/// The keys of `[oauth.NAME]`. They have no defaults, because operators choose the names.
const OAUTH_KEYS: [&str; 12] = [
    "client_id",
    "client_secret",
    "team_id",
    "key_id",
    "private_key",
    "issuer",
    "base_url",
    "redirect_uris",
    "ca_file",
    "trusted_audiences",
    "trust_email",
    "require_nonce",
];

#[derive(Debug)]
struct Entry {
    value: Value,
    source: Source,
}

/// The effective value of every key, and the problems that were found.
#[derive(Debug)]
pub struct Layers {
    defaults: BTreeMap<String, Value>,
    entries: BTreeMap<String, Entry>,
    /// The keys that were read; true for those of paths.
    read: BTreeMap<String, bool>,
    problems: Vec<Problem>,
}

impl Layers {
    /// The defaults alone.
    pub fn new() -> Self {
        let table: Table = DEFAULTS.parse().expect("cluster.toml parses, as a test shows");
        let mut defaults = BTreeMap::new();
        for (key, value) in leaves("", table) {
            defaults.insert(key, value);
        }
        Self { defaults, entries: BTreeMap::new(), read: BTreeMap::new(), problems: Vec::new() }
    }

    /// Adds the values of a file.
    pub fn add_file(&mut self, path: &Path) {
        let source = Source::File(path.to_owned());
        let text = match std::fs::read_to_string(path) {
            Ok(text) => text,
            Err(error) => {
                let message = format!("the file cannot be read: {error}");
                return self.problems.push(Problem::new("", &source, message));
            }
        };
        match text.parse::<Table>() {
            Ok(table) => self.add_table(table, &source),
            Err(error) => {
                // Only place and reason: the quoted line may hold a secret.
                let line =
                    error.span().map_or(1, |span| 1 + text[..span.start].matches('\n').count());
                let message = format!("line {line} is not TOML: {}", error.message());
                self.problems.push(Problem::new("", &source, message));
            }
        }
    }

    /// Adds the values of a table.
    pub fn add_table(&mut self, table: Table, source: &Source) {
        for (key, value) in leaves("", table) {
            self.add(&key, value, source.clone());
        }
    }

    /// Adds the `JANUA_SECTION__KEY` variables. Variables without `__` belong to other commands.
    ///
    /// Invariant: a key with single underscores is an error, or the node would start without its encryption key or its
    /// configuration document. Other names pass, because Kubernetes sets some for each service, such as `JANUA_HTTP_PORT`.
    pub fn add_environment(&mut self, variables: impl Iterator<Item = (String, String)>) {
        for (name, value) in variables {
            let Some(path) = name.strip_prefix("JANUA_").map(str::to_lowercase) else { continue };
            if path.contains("__") {
                self.add_text(&path.replace("__", "."), &value, Source::Variable(name));
            } else if let Some(key) = self.key_with_single_underscores(&path) {
                let meant = key.replace('.', "__").to_uppercase();
                let message = format!("the variable is JANUA_{meant}, with two underscores");
                self.problems.push(Problem::new(key, &Source::Variable(name), message));
            }
        }
    }

    /// Returns the key that a path such as `storage_key_file` spells.
    fn key_with_single_underscores(&self, path: &str) -> Option<String> {
        let of_provider = |key: &&str| {
            let name = path.strip_prefix("oauth_")?.strip_suffix(*key)?.strip_suffix('_')?;
            Some(format!("oauth.{name}.{key}"))
        };
        let known = self.keys().find(|key| key.replace('.', "_") == path);
        known.cloned().or_else(|| OAUTH_KEYS.iter().find_map(of_provider))
    }

    /// Adds one value in text form.
    ///
    /// Invariant: an empty variable or flag is an error for a key that restricts access. An unset variable in
    /// a shell or in Compose arrives as empty text, and would silently lift the restriction. In a file, an
    /// empty text is deliberate.
    pub fn add_text(&mut self, key: &str, value: &str, source: Source) {
        if value.is_empty() && restricts_access(key) {
            let message = "is empty, which would admit more people; give a value, or omit the key";
            return self.problems.push(Problem::new(key, &source, message));
        }
        self.add(key, Value::String(value.into()), source);
    }

    fn add(&mut self, key: &str, value: Value, source: Source) {
        let empty_section = matches!(&value, Value::Table(table) if table.is_empty());
        if empty_section && self.is_section(key) {
            return;
        }
        if self.is_known(key) {
            self.entries.insert(key.into(), Entry { value, source });
        } else {
            let message = format!("there is no such key; {}", self.suggestion(key));
            self.problems.push(Problem::new(key, &source, message));
        }
    }

    /// True if a layer above the defaults has a value for `key` that is not empty.
    pub fn is_given(&self, key: &str) -> bool {
        self.entries.get(key).is_some_and(|entry| entry.value.as_str() != Some(""))
    }

    /// Returns the values above the defaults, with or without those of `AWS_` variables.
    pub fn given(&self, includes_aws: bool) -> Table {
        let is_aws =
            |source: &Source| matches!(source, Source::Variable(name) if name.starts_with("AWS_"));
        let entries =
            self.entries.iter().filter(|(_, entry)| includes_aws || !is_aws(&entry.source));
        let values = entries.map(|(key, Entry { value, .. })| {
            (key.clone(), self.for_file(key, value).unwrap_or_else(|| value.clone()))
        });
        values.collect()
    }

    /// Converts text to an absolute path, or to the type of the key's default.
    fn for_file(&self, key: &str, value: &Value) -> Option<Value> {
        if self.read.get(key) == Some(&true) {
            return Some(std::path::absolute(value.as_str()?).ok()?.to_str()?.into());
        }
        match self.defaults.get(key)? {
            Value::Array(_) => <Vec<String> as Setting>::read(value).map(Value::from),
            Value::Boolean(_) => <bool as Setting>::read(value).map(Value::from),
            Value::Integer(_) => value.as_str()?.parse().ok().map(Value::Integer),
            _ => None,
        }
    }

    fn is_known(&self, key: &str) -> bool {
        match key.strip_prefix("oauth.").and_then(|rest| rest.split_once('.')) {
            Some((name, key)) => !name.is_empty() && OAUTH_KEYS.contains(&key),
            None => self.defaults.contains_key(key),
        }
    }

    fn is_section(&self, name: &str) -> bool {
        let prefix = format!("{name}.");
        name.starts_with("oauth") || self.defaults.keys().any(|key| key.starts_with(&prefix))
    }

    /// Suggests the keys of the section, or the existing sections.
    fn suggestion(&self, key: &str) -> String {
        let section = key.split('.').next().unwrap_or_default();
        if section == "oauth" {
            return format!("[oauth.NAME] has {}", OAUTH_KEYS.join(", "));
        }
        let prefix = format!("{section}.");
        let keys: Vec<_> =
            self.defaults.keys().filter_map(|key| key.strip_prefix(&prefix)).collect();
        if !keys.is_empty() {
            return format!("[{section}] has {}", keys.join(", "));
        }
        let sections = self.defaults.keys().filter_map(|key| Some(key.split_once('.')?.0));
        let sections: BTreeSet<_> = sections.chain(["oauth.NAME"]).collect();
        format!("the sections are {}", sections.into_iter().collect::<Vec<_>>().join(", "))
    }

    /// Reads the value of `key`. An invalid value is recorded as a problem and replaced by the
    /// default, so that other keys are checked as well.
    pub fn take<T: Setting>(&mut self, key: &str) -> T {
        self.read.insert(key.into(), T::PATH);
        if let Some(entry) = self.entries.get(key) {
            match T::read(&entry.value) {
                Some(value) => return value,
                None => {
                    let message = invalid_value::<T>(&entry.value);
                    self.problems.push(Problem::new(key, &entry.source, message));
                }
            }
        }
        let default = self.defaults.get(key).cloned().unwrap_or(Value::String(String::new()));
        T::read(&default)
            .unwrap_or_else(|| panic!("the default of {key} is allowed, as a test shows"))
    }

    /// Records a problem with the value of `key` unless `good`.
    pub fn require(&mut self, good: bool, key: &str, message: impl Into<String>) {
        if !good {
            self.problems.push(Problem::new(key, self.source_of(key), message));
        }
    }

    /// Returns the source of `key`, or of another key in its section.
    fn source_of(&self, key: &str) -> &Source {
        let section = &key[..=key.rfind('.').unwrap_or(0)];
        let neighbours = self.entries.iter().filter(|(other, _)| other.starts_with(section));
        let entry = self.entries.get(key).or_else(|| neighbours.map(|(_, entry)| entry).next());
        entry.map_or(&Source::Default, |entry| &entry.source)
    }

    /// Returns the names of all `[oauth.NAME]` sections.
    pub fn oauth_names(&self) -> BTreeSet<String> {
        let named = self.entries.keys().filter_map(|key| key.strip_prefix("oauth."));
        named.filter_map(|rest| Some(rest.split_once('.')?.0.to_owned())).collect()
    }

    /// Returns the problems in the order of the layers.
    pub fn into_problems(self) -> Vec<Problem> {
        self.problems
    }

    /// Returns the documented keys.
    pub fn keys(&self) -> impl Iterator<Item = &String> {
        self.defaults.keys()
    }

    /// Returns the documented keys that were never read.
    #[cfg(test)]
    pub fn unread(&self) -> Vec<&String> {
        self.defaults.keys().filter(|key| !self.read.contains_key(*key)).collect()
    }
}

/// True for a key without which more people can register, sign in, or reach the console or the metrics.
fn restricts_access(key: &str) -> bool {
    let is_issuer = key.starts_with("oauth.") && key.ends_with(".issuer");
    is_issuer
        || ["bootstrap.configuration", "http.admin_listen", "http.metrics_listen"].contains(&key)
}

fn invalid_value<T: Setting>(value: &Value) -> String {
    let allowed = T::allowed();
    // A URL may contain a password.
    if T::SECRET || value.to_string().contains('@') {
        return format!("must be {allowed}");
    }
    format!("{value} is not allowed: it must be {allowed}")
}

/// Flattens a table into values with dotted keys.
fn leaves(prefix: &str, table: Table) -> Vec<(String, Value)> {
    let mut found = Vec::new();
    for (key, value) in table {
        let key = if prefix.is_empty() { key } else { format!("{prefix}.{key}") };
        match value {
            Value::Table(table) if !table.is_empty() => found.extend(leaves(&key, table)),
            value => found.push((key, value)),
        }
    }
    found
}
