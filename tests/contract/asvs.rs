//! The table of OWASP ASVS requirements in `docs/asvs.md`.

use std::collections::BTreeSet;
use std::fs;

use janua_tests::program::workspace;

use crate::layout::all_sources;

/// The number of requirements of levels 1 and 2 in the chapters V2, V6 to V10, V13 and V16, with 1.3.6.
const REQUIREMENTS: usize = 137;

const RESULTS: [&str; 5] = ["met", "setting", "partly", "not met", "n/a"];

fn document() -> String {
    fs::read_to_string(workspace().join("docs/asvs.md")).expect("the document")
}

/// Returns number, requirement, result, remark and tests of each row.
fn rows(document: &str) -> Vec<[&str; 5]> {
    let is_row = |line: &&str| {
        line.strip_prefix("| ").is_some_and(|rest| rest.starts_with(char::is_numeric))
    };
    let rows = document.lines().filter(is_row).map(|line| {
        let cells: Vec<_> = line.trim_matches('|').split('|').map(str::trim).collect();
        cells.try_into().unwrap_or_else(|_| panic!("five cells: {line}"))
    });
    rows.collect()
}

/// Returns the name of the first function after each test attribute.
fn test_names() -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for path in all_sources() {
        let text = fs::read_to_string(path).expect("a source file");
        let tests = ["#[test]", "#[tokio::test"].map(|attribute| text.split(attribute).skip(1));
        let functions = tests.into_iter().flatten().filter_map(|rest| rest.split_once("fn "));
        names.extend(functions.filter_map(|(_, rest)| Some(rest.split_once('(')?.0.to_owned())));
    }
    names
}

#[test]
fn each_test_in_the_asvs_table_exists() {
    let document = document();
    let existing = test_names();
    for [number, .., tests] in rows(&document) {
        for name in tests.split('`').skip(1).step_by(2) {
            assert!(existing.contains(name), "{number} names the missing test {name}");
        }
    }
}

#[test]
fn each_asvs_requirement_has_a_test_or_a_reason_and_is_counted() {
    let document = document();
    let rows = rows(&document);
    for [number, _, result, remark, tests] in &rows {
        assert!(RESULTS.contains(result), "{number}: {result}");
        assert!(!remark.is_empty() || (*result == "met" && !tests.is_empty()), "{number}");
    }
    let numbers: BTreeSet<_> = rows.iter().map(|[number, ..]| number).collect();
    assert_eq!((numbers.len(), rows.len()), (REQUIREMENTS, REQUIREMENTS));
    for result in RESULTS {
        let total =
            format!("| {result} | {} |", rows.iter().filter(|row| row[2] == result).count());
        assert!(document.contains(&total), "the summary lacks {total}");
    }
}
