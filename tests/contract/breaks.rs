//! `.ci/breaks` finds planted removals in the interface of the last release.

use std::fs;
use std::process::Command;

use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};
use serde_json::{Value, json};

const RELEASE: &str = ".ci/released-interface.json.gz";

fn released_interface() -> Value {
    let mut gzip = Command::new("gzip");
    let output = gzip.args(["--decompress", "--stdout", RELEASE]).current_dir(workspace()).output();
    serde_json::from_slice(&output.expect("gzip runs").stdout).expect("JSON")
}

/// Compares an interface with that of the release. `unreleased` is the section of the change log.
/// Returns true if the check passes, and its report.
fn compare(interface: &Value, unreleased: &str) -> (bool, String) {
    require(Requirement::Pip);
    let directory = tempfile::tempdir().expect("a directory");
    let directory = directory.path();
    fs::write(directory.join("new"), interface.to_string()).expect("a file");
    let gzip = Command::new("gzip").args(["--fast", "new"]).current_dir(directory).status();
    assert!(gzip.expect("gzip runs").success());
    // The steps of a release excuse nothing.
    let version = interface["version"].as_str().expect("a version");
    let released = "### Upgrade steps\n\n- `locale` and `sign_in_title` are gone.";
    let changelog = format!("## Unreleased\n\n{unreleased}\n\n## {version}\n\n{released}\n");
    fs::write(directory.join("CHANGELOG.md"), changelog).expect("a file");

    let mut breaks = Command::new(workspace().join(".ci/breaks"));
    breaks.arg("compare").arg(workspace().join(RELEASE));
    let output = breaks.args(["new.gz", "CHANGELOG.md"]).current_dir(directory).output();
    let output = output.expect("Python runs");
    let report = [output.stdout, output.stderr].concat();
    (output.status.success(), String::from_utf8_lossy(&report).into())
}

#[test]
#[ignore = "needs Go and Python"]
fn a_removal_fails_until_the_change_log_has_its_upgrade_step() {
    let mut interface = released_interface();
    let user = &mut interface["openapi"]["components"]["schemas"]["Profile"];
    user["properties"].as_object_mut().unwrap().remove("locale").expect("the field");
    let texts = interface["names"]["keys of texts"].as_array_mut().unwrap();
    texts.retain(|name| *name != json!(["sign_in_title"]));
    // An addition needs no step.
    texts.push(json!(["welcome_lead"]));

    let elsewhere = "### New\n\n- Nothing needs `locale` or `sign_in_title`.";
    let (has_passed, report) = compare(&interface, elsewhere);
    let steps: Vec<_> = report.lines().filter(|line| line.starts_with("- ")).collect();
    assert!(!has_passed && steps.len() == 2, "{report}");
    assert!(steps[0].contains("`locale`") && steps[1].contains("`sign_in_title`"), "{report}");

    let pasted = format!("### Upgrade steps\n\n{}", steps.join("\n"));
    let (has_passed, report) = compare(&interface, &pasted);
    assert!(!has_passed && report.contains(steps[0]), "{report}");

    let (has_passed, report) =
        compare(&interface, &pasted.replace("WHAT USERS MUST DO", "Omit it."));
    assert!(has_passed, "{report}");
}
