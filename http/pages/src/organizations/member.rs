//! Hosted page of one member: roles, direct permissions, removal, and the transfer of the organization.

use askama::Template;
use http::StatusCode;
use janua_base::ids::UserId;
use janua_http::error::Error;
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{FieldValue, Role};
use janua_identity::organizations::{MemberInfo, Members, Organizations};
use janua_identity::previews::Consequences;
use janua_identity::role_mapping::RoleMappings;
use janua_identity::roles::Roles;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::{Member, RemoveMember, RoleSource, SetRole, Transfer};
use janua_state::identity::roles::{RoleId, UnassignRole};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::members::{self, Choice, WRITE, choices};
use super::permissions::{self, RelevantPermissions, Resource};
use super::{DELETE, OrganizationForm, Selected, Tab};
use crate::consequences::sentences;
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::person::Person;
use crate::texts::{Texts, fill};

/// Path of the page.
pub(super) const PATH: &str = "/ui/organization/member";

const WRITE_ROLES: &Permission = &Permission::new("roles:write");

#[derive(Template)]
#[template(path = "member.html")]
struct MemberPage<'a> {
    page: &'a Frame,
    tabs: Vec<Tab>,
    name: &'a str,
    organization: String,
    done: Option<String>,
    user: String,
    person: Person,
    member: Member,
    /// Display names of all roles of the member, if groups decide them. The page then has no form for roles.
    roles_from_groups: Option<String>,
    roles: Vec<Choice>,
    /// Main role in the form.
    role: String,
    /// Direct permissions in the form.
    permissions: Vec<Resource>,
    /// The roles that the member can have beside the main role.
    further_roles: Vec<Choice>,
    /// The things that end with a transfer; `None` if the visitor cannot transfer the organization to this member.
    transfer_ends: Option<Vec<String>>,
    /// The things that end with the member's removal.
    removal_ends: Vec<String>,
    /// True if the directory can add the member again.
    is_provisioned: bool,
    /// True if the role mapping has an entry, so that groups may decide for a former owner.
    maps_groups: bool,
    requires_sso: bool,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct MemberForm {
    form_token: String,
    /// Id of the organization.
    organization: String,
    /// Id of the member.
    user: String,
    /// Action: `save`, `assign`, `unassign`, `transfer` or `remove`.
    action: String,
    /// A role. `save` without one changes only the permissions.
    role: Role,
    /// Permissions, separated by spaces or commas.
    permissions: String,
}

impl MemberForm {
    fn has_role(&self) -> bool {
        !self.role.as_sent().is_empty()
    }
}

impl OrganizationForm for MemberForm {
    const PATH: &'static str = PATH;
    const PERMISSION: Option<&'static Permission> = Some(WRITE);

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(selected: &Selected) -> Result<Self, Error> {
        let user = parameter(&selected.call.query, "user").unwrap_or_default();
        Ok(Self { user, ..Self::default() })
    }

    async fn stored_values(&self, selected: &Selected) -> Result<Value, Error> {
        let user = user_id(self)?;
        let MemberInfo { member, .. } =
            Members::of(&selected.page.owner).get(selected.organization.id, user).await?;
        let roles = Vec::from_iter(member.roles().map(|role| role.name()));
        let permissions = permissions::text(member.permissions.iter());
        Ok(json!([
            roles,
            permissions,
            Ends::of(selected, user, selected.page.frame.neutral_texts()).await?
        ]))
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        let tenant = &selected.page.owner;
        let user = user_id(self)?;
        let role = || self.role.checked("role");
        let members = selected.context(WRITE);
        let roles = selected.context(WRITE_ROLES);
        match self.action.as_str() {
            "save" => {
                let permissions = permissions::parse(&self.permissions)?;
                // Role and permissions have separate forms. One form would send the present permissions with a lower
                // role, and the member would keep them.
                let role = self.has_role().then(role).transpose()?;
                let change = SetRole { user, role, permissions: Some(permissions.clone()) };
                selected.require_accepted(WRITE, change, Some(user)).await?;
                Members::of(tenant).set_role(&members, user, role, Some(permissions)).await?;
            }
            "assign" => {
                Roles::of(tenant).assign(&roles, role()?, user).await?;
            }
            "unassign" => {
                let change = UnassignRole { role: role()?, user };
                selected.require_accepted(WRITE_ROLES, change, Some(user)).await?;
                Roles::of(tenant).unassign(&roles, role()?, user).await?;
            }
            "transfer" => {
                Organizations::of(tenant).transfer(&selected.context(DELETE), user).await?;
                return selected.go_to(members::PATH, &format!("&user={user}&done=transferred"));
            }
            "remove" => {
                Members::of(tenant).remove(&members, user).await?;
                return selected.go_to(members::PATH, "&done=removed");
            }
            _ => return Err(Error::not_found()),
        }
        selected.go_to(PATH, &format!("&user={user}&done={}", self.action))
    }

