//! `janua` for Python.

use std::process::Command;

use janua_tests::program::{janua, workspace};
use janua_tests::requirements::{Requirement, require};

use crate::{pass_with_failing_cluster, pass_with_node};

/// Returns a command that runs tests with the packages from `tests/peers/install`.
fn pytest(tests: &str) -> Command {
    require(Requirement::Pip);
    let project = workspace().join("sdk/python");
    let mut command = Command::new(workspace().join("target/peers/python/venv/bin/python"));
    command.args(["-m", "pytest", tests]).env("PYTHONPATH", project.join("src"));
    command.env("JANUA_PROGRAM", janua()).current_dir(project);
    command
}

#[tokio::test]
#[ignore = "needs Python"]
async fn the_python_sdk_passes_its_tests() {
    pass_with_node(pytest("tests")).await;
}

#[tokio::test]
#[ignore = "needs Python"]
async fn the_python_sdk_loses_no_call_when_a_node_is_killed() {
    pass_with_failing_cluster(pytest("tests/test_failover.py")).await;
}
