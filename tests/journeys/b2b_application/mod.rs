//! A founder invites, manages and removes a colleague in the application of `docs/guides/b2b-application.md`.
//! The steps are in `steps.mjs`, because the application and the browser's driver are JavaScript.

use std::process::Command;

use janua_tests::command::Janua;
use janua_tests::program::{janua, workspace};
use janua_tests::requirements::{Requirement, require};

#[tokio::test]
#[ignore = "needs Chromium, Node.js and Python"]
async fn a_colleague_is_invited_arrives_and_is_removed() {
    require(Requirement::Chromium);
    require(Requirement::Npm);
    require(Requirement::Pip);
    let directory = tempfile::tempdir().unwrap();
    let mut trial =
        Janua::command(["serve", "--dev", "--json", "--port", "0"]).start(directory.path());
    let ready = trial.wait_for_event("ready").await;
    let listening = trial.wait_for_event("listening").await;

    let mut steps = Command::new("node");
    steps.arg(workspace().join("tests/journeys/b2b_application/steps.mjs"));
    steps.current_dir(workspace().join("sdk/typescript")).env("JANUA_PROGRAM", janua());
    for (variable, value) in [
        ("JANUA_URL", &listening["publicUrl"]),
        ("JANUA_SECRET_KEY", &ready["secretKey"]),
        ("JANUA_OPERATOR_TOKEN", &ready["operatorToken"]),
        ("SAMPLE_APP_KEY", &ready["sampleAppKey"]),
        ("SAMPLE_PASSWORD", &ready["samplePassword"]),
    ] {
        steps.env(variable, value.as_str().unwrap());
    }
    let status = tokio::task::spawn_blocking(move || steps.status()).await.unwrap();
    assert!(status.expect("Node.js starts").success(), "a step has failed");
}
