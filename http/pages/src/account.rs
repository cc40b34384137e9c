//! Hosted account page: the user's invitations and sessions, and links to the pages of the account.

pub mod confirmation;

mod authenticator;
mod data;
mod identities;
mod invitations;
mod profile;

use askama::Template;
use garde::Validate;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::input::{Empty, Form};
use janua_http::output::{Raw, Redirect};
use janua_state::capability::sessions::Session;
use janua_state::pagination::PageRequest;
use serde::Deserialize;
use utoipa::ToSchema;

use super::cookies::Cookie;
use super::frame::Frame;
use super::hosted_flow::parameter;
use super::notice::Anchor;
use super::page::Page;
use super::texts::{Texts, fill};

const PATH: &str = "/ui/account";

/// The redirects from the roots of the server and of the pages, as visitors type them.
pub fn redirects() -> [Endpoint; 2] {
    [
        get("/", Access::Service, Limit::Free, redirect).describes("Redirect to the account page"),
        get("/ui", Access::Service, Limit::Free, redirect)
            .describes("Hosted page: redirect to the account page")
            .allows_trailing_slash(),
    ]
}

/// The endpoints of the account page.
pub fn endpoints() -> Vec<Endpoint> {
    let mut endpoints = vec![
        get(PATH, Access::Session, Limit::Api, show)
            .describes("Hosted page: the account and its sessions")
            .allows_restricted_session(),
        post(PATH, Access::Session, Limit::Api, act)
            .describes("Hosted page: accept an invitation, or sign out here or elsewhere")
            .allows_restricted_session()
            .errors(&[
                Code::InsufficientPermissions,
                Code::ResourceNotFound,
                Code::SsoRequired,
                Code::EmailDomainNotAllowed,
                Code::MemberLimitReached,
            ]),
    ];
    endpoints.extend(profile::endpoints());
    endpoints.extend(authenticator::endpoints());
    endpoints.extend(identities::endpoints());
    endpoints.extend(data::endpoints());
    endpoints
}

#[derive(Template)]
#[template(path = "account.html")]
struct Account<'a> {
    page: &'a Frame,
    lead: String,
    done: Option<&'static str>,
    application: Option<Anchor>,
    /// Links to the pages of the account.
    links: Vec<Anchor>,
    invitations: invitations::Invitations,
    sessions: Vec<SessionRow>,
}

#[derive(Template)]
#[template(path = "restricted_account.html")]
struct RestrictedAccount<'a> {
    page: &'a Frame,
    /// Address of the page of the session's organization.
    organization: String,
}

/// A session on the account page.
struct SessionRow {
    id: String,
    device: String,
    address: String,
    last_active: Timestamp,
    is_current: bool,
    /// True if an application has obtained the session through a browser.
    is_application: bool,
}

/// Fields of the forms on the account page.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
pub struct AccountForm {
    form_token: String,
    /// Action: `accept`, `end`, `end-others` or `sign-out`.
    action: String,
    /// Id of the session that `end` revokes.
    session: String,
    /// Id of the invitation for `accept`.
    invitation: String,
    /// Id of its organization.
    organization: String,
}

/// Redirects to the account page, which redirects to the login page without a session.
async fn redirect(call: Call, _: Empty) -> Result<Redirect, Error> {
    let separator = if call.query.is_empty() { "" } else { "?" };
    let location = format!("{PATH}{separator}{}", call.query);
    Ok(Redirect { location, cookies: Vec::new() })
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    render(&Page::of(&call, PATH).await?, &call, StatusCode::OK).await
}

async fn render(page: &Page, call: &Call, status: StatusCode) -> Result<Raw, Error> {
    let caller = call.session()?;
    if let Some(organization) = caller.active.restriction {
        return show_restricted(page, organization);
    }
    let sessions = caller.tenant.sessions(caller.user(), &PageRequest::all()).await?;
    let t = page.frame.t;
    let mut sessions: Vec<_> = sessions
        .items
        .into_iter()
        .map(|session| SessionRow::of(&session, session.id == caller.session(), t))
        .collect();
    sessions.sort_by_key(|session| (!session.is_current, std::cmp::Reverse(session.last_active)));
    let done = parameter(&call.query, "done").map(|what| match what.as_str() {
        "linked" => t.link_done,
        "joined" => t.invitation_done,
        "saved" => t.saved,
        _ => t.session_ended,
    });
    let lead = fill(t.account_lead, "email", &caller.active.user.profile.email);
    let application = page.frame.flow.application();
    let application = application.map(|(address, host)| {
        let label = fill(t.account_application, "host", &host);
        Anchor { address, label }
    });
    let has_password = caller.active.user.password.is_some();
    let links = [
        (profile::PATH, t.profile_title),
        ("/ui/password", if has_password { t.password_change_title } else { t.password_title }),
        (authenticator::PATH, t.app_title),
        ("/ui/passkeys", t.passkeys_title),
        (identities::PATH, t.identities_title),
        ("/ui/organizations", t.organizations_title),
        (data::PATH, t.data_title),
    ];
    let registered = call.app.account_pages.iter();
    let registered = registered.map(|other| (other.path, (other.title)(page.frame.language)));
    let links = links.into_iter().chain(registered);
    let links = links
        .map(|(path, label)| Anchor { address: page.frame.flow.to(path), label: label.into() });
    let links = links.collect();
    let invitations = invitations::list(page, call).await?;
    let account =
        Account { page: &page.frame, lead, done, application, links, invitations, sessions };
    page.show(status, &account)
}

