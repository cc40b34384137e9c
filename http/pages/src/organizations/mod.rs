//! Hosted pages of organizations: the list of the user's organizations, and the pages of one organization.
//!
//! Every form contains the id of its organization, so that it cannot change another one that the user has selected in the
//! meantime.

mod audit;
mod domains;
mod invitees;
pub(crate) mod joining;
mod member;
pub mod members;
pub mod permissions;
mod roles;
pub mod settings;

use askama::Template;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_base::ids::{OrganizationId, UserId};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{FieldValue, RequiredName};
use janua_identity::email_verification::EmailVerification;
use janua_identity::organizations::{OrganizationFilter, OrganizationInfo, Organizations};
use janua_identity::previews::{Consequences, Previews};
use janua_identity::roles::Roles;
use janua_state::frame::command::{Command, Rejection};
use janua_state::frame::pagination::PageRequest;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::{Changes, Leave, Organization};
use janua_state::identity::roles::{RoleId, SystemRole};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use utoipa::ToSchema;

use self::permissions::FormWithPermissions;
use super::form::refusal::Refusal;
use super::form_errors::{FormErrors, explained};
use super::frame::Frame;
use super::hosted_flow::parameter;
use super::invitation::role_title;
use super::page::Page;
use super::texts::count;

/// Path of the list.
pub(crate) const PATH: &str = "/ui/organizations";

/// The endpoints of the pages.
pub fn endpoints() -> Vec<Endpoint> {
    let mut endpoints = vec![
        get(PATH, Access::Session, Limit::Api, show),
        post(PATH, Access::Session, Limit::Api, act).with_impersonation(true),
    ];
    endpoints.extend(endpoints_of::<members::MembersForm>());
    endpoints.extend(endpoints_of::<member::MemberForm>());
    endpoints.extend(endpoints_of::<roles::RoleForm>());
    endpoints.extend(endpoints_of::<settings::SettingsForm>());
    endpoints.extend(endpoints_of::<domains::DomainsForm>());
    // Like `POST /audit/events`, the page refuses an impersonated session.
    endpoints.extend(endpoints_of::<audit::AuditForm>().map(|one| one.with_impersonation(false)));
    endpoints
}

/// The endpoints of a page of one organization.
fn endpoints_of<F: OrganizationForm + ToSchema + 'static>() -> [Endpoint; 2] {
    [
        get(F::PATH, Access::Session, Limit::Api, show_page::<F>).allows_restricted_session(),
        post(F::PATH, Access::Session, Limit::Api, submit_form::<F>).allows_restricted_session(),
    ]
}

/// Permission to delete the organization.
const DELETE: &Permission = &Permission::new("organizations:delete");

#[derive(Template)]
#[template(path = "organizations.html")]
struct OrganizationsPage<'a> {
    page: &'a Frame,
    done: Option<&'a str>,
    organizations: Vec<OrganizationRow>,
    offer: Option<joining::Offer>,
    /// True if the visitor may create organizations.
    creates: bool,
    /// Name in the form for a new organization.
    new: &'a str,
}

/// An organization in the list.
struct OrganizationRow {
    id: String,
    name: String,
    logo: Option<String>,
    roles: String,
    members: String,
    /// Address of its page.
    address: String,
    is_selected: bool,
}

/// Fields of the forms in the list.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct OrganizationsForm {
    form_token: String,
    /// Id of the organization.
    organization: String,
    /// Action: `create`, `join`, `switch`, `leave`, or `verify` to send a verification mail.
    action: String,
    /// Name of a new organization.
    name: String,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let t = &page.frame.t;
    let done = parameter(&call.query, "done").map(|done| match done.as_str() {
        "left" => t.organization_left.as_str(),
        "joined" => t.organization_joined.as_str(),
        "deleted" => t.organization_deleted.as_str(),
        _ => t.organization_selected.as_str(),
    });
    render(&page, &call, done).await
}

async fn act(call: Call, Form(form): Form<OrganizationsForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    change(&mut page, &call, &form).await.map(Raw)
}

