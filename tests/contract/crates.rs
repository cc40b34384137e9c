//! Borders between the crates, as ARCHITECTURE.md draws them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use janua_tests::program::workspace;
use regex::Regex;
use serde_json::Value;

use crate::layout::sources;

/// The crates of the core, each with those that it may import. It may also import what they may.
const CORE: &[(&str, &[&str])] = &[
    ("storage/base", &[]),
    ("storage/engine", &["storage/base"]),
    ("storage/state", &["storage/base"]),
    ("storage", &["storage/engine", "storage/state"]),
    ("actors/services", &["storage/base"]),
    ("actors/scim", &["storage/base"]),
    ("actors/saml", &["storage/base"]),
    ("actors/expressions", &["storage/base"]),
    ("actors", &["storage", "actors/services", "actors/expressions"]),
    ("actors/identity", &["actors", "actors/saml"]),
    ("http", &["actors"]),
    ("http/api", &["http", "actors/identity"]),
    ("http/pages", &["http", "actors/identity"]),
];

/// Each extension has a crate of its name in `storage`, `actors` and `http`.
pub const EXTENSIONS: &[&str] =
    &["provisioning", "console", "webhooks", "openid", "hooks", "ldap", "access-keys"];

/// The crates that may import all others.
const PROGRAMS: [&str; 3] = ["node", "node/examples/b2b", "tests"];

/// The crates that a crate may import, directly or not. `None` for a crate without a rule.
fn allowed(path: &str) -> Option<BTreeSet<String>> {
    let direct: Vec<String> = match path.split_once('/') {
        Some((level, name)) if EXTENSIONS.contains(&name) => match level {
            "storage" => vec!["storage/state".into()],
            "actors" => {
                vec!["actors/identity".into(), "actors/scim".into(), format!("storage/{name}")]
            }
            _ => vec!["http/pages".into(), format!("actors/{name}")],
        },
        // The migration converts the records of all extensions.
        Some(("storage", "migration")) => {
            let extensions = EXTENSIONS.iter().map(|name| format!("storage/{name}"));
            extensions.chain(["storage".into()]).collect()
        }
        // The importers check values with the rules of the server.
        Some(("node", "importers")) => {
            vec!["http".into(), "actors/openid".into(), "actors/ldap".into()]
        }
        _ => {
            CORE.iter().find(|(known, _)| *known == path)?.1.iter().map(|&one| one.into()).collect()
        }
    };
    let indirect: Vec<_> = direct.iter().filter_map(|one| allowed(one)).flatten().collect();
    Some(direct.into_iter().chain(indirect).collect())
}

fn cargo(arguments: &[&str]) -> String {
    let mut cargo = Command::new(env!("CARGO"));
    let output = cargo.args(arguments).arg("--offline").current_dir(workspace()).output();
    let output = output.expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("a text")
}

/// The directory of each crate of the workspace, with those of the crates that it or its tests import.
fn imports() -> BTreeMap<String, BTreeSet<String>> {
    let metadata = cargo(&["metadata", "--format-version", "1", "--no-deps"]);
    let metadata: Value = serde_json::from_str(&metadata).expect("JSON");
    let root = metadata["workspace_root"].as_str().expect("a directory");
    let relative = |path: &Value| {
        let path = path.as_str()?.trim_end_matches("/Cargo.toml");
        Some(Path::new(path).strip_prefix(root).ok()?.to_str()?.to_owned())
    };
    let package = |package: &Value| {
        let dependencies = package["dependencies"].as_array().expect("a list");
        let imports = dependencies.iter().filter_map(|one| relative(&one["path"])).collect();
        (relative(&package["manifest_path"]).expect("a directory"), imports)
    };
    metadata["packages"].as_array().expect("a list").iter().map(package).collect()
}

/// The crates of a build, each with its version and features.
fn features(selection: &str, edges: &str) -> BTreeSet<String> {
    let tree = cargo(&["tree", selection, "--edges", edges, "--prefix=none", "--format={p} [{f}]"]);
    tree.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

/// The identifiers of a file in lower case, without its tests, comments and strings.
fn code_of(text: &str) -> String {
    let text = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    static OTHER: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(?s)//[^\n]*|r\#".*?"\#|'\\?"'|"(\\.|[^"\\])*""#).expect("a pattern")
    });
    OTHER.replace_all(text, "").to_lowercase()
}

