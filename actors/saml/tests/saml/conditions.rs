//! The content of a verified assertion, and the reasons `issuer`, `audience`, `recipient`, `time` and `request`.

use janua_base::timestamp::Timestamp;
use janua_saml::Reason::{Audience, Issuer, Recipient, Request, Structure, Time};
use janua_saml::Validation;

use crate::connection::validation;
use crate::provider::{ASSERTION, Edit, accepted, rejected, response, signed, validate};

const IN_RESPONSE_TO: &str = r#" InResponseTo="_request""#;

/// A response whose assertion is signed after a change.
fn changed(old: &str, new: &str) -> String {
    response(&signed(&ASSERTION.with(old, new)))
}

/// A time on the day of the documents.
fn at(time: &str) -> Timestamp {
    format!("2026-03-01T{time}Z").parse().expect("a time")
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_valid_response_has_an_id_and_times() {
    let assertion = accepted(&response(&signed(ASSERTION)));
    assert_eq!((&*assertion.id, assertion.is_unsolicited), ("_assertion", false));
    assert_eq!(assertion.authenticated_at, Some(at("11:00:00")));
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_unknown_condition_is_rejected() {
    let with = |condition| response(&signed(&ASSERTION.before("</saml:Conditions>", condition)));
    accepted(&with(r#"<saml:OneTimeUse/><saml:ProxyRestriction Count="0"/>"#));
    for unknown in ["<saml:Condition/>", "<saml:Other/>", r#"<OneTimeUse xmlns="urn:other"/>"#] {
        rejected(&with(unknown), Structure, "only the conditions");
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_assertion_has_version_2_and_reports_a_login() {
    let statement = r#"<saml:AuthnStatement AuthnInstant="2026-03-01T11:00:00Z"/>"#;
    for other in [String::new(), format!("<saml:Advice>{statement}</saml:Advice>")] {
        rejected(&changed(statement, &other), Structure, "an AuthnStatement");
    }
    let version = r#"Version="2.0""#;
    let other = r#"Version="1.1""#;
    rejected(&changed(version, other), Structure, "the Version 2.0");
    rejected(&response(&signed(ASSERTION)).with(version, other), Structure, "the Version 2.0");
}

#[test]
#[ignore = "needs xmlsec1"]
fn each_issuer_is_the_identity_provider() {
    let message = "Expected the Issuer https://idp.test, received https://evil.test";
    rejected(&changed("idp.test", "evil.test"), Issuer, message);
    rejected(&changed(ASSERTION.element("saml:Issuer"), ""), Issuer, "received none");
    let valid = response(&signed(ASSERTION));
    rejected(&valid.with("idp.test", "evil.test"), Issuer, message);
    accepted(&valid.without("saml:Issuer"));
}

#[test]
#[ignore = "needs xmlsec1"]
fn each_audience_restriction_contains_the_service_provider() {
    let restriction = ASSERTION.element("saml:AudienceRestriction");
    let other = restriction.with("sp.test", "other.test");
    let message = "Expected the Audience https://sp.test/saml, received https://other.test/saml";
    rejected(&changed(restriction, &format!("{restriction}{other}")), Audience, message);
    rejected(&changed(restriction, ""), Audience, "no AudienceRestriction");
    rejected(&changed(ASSERTION.element("saml:Conditions"), ""), Audience, "no Audience");
    let both = other.before("</saml:AudienceRestriction>", restriction.element("saml:Audience"));
    accepted(&changed(restriction, &both));
}

#[test]
#[ignore = "needs xmlsec1"]
fn recipient_and_destination_are_the_acs() {
    let values = "https://sp.test/saml/acs, received https://sp.test/saml/acs/";
    rejected(&changed("/acs", "/acs/"), Recipient, values);
    rejected(&changed("Recipient=", "Address="), Recipient, "received none");
    rejected(&changed("cm:bearer", "cm:holder-of-key"), Recipient, "a bearer confirmation");
    let valid = response(&signed(ASSERTION));
    rejected(&valid.with("/acs", "/acs/"), Recipient, values);
    accepted(&valid.with("Destination=", "Consent="));
}

#[test]
#[ignore = "needs xmlsec1"]
fn one_confirmation_must_meet_all_rules() {
    let valid = ASSERTION.element("saml:SubjectConfirmation");
    let foreign = valid.with("/acs", "/other");
    let expired = valid.with("12:05", "11:05");
    rejected(&changed(valid, &format!("{foreign}{expired}")), Recipient, "/other");
    accepted(&changed(valid, &format!("{foreign}{expired}{valid}")));
}

#[test]
#[ignore = "needs xmlsec1"]
fn each_time_limit_has_a_tolerance_of_three_minutes() {
    let session = r#"SessionNotOnOrAfter="2026-03-01T{}Z" AuthnInstant"#;
    let starts = [
        ("11:59:00", "{}"),
        ("12:00:00", "{}"),
        ("Recipient", r#"NotBefore="2026-03-01T{}Z" Recipient"#),
    ];
    for (old, new) in starts {
        accepted(&changed(old, &new.with("{}", "12:03:00")));
        let values = "before 2026-03-01T12:00:00Z, received 2026-03-01T12:03:00.001Z";
        rejected(&changed(old, &new.with("{}", "12:03:00.001")), Time, values);
    }
    for (old, new) in [("12:05:00", "{}"), ("12:10:00", "{}"), ("AuthnInstant", session)] {
        accepted(&changed(old, &new.with("{}", "11:57:00.001")));
        let values = "after 2026-03-01T12:00:00Z, received 2026-03-01T11:57:00Z";
        rejected(&changed(old, &new.with("{}", "11:57:00")), Time, values);
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_assertion_is_at_most_one_hour_old() {
    accepted(&changed("12:00:00", "11:00:01"));
    rejected(&changed("12:00:00", "10:59:59"), Time, "one hour");
    rejected(&changed("IssueInstant", "Other"), Time, "IssueInstant");
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_confirmation_has_a_readable_end() {
    rejected(&changed("NotOnOrAfter", "Other"), Time, "NotOnOrAfter in the bearer confirmation");
    rejected(&changed("2026-03-01T12:10:00Z", "never"), Time, "received never");
    for end in ["12:05:00.0000001Z", "13:05:00+01:00", "12:05:00"] {
        assert_eq!(accepted(&changed("12:05:00Z", end)).expires_at, at("12:08:00"));
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_assertion_is_valid_exactly_until_its_id_may_be_forgotten() {
    let first = ASSERTION.element("saml:SubjectConfirmation");
    let later =
        first.with("12:05", "12:08").before("Recipient", r#"NotBefore="2026-03-01T12:06:00Z" "#);
    let long = ASSERTION.with("12:05", "20:00");
    for (assertion, end) in [
        (ASSERTION.to_owned(), "12:08:00"),
        (ASSERTION.before("</saml:Subject>", &later), "12:11:00"),
        (long.clone(), "12:13:00"),
        (long.with("12:10", "20:00"), "13:00:00"),
    ] {
        let xml = response(&signed(&assertion));
        let end = at(end);
        assert_eq!(accepted(&xml).expires_at, end);
        validate(
            Validation { now: Timestamp::from_unix_ms(end.unix_ms() - 1), ..validation() },
            &xml,
        )
        .unwrap();
        let late = validate(Validation { now: end, ..validation() }, &xml);
        assert_eq!(late.unwrap_err().reason, Time);
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_response_belongs_to_the_request() {
    let message = "Expected the InResponseTo _request, received _other";
    rejected(&changed("_request", "_other"), Request, message);
    rejected(&changed(IN_RESPONSE_TO, ""), Request, "received none");
    let valid = response(&signed(ASSERTION));
    rejected(&valid.with("_request", "_other"), Request, message);
    accepted(&valid.with(IN_RESPONSE_TO, ""));
}

#[test]
#[ignore = "needs xmlsec1"]
fn an_unsolicited_response_needs_permission_and_names_no_request() {
    let named_outside = changed(IN_RESPONSE_TO, "");
    let unsolicited = named_outside.with(IN_RESPONSE_TO, "");
    let named_inside = response(&signed(ASSERTION)).with(IN_RESPONSE_TO, "");
    let result = |request_id, allows_unsolicited, xml| {
        let result = validate(Validation { request_id, allows_unsolicited, ..validation() }, xml);
        result.map(|assertion| assertion.is_unsolicited).map_err(|failure| failure.reason)
    };
    for request in [None, Some("_request")] {
        assert_eq!(result(request, true, &unsolicited), Ok(true));
        assert_eq!(result(request, false, &unsolicited), Err(Request));
        assert_eq!(result(request, true, &named_outside), Err(Request));
    }
    assert_eq!(result(None, true, &named_inside), Err(Request));
    assert_eq!(result(Some("_request"), true, &named_inside), Ok(false));
}
