//! Endpoints for the groups of a tenant.

mod section;

use garde::Validate;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post, put};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, StrictJson};
use janua_http::request::json;
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::pagination::{Filtered, ListId, PageInfo, PageQuery};
use janua_provisioning_actors::groups::{GroupChanges, Groups};
use janua_provisioning_state::scim::{AddGroupMember, RemoveGroupMember, TenantGroup};
use janua_state::frame::pagination::Page;
use janua_state::frame::permission::Permission;
use janua_state::identity::groups::GroupId;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const READ: Access = Access::Permission(&Permission::new("groups:read"));
const WRITE: Access = Access::Permission(&Permission::new("groups:write"));

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag {
    name: "groups",
    description: "Groups of the tenant, which grant access to applications",
    segments: &["groups"],
};

pub(crate) fn capability() -> Capability {
    Capability::new(endpoints()).with_tag(TAG).with_section::<section::GroupSection>()
}

fn endpoints() -> Vec<Endpoint> {
    const ONE: &str = "/groups/{groupId}";
    const MEMBER: &str = "/groups/{groupId}/members/{userId}";
    vec![
        get("/groups", READ, Limit::Api, list).describes("List the groups of the tenant"),
        post("/groups", WRITE, Limit::Api, create)
            .describes("Create a group of the tenant")
            .errors(&[Code::NameTaken]),
        get(ONE, READ, Limit::Api, show).describes("Get a group of the tenant"),
        patch(ONE, WRITE, Limit::Api, update)
            .describes("Change a group of the tenant")
            .errors(&[Code::NameTaken, Code::ManagedResource]),
        delete(ONE, WRITE, Limit::Api, remove)
            .describes("Delete a group, which ends the access that it grants")
            .errors(&[Code::ManagedResource]),
        get("/groups/{groupId}/members", READ, Limit::Api, members)
            .describes("List the members of a group"),
        put(MEMBER, WRITE, Limit::Api, |call, _: Empty| set_member(call, true))
            .describes("Add a user to a group")
            .errors(&[Code::ManagedResource]),
        delete(MEMBER, WRITE, Limit::Revocation, |call, _: Empty| set_member(call, false))
            .describes("Remove a user from a group")
            .errors(&[Code::ManagedResource]),
        get("/users/me/groups", Access::Session, Limit::Api, list_of_user)
            .describes("List the groups that count for the current user"),
        get("/users/{userId}/groups", READ, Limit::Api, list_of_user)
            .describes("List the groups of a user"),
    ]
}

/// Request to create a group.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "name": "Engineering" })))]
struct CreateGroupRequest {
    /// Name of the group, unique in the tenant regardless of case. It must not begin with `org_`.
    #[garde(length(max = 1024))]
    #[schema(required = true, min_length = 1, max_length = 1024, example = "Engineering")]
    name: String,
    /// Note on the purpose of the group.
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "All engineers")]
    description: Option<String>,
    /// Id of the group in another system, such as your directory.
    #[garde(length(min = 1, max = 1024))]
    #[schema(min_length = 1, max_length = 1024, example = "00g1emaKYZ")]
    external_id: Option<String>,
    /// Ids of the groups that its members inherit. A cycle and an LDAP group are not allowed.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(length(max = 2000))]
    #[schema(max_items = 2000, example = json!(["grp_01jhmvcca0000000000000000g"]))]
    member_of: Option<Vec<String>>,
}

/// Changes of a group: absent fields stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "description": "All engineers" })))]
struct UpdateGroupRequest {
    /// New name, unique in the tenant regardless of case. The claim `groups` changes with it.
    #[garde(length(max = 1024))]
    #[schema(min_length = 1, max_length = 1024, example = "Engineering")]
    name: Option<String>,
    /// Note on the purpose of the group; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(inner(inner(length(chars, max = 500))))]
    #[schema(max_length = 500, example = "All engineers")]
    description: Option<Option<String>>,
    /// Id of the group in another system; `null` removes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(inner(inner(length(min = 1, max = 1024))))]
    #[schema(min_length = 1, max_length = 1024, example = "00g1emaKYZ")]
    external_id: Option<Option<String>>,
    /// Ids of the groups that its members inherit. They replace the previous ones, also in an LDAP
    /// group.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(length(max = 2000))]
    #[schema(max_items = 2000, example = json!(["grp_01jhmvcca0000000000000000g"]))]
    member_of: Option<Vec<String>>,
}

