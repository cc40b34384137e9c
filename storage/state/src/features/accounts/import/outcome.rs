//! The reply to one line of an import.

use std::collections::BTreeSet;

use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ImpersonalReply, Rejection};
use crate::frame::permission::Permission;
use crate::identity::groups::GroupId;
use crate::identity::roles::RoleKey;

/// Effect of one line. Append-only.
///
/// If the import overwrites, a failed line still suspends its account, and can end its memberships.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportResult {
    Created,
    Updated,
    Unchanged,
    /// Another account has the email address.
    EmailTaken,
    /// The account was imported, used and deleted.
    Deleted,
    /// Another account has the username.
    UsernameTaken,
    /// The tenant allows no account without an email address.
    EmailRequired,
    /// Another account waits for the LDAP entry.
    EntryTaken,
    /// Another account has the external id.
    ExternalIdTaken,
    /// Another account has one of the passkeys.
    PasskeyTaken,
    /// An ordinary rule refuses the line.
    Rejected(Rejection),
}

impl ImportResult {
    /// True if another account has a login name of the line. A later line may give that name up.
    pub fn is_conflict(&self) -> bool {
        matches!(self, Self::EmailTaken | Self::UsernameTaken)
    }
}

/// A value of a line that was left out or replaced. An organization is named by its former id. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportLoss {
    /// The line would change something, and the import does not overwrite. It would cause events of these types.
    Differs(BTreeSet<String>),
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
    /// The member keeps other roles than the line has, because groups decide them.
    RolesByGroups(String),
    /// The user does not join the organization.
    Membership(String, Rejection),
    /// The group does not exist, is managed, or exceeds the user's limit.
    Group(GroupId),
    /// The tenant lacks this provider, or another user has the identity.
    Identity(String),
    /// Passkeys are for another relying party id than the tenant's.
    Passkeys,
    /// No organization demands the user's single sign-on, so the account is suspended.
    SingleSignOn,
    /// The account stays suspended, although its line has no cause.
    Release,
    /// Roles of a role mapping that are unknown.
    MappedRoles { first: RoleKey, count: u32 },
    /// The role mapping is invalid, and is left out.
    RoleMapping(Rejection),
    /// The line has failed, so the account is suspended.
    Unapplied,
    /// The account was reset. Each thing that has ended is named by the type of its event.
    Reset(BTreeSet<String>),
    /// The reset has ended a factor of an earlier import, and the line does not show that the source has removed it.
    ImportedFactor,
    /// Nobody may join by this domain, although the line allows it.
    Joining(String, Rejection),
}

/// Reply for one line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportOutcome {
    pub result: ImportResult,
    /// The account, unless the line has failed.
    pub user: Option<UserId>,
    /// Id of the line's permission, organization or role.
    pub resource: Option<String>,
    /// True if the account is suspended after the line.
    pub is_suspended: bool,
    /// True if the account has an authenticator app after the line.
    pub has_app: bool,
    /// True if the account had signed in before the line.
    pub has_signed_in: bool,
    pub losses: Vec<ImportLoss>,
}

impl From<ImportResult> for ImportOutcome {
    fn from(result: ImportResult) -> Self {
        Self {
            result,
            user: None,
            resource: None,
            is_suspended: false,
            has_app: false,
            has_signed_in: false,
            losses: Vec::new(),
        }
    }
}

impl ImportOutcome {
    pub(super) fn created(losses: Vec<ImportLoss>) -> Self {
        Self { losses, ..ImportResult::Created.into() }
    }

    pub(super) fn of_resource(self, id: impl ToString) -> Self {
        Self { resource: Some(id.to_string()), ..self }
    }
}

impl ImpersonalReply for Vec<ImportOutcome> {}
