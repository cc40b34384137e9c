//! The record of a role mapping.

use std::collections::BTreeMap;

use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use crate::frame::command::ImpersonalReply;
use crate::frame::record::{Bound, Record};
use crate::identity::roles::records::{RoleId, SystemRole};

/// The roles that an organization gives through its directory and its connections.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleMapping {
    /// The role of members who join by single sign-on or the directory. A member whose groups decide always has it.
    pub default_role: RoleId,
    /// Roles by the name or id of a group. The entry of a deleted role remains, and gives nothing.
    pub groups: BTreeMap<String, RoleId>,
}

impl RoleMapping {
    /// Maximum number of entries in `groups`.
    pub const MAX_GROUPS: usize = 200;

    /// Maximum length of the name of a group, in bytes.
    pub const MAX_NAME_LENGTH: usize = 256;

    /// True for a system role whose permissions the default role already includes.
    pub(super) fn is_below_default(&self, role: RoleId) -> bool {
        role.is_system() && self.default_role.is_system() && role < self.default_role
    }
}

impl Default for RoleMapping {
    fn default() -> Self {
        Self { default_role: RoleId::System(SystemRole::Member), groups: BTreeMap::new() }
    }
}

impl Record for RoleMapping {
    const KIND: u16 = 340;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

impl ImpersonalReply for RoleMapping {}