async fn change(page: &mut Page, call: &Call, form: &OrganizationsForm) -> Result<Response, Error> {
    let caller = call.session()?;
    let context = call.context();
    let organizations = Organizations::of(&caller.tenant);
    if form.action == "create" {
        let id = create(page, call, &form.name).await?;
        page.choose(id);
        return page.go_to_with(members::PATH, &format!("organization={id}&done=created"));
    }
    if form.action == "join" {
        let id = joining::join(page, call, &form.organization).await?;
        page.choose(id);
        return page.go_to_with(PATH, "done=joined");
    }
    let organization = organization_id(&form.organization)?;
    if form.action == "verify" {
        let redirect = page.post_login_redirect();
        EmailVerification::of(&page.owner).send(&context, caller, &redirect).await?;
        let email = caller.active.user.profile.email();
        let unsent = format!("organization={organization}");
        let sent = format!("{unsent}&done=mailed");
        return page.after_verification_mail(call, email, members::PATH, &sent, &unsent).await;
    }
    if form.action == "leave" {
        let previews = Previews::of(&page.owner);
        let found = previews.run(&context.by(caller), Leave { organization }).await?;
        page.require_accepted(&found, None)?;
        organizations.leave(&context, caller, organization).await?;
        return page.go_to_with(PATH, "done=left");
    }
    organizations.switch(&context, caller, organization).await?;
    page.choose(organization);
    page.go_to_with(PATH, "done=selected")
}

/// Creates an organization of the visitor, with the name from a form.
pub(crate) async fn create(page: &Page, call: &Call, name: &str) -> Result<OrganizationId, Error> {
    let name = RequiredName::new(name.trim()).checked("name")?;
    let new = Changes { name: Some(name), ..Changes::default() };
    let organizations = Organizations::of(&call.session()?.tenant);
    let created = organizations.create(&call.context(), new, None).await;
    Ok(created.map_err(|error| explain(page, error.into()))?.organization.id)
}

async fn render(page: &Page, call: &Call, done: Option<&str>) -> Result<Raw, Error> {
    let caller = call.session()?;
    let t = &page.frame.t;
    let found = memberships(call).await?;
    let is_only = found.len() == 1;
    let mut organizations = Vec::new();
    for info in found {
        let id = info.organization.id;
        let held = info.membership.map(|membership| membership.roles).unwrap_or_default();
        let names = Roles::of(&caller.tenant).names(id, &held).await?;
        let titles: Vec<_> = names.iter().map(|(role, name)| role_title(t, *role, name)).collect();
        organizations.push(OrganizationRow {
            id: id.to_string(),
            name: info.organization.name,
            logo: info.organization.logo,
            roles: titles.join(", "),
            members: count(&t.organization_members, info.member_count as usize),
            address: page.frame.flow.with(members::PATH, &format!("organization={id}")),
            is_selected: is_only || caller.active.session.organization == Some(id),
        });
    }
    let creates = Organizations::of(&page.owner).allows_creation(caller).await?;
    let offer = joining::find(page, call).await?;
    let new = page.frame.refused_value("name").unwrap_or_default();
    let template =
        OrganizationsPage { page: &page.frame, done, organizations, offer, creates, new };
    page.show(StatusCode::OK, &template)
}

/// True if the visitor belongs to an organization, or can create or join one.
pub(crate) async fn has_content(page: &Page, call: &Call) -> Result<bool, Error> {
    let caller = call.session()?;
    Ok(Organizations::of(&page.owner).allows_creation(caller).await?
        || !memberships(call).await?.is_empty()
        || joining::find(page, call).await?.is_some())
}

/// Reads the organizations of the caller.
pub async fn memberships(call: &Call) -> Result<Vec<OrganizationInfo>, Error> {
    let caller = call.session()?;
    let found = Organizations::of(&caller.tenant).list(
        Some(caller),
        OrganizationFilter::default(),
        PageRequest::all(),
    );
    Ok(found.await?.items)
}

/// Parses the id in a form.
pub fn organization_id(text: &str) -> Result<OrganizationId, Error> {
    text.parse().map_err(|_| Code::OrganizationNotFound.into())
}

/// Gives a missing verification or seat the text for the members of an organization.
pub fn explain(page: &Page, error: Error) -> Error {
    match error.code() {
        Code::EmailNotVerified => explained(error, "", &page.frame.t.owner_unverified_refusal),
        Code::MemberLimitReached => explained(error, "", &page.frame.t.seats_refusal),
        _ => error,
    }
}

