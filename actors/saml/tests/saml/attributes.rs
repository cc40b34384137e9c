//! The subject and the attributes of a user.

use janua_saml::Reason::Structure;
use janua_saml::{AttributeMapping, Profile, Validation};

use crate::connection::validation;
use crate::provider::{ASSERTION, Edit, accepted, rejected, response, signed, validate};

const ADDRESS: &str = "<saml:NameID>ada@example.com</saml:NameID>";
const TRANSIENT: &str =
    r#"<saml:NameID Format="urn:oasis:names:tc:SAML:2.0:nameid-format:transient">_1</saml:NameID>"#;

/// A response with `attributes`: `Name`, `FriendlyName` and one value.
fn describing(name_id: &str, attributes: &[(&str, &str, &str)]) -> String {
    let element = |(name, friendly, value): &(&str, &str, &str)| {
        format!(
            r#"<saml:Attribute Name="{name}" FriendlyName="{friendly}"><saml:AttributeValue>{value}</saml:AttributeValue></saml:Attribute>"#
        )
    };
    let elements: String = attributes.iter().map(element).collect();
    let statement = format!("<saml:AttributeStatement>{elements}</saml:AttributeStatement>");
    response(&signed(&ASSERTION.with(ADDRESS, name_id).before("</saml:Assertion>", &statement)))
}

fn profile(attributes: &[(&str, &str, &str)]) -> Profile {
    accepted(&describing(ADDRESS, attributes)).profile
}

fn address(profile: &Profile) -> Option<&str> {
    profile.email.as_ref().map(|address| address.as_str())
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_subject_is_the_name_id_in_lower_case_if_it_is_an_address() {
    let named = |name| accepted(&describing(&ADDRESS.with("ada@example.com", name), &[])).profile;
    let opaque = named("\n AbC= ");
    let addressed = named("Ada@Example.com");
    assert_eq!((&*opaque.subject, address(&opaque)), ("AbC=", None));
    assert_eq!(addressed.subject, "ada@example.com");
    assert_eq!(address(&addressed), Some("ada@example.com"));
    assert_eq!(named("admin\u{a0}").subject, "admin\u{a0}");
    let long = ADDRESS.with("ada@example.com", &"a".repeat(1025));
    rejected(&describing(&long, &[]), Structure, "at most 1024 bytes in the NameID");
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_address_replaces_a_missing_or_transient_name_id() {
    for name_id in ["", "<saml:NameID/>", TRANSIENT] {
        let xml = describing(name_id, &[("mail", "", "Grace@example.com")]);
        assert_eq!(accepted(&xml).profile.subject, "grace@example.com");
        rejected(&describing(name_id, &[("uid", "", "grace")]), Structure, "the attributes [uid]");
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_first_default_name_with_a_value_counts() {
    let ldap = ("urn:oid:0.9.2342.19200300.100.1.3", "", "ldap@example.com");
    assert_eq!(address(&profile(&[ldap])), Some("ldap@example.com"));
    let all = [ldap, ("MAIL", "", " mail@example.com\n"), ("email", "", " ")];
    assert_eq!(address(&profile(&all)), Some("mail@example.com"));
    assert_eq!(address(&profile(&[ldap, ("email", "", "ada")])), None);
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_name_counts_before_a_friendly_name() {
    let friendly = ("a", "firstname", "Friendly");
    assert_eq!(profile(&[friendly]).first_name.unwrap(), "Friendly");
    assert_eq!(profile(&[friendly, ("firstName", "", "Ada")]).first_name.unwrap(), "Ada");
}

#[test]
#[ignore = "needs xmlsec1"]
fn groups_of_all_default_names_are_merged() {
    let names = ["groups", "groups", "roles", "member", "memberOf"];
    let attributes: Vec<_> = names.iter().map(|&name| (name, "", name)).collect();
    let profile = profile(&attributes);
    assert_eq!(profile.groups, names[1..]);
    assert_eq!(profile.attribute_names, names[1..]);
    assert!(!profile.has_more_groups);
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_link_in_place_of_the_groups_is_reported() {
    let link = ("http://schemas.microsoft.com/claims/groups.link", "", "https://graph.test");
    assert!(profile(&[link]).has_more_groups);
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_mapping_replaces_all_defaults_of_its_field() {
    let attributes = [
        ("upn", "", "upn@example.com"),
        ("email", "", "email@example.com"),
        ("firstName", "", "Ada"),
        ("lastName", "", "Lovelace"),
        ("groups", "", "staff"),
        ("urn:teams", "Teams", "engines"),
    ];
    let xml = describing(ADDRESS, &attributes);
    let mapped = |mapping| validate(Validation { mapping, ..validation() }, &xml).unwrap().profile;
    let some = AttributeMapping { email: Some("UPN"), groups: Some("teams"), ..Default::default() };
    let profile = mapped(some);
    assert_eq!(address(&profile), Some("upn@example.com"));
    assert_eq!(
        (profile.first_name.unwrap(), profile.groups),
        ("Ada".into(), vec!["engines".into()])
    );

    let name = Some("absent");
    let profile =
        mapped(AttributeMapping { email: name, first_name: name, last_name: name, groups: name });
    assert_eq!((profile.email, profile.first_name, profile.last_name), (None, None, None));
    assert!(profile.groups.is_empty());
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_list_of_attribute_names_is_limited() {
    let names: Vec<_> = (0..101).map(|number| format!("{number:-<201}")).collect();
    let attributes: Vec<_> = names.iter().map(|name| (&**name, "", "a")).collect();
    let listed = profile(&attributes).attribute_names;
    assert_eq!((listed.len(), listed[0].len()), (100, 200));
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_names_of_further_providers_are_defaults() {
    for [email, first, last] in [
        ["emailAddress", "givenName", "sn"],
        ["User.email", "User.FirstName", "User.LastName"],
        ["mail", "first_name", "last_name"],
        ["mail", "givenname", "surname"],
    ] {
        let found = profile(&[
            (email, "", "g@example.com"),
            (first, "", "G"),
            (last, "", "H"),
            ("group", "", "I"),
        ]);
        assert_eq!(address(&found), Some("g@example.com"));
        assert_eq!(
            [found.first_name.unwrap(), found.last_name.unwrap(), found.groups.concat()],
            ["G", "H", "I"]
        );
    }
}
