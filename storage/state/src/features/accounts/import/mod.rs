//! Import of accounts, with their organizations, roles and permissions, from another system.
//!
//! Invariant: an import never merges. A line creates what is missing. If it exists, either the line wins in all that it
//! states, or nothing changes. A merge would keep the password of a thief who has signed in before its owner has changed
//! it at the source.
//!
//! Each type of line therefore only knows how to make Janua equal to the line. [`change_existing`] decides whether that
//! change stays.

mod definitions;
mod memberships;
mod organizations;
mod outcome;
mod role_mapping;
mod users;

pub use definitions::{CustomRoleOrigin, ImportedPermission, ImportedRole};
use janua_base::codec::Since;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::{Overlay, Transaction};
pub use memberships::ImportedMembership;
pub(super) use organizations::OrganizationOrigin;
pub use organizations::{FormerOrganizationId, ImportedOrganization};
pub use outcome::{ImportLoss, ImportOutcome, ImportResult};
pub use role_mapping::ImportedRoleMapping;
use serde::{Deserialize, Serialize};
pub(super) use users::ImportedApp;
pub use users::{ImportedUser, Protections};

use crate::frame::authorization::Authorization;
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::version;

/// Number of memberships above which a user begins a log entry. The rest of one might not suffice.
const MANY_MEMBERSHIPS: usize = 20;

/// Maximum number of records that a dry run keeps in memory.
const MAX_DRY_RUN_WRITES: usize = 500_000;

/// One atomic step of an import. It names only what exists. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportedLine {
    User(Box<ImportedUser>),
    Permission(ImportedPermission),
    Organization(Box<ImportedOrganization>),
    Role(ImportedRole),
}

/// The options of an import.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportOptions {
    /// True if a line changes what exists.
    pub overwrites: bool,
    /// True if the loss of a second factor suspends no account.
    pub allows_lost_factors: bool,
    /// True if the caller sends each line with a [conflict](ImportResult::is_conflict) again, so that it suspends nobody yet.
    #[serde(with = "Since::<4>")]
    pub defers_conflicts: bool,
}

/// Imports permissions, organizations, roles and users.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Import {
    pub lines: Vec<ImportedLine>,
    pub options: ImportOptions,
}

impl Command for Import {
    const NAME: &'static str = "users.import";
    const CLASS: Class = Class::Bulk;
    /// The outcomes of the first lines, at least one. The others need another entry.
    type Reply = Vec<ImportOutcome>;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self::Reply, ApplyError> {
        let mut outcomes = Vec::with_capacity(self.lines.len());
        for line in self.lines {
            if !outcomes.is_empty() && (!context.has_room() || line.is_large()) {
                break;
            }
            let Some(outcome) = line.import_if_room(context, self.options, outcomes.is_empty())?
            else {
                break;
            };
            outcomes.push(outcome);
        }
        Ok(outcomes)
    }
}

/// The records that the earlier batches of a dry run would have written: up to their last line that is no user, and
/// for each user who changes a login name.
#[derive(Default)]
pub struct DryRunWrites(Overlay);

impl Import {
    /// Returns the outcomes that the first lines would have in an entry of this data version. Nothing is stored.
    pub fn dry_run(
        self,
        records: &dyn Records,
        earlier: &mut DryRunWrites,
        tenant: TenantNumber,
        now: Timestamp,
        authorization: &Authorization,
        data_version: u16,
    ) -> Result<Vec<ImportOutcome>, ApplyError> {
        if earlier.0.len() > MAX_DRY_RUN_WRITES {
            return Err(Rejection::TooManyChanges.into());
        }
        let keeps_renames = self.options.overwrites && earlier.0.len() < MAX_DRY_RUN_WRITES / 2;
        let mut transaction = Transaction::new(records).with_writes(std::mem::take(&mut earlier.0));
        version::raise(&mut transaction, data_version)?;
        let mut context = ApplyContext::new(&mut transaction, tenant, now, authorization);
        let mut outcomes = Vec::with_capacity(self.lines.len());
        let mut accepted = context.savepoint();
        let mut renames = Vec::new();
        for line in self.lines {
            let is_resource = line.user().is_none();
            let is_rename = match line.user() {
                Some(user) if keeps_renames => user.changes_login_name(&context.view())?,
                _ => false,
            };
            let rename = is_rename.then(|| line.clone());
            let Some(outcome) =
                line.import_if_room(&mut context, self.options, outcomes.is_empty())?
            else {
                break;
            };
            renames.extend(rename.filter(|_| outcome.result == ImportResult::Updated));
            outcomes.push(outcome);
            if is_resource {
                context.accept();
                accepted = context.savepoint();
                renames.clear();
            }
            if !context.has_room() {
                break;
            }
        }
        // A later batch may take the names that these users give up. The memory does not suffice for all users.
        context.roll_back(accepted);
        for line in renames {
            line.import(&mut context, self.options)?;
        }
        context.accept();
        earlier.0 = transaction.finish().writes;
        Ok(outcomes)
    }
}

