//! `.ci/lint` finds planted faults in new files of each language.

use std::fs;
use std::process::Command;

use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};

/// Lints files, each given by its name and text. Returns true if they pass, and the findings.
fn lint(files: &[(&str, &str)]) -> (bool, String) {
    require(Requirement::Npm);
    require(Requirement::Pip);
    let directory = tempfile::tempdir().expect("a directory");
    fs::create_dir(directory.path().join("tests")).expect("a directory");
    let mut command = Command::new(workspace().join(".ci/lint"));
    for (name, text) in files {
        let path = directory.path().join(name);
        fs::write(&path, text).expect("a file");
        command.arg(path);
    }
    let output = command.output().expect("Python runs");
    let findings = [output.stdout, output.stderr].concat();
    (output.status.success(), String::from_utf8_lossy(&findings).into())
}

const UNTYPED_PYTHON: &str = "def double(number):\n    return number * 2\n";
const UNTYPED_JAVASCRIPT: &str = "export const double = (number) => number * 2;\n";

#[test]
#[ignore = "needs Node.js and Python"]
fn a_planted_fault_in_a_new_file_fails() {
    let faults = [
        ("tests/deploy", "#!/bin/sh\nrm $1\n", "SC2086"),
        ("tests/report", "#!/usr/bin/env python3\nimport os\n", "F401"),
        ("tests/login.mjs", "missing();\n", "no-undef"),
        ("tests/login.ts", "debugger;\n", "no-debugger"),
        ("double.py", UNTYPED_PYTHON, "no-untyped-def"),
        ("double.mjs", UNTYPED_JAVASCRIPT, "TS7006"),
        ("count.ts", "export const count: number = 'one';\n", "TS2322"),
    ];
    let (has_passed, findings) = lint(&faults.map(|(name, text, _)| (name, text)));
    assert!(!has_passed, "{findings}");
    for (name, _, rule) in faults {
        assert!(findings.contains(rule), "{name} lacks {rule}: {findings}");
    }
}

#[test]
#[ignore = "needs Node.js and Python"]
fn clean_sources_and_tests_without_types_pass() {
    let example = "import { JanuaClient } from '@janua/sdk';\n\
        export const janua = new JanuaClient({ baseUrl: process.argv[2] ?? '' });\n";
    let (has_passed, findings) = lint(&[
        ("deploy", "#!/bin/sh\nrm \"$1\"\n"),
        ("double.py", "def double(number: int) -> int:\n    return number * 2\n"),
        ("example.mjs", example),
        ("tests/double.py", UNTYPED_PYTHON),
        ("tests/double.mjs", UNTYPED_JAVASCRIPT),
    ]);
    assert!(has_passed, "{findings}");
}
