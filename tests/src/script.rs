//! Tests that are written in JavaScript, because their counterparts are.

use std::process::Command;

use crate::program::{janua, workspace};
use crate::requirements::{Requirement, require};

/// Runs a script of a directory in `tests/peers`, which must succeed. `JANUA_PROGRAM` names the program under test.
pub fn pass(peer: &str, script: &str) {
    pass_with(peer, script, &[]);
}

/// Runs such a script with arguments.
pub fn pass_with(peer: &str, script: &str, arguments: &[&str]) {
    require(Requirement::Npm);
    let mut node = Command::new("node");
    node.arg(script).args(arguments).current_dir(workspace().join("target/peers").join(peer));
    // The script inherits the output, so that the runner shows it also after a timeout.
    let status = node.env("JANUA_PROGRAM", janua()).status().expect("Node.js starts");
    assert!(status.success(), "{script} has failed");
}
