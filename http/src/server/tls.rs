//! TLS with certificates that can change while the server runs. A new certificate and key are used
//! if they match. Otherwise the old ones stay in use.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use janua_services::x509::{self, FileCertificate};
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;

use crate::settings::TlsFiles;

/// A certificate and the files that it was loaded from.
pub struct Certificate {
    files: TlsFiles,
    seen: FileVersions,
    current: FileCertificate,
}

/// Modification times and lengths of the files, for change detection.
type FileVersions = [Option<(SystemTime, u64)>; 2];

impl Certificate {
    /// Loads the certificate and the key from their files into `current`.
    pub fn load(files: TlsFiles, current: FileCertificate) -> io::Result<Self> {
        let seen = file_versions(&files);
        let key = read(&files)?;
        *current.write() = Some(Arc::new(key));
        Ok(Self { files, seen, current })
    }

    /// Loads the files again if they have changed. An invalid pair is logged once. This state is
    /// normal for a short time if the files are replaced one after the other.
    pub fn reload_if_changed(&mut self) {
        let now = file_versions(&self.files);
        if now == self.seen {
            return;
        }
        self.seen = now;
        match read(&self.files) {
            Ok(key) => {
                *self.current.write() = Some(Arc::new(key));
                tracing::info!(file = %self.files.certificate.display(), "the new certificate is in use");
            }
            Err(error) => {
                tracing::warn!(%error, "the new certificate is invalid: the old one stays in use")
            }
        }
    }
}

/// Returns the end of a certificate's validity in seconds since 1970.
pub fn expiry(files: &TlsFiles) -> Option<u64> {
    Some(x509::validity(&read(files).ok()?)?.1.unix_seconds())
}

fn file_versions(files: &TlsFiles) -> FileVersions {
    [&files.certificate, &files.key].map(|file| {
        let found = std::fs::metadata(file).ok()?;
        Some((found.modified().ok()?, found.len()))
    })
}

fn read(files: &TlsFiles) -> io::Result<CertifiedKey> {
    let certificate = &files.certificate;
    let chain = CertificateDer::pem_file_iter(certificate)
        .and_then(Iterator::collect::<Result<Vec<_>, _>>)
        .map_err(|error| {
            unusable(certificate, "is not a readable PEM certificate", &pem_problem(error))
        })?;
    if chain.is_empty() {
        return Err(unusable(certificate, "contains no certificate", &"nothing found"));
    }
    let key = PrivateKeyDer::from_pem_file(&files.key).map_err(|error| {
        unusable(&files.key, "is not a readable PEM private key", &pem_problem(error))
    })?;
    let provider = aws_lc_rs::default_provider();
    CertifiedKey::from_der(chain, key, &provider)
        .map_err(|error| unusable(&files.key, "does not match the certificate", &error))
}

/// Describes an error of the PEM parser. Its own message quotes the faulty line, which may be a whole private key.
fn pem_problem(error: pem::Error) -> String {
    match error {
        pem::Error::Io(error) => error.to_string(),
        pem::Error::NoItemsFound => "nothing found".into(),
        _ => "it is damaged, or has lost its line breaks".into(),
    }
}

fn unusable(file: &Path, why: &str, error: &dyn std::fmt::Display) -> io::Error {
    let message = format!("{} {why} ({error})", file.display());
    io::Error::new(io::ErrorKind::InvalidInput, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    type Issued = rcgen::CertifiedKey<rcgen::KeyPair>;

    fn issue() -> Issued {
        rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap()
    }

    fn write(files: &TlsFiles, certificate: &Issued, key: &Issued) {
        std::fs::write(&files.certificate, certificate.cert.pem()).unwrap();
        std::fs::write(&files.key, key.signing_key.serialize_pem()).unwrap();
    }

    fn shown(certificate: &Certificate) -> Vec<u8> {
        certificate.current.read().as_ref().unwrap().cert[0].to_vec()
    }

    #[test]
    fn a_mismatched_certificate_and_key_are_rejected() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name| directory.path().join(name);
        let files = TlsFiles { certificate: path("tls.crt"), key: path("tls.key") };
        let old = issue();
        let new = issue();
        write(&files, &old, &old);
        let mut certificate = Certificate::load(files.clone(), Arc::default()).unwrap();

        write(&files, &new, &old);
        certificate.reload_if_changed();
        assert_eq!(shown(&certificate), old.cert.der().to_vec());
        std::fs::remove_file(&files.key).unwrap();
        certificate.reload_if_changed();
        assert_eq!(shown(&certificate), old.cert.der().to_vec());
        write(&files, &new, &new);
        certificate.reload_if_changed();
        assert_eq!(shown(&certificate), new.cert.der().to_vec());
    }
}
