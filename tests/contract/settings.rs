//! The settings of a tenant, with the sections of all extensions.

use janua_actors::error::RequestError;
use janua_actors::settings::Settings;
use serde_json::{Value, json};

#[test]
fn the_documentation_lists_every_setting() {
    fn names(settings: &Value, prefix: &str) -> Vec<String> {
        match settings {
            Value::Object(fields) if !fields.is_empty() => fields
                .iter()
                .flat_map(|(name, value)| names(value, &format!("{prefix}{name}.")))
                .collect(),
            _ => vec![prefix.trim_end_matches('.').to_owned()],
        }
    }
    janua::register_extensions();
    let page = include_str!("../../docs/behaviour/tenants.md");
    let settings = serde_json::to_value(Settings::default()).expect("JSON");
    for name in names(&settings, "") {
        assert!(page.contains(&format!("| `{name}` |")), "docs/behaviour/tenants.md lacks {name}");
    }
}

#[test]
fn the_section_of_an_extension_is_validated_like_those_of_the_core() {
    janua::register_extensions();
    for (section, field, message) in [
        (json!(true), "", "expected an object"),
        (json!({ "colour": "red" }), ".colour", "is not known"),
        (json!({ "dynamicRegistration": 1 }), ".dynamicRegistration", "expected true or false"),
        (json!({ "offlineTtl": -1 }), ".offlineTtl", "expected a whole number"),
        (json!({ "offlineTtl": 0 }), ".offlineTtl", "must be from 1 to 31622400"),
    ] {
        let merged = Settings::default().merged(&json!({ "openidProvider": section }));
        let field = format!("settings.openidProvider{field}");
        assert_eq!(merged, Err(RequestError::field(&field, message)));
    }
}

#[test]
fn a_patch_keeps_the_other_values_in_the_section_of_an_extension() {
    janua::register_extensions();
    let patch = json!({ "openidProvider": { "offlineTtl": 60 } });
    let shown = json!(Settings::default().merged(&patch).expect("a valid patch"));
    assert_eq!(shown["openidProvider"]["offlineTtl"], 60);
    assert_eq!(shown["openidProvider"]["dynamicRegistration"], false);
}
