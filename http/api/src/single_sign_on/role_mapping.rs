//! The role mapping of an organization, for its directory and all its connections.

use std::collections::BTreeMap;

use garde::Validate;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, get, put};
use janua_http::error::{Code, Error};
use janua_http::preconditions::entity_tag;
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::Tagged;
use janua_http::types::fields::{FieldValue, Role};
use janua_identity::organizations::Organizations;
use janua_identity::role_mapping::RoleMappings;
use janua_state::frame::feature_set::Features;
use janua_state::identity::role_mapping::{self, SetRoleMapping};
use janua_state::identity::roles::RoleId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{READ, WRITE};

const PATH: &str = "/organizations/{orgId}/role-mapping";

/// The endpoints for the role mapping.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, READ, Limit::Api, show)
            .describes("Get the default role of an organization, and the roles of its groups")
            .errors(&[Code::FeatureNotEnabled]),
        put(PATH, WRITE, Limit::Api, set)
            .describes("Set the default role and the roles of groups; absent fields stay unchanged")
            .errors(&[Code::FeatureNotEnabled, Code::PreconditionFailed]),
    ]
}

/// Changes to a role mapping. Nothing in it can give the role `owner`.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({
    "defaultRole": "viewer", "groups": { "Engineering": "member", "IT admins": "admin" }
})))]
#[serde(rename_all = "camelCase", default)]
pub struct RoleMappingRequest {
    /// Role of members who join by single sign-on or SCIM. A member whose groups decide always has it.
    #[garde(dive)]
    default_role: Option<Role>,
    /// Role by the group that a login sends, or by the name or `externalId` of a SCIM group. The object replaces all
    /// entries, and has at most 200. A system role must not be below `defaultRole`.
    #[garde(skip)]
    #[schema(example = json!({ "Engineering": "member", "IT admins": "admin" }))]
    groups: Option<BTreeMap<String, String>>,
}

/// The roles that an organization gives through its directory and its connections.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RoleMapping {
    /// Role of members who join by single sign-on or SCIM. A member whose groups decide always has it.
    #[schema(example = "viewer")]
    default_role: String,
    /// Role by group. With an entry, groups decide the roles of provisioned and linked members, except owners.
    #[schema(example = json!({ "Engineering": "member", "IT admins": "admin" }))]
    groups: BTreeMap<String, String>,
}

impl From<role_mapping::RoleMapping> for RoleMapping {
    fn from(mapping: role_mapping::RoleMapping) -> Self {
        let groups = mapping.groups.into_iter().map(|(group, role)| (group, role.name()));
        Self { default_role: mapping.default_role.name(), groups: groups.collect() }
    }
}

async fn show(call: Call, _: Empty) -> Result<Tagged<RoleMapping>, Error> {
    let tenant = call.tenant()?;
    Organizations::of(tenant).features(&call.context()).await?.require(Features::WITH_DOMAINS)?;
    Ok(tagged(RoleMappings::of(tenant).get(call.organization()?).await?))
}

async fn set(
    call: Call,
    Json(body): Json<RoleMappingRequest>,
) -> Result<Tagged<RoleMapping>, Error> {
    let changes = SetRoleMapping {
        default_role: body.default_role.value()?,
        groups: body.groups.map(parse_roles).transpose()?,
    };
    let tenant = call.tenant()?;
    let organization = call.organization()?;
    let mappings = RoleMappings::of(tenant);
    let current = async { Ok(tagged(mappings.get(organization).await?).0) };
    let resource = format!("role mapping {organization}");
    let _permit = call.require_version(tenant, resource, current).await?;
    Ok(tagged(mappings.set(&call.context(), changes).await?))
}

fn tagged(mapping: role_mapping::RoleMapping) -> Tagged<RoleMapping> {
    let shown = RoleMapping::from(mapping);
    Tagged(entity_tag(&shown), shown)
}

pub(crate) fn parse_roles(
    groups: BTreeMap<String, String>,
) -> Result<BTreeMap<String, RoleId>, Error> {
    let mut parsed = BTreeMap::new();
    for (group, text) in groups {
        let role = Role::new(text).checked(&format!("groups.{group}"))?;
        parsed.insert(group, role);
    }
    Ok(parsed)
}
