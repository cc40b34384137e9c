//! The file of `--configuration`: the configuration of an export, as a document for `janua apply`.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use janua_importers::export::Configuration;
use serde::Serialize;
use tempfile::NamedTempFile;

use crate::commands::export::to_yaml;
use crate::failure::Failure;

#[derive(Serialize)]
struct Document<'a> {
    tenant: &'a str,
    #[serde(flatten)]
    configuration: &'a Configuration,
}

/// Writes the document of a tenant: as JSON if the file has that extension, else as YAML.
///
/// # Errors
/// The file has other content. It may be an export, or a document that somebody has edited.
pub fn write(configuration: &Configuration, tenant: &str, path: &Path) -> Result<(), Failure> {
    Document { tenant, configuration }
        .write(path)
        .map_err(|error| Failure::Usage(format!("{} cannot be written: {error}", path.display())))
}

impl Document<'_> {
    fn write(&self, path: &Path) -> io::Result<()> {
        if path.symlink_metadata().is_ok_and(|present| !present.is_file()) {
            return Err(io::Error::other("it is not a regular file"));
        }
        let text = if path.extension().is_some_and(|extension| extension == "json") {
            serde_json::to_string_pretty(self)? + "\n"
        } else {
            to_yaml(&serde_json::to_value(self)?)
        };
        let present = if path.exists() { fs::read(path)? } else { Vec::new() };
        if !present.is_empty() && present != text.as_bytes() {
            return Err(io::Error::other(
                "it exists with other content, so nothing was imported; give --configuration another file",
            ));
        }
        // The text has secrets. A temporary file has the mode 0600, whatever the mode of the file that it replaces.
        let mut file = NamedTempFile::new_in(path.with_file_name("."))?;
        file.write_all(text.as_bytes())?;
        file.persist(path)?;
        Ok(())
    }
}
