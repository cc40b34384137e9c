//! Cheap checks of the long runs, which the regular test suite does not run.

use std::fs;
use std::process::Command;

use janua_tests::program::workspace;

fn expect_success(command: &mut Command) {
    let output = command.current_dir(workspace()).output().expect("the command starts");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn every_patch_in_the_fixtures_applies() {
    let entries = fs::read_dir(workspace().join("tests/fixtures")).unwrap();
    let patches: Vec<_> = entries
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "patch"))
        .collect();
    assert!(!patches.is_empty(), "the test misses the patches");
    for patch in patches {
        expect_success(Command::new("git").args(["apply", "--check"]).arg(patch));
    }
}

/// The script compares its entries with the directory before it reads its arguments.
#[test]
fn every_long_run_has_a_short_form() {
    expect_success(Command::new(workspace().join("tests/long/all")).arg("--help"));
}
