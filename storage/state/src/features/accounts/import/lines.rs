//! The command that imports lines of all types, and its dry run.

use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::{Overlay, Transaction};
use serde::{Deserialize, Serialize};

use super::{
    ImportOutcome, ImportResult, ImportedOrganization, ImportedPermission, ImportedRole,
    ImportedUser,
};
use crate::frame::authorization::Authorization;
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permission;
use crate::frame::version;
use crate::identity::roles::RoleKey;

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

/// A value of a line that was left out or replaced. An organization is named by its former id. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportLoss {
    /// Another organization has the slug, so the organization has this one.
    Slug(String),
    /// The name of the role is reserved, so it has this one.
    RoleName(String),
    /// The domain stays unverified, or is one too many.
    Domain(String, Rejection),
    /// Unknown permissions, of a role or of the membership in an organization.
    Permissions { organization: Option<String>, first: Permission, count: u32 },
    /// Roles of a membership that are unknown, or too many.
    Roles { organization: String, first: RoleKey, count: u32 },
    /// The user does not join the organization.
    Membership(String, Rejection),
    /// No organization demands the user's single sign-on, so the account is suspended.
    SingleSignOn,
    /// Roles of a role mapping that are unknown.
    MappedRoles { first: RoleKey, count: u32 },
    /// The role mapping is invalid, and is left out.
    RoleMapping(Rejection),
}

/// Imports permissions, organizations, roles and users.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Import {
    pub lines: Vec<ImportedLine>,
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
            outcomes.push(line.import(context)?);
        }
        Ok(outcomes)
    }
}

/// The records that the earlier batches of a dry run would have written, up to their last line that is no user.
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
        let mut transaction = Transaction::new(records).with_writes(std::mem::take(&mut earlier.0));
        version::raise(&mut transaction, data_version)?;
        let mut context = ApplyContext::new(&mut transaction, tenant, now, authorization);
        let mut outcomes = Vec::with_capacity(self.lines.len());
        for line in self.lines {
            let is_resource = line.user().is_none();
            outcomes.push(line.import(&mut context)?);
            if is_resource {
                context.accept();
            }
            if !context.has_room() {
                break;
            }
        }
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

    fn import(self, context: &mut ApplyContext<'_, '_>) -> Result<ImportOutcome, ApplyError> {
        match self {
            Self::User(user) => user.import(context),
            Self::Permission(line) => atomically(context, |context, to| line.import(context, to)),
            Self::Organization(line) => atomically(context, |context, to| line.import(context, to)),
            Self::Role(line) => atomically(context, |context, to| line.import(context, to)),
        }
    }
}

/// Imports a resource. A rejection fails only its line.
fn atomically(
    context: &mut ApplyContext<'_, '_>,
    import: impl FnOnce(&mut ApplyContext<'_, '_>, &mut ImportOutcome) -> Result<(), ApplyError>,
) -> Result<ImportOutcome, ApplyError> {
    let unchanged = || ImportOutcome::new(ImportResult::Unchanged, None);
    let savepoint = context.savepoint();
    let mut outcome = unchanged();
    let Some(rejection) = rejection_of(import(context, &mut outcome))? else { return Ok(outcome) };
    context.roll_back(savepoint);
    Ok(ImportOutcome { rejection: Some(rejection), ..unchanged() })
}

/// Separates the rejection of a step from the errors that end the command.
pub(super) fn rejection_of<T>(
    result: Result<T, ApplyError>,
) -> Result<Option<Rejection>, ApplyError> {
    match result {
        Err(ApplyError::Rejected(rejection)) => Ok(Some(rejection)),
        other => other.map(|_| None),
    }
}
