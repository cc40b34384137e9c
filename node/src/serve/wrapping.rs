//! Keys that wrap the secret files of the data directory.

use std::path::Path;

use janua_base::encryption::{Key, mac};
use janua_storage::secret_file::WrappingKeys;
use zeroize::Zeroizing;

use crate::config::files::key_material;
use crate::config::{self, Config};
use crate::error::{Error, failed};

/// Reads the keys that wrap the secret files of the data directory. Each command calls this once,
/// because a file may be a pipe.
pub fn wrapping_keys(config: &Config) -> Result<WrappingKeys, Error> {
    let storage = &config.storage;
    let file = &storage.key_file;
    let secret = &storage.key_secret;
    let current = wrapping_key("key", file.as_deref(), secret.as_ref())?;
    let file = &storage.previous_key_file;
    let secret = &storage.previous_key_secret;
    let previous = wrapping_key("previous_key", file.as_deref(), secret.as_ref())?;
    Ok(WrappingKeys { current, previous })
}

fn wrapping_key(
    name: &str,
    file: Option<&Path>,
    secret: Option<&config::Secret>,
) -> Result<Option<Key>, Error> {
    let material = match (file, secret) {
        (Some(file), _) => key_material(file)
            .map_err(|problem| failed(format!("storage.{name}_file: {problem}")))?,
        (None, Some(secret)) => Zeroizing::new(secret.expose().as_bytes().to_vec()),
        (None, None) => return Ok(None),
    };
    Ok(Some(Key::new(mac(&material, b"janua wrapping key"))))
}
