//! The content of all export files, after each file has been read completely.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Seek, Write};
use std::path::PathBuf;

use janua_state::identity::groups::is_reserved_name;
use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::error::Error;
use crate::input::{FileError, Input, read_file};
use crate::lines::ExportedLine;
use crate::product::{PresentOrganizations, valid_name};
use crate::user::{Code, ExportedUser, Problem};

const MAX_GROUP_NAME_BYTES: usize = 1024;

/// Maximum number of unread fields that a report names.
const MAX_UNREAD_FIELDS: usize = 200;

/// Receiver of the users of a file.
pub type Sink<'a> = dyn FnMut(ExportedUser) + 'a;

/// The export format of an identity server.
pub trait Source {
    /// Reads one file.
    fn read(&mut self, input: Input, sink: &mut Sink<'_>) -> Result<(), FileError>;

    /// Checks that the files belong together, after the last one.
    fn finish(&mut self) -> Result<TenantData, &'static str> {
        Ok(TenantData::default())
    }

    /// Adds the values that other parts of the export have for a user.
    fn complete(&self, _: &mut ExportedUser) {}

    /// Translates the configuration in the export, and adds notes about the parts that the result lacks.
    ///
    /// The map has the enabled providers of the tenant, by their names in the source.
    fn configuration(&self, _: &BTreeMap<String, String>, _: &mut Notes) -> Option<Configuration> {
        None
    }
}

/// The parts of an export that belong to no user.
#[derive(Default)]
pub struct TenantData {
    /// The protections that these files do not show. The import then needs the operator's permission.
    pub hidden: Option<HiddenProtections>,
    /// True if the export is known to have every user of its source, so that a missing one was deleted.
    pub has_all_users: bool,
    /// True if the import turns on `usernames.emailOptional`.
    pub needs_optional_email: bool,
    /// The domain of the passkeys, unless it is the host of the source.
    pub relying_party: Option<String>,
    /// The `privateKey` and the `certificate` that the SAML applications of the source trust.
    pub saml_key: Option<Value>,
    pub organizations: Vec<ExportedOrganization>,
    /// True if each user has all their groups.
    pub shows_groups: bool,
    /// The names of the groups, each with those in its `memberOf`.
    pub groups: BTreeMap<String, BTreeSet<String>>,
    /// Lines for `POST /tenant/import`, which precede the users.
    pub lines: Vec<ExportedLine>,
    pub notes: Notes,
}

/// Protections of users that an export lacks, and the remedy.
pub struct HiddenProtections {
    pub bans: bool,
    pub factors: bool,
    /// The next step, as a sentence without its period.
    pub remedy: &'static str,
}

impl HiddenProtections {
    /// Returns `None` if the export shows both.
    pub(crate) fn of(bans: bool, factors: bool, remedy: &'static str) -> Option<Self> {
        (bans || factors).then_some(Self { bans, factors, remedy })
    }

    /// Names the protections, and the effect of their loss.
    pub fn describe(&self) -> &'static str {
        match (self.bans, self.factors) {
            (true, true) => {
                "the files do not show bans and second factors, so banned users can sign in, and a password alone can open an account"
            }
            (true, false) => "the files do not show bans, so banned users can sign in",
            (false, _) => {
                "the files do not show second factors, so a password alone can open an account"
            }
        }
    }
}

/// Descriptions of the parts of an export that are not imported.
#[derive(Default)]
pub struct Notes {
    /// The parts that stay closed or broken until the operator acts.
    pub decisions: Vec<String>,
    pub differences: Vec<String>,
}

impl Notes {
    pub(crate) fn decide(&mut self, note: impl Into<String>) {
        self.decisions.push(note.into());
    }

    pub(crate) fn push(&mut self, note: String) {
        self.differences.push(note);
    }

    pub(crate) fn extend(&mut self, notes: impl IntoIterator<Item = String>) {
        self.differences.extend(notes);
    }
}

/// An organization of an export.
pub struct ExportedOrganization {
    /// Id in the source.
    pub id: String,
    pub name: String,
    pub slug: String,
}

