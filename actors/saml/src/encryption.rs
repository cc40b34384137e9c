//! Encrypted assertions (Core §6, XML Encryption 1.1).
//!
//! Decision: this module extracts the encrypted bytes itself, and passes them to the ciphers. The XML layer
//! of `bergshamra` would parse the document a second time, and follow the references that a sender puts into
//! `CipherReference` and `RetrievalMethod`.

use std::collections::BTreeMap;

use aws_lc_rs::rsa::OAEP_SHA1_MGF1SHA1;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bergshamra::c14n::escape::escape_attr;
use bergshamra::core::algorithm::{
    AES128_CBC, AES128_GCM, AES192_CBC, AES192_GCM, AES256_CBC, AES256_GCM, RSA_OAEP, SHA1,
};
use bergshamra::core::ns::{DSIG, ENC};
use bergshamra::crypto::cipher;
use zeroize::Zeroizing;

use crate::failure::fault;
use crate::oaep::Oaep;
use crate::signer::key_info;
use crate::xml::{self, Element};
use crate::{Certificate, Error, Failure, Reason};

/// The permitted ciphers, in the order of preference.
pub const CIPHERS: [&str; 6] =
    [AES256_GCM, AES192_GCM, AES128_GCM, AES256_CBC, AES192_CBC, AES128_CBC];

/// The parts of an `EncryptedAssertion`. A sender knows all of them.
pub struct Envelope<'a> {
    element: Element<'a>,
    cipher: &'a str,
    ciphertext: Vec<u8>,
    oaep: Oaep,
    encrypted_key: Vec<u8>,
}

impl<'a> Envelope<'a> {
    /// Reads `element`. Of several keys it uses the one for `recipient`, or else the first.
    pub fn read(element: Element<'a>, recipient: &str) -> Result<Self, Failure> {
        let data = part(element, "EncryptedData")?;
        let cipher = part(data, "EncryptionMethod")?.attribute("Algorithm").unwrap_or_default();
        if !CIPHERS.contains(&cipher) {
            return Err(Reason::Decryption.failure("AES-GCM or AES-CBC", cipher));
        }
        let holders = data.children(DSIG, "KeyInfo").chain([element]);
        let key = holders
            .flat_map(|holder| holder.children(ENC, "EncryptedKey"))
            .min_by_key(|key| key.attribute("Recipient") != Some(recipient))
            .ok_or_else(|| Reason::Decryption.failure("an EncryptedKey", "none"))?;
        Ok(Self {
            element,
            cipher,
            oaep: Oaep::read(part(key, "EncryptionMethod")?)?,
            ciphertext: cipher_value(data)?,
            encrypted_key: cipher_value(key)?,
        })
    }

    /// Decrypts the content, and returns it as the content of a root element. This element declares
    /// the namespaces of the envelope, which the content may use (XML Encryption §4.5).
    pub fn open(&self, private_key: &[u8]) -> Option<String> {
        let cipher = cipher::from_uri(self.cipher).ok()?;
        let key = self.oaep.decrypt(private_key, &self.encrypted_key, cipher.key_size())?;
        let plaintext = cipher.decrypt(&key, &self.ciphertext).ok()?;

        let mut content = xml::decode_text(&plaintext).ok()?;
        if content.starts_with("<?xml ") {
            content = content.split_once("?>")?.1;
        }
        let scopes = self.element.parent().into_iter().chain([self.element]);
        let namespaces: BTreeMap<_, _> =
            scopes.flat_map(|scope| scope.data.namespace_declarations.iter().cloned()).collect();
        let mut declarations = String::new();
        for (prefix, namespace) in namespaces {
            let colon = if prefix.is_empty() { "" } else { ":" };
            declarations += &format!(r#" xmlns{colon}{prefix}="{}""#, escape_attr(&namespace));
        }
        Some(format!("<Decrypted{declarations}>{content}</Decrypted>"))
    }
}

/// The `EncryptedAssertion` for an assertion that declares its own namespaces.
#[expect(clippy::disallowed_methods, reason = "the key of one message is never stored")]
pub fn encrypt(assertion: &str, recipient: &Certificate) -> Result<String, Error> {
    let mut key = Zeroizing::new([0_u8; 32]);
    aws_lc_rs::rand::fill(&mut key[..]).map_err(fault)?;
    let cipher = cipher::from_uri(AES256_GCM).map_err(fault)?;
    let data = STANDARD.encode(cipher.encrypt(&key[..], assertion.as_bytes()).map_err(fault)?);
    let public = recipient.encryption_key().ok_or_else(|| fault("no RSA key for encryption"))?;
    let mut buffer = vec![0; public.ciphertext_size()];
    let wrapped =
        public.encrypt(&OAEP_SHA1_MGF1SHA1, &key[..], &mut buffer, None).map_err(fault)?;
    let wrapped = STANDARD.encode(wrapped);
    let key_info = key_info(&recipient.der);
    Ok(format!(
        "<saml:EncryptedAssertion><xenc:EncryptedData xmlns:xenc=\"{ENC}\" Type=\"{ENC}Element\">\
         <xenc:EncryptionMethod Algorithm=\"{AES256_GCM}\"/><ds:KeyInfo xmlns:ds=\"{DSIG}\">\
         <xenc:EncryptedKey><xenc:EncryptionMethod Algorithm=\"{RSA_OAEP}\">\
         <ds:DigestMethod Algorithm=\"{SHA1}\"/></xenc:EncryptionMethod>{key_info}\
         <xenc:CipherData><xenc:CipherValue>{wrapped}</xenc:CipherValue></xenc:CipherData>\
         </xenc:EncryptedKey></ds:KeyInfo>\
         <xenc:CipherData><xenc:CipherValue>{data}</xenc:CipherValue></xenc:CipherData>\
         </xenc:EncryptedData></saml:EncryptedAssertion>"
    ))
}

/// The one failure for all faults between decryption and the first verified signature. Different
/// failures would reveal the plaintext of a changed AES-CBC ciphertext.
pub fn uniform_failure() -> Failure {
    let expected = "an assertion that is encrypted for the certificate of this connection, and a \
                    signature with SHA-256 or stronger by a certificate of the identity provider";
    let received = "other encrypted content (sign the response to see the cause)";
    Failure { suggests_new_key: true, ..Reason::Decryption.failure(expected, received) }
}

fn part<'a>(parent: Element<'a>, name: &'a str) -> Result<Element<'a>, Failure> {
    let child = parent.child(ENC, name).ok().flatten();
    child.ok_or_else(|| {
        let received: Vec<_> = parent.elements().map(Element::name).collect();
        Reason::Decryption.failure(format!("one {name} in {}", parent.name()), received.join(", "))
    })
}

/// The bytes of `CipherValue`. Invalid Base64 fails later, like any other invalid ciphertext.
fn cipher_value(parent: Element<'_>) -> Result<Vec<u8>, Failure> {
    let value = part(part(parent, "CipherData")?, "CipherValue")?;
    Ok(xml::decode_base64(&value.text()).unwrap_or_default())
}
