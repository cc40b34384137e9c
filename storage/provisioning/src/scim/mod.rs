//! SCIM 2.0 (RFC 7643, RFC 7644): users and groups that the directory of a customer provisions.
//!
//! Decision: actors compute the new content of a resource, and propose it with the version from which they computed it.
//! `apply` parses neither JSON nor filters, so that a library for them cannot make nodes of two versions differ.

mod accounts;
mod authority;
mod directory;
mod dry_run;
mod group_members;
mod groups;
mod index;
mod removals;
mod requests;
mod roles;
mod status;
mod tokens;
mod users;
mod write;

pub use directory::DirectoryState;
pub use dry_run::DryRun;
pub use group_members::{
    ContinueGroup, FormerGroups, GroupMember, GroupUpdate, PendingMembers, UserGroup,
};
pub use groups::{GroupData, GroupId, ScimGroup};
pub use index::{IndexEntry, IndexedAttribute, IndexedValues};
use janua_base::ids::{OrganizationId, UserId};
use janua_base::key_part::KeyPart;
use janua_state::frame::capability::{Capability, CommandType, Hooks, RecordType};
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::event_type::{DetailType, Resource};
pub use janua_state::identity::groups::remapping::{ContinueRemapping, Remapping};
use janua_state::identity::organizations::{AUTHOR_ID, Member};
use janua_state::identity::users::User;
pub use requests::{RecordRequest, ScimClientRequest, ScimClientRequests};
use serde::{Deserialize, Serialize};
pub use tokens::{CurrentScimToken, IssueToken, IssuedToken, RevokeToken, ScimToken};
pub(crate) use tokens::{revoke_tokens, withdraw_token};
pub(crate) use users::remove_user;
pub use users::{ScimAccount, ScimUser, UserData};
pub use write::{Change, ResourceIds, Write};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Write>(),
        CommandType::of::<ContinueGroup>(),
        CommandType::of::<IssueToken>(),
        CommandType::of::<RevokeToken>(),
        CommandType::of::<RecordRequest>(),
        CommandType::of::<ContinueRemapping>(),
    ],
    records: &[
        RecordType::of::<ScimToken>(),
        RecordType::of::<CurrentScimToken>(),
        RecordType::of::<ScimUser>(),
        RecordType::of::<IndexEntry>(),
        RecordType::of::<ScimGroup>(),
        RecordType::of::<GroupMember>(),
        RecordType::of::<UserGroup>(),
        RecordType::of::<GroupUpdate>(),
        RecordType::of::<PendingMembers>(),
        RecordType::of::<FormerGroups>(),
        RecordType::of::<ScimClientRequests>(),
        RecordType::of::<Remapping>(),
        RecordType::of::<DirectoryState>(),
    ],
    events: &[GROUP_CREATED, GROUP_UPDATED, GROUP_DELETED, TOKEN_REVOKED],
    hooks: Hooks {
        erase_user: Some(erase_user),
        // A SCIM resource is no way into its account.
        revoke_access: Some(|_, _| Ok(())),
        end_membership: Some(end_membership),
        ..Hooks::NONE
    },
    ..Capability::EMPTY
};

const GROUP_ID: DetailType =
    DetailType::text("groupId", "Id of the group", "grp_01jhmvcca0000000000000000g");

const GROUP_CHANGES: &[DetailType] = &[
    GROUP_ID,
    DetailType::users("addedMembers", "Ids of the users who have joined"),
    DetailType::users("removedMembers", "Ids of the users who have left"),
];

/// A directory has created a group.
pub const GROUP_CREATED: EventType =
    EventType::new("group.created", "Group of a directory created")
        .about("groupId")
        .with(GROUP_CHANGES)
        .showing(Resource::Group);
/// A directory has changed a group or its members.
pub const GROUP_UPDATED: EventType =
    EventType::new("group.updated", "Group of a directory or its members changed")
        .about("groupId")
        .with(GROUP_CHANGES)
        .showing(Resource::Group);
/// A directory has deleted a group.
pub const GROUP_DELETED: EventType =
    EventType::new("group.deleted", "Group of a directory deleted")
        .about("groupId")
        .with(&[GROUP_ID]);

/// A token has ended with the authority of its author.
pub const TOKEN_REVOKED: EventType = EventType::new(
    "organization.scim_token_revoked",
    "SCIM token ended with its author's authority",
)
.about("organizationId")
.with(&[AUTHOR_ID]);

/// The users and groups to which a directory has access.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    /// All users of the tenant.
    Tenant,
    /// The members of an organization.
    Organization(OrganizationId),
}

impl Scope {
    /// The organization, if the scope is one.
    pub fn organization(self) -> Option<OrganizationId> {
        match self {
            Self::Organization(id) => Some(id),
            Self::Tenant => None,
        }
    }

    /// Creates an event about a user or a group of the scope.
    fn event(self, event_type: EventType, user: Option<UserId>) -> PendingEvent {
        PendingEvent { organization: self.organization(), ..PendingEvent::new(event_type, user) }
    }
}

impl From<Option<OrganizationId>> for Scope {
    fn from(organization: Option<OrganizationId>) -> Self {
        organization.map_or(Self::Tenant, Self::Organization)
    }
}

impl KeyPart for Scope {
    /// No organization has an id of zeros.
    fn append(&self, key: &mut Vec<u8>) {
        self.organization().unwrap_or(OrganizationId::from_bytes([0; 16])).append(key);
    }
}

/// Removes the record of the tenant's own directory. Those of organizations are removed with the membership.
fn erase_user(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    remove_user(context, Scope::Tenant, user.profile.id)
}

fn end_membership(context: &mut ApplyContext<'_, '_>, member: &Member) -> Result<(), ApplyError> {
    remove_user(context, Scope::Organization(member.organization), member.user)
}
