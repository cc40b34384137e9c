//! The README and the tutorial, compared with their sources.

use std::fs;

use janua_tests::program::workspace;

/// The example application that `tests/sdk` runs in a browser.
const EXAMPLE: &str = "sdk/typescript/examples/express/server.js";

fn read(file: &str) -> String {
    fs::read_to_string(workspace().join(file)).expect("a text")
}

#[test]
fn the_code_that_embeds_a_node_is_that_of_the_compiled_example() {
    let text = read("README.md");
    let example = read("node/examples/axum_login.rs");
    let code = text.split("```").find_map(|block| block.strip_prefix("rust\n")).unwrap();
    assert!(code.lines().count() <= 10);
    assert!(
        example.contains(&code.lines().map(|line| format!("    {line}\n")).collect::<String>())
    );
}

#[test]
fn the_code_that_adds_login_is_that_of_the_tested_example() {
    let example = read(EXAMPLE);
    for document in ["README.md", "docs/tutorial.md"] {
        let text = read(document);
        let code = text.split("```").find_map(|block| block.strip_prefix("js\n")).unwrap();
        assert!(code.lines().count() <= 10, "{document}");
        let mut remaining = example.lines();
        for line in code.lines() {
            assert!(remaining.any(|known| known == line), "{document}: {line}");
        }
    }
}
