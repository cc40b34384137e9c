//! Users and groups as resources (RFC 7643 §3).

use std::ops::ControlFlow;

use janua_actors::error::{Detail, Problem, RequestError};
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_provisioning_state::scim::{GroupData, ScimAccount, UserData};
use janua_scim::budget::{self, Budget, MAX_RESOURCE_BYTES};
use janua_scim::error::UNIQUENESS;
use janua_scim::normalize::invalid;
use janua_scim::path::{self, Attributes};
use janua_scim::schema::ResourceType;
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_state::identity::groups::index::ids_with;
use janua_state::identity::groups::{
    Group, GroupId, GroupMember, IndexedAttribute, IndexedValues, Scope,
};
use janua_state::identity::users::Changes;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::address::emails;
use super::error::request_error;

/// Maximum length of the name of a group in bytes. The resource of each member contains it.
const MAX_GROUP_NAME: usize = 1024;

/// Maximum number of addresses of a user that have their own entry in the index. It limits the changes of a new user.
const MAX_INDEXED_ADDRESSES: usize = 5;

/// The value under which the index lists the users with more addresses. Each search for an address reads them.
pub const MANY_ADDRESSES: &str = "";

/// The cost of reading one member or one group of a user, in values.
const ENTRY_WEIGHT: usize = 10;

/// Maximum number of characters of a name in an account.
const MAX_NAME_LENGTH: usize = 100;

/// Id of a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResourceId {
    User(UserId),
    Group(GroupId),
}

impl ResourceId {
    /// Parses the id of a resource.
    pub fn parse(resource_type: ResourceType, text: &str) -> Result<Self, RequestError> {
        let id = match resource_type {
            ResourceType::User => text.parse().ok().map(Self::User),
            ResourceType::Group => text.parse().ok().map(Self::Group),
        };
        id.ok_or_else(|| Rejection::NotFound.into())
    }

    /// Creates the id from its bytes.
    pub fn from_bytes(resource_type: ResourceType, bytes: [u8; 16]) -> Self {
        match resource_type {
            ResourceType::User => Self::User(UserId::from_bytes(bytes)),
            ResourceType::Group => Self::Group(GroupId::from_bytes(bytes)),
        }
    }

    /// Type of the resource.
    pub fn resource_type(self) -> ResourceType {
        match self {
            Self::User(_) => ResourceType::User,
            Self::Group(_) => ResourceType::Group,
        }
    }
}

impl std::fmt::Display for ResourceId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::User(id) => write!(f, "{id}"),
            Self::Group(id) => write!(f, "{id}"),
        }
    }
}

/// The members with which a group is read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Members {
    /// No members.
    None,
    /// Those of these users who are members.
    Among(Vec<UserId>),
    All,
}

/// Reads resources.
#[derive(Clone, Copy)]
pub struct Reader<'a> {
    /// The records.
    pub view: View<'a>,
    /// The users and groups that the directory can access.
    pub scope: Scope,
    /// URL of the service.
    pub base_url: &'a str,
    /// The work of the request.
    pub budget: &'a Budget,
}

