//! Links between the Markdown documents of the repository.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use janua_tests::program::workspace;
use regex::Regex;

/// The target of a Markdown link or of an HTML image.
static TARGET: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(?:\]\(|src=")([^)"\s]+)"#).expect("a pattern"));

/// A relative link.
struct Link {
    file: PathBuf,
    anchor: Option<String>,
}

#[test]
fn every_relative_link_and_anchor_resolves() {
    let mut broken = Vec::new();
    for document in documents(&root()) {
        for Link { file, anchor } in links(&document) {
            let has_anchor = |anchor| file.is_file() && anchors(&file).contains(anchor);
            if !file.exists() || !anchor.as_ref().is_none_or(has_anchor) {
                broken.push(format!("{}: {} {anchor:?}", document.display(), file.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn every_document_is_reachable_from_the_index() {
    let mut unreached: BTreeSet<_> = documents(&root().join("docs")).into_iter().collect();
    unreached.extend(entries(&root()).filter(|path| is_document(path)));
    let mut pending = vec![root().join("docs/README.md")];
    // The navigation of the site is no page.
    unreached.remove(&root().join("docs/SUMMARY.md"));
    while let Some(document) = pending.pop() {
        if unreached.remove(&document) {
            pending.extend(links(&document).into_iter().map(|link| link.file));
        }
    }
    assert!(unreached.is_empty(), "no link leads to {unreached:#?}");
}

/// The API reference names a domain and a repository that this project does not control.
#[test]
fn only_tests_name_the_domain_and_the_repository_of_the_api_reference() {
    let names = Regex::new(r"janua\.dev\b|madfam-io").unwrap();
    // The tests of the SDK copy the examples of the reference into a temporary directory.
    let of_tests = ["tests", "sdk/typescript/test/tmp"].map(|path| root().join(path));
    let mut pending = vec![root(), root().join(".github")];
    let mut found = Vec::new();
    while let Some(path) = pending.pop() {
        pending.extend(entries(&path).filter(|entry| !of_tests.contains(entry)));
        if fs::read_to_string(&path).is_ok_and(|text| names.is_match(&text)) {
            found.push(path);
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}

pub fn root() -> PathBuf {
    workspace().canonicalize().expect("the workspace")
}

/// Returns the entries of a directory, without hidden ones and the output of builds.
fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let sources = entries.filter(|entry| {
        let name = entry.file_name().to_string_lossy().into_owned();
        !name.starts_with('.') && !["target", "node_modules", "venv"].contains(&name.as_str())
    });
    sources.map(|entry| entry.path())
}

fn is_document(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "md")
}

pub fn documents(path: &Path) -> Vec<PathBuf> {
    if is_document(path) {
        return vec![path.to_owned()];
    }
    entries(path).flat_map(|entry| documents(&entry)).collect()
}

/// Returns the text of a document without its blocks of code.
fn prose(document: &Path) -> String {
    fs::read_to_string(document).expect("a text").split("```").step_by(2).collect()
}

fn links(document: &Path) -> Vec<Link> {
    let text = prose(document);
    let targets = TARGET.captures_iter(&text).map(|found| found[1].to_owned());
    let relative = targets.filter(|target| !target.contains(':') && !target.starts_with('/'));
    let link = |target: String| {
        let (path, anchor) = match target.split_once('#') {
            Some((path, anchor)) => (path, Some(anchor.to_owned())),
            None => (target.as_str(), None),
        };
        let file =
            if path.is_empty() { document.to_owned() } else { document.with_file_name(path) };
        Link { file: file.canonicalize().unwrap_or(file), anchor }
    };
    relative.map(link).collect()
}

/// Returns the anchors that GitHub gives to the headings of a document.
fn anchors(document: &Path) -> BTreeSet<String> {
    let anchor = |heading: &str| {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.replace(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter), "")
    };
    prose(document).lines().filter(|line| line.starts_with('#')).map(anchor).collect()
}
