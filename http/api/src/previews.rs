//! Previews of changes, for the confirmations of the console.

use std::collections::BTreeMap;

use garde::Validate;
use janua_actors::request::context::Context;
use janua_http::call::Call;
use janua_http::error::{Detail, Error};
use janua_http::request::input::Json;
use janua_http::request::query::Query;
use janua_http::response::output::Data;
use janua_http::types::fields::{self, FieldValue};
use janua_identity::previews::{Consequences, Previews, RoleChange};
use janua_identity::roles::custom_role_id;
use janua_state::features::accounts::{Action, Delete, Manage};
use janua_state::frame::authorization::Principal;
use janua_state::identity::organizations::{RemoveMember, SetRole};
use janua_state::identity::role_mapping::SetRoleMapping;
use janua_state::identity::roles::{
    DeleteRole, DeleteTenantRole, RoleId, UpdateRole, UpdateTenantRole,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::single_sign_on::parse_roles;

/// The change of an account that is previewed.
#[derive(Deserialize, Validate, ToSchema)]
pub struct AccountPreviewQuery {
    #[garde(skip)]
    #[schema(inline)]
    change: AccountChange,
}

/// The change, by the name of its endpoint.
#[derive(Clone, Copy, Deserialize, ToSchema)]
#[schema(example = "delete")]
#[serde(rename_all = "snake_case")]
pub enum AccountChange {
    Delete,
    Suspend,
    Reset,
    ResetMfa,
}

/// The change of a member or a role that is previewed, with the values of its request.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "change": "remove_member",
    "organizationId": "org_01jhmz5ajs9p9tbgc0n4d5x9xq",
    "userId": "usr_01jhmz5ajs9p9tbgc0n4d5x9xq",
})))]
pub struct PreviewRequest {
    /// The kind of change.
    #[garde(skip)]
    change: RightsChange,
    /// Id of the organization. Only the change of a tenant role has none.
    #[garde(length(max = 100))]
    #[schema(max_length = 100, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// The member, for `remove_member` and `set_member_role`.
    #[garde(dive)]
    user_id: Option<fields::UserId>,
    /// The member's new role, the role that is updated or deleted, or the default role of the mapping.
    #[garde(dive)]
    role: Option<fields::Role>,
    /// The new permissions, for `update_role`.
    #[garde(dive)]
    permissions: Option<fields::Permissions>,
    /// All entries of the mapping, for `set_role_mapping`.
    #[garde(skip)]
    #[schema(example = json!({ "IT admins": "admin" }))]
    groups: Option<BTreeMap<String, String>>,
}

/// A change of members or roles.
#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RightsChange {
    RemoveMember,
    SetMemberRole,
    UpdateRole,
    DeleteRole,
    SetRoleMapping,
}

pub(crate) async fn of_account(
    call: Call,
    Query(query): Query<AccountPreviewQuery>,
) -> Result<Data<Preview>, Error> {
    let user = call.parameter("userId")?;
    let previews = Previews::of(call.tenant()?);
    // The caller may lack the scope of the change itself.
    let context = Context { authorization: Principal::Operator.into(), ..call.context() };
    let manage = |action| previews.run(&context, Manage { user, action });
    let found = match query.change {
        AccountChange::Delete => previews.run(&context, Delete { user }).await,
        AccountChange::Suspend => manage(Action::Suspend).await,
        AccountChange::Reset => manage(Action::Reset).await,
        AccountChange::ResetMfa => manage(Action::ResetMfa).await,
    };
    Ok(Data(found?.into()))
}

