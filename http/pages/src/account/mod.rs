//! Hosted account page: the user's login methods, invitations and sessions.

pub(crate) mod confirmation;
pub mod navigation;

mod authenticator;
mod data;
mod identities;
pub(crate) mod invitations;
mod profile;
mod sessions;

use askama::Template;
use http::StatusCode;
use http::header::RETRY_AFTER;
use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::{Usage, parse_cookie};
use janua_actors::tenant::TenantRef;
use janua_base::ids::OrganizationId;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Raw, Redirect};
use janua_identity::mfa::Mfa;
use janua_identity::organizations::ReceivedInvitation;
use janua_identity::sessions::{KnownDevice, Sessions};
use janua_identity::upstream::UpstreamLogins;
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::PresentedCookie;
use serde::Deserialize;
use utoipa::ToSchema;

use super::cookies::Cookie;
use super::form_errors;
use super::frame::Frame;
use super::hosted_flow::parameter;
use super::invitation::role_title;
use super::organizations::joining;
use super::page::Page;
use super::texts::{count, fill};

pub(crate) const PATH: &str = "/ui/account";

/// The redirects from the roots of the server and of the pages, as visitors type them.
pub fn redirects() -> [Endpoint; 2] {
    [
        get("/", Access::Service, Limit::Free, redirect),
        get("/ui", Access::Service, Limit::Free, redirect).allows_trailing_slash(),
    ]
}

/// The endpoints of the account page.
pub fn endpoints() -> Vec<Endpoint> {
    let mut endpoints = vec![
        get(PATH, Access::Session, Limit::Revocation, show).allows_restricted_session(),
        post(PATH, Access::Session, Limit::Revocation, act)
            .with_impersonation(true)
            .allows_restricted_session(),
        // The button also needs to reach a session that counts as none.
        post("/ui/account/sign-out", Access::Public, Limit::Revocation, leave)
            .with_impersonation(true),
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
    done: Option<&'a str>,
    /// True if the address is verified.
    is_verified: bool,
    has_email: bool,
    /// Text about the mail for an address that is not verified.
    unverified: Option<String>,
    methods: Vec<MethodRow<'a>>,
    invitations: invitations::InvitationList,
    offer: Option<joining::Offer>,
    sessions: Vec<sessions::SessionRow>,
    devices: Vec<KnownDevice>,
}

impl Account<'_> {
    fn device_name(&self, user_agent: Option<&str>) -> String {
        let name = user_agent.and_then(sessions::device_name);
        name.unwrap_or_else(|| self.page.t.unknown_device.clone())
    }

    fn role_title(&self, received: &ReceivedInvitation) -> String {
        role_title(&self.page.t, received.invitation.role, &received.role).into()
    }
}

/// A login method, with the link to its page.
struct MethodRow<'a> {
    path: &'static str,
    /// Name of the icon.
    icon: &'static str,
    title: &'a str,
    hint: &'a str,
    /// State of the method; `None` if the user does not have it.
    state: Option<String>,
}

#[derive(Template)]
#[template(path = "restricted_account.html")]
struct RestrictedAccount<'a> {
    page: &'a Frame,
    /// Address of the page of the session's organization.
    organization: String,
}

#[derive(Template)]
#[template(path = "sign_out.html")]
struct SignOut<'a> {
    page: &'a Frame,
    lead: String,
}

/// Fields of the forms on the account page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct AccountForm {
    form_token: String,
    /// Action: `accept`, `end`, `end-others`, `forget` or `sign-out`.
    action: String,
    /// Id of the session that `end` revokes.
    session: String,
    /// Id of the device for `forget`.
    device: String,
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
    let page = &Page::of(&call, PATH).await?;
    let caller = call.session()?;
    if let Some(organization) = caller.active.restriction {
        return show_restricted(page, organization);
    }
    let frame = &page.frame;
    let t = &page.frame.t;
    let user = &caller.active.user;
    let done = parameter(&call.query, "done").filter(|_| !frame.has_errors());
    let done = done.and_then(|what| match what.as_str() {
        "linked" => Some(t.link_done.as_str()),
        "joined" => Some(t.invitation_done.as_str()),
        "password" => Some(t.password_changed.as_str()),
        "forgotten" => Some(t.device_forgotten.as_str()),
        "ended" => Some(t.session_ended.as_str()),
        "ended-others" => Some(t.sessions_ended.as_str()),
        _ => None,
    });
    if let Err(error) = call.require_within_limit() {
        return show_sign_out(page, done, &error);
    }
    let mut devices = Sessions::of(&caller.tenant).devices(caller).await?;
    // The tokens of the other devices grant nothing.
    devices.retain(|device| device.remembered_until.is_some());
    let account = Account {
        page: frame,
        lead: fill(&t.account_lead, "email", user.profile.login_name()),
        done,
        is_verified: user.profile.email_verified,
        has_email: user.profile.email.is_some(),
        unverified: page.verification_note(&user.profile).await?,
        methods: methods(caller, frame).await?,
        invitations: invitations::list(page, &call, PATH).await?,
        offer: joining::find(page, &call).await?,
        sessions: sessions::list(caller, t).await?,
        devices,
    };
    page.show(StatusCode::OK, &account)
}

