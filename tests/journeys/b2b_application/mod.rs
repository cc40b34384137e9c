//! A founder invites, manages and removes a colleague in the application of `docs/guides/b2b-application.md`.
//! The steps are in `steps.mjs`, because the application and the browser's driver are JavaScript.

use janua_tests::command::Janua;

use crate::deployment::Deployment;

#[tokio::test]
#[ignore = "needs Chromium, nginx, Node.js and Python"]
async fn a_colleague_is_invited_arrives_and_is_removed() {
    // The guide begins with a development server, so one step checks its sample data.
    let directory = tempfile::tempdir().unwrap();
    let mut dev_server =
        Janua::command(["serve", "--dev", "--json", "--port", "0"]).start(directory.path());
    let mut printed = dev_server.wait_for_event("ready").await;
    printed["publicUrl"] = dev_server.wait_for_event("listening").await["publicUrl"].clone();

    let deployment = Deployment::start(&[]).await;
    deployment
        .run("b2b_application/steps.mjs", &[("DEV_SERVER", printed.to_string().as_str())])
        .await;
}