impl Reader<'_> {
    /// Reads a resource; `None` if it does not exist. A user has the attribute `groups` if it is wanted.
    pub fn resource(
        &self,
        id: ResourceId,
        members: &Members,
        with_groups: bool,
    ) -> Result<Option<Attributes>, RequestError> {
        match id {
            ResourceId::User(id) => match ScimAccount::shown(&self.view, self.scope, id)? {
                Some(user) => self.user(&user, with_groups).map(Some),
                None => Ok(None),
            },
            ResourceId::Group(id) => match self.view.get::<Group>((self.scope, id))? {
                Some(group) => self.group(&group, members).map(Some),
                None => Ok(None),
            },
        }
    }

    fn user(&self, user: &ScimAccount, with_groups: bool) -> Result<Attributes, RequestError> {
        let profile = &user.account.profile;
        let times = match &user.record {
            Some(record) => (record.created, record.modified),
            None => (profile.created, profile.created),
        };
        let id = ResourceId::User(profile.id);
        let attributes = user_attributes(user)?;
        self.budget.count(budget::weight(&attributes)).map_err(request_error)?;
        let version = user_version(&attributes);
        let mut resource = self.complete(id, attributes, times, &version);
        if with_groups {
            resource.insert("groups".into(), Value::Array(self.groups_of(profile.id)?));
        }
        Ok(resource)
    }

    fn groups_of(&self, user: UserId) -> Result<Vec<Value>, RequestError> {
        let mut groups = Vec::new();
        for group in self.view.scim_groups_of(self.scope, user)? {
            let group = group?;
            self.budget.count(ENTRY_WEIGHT).map_err(request_error)?;
            let reference = self.location(ResourceId::Group(group.id));
            let value = group.id.to_string();
            let display = group.name;
            groups.push(
                json!({ "value": value, "$ref": reference, "display": display, "type": "direct" }),
            );
        }
        Ok(groups)
    }

    fn group(&self, group: &Group, members: &Members) -> Result<Attributes, RequestError> {
        let mut attributes = parse(&group.attributes)?;
        self.budget.count(budget::weight(&attributes)).map_err(request_error)?;
        let members = self.members(group.id, members)?;
        if !members.is_empty() {
            attributes.insert("members".into(), Value::Array(members));
        }
        let times = (group.created, group.modified);
        Ok(self.complete(ResourceId::Group(group.id), attributes, times, &group_version(group)))
    }

    /// Visits the members of a group, in the order of their ids.
    pub fn visit_members(
        &self,
        group: GroupId,
        mut visit: impl FnMut(GroupMember) -> Result<(), RequestError>,
    ) -> Result<(), RequestError> {
        let mut result = Ok(());
        self.view.scan((self.scope, group), None, |member: GroupMember| {
            result =
                self.budget.count(ENTRY_WEIGHT).map_err(request_error).and_then(|()| visit(member));
            if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        result
    }

    /// Rejects a new group that has the name and the `externalId` of another one. Microsoft Entra ID requires this.
    pub fn require_new_group(&self, data: &GroupData) -> Result<(), RequestError> {
        let attribute = IndexedAttribute::GroupName;
        let name = data.name.to_lowercase();
        for id in ids_with(&self.view, self.scope, attribute, &name)? {
            let other = self.view.get::<Group>((self.scope, GroupId::from_bytes(id)))?;
            if other.is_some_and(|other| other.indexed == data.indexed) {
                let detail = Detail::new("displayName", "is already used by another group");
                let details = vec![detail.of_kind(Problem::Protocol(UNIQUENESS))];
                return Err(RequestError::Rejected(Rejection::MemberAlreadyExists, details));
            }
        }
        Ok(())
    }

    fn members(&self, group: GroupId, wanted: &Members) -> Result<Vec<Value>, RequestError> {
        let mut items = Vec::new();
        let mut add = |member: GroupMember| {
            let reference = self.location(ResourceId::User(member.user));
            let value = member.user.to_string();
            let mut item = json!({ "value": value, "$ref": reference, "type": "User" });
            if let Some(display) = member.display {
                item["display"] = display.into();
            }
            items.push(item);
            Ok(())
        };
        match wanted {
            Members::None => {}
            Members::Among(users) => {
                for user in users {
                    self.view.get((self.scope, (group, *user)))?.map_or(Ok(()), &mut add)?;
                }
            }
            Members::All => self.visit_members(group, add)?,
        }
        Ok(items)
    }

    /// URL of a resource.
    pub fn location(&self, id: ResourceId) -> String {
        format!("{}{}/{id}", self.base_url, id.resource_type().endpoint())
    }

    fn complete(
        &self,
        id: ResourceId,
        mut resource: Attributes,
        (created, modified): (Timestamp, Timestamp),
        version: &str,
    ) -> Attributes {
        let resource_type = id.resource_type();
        let extensions = resource.keys().filter(|name| name.contains(':')).cloned();
        let schemas = [resource_type.schema().id.to_owned()].into_iter().chain(extensions);
        let schemas: Vec<_> = schemas.map(Value::String).collect();
        resource.insert("schemas".into(), Value::Array(schemas));
        resource.insert("id".into(), id.to_string().into());
        let meta = json!({
            "resourceType": resource_type.name(),
            "created": created.to_string(),
            "lastModified": modified.to_string(),
            "location": self.location(id),
            "version": version,
        });
        resource.insert("meta".into(), meta);
        resource
    }
}

/// The version of a resource, which is also its `ETag`.
pub fn version_of(resource: &Attributes) -> &str {
    resource["meta"]["version"].as_str().unwrap_or_default()
}

/// The version of a group.
pub fn group_version(group: &Group) -> String {
    format!("W/\"{}\"", group.version)
}

/// The version of a user with these attributes.
pub fn user_version(attributes: &Attributes) -> String {
    let digest = Sha256::digest(serde_json::to_vec(attributes).unwrap_or_default());
    let digits: String = digest[..8].iter().map(|byte| format!("{byte:02x}")).collect();
    format!("W/\"{digits}\"")
}

/// The attributes that a client has sent for a user. A user whom no client has changed has those of the account.
pub fn user_attributes(user: &ScimAccount) -> Result<Attributes, RequestError> {
    let profile = &user.account.profile;
    let mut attributes = match &user.record {
        Some(record) => parse(&record.attributes)?,
        None => {
            let given = &profile.first_name;
            let family = &profile.last_name;
            let names: Vec<_> = [given, family].into_iter().flatten().map(String::as_str).collect();
            let mut name = Attributes::new();
            for (part, value) in [("givenName", given), ("familyName", family)] {
                if let Some(value) = value {
                    name.insert(part.into(), value.clone().into());
                }
            }
            let mut attributes = Attributes::new();
            attributes.insert("userName".into(), profile.login_name().into());
            if let Some(email) = profile.email() {
                let emails = json!([{ "value": email, "type": "work", "primary": true }]);
                attributes.insert("emails".into(), emails);
            }
            attributes.insert("active".into(), true.into());
            if !names.is_empty() {
                attributes.insert("displayName".into(), names.join(" ").into());
                attributes.insert("name".into(), Value::Object(name));
            }
            attributes
        }
    };
    // A client may have removed the attribute. The state of the user remains.
    if attributes.contains_key("active") {
        attributes.insert("active".into(), user.is_active().into());
    }
    Ok(attributes)
}

/// The attributes that a client has sent for a group.
pub fn parse(text: &str) -> Result<Attributes, RequestError> {
    serde_json::from_str(text).map_err(|error| RequestError::unavailable(error.to_string()))
}

/// Extracts the values of a user's attributes that the account and the index need, except the address.
pub fn user_data(mut resource: Attributes) -> Result<UserData, RequestError> {
    resource.remove("password");
    let user_name = required(&resource, "userName")?;
    let mut indexed = vec![(IndexedAttribute::UserName, user_name.to_lowercase())];
    if let Some(id) = resource.get("externalId").and_then(Value::as_str) {
        indexed.push((IndexedAttribute::UserExternalId, id.to_owned()));
    }
    let mut addresses: Vec<_> = emails(&resource).map(|(text, _)| text.to_lowercase()).collect();
    addresses.sort();
    addresses.dedup();
    if addresses.len() > MAX_INDEXED_ADDRESSES {
        addresses = vec![MANY_ADDRESSES.to_owned()];
    }
    indexed.extend(addresses.into_iter().map(|text| (IndexedAttribute::EmailValue, text)));
    let name = |part: &str| resource.get("name").and_then(|name| clean(name[part].as_str()?));
    Ok(UserData {
        email: None,
        profile: Changes::of_names(name("givenName"), name("familyName")),
        password: None,
        is_active: resource.get("active").and_then(Value::as_bool),
        indexed: IndexedValues(indexed),
        attributes: serialize(resource)?,
    })
}

/// Extracts the name of a group, and the values that the index needs. `resource` has no members.
pub fn group_data(resource: Attributes) -> Result<GroupData, RequestError> {
    let name = required(&resource, "displayName")?.to_owned();
    if name.len() > MAX_GROUP_NAME {
        return Err(request_error(invalid(
            "displayName",
            &format!("must have at most {MAX_GROUP_NAME} bytes"),
        )));
    }
    let mut indexed = vec![(IndexedAttribute::GroupName, name.to_lowercase())];
    if let Some(id) = resource.get("externalId").and_then(Value::as_str) {
        indexed.push((IndexedAttribute::GroupExternalId, id.to_owned()));
    }
    Ok(GroupData { name, indexed: IndexedValues(indexed), attributes: serialize(resource)? })
}

/// Keeps the stored text of attributes that are the same. `apply` compares texts.
pub fn keep_equal(attributes: &mut String, stored: &str) -> Result<(), RequestError> {
    if attributes != stored && parse(attributes)? == parse(stored)? {
        stored.clone_into(attributes);
    }
    Ok(())
}

pub(super) fn required<'a>(resource: &'a Attributes, name: &str) -> Result<&'a str, RequestError> {
    let text = resource.get(name).and_then(Value::as_str).filter(|text| !text.trim().is_empty());
    text.ok_or_else(|| request_error(invalid(name, "is required")))
}

fn serialize(mut resource: Attributes) -> Result<String, RequestError> {
    resource.retain(|name, _| path::is_name(name));
    let text = Value::Object(resource).to_string();
    if text.len() > MAX_RESOURCE_BYTES {
        return Err(request_error(budget::too_large()));
    }
    Ok(text)
}

/// A name in the form in which accounts have it.
fn clean(name: &str) -> Option<String> {
    let name: String = name.chars().filter(|one| !one.is_control()).take(MAX_NAME_LENGTH).collect();
    Some(name.trim().to_owned()).filter(|name| !name.is_empty())
}