/// Reads the state of each login method that the navigation offers.
async fn methods<'a>(
    caller: &SessionCaller,
    frame: &'a Frame,
) -> Result<Vec<MethodRow<'a>>, Error> {
    let t = &frame.t;
    let factors = Mfa::of(&caller.tenant).factors(caller).await?;
    let identities = UpstreamLogins::of(&caller.tenant).identities(caller).await?.len();
    let password = caller.active.user.password.as_ref().map(|_| t.state_set.clone());
    let app = factors.totp.map(|_| t.state_on.clone());
    let counted = |text, number: usize| (number > 0).then(|| count(text, number));
    let row = |path, icon, title, hint, state| MethodRow { path, icon, title, hint, state };
    let passkeys = counted(&t.passkey_count, factors.passkeys);
    let identities = counted(&t.identity_count, identities);
    let mut rows = vec![
        row("/ui/password", "lock", &t.password, &t.password_summary, password),
        row(authenticator::PATH, "phone", &t.app_title, &t.app_summary, app),
        row("/ui/passkeys", "key", &t.passkeys_title, &t.passkeys_summary, passkeys),
        row(identities::PATH, "link", &t.identities_title, &t.identities_lead, identities),
    ];
    rows.retain(|method| frame.navigation.iter().any(|entry| entry.path == method.path));
    Ok(rows)
}

/// Shows only the buttons that sign out, because a thief of the cookie may have exhausted the rate limit.
fn show_sign_out(page: &Page, done: Option<&str>, error: &Error) -> Result<Raw, Error> {
    if let Some(done) = done {
        return page.show(StatusCode::OK, &SignOut { page: &page.frame, lead: done.into() });
    }
    let lead = form_errors::text(error, &page.frame).unwrap_or_default();
    let Raw(mut response) =
        page.show(error.code().status(), &SignOut { page: &page.frame, lead })?;
    let wait = error.retry_after().unwrap_or_default();
    response.headers_mut().insert(RETRY_AFTER, wait.as_secs().max(1).into());
    Ok(Raw(response))
}

/// Explains that the session has no access to the account.
fn show_restricted(page: &Page, organization: OrganizationId) -> Result<Raw, Error> {
    let query = format!("organization={organization}");
    let organization = page.frame.flow.with(super::organizations::members::PATH, &query);
    page.show(StatusCode::FORBIDDEN, &RestrictedAccount { page: &page.frame, organization })
}

async fn act(call: Call, Form(form): Form<AccountForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    let caller = call.session()?;
    let context = call.context();
    match form.action.as_str() {
        "accept" => {
            call.require_within_limit()?;
            let id = invitations::join(&page, &call, &form.organization, &form.invitation).await?;
            page.choose(id);
            return page.go_to_with(PATH, "done=joined").map(Raw);
        }
        "end" => {
            let session = form.session.parse().map_err(|_| Error::not_found())?;
            ignore_missing(Sessions::of(&caller.tenant).revoke(&context, caller, session).await)?;
        }
        "forget" => {
            let device = form.device.parse().map_err(|_| Error::not_found())?;
            ignore_missing(
                Sessions::of(&caller.tenant).remove_device(&context, caller, device).await,
            )?;
            return page.go_to_with(PATH, "done=forgotten").map(Raw);
        }
        "end-others" => {
            let revoked = Sessions::of(&caller.tenant).revoke_others(&context, caller).await?;
            return page.after_revocation(&call, revoked, "done=ended-others");
        }
        _ => {
            Sessions::of(&caller.tenant).log_out_caller(&context, caller).await?;
            return signed_out(&page, &call);
        }
    }
    page.go_to_with(PATH, "done=ended").map(Raw)
}

async fn leave(call: Call, Form(form): Form<AccountForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    sign_out(&call, &page.owner).await?;
    signed_out(&page, &call)
}

fn signed_out(page: &Page, call: &Call) -> Result<Raw, Error> {
    let mut response = page.go_to("/ui/done/signed-out")?;
    Cookie::Session(page.owner.id()).clear(&call.app, &mut response);
    Ok(Raw(response))
}

/// Ends the session of the browser's cookie, if there is one.
///
/// Decision: this also ends a session that a login rule currently rejects. Otherwise the user would appear to
/// be signed out, and the session would work again once the rule is lifted.
pub async fn sign_out(call: &Call, tenant: &TenantRef) -> Result<(), Error> {
    let cookie = Cookie::Session(tenant.id()).of(&call.app, &call.headers);
    let cookie = cookie.and_then(|cookie| parse_cookie(tenant.number(), &Secret::given(&cookie)));
    let Some(PresentedCookie { user, session, hash }) = cookie else { return Ok(()) };
    let active = match tenant.check(user, session, Usage::Passive).await {
        Ok(active) if active.session.cookie() == Some(hash) => active,
        Ok(_) | Err(RequestError::Rejected(..)) => return Ok(()),
        Err(error) => return Err(error.into()),
    };
    let caller = SessionCaller { tenant: tenant.clone(), active, token_expires: None };
    match Sessions::of(tenant).log_out_caller(&call.context(), &caller).await {
        // Another request has ended it meanwhile.
        Err(RequestError::Rejected(Rejection::SessionRevoked, _)) => Ok(()),
        ended => Ok(ended?),
    }
}

/// Accepts the removal of a record that no longer exists. After a double click, the browser sends
/// the form twice and shows the second response.
pub fn ignore_missing(removed: Result<(), RequestError>) -> Result<(), Error> {
    match removed.map_err(Error::from) {
        Err(error) if error.code() == Code::ResourceNotFound => Ok(()),
        removed => removed,
    }
}
