//! The capabilities of this program: those of the core, and its extensions.
//!
//! Decision: there is one registry per process. It is part of the program, like the code of `apply`, and never changes.
//! Parsers of permissions and event types can therefore use it without a context.

use std::collections::{BTreeSet, HashMap};
use std::fmt::Debug;
use std::sync::OnceLock;

use janua_base::error::StorageError;

use super::{Capability, CommandType, JobType, RecordType};
use crate::composition::CORE;
use crate::frame::credential::CredentialType;
use crate::frame::event::EventType;
use crate::frame::permission::CatalogueEntry;

static REGISTRY: OnceLock<Registry> = OnceLock::new();

/// Adds extensions to the core. A program calls it first, and always with the same list.
///
/// # Panics
///
/// If two capabilities declare the same name or number, or if another list is already in use.
pub fn register(extensions: &[&'static Capability]) {
    let registry = REGISTRY.get_or_init(|| Registry::new(extensions));
    assert!(
        registry.is_of(extensions),
        "the registry is already in use: register all extensions at once, before anything else"
    );
}

/// The registered capabilities. Without a call of [`register`], they are those of the core.
pub fn registry() -> &'static Registry {
    REGISTRY.get_or_init(|| Registry::new(&[]))
}

/// Capabilities, with indexes of their parts.
pub struct Registry {
    capabilities: Vec<&'static Capability>,
    commands: HashMap<&'static str, &'static CommandType>,
    /// Types of records by their numbers.
    records: Vec<Option<&'static RecordType>>,
    /// Types of events by both of their names.
    events: HashMap<&'static str, &'static EventType>,
    permissions: Vec<&'static CatalogueEntry>,
}

impl Registry {
    fn new(extensions: &[&'static Capability]) -> Self {
        let capabilities = [CORE, extensions].concat();
        check(&capabilities);
        let commands = capabilities.iter().flat_map(|one| one.commands);
        let events = capabilities.iter().flat_map(|one| one.events);
        let mut records = Vec::new();
        for record in capabilities.iter().flat_map(|one| one.records) {
            records.resize(records.len().max(usize::from(record.kind) + 1), None);
            records[usize::from(record.kind)] = Some(record);
        }
        Self {
            commands: commands.map(|command| (command.name, command)).collect(),
            events: events.flat_map(|one| [(one.audit_name, one), (one.name, one)]).collect(),
            records,
            permissions: catalogue(extensions),
            capabilities,
        }
    }

    /// True if these are the registered extensions.
    fn is_of(&self, extensions: &[&'static Capability]) -> bool {
        let address = |capability: &&Capability| std::ptr::from_ref(*capability);
        self.capabilities[CORE.len()..].iter().map(address).eq(extensions.iter().map(address))
    }

    /// All capabilities, in the order of registration.
    pub fn capabilities(&self) -> impl Iterator<Item = &'static Capability> + Clone {
        self.capabilities.iter().copied()
    }

    /// The command with this name. An unknown one is in a log that another program has written.
    pub fn command(&self, name: &str) -> Result<&'static CommandType, StorageError> {
        self.commands.get(name).copied().ok_or_else(|| {
            StorageError::Damaged(format!("unknown command {name}: it needs a newer program"))
        })
    }

    /// The type of job with this number.
    pub(crate) fn job(&self, kind: u8) -> Result<&'static JobType, StorageError> {
        let known = self.capabilities().flat_map(|one| one.jobs).find(|one| one.kind == kind);
        known.ok_or_else(|| StorageError::Damaged(format!("unknown kind of job {kind}")))
    }

    /// All types of records.
    pub fn records(&self) -> impl Iterator<Item = &'static RecordType> {
        self.capabilities().flat_map(|capability| capability.records)
    }

    /// The type of record with this number.
    pub(crate) fn record(&self, kind: u16) -> Result<&'static RecordType, StorageError> {
        let known = self.records.get(usize::from(kind)).copied().flatten();
        known.ok_or_else(|| StorageError::Damaged(format!("unknown kind of record {kind}")))
    }

    /// The type of credential with this number.
    pub(crate) fn credential(&self, kind: u8) -> Result<&'static CredentialType, StorageError> {
        let known =
            self.capabilities().flat_map(|one| one.credentials).find(|one| one.kind == kind);
        known.ok_or_else(|| StorageError::Damaged(format!("unknown kind of credential {kind}")))
    }

    pub(crate) fn event(&self, name: &str) -> Option<&'static EventType> {
        self.events.get(name).copied()
    }

    pub(crate) fn permissions(&self) -> &[&'static CatalogueEntry] {
        &self.permissions
    }
}

