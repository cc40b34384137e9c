//! Hosted page with the members of an organization and its invitations.

use askama::Template;
use http::StatusCode;
use janua_http::error::{Detail, Error};
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{Email, FieldValue, Role};
use janua_identity::organizations::{Invitations, MailState, MemberInfo, Members, NewInvitation};
use janua_identity::roles::{RoleInfo, Roles};
use janua_state::frame::pagination::PageRequest;
use janua_state::frame::permission::{Permission, Permissions};
use janua_state::identity::organizations::{Invitation, InvitationId, ListFilter, Member};
use janua_state::identity::roles::{RoleId, SystemRole};
use serde::Deserialize;
use url::form_urlencoded;
use utoipa::ToSchema;

use super::{OrganizationForm, Selected, Tab, member};
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::invitation::role_title;
use crate::person::Person;
use crate::texts::{Texts, fill};

/// Path of the page.
pub(crate) const PATH: &str = "/ui/organization/members";

/// Maximum number of members or invitations on a page.
const LIMIT: usize = 50;

const MAX_SEARCH_LENGTH: usize = 200;

const READ: &Permission = &Permission::new("members:read");
pub(super) const WRITE: &Permission = &Permission::new("members:write");
const READ_INVITATIONS: &Permission = &Permission::new("invites:read");
const WRITE_INVITATIONS: &Permission = &Permission::new("invites:write");

#[derive(Template)]
#[template(path = "members.html")]
struct MembersPage<'a> {
    page: &'a Frame,
    tabs: Vec<Tab>,
    name: &'a str,
    organization: String,
    done: Option<String>,
    /// The message about a new invitation whose mail was not sent.
    unsent: Option<String>,
    /// The used and the available seats, if the organization has a limit.
    seats: Option<String>,
    is_full: bool,
    roles: Vec<Choice>,
    /// Parameters of the flow, for the form of the search.
    flow: Vec<(String, String)>,
    search: String,
    members: Vec<MemberRow>,
    next: Option<String>,
    invitations: Vec<Invitation>,
    /// Address of the next page of invitations.
    next_invitations: Option<String>,
    invites: bool,
    /// Role in the form of an invitation.
    invited_role: &'a str,
    fields: &'a MembersForm,
}

impl MembersPage<'_> {
    /// Returns the display name of a role.
    fn role_title(&self, id: &RoleId) -> &str {
        let role = self.roles.iter().find(|role| role.id == *id);
        role_title(&self.page.t, *id, role.map_or("", |role| role.title.as_str()))
    }

    /// Returns the display names of all roles of a member.
    fn role_titles(&self, member: &Member) -> String {
        member.roles().map(|id| self.role_title(&id)).collect::<Vec<_>>().join(", ")
    }
}

/// A role that a member can have.
pub struct Choice {
    pub id: RoleId,
    pub value: String,
    pub title: String,
    pub description: String,
}

/// A member in the list.
struct MemberRow {
    member: Member,
    person: Person,
    /// Address of the page that changes the member; `None` without the permission.
    edit: Option<String>,
    is_self: bool,
    /// True if the member has no seat.
    is_deactivated: bool,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct MembersForm {
    form_token: String,
    /// Id of the organization.
    organization: String,
    /// Action: `invite`, `resend` or `revoke`.
    action: String,
    /// Id of the invitation.
    invitation: String,
    /// Address to invite.
    email: Email,
    role: Role,
    message: String,
}

impl MembersForm {
    fn invitation(&self) -> Result<InvitationId, Error> {
        let invalid = |_| Error::invalid(vec![Detail::new("invitation", "is not a valid id")]);
        self.invitation.parse().map_err(invalid)
    }
}

impl OrganizationForm for MembersForm {
    const PATH: &'static str = PATH;

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(_: &Selected) -> Result<Self, Error> {
        Ok(Self::default())
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        let (tenant, id) = (&selected.page.owner, selected.organization.id);
        let invitations = selected.context(WRITE_INVITATIONS);
        let sent = match self.action.as_str() {
            "invite" => {
                let message: String = self.message.trim().chars().take(1000).collect();
                let callback = selected.page.frame.flow.application.as_ref();
                let application =
                    callback.and_then(|url| url.application()).filter(|it| it.is_enabled);
                let new = NewInvitation {
                    email: self.email.checked("email")?,
                    role: self.role.checked("role")?,
                    permissions: Permissions::default(),
                    message: Some(message).filter(|message| !message.is_empty()),
                    redirect_url: application.map(|application| application.home_url.clone()),
                };
                Invitations::of(tenant).create(&invitations, id, new).await?
            }
            "resend" => {
                Invitations::of(tenant).resend(&invitations, id, self.invitation()?).await?
            }
            "revoke" => {
                Invitations::of(tenant).revoke(&invitations, self.invitation()?).await?;
                return selected.go_to(PATH, "&done=revoked");
            }
            _ => return Err(Error::not_found()),
        };
        selected.go_to(PATH, &format!("&done=sent&sent={}", sent.id))
    }

