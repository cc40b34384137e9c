//! The reference pages and the troubleshooting page, compared with their sources.

use std::fs;
use std::process::Command;

use janua_tests::Node;
use janua_tests::program::{janua, workspace};
use janua_tests::requirements::{Requirement, require};

use crate::layout::all_sources;

#[tokio::test]
#[ignore = "needs Python"]
async fn the_reference_pages_are_current() {
    require(Requirement::Pip);
    let node = Node::start().await;
    let mut generator = Command::new(workspace().join("docs/site/reference"));
    let output = generator.arg("--check").arg(janua()).arg(node.api.base()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
#[ignore = "needs Python"]
fn each_message_of_the_troubleshooting_page_is_in_the_sources() {
    let mut files = all_sources();
    files.retain(|path| !path.starts_with(workspace().join("tests")));
    files.push(workspace().join("actors/services/texts/en.json"));
    let sources: String = files.iter().map(|path| fs::read_to_string(path).unwrap()).collect();
    let page = fs::read_to_string(workspace().join("docs/troubleshooting.md")).unwrap();
    for message in page.lines().filter_map(|line| line.strip_prefix("### ")) {
        assert!(message.split('…').all(|part| sources.contains(part.trim())), "{message}");
    }
}
