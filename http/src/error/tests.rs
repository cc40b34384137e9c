//! Tests that the catalogue is complete and that its errors become correct responses.

use http::StatusCode;
use janua_services::texts::Catalogue;

use super::*;

#[test]
fn no_two_codes_share_a_name() {
    let mut names: Vec<_> = Code::ALL.iter().map(|code| code.as_str()).collect();
    names.sort_unstable();
    let shared: Vec<_> = names.windows(2).filter(|pair| pair[0] == pair[1]).collect();
    // The API defines it with 403 for a tenant, and with 422 for an organization.
    assert_eq!(shared, [["email_domain_not_allowed"; 2]]);
}

/// RFC 9110 §15.5.2 requires the header.
#[test]
fn every_401_has_a_challenge_header() {
    for &code in Code::ALL {
        let response = Error::new(code, "no").into_response();
        let challenge = response.headers().get(WWW_AUTHENTICATE);
        let is_401 = code.status() == StatusCode::UNAUTHORIZED;
        assert_eq!(challenge.is_some(), is_401, "{code:?}");
    }
    let unauthenticated = Error::authentication_required().into_response();
    assert_eq!(unauthenticated.headers()[WWW_AUTHENTICATE], "Bearer");
    let bad = Error::invalid_token().into_response();
    assert_eq!(bad.headers()[WWW_AUTHENTICATE], "Bearer error=\"invalid_token\"");
}

#[test]
fn retry_after_is_rounded_up_and_never_zero() {
    assert_eq!(whole_seconds(Duration::ZERO), 1);
    assert_eq!(whole_seconds(Duration::from_millis(1_001)), 2);
}

#[test]
fn exactly_the_errors_of_forms_have_a_text() {
    let texts = Catalogue::default().select(["en"]);
    for code in Code::ALL {
        assert_eq!(code.form_text(&texts), texts.get(&format!("error.{}", code.as_str())));
    }
}

#[test]
fn an_error_repeats_little_of_its_request() {
    let long = "€".repeat(10_000);
    let details = vec![Detail::new(&long, format!("{long} is unknown")); 100];
    let error = Error::invalid(details).with_message(long);
    let Detail { field, message, .. } = &error.details()[0];
    assert!([error.message(), field, message].iter().all(|text| text.len() <= MAX_TEXT_BYTES));
    assert!(message.ends_with("is unknown") && error.details().len() == MAX_DETAILS);
}