/// Lists all permissions by category. Within a category, those of extensions come first.
fn catalogue(extensions: &[&'static Capability]) -> Vec<&'static CatalogueEntry> {
    let core: Vec<_> = CORE.iter().flat_map(|one| one.permissions).collect();
    let added = extensions.iter().flat_map(|one| one.permissions);
    let mut all: Vec<_> = added.chain(core.iter().copied()).collect();
    all.sort_by_key(|entry| {
        core.iter().position(|first| first.category == entry.category).unwrap_or(core.len())
    });
    all
}

/// Panics if the declarations contradict each other.
fn check(all: &[&'static Capability]) {
    assert_unique("command", all.iter().flat_map(|one| one.commands).map(|one| one.name));
    assert_unique("kind of record", all.iter().flat_map(|one| one.records).map(|one| one.kind));
    assert_unique("kind of job", all.iter().flat_map(|one| one.jobs).map(|one| one.kind));
    assert_unique("credential", all.iter().flat_map(|one| one.credentials).map(|one| one.kind));
    assert_unique("token", all.iter().flat_map(|one| one.tokens).map(|one| one.name));
    assert_unique("section", all.iter().flat_map(|one| one.settings).map(|one| one.name));
    assert_unique("permission", all.iter().flat_map(|one| one.permissions).map(|one| one.id));
    let events = all.iter().flat_map(|one| one.events);
    assert_unique("event", events.flat_map(|one| BTreeSet::from([one.audit_name, one.name])));
    assert!(
        all.iter()
            .all(|one| one.callbacks.erase_user.is_none() || one.callbacks.reset_account.is_some()),
        "a capability with the callback `erase_user` must also declare `reset_account`"
    );
}

fn assert_unique<T: Ord + Copy + Debug>(kind: &str, values: impl Iterator<Item = T>) {
    let mut seen = BTreeSet::new();
    for value in values {
        assert!(seen.insert(value), "the {kind} {value:?} is registered twice");
    }
}

#[cfg(test)]
mod tests {
    use janua_base::version::NEWEST;

    use super::*;
    use crate::identity::callbacks::Callbacks;
    use crate::identity::users::User;

    #[test]
    #[should_panic = "the kind of record"]
    fn an_extension_cannot_take_the_number_of_a_record_of_the_core() {
        static EXTENSION: Capability =
            Capability { records: &[RecordType::of::<User>()], ..Capability::EMPTY };
        Registry::new(&[&EXTENSION]);
    }

    #[test]
    #[should_panic = "must also declare `reset_account`"]
    fn an_extension_with_records_of_users_cannot_omit_the_revocation_of_access() {
        static EXTENSION: Capability = Capability {
            callbacks: Callbacks { erase_user: Some(|_, _| Ok(())), ..Callbacks::NONE },
            ..Capability::EMPTY
        };
        Registry::new(&[&EXTENSION]);
    }

    #[test]
    #[should_panic = "already in use"]
    fn a_late_registration_fails() {
        static EXTENSION: Capability = Capability::EMPTY;
        registry();
        register(&[&EXTENSION]);
    }

    #[test]
    fn every_permission_has_its_own_description() {
        let all = registry().permissions();
        let described: BTreeSet<_> = all.iter().map(|one| (one.name, one.description)).collect();
        assert_eq!(described.len(), all.len());
        assert!(all.iter().all(|one| ![one.name, one.description, one.category].contains(&"")));
    }

    #[test]
    fn no_command_is_newer_than_the_newest_version() {
        let commands = CORE.iter().flat_map(|one| one.commands);
        let released = commands.filter(|command| !command.name.starts_with("test."));
        assert!(released.map(|command| command.since).max() <= Some(NEWEST));
    }
}
