//! Hosted page with the members of an organization and its invitations.

use askama::Template;
use http::StatusCode;
use janua_http::error::{Detail, Error};
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{FieldValue, Role};
use janua_identity::organizations::{Invitations, MailState, MemberInfo, Members};
use janua_identity::roles::{RoleInfo, Roles};
use janua_services::outbound::is_loopback;
use janua_state::frame::pagination::PageRequest;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::{
    Invitation, InvitationId, ListFilter, Member, RoleSource,
};
use janua_state::identity::roles::{RoleId, SystemRole};
use serde::Deserialize;
use serde_json::Value;
use url::{Url, form_urlencoded};
use utoipa::ToSchema;

use super::invitees::{self, Batch, MAX_ADDRESSES, Report};
use super::{OrganizationForm, Selected, Tab, member};
use crate::arrival::with_organization;
use crate::form::refusal::Refusal;
use crate::form_errors::FormErrors;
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
    /// The warnings about texts that the mails omit.
    omissions: Vec<&'a str>,
    /// The results of a form with several addresses.
    report: Option<Report>,
    /// The warning that its invitations exceed the free seats.
    few_seats: Option<String>,
    /// The used and the available seats, if the organization has a limit.
    seats: Option<String>,
    is_full: bool,
    /// Address at which the organization buys more seats.
    upgrade: Option<String>,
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
    /// Addresses in the form of an invitation.
    addresses: String,
    addresses_hint: String,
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

impl MemberRow {
    fn has_roles_from_groups(&self) -> bool {
        self.member.role_source == RoleSource::Groups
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
    /// Addresses to invite.
    email: String,
    role: Role,
    message: String,
}

impl OrganizationForm for MembersForm {
    const PATH: &'static str = PATH;

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(_: &Selected) -> Result<Self, Error> {
        Ok(Self::default())
    }

