//! Groups and their members. Directories and servers write them; the rules of roles, clients and tokens read them.

mod claim_value;
mod counts;
mod graph;
mod group_role;
pub mod index;
mod inheritance;
mod members;
pub(super) mod records;
mod tenant;

pub use claim_value::{claim_value, claim_value_with, is_in_claims};
pub use counts::{Counter, MAX_GROUPS, MAX_GROUPS_OF_USER, TenantGroupIds};
pub(crate) use graph::GroupGraph;
pub use group_role::GroupRole;
pub use inheritance::HeldGroups;
use janua_base::ids::UserId;
pub(crate) use members::leave_all;
pub use members::{FormerGroups, add_member, record_members, remove_member};
pub use records::{
    Group, GroupId, GroupMember, GroupSource, IndexedAttribute, IndexedValues, Scope, UserGroup,
};
pub use tenant::{ROLE_PREFIX, admit, is_reserved_name, join_defaults, set_member};
pub(crate) use tenant::{apply_mapping, leave_mapped};

use crate::frame::capability::{Capability, JobType, RecordType};
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::permission::Permission;
use crate::identity::audit::resources;
use crate::identity::callbacks::Callbacks;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    records: &[
        RecordType::of::<Group>(),
        RecordType::of::<GroupMember>(),
        RecordType::of::<UserGroup>(),
        RecordType::of::<counts::GroupCount>(),
        RecordType::of::<index::IndexEntry>(),
        RecordType::of::<TenantGroupIds>(),
        RecordType::of::<GroupGraph>(),
    ],
    jobs: &[JobType::of::<FormerGroups>(), JobType::of::<inheritance::MemberReview>()],
    server_permissions: &PERMISSIONS,
    events: &[GROUP_CREATED, GROUP_UPDATED, GROUP_DELETED],
    callbacks: Callbacks {
        erase_user: Some(|context, user| {
            leave_all(context, Scope::Tenant, user.profile.id, Vec::new())
        }),
        // A group is no way into an account.
        reset_account: Some(|_, _, _| Ok(())),
        end_membership: Some(|context, member| {
            leave_all(context, Scope::Organization(member.organization), member.user, Vec::new())
        }),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

static PERMISSIONS: [Permission; 2] =
    [Permission::new("groups:read"), Permission::new("groups:write")];

const GROUP_ID: DetailType =
    DetailType::text("groupId", "Id of the group", "grp_01jhmvcca0000000000000000g");

const GROUP_CHANGES: &[DetailType] = &[
    GROUP_ID,
    DetailType::users("addedMembers", "Ids of the users who have joined"),
    DetailType::users("removedMembers", "Ids of the users who have left"),
];

/// A group was created.
pub const GROUP_CREATED: EventType = EventType::new("group.created", "Group created")
    .about("groupId")
    .with(GROUP_CHANGES)
    .showing(resources::GROUP);
/// A group or its members have changed.
pub const GROUP_UPDATED: EventType =
    EventType::new("group.updated", "Group or its members changed")
        .about("groupId")
        .with(GROUP_CHANGES)
        .showing(resources::GROUP);
/// A group was deleted.
pub const GROUP_DELETED: EventType = EventType::new("group.deleted", "Group deleted")
    .about("groupId")
    .with(&[GROUP_ID])
    .showing(resources::OBJECT_NAME);

impl Scope {
    /// Creates an event about a user or a group of the scope.
    pub fn event(self, event_type: EventType, user: Option<UserId>) -> PendingEvent {
        PendingEvent { organization: self.organization(), ..PendingEvent::new(event_type, user) }
    }
}

/// Creates an event about a group.
pub fn event(scope: Scope, event_type: EventType, group: GroupId) -> PendingEvent {
    scope.event(event_type, None).with("groupId", group.to_string().as_str())
}
