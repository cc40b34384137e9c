//! A button of the hosted pages that its user cannot undo needs a confirmation.

use std::fs;

use janua_tests::program::workspace;

/// The red buttons that act without `parts::confirm`, each by a part of its markup and with the reason.
const WITHOUT_CONFIRMATION: [(&str, &str); 9] = [
    (r#"value="end""#, "the user can sign in again"),
    (r#"value="end-others""#, "the user can sign in again"),
    (r#"value="forget""#, "the user can remember the device again"),
    (r#"value="unassign""#, "the same page assigns the role again"),
    (r#"value="unmap-group""#, "the same page maps the group again"),
    (r#"value="disable""#, "the form asks for a code"),
    ("question.label", "it is the answer to a question of the server"),
    ("page.t.delete_title", "the form has a checkbox, which the server checks"),
    ("page.t.organization_delete ", "the form has a checkbox, which the server checks"),
];

/// Returns the markup of each button in the templates of all crates.
fn buttons() -> Vec<String> {
    let crates = fs::read_dir(workspace().join("http")).expect("a directory").flatten();
    let directories = crates.filter_map(|one| fs::read_dir(one.path().join("templates")).ok());
    let mut buttons = Vec::new();
    for file in directories.flatten().flatten().filter(|file| file.path().is_file()) {
        let template = fs::read_to_string(file.path()).expect("a template");
        let ends = template.split("<button").skip(1).filter_map(|it| it.split_once("</button>"));
        buttons.extend(ends.map(|(markup, _)| markup.to_owned()));
    }
    buttons
}

#[test]
fn a_red_button_needs_a_confirmation_unless_it_is_listed() {
    let mut red = buttons();
    // The button of `parts::confirm` takes its colour from the argument `style`.
    red.retain(|button| button.contains("danger") && !button.contains("style.contains"));
    for (part, _) in WITHOUT_CONFIRMATION {
        let before = red.len();
        red.retain(|button| !button.contains(part));
        assert!(red.len() < before, "no red button has {part}");
    }
    assert!(red.is_empty(), "use parts::confirm, or list the reason for {red:#?}");
}
