//! Permissions of members for single resources of the tenant's application.

use garde::Validate;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, put};
use janua_http::error::{Detail, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Done};
use janua_http::types::fields::{FieldValue, NonEmptyPermissions};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_identity::roles::Roles;
use janua_state::frame::permission::Permission;
use janua_state::identity::roles::{GrantResource, ResourceGrant, RevokeResource};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const READ: Access = Access::Organization(&Permission::new("members:read"));
const WRITE: Access = Access::Organization(&Permission::new("members:write"));

/// Maximum length of the id of a resource. A cursor contains it.
const MAX_ID_BYTES: usize = 256;

pub(super) fn endpoints() -> Vec<Endpoint> {
    let path = "/organizations/{orgId}/members/{userId}/resources/{resourceId}";
    vec![
        get("/organizations/{orgId}/members/{userId}/resources", READ, Limit::Api, list)
            .describes("List the permissions of a member for single resources"),
        put(path, WRITE, Limit::Api, grant)
            .describes("Set the permissions of a member for a resource; only checks read them"),
        delete(path, WRITE, Limit::Api, revoke)
            .describes("Remove the permissions of a member for a resource"),
    ]
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<Resources>, Error> {
    let organization = call.organization()?;
    let user: UserId = call.parameter("userId")?;
    let list = ListId::new(&call, "resources", &user);
    let found =
        Roles::of(call.tenant()?).resource_grants(organization, user, list.request(page)?).await?;
    let (resources, page) = list.split(found);
    Ok(Data(Resources { resources, page }))
}

async fn grant(
    call: Call,
    Json(body): Json<GrantResourceRequest>,
) -> Result<Data<Resource>, Error> {
    let user = call.parameter("userId")?;
    let resource: String = call.parameter("resourceId")?;
    if resource.len() > MAX_ID_BYTES || resource.contains(char::is_control) {
        let rule = format!("must be plain text of at most {MAX_ID_BYTES} bytes");
        return Err(Error::invalid(vec![Detail::new("resourceId", rule)]));
    }
    let grant = ResourceGrant { resource, permissions: body.permissions.value()? };
    Ok(Data(call.propose(GrantResource { user, grant }).await?.into()))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    let user = call.parameter("userId")?;
    let resource = call.parameter("resourceId")?;
    call.propose(RevokeResource { user, resource }).await?;
    Ok(Done("Permissions for the resource removed successfully"))
}

/// Request to set the permissions of a member for a resource.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct GrantResourceRequest {
    /// Permissions of the member for this resource. They replace the previous ones.
    #[garde(dive)]
    permissions: NonEmptyPermissions,
}

/// A page of the resources for which a member has permissions.
#[derive(Serialize, ToSchema)]
pub struct Resources {
    /// Resources on this page, each with the member's permissions for it.
    resources: Vec<Resource>,
    #[serde(flatten)]
    page: PageInfo,
}

/// The permissions of a member for a resource.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Resource {
    /// Id of the resource in your application.
    #[schema(example = "project-42")]
    resource_id: String,
    /// Permissions that the member was granted for this resource.
    #[schema(value_type = Vec<String>, example = json!(["content:read", "content:write"]))]
    permissions: Vec<Permission>,
}

impl From<ResourceGrant> for Resource {
    fn from(grant: ResourceGrant) -> Self {
        let permissions = grant.permissions.iter().cloned().collect();
        Self { resource_id: grant.resource, permissions }
    }
}
