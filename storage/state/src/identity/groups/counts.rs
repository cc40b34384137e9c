//! Numbers of the tenant's groups and of their members. The storage quota limits those of an organization.

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::key_part::KeyPart;
use serde::{Deserialize, Serialize};

use super::{GroupId, Scope, UserGroup};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Maximum number of groups of a tenant.
pub const MAX_GROUPS: u32 = 10_000;

/// Maximum number of those groups that one user has directly.
pub const MAX_GROUPS_OF_USER: u32 = 200;

/// A number that is stored, so that no request counts records.
#[derive(Debug, Clone, Copy)]
pub enum Counter {
    Groups,
    MembersOf(GroupId),
}

impl KeyPart for Counter {
    fn append(&self, key: &mut Vec<u8>) {
        match *self {
            Self::Groups => key.push(0),
            Self::MembersOf(group) => ([2_u8], group).append(key),
        }
    }
}

/// The value of a counter. Zero has no record, so the record ends with its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct GroupCount(u32);

impl Record for GroupCount {
    const KIND: u16 = 241;
    const BOUND: Bound = Bound::Per("GroupMember");
    type Key<'a> = Counter;
}

impl Counter {
    /// The present value.
    pub fn read(self, view: &View<'_>) -> Result<u32, StorageError> {
        Ok(view.get::<GroupCount>(self)?.map_or(0, |count| count.0))
    }

    /// Changes the value.
    pub fn add(self, context: &mut ApplyContext<'_, '_>, change: i32) -> Result<(), StorageError> {
        match self.read(&context.view())?.saturating_add_signed(change) {
            0 => context.delete::<GroupCount>(self),
            count => context.put::<GroupCount>(self, &GroupCount(count))?,
        }
        Ok(())
    }
}

/// The groups of the tenant that list a user. A proxy needs them for each request, and only single records are cached.
///
/// Decision: the ids are one byte string. Each rule reads them, and a list would be decoded byte by byte.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantGroupIds(#[serde(with = "codec::bytes")] Vec<u8>);

impl Record for TenantGroupIds {
    const KIND: u16 = 235;
    const BOUND: Bound = Bound::Per("GroupMember");
    type Key<'a> = UserId;
}

impl TenantGroupIds {
    /// The ids, in ascending order.
    pub fn read(view: &View<'_>, user: UserId) -> Result<Vec<GroupId>, StorageError> {
        let bytes = view.get::<Self>(user)?.map(|ids| ids.0).unwrap_or_default();
        Ok(bytes.as_chunks::<16>().0.iter().map(|id| GroupId::from_bytes(*id)).collect())
    }

    /// Adds or removes a group.
    pub(super) fn set(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        group: GroupId,
        is_member: bool,
    ) -> Result<(), StorageError> {
        let mut ids = Self::read(&context.view(), user)?;
        ids.retain(|id| *id != group);
        if is_member {
            ids.insert(ids.partition_point(|id| *id < group), group);
        }
        if ids.is_empty() {
            context.delete::<Self>(user);
            return Ok(());
        }
        context.put::<Self>(user, &Self::of(&ids))
    }

    /// The record of these ids, which are in ascending order.
    fn of(ids: &[GroupId]) -> Self {
        Self(Vec::from_iter(ids.iter().map(|id| *id.as_bytes())).into_flattened())
    }
}

impl View<'_> {
    /// True unless a membership would exceed the user's number of groups.
    pub fn can_join_group(
        &self,
        scope: Scope,
        group: GroupId,
        user: UserId,
    ) -> Result<bool, StorageError> {
        Ok(scope != Scope::Tenant
            || TenantGroupIds::read(self, user)?.len() < MAX_GROUPS_OF_USER as usize
            || self.contains::<UserGroup>((scope, (user, group)))?
            // Invariant: the limit does not apply to a group that requires MFA. Otherwise a user could avoid
            // the second factor by joining enough other groups first.
            || self.groups_with_mfa()?.contains(&group))
    }
}
