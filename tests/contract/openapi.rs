//! An independent validator accepts the OpenAPI document.

use std::fs;
use std::process::Command;

use janua_tests::Node;
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};

#[tokio::test]
#[ignore = "needs Python"]
async fn openapi_spec_validator_accepts_the_document() {
    require(Requirement::Pip);
    let node = Node::start().await;
    let document = node.api.get("/openapi.json").await.text;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let file = directory.path().join("openapi.json");
    fs::write(&file, document).expect("a temporary file");

    let program = workspace().join("target/peers/jsonschema/venv/bin/openapi-spec-validator");
    let output = Command::new(program).arg(file).output().expect("openapi-spec-validator starts");
    let report = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&report));
}
