//! Hosted page of one member: roles, direct permissions, removal, and the transfer of the organization.

use askama::Template;
use http::StatusCode;
use janua_base::ids::UserId;
use janua_http::error::Error;
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{FieldValue, Role};
use janua_identity::organizations::{MemberInfo, Members, Organizations};
use janua_identity::role_mapping::RoleMappings;
use janua_identity::roles::Roles;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::{Member, RoleSource};
use janua_state::identity::roles::RoleId;
use serde::Deserialize;
use utoipa::ToSchema;

use super::members::{self, Choice, WRITE, choices};
use super::permissions::{self, RelevantPermissions, Resource};
use super::{DELETE, OrganizationForm, Selected, Tab};
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::person::Person;
use crate::texts::fill;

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
    can_transfer: bool,
    /// Names of the credentials that end with the member.
    credentials: Vec<String>,
    /// True if the directory can add the member again.
    is_provisioned: bool,
    /// True if the role mapping has an entry, so that groups may decide for a former owner.
    maps_groups: bool,
    requires_sso: bool,
    /// True if the SCIM token ends with the visitor's role of an owner.
    transfer_ends_token: bool,
    /// True if it ends with that of the member.
    is_token_author: bool,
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
                Members::of(tenant).set_role(&members, user, role, Some(permissions)).await?;
            }
            "assign" => {
                Roles::of(tenant).assign(&roles, role()?, user).await?;
            }
            "unassign" => {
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

    async fn render(&self, selected: &Selected, status: StatusCode) -> Result<Raw, Error> {
        let page = &selected.page;
        let id = selected.organization.id;
        let frame = &page.frame;
        let MemberInfo { member, user, .. } =
            Members::of(&page.owner).get(id, user_id(self)?).await?;
        let roles = Roles::of(&page.owner).list(id).await?;
        let credentials = Members::of(&page.owner).credentials(&member).await?;
        let is_provisioned = Members::of(&page.owner).is_provisioned(&member).await?;
        let mapping = RoleMappings::of(&page.owner).get(id).await?;
        let token_author = Members::of(&page.owner).directory_status(id).await?.token_author;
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
            transfer_ends_token: token_author == Some(selected.call.session()?.user()),
            is_token_author: token_author == Some(member.user),
            person,
            role: if is_rejected && self.has_role() {
                self.role.as_sent().to_owned()
            } else {
                member.role.name()
            },
            permissions,
            member,
            further_roles,
            credentials,
            is_provisioned,
            maps_groups: !mapping.groups.is_empty(),
            requires_sso: selected.organization.settings.sso_required,
            can_transfer: selected.is_owner,
            roles_from_groups: (!is_manual).then_some(titles),
            roles,
        };
        page.show(status, &template)
    }
}

fn user_id(form: &MemberForm) -> Result<UserId, Error> {
    form.user.parse().map_err(|_| Error::not_found())
}
