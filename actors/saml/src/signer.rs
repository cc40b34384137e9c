//! Signing of outgoing messages with RSA-SHA256, in XML and in a URL.

use std::io::Write;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bergshamra::c14n::escape::escape_attr;
use bergshamra::c14n::{C14nMode, canonicalize};
use bergshamra::core::algorithm::{ENVELOPED_SIGNATURE, EXC_C14N, RSA_SHA256, SHA256};
use bergshamra::core::ns::DSIG;
use flate2::Compression;
use flate2::write::DeflateEncoder;
use sha2::{Digest, Sha256};
use url::{Url, form_urlencoded};

use crate::Error;
use crate::failure::fault;

/// A parsed private key. `Debug` shows only its public part.
#[derive(Debug)]
pub struct Signer {
    key: RsaKeyPair,
    key_info: String,
}

impl Signer {
    /// Parses the parts of a [`KeyPair`](crate::KeyPair). This is expensive, so keep the result.
    pub fn new(private_key: &[u8], certificate: &[u8]) -> Result<Self, Error> {
        Ok(Self { key_info: key_info(certificate), ..Self::without_certificate(private_key)? })
    }

    pub(crate) fn without_certificate(private_key: &[u8]) -> Result<Self, Error> {
        Ok(Self {
            key: RsaKeyPair::from_pkcs8(private_key).map_err(fault)?,
            key_info: String::new(),
        })
    }

    /// Signs a document whose root has this `ID` and begins with `saml:Issuer` (Core §5.4).
    pub(crate) fn sign_xml(&self, id: &str, xml: &str) -> Result<String, Error> {
        let canonical =
            |xml: &str| canonicalize::<&str>(xml, C14nMode::Exclusive, None, &[]).map_err(fault);
        let id = escape_attr(id);
        let digest = STANDARD.encode(Sha256::digest(canonical(xml)?));
        let info = format!(
            "<ds:SignedInfo xmlns:ds=\"{DSIG}\"><ds:CanonicalizationMethod Algorithm=\"{EXC_C14N}\"/>\
             <ds:SignatureMethod Algorithm=\"{RSA_SHA256}\"/><ds:Reference URI=\"#{id}\"><ds:Transforms>\
             <ds:Transform Algorithm=\"{ENVELOPED_SIGNATURE}\"/><ds:Transform Algorithm=\"{EXC_C14N}\"/>\
             </ds:Transforms><ds:DigestMethod Algorithm=\"{SHA256}\"/>\
             <ds:DigestValue>{digest}</ds:DigestValue></ds:Reference></ds:SignedInfo>"
        );
        let value = self.sign(&canonical(&info)?)?;
        let key_info = &self.key_info;
        let signed = format!(
            "</saml:Issuer><ds:Signature xmlns:ds=\"{DSIG}\">{info}\
             <ds:SignatureValue>{value}</ds:SignatureValue>{key_info}</ds:Signature>"
        );
        Ok(xml.replacen("</saml:Issuer>", &signed, 1))
    }

    /// The signature in Base64.
    fn sign(&self, message: &[u8]) -> Result<String, Error> {
        let mut signature = vec![0; self.key.public_modulus_len()];
        let random = SystemRandom::new();
        self.key.sign(&RSA_PKCS1_SHA256, &random, message, &mut signature).map_err(fault)?;
        Ok(STANDARD.encode(signature))
    }
}

/// The `KeyInfo` element of a certificate in DER.
pub fn key_info(certificate: &[u8]) -> String {
    format!(
        "<ds:KeyInfo><ds:X509Data><ds:X509Certificate>{}</ds:X509Certificate></ds:X509Data></ds:KeyInfo>",
        STANDARD.encode(certificate)
    )
}

/// The URL that sends `xml` to `endpoint` as the parameter `name` (Bindings §3.4.4).
pub fn redirect_url(
    endpoint: &str,
    name: &str,
    xml: &str,
    relay_state: Option<&str>,
    signer: Option<&Signer>,
) -> Result<String, Error> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(xml.as_bytes()).map_err(fault)?;
    let mut query = append(String::new(), name, &STANDARD.encode(encoder.finish().map_err(fault)?));
    if let Some(relay_state) = relay_state {
        // python3-saml and pysaml2 verify their own encoding, which differs in two characters.
        query = append(query, "RelayState", relay_state).replace('*', "%2A").replace("%7E", "~");
    }
    if let Some(signer) = signer {
        query = append(query, "SigAlg", RSA_SHA256);
        let signature = signer.sign(query.as_bytes())?;
        query = append(query, "Signature", &signature);
    }

    let mut url = Url::parse(endpoint).map_err(fault)?;
    if let Some(existing) = url.query().filter(|existing| !existing.is_empty()) {
        query = format!("{existing}&{query}");
    }
    url.set_query(Some(&query));
    Ok(url.into())
}

fn append(query: String, name: &str, value: &str) -> String {
    form_urlencoded::Serializer::for_suffix(query, 0).append_pair(name, value).finish()
}
