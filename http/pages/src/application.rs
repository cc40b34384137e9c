//! The last part of a login for an application with an SDK: its access rule, the steps of organizations, and the code.
//! An application that embeds the node uses the browser's own session, so it has the same steps without a code.
//!
//! Invariant: only [`Page::redirect_with_code`] issues the code of a login, and it checks each time whether a
//! step remains. Otherwise a user could skip the access rule or an organization's second factor by opening a
//! later page directly.

use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::Usage;
use janua_actors::settings::redirect::ReturnUrl;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_identity::organizations::Organizations;
use janua_identity::organizations::steps::{OrganizationStep, Selection};
use janua_identity::sessions::{BrowserSession, Sessions};
use janua_state::frame::command::Rejection;
use janua_state::identity::applications::AccessStep;
use janua_state::identity::sessions::OrganizationChoice;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::cookies::Cookie;
use crate::form::refusal::Refusal;
use crate::form_errors::FormErrors;
use crate::hosted_flow::{HostedFlow, checked_organization};
use crate::notice::Anchor;
use crate::page::{Page, see_other};
use crate::requirement::{Button, Requirement, Visitor};
use crate::texts::fill;
use crate::{first_organization, sign_in};

/// Path of the page.
pub const PATH: &str = "/ui/continue";

/// The value of `organization` for a login without one.
const NONE: &str = "none";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Session, Limit::Api, show).allows_restricted_session(),
        post(PATH, Access::Session, Limit::Api, go_on)
            .with_impersonation(true)
            .allows_restricted_session(),
    ]
}

/// Fields of the form that continues with an existing session.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ContinueForm {
    pub(crate) form_token: String,
    /// Id of the selected organization, or `none`.
    pub(crate) organization: String,
    /// Action: `continue`, `verify` to send a verification mail, `create` or `join` an organization, or `accept` an invitation.
    pub(crate) action: String,
    /// Name of a new organization.
    pub(crate) name: String,
    /// Id of the invitation.
    pub(crate) invitation: String,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let caller = call.session()?;
    let (Some(code), Some(redirect)) = (page.code_of_ticket(&call).await?, page.redirect_target())
    else {
        return render(&page, &call).await;
    };
    let session = (caller.user(), caller.session(), caller.cookie());
    let Raw(mut response) =
        match page.redirect_with_code(&call, redirect, session, Some(code)).await {
            // The page explains a rule that rejects the browser's login.
            Err(error) if error.code().status() == StatusCode::FORBIDDEN => page.go_to_step()?,
            redirected => redirected?,
        };
    Cookie::Arrival(page.owner.id()).clear(&call.app, &mut response);
    Ok(Raw(response))
}

async fn render(page: &Page, call: &Call) -> Result<Raw, Error> {
    let frame = &page.frame;
    let t = &page.frame.t;
    let caller = call.session()?;
    let Some(host) = frame.receiver() else { return page.go_to("/ui/account").map(Raw) };
    if let Some(step) = page.access_step(call, caller.user(), caller.session()).await? {
        return render_access_step(page, call, step, &host);
    }
    let selection = match page.select_organization(call, caller.user(), caller.session()).await {
        // A rule rejects the browser's login itself.
        Err(error) if error.code().status() == StatusCode::FORBIDDEN => Selection::NeedsLogin,
        selection => selection?,
    };
    // This button changes the organization in all tabs, so it names it.
    let continue_label = match selection {
        Selection::Done(_) if frame.flow.selects_organization() => {
            page.continue_label(call, caller).await
        }
        _ => t.continue_.clone(),
    };
    let mut template =
        Requirement::new(frame, Visitor::of(frame, &caller.active.user.profile), PATH);
    // Each user can set up a factor. The other steps may be impossible.
    let needs_exit = !matches!(
        selection,
        Selection::Done(_) | Selection::Needs(OrganizationStep::SetUpSecondFactor(_))
    );
    let mut status = StatusCode::OK;
    match selection {
        Selection::NeedsLogin => return see_other(&frame.sign_in_again()).map(Raw),
        Selection::Needs(OrganizationStep::Select(choices)) if choices.is_empty() => {
            return first_organization::render(page, call).await;
        }
        Selection::Needs(step) => template.show_step(step, &host),
        // Any site can send the browser here, so the application receives its code only through a form.
        Selection::Done(_) => {
            (template.title, template.lead) =
                (t.ready_title.as_str(), fill(&t.ready_lead, "host", &host));
            template.submit =
                Some(Button { name: "action", value: "continue", label: &continue_label });
        }
        Selection::IpNotAllowed | Selection::NoMember => {
            let is_member = matches!(selection, Selection::IpNotAllowed);
            template.lead =
                if is_member { &t.error.ip_not_allowed } else { &t.organization_denied_lead }
                    .clone();
            (template.title, status) =
                (t.organization_denied_title.as_str(), StatusCode::FORBIDDEN);
        }
    }
    let flow = &frame.flow;
    if needs_exit && !flow.selects_organization() {
        template.exit =
            Some(Button { name: "organization", value: NONE, label: &t.organization_skip });
    } else if flow.selects_organization() && flow.organization.is_some() {
        // Without an organization, the page at `return_to` would send the user here again.
        let choice = HostedFlow { organization: None, asks_for_organization: true, ..flow.clone() };
        let label = t.openid.organization_title.clone();
        template.links.push(Anchor { address: choice.to(PATH), label });
    }
    page.show(status, &template)
}