pub(crate) async fn of_rights(
    call: Call,
    Json(body): Json<PreviewRequest>,
) -> Result<Data<Preview>, Error> {
    let tenant = call.tenant()?;
    let previews = Previews::of(tenant);
    let context = &match body.organization_id {
        Some(id) => call.context().in_organization(id.parse().map_err(|_| Error::not_found())?),
        None => call.context(),
    };
    let missing = |field: &str| Error::invalid(vec![Detail::missing(field)]);
    let user = body.user_id.value()?.ok_or_else(|| missing("userId"));
    let role = body.role.value()?;
    let permissions = body.permissions.value()?;
    let found = match (body.change, role) {
        (RightsChange::RemoveMember, _) => {
            previews.run(context, RemoveMember { user: user? }).await
        }
        (RightsChange::SetRoleMapping, default_role) => {
            let groups = body.groups.map(parse_roles).transpose()?;
            previews.run(context, SetRoleMapping { default_role, groups }).await
        }
        (_, None) => return Err(missing("role")),
        (RightsChange::SetMemberRole, role) => {
            previews.run(context, SetRole { user: user?, role, permissions }).await
        }
        (RightsChange::UpdateRole, Some(RoleId::Tenant(key, _))) => {
            let update = UpdateTenantRole { key, name: None, description: None, permissions };
            previews.run(context, update).await
        }
        (RightsChange::UpdateRole, Some(role)) => {
            let id = custom_role_id(tenant, role).await?;
            let update = UpdateRole { id, name: None, description: None, permissions };
            previews.run(context, update).await
        }
        (RightsChange::DeleteRole, Some(RoleId::Tenant(key, _))) => {
            previews.run(context, DeleteTenantRole { key }).await
        }
        (RightsChange::DeleteRole, Some(role)) => {
            let id = custom_role_id(tenant, role).await?;
            previews.run(context, DeleteRole { id }).await
        }
    };
    Ok(Data(found?.into()))
}

/// The things that would end with a change. Nothing has changed.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = ChangePreview)]
pub struct Preview {
    /// Names of the organizations that would be deleted.
    #[schema(example = json!(["Acme"]))]
    organizations: Vec<String>,
    /// Names of the access keys that would be revoked.
    #[schema(example = json!(["Deployment"]))]
    access_keys: Vec<String>,
    /// Number of SCIM tokens that would be revoked.
    #[schema(example = 0)]
    scim_tokens: u32,
    /// Number of setup links that would be revoked.
    #[schema(example = 0)]
    setup_links: u32,
    /// Email addresses of the invitations that would be revoked.
    #[schema(example = json!(["carol@example.com"]))]
    invitations: Vec<String>,
    /// The members who would lose a permission at once.
    demotions: Vec<Demotion>,
    /// Login names of the members who would lose rights at their next single sign-on, unless their groups give them.
    #[schema(example = json!(["bob@example.com"]))]
    at_next_login: Vec<String>,
    /// True if the user's pending change of the email address would end.
    ends_email_change: bool,
    /// True if the change may affect more than these lists show.
    has_more: bool,
}

/// A member who would lose rights.
#[derive(Serialize, ToSchema)]
pub struct Demotion {
    /// Email address or username of the member.
    #[schema(example = "bob@example.com")]
    name: String,
    /// Display names of the present roles.
    #[schema(example = json!(["Administrator"]))]
    before: Vec<String>,
    /// Display names of the roles after the change.
    #[schema(example = json!(["Viewer"]))]
    after: Vec<String>,
}

impl From<Consequences> for Preview {
    fn from(found: Consequences) -> Self {
        let losses = found.role_changes.into_iter().filter(|change| change.loses_rights);
        Self {
            organizations: found.organizations,
            access_keys: found.access_keys,
            scim_tokens: found.scim_tokens,
            setup_links: found.setup_links,
            invitations: found.invitations,
            demotions: losses.map(Demotion::from).collect(),
            at_next_login: found.at_next_login.iter().map(|one| one.login_name().into()).collect(),
            ends_email_change: found.ends_email_change,
            has_more: found.has_more,
        }
    }
}

impl From<RoleChange> for Demotion {
    fn from(change: RoleChange) -> Self {
        let names = |roles: Vec<(RoleId, String)>| roles.into_iter().map(|it| it.1).collect();
        Self {
            name: change.profile.login_name().into(),
            before: names(change.before),
            after: names(change.after),
        }
    }
}