    async fn render(&self, selected: &Selected, status: StatusCode) -> Result<Raw, Error> {
        let (page, id) = (&selected.page, selected.organization.id);
        let (frame, t, query) = (&page.frame, &page.frame.t, &selected.call.query);
        let (done, unsent) = match invitation_result(selected).await? {
            Some((text, MailState::Sent)) => (Some(text), None),
            Some((text, _)) => (None, Some(text)),
            None => (confirmation(selected).await?, None),
        };
        let roles = Roles::of(&page.owner).list(id).await?;
        let search = parameter(query, "search").unwrap_or_default();
        let search: String = search.chars().take(MAX_SEARCH_LENGTH).collect();
        let (members, next) = if selected.allows(READ) {
            let cursor = parameter(query, "cursor").and_then(|cursor| cursor.parse().ok());
            let request = PageRequest { cursor, offset: 0, limit: LIMIT };
            let text = Some(search.clone()).filter(|text| !text.is_empty());
            let filter = ListFilter { role: None, search: text };
            let found = Members::of(&page.owner).list(id, &filter, &request).await?;
            let user = selected.call.session()?.user();
            let row = |info: MemberInfo| {
                let edit = selected.address(member::PATH, &format!("&user={}", info.member.user));
                let edit = selected.allows(WRITE).then_some(edit);
                let person = Person::of(&info.user.profile);
                let is_deactivated = info.member.is_suspended || info.user.is_deactivated_by(id);
                MemberRow {
                    is_self: info.member.user == user,
                    is_deactivated,
                    member: info.member,
                    person,
                    edit,
                }
            };
            (found.items.into_iter().map(row).collect(), found.next)
        } else {
            (Vec::new(), None)
        };
        let next = next.map(|cursor| {
            let parameters = form_urlencoded::Serializer::new(String::new())
                .append_pair("search", &search)
                .append_pair("cursor", &cursor.to_string())
                .finish();
            selected.address(PATH, &format!("&{parameters}"))
        });
        let (invitations, next_invitations) = if selected.allows(READ_INVITATIONS) {
            let cursor = parameter(query, "invitations").and_then(|cursor| cursor.parse().ok());
            let request = PageRequest { cursor, offset: 0, limit: LIMIT };
            let found =
                Invitations::of(&page.owner).list(id, ListFilter::default(), request).await?;
            (found.items, found.next)
        } else {
            (Vec::new(), None)
        };
        let next_invitations = next_invitations
            .map(|cursor| selected.address(PATH, &format!("&invitations={cursor}")));
        let (used, max) = (selected.seats_used, selected.organization.max_members);
        let seats = fill(&t.seats_used, "used", &used.to_string());
        let template = MembersPage {
            page: frame,
            tabs: selected.tabs(PATH),
            name: &selected.organization.name,
            organization: id.to_string(),
            done,
            unsent,
            seats: max.map(|max| fill(&seats, "number", &max.to_string())),
            is_full: max.is_some_and(|max| used >= max),
            roles: choices(&roles, t),
            invited_role: if self.action == "invite" { self.role.as_sent() } else { "member" },
            flow: form_urlencoded::parse(frame.flow.query().as_bytes()).into_owned().collect(),
            search,
            members,
            next,
            invitations,
            next_invitations,
            invites: selected.allows(WRITE_INVITATIONS),
            fields: self,
        };
        page.show(status, &template)
    }
}

/// Returns the message about the invitation that the page follows, and the state of its mail.
async fn invitation_result(selected: &Selected) -> Result<Option<(String, MailState)>, Error> {
    let id = parameter(&selected.call.query, "sent").and_then(|id| id.parse::<InvitationId>().ok());
    let is_shown = selected.done().as_deref() == Some("sent") && selected.allows(WRITE_INVITATIONS);
    let Some(id) = id.filter(|_| is_shown) else { return Ok(None) };
    let (tenant, t) = (&selected.page.owner, &selected.page.frame.t);
    let mail = Invitations::of(tenant).await_mail(selected.organization.id, id).await?;
    Ok(mail.map(|(email, state)| {
        let text = match state {
            MailState::Sent => &t.invitation_sent,
            MailState::Pending => &t.invitation_waiting,
            MailState::Failed => &t.invitation_undelivered_lead,
        };
        (fill(text, "email", &email), state)
    }))
}

/// Returns the message about the change that the page follows. The query has only ids, so a link cannot choose the text.
async fn confirmation(selected: &Selected) -> Result<Option<String>, Error> {
    let (tenant, t) = (&selected.page.owner, &selected.page.frame.t);
    let (organization, query) = (&selected.organization, &selected.call.query);
    Ok(match selected.done().as_deref() {
        Some("created") => Some(fill(&t.organization_created, "name", &organization.name)),
        Some("mailed") => Some(t.openid.verify_sent.clone()),
        Some("revoked") => Some(t.invitation_revoked.clone()),
        Some("removed") => Some(t.member_removed.clone()),
        Some("transferred") if selected.allows(READ) => {
            let Some(Ok(id)) = parameter(query, "user").map(|id| id.parse()) else {
                return Ok(None);
            };
            let owner =
                Person::of(&Members::of(tenant).get(organization.id, id).await?.user.profile);
            Some(fill(&t.member_transferred, "name", owner.title()))
        }
        _ => None,
    })
}

/// Returns the entries of a menu with roles.
pub fn choices(roles: &[RoleInfo], t: &Texts) -> Vec<Choice> {
    let choice = |role: &RoleInfo| Choice {
        id: role.id,
        value: role.id.name(),
        title: role_title(t, role.id, &role.name).into(),
        description: description(role, t),
    };
    roles.iter().map(choice).collect()
}

/// Returns the description of a role; that of a system role in the visitor's language.
pub(super) fn description(role: &RoleInfo, t: &Texts) -> String {
    let RoleId::System(system) = role.id else { return role.description.clone() };
    match system {
        SystemRole::Owner => t.role_owner_description.clone(),
        SystemRole::Admin => t.role_admin_description.clone(),
        SystemRole::Member => t.role_member_description.clone(),
        SystemRole::Viewer => t.role_viewer_description.clone(),
    }
}
