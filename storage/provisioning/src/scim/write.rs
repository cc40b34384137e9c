//! The command with which a directory changes users and groups.

use janua_base::ids::UserId;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::feature_set::Feature;
use janua_state::identity::groups::{GroupId, GroupMember, Scope};
use serde::{Deserialize, Serialize};

use super::group_members::Pace;
use super::{GroupData, UserData, group_members, groups, removals, users};

/// A change of one resource. `expected` is the version from which the change was computed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Creates a user, or adds an existing account to the organization.
    CreateUser {
        /// Id of a new account.
        id: UserId,
        /// The resource.
        data: UserData,
        /// True if the tenant accepts new accounts. A server creates them regardless.
        may_register: bool,
    },
    /// Replaces the resource of a user.
    UpdateUser {
        id: UserId,
        /// Version of the resource.
        expected: u32,
        /// The new resource.
        data: UserData,
    },
    DeleteUser {
        id: UserId,
        /// Version of the resource.
        expected: u32,
    },
    /// Creates or replaces a group.
    SaveGroup {
        id: GroupId,
        /// Version of the resource; `None` for a new group.
        expected: Option<u32>,
        /// The new content.
        data: GroupData,
        /// New members.
        added: Vec<GroupMember>,
        /// Members who leave.
        removed: Vec<UserId>,
    },
    DeleteGroup {
        id: GroupId,
        /// Version of the resource.
        expected: u32,
    },
}

/// Changes users and groups in the scope of the request: all of them, or none.
///
/// The members of a single group may follow in steps. Several changes must fit into one entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Write {
    /// The changes, in order.
    pub changes: Vec<Change>,
}

/// The ids of the changed resources, in the order of the changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceIds(pub Vec<[u8; 16]>);

impl ImpersonalReply for ResourceIds {}

impl Command for Write {
    const NAME: &'static str = "scim.write";
    const CLASS: Class = Class::Bulk;
    type Reply = ResourceIds;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ResourceIds, ApplyError> {
        let pace = Pace::of(self.changes.len());
        let mut changed = Default::default();
        let ids = self.changes.into_iter().map(|mut change| {
            removals::follow_version(context, &mut changed, &mut change)?;
            change.apply(context, pace)
        });
        ids.collect::<Result<_, _>>().map(ResourceIds)
    }
}

impl Change {
    /// Applies the change, and returns the id of the resource.
    pub(super) fn apply(
        self,
        context: &mut ApplyContext<'_, '_>,
        pace: Pace,
    ) -> Result<[u8; 16], ApplyError> {
        context.require_owner()?;
        let id = self.change_resource(context, pace)?;
        if pace == Pace::Atomic {
            context.require_atomic_size()?;
        }
        Ok(id)
    }

    fn change_resource(
        self,
        context: &mut ApplyContext<'_, '_>,
        pace: Pace,
    ) -> Result<[u8; 16], ApplyError> {
        let scope = Scope::from(context.organization_id());
        match self {
            Self::CreateUser { id, data, may_register } => {
                context.require_feature(Feature::Scim)?;
                users::create(context, scope, id, data, may_register).map(|user| *user.as_bytes())
            }
            Self::UpdateUser { id, expected, data } => {
                users::update(context, scope, id, expected, data)?;
                Ok(*id.as_bytes())
            }
            Self::DeleteUser { id, expected } => {
                users::delete(context, scope, id, expected)?;
                Ok(*id.as_bytes())
            }
            Self::SaveGroup { id, expected, data, added, removed } => {
                context.require_feature(Feature::Scim)?;
                let changes_members = !added.is_empty() || !removed.is_empty();
                groups::save(context, scope, id, expected, data, changes_members)?;
                group_members::change(context, scope, id, added, removed, pace)?;
                Ok(*id.as_bytes())
            }
            Self::DeleteGroup { id, expected } => {
                groups::delete(context, scope, id, expected)?;
                Ok(*id.as_bytes())
            }
        }
    }
}
