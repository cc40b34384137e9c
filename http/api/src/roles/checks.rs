//! Checks and lists of the permissions that a user has.

use std::collections::BTreeMap;

use garde::Validate;
use janua_base::ids::OrganizationId;
use janua_http::call::Call;
use janua_http::checks::ForUser;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Error, IN_ORGANIZATION};
use janua_http::limits::visitors::CountedFor;
use janua_http::request::input::Json;
use janua_http::request::json;
use janua_http::response::output::Data;
use janua_http::steps::access;
use janua_http::types::fields::{FieldValue, NonEmptyPermissions};
use janua_identity::roles::{PermissionCheck, PermissionQuery, PermissionResult, Roles};
use janua_state::frame::permission::Permission;
use janua_state::identity::roles::Source;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const CHECK: Access = Access::SessionOr(&Permission::new("users:read"));

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/users/{userId}/permissions/check", CHECK, Limit::Api, check)
            .describes("Check permissions of the current user, or of another one with `users:read`")
            .reads()
            .token_check()
            .counted_for(CountedFor::Session)
            .allows_restricted_session()
            .errors(IN_ORGANIZATION),
        post("/users/{userId}/permissions/list", CHECK, Limit::Api, list)
            .with_impersonation(true)
            .describes(
                "List the permissions of the current user, or of another one with `users:read`",
            )
            .reads()
            .token_check()
            .counted_for(CountedFor::Session)
            .allows_restricted_session()
            .errors(IN_ORGANIZATION),
    ]
}

async fn check(
    call: Call,
    Json(body): Json<CheckPermissionsRequest>,
) -> Result<ForUser<Data<CheckedPermissions>>, Error> {
    let CheckContext { organization_id, resource_id } = body.context.unwrap_or_default();
    let organization = named_organization(&call, organization_id)?;
    let permissions = body.permissions.value()?;
    let check = PermissionCheck {
        user: call.parameter("userId")?,
        organization,
        resource: resource_id,
        permissions: permissions.iter().cloned().collect(),
    };
    let caller = call.session().ok();
    let user = caller.map_or(check.user, |caller| caller.user());
    let results = Roles::of(call.tenant()?).check_permissions(caller, call.client, check).await?;
    let results = results.into_iter().map(CheckedPermission::from).collect();
    Ok(ForUser(Data(CheckedPermissions { results }), user.to_string()))
}

async fn list(
    call: Call,
    Json(body): Json<ListPermissionsRequest>,
) -> Result<ForUser<Data<UserPermissions>>, Error> {
    let query = PermissionQuery {
        organization: named_organization(&call, body.organization_id)?,
        user: call.parameter("userId")?,
        resources: body.resource_ids.unwrap_or_default(),
    };
    let caller = call.session().ok();
    let user = caller.map_or(query.user, |caller| caller.user());
    let held = Roles::of(call.tenant()?).list_permissions(caller, call.client, query).await?;
    let listed = UserPermissions { permissions: held.in_organization, resources: held.by_resource };
    Ok(ForUser(Data(listed), user.to_string()))
}

/// Returns the organization of the body, or else that of the header.
fn named_organization(call: &Call, id: Option<String>) -> Result<Option<OrganizationId>, Error> {
    match id {
        Some(id) => id.parse().map(Some).map_err(|_| Code::OrganizationNotFound.into()),
        None => access::organization_header(&call.headers),
    }
}

/// Request to check permissions.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CheckPermissionsRequest {
    /// Permissions to check, such as `members:write`.
    #[garde(dive)]
    permissions: NonEmptyPermissions,
    /// Organization and resource for which the permissions are checked.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    context: Option<CheckContext>,
}

/// Context of a permission check.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct CheckContext {
    /// The organization. The default is `X-Organization-ID`, then the organization of the session.
    #[garde(length(chars, max = 100))]
    #[schema(max_length = 100, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// A resource of the application. The permissions that the user has for it count too.
    #[garde(length(chars, max = 256))]
    #[schema(max_length = 256, example = "project-42")]
    resource_id: Option<String>,
}

/// Request to list the permissions of a user.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "resourceIds": ["project-42"] })))]
pub struct ListPermissionsRequest {
    /// The organization. The default is `X-Organization-ID`, then the organization of the session.
    #[garde(length(chars, max = 100))]
    #[schema(max_length = 100, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// Resources of the application whose grants are listed too.
    #[garde(length(max = 200))]
    #[schema(max_items = 200, example = json!(["project-42"]))]
    resource_ids: Option<Vec<String>>,
}

/// The permissions of a user, without wildcards. A suspended user and a non-member have none.
#[derive(Serialize, ToSchema)]
pub struct UserPermissions {
    /// Permissions in the whole organization.
    #[schema(value_type = Vec<String>, example = json!(["content:read"]))]
    permissions: Vec<Permission>,
    /// Further permissions by the id of a resource. A resource without a grant is absent.
    #[schema(value_type = BTreeMap<String, Vec<String>>, example = json!({ "project-42": ["content:write"] }))]
    resources: BTreeMap<String, Vec<Permission>>,
}

/// Results of a permission check, in the order of the request.
#[derive(Serialize, ToSchema)]
pub struct CheckedPermissions {
    /// One result for each checked permission.
    results: Vec<CheckedPermission>,
}

/// Result for one permission.
#[derive(Serialize, ToSchema)]
pub struct CheckedPermission {
    /// The permission that was checked.
    #[schema(value_type = String, example = "users:read")]
    permission: Permission,
    /// True if the user has the permission.
    granted: bool,
    /// The granting role, `direct` or `resource`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "role_admin")]
    source: Option<String>,
    /// `insufficient_privileges`, `not_a_member`, `unknown_permission` or `account_suspended`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "insufficient_privileges")]
    reason: Option<&'static str>,
}

impl From<PermissionResult> for CheckedPermission {
    fn from((permission, result): PermissionResult) -> Self {
        let source = result.ok().map(|source| match source {
            Source::Role(role) => role.to_string(),
            Source::Direct => "direct".into(),
            Source::Resource => "resource".into(),
        });
        let reason = result.err().map(|reason| reason.name());
        Self { permission, granted: result.is_ok(), source, reason }
    }
}