#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
struct GroupFilter {
    /// A part of the name, ignoring case.
    #[garde(length(max = 1024))]
    #[schema(max_length = 1024, example = "eng")]
    search: Option<String>,
}

/// A group of the tenant.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Group)]
struct GroupResponse {
    /// Unique id of the group. Access rules refer to it.
    #[schema(example = "grp_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Name of the group, unique in the tenant. The claim `groups` contains it.
    #[schema(example = "Engineering")]
    name: String,
    /// Note on the purpose of the group; `null` if there is none.
    #[schema(example = "All engineers")]
    description: Option<String>,
    /// Id of the group in another system; `null` if there is none.
    #[schema(example = "00g1emaKYZ")]
    external_id: Option<String>,
    /// Ids of the groups that its members inherit.
    #[schema(example = json!(["grp_01jhmvcca0000000000000000g"]))]
    member_of: Vec<String>,
    /// In a list of a user's groups: true if the user has it only through another group. Else absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    inherited: Option<bool>,
    /// The route that has created it: `api`, `scim` or an LDAP connection's id.
    #[schema(example = "api")]
    source: String,
    /// The source of the document that manages it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
    /// Number of direct members.
    #[schema(example = 12)]
    member_count: u32,
    /// Time at which the group was created.
    #[schema(format = DateTime)]
    created_at: String,
}

/// One page of groups.
#[derive(Serialize, ToSchema)]
struct GroupList {
    /// Groups of the tenant on this page.
    groups: Vec<GroupResponse>,
    #[serde(flatten)]
    page: PageInfo,
}

/// One page of a user's groups.
#[derive(Serialize, ToSchema)]
struct UserGroups {
    /// Groups of the user on this page. `GET /users/me/groups` lists none while `effective` is
    /// false.
    groups: Vec<GroupResponse>,
    /// False until a self-registered user has verified the email address. Until then, the groups
    /// grant nothing.
    effective: bool,
    #[serde(flatten)]
    page: PageInfo,
}

/// A member of a group. Email address and names need `users:read`.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct GroupMember {
    /// Id of the user who is a member.
    #[schema(example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Email address of the user; `null` if there is none, or without `users:read`.
    #[schema(example = "alice@example.com")]
    email: Option<String>,
    /// Username of the user. Absent if there is none, or without `users:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice")]
    username: Option<String>,
    /// Given name of the user; `null` if none is set, or without `users:read`.
    #[schema(example = "Alice")]
    first_name: Option<String>,
    /// Family name of the user; `null` if none is set, or without `users:read`.
    #[schema(example = "Smith")]
    last_name: Option<String>,
    /// False until a self-registered user has verified the email address.
    effective: bool,
}

/// One page of a group's members.
#[derive(Serialize, ToSchema)]
struct GroupMembers {
    /// Members of the group on this page.
    members: Vec<GroupMember>,
    #[serde(flatten)]
    page: PageInfo,
}

impl From<TenantGroup> for GroupResponse {
    fn from(TenantGroup { group, member_count, managed_by }: TenantGroup) -> Self {
        Self {
            id: group.id.to_string(),
            name: group.name,
            description: group.description,
            external_id: group.indexed.group_external_id().map(str::to_owned),
            source: group.source.name(),
            member_of: GroupId::texts(&group.member_of),
            inherited: None,
            member_count,
            managed_by,
            created_at: group.created.to_string(),
        }
    }
}

