//! Filters, PATCH operations and the deviations of directories.

use janua_scim::budget::{Budget, MAX_INLINE_VALUES};
use janua_scim::error::{INVALID_FILTER, INVALID_VALUE, MUTABILITY, NO_TARGET, ScimError};
use janua_scim::path::Attributes;
use janua_scim::projection::Projection;
use janua_scim::schema::{ENTERPRISE_URN, ResourceType, USER_URN};
use janua_scim::{filter, normalize, patch};
use serde_json::{Value, json};

fn object(value: Value) -> Attributes {
    value.as_object().expect("an object").clone()
}

fn ada() -> Attributes {
    object(json!({
        "id": "usr_1",
        "userName": "Ada@Example.com",
        "externalId": "A1",
        "name": { "givenName": "Ada", "familyName": "Lovelace" },
        "active": true,
        "emails": [
            { "value": "ada@example.com", "type": "work", "primary": true },
            { "value": "ada@home.example", "type": "home" },
        ],
        "meta": { "lastModified": "2025-01-15T10:30:00Z" },
        ENTERPRISE_URN: { "department": "Engines", "employeeNumber": "7" },
    }))
}

fn matches(text: &str) -> bool {
    let filter = filter::parse(text).unwrap_or_else(|error| panic!("{text}: {error:?}"));
    filter::check(&filter, ResourceType::User).expect("a valid comparison");
    filter::matches(&filter, ResourceType::User, &ada())
}

