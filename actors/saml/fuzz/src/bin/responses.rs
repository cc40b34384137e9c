//! Mutates responses. An accepted one must describe a user whom the identity provider signed.

#![no_main]

#[path = "../../../tests/saml/connection.rs"]
mod connection;

use std::sync::LazyLock;
use std::{env, fs};

use aws_lc_rs::aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::rsa::{OAEP_SHA1_MGF1SHA1, OaepPublicEncryptingKey, PrivateDecryptingKey};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_saml::{Profile, Validation};
use libfuzzer_sys::fuzz_target;

const SESSION_KEY: [u8; 16] = [7; 16];

/// The users of the valid seeds. The fuzzer has no key to sign another one.
static SIGNED: LazyLock<Vec<Profile>> = LazyLock::new(|| {
    let seeds = env::var("JANUA_SAML_SEEDS").expect("the directory of the seeds");
    let files = fs::read_dir(format!("{seeds}/responses")).expect("seeds").flatten();
    let signed: Vec<_> = files.filter_map(|file| validate(&fs::read(file.path()).ok()?)).collect();
    assert!(!signed.is_empty(), "no seed is valid");
    signed
});

static ENCRYPTED_KEY: LazyLock<String> = LazyLock::new(|| {
    let key = PrivateDecryptingKey::from_pkcs8(&connection::SP_KEY).expect("a key").public_key();
    let key = OaepPublicEncryptingKey::new(key).expect("an RSA key");
    let mut buffer = vec![0; key.ciphertext_size()];
    STANDARD.encode(key.encrypt(&OAEP_SHA1_MGF1SHA1, &SESSION_KEY, &mut buffer, None).expect("RSA"))
});

/// Encrypts an input, as anybody can. A mutation of a ciphertext would never reach the parser.
fn encrypt(assertion: &[u8]) -> String {
    let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &SESSION_KEY).expect("a key"));
    let nonce = [0; 12];
    let mut data = assertion.to_vec();
    key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut data)
        .expect("AES");
    include_str!("../../envelope.xml")
        .replace("{key}", &ENCRYPTED_KEY)
        .replace("{data}", &STANDARD.encode([&nonce, &data[..]].concat()))
}

fn validate(input: &[u8]) -> Option<Profile> {
    let is_assertion = input.starts_with(b"<saml:Assertion");
    let field = if is_assertion { STANDARD.encode(encrypt(input)) } else { STANDARD.encode(input) };
    match (Validation { allows_unsolicited: true, ..connection::validation() }).validate(&field) {
        Ok(assertion) => Some(assertion.profile),
        Err(failure) => {
            assert!(failure.message.chars().count() <= 1000, "{failure}");
            None
        }
    }
}

fuzz_target!(init: { LazyLock::force(&SIGNED); }, |input: &[u8]| {
    if let Some(profile) = validate(input) {
        assert!(SIGNED.contains(&profile), "nobody signed {profile:?}");
    }
});
