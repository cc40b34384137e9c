//! The configuration documents in the documentation match the published JSON Schema.

use std::fs;
use std::path::Path;
use std::process::Command;

use janua_tests::Node;
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};
use serde_json::{Value, json};

use crate::links::{documents, root};

/// Returns the blocks of YAML with a top-level field of the schema, also those in Helm values.
fn examples(page: &str, schema: &Value) -> Vec<Value> {
    let is_field = |line: &str| {
        let name = line.split_once(':').map_or("", |(name, _)| name);
        name == "configuration" || schema["properties"].get(name).is_some()
    };
    let blocks = page.split("```").filter_map(|block| block.strip_prefix("yaml"));
    let parse = |block: &str| {
        let value: Value = yaml_serde::from_str(block).expect("an example is YAML");
        value.get("configuration").unwrap_or(&value).clone()
    };
    blocks.filter(|block| block.lines().any(is_field)).map(parse).collect()
}

/// Returns the errors that `check-jsonschema` finds in documents with these file names.
fn errors(directory: &Path, files: &[(String, Value)]) -> Vec<Value> {
    let program = workspace().join("target/peers/jsonschema/venv/bin/check-jsonschema");
    let mut command = Command::new(program);
    command.current_dir(directory).args(["--schemafile", "schema.json", "--output-format", "json"]);
    for (name, document) in files {
        fs::write(directory.join(name), document.to_string()).expect("a temporary file");
        command.arg(name);
    }
    let output = command.output().expect("check-jsonschema starts");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    report["errors"].as_array().unwrap_or_else(|| panic!("{output:?}")).clone()
}

#[tokio::test]
#[ignore = "needs Python"]
async fn check_jsonschema_accepts_every_example_and_rejects_unknown_fields() {
    require(Requirement::Pip);
    let node = Node::start().await;
    let schema = node.api.get("/configuration.schema.json").await.body;
    let directory = tempfile::tempdir().expect("a temporary directory");
    fs::write(directory.path().join("schema.json"), schema.to_string()).expect("a temporary file");

    let mut valid = Vec::new();
    for path in documents(&root()) {
        let name = path.file_stem().expect("a file").to_string_lossy();
        for example in examples(&fs::read_to_string(&path).expect("a page"), &schema) {
            valid.push((format!("{name}-{}.json", valid.len()), example));
        }
    }
    assert!(valid.len() >= 2, "the guides have examples");
    assert_eq!(errors(directory.path(), &valid), Vec::<Value>::new());

    let mut paths = vec!["typo".to_owned(), "clients.a.access.allow.typo".to_owned()];
    let sections = schema["properties"].as_object().expect("sections").iter();
    let sections = sections.filter(|(_, section)| section["additionalProperties"].is_object());
    paths.extend(sections.map(|(name, _)| format!("{name}.login.typo")));
    paths.extend(["settings.typo".to_owned(), "settings.login.typo".to_owned()]);
    let nest = |path: &str| path.rsplit('.').fold(json!("a"), |inner, name| json!({ name: inner }));
    let invalid: Vec<_> = paths.iter().map(|path| (format!("{path}.json"), nest(path))).collect();
    let found = errors(directory.path(), &invalid);
    for (name, _) in &invalid {
        let mut own = found.iter().filter(|error| error["filename"] == name.as_str());
        assert!(own.any(|error| error.to_string().contains("'typo'")), "{name} is accepted");
    }
}