/// The files of a crate whose code contains a word.
fn naming(directory: &str, word: &str) -> Vec<PathBuf> {
    let root = workspace().join(directory).join("src");
    let mut files = sources(&root);
    files.retain(|path| {
        !path.strip_prefix(&root).expect("a source").to_string_lossy().contains("test")
    });
    files.retain(|path| {
        let text = fs::read_to_string(path).expect("a file");
        text.to_lowercase().contains(word) && code_of(&text).contains(word)
    });
    files
}

#[test]
fn a_crate_imports_only_the_crates_below_it() {
    let mut problems = Vec::new();
    for (path, imports) in imports().iter().filter(|(path, _)| !PROGRAMS.contains(&path.as_str())) {
        let Some(allowed) = allowed(path) else {
            problems.push(format!("{path} has no rule"));
            continue;
        };
        let forbidden = imports.difference(&allowed);
        problems.extend(forbidden.map(|import| format!("{path} imports {import}")));
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

/// Otherwise the tests would run other code than the program, and compile it a second time.
#[test]
fn the_tests_enable_no_further_features_of_the_programs_dependencies() {
    // Macros and build scripts have their own copies of crates, with other features.
    for edges in ["normal,no-proc-macro", "normal,build"] {
        let program = features("--package=janua", edges);
        let tests = features("--workspace", &format!("{edges},dev"));
        let different: Vec<_> = program.difference(&tests).collect();
        assert!(different.is_empty(), "see `test-features` in node/Cargo.toml: {different:#?}");
    }
}

#[test]
fn the_packaged_program_has_no_features_for_tests() {
    let options = "--no-default-features --features cli";
    let tree = format!("tree --package=janua --edges=normal --format={{f}} {options}");
    assert!(!cargo(&Vec::from_iter(tree.split(' '))).contains("test-util"));
    for file in
        [".github/workflows/release.yml", "node/packaging/Containerfile", "tests/long/packages"]
    {
        assert!(fs::read_to_string(workspace().join(file)).unwrap().contains(options), "{file}");
    }
}

#[test]
fn the_core_names_no_webhooks() {
    let found: Vec<_> = CORE.iter().flat_map(|(path, _)| naming(path, "webhook")).collect();
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn the_core_names_no_crate_of_an_extension() {
    for extension in EXTENSIONS {
        let prefix = format!("janua_{extension}");
        let found: Vec<_> = CORE.iter().flat_map(|(path, _)| naming(path, &prefix)).collect();
        assert!(found.is_empty(), "{found:#?}");
    }
}

#[test]
fn the_engine_names_nothing_of_the_domain() {
    for word in ["tenant", "user", "session"] {
        let found = naming("storage/engine", word);
        assert!(found.is_empty(), "{found:#?}");
    }
}

#[test]
fn the_pipeline_names_no_protocol() {
    let found = naming("http", "scim");
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn the_importers_neither_print_nor_call_the_network() {
    for word in ["print!", "println!", "stdout", "stderr", "std::net", "reqwest", ".await"] {
        let found = naming("node/importers", word);
        assert!(found.is_empty(), "{word}: {found:#?}");
    }
}

/// A library with `test = false` compiles only once, and a test in it would never run.
#[test]
fn a_library_that_is_not_built_for_tests_contains_none() {
    for path in imports().keys() {
        let manifest = fs::read_to_string(workspace().join(path).join("Cargo.toml")).unwrap();
        let library = manifest.split("\n[").find(|section| section.starts_with("lib]"));
        if library.is_some_and(|section| section.contains("\ntest = false")) {
            for file in sources(&workspace().join(path).join("src")) {
                let has_tests = fs::read_to_string(&file).unwrap().contains("#[cfg(test)]");
                assert!(!has_tests, "the tests in {} never run", file.display());
            }
        }
    }
}