impl From<(bool, TenantGroup)> for GroupResponse {
    fn from((is_inherited, group): (bool, TenantGroup)) -> Self {
        Self { inherited: is_inherited.then_some(true), ..Self::from(group) }
    }
}

impl From<CreateGroupRequest> for GroupChanges {
    fn from(body: CreateGroupRequest) -> Self {
        Self {
            name: Some(body.name),
            description: Some(body.description),
            external_id: Some(body.external_id),
            member_of: Some(body.member_of.unwrap_or_default()),
        }
    }
}

impl From<User> for GroupMember {
    fn from(user: User) -> Self {
        Self {
            effective: user.has_effective_groups(),
            id: user.profile.id.to_string(),
            email: user.profile.email,
            username: user.profile.username,
            first_name: user.profile.first_name,
            last_name: user.profile.last_name,
        }
    }
}

async fn list(
    call: Call,
    Filtered(filter, page): Filtered<GroupFilter>,
) -> Result<Data<GroupList>, Error> {
    let search = filter.search.unwrap_or_default();
    let list = ListId::new(&call, "groups", &search);
    let (groups, page) =
        list.split(Groups::of(call.tenant()?).list(&search, list.request(page)?).await?);
    Ok(Data(GroupList { groups, page }))
}

async fn create(
    call: Call,
    StrictJson(body, _): StrictJson<CreateGroupRequest, GroupResponse>,
) -> Result<Created<GroupResponse>, Error> {
    let fields = GroupChanges::from(body);
    Ok(Created(Groups::of(call.tenant()?).create(&call.context(), &fields).await?.into()))
}

async fn show(call: Call, _: Empty) -> Result<Data<GroupResponse>, Error> {
    Ok(Data(Groups::of(call.tenant()?).get(call.parameter("groupId")?).await?.into()))
}

async fn update(
    call: Call,
    StrictJson(body, _): StrictJson<UpdateGroupRequest, GroupResponse>,
) -> Result<Data<GroupResponse>, Error> {
    let UpdateGroupRequest { name, description, external_id, member_of } = body;
    let id = call.parameter("groupId")?;
    let changes = GroupChanges { name, description, external_id, member_of };
    Ok(Data(Groups::of(call.tenant()?).update(&call.context(), id, &changes).await?.into()))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    Groups::of(call.tenant()?).delete(&call.context(), call.parameter("groupId")?).await?;
    Ok(Done("Group deleted successfully"))
}

async fn members(call: Call, Query(page): Query<PageQuery>) -> Result<Data<GroupMembers>, Error> {
    let id = call.parameter("groupId")?;
    let list = ListId::new(&call, "groupMembers", &id);
    let found = Groups::of(call.tenant()?).members(id, list.request(page)?).await?;
    let (members, page) = list.split(found);
    Ok(Data(GroupMembers { members, page }))
}

async fn set_member(call: Call, is_member: bool) -> Result<Done, Error> {
    let group = call.parameter("groupId")?;
    let user = call.parameter("userId")?;
    let groups = Groups::of(call.tenant()?);
    let context = call.context();
    if is_member {
        groups.change_member(&context, group, AddGroupMember { group, user }).await?;
        return Ok(Done("Member added successfully"));
    }
    groups.change_member(&context, group, RemoveGroupMember { group, user }).await?;
    Ok(Done("Member removed successfully"))
}

async fn list_of_user(
    call: Call,
    Query(page): Query<PageQuery>,
) -> Result<Data<UserGroups>, Error> {
    let is_own = call.parameters.get("userId").is_none();
    let id: UserId = if is_own { call.session()?.user() } else { call.parameter("userId")? };
    let list = ListId::new(&call, "userGroups", &id);
    let request = list.request(page)?;
    let (user, mut found) = Groups::of(call.tenant()?).of_user(id, &request).await?;
    let effective = user.has_effective_groups();
    if is_own && !effective {
        found = Page::of([], &request, |_| ());
    }
    let (groups, page) = list.split(found);
    Ok(Data(UserGroups { groups, effective, page }))
}
