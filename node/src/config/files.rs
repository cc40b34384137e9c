//! Checks of the files that the configuration names, before a node starts.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::FileTypeExt;
use std::path::Path;

use janua_http::server::check_tls;
use janua_http::settings::TlsFiles;
use janua_services::outbound::Trust;
use janua_services::smtp::Relay;
use zeroize::Zeroizing;

use super::Config;
use super::layers::Layers;

/// Minimum length of a wrapping key's material, in bytes.
const MIN_KEY_LENGTH: usize = 16;

/// Records a problem for every file that would prevent a start.
pub fn check(config: &Config, layers: &mut Layers) {
    let mut require = |key: &str, checked: Result<(), String>| {
        let problem = checked.err();
        layers.require(problem.is_none(), key, problem.unwrap_or_default());
    };
    let storage = &config.storage;
    for (key, file) in [
        ("storage.key_file", &storage.key_file),
        ("storage.previous_key_file", &storage.previous_key_file),
    ] {
        // A pipe can be read only once, and the node needs its content.
        if let Some(file) = file.as_ref().filter(|file| !is_pipe(file)) {
            require(key, key_material(file).map(drop));
        }
    }
    if let (Some(certificate), Some(key)) = (&config.http.tls_certificate, &config.http.tls_key) {
        let files = TlsFiles { certificate: certificate.clone(), key: key.clone() };
        let paths = [("http.tls_certificate", certificate), ("http.tls_key", key)];
        if paths.iter().all(|(_, file)| file.exists()) {
            require("http.tls_certificate", check_tls(&files).map_err(|error| error.to_string()));
        }
        for (key, file) in paths.into_iter().filter(|(_, file)| !file.exists()) {
            require(key, read(file).map(drop));
        }
    }
    if let Some(file) = &config.mail.smtp_ca {
        let trusted = read(file).and_then(|pem| match &config.mail.smtp_url {
            // Problems of the URL itself are reported elsewhere.
            Some(url) if Relay::new(url.expose(), None).is_ok() => {
                Relay::new(url.expose(), Some(&pem)).map(drop).map_err(|error| error.to_string())
            }
            _ => Ok(()),
        });
        require("mail.smtp_ca", trusted);
    }
    if let Some(file) = &config.backup.web_identity_token_file {
        require("backup.web_identity_token_file", read(file).map(drop));
    }
    if let Some(file) = &config.acme.ca_file {
        require("acme.ca_file", authority(file).map(drop));
    }
    if let Some(file) = &config.backup.ca_file {
        require("backup.ca_file", authority(file).map(drop));
    }
    for (name, provider) in &config.oauth {
        if let Some(file) = &provider.ca_file {
            require(&format!("oauth.{name}.ca_file"), authority(file).map(drop));
        }
    }
}

/// Reads the material of the key that wraps the cluster key.
pub fn key_material(file: &Path) -> Result<Zeroizing<Vec<u8>>, String> {
    let material = Zeroizing::new(read(file)?);
    match material.len() {
        0..MIN_KEY_LENGTH => {
            Err(format!("{} holds fewer than {MIN_KEY_LENGTH} bytes", file.display()))
        }
        _ => Ok(material),
    }
}

/// Reads the certificate authority of another server.
pub fn authority(file: &Path) -> Result<Trust, String> {
    Trust::with_authority(&read(file)?)
        .map_err(|error| format!("{} is not a certificate authority: {error}", file.display()))
}

fn is_pipe(file: &Path) -> bool {
    fs::metadata(file).is_ok_and(|found| found.file_type().is_fifo())
}

/// Reads a file that may contain a secret.
///
/// Invariant: an error quotes only the path of an existing file. Any other value may be the secret itself, given in
/// place of its path.
fn read(file: &Path) -> Result<Vec<u8>, String> {
    fs::read(file).map_err(|error| {
        let problem = if file.exists() {
            format!("{} cannot be read: {error}", file.display())
        } else {
            format!("the file cannot be read: {error}; the value must be a path, not a secret")
        };
        if error.kind() != ErrorKind::PermissionDenied {
            return problem;
        }
        format!("{problem}; the node runs as user {}", rustix::process::geteuid().as_raw())
    })
}