/// Explains that the session has no access to the account.
fn show_restricted(page: &Page, organization: OrganizationId) -> Result<Raw, Error> {
    let query = format!("organization={organization}");
    let organization = page.frame.flow.with(super::organizations::members::PATH, &query);
    page.show(StatusCode::FORBIDDEN, &RestrictedAccount { page: &page.frame, organization })
}

async fn act(call: Call, Form(form): Form<AccountForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let (caller, context) = (call.session()?, call.context());
    match form.action.as_str() {
        "accept" => return invitations::accept(page, &call, &form).await,
        "end" => {
            let session = form.session.parse().map_err(|_| Error::not_found())?;
            ignore_missing(caller.tenant.revoke_session(&context, caller, session).await)?;
        }
        "end-others" => {
            caller.tenant.revoke_other_sessions(&context, caller).await?;
        }
        _ => {
            caller.tenant.log_out_caller(&context, caller).await?;
            let mut response = page.go_to("/ui/done/signed-out")?;
            Cookie::Session(page.owner.id()).clear(&call.app, &mut response);
            return Ok(Raw(response));
        }
    }
    page.go_to_with(PATH, "done=ended").map(Raw)
}

/// Accepts the removal of a record that no longer exists. After a double click, the browser sends
/// the form twice and shows the second response.
pub fn ignore_missing(removed: Result<(), RequestError>) -> Result<(), Error> {
    match removed.map_err(Error::from) {
        Err(error) if error.code() == Code::ResourceNotFound => Ok(()),
        removed => removed,
    }
}

impl SessionRow {
    fn of(session: &Session, is_current: bool, t: &Texts) -> Self {
        let device = session.origin.user_agent.as_deref().and_then(device_name);
        Self {
            id: session.id.to_string(),
            device: device.unwrap_or_else(|| t.unknown_device.into()),
            address: session.origin.ip_address.clone().unwrap_or_default(),
            last_active: session.last_active,
            is_current,
            is_application: session.browser_session().is_some(),
        }
    }

    fn last_active_text(&self) -> String {
        time_text(self.last_active)
    }
}

/// Returns a time in a readable form: the RFC 3339 text without its letters.
pub fn time_text(time: Timestamp) -> String {
    time.to_string().replace('T', " ").replace('Z', " UTC")
}

/// Returns the browser and the operating system from a `User-Agent`, if both are common.
fn device_name(user_agent: &str) -> Option<String> {
    const BROWSERS: [(&str, &str); 6] = [
        ("Edg/", "Edge"),
        ("OPR/", "Opera"),
        ("Firefox/", "Firefox"),
        ("Chrome/", "Chrome"),
        ("Safari/", "Safari"),
        ("curl/", "curl"),
    ];
    const SYSTEMS: [(&str, &str); 7] = [
        ("iPhone", "iPhone"),
        ("iPad", "iPad"),
        ("Android", "Android"),
        ("Windows", "Windows"),
        ("Mac OS X", "macOS"),
        ("CrOS", "ChromeOS"),
        ("Linux", "Linux"),
    ];
    let known = |table: &[(&str, &'static str)]| {
        table.iter().find(|(mark, _)| user_agent.contains(mark)).map(|(_, name)| *name)
    };
    match (known(&BROWSERS), known(&SYSTEMS)) {
        (Some(browser), Some(system)) => Some(format!("{browser}, {system}")),
        (Some(one), None) | (None, Some(one)) => Some(one.into()),
        (None, None) => user_agent.split_whitespace().next().map(str::to_owned),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn devices_have_readable_names() {
        let chrome = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) \
                      Chrome/140.0.0.0 Safari/537.36";
        assert_eq!(device_name(chrome).as_deref(), Some("Chrome, Linux"));
        assert_eq!(device_name("reqwest/0.13").as_deref(), Some("reqwest/0.13"));
        assert_eq!(device_name(""), None);
    }
}
