//! Hosted page with the roles of an organization.

use askama::Template;
use http::StatusCode;
use janua_http::error::Error;
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{self, FieldValue, RequiredName};
use janua_identity::roles::{NewRole, RoleChanges, RoleInfo, Roles};
use janua_state::frame::permission::Permission;
use janua_state::identity::roles::{DeleteRole, RoleId, UpdateRole};
use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::members::description;
use super::permissions::{self, RelevantPermissions, Resource};
use super::{OrganizationForm, Selected, Tab};
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::invitation::role_title;
use crate::texts::{count, fill};

/// Path of the page.
pub(super) const PATH: &str = "/ui/organization/roles";

const MAX_DESCRIPTION_LENGTH: usize = 500;

pub(super) const READ: &Permission = &Permission::new("roles:read");
pub(super) const WRITE: &Permission = &Permission::new("roles:write");

#[derive(Template)]
#[template(path = "roles.html")]
struct RolesPage<'a> {
    page: &'a Frame,
    tabs: Vec<Tab>,
    name: &'a str,
    organization: String,
    done: Option<String>,
    roles: Vec<RoleRow>,
    changes_roles: bool,
    /// Permissions in the form.
    permissions: Vec<Resource>,
    /// Permissions in its closed section.
    rare_permissions: Vec<Resource>,
    fields: &'a RoleForm,
}

/// A role in the list.
struct RoleRow {
    id: String,
    title: String,
    description: String,
    members: String,
    /// Number of permissions in words; `None` for a role that has all.
    permission_count: Option<String>,
    resources: Vec<Resource>,
    is_system: bool,
    /// Address of the page that changes the role; `None` unless it is a custom role.
    edit: Option<String>,
}

/// Fields of the form of a role.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct RoleForm {
    form_token: String,
    /// Id of the organization.
    organization: String,
    /// Action: `save` or `delete`.
    action: String,
    /// Id of the role; empty for a new one.
    role: String,
    name: String,
    description: String,
    /// Permissions, separated by spaces or commas.
    permissions: String,
}

impl OrganizationForm for RoleForm {
    const PATH: &'static str = PATH;

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(selected: &Selected) -> Result<Self, Error> {
        match parameter(&selected.call.query, "role") {
            Some(role) if selected.allows(READ) => {
                let id = RoleId::Custom(role.parse().map_err(|_| Error::not_found())?);
                Ok(Self::of(
                    Roles::of(&selected.page.owner).get(selected.organization.id, id).await?,
                ))
            }
            _ => Ok(Self::default()),
        }
    }

    async fn stored_values(&self, selected: &Selected) -> Result<Value, Error> {
        if self.role.is_empty() || !selected.allows(READ) {
            return Ok(Value::Null);
        }
        let id = fields::Role::new(&self.role).checked("role")?;
        let stored =
            Self::of(Roles::of(&selected.page.owner).get(selected.organization.id, id).await?);
        Ok(json!([stored.name, stored.description, stored.permissions]))
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        let tenant = &selected.page.owner;
        let context = selected.context(WRITE);
        if self.action == "delete" {
            let id = fields::Role::new(&self.role).checked("role")?;
            if let RoleId::Custom(id) = id {
                selected.require_accepted(WRITE, DeleteRole { id }, None).await?;
            }
            Roles::of(tenant).delete(&context, id).await?;
            return selected.go_to(PATH, "&done=deleted");
        }
        let name = RequiredName::new(self.name.trim()).checked("name")?;
        let description: String =
            self.description.trim().chars().take(MAX_DESCRIPTION_LENGTH).collect();
        let permissions = permissions::parse(&self.permissions)?;
        let (done, role) = if self.role.is_empty() {
            (
                "created",
                Roles::of(tenant)
                    .create(&context, NewRole { name, description, permissions })
                    .await?,
            )
        } else {
            let id = fields::Role::new(&self.role).checked("role")?;
            if let RoleId::Custom(id) = id {
                let permissions = Some(permissions.clone());
                let change = UpdateRole { id, name: None, description: None, permissions };
                selected.require_accepted(WRITE, change, None).await?;
            }
            let changes = RoleChanges {
                name: Some(name),
                description: Some(description),
                permissions: Some(permissions),
            };
            (
                "saved",
                Roles::of(tenant).update(&context, selected.organization.id, id, changes).await?,
            )
        };
        selected.go_to(PATH, &format!("&done={done}&changed={}", role.id))
    }

    async fn render(&self, selected: &Selected) -> Result<Raw, Error> {
        // The form that deletes the role has none of its values.
        let stored =
            if self.action == "delete" { Some(Self::initial(selected).await?) } else { None };
        let fields = stored.as_ref().unwrap_or(self);
        let page = &selected.page;
        let t = &selected.page.frame.t;
        let id = selected.organization.id;
        let changes_roles = selected.allows(WRITE);
        let roles =
            if selected.allows(READ) { Roles::of(&page.owner).list(id).await? } else { Vec::new() };
        let changed = parameter(&selected.call.query, "changed").and_then(|id| id.parse().ok());
        let changed = roles.iter().find(|role| Some(role.id) == changed);
        let done = match (selected.done().as_deref(), changed) {
            (Some("created"), Some(role)) => Some(fill(&t.role_created, "name", &role.name)),
            (Some("saved"), Some(role)) => Some(fill(&t.role_saved, "name", &role.name)),
            (Some("deleted"), _) => Some(t.role_deleted.clone()),
            _ => None,
        };
        let relevant = RelevantPermissions::of(&selected.call, page, id).await?;
        let mut permissions = relevant.checkboxes(&selected.permissions, &fields.permissions);
        let rare_permissions = permissions::take_rare(&mut permissions, page);
        let row = |mut role: RoleInfo| {
            let is_custom = matches!(role.id, RoleId::Custom(_));
            let edit = || selected.address(PATH, &format!("&role={}", role.id));
            let is_limited = !role.permissions.contains(&Permission::ALL);
            if role.id.is_system() {
                role.permissions.retain(|one| relevant.contains(one));
            }
            let permission_count = count(&t.role_permission_count, role.permissions.len());
            RoleRow {
                id: role.id.to_string(),
                title: role_title(t, role.id, &role.name).to_owned(),
                description: description(&role, t),
                members: count(&t.organization_members, role.member_count as usize),
                permission_count: is_limited.then_some(permission_count),
                resources: relevant.listed(role.permissions),
                is_system: !is_custom,
                edit: (is_custom && changes_roles).then(edit),
            }
        };
        let template = RolesPage {
            page: &page.frame,
            tabs: selected.tabs(PATH),
            name: &selected.organization.name,
            organization: id.to_string(),
            done,
            roles: roles.into_iter().map(row).collect(),
            changes_roles,
            permissions,
            rare_permissions,
            fields,
        };
        page.show(StatusCode::OK, &template)
    }
}

impl RoleForm {
    fn of(role: RoleInfo) -> Self {
        Self {
            role: role.id.to_string(),
            name: role.name,
            description: role.description,
            permissions: permissions::text(role.permissions.iter()),
            ..Self::default()
        }
    }
}