/// Form on a page of one organization.
pub trait OrganizationForm: DeserializeOwned + Send + Sync {
    /// Path of the page.
    const PATH: &'static str;

    /// Permission that the page requires. A visitor without it sees the members instead.
    const PERMISSION: Option<&'static Permission> = None;

    /// Returns the token of the form, and the id of its organization.
    fn origin(&self) -> (&str, &str);

    /// Returns the form with its first values.
    fn initial(selected: &Selected) -> impl Future<Output = Result<Self, Error>> + Send;

    /// Returns the stored values that the forms of the page can overwrite. If they change, an older page acts no more.
    /// A page whose forms only add and remove things has none.
    fn stored_values(
        &self,
        selected: &Selected,
    ) -> impl Future<Output = Result<Value, Error>> + Send;

    /// Makes the change that the visitor has submitted, and redirects to the next page.
    fn apply(&self, selected: &Selected) -> impl Future<Output = Result<Response, Error>> + Send;

    /// Renders the page with the values of the form: its first ones, or those that were refused.
    fn render(&self, selected: &Selected) -> impl Future<Output = Result<Raw, Error>> + Send;
}

/// Shows a page of one organization. A visitor who has to select one first sees the list.
pub async fn show_page<F: OrganizationForm>(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, F::PATH).await?;
    let named = parameter(&call.query, "organization");
    let Some(found) = find(&call, named.as_deref()).await? else {
        return page.go_to(PATH).map(Raw);
    };
    let mut selected = Selected::new(call, page, found);
    if !selected.shows::<F>() {
        return selected.go_to(members::PATH, "").map(Raw);
    }
    if named.is_none() {
        // The user may select another organization before a form or a login returns to this page.
        let own = &mut selected.page.frame.own_parameters;
        let organization = format!("organization={}", selected.organization.id);
        *own = if own.is_empty() { organization } else { format!("{organization}&{own}") };
    }
    let shown = async {
        let initial = F::initial(&selected).await?;
        bind(&mut selected, &initial).await?;
        selected.page.frame.refused_form().unwrap_or(initial).render(&selected).await
    };
    match shown.await {
        // The link of a row is older than the removal of its member or role.
        Err(error) if error.code() == Code::ResourceNotFound && F::PATH != members::PATH => {
            let gone = FormErrors::explain(&error, &selected.page.frame);
            let list = selected.address(members::PATH, "");
            Refusal::of_error(&error, gone)
                .redirect(&selected.call.app, &selected.call.headers, &list)
                .map(Raw)
        }
        shown => shown,
    }
}

/// Applies a form of one organization.
pub async fn submit_form<F: OrganizationForm>(
    call: Call,
    FormWithPermissions(form): FormWithPermissions<F>,
) -> Result<Raw, Error> {
    let (token, named) = form.origin();
    let page = Page::posted(&call, F::PATH, token).await?;
    let found = find(&call, Some(named)).await?;
    let found = found.ok_or_else(|| Error::from(Code::OrganizationNotFound))?;
    let mut selected = Selected::new(call, page, found);
    if !selected.shows::<F>() {
        return Err(Rejection::InsufficientPermissions.into());
    }
    bind(&mut selected, &form).await?;
    form.apply(&selected).await.map(Raw).map_err(|error| explain(&selected.page, error))
}

async fn bind(selected: &mut Selected, form: &impl OrganizationForm) -> Result<(), Error> {
    let values = form.stored_values(selected).await?;
    if values.is_null() { Ok(()) } else { selected.page.bind(&values) }
}

