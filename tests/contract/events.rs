//! The page of event types derives from their declarations.

use janua_api::events;
use janua_tests::program::workspace;

#[test]
fn the_page_of_event_types_is_current() {
    let page = std::fs::read_to_string(workspace().join("docs/behaviour/event-types.md"));
    janua::register_extensions();
    let current = events::catalogue();
    assert!(
        page.is_ok_and(|page| page == current),
        "docs/behaviour/event-types.md must contain:\n{current}"
    );
}
