//! The subject, the profile and the role that follow from an assertion.

use janua_tests::Session;
use janua_tests::saml::Assertion;
use reqwest::Method;
use serde_json::{Value, json};

use super::{ALICE, Scene, expect_error, user_id};

const ADDRESS: &str = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/emailaddress";
const GIVEN_NAME: &str = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/givenname";
const GROUPS_LINK: &str = "http://schemas.microsoft.com/claims/groups.link";

/// Returns address, first name, last name and role.
async fn profile(session: &Session) -> Value {
    let me = session.me().await;
    let listed = session.get("/organizations").await;
    let me = me.data();
    let role = &listed.data()["organizations"][0]["userRole"];
    json!([me["email"], me["firstName"], me["lastName"], role])
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn profile_and_role_follow_the_default_or_the_mapped_attributes() {
    let scene = Scene::start().await;
    let mapping = json!({ "defaultRole": "viewer", "groups": { "admins": "admin" } });
    scene.acme.send(Method::PUT, "/role-mapping", mapping).await.expect_ok(200);
    let sign_in = async |attributes: &[(&'static str, &str)]| {
        let empty = Assertion { attributes: Vec::new(), ..scene.assertion(ALICE) };
        profile(&scene.sign_in(empty.with(attributes)).await.expect("a session")).await
    };
    let defaults = [
        (ADDRESS, " alice@acme.example\n"),
        (GIVEN_NAME, "Alice"),
        ("LASTNAME", "Liddell"),
        ("groups", "staff"),
        ("memberOf", "readers"),
        ("memberOf", "admins"),
    ];
    assert_eq!(sign_in(&defaults).await, json!([ALICE, "Alice", "Liddell", "admin"]));
    let overage = [("email", ALICE), (GROUPS_LINK, "https://graph.example/groups")];
    assert_eq!(sign_in(&overage).await[3], "admin");
    assert_eq!(sign_in(&[("email", ALICE)]).await[3], "viewer");
    assert_eq!(sign_in(&[&overage[..], &[("roles", "admins")]].concat()).await[3], "admin");

    scene.change(json!({ "attributeMapping": { "firstName": "nick", "groups": "teams" } })).await;
    let mapped = [&defaults[..], &[("nick", "Ali")]].concat();
    assert_eq!(sign_in(&mapped).await, json!([ALICE, "Ali", "Liddell", "viewer"]));
    assert_eq!(sign_in(&[("email", ALICE), ("teams", "admins")]).await[3], "admin");
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_subject_is_the_name_id_unless_that_is_transient() {
    let scene = Scene::start().await;
    let sign_in = async |name_id_format, name_id: &str, email: Option<&str>| {
        let attributes = email.map(|email| ("email", email.into())).into_iter().collect();
        let name_id = name_id.into();
        let assertion = Assertion { name_id, name_id_format, attributes, ..scene.assertion("") };
        scene.sign_in(assertion).await
    };
    let renamed = "liddell@acme.example";
    let bob = "bob@acme.example";
    for (format, (first, first_email), (second, second_email), address) in [
        ("persistent", ("a-1", Some(ALICE)), ("a-1", Some(renamed)), renamed),
        ("transient", ("t-1", Some(bob)), ("t-2", Some(bob)), bob),
        ("persistent", ("Eve@ACME.example", None), ("eve@acme.example", None), "eve@acme.example"),
    ] {
        let id = user_id(&sign_in(format, first, first_email).await.unwrap()).await;
        let me = sign_in(format, second, second_email).await.unwrap().me().await;
        assert_eq!((me.text_of("id"), me.text_of("email")), (id, address.into()));
    }
    sign_in("persistent", "kate@acme.example", None).await.unwrap();
    let kelvin = "\u{212a}ate@acme.example";
    expect_error(sign_in("persistent", kelvin, Some(kelvin)).await, "email_required");
    expect_error(sign_in("persistent", "n-1", None).await, "email_required");
    expect_error(sign_in("persistent", "a-2", Some(renamed)).await, "identity_already_linked");
}