/// Finds the organization that a request names, else the selected one. `None` if the user has to select one first.
async fn find(call: &Call, named: Option<&str>) -> Result<Option<OrganizationInfo>, Error> {
    let named = named.map(organization_id).transpose()?;
    let id = match call.session()?.organization(named, Some(call.client), None).await {
        Ok(id) => id,
        Err(RequestError::Rejected(
            Rejection::OrganizationRequired | Rejection::OrganizationNotFound,
            _,
        )) if named.is_none() => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    let found = memberships(call).await?.into_iter().find(|info| info.organization.id == id);
    found.map(Some).ok_or_else(|| Code::OrganizationNotFound.into())
}

/// A request for a page of one organization.
pub struct Selected {
    pub call: Call,
    pub page: Page,
    pub organization: Organization,
    seats_used: u32,
    /// Permissions of the visitor.
    permissions: Vec<Permission>,
    /// True if the visitor owns the organization.
    pub is_owner: bool,
}

/// A link to another page of the same organization.
pub struct Tab {
    pub label: String,
    pub address: String,
    pub is_current: bool,
}

impl Selected {
    fn new(call: Call, mut page: Page, found: OrganizationInfo) -> Self {
        let role = found.membership.as_ref().map(|membership| membership.role);
        let is_owner = role == Some(RoleId::System(SystemRole::Owner));
        let permissions = found.membership.map(|membership| membership.permissions);
        let permissions = permissions.unwrap_or_default();
        let organization = found.organization;
        let seats_used = found.seats_used;
        if is_owner && call.session().is_ok_and(|caller| !caller.active.user.is_verified()) {
            page.frame.unverified_owner_of = Some(organization.id.to_string());
        }
        Self { call, page, organization, seats_used, permissions, is_owner }
    }

    /// True if the visitor may see the page of a form.
    fn shows<F: OrganizationForm>(&self) -> bool {
        F::PERMISSION.is_none_or(|permission| self.allows(permission))
    }

    /// True if the visitor has a permission.
    pub fn allows(&self, permission: &Permission) -> bool {
        self.permissions.iter().any(|held| held.covers(permission))
    }

    /// Returns the context of an action in the organization. The state machine verifies the permission.
    pub fn context(&self, permission: &Permission) -> Context {
        let mut context = self.call.context();
        context.authorization.organization = Some(self.organization.id);
        context.authorization.permission = Some(permission.clone());
        context
    }

    /// Returns the address of a page of the organization with further parameters, such as `&role=role_admin`.
    fn address(&self, path: &str, parameters: &str) -> String {
        let query = format!("organization={}{parameters}", self.organization.id);
        self.page.frame.flow.with(path, &query)
    }

    /// Redirects to a page of the organization with further parameters.
    pub fn go_to(&self, path: &str, parameters: &str) -> Result<Response, Error> {
        self.page.go_to_with(path, &format!("organization={}{parameters}", self.organization.id))
    }

    /// Returns the things that would end with a command of the visitor.
    pub async fn preview<C: Command + Send + 'static>(
        &self,
        permission: &Permission,
        command: C,
    ) -> Result<Consequences, Error> {
        Ok(Previews::of(&self.page.owner).run(&self.context(permission), command).await?)
    }

    /// Lets a command proceed if nothing ends with it but rights of the member `subject`, or if the visitor has confirmed.
    pub async fn require_accepted<C: Command + Send + 'static>(
        &self,
        permission: &Permission,
        command: C,
        subject: Option<UserId>,
    ) -> Result<(), Error> {
        self.page.require_accepted(&self.preview(permission, command).await?, subject)
    }

    /// Returns the name of the change that the page follows.
    pub fn done(&self) -> Option<String> {
        parameter(&self.call.query, "done").filter(|_| !self.page.frame.has_errors())
    }

    /// Returns the links to the current page, and to those on which the visitor can see or do something.
    pub fn tabs(&self, current: &str) -> Vec<Tab> {
        let t = &self.page.frame.t;
        let tab = |(path, label): (&str, &str)| Tab {
            label: label.into(),
            address: self.address(path, ""),
            is_current: path == current,
        };
        let mut pages = vec![(members::PATH, t.members_title.as_str())];
        for (path, label, permissions) in [
            (roles::PATH, &t.roles_title, [roles::READ, roles::WRITE]),
            (settings::PATH, &t.organization_settings, [settings::WRITE, DELETE]),
        ] {
            if path == current || permissions.into_iter().any(|one| self.allows(one)) {
                pages.push((path, label.as_str()));
            }
        }
        let added = self.page.added.iter();
        let added = added.filter(|page| page.permission.is_some_and(|one| self.allows(one)));
        let added = added.map(|page| (page.path, (page.title)(t)));
        let audit = self.allows(audit::READ).then_some((audit::PATH, t.audit.title.as_str()));
        pages.into_iter().chain(added).chain(audit).map(tab).collect()
    }
}

/// Returns the entries of a field that separates them by spaces or commas.
fn entries(text: &str) -> Vec<String> {
    text.split([' ', ',', '\t']).filter(|entry| !entry.is_empty()).map(str::to_owned).collect()
}
