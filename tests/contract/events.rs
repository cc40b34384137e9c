//! The page of event types derives from their declarations.

use std::fmt::Write;

use janua_state::frame::event_type::EventType;
use janua_tests::program::workspace;

/// Returns the catalogue of events as a Markdown document.
fn catalogue() -> String {
    let mut text = String::from(
        "# Event types\n\n\
         A test generates this page from the declarations of the events.\n\n\
         The first name is that of webhooks, `/events` and event streams. The audit log uses the second one, if there \
         is one.\n\n\
         `administrator.*`, `backup.*` and `cluster.*` occur only in the audit log of the console.\n\n\
         The listed fields are additional to [those of the resource](events.md#objects).\n\n\
         | type | event | fields of `data.object` |\n|---|---|---|\n",
    );
    for one in EventType::all() {
        let audit_name = match one.audit_name {
            name if name == one.name => String::new(),
            name => format!(", `{name}`"),
        };
        let fields = one.details.iter().filter(|detail| detail.name != one.object);
        let fields: Vec<_> = fields.map(|detail| format!("`{}`", detail.name)).collect();
        // Writing to memory cannot fail.
        writeln!(
            text,
            "| `{}`{audit_name} | {} | {} |",
            one.name,
            one.description,
            fields.join(", ")
        )
        .ok();
    }
    text
}

#[test]
fn the_page_of_event_types_is_current() {
    let page = std::fs::read_to_string(workspace().join("docs/behaviour/event-types.md"));
    janua::register_extensions();
    let current = catalogue();
    assert!(
        page.is_ok_and(|page| page == current),
        "docs/behaviour/event-types.md must contain:\n{current}"
    );
}
