//! The command line reads replies through types, so that a renamed field is an error instead of `null`.

use std::fs;

use janua_tests::program::workspace;
use regex::Regex;

use crate::layout::sources;

/// The count includes the fields that a command adds to a request or to its own output.
const MAX_STRING_INDEXES: usize = 40;

/// `value["name"]`, `value[name]`, and the methods that do the same.
const STRING_INDEX: &str =
    r#"[\w)\]?]\[("|[*&]?(name|field|key|kind)\]|if )|\.(get|pointer)(_mut)?\(\s*("|&format!)"#;

#[test]
fn the_command_line_has_few_string_indexes() {
    let index = Regex::new(STRING_INDEX).unwrap();
    let mut found = Vec::new();
    for path in sources(&workspace().join("node/src/bin/janua")) {
        let text = fs::read_to_string(&path).unwrap();
        let product = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        // Headers are no JSON.
        let product = product.replace("headers().get(", "header(");
        for (number, line) in (1..).zip(product.lines()) {
            found.extend(index.find_iter(line).map(|_| format!("{}:{number}", path.display())));
        }
    }
    assert!(!found.is_empty(), "the test misses indexes");
    assert!(
        found.len() <= MAX_STRING_INDEXES,
        "{} string indexes; declare a type for the reply (reply.rs): {found:#?}",
        found.len()
    );
}
