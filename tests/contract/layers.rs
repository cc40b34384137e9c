//! The layers of `storage/state` and of `http`: each uses only itself and those below it. In `identity`, the records are
//! below the commands.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use janua_tests::program::workspace;

use crate::layout::sources;

/// The layers, from the lowest to the highest.
pub const LAYERS: [&str; 6] = ["frame", "space", "identity", "cluster", "features", "composition"];

/// The imports from a higher layer. None of them is a single capability. ARCHITECTURE.md explains them.
const CYCLES: [&str; 2] = [
    "frame/capability/mod.rs uses identity::callbacks::Callbacks",
    "frame/capability/registry.rs uses composition::CORE",
];

/// Returns the lines of a file without its comments and its module of tests.
fn code(text: &str) -> impl Iterator<Item = &str> {
    let lines = text.lines().take_while(|line| *line != "mod tests {");
    lines.filter(|line| !line.trim_start().starts_with("//"))
}

/// Returns the paths in the code of a file that begin at the root of the crate.
fn paths(text: &str) -> impl Iterator<Item = &str> {
    code(text)
        .flat_map(|line| line.split("crate::").skip(1).chain(line.split("super::super::").skip(1)))
        .map(|path| path.trim_end_matches(';'))
}

#[test]
fn a_layer_imports_nothing_from_above_but_the_named_cycles() {
    let root = workspace().join("storage/state/src");
    let mut found = BTreeSet::new();
    for (number, layer) in LAYERS.iter().enumerate() {
        // A list at the root could hide a layer.
        let is_above = |path: &&str| {
            path.starts_with('{')
                || LAYERS[number + 1..].iter().any(|above| path.starts_with(above))
        };
        for file in sources(&root.join(layer)) {
            let name = file.strip_prefix(&root).unwrap();
            if name.with_extension("").iter().any(|part| part == "tests") {
                continue;
            }
            let text = fs::read_to_string(&file).unwrap();
            found.extend(
                paths(&text).filter(is_above).map(|path| format!("{} uses {path}", name.display())),
            );
        }
    }
    assert_eq!(Vec::from_iter(found), CYCLES);
}

#[test]
fn each_module_of_the_state_is_in_a_layer() {
    for entry in fs::read_dir(workspace().join("storage/state/src")).unwrap() {
        let name = entry.unwrap().file_name();
        let mut known = LAYERS.iter().chain(&["lib.rs", "testing"]);
        assert!(known.any(|known| name == *known), "{} is in no layer", name.display());
    }
}

#[test]
fn the_records_of_identity_import_only_records_and_form_no_cycle() {
    let mut imports = BTreeMap::new();
    let files = sources(&workspace().join("storage/state/src/identity"));
    for file in files.iter().filter(|file| file.ends_with("records.rs")) {
        let module = file.iter().nth_back(1).unwrap().to_str().unwrap();
        let text = fs::read_to_string(file).unwrap();
        let uses_parent = code(&text).any(|line| line.contains("super::"));
        assert!(!uses_parent, "{module}/records.rs uses its parent module");
        let mut used = BTreeSet::new();
        for path in paths(&text).filter(|path| path.starts_with("identity")) {
            let [_, other, "records", ..] = Vec::from_iter(path.split("::"))[..] else {
                panic!("{module}/records.rs uses {path}, which is not in a module `records`");
            };
            used.insert(other.to_owned());
        }
        imports.insert(module, used);
    }
    assert!(imports["users"].contains("groups"), "the test misses imports");
    while let Some((&lowest, _)) =
        imports.iter().find(|(_, used)| used.iter().all(|one| !imports.contains_key(one.as_str())))
    {
        imports.remove(lowest);
    }
    assert!(imports.is_empty(), "these records form a cycle, or import one: {imports:?}");
}

#[test]
fn no_file_of_identity_declares_both_a_record_and_a_command() {
    for file in sources(&workspace().join("storage/state/src/identity")) {
        let text = fs::read_to_string(&file).unwrap();
        let has = |part| code(&text).any(|line| line.contains(part));
        let has_both = has(" Record for ") && has(" Command for ");
        assert!(!has_both, "move the records of {} to records.rs", file.display());
    }
}

/// The modules of `http/src` by layer, from the lowest to the highest. `http/README.md` draws them.
const HTTP_LAYERS: [&[&str]; 4] = [
    &[
        "base_path",
        "browser",
        "checks",
        "error",
        "limits",
        "memory",
        "request",
        "response",
        "settings",
        "telemetry",
    ],
    &[
        "app",
        "call",
        "caller",
        "capability",
        "configuration",
        "endpoint",
        "openapi",
        "preconditions",
        "streams",
        "types",
    ],
    &["hosts", "steps"],
    &["forwarding", "pipeline", "server"],
];

/// The cycles of imports within those layers. `http/README.md` explains them.
const HTTP_CYCLES: [&[&str]; 3] = [
    &["app", "call", "caller", "capability", "configuration", "endpoint"],
    &["error", "request", "response"],
    &["forwarding", "pipeline"],
];

/// Returns the modules of `http/src`, each with those that it imports.
fn http_imports() -> BTreeMap<String, BTreeSet<String>> {
    let root = workspace().join("http/src");
    let mut imports = BTreeMap::<_, BTreeSet<_>>::new();
    for file in sources(&root).iter().filter(|file| !file.ends_with("lib.rs")) {
        let name = file.strip_prefix(&root).expect("a file of the crate").with_extension("");
        let module = name.iter().next().and_then(|first| first.to_str()).expect("a name");
        let text = fs::read_to_string(file).expect("a text");
        let used = paths(&text).filter_map(|path| path.split([':', ' ']).next());
        imports.entry(module.to_owned()).or_default().extend(used.map(str::to_owned));
    }
    imports
}

#[test]
fn a_module_of_http_imports_nothing_from_a_higher_layer() {
    let layer_of = |module: &str| {
        let layer = HTTP_LAYERS.iter().position(|layer| layer.contains(&module));
        layer.unwrap_or_else(|| panic!("{module} is in no layer"))
    };
    for (module, used) in http_imports() {
        let above = Vec::from_iter(used.iter().filter(|it| layer_of(it) > layer_of(&module)));
        assert!(above.is_empty(), "{module} uses {above:?}");
    }
}

#[test]
fn the_modules_of_http_form_only_the_named_cycles() {
    // Each round adds the modules that are reached through one more import.
    let mut reached = http_imports();
    for _ in 0..reached.len() {
        let before = reached.clone();
        for (module, used) in &mut reached {
            used.extend(before[module].iter().flat_map(|other| before[other].clone()));
        }
    }
    let cycle_of = |module: &String| {
        let others = reached[module].iter().filter(|other| reached[*other].contains(module));
        Vec::from_iter(others.map(String::as_str))
    };
    let cycles = BTreeSet::from_iter(reached.keys().map(cycle_of).filter(|cycle| cycle.len() > 1));
    assert_eq!(Vec::from_iter(cycles), HTTP_CYCLES);
}