impl ExportedOrganization {
    /// Returns its line. A limited key can choose any external id, so a taken one must not fail the line.
    pub fn line(&self, present: &PresentOrganizations) -> ExportedLine {
        let Self { id, name, slug } = self;
        let mut problems = Vec::new();
        let name = valid_name(Some(name), id, &mut problems);
        let mut line =
            json!({ "type": "organization", "formerId": id, "name": name, "slug": slug });
        if present.is_external_id_taken(id) {
            line["externalId"] = Value::Null;
            problems
                .push(Problem::new(Code::FieldLost, "externalId: belongs to another organization"));
        }
        ExportedLine::new(&line, problems)
    }
}

/// The translated configuration of an export.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Configuration {
    pub source: &'static str,
    pub settings: Value,
    pub groups: Map<String, Value>,
    pub resource_servers: Map<String, Value>,
    pub clients: Map<String, Value>,
    pub ldap_connections: Map<String, Value>,
}

/// A complete export.
pub struct Export {
    pub source: Box<dyn Source>,
    pub tenant: TenantData,
    /// Number of users.
    pub total: u64,
    /// The fields of users that nothing has read, each with the number of users who have a value.
    unread: BTreeMap<String, u64>,
    spool: File,
}

impl Export {
    /// Reads all files.
    pub fn read(mut source: Box<dyn Source>, files: &[PathBuf]) -> Result<Self, Error> {
        let mut unread = BTreeMap::new();
        let (spool, total) = spool(&mut unread, |sink| {
            files.iter().try_for_each(|path| read_file(path, |input| source.read(input, sink)))
        })?;
        let tenant = source.finish().map_err(|problem| Error::Input(problem.into()))?;
        Ok(Self { source, tenant, total, unread, spool })
    }

    /// Replaces the users of the files by those of an API.
    pub(crate) fn replace_users(&mut self, users: Vec<ExportedUser>) -> Result<(), Error> {
        (self.spool, self.total) = spool(&mut self.unread, |sink| {
            users.into_iter().for_each(sink);
            Ok(())
        })?;
        Ok(())
    }

    /// Returns the ids of all users. [`Self::users`] then starts at the first one again.
    pub fn user_ids(&mut self) -> Result<Vec<String>, Error> {
        let ids = self.users().map(|user| Ok(user?.line.external_id)).collect();
        self.spool.rewind().map_err(spool_error)?;
        ids
    }

    /// Describes each field of the source's users that has a value, and that the import does not read.
    pub fn unread_fields(&self) -> Vec<String> {
        let describe = |(name, count): (&String, &u64)| {
            let users = if *count == 1 { "user" } else { "users" };
            format!("{name}: this field has a value for {count} {users}, and is not read")
        };
        self.unread.iter().map(describe).collect()
    }

    /// Returns the users in the order of the files.
    pub fn users(&self) -> impl Iterator<Item = Result<ExportedUser, Error>> {
        let users = serde_json::Deserializer::from_reader(BufReader::new(&self.spool)).into_iter();
        users.map(|user| {
            let mut user = user.map_err(spool_error)?;
            self.source.complete(&mut user);
            Ok(user)
        })
    }
}

/// Writes users to a temporary file, and returns it with their number.
fn spool(
    unread: &mut BTreeMap<String, u64>,
    read: impl FnOnce(&mut Sink<'_>) -> Result<(), Error>,
) -> Result<(File, u64), Error> {
    let mut spool = BufWriter::new(tempfile::tempfile().map_err(spool_error)?);
    let mut total = 0;
    let mut written = Ok(());
    read(&mut |mut user: ExportedUser| {
        user.remove_unusable_values();
        for name in user.unread.drain(..) {
            if unread.len() < MAX_UNREAD_FIELDS || unread.contains_key(&name) {
                *unread.entry(name).or_default() += 1;
            }
        }
        total += 1;
        if written.is_ok() {
            written = serde_json::to_writer(&mut spool, &user);
        }
    })?;
    written.map_err(spool_error)?;
    spool.flush().map_err(spool_error)?;
    let (mut spool, _) = spool.into_parts();
    spool.rewind().map_err(spool_error)?;
    Ok((spool, total))
}

/// True if a group can have this name.
pub fn is_valid_group_name(name: &str) -> bool {
    (1..=MAX_GROUP_NAME_BYTES).contains(&name.len())
        && name == name.trim()
        && !name.contains(char::is_control)
        && !is_reserved_name(name)
}

fn spool_error(error: impl Into<io::Error>) -> Error {
    Error::TemporaryFile(error.into())
}
