//! The settings of a tenant, with the sections of all extensions.

use std::collections::BTreeSet;
use std::fs;

use janua_actors::error::RequestError;
use janua_actors::settings::{GroupMapping, Settings, UpstreamProvider};
use janua_state::frame::added_settings::ADDED_SETTINGS;
use janua_tests::program::workspace;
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

/// Adds the path of each key, except those that a later data version has declared.
fn add_first_keys(value: &Value, prefix: &str, keys: &mut BTreeSet<String>) {
    for item in value.as_array().into_iter().flatten() {
        add_first_keys(item, &format!("{prefix}*."), keys);
    }
    for (name, value) in value.as_object().into_iter().flatten() {
        let path = format!("{prefix}{name}");
        if ADDED_SETTINGS.iter().all(|(added, _)| *added != path) {
            add_first_keys(value, &format!("{path}."), keys);
            keys.insert(path);
        }
    }
}

#[test]
fn the_settings_of_the_oldest_data_version_are_written_alike() {
    janua::register_extensions();
    let mut settings = Settings::default();
    let group_mapping = vec![GroupMapping::default()];
    settings.oauth.insert("*".into(), UpstreamProvider { group_mapping, ..Default::default() });
    settings.tokens.claims = serde_json::from_value(json!([{ "name": "", "value": "" }])).unwrap();
    let mut keys = BTreeSet::new();
    add_first_keys(&json!(settings), "", &mut keys);

    // The keys of the oldest data version. After its release, the file never changes.
    let file = workspace().join("tests/contract/settings.txt");
    let released = fs::read_to_string(file).unwrap().lines().map(String::from).collect();
    let changed: Vec<_> = keys.symmetric_difference(&released).collect();
    assert!(
        changed.is_empty(),
        "keep released keys, and list new ones in ADDED_SETTINGS: {changed:?}"
    );
}
