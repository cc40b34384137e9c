//! The users of all export files, after each file has been read completely.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufReader, BufWriter, Seek, Write};
use std::path::PathBuf;

use super::configuration::Configuration;
use super::input::{FileError, Input, read_file};
use super::organizations::ExportedOrganization;
use super::user::ExportedUser;
use crate::failure::{Failure, failed};

/// Receiver of the users of a file.
pub type Sink<'a> = dyn FnMut(ExportedUser) + 'a;

/// The export format of an identity server.
pub trait Source {
    /// Reads one file.
    fn read(&mut self, input: Input, sink: &mut Sink<'_>) -> Result<(), FileError>;

    /// Checks that the files belong together, after the last one.
    fn finish(&mut self) -> Result<(), &'static str> {
        Ok(())
    }

    /// True if the import turns on `usernames.emailOptional`.
    fn needs_optional_email(&self) -> bool {
        false
    }

    /// Adds the values that other parts of the export have for a user.
    fn complete(&self, _: &mut ExportedUser) {}

    /// The organizations of the export.
    fn organizations(&self) -> &[ExportedOrganization] {
        &[]
    }

    /// The names of the groups of the export.
    fn groups(&self) -> BTreeSet<&str> {
        BTreeSet::new()
    }

    /// Descriptions of the parts of the export that are not imported, and belong to no user.
    fn omissions(&self) -> &[String] {
        &[]
    }

    /// Translates the configuration in the export. The omissions then describe what the result lacks.
    fn translate_configuration(&mut self) -> Option<Configuration> {
        None
    }
}

/// A complete export.
pub struct Export {
    pub source: Box<dyn Source>,
    /// Number of users.
    pub total: u64,
    spool: File,
}

impl Export {
    /// Reads all files.
    pub fn read(mut source: Box<dyn Source>, files: &[PathBuf]) -> Result<Self, Failure> {
        let mut spool = BufWriter::new(tempfile::tempfile().map_err(spool_failure)?);
        let (mut total, mut written) = (0, Ok(()));
        let mut sink = |mut user: ExportedUser| {
            user.remove_unusable_values();
            total += 1;
            if written.is_ok() {
                written = serde_json::to_writer(&mut spool, &user);
            }
        };
        for path in files {
            read_file(path, |input| source.read(input, &mut sink))?;
        }
        source.finish().map_err(|problem| Failure::Usage(problem.into()))?;
        written.map_err(spool_failure)?;
        spool.flush().map_err(spool_failure)?;
        let (mut spool, _) = spool.into_parts();
        spool.rewind().map_err(spool_failure)?;
        Ok(Self { source, total, spool })
    }

    /// Returns the users in the order of the files.
    pub fn users(&self) -> impl Iterator<Item = Result<ExportedUser, Failure>> {
        let users = serde_json::Deserializer::from_reader(BufReader::new(&self.spool)).into_iter();
        users.map(|user| {
            let mut user = user.map_err(spool_failure)?;
            self.source.complete(&mut user);
            Ok(user)
        })
    }
}

fn spool_failure(error: impl std::fmt::Display) -> Failure {
    failed(format!("a temporary file cannot be used; check the directory TMPDIR: {error}"))
}