/// Shows a condition of the application with this name.
fn render_access_step(
    page: &Page,
    call: &Call,
    step: AccessStep,
    name: &str,
) -> Result<Raw, Error> {
    let frame = &page.frame;
    let caller = call.session()?;
    if step == AccessStep::UseSecondFactor {
        return see_other(&frame.sign_in_again()).map(Raw);
    }
    let mut template =
        Requirement::new(frame, Visitor::of(frame, &caller.active.user.profile), PATH);
    template.show_access_step(step, name, &call.query);
    let AccessStep::Denied(_) = step else { return page.show(StatusCode::OK, &template) };
    template.links.extend(frame.flow.sdk_application().map(|application| Anchor {
        address: application.home_url.clone(),
        label: frame.t.openid.denied_return.clone(),
    }));
    page.show(StatusCode::FORBIDDEN, &template)
}

/// Continues to the application that sent the visitor here, with the existing session of this browser.
async fn go_on(call: Call, Form(form): Form<ContinueForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, sign_in::PATH, &form.form_token).await?;
    if form.action == "verify" {
        return page.send_verification(&call, call.session()?, PATH).await;
    }
    if matches!(&*form.action, "create" | "join" | "accept") {
        return Box::pin(first_organization::submit(page, &call, &form)).await;
    }
    if let Some(chosen) = checked_organization(form.organization)? {
        page.frame.flow.organization = Some(chosen);
    }
    match page.continue_flow(&call, call.session()?).await {
        Err(error) if error.code() == Code::SsoRequired => {
            let email = call.session()?.active.user.profile.login_name();
            page.frame.flow.login_hint = Some(email.into());
            let refusal = Refusal::of_error(&error, FormErrors::explain(&error, &page.frame));
            refusal.redirect(&call.app, &call.headers, &page.frame.flow.to(sign_in::PATH)).map(Raw)
        }
        continued => continued,
    }
}

impl Page {
    /// Redirects to the application with a single-use code for a session of its own, or first to an open step.
    /// `code` is that of the browser's ticket, if the ticket replaces the form.
    pub async fn redirect_with_code(
        &self,
        call: &Call,
        redirect: &ReturnUrl,
        (user, session, cookie): BrowserSession,
        code: Option<Secret>,
    ) -> Result<Raw, Error> {
        let is_named = self.frame.flow.organization.is_some();
        let choice = match self.access_step(call, user, session).await? {
            // The request for the code records the denial, before the user has to select an organization.
            Some(AccessStep::Denied(_)) => OrganizationChoice::Inherited,
            Some(AccessStep::VerifyEmail) => {
                return self.go_to_verification(call, user, session).await;
            }
            Some(_) => return self.go_to_step(),
            None => match self.select_organization(call, user, session).await? {
                Selection::Done(Some(organization)) => {
                    OrganizationChoice::Selected(organization.id)
                }
                Selection::Done(None) if is_named => OrganizationChoice::Personal,
                Selection::Done(None) => OrganizationChoice::Inherited,
                _ => return self.go_to_step(),
            },
        };
        self.leave_with_code(call, redirect, (user, session, cookie), choice, code).await
    }

