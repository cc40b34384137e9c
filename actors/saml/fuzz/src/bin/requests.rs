//! Mutates requests. A verified one must have the values that the application signed.

#![no_main]

use std::fs;
use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_saml::identity_provider::{Purpose, Request};
use janua_saml::{Certificate, is_xml_text};
use libfuzzer_sys::fuzz_target;

type Values = (String, String, Option<String>, Purpose);

static TRUSTED: LazyLock<[Certificate; 1]> = LazyLock::new(|| {
    [Certificate::from_pem(include_str!("../../../tests/saml/keys/sp.pem")).expect("a certificate")]
});

/// The values of the seeds. The fuzzer cannot sign others.
static SIGNED: LazyLock<Vec<Values>> = LazyLock::new(|| {
    let seeds = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/saml/requests");
    let files = fs::read_dir(seeds).expect("seeds").flatten();
    files
        .map(|file| verify(&fs::read(file.path()).expect("a file")).expect("a valid seed"))
        .collect()
});

/// An input is XML or a query. Few mutations of a query reach the parser.
fn verify(input: &[u8]) -> Option<Values> {
    let parameters = if input.starts_with(b"<") {
        format!("SAMLRequest={}", STANDARD.encode(input).replace('+', "%2B"))
    } else {
        String::from_utf8_lossy(input.trim_ascii()).into_owned()
    };
    let request = Request::read(&parameters).ok()?;
    assert!(is_xml_text(&request.id), "no response can repeat {:?}", request.id);
    request.verify(&TRUSTED[..]).ok()?;
    Some((request.id, request.issuer, request.destination, request.purpose))
}

fuzz_target!(init: { LazyLock::force(&SIGNED); }, |input: &[u8]| {
    if let Some(values) = verify(input) {
        assert!(SIGNED.contains(&values), "nobody signed {values:?}");
    }
});
