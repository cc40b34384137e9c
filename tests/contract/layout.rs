//! Layout rules: the same names in every crate, and short files.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use janua_tests::program::workspace;

use crate::layers::LAYERS;

/// A longer file usually has two subjects. Never join statements to stay below this limit.
const MAX_FILE_LINES: usize = 700;

const CRATES: [&str; 5] = ["node", "actors", "storage", "http", "tests"];

pub fn sources(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).map(|entries| entries.flatten().collect::<Vec<_>>());
    let mut found = Vec::new();
    for entry in entries.unwrap_or_default() {
        let path = entry.path();
        if path.is_dir() {
            found.extend(sources(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    found
}

pub fn all_sources() -> Vec<PathBuf> {
    CRATES.iter().flat_map(|name| sources(&workspace().join(name))).collect()
}

/// Returns the names of files and directories in a directory, without modules that connect them.
fn nouns(directory: &str) -> BTreeSet<String> {
    let entries =
        fs::read_dir(workspace().join(directory)).map(|entries| entries.flatten().collect());
    let entries: Vec<_> = entries.unwrap_or_else(|_| panic!("{directory} is missing"));
    let stems =
        entries.iter().filter_map(|entry| Some(entry.path().file_stem()?.to_str()?.to_owned()));
    stems
        .filter(|stem| {
            !["mod", "lib", "main", "service", "examples", "shutdown", "tls"]
                .contains(&stem.as_str())
        })
        .collect()
}

/// Counts the lines before the module with the tests of a file.
fn product_lines(path: &Path) -> usize {
    let text = fs::read_to_string(path).expect("a file");
    text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().lines().count()
}

#[test]
fn no_file_exceeds_the_maximum_length() {
    let long: Vec<_> = all_sources()
        .into_iter()
        .map(|path| (product_lines(&path), path))
        .filter(|(lines, _)| *lines > MAX_FILE_LINES)
        .collect();
    assert!(long.is_empty(), "longer than {MAX_FILE_LINES} lines: {long:?}");
}

#[test]
fn a_capability_has_the_same_name_in_every_crate() {
    let behaviour = nouns("tests/api");
    let untested: Vec<_> = endpoint_nouns().difference(&behaviour).cloned().collect();
    assert!(untested.is_empty(), "endpoints without tests/api: {untested:?}");
    let mut decided = nouns("actors/identity/src");
    // A step of several capabilities, without records or endpoints.
    decided.remove("reauthentication");
    let untested: Vec<_> = decided.difference(&behaviour).cloned().collect();
    assert!(untested.is_empty(), "decisions without tests/api: {untested:?}");
    let recorded =
        LAYERS.iter().flat_map(|layer| nouns(&format!("storage/state/src/{layer}"))).collect();
    let decided: Vec<_> = decided.difference(&recorded).cloned().collect();
    assert!(decided.is_empty(), "actors decide on {decided:?}, which storage does not record");
}

/// Returns the files of the API crate that declare endpoints.
fn endpoint_nouns() -> BTreeSet<String> {
    let declares = |noun: &String| {
        let file = workspace().join("http/api/src").join(noun);
        let text = fs::read_to_string(file.with_extension("rs"));
        text.or_else(|_| fs::read_to_string(file.join("mod.rs")))
            .is_ok_and(|text| text.contains("pub fn capability("))
    };
    nouns("http/api/src").into_iter().filter(declares).collect()
}

#[test]
fn every_file_has_a_description() {
    let silent: Vec<_> = all_sources()
        .into_iter()
        .filter(|path| !fs::read_to_string(path).unwrap().starts_with("//! "))
        .collect();
    assert!(silent.is_empty(), "files without an opening: {silent:?}");
}

#[test]
fn every_file_is_declared_as_a_module() {
    let dead: Vec<_> = all_sources().into_iter().filter(|path| !is_declared(path)).collect();
    assert!(dead.is_empty(), "no module declares {dead:?}");
}

#[test]
fn a_module_with_a_folder_has_its_file_in_that_folder() {
    let beside: Vec<_> =
        all_sources().into_iter().filter(|path| path.with_extension("").is_dir()).collect();
    assert!(beside.is_empty(), "these files must be the mod.rs of their folders: {beside:?}");
}

fn is_declared(path: &Path) -> bool {
    let stem = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default();
    let directory = path.parent().expect("a directory");
    let is_root = matches!(stem, "main" | "lib")
        || (stem == "build" && directory.join("Cargo.toml").exists())
        || directory.ends_with("node/tests")
        || directory.ends_with("examples")
        || directory.ends_with("peers/embedding/tests")
        || directory.ends_with("src/bin");
    let in_crate_tests = directory.file_name().is_some_and(|name| name == "tests")
        && directory.join("../Cargo.toml").exists();
    if is_root || in_crate_tests {
        return true;
    }
    let (name, parents) = if stem == "mod" {
        let name = directory.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        (name, directory.parent().expect("a directory"))
    } else {
        (stem, directory)
    };
    let candidates = ["mod.rs", "lib.rs", "main.rs"].map(|file| parents.join(file));
    let declaring = candidates.into_iter().filter_map(|file| fs::read_to_string(file).ok());
    let declaration = format!("mod {name};");
    declaring
        .into_iter()
        .any(|text| text.lines().any(|line| line.trim_end().ends_with(&declaration)))
}

#[test]
fn a_handler_proposes_at_most_one_command_and_prepares_none() {
    let preparations = [".propose_", ".prepare_", ".new_id(", ".random", ".now()"];
    let mut proposals = 0;
    // The planner of the configuration document is the exception that ARCHITECTURE.md names.
    let planner = workspace().join("http/api/src/configuration/planner.rs");
    for path in sources(&workspace().join("http")).into_iter().filter(|path| *path != planner) {
        let text = fs::read_to_string(&path).unwrap().replace(".propose_to(", ".propose(");
        for function in text.split("fn ").filter(|function| function.contains(".propose")) {
            proposals += 1;
            let (before, _) = function.split_once(".propose(").unwrap_or((function, ""));
            let is_prepared = preparations.iter().any(|call| before.contains(call));
            let is_single = function.matches(".propose").count() == 1;
            let name = function.split('(').next().unwrap();
            assert!(is_single && !is_prepared, "{name} in {} needs a use case", path.display());
        }
    }
    assert!(proposals > 0, "the test misses proposals");
}

/// These tests check that each change has an event.
#[test]
fn each_command_runs_in_a_test_of_the_state_machine() {
    let read = |path: PathBuf| fs::read_to_string(path).unwrap();
    let tests = ["composition/state_machine/tests", "testing"]
        .map(|name| workspace().join("storage/state/src").join(name));
    let tests: String = tests.iter().flat_map(|directory| sources(directory)).map(read).collect();
    let directory = workspace().join("storage/state/src");
    let mut missing = Vec::new();
    for path in LAYERS.iter().flat_map(|layer| sources(&directory.join(layer))) {
        // The modules of the cluster's layer are private, but for two.
        let name = path.strip_prefix(&directory).unwrap();
        let is_of_layer = name.starts_with("cluster")
            && !["backups.rs", "tenant_registry.rs"].iter().any(|file| name.ends_with(file));
        let capability = name.iter().nth(usize::from(!is_of_layer)).unwrap();
        let capability = capability.to_str().unwrap().trim_end_matches(".rs").to_owned() + "::";
        let text = read(path);
        let commands = text.lines().filter_map(|line| line.strip_prefix("impl Command for "));
        for command in commands.map(|line| line.trim_end_matches(" {")) {
            let is_used = tests.split(&capability).skip(1).any(|rest| {
                // Perhaps a module, then one name or a list of names.
                let rest =
                    rest.trim_start_matches(|letter| matches!(letter, 'a'..='z' | '_' | ':'));
                let end = if rest.starts_with('{') { ['}'; 2] } else { [' ', ';'] };
                let names = rest.split(end).next().unwrap_or_default();
                names.split(|letter: char| !letter.is_alphanumeric()).any(|name| name == command)
            });
            if !is_used {
                missing.push(capability.clone() + command);
            }
        }
    }
    assert!(missing.is_empty(), "no test of the state machine runs {missing:?}");
}

#[test]
fn each_command_of_an_extension_runs_in_its_tests() {
    for extension in crate::crates::EXTENSIONS {
        let directory = workspace().join("storage").join(extension).join("src");
        let is_test =
            |path: &&PathBuf| path.with_extension("").starts_with(directory.join("tests"));
        let tests: String = sources(&directory)
            .iter()
            .filter(is_test)
            .map(|path| fs::read_to_string(path).unwrap())
            .collect();
        for path in sources(&directory) {
            let text = fs::read_to_string(path).unwrap();
            for command in text.lines().filter_map(|line| line.strip_prefix("impl Command for ")) {
                let command = command.trim_end_matches(" {");
                assert!(tests.contains(command), "no test of {extension} runs {command}");
            }
        }
    }
}

#[test]
fn only_four_advisories_are_ignored() {
    let text = fs::read_to_string(workspace().join("deny.toml")).unwrap();
    let ignored = text.lines().filter(|line| line.contains("RUSTSEC-")).count();
    assert_eq!(ignored, 4);
}
