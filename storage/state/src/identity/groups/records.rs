//! Records of groups and their members.

use std::collections::BTreeSet;

use janua_base::ids::{LdapConnectionId, OrganizationId, UserId};
use janua_base::key_part::KeyPart;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::command::Rejection;
use crate::frame::definition::{Define, Definition};
use crate::frame::record::{Bound, Record};

/// The users and groups to which a directory has access.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Scope {
    /// All users of the tenant.
    Tenant,
    /// The members of an organization.
    Organization(OrganizationId),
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

impl Scope {
    /// The organization, if the scope is one.
    pub fn organization(self) -> Option<OrganizationId> {
        match self {
            Self::Organization(id) => Some(id),
            Self::Tenant => None,
        }
    }
}

janua_base::declare_ids! {
    /// A group of the tenant or of an organization.
    GroupId = "grp_";
}

impl GroupId {
    /// A list of ids as responses and events show it.
    pub fn texts(ids: &[Self]) -> Vec<String> {
        ids.iter().map(Self::to_string).collect()
    }
}

/// The route by which a group was created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum GroupSource {
    Api,
    Scim,
    /// An LDAP directory, which alone changes the name and the members.
    Ldap(LdapConnectionId),
    /// The same, after the entry has vanished. A server may delete the group, to release its name.
    MissingInLdap(LdapConnectionId),
}

impl GroupSource {
    /// Name of the source in the API.
    pub fn name(self) -> String {
        match self {
            Self::Api => "api".into(),
            Self::Scim => "scim".into(),
            Self::Ldap(connection) | Self::MissingInLdap(connection) => connection.to_string(),
        }
    }

    /// True if nobody changes the name or the members by hand.
    pub const fn is_managed(self) -> bool {
        matches!(self, Self::Ldap(_) | Self::MissingInLdap(_))
    }
}

/// A group. Its members are records of their own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    pub id: GroupId,
    /// Display name of the group.
    pub name: String,
    /// A note for administrators. SCIM neither shows nor changes it.
    pub description: Option<String>,
    pub source: GroupSource,
    /// The groups that its members inherit. Deleted ones stay here until the list is replaced.
    pub member_of: Vec<GroupId>,
    /// The attributes except the members: a JSON object in text form.
    pub attributes: String,
    /// The values by which the directory searches.
    pub indexed: IndexedValues,
    /// The number of changes.
    pub version: u32,
    /// Time of creation.
    pub created: Timestamp,
    /// Time of the last change.
    pub modified: Timestamp,
}

impl Record for Group {
    const KIND: u16 = 102;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    const DEFINE: Option<Define<Self>> = Some(|group, key| {
        // The scope of the tenant is an id of zeros.
        if !key.starts_with(&[0; 16]) {
            return Ok(Vec::new());
        }
        let own = (&group.name, &group.description, group.indexed.group_external_id());
        let values =
            ((!group.source.is_managed()).then_some(own), BTreeSet::from_iter(&group.member_of));
        Ok(vec![Definition::new(Self::SECTION, group.id, &values)?])
    });
    type Key<'a> = (Scope, GroupId);
}

impl Group {
    /// Name of the groups in the configuration document.
    pub const SECTION: &str = "groups";

    /// Rejects the group of an LDAP directory.
    pub fn require_unmanaged(&self) -> Result<(), Rejection> {
        if self.source.is_managed() { Err(Rejection::ManagedResource) } else { Ok(()) }
    }

    /// The number of reads for which the record counts.
    pub fn read_cost(&self) -> usize {
        1 + self.attributes.len() / 1024
    }
}

/// An attribute by which resources are found without a scan. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum IndexedAttribute {
    /// `userName` of users, unique in the scope.
    UserName,
    /// `externalId` of users.
    UserExternalId,
    /// `emails.value` of users.
    EmailValue,
    /// `displayName` of groups.
    GroupName,
    /// `externalId` of groups.
    GroupExternalId,
}

/// The values of the indexed attributes of a resource. The values of attributes that ignore case are in lower case.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexedValues(pub Vec<(IndexedAttribute, String)>);

impl IndexedValues {
    /// The `externalId`, if these are the values of a group that has one.
    pub fn group_external_id(&self) -> Option<&str> {
        self.first(IndexedAttribute::GroupExternalId)
    }

    /// The first value of an attribute.
    pub fn first(&self, attribute: IndexedAttribute) -> Option<&str> {
        let found = self.0.iter().find(|(name, _)| *name == attribute);
        found.map(|(_, value)| value.as_str())
    }
}

/// A member of a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupMember {
    pub user: UserId,
    /// The name that the directory has sent with the member.
    pub display: Option<String>,
}

impl Record for GroupMember {
    const KIND: u16 = 103;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, (GroupId, UserId));
}

/// Entry of a user's groups.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserGroup(pub GroupId);

impl Record for UserGroup {
    const KIND: u16 = 104;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, (UserId, GroupId));
}
