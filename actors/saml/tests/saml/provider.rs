//! An identity provider that signs and encrypts with `xmlsec1`, and checks of the results.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::process::Command;
use std::{env, fs};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_saml::{Assertion, Failure, Reason, Validation};
use rcgen::{CertificateParams, KeyPair};

use crate::connection::{IDP_PEM, SP_PEM, validation};

/// An unsigned assertion that is valid at `NOW`.
pub const ASSERTION: &str = include_str!("documents/assertion.xml");
/// The template for AES-256-CBC and RSA-OAEP, in the form of ADFS.
pub const ENCRYPTION: &str = include_str!("documents/encryption.xml");

/// Changes of a document that fail if their place does not exist.
pub trait Edit {
    /// Replaces the first occurrence of `old`.
    fn with(&self, old: &str, new: &str) -> String;
    /// Inserts `new` before the first occurrence of `place`.
    fn before(&self, place: &str, new: &str) -> String;
    /// The first element with `name`. It must have an end tag.
    fn element(&self, name: &str) -> &str;
    /// Removes the first element with `name`.
    fn without(&self, name: &str) -> String;
}

impl Edit for str {
    fn with(&self, old: &str, new: &str) -> String {
        assert!(self.contains(old), "{old} is not in {self}");
        self.replacen(old, new, 1)
    }

    fn before(&self, place: &str, new: &str) -> String {
        self.with(place, &format!("{new}{place}"))
    }

    fn element(&self, name: &str) -> &str {
        let starts = [' ', '>'].map(|next| self.find(&format!("<{name}{next}")));
        let rest = &self[starts.into_iter().flatten().min().expect("a start tag")..];
        let end_tag = format!("</{name}>");
        &rest[..rest.find(&end_tag).expect("an end tag") + end_tag.len()]
    }

    fn without(&self, name: &str) -> String {
        self.with(self.element(name), "")
    }
}

/// An unsigned response around `content`.
pub fn response(content: &str) -> String {
    include_str!("documents/response.xml").with("{assertion}", content)
}

/// The template of a signature that refers to `id`.
pub fn signature(id: &str) -> String {
    include_str!("documents/signature.xml").trim().with("{id}", id)
}

/// Adds the template of a signature to an assertion or a response.
pub fn prepared(xml: &str) -> String {
    let id = xml.split('"').skip_while(|part| !part.ends_with(" ID=")).nth(1).expect("an ID");
    let place = if xml.starts_with("<samlp:") { "<samlp:Status>" } else { "<saml:Subject>" };
    xml.before(place, &signature(id))
}

/// Signs an assertion or a response with the trusted key.
pub fn signed(xml: &str) -> String {
    sign(&prepared(xml), IDP_PEM)
}

/// Completes all templates of signatures, inner ones first.
pub fn sign(xml: &str, pem: &str) -> String {
    let last = "(//*[*[local-name()='SignatureValue']=''])[last()]";
    let mut arguments = vec!["--sign", "--privkey-pem", "key,key", "--node-xpath", last];
    for element in ["Assertion", "Response", "Extensions"] {
        arguments.extend(["--id-attr:ID", element]);
    }
    let mut xml = xml.to_owned();
    while xml.contains("SignatureValue/>") {
        xml = xmlsec1(&arguments, &[("key", pem), ("template", &xml)]);
    }
    xml
}

/// An `EncryptedAssertion` with any `plaintext`, for the service provider.
pub fn encrypted(plaintext: &str) -> String {
    encrypt(plaintext, ENCRYPTION, "aes-256", SP_PEM)
}

pub fn encrypt(plaintext: &str, template: &str, session_key: &str, pem: &str) -> String {
    save_seed("responses", plaintext);
    let key = ["--encrypt", "--pubkey-cert-pem", "key", "--session-key", session_key];
    let files = [("key", pem), ("data", plaintext), ("template", template)];
    let data = xmlsec1(&[&key[..], &["--binary-data", "data"]].concat(), &files);
    format!("<saml:EncryptedAssertion>{data}</saml:EncryptedAssertion>")
}

/// Processes the file `template`. Returns the result, if any, without its XML declaration.
pub fn xmlsec1(arguments: &[&str], files: &[(&str, &str)]) -> String {
    let directory = tempfile::tempdir().expect("a directory");
    for (name, content) in files {
        fs::write(directory.path().join(name), content).expect("a file");
    }
    let mut command = Command::new("xmlsec1");
    // Without this variable, each run would read the system's certificates.
    command.env("SSL_CERT_FILE", "/dev/null").current_dir(&directory);
    let output = command.args(arguments).arg("template").output();
    let output = output.expect("xmlsec1 is missing: run `tests/peers/provide xmlsec1`");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).expect("UTF-8");
    text.split_once("?>").unwrap_or_default().1.trim().to_owned()
}

/// A key and its self-signed certificate, in PEM.
pub fn pem(key: Result<KeyPair, rcgen::Error>) -> String {
    let key = key.expect("a key");
    key.serialize_pem() + &CertificateParams::default().self_signed(&key).expect("signed").pem()
}

/// Stores a document for `tests/long/fuzz`, if that program runs the tests.
pub fn save_seed(target: &str, document: &str) {
    if let Ok(directory) = env::var("JANUA_SAML_SEEDS") {
        let mut hasher = DefaultHasher::new();
        document.hash(&mut hasher);
        fs::write(format!("{directory}/{target}/{:x}", hasher.finish()), document).expect("a file");
    }
}

pub fn validate(validation: Validation<'_>, xml: &str) -> Result<Assertion, Failure> {
    save_seed("responses", xml);
    validation.validate(&STANDARD.encode(xml))
}

#[track_caller]
pub fn accepted(xml: &str) -> Assertion {
    validate(validation(), xml).expect("a valid response")
}

/// Expects a failure with `reason`, and with `text` in its message.
#[track_caller]
pub fn rejected(xml: &str, reason: Reason, text: &str) -> Failure {
    let failure = validate(validation(), xml).expect_err("an invalid response");
    assert!(failure.reason == reason && failure.message.contains(text), "{failure}");
    failure
}