    async fn render(&self, selected: &Selected) -> Result<Raw, Error> {
        let page = &selected.page;
        let id = selected.organization.id;
        let frame = &page.frame;
        let MemberInfo { member, user, .. } =
            Members::of(&page.owner).get(id, user_id(self)?).await?;
        let roles = Roles::of(&page.owner).list(id).await?;
        let ends = Ends::of(selected, member.user, &selected.page.frame.t).await?;
        let is_provisioned = Members::of(&page.owner).is_provisioned(&member).await?;
        let mapping = RoleMappings::of(&page.owner).get(id).await?;
        let is_manual = member.role_source == RoleSource::Manual;
        let is_further = |role: &Choice| role.id != member.role && !role.id.is_system();
        let further = choices(&roles, &frame.t).into_iter().filter(is_further);
        let further_roles = further.filter(|_| is_manual && selected.allows(WRITE_ROLES)).collect();
        let roles = choices(&roles, &frame.t);
        let title =
            |id: RoleId| roles.iter().find(|role| role.id == id).map(|role| role.title.as_str());
        let titles = Vec::from_iter(member.roles().filter_map(title)).join(", ");
        let is_rejected = self.action == "save";
        let held = permissions::text(member.permissions.iter());
        let chosen =
            if is_rejected && !self.permissions.is_empty() { &self.permissions } else { &held };
        let relevant = RelevantPermissions::of(&selected.call, page, id).await?;
        let permissions = relevant.checkboxes(&selected.permissions, chosen);
        let person = Person::of(&user.profile);
        let done = selected.done().and_then(|done| match done.as_str() {
            "save" => Some(frame.t.member_saved.as_str()),
            "assign" => Some(frame.t.member_role_assigned.as_str()),
            "unassign" => Some(frame.t.member_role_unassigned.as_str()),
            _ => None,
        });
        let template = MemberPage {
            page: frame,
            tabs: selected.tabs(members::PATH),
            name: &selected.organization.name,
            organization: id.to_string(),
            done: done.map(|text| fill(text, "name", person.title())),
            user: member.user.to_string(),
            person,
            role: if is_rejected && self.has_role() {
                self.role.as_sent().to_owned()
            } else {
                member.role.name()
            },
            permissions,
            member,
            further_roles,
            removal_ends: ends.removal,
            is_provisioned,
            maps_groups: !mapping.groups.is_empty(),
            requires_sso: selected.organization.settings.sso_required,
            transfer_ends: ends.transfer,
            roles_from_groups: (!is_manual).then_some(titles),
            roles,
        };
        page.show(StatusCode::OK, &template)
    }
}

/// The sentences about the things that end with the two actions which the page confirms.
#[derive(Serialize)]
struct Ends {
    transfer: Option<Vec<String>>,
    removal: Vec<String>,
}

impl Ends {
    /// Runs both previews. The form itself reports why an action is refused.
    async fn of(selected: &Selected, user: UserId, t: &Texts) -> Result<Self, Error> {
        let visitor = selected.call.session()?.user();
        let describe = |preview: Result<Consequences, Error>| match preview {
            Ok(found) => Ok(sentences(t, &found, Some(visitor))),
            Err(error) if error.code().status().is_server_error() => Err(error),
            Err(_) => Ok(Vec::new()),
        };
        let transfer = if selected.is_owner && user != visitor {
            Some(describe(selected.preview(DELETE, Transfer { user }).await)?)
        } else {
            None
        };
        Ok(Self {
            transfer,
            removal: describe(selected.preview(WRITE, RemoveMember { user }).await)?,
        })
    }
}

fn user_id(form: &MemberForm) -> Result<UserId, Error> {
    form.user.parse().map_err(|_| Error::not_found())
}
