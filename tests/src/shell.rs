//! Execution of command lines from the documents.

use std::process::Command;

use serde_json::Value;

use crate::requirements::{Requirement, require};

/// Response that `curl` printed.
#[derive(Debug)]
pub struct CurlResponse {
    pub status: u16,
    pub body: Value,
}

/// Runs command lines in `bash`. A configuration file of curl adds `-s` and the status.
/// `http://localhost:3000` is replaced by the address of the node under test.
pub async fn run_commands(lines: &str, address: &str) -> CurlResponse {
    require(Requirement::Curl);
    let lines = lines.replace("localhost:3000", address);
    let directory = tempfile::tempdir().expect("a temporary directory");
    let visible = "silent\nshow-error\nwrite-out = \"\\n%{http_code}\"\n";
    std::fs::write(directory.path().join(".curlrc"), visible).expect("curl's configuration");
    let home = directory.path().to_owned();
    let ran = tokio::task::spawn_blocking(move || {
        Command::new("bash")
            .args(["-euc", &lines])
            .env("HOME", &home)
            .env("CURL_HOME", &home)
            .output()
    });
    let output = ran.await.expect("the task ends").expect("bash runs");
    let text = String::from_utf8(output.stdout).expect("text");
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    let (body, status) = text.trim_end().rsplit_once('\n').expect("a body and a status");
    CurlResponse {
        status: status.parse().expect("a status"),
        body: serde_json::from_str(body).unwrap_or_default(),
    }
}
