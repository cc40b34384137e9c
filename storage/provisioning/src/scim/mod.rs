//! SCIM 2.0 (RFC 7643, RFC 7644): users and groups that the directory of a customer provisions.
//!
//! Invariant: the scope of a directory limits its changes, whoever calls. The tenant's directory changes
//! every account. An organization's changes only the accounts in its verified domains, and the memberships of
//! its guests. Otherwise any customer could set the password of a guest.
//!
//! Decision: actors compute the new content of a resource, and propose it with the version from which they computed it.
//! `apply` parses neither JSON nor filters, so that a library for them cannot make nodes of two versions differ.

mod accounts;
pub(crate) mod credential;
mod directory;
mod dry_run;
mod group_members;
mod groups;
mod removals;
mod requests;
mod skipped_members;
mod status;
mod tenant_groups;
mod tokens;
mod user_names;
mod users;
mod v3;
mod write;

pub use directory::DirectoryState;
pub(crate) use directory::{list_failures, status as directory_status};
pub use dry_run::DryRun;
pub use group_members::{GroupUpdate, MemberChanges, PendingMembers};
pub use groups::GroupData;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::EventType;
use janua_state::frame::view::View;
use janua_state::identity::groups::Scope;
use janua_state::identity::organizations::{AUTHOR_ID, Member};
use janua_state::identity::users::User;
pub use removals::Remove;
pub use requests::{RecordRequest, ScimClientRequest, ScimClientRequests};
pub use tenant_groups::{AddGroupMember, DeleteGroup, RemoveGroupMember, SaveGroup, TenantGroup};
pub use tokens::{CurrentScimToken, IssueToken, IssuedToken, RevokeToken, ScimToken};
pub use users::{ScimAccount, ScimUser, UserData};
pub use write::{Change, ResourceIds, Write};

/// A token has ended with the authority of its author.
pub const TOKEN_REVOKED: EventType = EventType::new(
    "organization.scim_token_revoked",
    "SCIM token ended with its author's authority",
)
.about("organizationId")
.with(&[AUTHOR_ID]);

/// Removes the record of the tenant's own directory. Those of organizations are removed with the membership.
pub(crate) fn erase_user(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
) -> Result<(), ApplyError> {
    users::remove_user(context, Scope::Tenant, user.profile.id)
}

pub(crate) fn end_membership(
    context: &mut ApplyContext<'_, '_>,
    member: &Member,
) -> Result<(), ApplyError> {
    users::remove_user(context, Scope::Organization(member.organization), member.user)
}

pub(crate) fn is_provisioned(
    view: &View<'_>,
    organization: OrganizationId,
    user: UserId,
) -> Result<bool, StorageError> {
    view.contains::<ScimUser>((Scope::Organization(organization), user))
}

pub(crate) fn erase_organization(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<(), StorageError> {
    tokens::revoke_tokens(context, organization).map(drop)
}