    /// Selects the organization of a flow for the browser's session, and redirects to `return_to`, or first to an open step.
    pub(crate) async fn return_in_organization(
        &self,
        call: &Call,
        flow: &HostedFlow,
        (user, session, cookie): BrowserSession,
    ) -> Result<Raw, Error> {
        let organizations = Organizations::of(&self.owner);
        if let (Some(named), Some(address)) = (flow.organization.as_deref(), &flow.return_to)
            && let Selection::Done(Some(organization)) = organizations
                .select_for_application(user, session, call.client, Some(named))
                .await?
        {
            // The form may have made a write of its own, whose outcome is the recorded one.
            let context = call.context().for_step().in_session(user, session).with_cookie(cookie);
            organizations.select(&context, organization.id).await?;
            return see_other(address).map(Raw);
        }
        see_other(&HostedFlow { return_page: None, ..flow.clone() }.to(PATH)).map(Raw)
    }

    /// Issues the code for a selected organization, and redirects to the application, unless that refuses the login.
    pub(crate) async fn leave_with_code(
        &self,
        call: &Call,
        redirect: &ReturnUrl,
        session: BrowserSession,
        choice: OrganizationChoice,
        code: Option<Secret>,
    ) -> Result<Raw, Error> {
        let flow = &self.frame.flow;
        let t = &self.frame.t;
        let application = redirect.application();
        let context = call.context();
        let id = application.map(|application| application.id);
        let sessions = Sessions::of(&self.owner);
        let code = match sessions
            .issue_transfer_code(&context, session, flow.challenge, choice, id, code)
            .await
        {
            Err(RequestError::Rejected(Rejection::AccessDenied | Rejection::AlreadyExists, _)) => {
                return self.go_to_step();
            }
            issued => issued?,
        };
        let end = flow
            .end(&code)
            .ok_or_else(|| Error::internal("a login for an application has no redirect URL"))?;
        let named = application.map(|application| fill(&t.leaving_lead, "host", &application.name));
        let lead = named.as_deref().unwrap_or(&t.leaving_lead);
        self.redirect_to_site(&t.leaving_title, lead, redirect.as_str(), end)
    }

    /// Returns the label "Continue as …". It names the organization, if the login needs no further step.
    pub(crate) async fn continue_label(&self, call: &Call, caller: &SessionCaller) -> String {
        let t = &self.frame.t;
        let name = caller.active.user.profile.login_name();
        // The submitted form explains a rejection.
        if (self.redirect_target().is_some() || self.frame.flow.selects_organization())
            && let Ok(Selection::Done(Some(organization))) =
                self.select_organization(call, caller.user(), caller.session()).await
        {
            let label = fill(&t.sign_in_continue_in, "email", name);
            return fill(&label, "organization", &organization.name);
        }
        fill(&t.sign_in_continue, "email", name)
    }

    fn go_to_step(&self) -> Result<Raw, Error> {
        see_other(&HostedFlow { return_page: None, ..self.frame.flow.clone() }.to(PATH)).map(Raw)
    }

    /// Sends the mail before the redirect, so that the `GET` of its page changes nothing.
    async fn go_to_verification(
        &self,
        call: &Call,
        user: UserId,
        session: SessionId,
    ) -> Result<Raw, Error> {
        let active = self.owner.check(user, session, Usage::Passive).await?;
        let caller = SessionCaller { tenant: self.owner.clone(), active, token_expires: None };
        let sent = self.send_first_verification(call, &caller, PATH).await?;
        sent.map_or_else(|| self.go_to_step(), Ok)
    }

    /// Returns the first condition of the flow's application that a session does not meet.
    async fn access_step(
        &self,
        call: &Call,
        user: UserId,
        session: SessionId,
    ) -> Result<Option<AccessStep>, Error> {
        let Some(application) = self.frame.flow.sdk_application() else { return Ok(None) };
        let sessions = Sessions::of(&self.owner);
        Ok(sessions.access_step((user, session), application.id, call.client).await?)
    }

    async fn select_organization(
        &self,
        call: &Call,
        user: UserId,
        session: SessionId,
    ) -> Result<Selection, Error> {
        let named = self.frame.flow.organization.as_deref();
        if named == Some(NONE) && !self.frame.flow.selects_organization() {
            return Ok(Selection::Done(None));
        }
        let organizations = Organizations::of(&self.owner);
        // A restricted session learns nothing about the user's other organizations.
        let restriction = call.session().ok().and_then(|caller| caller.active.restriction);
        let only = restriction.map(|id| id.to_string());
        let named = named.or(only.as_deref());
        if named.is_none() && self.frame.flow.asks_for_organization {
            return Ok(organizations.choices_of(user).await?);
        }
        Ok(organizations.select_for_application(user, session, call.client, named).await?)
    }
}
