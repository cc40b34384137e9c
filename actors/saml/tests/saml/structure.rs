//! The reasons `structure` and `status`, and the limits of the work.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_saml::MAX_DOCUMENT_BYTES;
use janua_saml::Reason::{Status, Structure};

use crate::connection::validation;
use crate::provider::{ASSERTION, Edit, accepted, rejected, response, signed};

/// Adds unsigned content to a valid response.
fn extender() -> impl Fn(&str) -> String {
    let original = response(&signed(ASSERTION));
    move |content| original.before("<samlp:Status>", content)
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_field_is_base64_with_optional_line_breaks() {
    let field = STANDARD.encode(format!("\u{feff}{}", response(&signed(ASSERTION))));
    let lines: Vec<_> = field.as_bytes().chunks(76).map(String::from_utf8_lossy).collect();
    validation().validate(&lines.join("\r\n")).unwrap();

    let padded = field + &" ".repeat(2 * MAX_DOCUMENT_BYTES);
    for (field, text) in
        [("<a/>", "Base64"), ("", "XML"), ("/w==", "UTF-8"), (&padded, "bytes of Base64")]
    {
        let failure = validation().validate(field).unwrap_err();
        assert!(failure.reason == Structure && failure.message.contains(text), "{failure}");
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_response_has_at_most_512_kib() {
    let extended = extender();
    let room = MAX_DOCUMENT_BYTES - extended("").len();
    accepted(&extended(&" ".repeat(room)));
    rejected(&extended(&" ".repeat(room + 1)), Structure, "at most 524288 bytes, received 524289");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_response_has_at_most_64_levels() {
    let extended = extender();
    let nested = |levels| extended(&("<a>".repeat(levels) + &"</a>".repeat(levels)));
    accepted(&nested(63));
    rejected(&nested(64), Structure, "64 levels");
}

#[test]
#[ignore = "needs xmlsec1"]
fn attributes_namespaces_and_elements_are_limited() {
    let extended = extender();
    let attributes = |count, value: &str| {
        let all: String = (0..count).map(|number| format!(" a{number} = {value}")).collect();
        extended(&format!("<a{all}/>"))
    };
    accepted(&attributes(32, r#""'>""#));
    for value in [r#""'>""#, r#"'">'"#] {
        rejected(&attributes(33, value), Structure, "at most 32 attributes");
    }
    // The count ends at `<`, so the parser must reject this character in a value.
    rejected(&attributes(33, "'<'"), Structure, "well-formed");
    accepted(&extended(&format!("<a>{}</a>", r#" b="c""#.repeat(100))));

    let namespace = |uri: String| extended(&format!("<a xmlns:b='{uri}'/>"));
    accepted(&namespace("c".repeat(256)));
    for uri in ["c".repeat(257), "\"".repeat(43)] {
        rejected(&namespace(uri), Structure, "at most 256 bytes in a namespace");
    }
    rejected(&extended(&"<a b=''/>".repeat(15_000)), Structure, "30000 elements and attributes");
}

#[test]
#[ignore = "needs xmlsec1"]
fn comments_and_processing_instructions_are_rejected_everywhere() {
    let original = response(&signed(ASSERTION));
    accepted(&format!("<?xml version='1.0'?>{original}"));
    for node in ["<!-- a -->", "<?a b?>"] {
        rejected(&format!("{node}{original}"), Structure, node);
        rejected(&format!("{original}{node}"), Structure, node);
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_id_occurs_once() {
    let extended = extender();
    for name in ["ID", "Id", "id", "xml:id", "samlp:ID"] {
        rejected(&extended(&format!("<a {name}='_assertion'/>")), Structure, "_assertion twice");
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_root_is_a_response_with_one_assertion_as_its_child() {
    let assertion = signed(ASSERTION);
    rejected(&assertion, Structure, "a SAML 2.0 Response");
    rejected(&signed(&response("")), Structure, "received 0");
    let nested = format!("<samlp:Extensions>{assertion}</samlp:Extensions>");
    rejected(&response(&nested), Structure, "in Extensions");
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_assertion_has_an_id_and_one_subject() {
    let in_signed_response = |assertion: &str| signed(&response(assertion));
    let changed = |old, new| in_signed_response(&ASSERTION.with(old, new));
    rejected(&changed(r#"ID="_assertion""#, ""), Structure, "an ID");
    rejected(&changed("_assertion", &"a".repeat(257)), Structure, "256 bytes in the ID");
    rejected(&in_signed_response(&ASSERTION.without("saml:Subject")), Structure, "a Subject");
    for name in ["saml:Subject", "saml:NameID", "saml:Conditions"] {
        let element = ASSERTION.element(name);
        rejected(&in_signed_response(&ASSERTION.before(element, element)), Structure, "at most 1");
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_error_is_reported_with_all_its_codes() {
    let success = r#"<samlp:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:Success"/>"#;
    let error = r#"<samlp:StatusCode Value="Responder"><samlp:StatusCode Value="RequestDenied"/>
        </samlp:StatusCode><samlp:StatusMessage>Not assigned</samlp:StatusMessage>"#;
    let codes = "received Responder, RequestDenied, Not assigned";
    rejected(&response("").with(success, error), Status, codes);

    let valid = response(&signed(ASSERTION));
    let nested = format!(r#"<samlp:StatusCode Value="Responder">{success}</samlp:StatusCode>"#);
    rejected(&valid.with(success, &nested), Status, "Responder");
    rejected(&valid.without("samlp:Status"), Status, "no Status");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_message_is_short_and_has_no_control_characters() {
    let xml = response("").with("status:Success", &"a&#10;".repeat(1000));
    let message = rejected(&xml, Status, "a a a").message;
    assert!(message.len() <= 1000 && !message.contains('\n'), "{message}");
}
