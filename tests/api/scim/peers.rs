//! Conformance checkers and implementations of other projects, and random requests.

use std::process::{Command, Output};

use janua_tests::Node;
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};

/// Runs a program that `tests/peers/install` has installed.
async fn run(program: &str, arguments: Vec<String>, headers: String) -> Output {
    require(Requirement::Pip);
    let program = workspace().join("target/peers/scim/venv/bin").join(program);
    let running = tokio::task::spawn_blocking(move || {
        Command::new(program).args(arguments).env("SCIM_CLI_HEADERS", headers).output()
    });
    running.await.expect("the task ends").expect("the program starts")
}

fn text(output: &Output) -> String {
    format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

#[tokio::test]
#[ignore = "needs Python"]
async fn scim2_tester_finds_no_error() {
    let node = Node::with("limits.scim", "0").start().await;
    let headers = format!("Authorization: Bearer {}", node.keys().secret);
    let url = format!("{}/scim/v2", node.api.base());
    let output = run("scim2", vec!["--url".into(), url, "test".into()], headers).await;
    let text = text(&output);
    assert!(output.status.success(), "{text}");
    for word in ["ERROR", "CRITICAL"] {
        assert!(!text.contains(word), "{text}");
    }
}

#[tokio::test]
#[ignore = "needs Python"]
async fn scim_sanity_finds_no_failure() {
    let node = Node::with("limits.scim", "0").start().await;
    let url = format!("{}/scim/v2", node.api.base());
    let arguments = ["probe", &url, "--token", &node.keys().secret, "--i-accept-side-effects"];
    let arguments = arguments.map(str::to_owned).to_vec();
    let output = run("scim-sanity", arguments, String::new()).await;
    let text = text(&output);
    assert!(output.status.success(), "{text}");
    assert!(!text.contains("WARN") && !text.contains("FAIL"), "{text}");
}

/// Runs a script in `tests/peers/scim` against a new node.
async fn run_script(name: &str, further: &[&str]) -> String {
    let node = Node::with("limits.scim", "0").start().await;
    let script = workspace().join("target/peers/scim").join(name).display().to_string();
    let url = format!("{}/scim/v2", node.api.base());
    let arguments = [script, url, node.keys().secret].into_iter();
    let arguments = arguments.chain(further.iter().map(|text| (*text).to_owned())).collect();
    let output = run("python", arguments, String::new()).await;
    assert!(output.status.success(), "{}", text(&output));
    assert!(!node.log.text().contains("panicked"), "{}", node.log.text());
    text(&output)
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn every_difference_from_other_implementations_is_explained() {
    require(Requirement::Npm);
    run_script("compare.py", &[]).await;
}

#[tokio::test]
#[ignore = "needs Python"]
async fn random_requests_cause_no_error_of_the_server() {
    run_script("fuzz.py", &["3", "1"]).await;
}
