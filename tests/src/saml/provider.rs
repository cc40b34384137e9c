//! The keys and the metadata of an identity provider.

use std::fs;
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rcgen::{CertificateParams, KeyPair, PKCS_RSA_SHA256};
use sha2::{Digest, Sha256};
use time::{Duration, OffsetDateTime};

use crate::requirements::{Requirement, require};
use crate::server::Server;

/// An RSA key with a self-signed certificate.
pub struct SigningKey {
    key: KeyPair,
    certificate: rcgen::Certificate,
    /// End of the certificate.
    pub expires_at: OffsetDateTime,
}

impl SigningKey {
    /// Generates a key whose certificate ends in one year.
    pub fn generate() -> Self {
        Self::expiring_in(365)
    }

    /// Generates a key whose certificate ends after these days; a negative number is in the past.
    pub fn expiring_in(days: i64) -> Self {
        let key = KeyPair::generate_for(&PKCS_RSA_SHA256).expect("a key");
        let expires_at = OffsetDateTime::now_utc() + Duration::days(days);
        let mut parameters = CertificateParams::default();
        parameters.not_after = expires_at;
        let certificate = parameters.self_signed(&key).expect("a certificate");
        Self { key, certificate, expires_at }
    }

    /// Returns the SHA-256 digest of the certificate, in lower-case hexadecimal.
    pub fn fingerprint(&self) -> String {
        Sha256::digest(self.certificate.der()).iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// Returns the `KeyDescriptor` of the key, with the attribute `use` if given.
    pub fn descriptor(&self, usage: Option<&str>) -> String {
        let usage = usage.map(|usage| format!(r#" use="{usage}""#)).unwrap_or_default();
        let certificate = STANDARD.encode(self.certificate.der());
        format!(
            r#"<KeyDescriptor{usage}><KeyInfo xmlns="http://www.w3.org/2000/09/xmldsig#">
            <X509Data><X509Certificate>{certificate}</X509Certificate></X509Data>
            </KeyInfo></KeyDescriptor>"#
        )
    }

    /// Fills in the signature template of an assertion.
    pub(super) fn sign(&self, template: &str) -> String {
        require(Requirement::Xmlsec1);
        let directory = tempfile::tempdir().expect("a temporary directory");
        for (name, text) in [("key.pem", &*self.key.serialize_pem()), ("template.xml", template)] {
            fs::write(directory.path().join(name), text).expect("a file");
        }
        let mut xmlsec1 = Command::new("xmlsec1");
        xmlsec1.args(["--sign", "--privkey-pem", "key.pem", "--id-attr:ID", "Assertion"]);
        let output = xmlsec1.arg("template.xml").current_dir(&directory).output();
        let output = output.expect("xmlsec1 starts");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).expect("XML")
    }
}

#[derive(Default)]
struct Publication {
    metadata: Option<String>,
    reads: usize,
}

/// An identity provider that serves its metadata; ended when dropped.
pub struct Provider {
    server: Server,
    publication: Arc<Mutex<Publication>>,
    /// The key in the first metadata.
    pub key: SigningKey,
}

impl Provider {
    /// Starts a provider with a new key.
    pub async fn start() -> Self {
        Self::with_key(SigningKey::generate()).await
    }

    /// Starts a provider with this key.
    pub async fn with_key(key: SigningKey) -> Self {
        let publication = Arc::new(Mutex::new(Publication::default()));
        let served = publication.clone();
        let server = Server::start(move |_, _| {
            let mut served = served.lock().expect("no holder panics");
            served.reads += 1;
            served.metadata.clone().map_or((503, "down".into()), |xml| (200, xml.into()))
        });
        let provider = Self { server: server.await, publication, key };
        provider.publish(Some(provider.metadata()));
        provider
    }

    /// Returns the entity id.
    pub fn entity_id(&self) -> String {
        format!("{}/entity", self.server.base)
    }

    /// Returns the HTTP-Redirect endpoint, which has a query of its own.
    pub fn sso_url(&self) -> String {
        format!("{}/sso?directory=7", self.server.base)
    }

    /// Returns the URL of the published metadata.
    pub fn metadata_url(&self) -> String {
        format!("{}/metadata", self.server.base)
    }

    /// Returns metadata with the first key.
    pub fn metadata(&self) -> String {
        self.metadata_with(&[self.key.descriptor(Some("signing"))])
    }

    /// Returns metadata with these `KeyDescriptor` elements.
    pub fn metadata_with(&self, descriptors: &[String]) -> String {
        let entity_id = self.entity_id();
        let sso_url = self.sso_url();
        let keys = descriptors.concat();
        format!(
            r#"<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="{entity_id}">
            <IDPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
            {keys}<SingleSignOnService Location="{sso_url}"
            Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect"/>
            </IDPSSODescriptor></EntityDescriptor>"#
        )
    }

    /// Serves this metadata from now on, or the status 503.
    pub fn publish(&self, metadata: Option<String>) {
        self.publication().metadata = metadata;
    }

    /// Returns the number of requests for the metadata.
    pub fn metadata_reads(&self) -> usize {
        self.publication().reads
    }

    fn publication(&self) -> MutexGuard<'_, Publication> {
        self.publication.lock().expect("no holder panics")
    }
}