impl ImportedLine {
    /// The user, if the line has that type.
    pub fn user(&self) -> Option<&ImportedUser> {
        if let Self::User(user) = self { Some(user) } else { None }
    }

    fn is_large(&self) -> bool {
        let memberships = self.user().and_then(|user| user.memberships.as_ref());
        memberships.is_some_and(|all| all.len() > MANY_MEMBERSHIPS)
    }

    /// Imports the line, or returns `None` if it must begin the next log entry.
    ///
    /// A reset without room leaves its rest to a background job, so the outcome could not name all that has ended.
    fn import_if_room(
        self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
        is_first: bool,
    ) -> Result<Option<ImportOutcome>, ApplyError> {
        if is_first || !options.overwrites || context.version()? < 4 {
            return self.import(context, options).map(Some);
        }
        let savepoint = context.savepoint();
        let outcome = self.import(context, options)?;
        if outcome.result == ImportResult::Updated && !context.has_room() {
            context.roll_back(savepoint);
            return Ok(None);
        }
        Ok(Some(outcome))
    }

    fn import(
        self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
    ) -> Result<ImportOutcome, ApplyError> {
        context.is_import = true;
        match self {
            Self::User(user) => user.import(context, options),
            Self::Permission(line) => atomically(context, |context| line.import(context, options)),
            Self::Organization(line) => {
                atomically(context, |context| line.import(context, options))
            }
            Self::Role(line) => atomically(context, |context| line.import(context, options)),
        }
    }
}

/// Applies a line to something that exists. The change stays only if the import overwrites.
///
/// Invariant: a line that changes nothing writes nothing, not even an event. Otherwise each repeated import would send
/// a webhook for every user.
fn change_existing(
    context: &mut ApplyContext<'_, '_>,
    options: ImportOptions,
    change: impl FnOnce(&mut ApplyContext<'_, '_>, &mut Vec<ImportLoss>) -> Result<(), ApplyError>,
) -> Result<ImportOutcome, ApplyError> {
    let savepoint = context.savepoint();
    let mut losses = Vec::new();
    change(context, &mut losses)?;
    let has_changed = context.has_changed_since(&savepoint)?;
    if has_changed && options.overwrites {
        return Ok(ImportOutcome { losses, ..ImportResult::Updated.into() });
    }
    if has_changed {
        let events = context.events_since(&savepoint);
        let names = events.map(|event| event.event_type.name.to_owned());
        losses = vec![ImportLoss::Differs(names.collect())];
    }
    context.roll_back(savepoint);
    Ok(ImportOutcome { losses, ..ImportResult::Unchanged.into() })
}

/// Imports a line so that a rejection fails only this line.
fn atomically(
    context: &mut ApplyContext<'_, '_>,
    import: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<ImportOutcome, ApplyError>,
) -> Result<ImportOutcome, ApplyError> {
    let savepoint = context.savepoint();
    match import(context) {
        Err(ApplyError::Rejected(rejection)) => {
            context.roll_back(savepoint);
            Ok(ImportResult::Rejected(rejection).into())
        }
        result => result,
    }
}

/// Separates the rejection of a step from the errors that end the command.
fn rejection_of<T>(result: Result<T, ApplyError>) -> Result<Option<Rejection>, ApplyError> {
    match result {
        Err(ApplyError::Rejected(rejection)) => Ok(Some(rejection)),
        other => other.map(|_| None),
    }
}