fn scim_type<T: std::fmt::Debug>(result: Result<T, ScimError>) -> &'static str {
    match result {
        Err(ScimError::Invalid { scim_type, .. }) => scim_type,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_filter_selects_by_all_operators() {
    for text in [
        r#"userName eq "ada@example.com""#,
        r#"USERNAME Eq "ADA@EXAMPLE.COM""#,
        r#"userName ne "x""#,
        r#"userName co "@exam""#,
        r#"userName sw "ada""#,
        r#"userName ew ".com""#,
        r#"userName gt "a" and userName lt "b""#,
        r#"externalId eq "A1""#,
        "externalId pr and not (title pr)",
        "active eq true",
        r#"active eq "True""#,
        "title eq null",
        r#"name.familyName eq "lovelace""#,
        r#"emails eq "ada@home.example""#,
        r#"emails.type eq "home""#,
        r#"emails[type eq "work" and value co "ada"]"#,
        r#"emails[type eq "work"].value eq "ada@example.com""#,
        r#"meta.lastModified ge "2025-01-15T11:30:00+01:00""#,
        r#"urn:ietf:params:scim:schemas:core:2.0:User:userName eq "ada@example.com""#,
        r#"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department eq "engines""#,
        r#"title eq "x" or (userName sw "ada" and active eq true)"#,
    ] {
        assert!(matches(text), "{text}");
    }
    for text in [
        r#"externalId eq "a1""#,
        r#"emails[type eq "home" and value eq "ada@example.com"]"#,
        r#"userName ne "ada@example.com""#,
        r#"meta.lastModified gt "2025-01-15T10:30:00Z""#,
        "title pr",
        "active eq false",
    ] {
        assert!(!matches(text), "{text}");
    }
}

#[test]
fn a_malformed_filter_is_rejected() {
    let nested = format!("{}title pr{}", "not (".repeat(500), ")".repeat(500));
    for text in ["", "userName", "userName eq", "userName xx \"a\"", "(title pr", &nested] {
        assert_eq!(scim_type(filter::parse(text)), INVALID_FILTER, "{text}");
    }
    let ordered = filter::parse("active gt true").expect("a filter");
    assert_eq!(scim_type(filter::check(&ordered, ResourceType::User)), INVALID_FILTER);
}

fn patched(resource: Attributes, operations: Value) -> Result<Attributes, ScimError> {
    let operations = patch::parse(object(json!({ "Operations": operations })))?;
    let operations = operations.into_iter().collect::<Result<Vec<_>, _>>()?;
    patch::apply(ResourceType::User, resource, &operations, &Budget::default())
}

fn changed(operation: Value) -> Attributes {
    let text = operation.to_string();
    patched(ada(), json!([operation])).unwrap_or_else(|error| panic!("{text}: {error:?}"))
}

#[test]
fn entra_sends_operations_in_another_case_and_booleans_as_texts() {
    let user = changed(json!({ "op": "Replace", "path": "active", "value": "False" }));
    assert_eq!(user["active"], false);
    let user = changed(json!({ "op": "Add", "value": { "active": "True" } }));
    assert_eq!(user["active"], true);
}

#[test]
fn entra_sends_names_with_dots_in_place_of_a_path() {
    let user = changed(json!({ "op": "replace", "value": {
        "name.givenName": "Augusta",
        "emails[type eq \"work\"].value": "augusta@example.com",
        "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department": "Poetry",
        "id": "other",
    }}));
    assert_eq!(user["name"], json!({ "givenName": "Augusta", "familyName": "Lovelace" }));
    assert_eq!(user["emails"][0]["value"], "augusta@example.com");
    assert_eq!(user[ENTERPRISE_URN]["department"], "Poetry");
    assert_eq!(user["id"], "usr_1");
}

#[test]
fn entra_sends_a_manager_as_a_text_or_a_list() {
    let path = format!("{ENTERPRISE_URN}:manager");
    for value in [json!("usr_2"), json!([{ "value": "usr_2" }])] {
        let user = changed(json!({ "op": "Add", "path": path, "value": value }));
        assert_eq!(user[ENTERPRISE_URN]["manager"], json!({ "value": "usr_2" }));
        assert_eq!(user[ENTERPRISE_URN]["employeeNumber"], "7");
    }
}

#[test]
fn a_filter_in_a_path_creates_the_value_that_it_describes() {
    let mut without = ada();
    without.remove("emails");
    for operation in ["add", "replace"] {
        let path = "emails[type eq \"work\"].value";
        let operation = json!([{ "op": operation, "path": path, "value": "new@example.com" }]);
        let user = patched(without.clone(), operation).expect("a change");
        assert_eq!(user["emails"], json!([{ "type": "work", "value": "new@example.com" }]));
    }
    // Microsoft Entra ID sends the role of a user in this form.
    let path = "roles[primary eq \"True\"].value";
    for role in ["Editor", "Author"] {
        let user = changed(json!({ "op": "Add", "path": path, "value": role }));
        assert_eq!(user["roles"], json!([{ "primary": true, "value": role }]));
    }
    for (path, value) in [
        ("phoneNumbers[type eq \"fax\"]", json!({ "value": "1" })),
        ("emails[value eq \"new@example.com\"].display", json!("New")),
    ] {
        let absent = patched(ada(), json!([{ "op": "replace", "path": path, "value": value }]));
        assert_eq!(scim_type(absent), NO_TARGET, "{path}");
    }
}

#[test]
fn a_replaced_complex_attribute_keeps_the_parts_that_are_not_named() {
    let user =
        changed(json!({ "op": "replace", "path": "name", "value": { "familyName": "King" } }));
    assert_eq!(user["name"], json!({ "givenName": "Ada", "familyName": "King" }));
    let user = changed(json!({ "op": "replace", "path": "name", "value": { "familyName": null } }));
    assert_eq!(user["name"], json!({ "givenName": "Ada" }));
}

#[test]
fn values_are_added_once_and_one_of_them_is_primary() {
    let new = json!([
        { "value": "ada@example.com", "type": "work" },
        { "value": "ada@new.example", "type": "other", "primary": true },
    ]);
    let user = changed(json!({ "op": "add", "path": "emails", "value": new }));
    let emails = user["emails"].as_array().expect("a list");
    assert_eq!(emails.len(), 3);
    let primary: Vec<_> = emails.iter().filter(|email| email["primary"] == true).collect();
    assert_eq!(primary, [&json!({ "value": "ada@new.example", "type": "other", "primary": true })]);
}

#[test]
fn values_are_removed_by_filter_by_value_or_all_at_once() {
    let user = changed(json!({ "op": "remove", "path": "emails[type eq \"home\"]" }));
    assert_eq!(user["emails"].as_array().map(Vec::len), Some(1));
    let home = json!([{ "value": "ada@home.example" }]);
    let user = changed(json!({ "op": "remove", "path": "emails", "value": home }));
    assert_eq!(user["emails"].as_array().map(Vec::len), Some(1));
    let user = changed(json!({ "op": "remove", "path": "emails[type eq \"fax\"]" }));
    assert_eq!(user["emails"], ada()["emails"]);
    let user = changed(json!({ "op": "remove", "path": "name.givenName" }));
    assert_eq!(user["name"], json!({ "familyName": "Lovelace" }));
    let user = changed(json!({ "op": "remove", "path": ENTERPRISE_URN }));
    assert!(!user.contains_key(ENTERPRISE_URN));
}

#[test]
fn required_and_read_only_attributes_cannot_be_removed() {
    for path in ["userName", "id", "groups", "meta"] {
        let removed = patched(ada(), json!([{ "op": "remove", "path": path }]));
        assert_eq!(scim_type(removed), MUTABILITY, "{path}");
    }
    assert_eq!(scim_type(patched(ada(), json!([{ "op": "remove" }]))), NO_TARGET);
}

#[test]
fn unknown_extensions_survive_unchanged() {
    let urn = "urn:example:params:scim:schemas:extension:custom:1.0:User";
    let content = json!({ "Size": { "a.b": [1, null, { "x": true }] }, "Empty": "" });
    let user = object(json!({ "userName": "a@b.cd", urn: content }));
    let user = normalize::resource(ResourceType::User, user).expect("a resource");
    assert_eq!(user[urn], content);
    let path = format!("{urn}:Colour");
    let operations = json!([{ "op": "add", "path": path, "value": "red" }]);
    let user = patched(user, operations).expect("a change");
    assert_eq!((&user[urn]["Colour"], &user[urn]["Size"]), (&json!("red"), &content["Size"]));
    let other = "urn:example:other:1.0:User";
    let operations = json!([{ "op": "add", "value": { other: { "one": 1 } } }]);
    assert_eq!(patched(user, operations).expect("a change")[other], json!({ "one": 1 }));
}

#[test]
fn names_and_types_are_converted_as_the_schema_defines() {
    let user = object(json!({
        "USERNAME": "a@b.cd", "Active": "true", "id": "x", "groups": [{ "value": "grp_1" }],
        "emails": { "Value": "a@b.cd", "primary": "True" }, "title": null, "photos": [],
    }));
    let user = normalize::resource(ResourceType::User, user).expect("a resource");
    let emails = json!([{ "value": "a@b.cd", "primary": true }]);
    let expected = json!({ "userName": "a@b.cd", "active": true, "emails": emails });
    assert_eq!(Value::Object(user), expected);
    for wrong in [json!({ "active": "maybe" }), json!({ "name": "Ada" }), json!({ "title": {} })] {
        assert!(normalize::resource(ResourceType::User, object(wrong.clone())).is_err(), "{wrong}");
    }
}

#[test]
fn a_response_has_the_attributes_that_the_client_wants() {
    let show = |attributes: &[&str], excluded: &[&str]| {
        let texts = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        let projection = Projection { attributes: texts(attributes), excluded: texts(excluded) };
        Value::Object(projection.apply(ResourceType::User, ada()))
    };
    let wanted = ["username", "name.givenName", "emails.value", "emails.type"];
    let emails = json!([
        { "value": "ada@example.com", "type": "work" },
        { "value": "ada@home.example", "type": "home" },
    ]);
    let expected = json!({
        "id": "usr_1", "userName": "Ada@Example.com", "name": { "givenName": "Ada" },
        "emails": emails,
    });
    assert_eq!(show(&wanted, &[]), expected);
    let department = format!("{ENTERPRISE_URN}:department");
    let shown = show(&[&department], &[]);
    assert_eq!(shown, json!({ "id": "usr_1", ENTERPRISE_URN: { "department": "Engines" } }));
    let shown = show(&[], &["id", "emails", "name.givenName", ENTERPRISE_URN]);
    assert_eq!(shown["name"], json!({ "familyName": "Lovelace" }));
    assert_eq!(shown["id"], "usr_1");
    assert!(shown.get("emails").is_none() && shown.get(ENTERPRISE_URN).is_none());
}

#[test]
fn an_added_value_is_required_and_an_empty_list_changes_nothing() {
    let missing = patched(ada(), json!([{ "op": "add", "path": "title" }]));
    assert_eq!(scim_type(missing), INVALID_VALUE);
    for operation in [
        json!({ "op": "remove", "path": "emails", "value": [] }),
        json!({ "op": "add", "path": "emails", "value": [] }),
        json!({ "op": "add", "path": "emails", "value": null }),
        json!({ "op": "add", "value": { "emails": [] } }),
    ] {
        assert_eq!(changed(operation.clone())["emails"], ada()["emails"], "{operation}");
    }
}

#[test]
fn a_response_names_the_schemas_that_it_contains() {
    let schemas = json!([USER_URN, ENTERPRISE_URN]);
    let user = || {
        let mut user = ada();
        user.insert("schemas".into(), schemas.clone());
        user
    };
    let only = |name: &str| Projection { attributes: vec![name.into()], excluded: Vec::new() };
    let shown = only("userName").apply(ResourceType::User, user());
    assert_eq!(shown["schemas"], json!([USER_URN]));
    let shown = only(ENTERPRISE_URN).apply(ResourceType::User, user());
    assert_eq!(shown["schemas"], schemas);
}

#[test]
fn work_stops_when_its_request_is_dropped() {
    let budget = Budget::default();
    let request = budget.cancel_on_drop();
    assert_eq!(budget.count(10 * MAX_INLINE_VALUES), Ok(()));
    drop(request);
    assert!(budget.count(1).is_err());
}

#[test]
fn large_work_moves_to_a_thread_before_it_starts() {
    let budget = Budget::inline();
    assert_eq!(budget.spend_on_filter(MAX_INLINE_VALUES), Ok(()));
    assert!(budget.spend_on_operations(1).is_err() && budget.needs_thread());
}
