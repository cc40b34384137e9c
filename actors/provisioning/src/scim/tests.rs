//! Conversion of resources and operations into the data of commands.

use janua_base::ids::UserId;
use janua_scim::budget::Budget;
use janua_scim::patch;
use janua_scim::path::Attributes;
use serde_json::{Value, json};

use super::members::WantedMembers;
use super::{address, resource};

fn object(value: Value) -> Attributes {
    value.as_object().expect("an object").clone()
}

#[test]
fn unknown_extensions_are_stored_unchanged() {
    let urn = "urn:example:params:scim:schemas:extension:custom:1.0:User";
    let content = json!({ "Size": { "a.b": [1, null, { "x": true }] }, "Empty": "" });
    let user = object(json!({ "userName": "a@b.cd", urn: content }));
    let data = resource::user_data(user.clone()).expect("data");
    assert_eq!(resource::parse(&data.attributes).expect("an object"), user);
}

#[test]
fn the_address_of_a_user_is_the_primary_one_or_the_user_name() {
    let email = |user: Value| address::of(&object(user));
    let emails = json!([{ "value": "b@b.cd" }, { "value": "C@b.cd", "primary": true }]);
    let found = email(json!({ "userName": "ada", "emails": emails }));
    assert_eq!(found, Ok("c@b.cd".into()));
    assert_eq!(email(json!({ "userName": "A@b.cd" })), Ok("a@b.cd".into()));
    // Microsoft Entra ID has removed the value.
    let emails = json!([{ "type": "work", "primary": true }]);
    let found = email(json!({ "userName": "A@b.cd", "emails": emails }));
    assert_eq!(found, Ok("a@b.cd".into()));
    assert!(email(json!({ "userName": "ada" })).is_err());
    assert!(email(json!({ "emails": [{ "value": "a@b.cd" }] })).is_err());
}

#[test]
fn requests_that_name_single_members_are_recognized() {
    let one = UserId::new(1, 1);
    let other = UserId::new(1, 2);
    let named = |operations: Value| {
        let operations = patch::parse(object(json!({ "Operations": operations })));
        let operations: Result<Vec<_>, _> = operations.expect("a list").into_iter().collect();
        let split = WantedMembers::split(&operations.expect("operations"), &Budget::default());
        let (wanted, _) =
            split.expect("valid operations").filter(|(wanted, _)| !wanted.is_complete)?;
        Some(
            wanted
                .named
                .into_iter()
                .map(|(user, added)| (user, added.is_some()))
                .collect::<Vec<_>>(),
        )
    };
    let add = json!({ "op": "Add", "path": "members", "value": [{ "value": one.to_string(), "$ref": null }] });
    let filter = format!("members[value eq \"{other}\"]");
    let remove = json!({ "op": "remove", "path": filter });
    assert_eq!(named(json!([add, remove])), Some(vec![(one, true), (other, false)]));
    let remove =
        json!({ "op": "Remove", "path": "Members", "value": [{ "value": one.to_string() }] });
    assert_eq!(named(json!([add, remove])), Some(vec![(one, false)]));
    for further in [
        json!({ "op": "remove", "path": "members" }),
        json!({ "op": "replace", "path": "members", "value": [] }),
        json!({ "op": "remove", "path": "members[value sw \"usr\"]" }),
        json!({ "op": "replace", "value": { "members": [] } }),
    ] {
        assert_eq!(named(json!([add, further])), None, "{further}");
    }
    for further in [
        json!({ "op": "replace", "path": "displayName", "value": "New" }),
        json!({ "op": "add", "value": { "members": [] } }),
    ] {
        assert_eq!(named(json!([add, further])), Some(vec![(one, true)]), "{further}");
    }
}