    async fn stored_values(&self, _: &Selected) -> Result<Value, Error> {
        Ok(Value::Null)
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        let tenant = &selected.page.owner;
        let id = selected.organization.id;
        let invitations = selected.context(WRITE_INVITATIONS);
        let sent = match self.action.as_str() {
            "invite" => return self.invite(selected).await,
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

    async fn render(&self, selected: &Selected) -> Result<Raw, Error> {
        let invited = sent_invitations(selected).await?;
        // The refusal of several addresses has no summary, and names the addresses in place of fields.
        let errors = &selected.page.frame.form_errors;
        let failed = if errors.summary.is_none() { errors.fields.clone() } else { Vec::new() };
        self.show(selected, Report { invited, failed }).await
    }
}

impl MembersForm {
    fn invitation(&self) -> Result<InvitationId, Error> {
        let invalid = |_| Error::invalid(vec![Detail::new("invitation", "is not a valid id")]);
        self.invitation.parse().map_err(invalid)
    }

    /// Invites the addresses of the form. The page then shows the result for each.
    async fn invite(&self, selected: &Selected) -> Result<Response, Error> {
        let addresses = invitees::parse(&self.email, &selected.page.frame.t)?;
        let message: String = self.message.trim().chars().take(1000).collect();
        let callback = selected.page.frame.flow.application.as_ref();
        let application = callback.and_then(|url| url.application()).filter(|it| it.is_enabled);
        let batch = Batch {
            context: selected.context(WRITE_INVITATIONS),
            role: self.role.checked("role")?,
            message: Some(message).filter(|message| !message.is_empty()),
            redirect_url: application.map(|application| application.home_url.clone()),
        };
        if let [address] = addresses.as_slice() {
            let id = batch.invite(selected, &batch.context, address).await?;
            return selected.go_to(PATH, &format!("&done=sent&sent={id}"));
        }
        let outcome = batch.invite_all(selected, addresses).await;
        let ids = Vec::from_iter(outcome.invited.iter().map(ToString::to_string));
        let results = format!("&done=sent&sent={}", ids.join(","));
        if outcome.failed.is_empty() {
            return selected.go_to(PATH, &results);
        }
        let input = form_urlencoded::Serializer::new(String::new())
            .append_pair("formToken", &self.form_token)
            .append_pair("action", &self.action)
            .append_pair("role", self.role.as_sent())
            .append_pair("message", &self.message)
            .finish();
        let errors = FormErrors { fields: outcome.failed, ..FormErrors::default() };
        let refusal = Refusal::new(outcome.status, errors).with_form(PATH, input.as_bytes());
        refusal.redirect(
            &selected.call.app,
            &selected.call.headers,
            &selected.address(PATH, &results),
        )
    }

    async fn show(&self, selected: &Selected, report: Report) -> Result<Raw, Error> {
        let page = &selected.page;
        let id = selected.organization.id;
        let frame = &page.frame;
        let t = &page.frame.t;
        let query = &selected.call.query;
        let (done, unsent) = match invitation_result(&report, t) {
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
        let used = selected.seats_used;
        let max = selected.organization.max_members;
        let seats = fill(&t.seats_used, "used", &used.to_string());
        let free = max.map(|max| max.saturating_sub(used) as usize);
        let few_seats = free.filter(|free| *free < report.invited.len());
        let failed: Vec<_> = report.failed.iter().map(|(address, _)| address.as_str()).collect();
        let template = MembersPage {
            page: frame,
            tabs: selected.tabs(PATH),
            name: &selected.organization.name,
            organization: id.to_string(),
            done,
            unsent,
            omissions: report.omissions(selected),
            addresses: if failed.is_empty() { self.email.clone() } else { failed.join("\n") },
            addresses_hint: fill(&t.invite_addresses_hint, "number", &MAX_ADDRESSES.to_string()),
            few_seats: few_seats.map(|free| fill(&t.invite_few_seats, "number", &free.to_string())),
            report: Some(report).filter(|all| all.invited.len() > 1 || !all.failed.is_empty()),
            seats: max.map(|max| fill(&seats, "number", &max.to_string())),
            is_full: max.is_some_and(|max| used >= max),
            upgrade: upgrade_address(selected).await?,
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
        page.show(StatusCode::OK, &template)
    }
}

/// Returns `branding.upgradeUrl`. For a user with several organizations, it selects this one in the application.
/// Otherwise they could pay for the organization in which they have last worked there.
async fn upgrade_address(selected: &Selected) -> Result<Option<String>, Error> {
    let Some(address) = &selected.page.frame.branding.upgrade else { return Ok(None) };
    let has_several = super::memberships(&selected.call).await?.len() > 1;
    Ok(Some(match Url::parse(address) {
        Ok(url) if has_several => with_organization(url, selected.organization.id).into(),
        _ => address.clone(),
    }))
}

/// Returns the invitations that the page follows, and the states of their mails.
async fn sent_invitations(selected: &Selected) -> Result<Vec<(Invitation, MailState)>, Error> {
    let is_shown = selected.done().as_deref() == Some("sent") && selected.allows(WRITE_INVITATIONS);
    let Some(sent) = parameter(&selected.call.query, "sent").filter(|_| is_shown) else {
        return Ok(Vec::new());
    };
    let ids: Vec<_> =
        sent.split(',').take(MAX_ADDRESSES).filter_map(|id| id.parse().ok()).collect();
    await_mails(selected, &ids).await
}

/// Returns invitations with the state of their mails. On a developer's machine, the outbox counts as the mail server.
async fn await_mails(
    selected: &Selected,
    ids: &[InvitationId],
) -> Result<Vec<(Invitation, MailState)>, Error> {
    let invitations = Invitations::of(&selected.page.owner);
    let mut invited = invitations.await_mails(selected.organization.id, ids).await?;
    if selected.page.owner.urls().base.parse().is_ok_and(|url| is_loopback(&url)) {
        for (_, state) in invited.iter_mut().filter(|(_, state)| *state == MailState::Stored) {
            *state = MailState::Sent;
        }
    }
    Ok(invited)
}

/// Returns the message about a single invitation, and the state of its mail.
fn invitation_result(report: &Report, t: &Texts) -> Option<(String, MailState)> {
    let ([(Invitation { email, .. }, state)], []) =
        (report.invited.as_slice(), report.failed.as_slice())
    else {
        return None;
    };
    let text = match state {
        MailState::Sent => &t.invitation_sent,
        MailState::Stored => &t.invitation_unsent_lead,
        MailState::Pending => &t.invitation_waiting,
        MailState::Failed => &t.invitation_undelivered_lead,
    };
    Some((fill(text, "email", email), *state))
}

/// Returns the message about the change that the page follows. The query has only ids, so a link cannot choose the text.
async fn confirmation(selected: &Selected) -> Result<Option<String>, Error> {
    let tenant = &selected.page.owner;
    let t = &selected.page.frame.t;
    let organization = &selected.organization;
    let query = &selected.call.query;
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
