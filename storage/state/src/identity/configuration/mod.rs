//! Configuration documents: the command that applies one, and the rule that protects its resources.

pub(super) mod records;
mod v3;

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::space::SpaceState;
pub use records::{DocumentCount, Mark, SourceRevision};
use serde::{Deserialize, Serialize};

use crate::frame::authorization::{Authorization, Principal};
use crate::frame::capability::{Capability, CommandType, RecordType, registry};
use crate::frame::command::{ApplyError, Command, EncodedCommand, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::definition::{Define, Definition};
use crate::frame::event::{Detail, EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::record;
use crate::frame::view::View;
use crate::identity::tenants::Erase;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<ApplyDocument>()],
    records: &[
        RecordType::of::<Mark>(),
        RecordType::of::<SourceRevision>(),
        RecordType::of::<DocumentCount>(),
    ],
    events: &[APPLIED],
    ..Capability::EMPTY
};

/// A document was applied. Each of its changes has its own event.
pub const APPLIED: EventType =
    EventType::new("configuration.applied", "Configuration document applied").about("source").with(
        &[
            DetailType::text("source", "Source of the document", "git"),
            DetailType::number("revision", "Its revision, if it has one", 42),
        ],
    );

/// The change of one resource, or of the settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DocumentStep {
    /// The complete key of the resource's record, with the definition that the planner has found there.
    pub expected: Option<(Vec<u8>, Option<Definition>)>,
    pub commands: Vec<EncodedCommand>,
    /// The marks to write or remove, by their [paths](Mark::path).
    pub marks: Vec<(String, Option<Mark>)>,
}

/// Runs the commands of a plan: all of them, or none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplyDocument {
    pub source: String,
    pub revision: Option<u64>,
    /// The count before the planner has read anything else.
    pub count: DocumentCount,
    pub steps: Vec<DocumentStep>,
}

impl ApplyDocument {
    /// Rejects a plan that is based on other records than the present ones.
    ///
    /// Invariant: a document without a revision is older than each one that has one. Otherwise a node that restarts with an
    /// old file would undo a stricter document.
    pub fn require_current(&self, view: &View<'_>) -> Result<(), ApplyError> {
        if let Some(SourceRevision(applied)) = view.get(self.source.as_str())?
            && self.revision < Some(applied)
        {
            let given = self.revision.unwrap_or_default();
            return Err(Rejection::StaleRevision { given, applied }.into());
        }
        self.require_planned_records(view)
    }

    fn require_planned_records(&self, view: &View<'_>) -> Result<(), ApplyError> {
        if view.get::<DocumentCount>(())?.unwrap_or_default() != self.count {
            return Err(Rejection::Stale.into());
        }
        for (key, expected) in self.steps.iter().filter_map(|step| step.expected.as_ref()) {
            if definitions(key, view.records.get(key)?.as_deref())?.pop() != *expected {
                return Err(Rejection::Stale.into());
            }
        }
        Ok(())
    }
}

impl Command for ApplyDocument {
    const NAME: &'static str = "configuration.apply";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if context.version()? < 4 {
            v3::require_current(&self, &context.view())?;
        } else {
            self.require_current(&context.view())?;
        }
        for step in self.steps {
            // An earlier step may have revoked or narrowed the key that acts.
            Authorization::from(context.principal).verify(context)?;
            for (path, _) in &step.marks {
                require_source(context.get(path.as_str())?, Some(self.source.as_str()))?;
            }
            for command in step.commands {
                registry().command(&command.name)?.apply(context, &command.content)?;
            }
            for (path, mark) in step.marks {
                match mark {
                    Some(mark) => context.put::<Mark>(path.as_str(), &mark)?,
                    None => context.delete::<Mark>(path.as_str()),
                }
            }
            context.require_atomic_size()?;
        }
        let mut event = PendingEvent::new(APPLIED, None).with("source", self.source.as_str());
        if let Some(revision) = self.revision {
            context.put::<SourceRevision>(self.source.as_str(), &SourceRevision(revision))?;
            event = event.with("revision", Detail::Number(revision));
        }
        context.record(event);
        context.put::<DocumentCount>((), &DocumentCount(self.count.0 + 1))?;
        protect(context, Some(self.source.as_str()))
    }
}

/// Rejects a completed command that has changed a managed resource or setting.
///
/// Invariant: this one check runs after every command, and looks at the records that it has written. With a
/// check in each endpoint, a forgotten one could change what a configuration document manages.
pub(crate) fn reject_drift(
    context: &ApplyContext<'_, '_>,
    command: &CommandType,
) -> Result<(), ApplyError> {
    // Background jobs complete the work of accepted commands.
    if context.principal == Principal::System
        || [ApplyDocument::NAME, Erase::NAME].contains(&command.name)
    {
        return Ok(());
    }
    // Without space for a document, a deletion is the only way to end a leaked secret.
    if command.class.ends_access()
        && context.disk.max(context.quota) == SpaceState::Full
        && context.principal.is_server()
        && context.principal.permissions(context)?.is_privileged()
    {
        return Ok(());
    }
    protect(context, None)
}

/// Rejects the writes so far if they change a definition that another source than this one manages.
fn protect(context: &ApplyContext<'_, '_>, source: Option<&str>) -> Result<(), ApplyError> {
    let writes = context.transaction.writes();
    let writes: Vec<_> = writes.filter(|(key, _)| definer(key).is_some()).collect();
    if writes.is_empty() || !context.contains::<DocumentCount>(())? {
        return Ok(());
    }
    // A resource may move to another record, as an API key does with its secret.
    let by_path = |one: Definition| (Mark::path(&one.section, &one.id), one);
    let mut before = BTreeMap::new();
    let mut after = BTreeMap::new();
    for (key, value) in writes {
        let previous = context.transaction.previous(key)?;
        before.extend(definitions(key, previous.as_deref())?.into_iter().map(by_path));
        after.extend(definitions(key, value)?.into_iter().map(by_path));
    }
    for (path, old) in before {
        let is_allowed = after.get(&path).map_or(old.is_revocable, |new| {
            new.digest == old.digest && (new.is_disabled || !old.is_disabled)
        });
        if !is_allowed {
            require_source(context.get::<Mark>(path.as_str())?, source)?;
        }
    }
    Ok(())
}

/// Rejects the mark of another source.
pub fn require_source(mark: Option<Mark>, source: Option<&str>) -> Result<(), Rejection> {
    let foreign = mark.filter(|mark| Some(mark.source.as_str()) != source);
    foreign.map_or(Ok(()), |mark| Err(Rejection::ManagedBySource(mark.source)))
}

fn definer(key: &[u8]) -> Option<Define<[u8]>> {
    registry().record(record::type_of(key)?.1).ok()?.define
}

fn definitions(key: &[u8], value: Option<&[u8]>) -> Result<Vec<Definition>, StorageError> {
    match (definer(key), value) {
        (Some(define), Some(value)) => define(value, record::rest_of(key)),
        _ => Ok(Vec::new()),
    }
}
