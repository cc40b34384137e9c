//! Hosted pages for login through an identity provider and for linking one.
//!
//! The browser returns to `GET /ui/callback` with a single-use code and a value that binds the flow
//! to this browser. Without this binding, an attacker could sign other people in to the attacker's
//! account.
//!
//! The code is also valid only in that browser. It is bound to a PKCE code verifier that is derived
//! from the browser's cookie. An intercepted code is therefore useless (RFC 9700 §2.1.1).

use askama::Template;
use http::StatusCode;
use http::header::SET_COOKIE;
use janua_actors::error::RequestError;
use janua_base::ids::ConnectionId;
use janua_base::pkce::{Challenge, Proof};
use janua_base::secret::Secret;
use janua_http::browser::{flow_cookie, posting_page};
use janua_http::call::Call;
use janua_http::endpoint::single_sign_on::{LoginSelector, UncountedRequest};
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_identity::single_sign_on::Connections;
use janua_identity::upstream::{
    FLOW_SECONDS, FlowParams, HOSTED_PAGE, MAX_HINT_LENGTH, ProviderInfo, ProviderLogin,
    StartedFlow, UpstreamLogins,
};
use janua_state::frame::command::Rejection;
use serde::Deserialize;
use utoipa::ToSchema;

use super::form_errors::explained;
use super::frame::Frame;
use super::hosted_flow::{HostedFlow, parameter};
use super::icons::Icon;
use super::notice::{Anchor, Notice};
use super::page::{Page, see_other};
use super::sign_in;
use super::texts::fill;

/// Path that starts a login at a provider.
pub(crate) const PROVIDER: &str = "/ui/provider";
const LINK: &str = "/ui/link";

/// The endpoints of the pages.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PROVIDER, Access::Public, Limit::Authentication, start_only_login),
        post(PROVIDER, Access::Public, Limit::Authentication, start_login)
            .serves_single_sign_on(by_query),
        get(HOSTED_PAGE, Access::Public, Limit::Authentication, receive_callback)
            .serves_single_sign_on(by_state)
            .consumes_token(),
        get(LINK, Access::Session, Limit::Api, show),
        post(LINK, Access::Session, Limit::Api, link),
    ]
}

fn by_query(request: &UncountedRequest<'_>) -> Option<LoginSelector> {
    parameter(request.query, "provider").map(LoginSelector::Provider)
}

/// A forged `state` gains nothing: the request that has issued the code was counted, and no code can be guessed.
fn by_state(request: &UncountedRequest<'_>) -> Option<LoginSelector> {
    let state = parameter(request.query, "state")?;
    parameter(split_state(&state).1, "provider").map(LoginSelector::Provider)
}

#[derive(Template)]
#[template(path = "link.html")]
struct Consent<'a> {
    page: &'a Frame,
    title: String,
    lead: String,
}

#[derive(Template)]
#[template(path = "linked_connection.html")]
struct LinkedConnection<'a> {
    page: &'a Frame,
    lead: String,
    back: String,
}

/// A button that leads to an identity provider.
pub struct ProviderButton {
    pub icon: Icon,
    /// Display name of the provider.
    pub name: String,
    /// Complete label, with the name.
    pub label: String,
    /// Target of the form.
    pub address: String,
}

impl ProviderButton {
    /// Creates the button of a form at `path`. `label` has the placeholder `{provider}`.
    pub fn new(page: &Page, provider: &ProviderInfo, label: &str, path: &str) -> Self {
        Self {
            icon: Icon::of_provider(&provider.id),
            name: provider.name.clone(),
            label: fill(label, "provider", &provider.name),
            address: page.frame.action_in(&page.frame.flow.with_provider(&provider.id), path),
        }
    }
}

/// Returns a login button for each provider that the tenant has enabled.
pub async fn provider_buttons(page: &Page) -> Result<Vec<ProviderButton>, Error> {
    let providers = UpstreamLogins::of(&page.owner).providers().await?;
    let label = &page.frame.t.provider_sign_in;
    let enabled = providers.iter().filter(|provider| provider.enabled);
    Ok(enabled.map(|provider| ProviderButton::new(page, provider, label, PROVIDER)).collect())
}

/// Fields of the provider forms. The query of the form's target names the provider.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ProviderForm {
    form_token: String,
    /// Token of the invitation to which the login returns; empty for none.
    token: String,
}

/// Returns the id of the provider in the parameters of the flow.
fn provider(page: &Page) -> Result<String, Error> {
    page.frame.flow.provider.clone().ok_or_else(Error::not_found)
}

/// Returns the display name of the provider.
async fn name(page: &Page, call: &Call) -> Result<String, Error> {
    let id = provider(page)?;
    let listed = linkable(page, call).await?.into_iter().filter(|provider| provider.enabled);
    let name = listed.into_iter().find(|known| known.id == id).map(|known| known.name);
    name.ok_or_else(Error::not_found)
}

/// Returns the providers that the current user can link: those of the tenant, and the connections of the user's
/// organizations.
pub async fn linkable(page: &Page, call: &Call) -> Result<Vec<ProviderInfo>, Error> {
    let mut providers = UpstreamLogins::of(&page.owner).providers().await?;
    for (id, organization) in Connections::of(&page.owner).list_of_member(call.session()?).await? {
        let name = format!("{organization} ({})", page.frame.t.settings_connect);
        providers.push(ProviderInfo { id: id.to_string(), name, enabled: true, known: false });
    }
    Ok(providers)
}

/// Returns the parameters of the authorization request. They return the browser to this page and
/// preserve the flow.
fn start(page: &Page) -> FlowParams {
    FlowParams {
        redirect_uri: Some(format!("{}{HOSTED_PAGE}", page.owner.urls().base)),
        page_state: Some(format!("{}.{}", page.browser_binding(), page.frame.flow.query())),
        scope: None,
        // The application's own challenge applies to the code that the application receives later.
        challenge: Some(Challenge::of(&page.verifier())),
        login_hint: page.frame.flow.login_hint.clone().filter(|hint| hint.len() <= MAX_HINT_LENGTH),
        reauthenticate: page.frame.flow.reauthenticate,
    }
}

/// Redirects the browser to a provider, and stores the cookie of the flow.
pub fn redirect_to_provider(page: &Page, call: &Call, started: &StartedFlow) -> Result<Raw, Error> {
    let t = &page.frame.t;
    let site = &started.location;
    let left = match &started.form {
        Some(form) => posting_page::render(&form.action, &form.fields),
        None => page.redirect_to_site(&t.departing_title, &t.departing_lead, site, site.clone()),
    };
    let Raw(mut response) = left?;
    response.headers_mut().append(
        SET_COOKIE,
        flow_cookie::set(&call.app.settings, &started.flow, &started.browser, FLOW_SECONDS)?,
    );
    Ok(Raw(response))
}

async fn start_login(call: Call, Form(form): Form<ProviderForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, "/ui/sign-in", &form.form_token).await?;
    let Raw(mut response) = depart(&page, &call).await?;
    if !form.token.is_empty() {
        super::invitation::keep_token(&page, &call, &mut response, &form.token);
    }
    Ok(Raw(response))
}

async fn start_only_login(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut page = Page::of(&call, sign_in::PATH).await?;
    let provider = match hinted_provider(&page, &call).await? {
        None => sign_in::only_provider(&page, &call).await?,
        hinted => hinted,
    };
    let Some(provider) = provider else {
        return page.go_to(sign_in::PATH).map(Raw);
    };
    page.frame.flow.provider = Some(provider);
    depart(&page, &call).await
}

/// Returns the enabled provider that the request of a client names. No link repeats `hint`, so the browser never loops.
async fn hinted_provider(page: &Page, call: &Call) -> Result<Option<String>, Error> {
    let hint = parameter(&call.query, "hint");
    let Some(hint) = hint.filter(|_| page.frame.flow.has_waiting_client() && !call.is_head) else {
        return Ok(None);
    };
    let providers = UpstreamLogins::of(&page.owner).providers().await?;
    Ok(providers.iter().any(|it| it.enabled && it.id == hint).then_some(hint))
}

/// Starts a login at the provider of the flow.
pub(crate) async fn depart(page: &Page, call: &Call) -> Result<Raw, Error> {
    let provider = provider(page)?;
    let start = start(page);
    let started = UpstreamLogins::of(&page.owner).start(&call.context(), &provider, start).await;
    if matches!(started, Err(RequestError::Unavailable { .. })) && is_connection(page) {
        let frame = &page.frame;
        let t = &page.frame.t;
        if page.is_posted() {
            let text = format!("{} {}", t.connection_login_failed, t.connection_help);
            return Err(explained(Code::ServiceUnavailable.into(), "", text));
        }
        let mut flow = frame.flow.clone();
        flow.provider = None;
        let sign_in = Anchor { address: flow.to("/ui/sign-in"), label: t.sign_in.clone() };
        let lines = [&t.connection_login_failed, &t.connection_help];
        let notice = Notice::new(frame, &t.problem_title, lines).with(sign_in);
        return page.show(StatusCode::SERVICE_UNAVAILABLE, &notice);
    }
    redirect_to_provider(page, call, &started?)
}

/// True if the provider of the flow is the connection of an organization.
fn is_connection(page: &Page) -> bool {
    page.frame.flow.provider.as_ref().is_some_and(|name| name.parse::<ConnectionId>().is_ok())
}

/// Splits `state` into the value that binds the flow to the browser and the parameters of the flow.
pub fn split_state(state: &str) -> (&str, &str) {
    state.split_once('.').unwrap_or_default()
}

async fn receive_callback(call: Call, _: Empty) -> Result<Raw, Error> {
    let state = parameter(&call.query, "state").unwrap_or_default();
    let (browser_binding, flow) = split_state(&state);
    let mut page = Page::of_flow(&call, flow).await?;
    page.check_browser(browser_binding)?;
    if let Some(code) = parameter(&call.query, "code") {
        let session = page.session_at_login(&call).await?;
        let context = page.login_context(&call);
        let code = Secret::given(&code);
        let proof = Proof::Verifier(Challenge::of(&page.verifier()));
        let redeemed = UpstreamLogins::of(&page.owner).redeem(
            &context,
            &code,
            proof,
            session.as_ref(),
            None,
            None,
        );
        return match redeemed.await {
            Ok(ProviderLogin::LoggedIn { login_result, .. }) => {
                page.frame.flow.provider = None;
                page.frame.flow.reauthenticate = false;
                page.frame.flow.login_hint = None;
                page.continue_login(&call, login_result).await
            }
            Ok(ProviderLogin::Linked { .. }) => {
                match Box::pin(offer_required_login(&page, &call)).await? {
                    Some(response) => Ok(response),
                    None => linked(&mut page, &call).await,
                }
            }
            Err(RequestError::Rejected(hook @ Rejection::DeniedByHook(_), _)) => {
                stopped(page, hook)
            }
            Err(error) => {
                let error = Error::from(error);
                let is_ours = error.code().status().is_server_error();
                if is_ours { Err(error) } else { failed(page, error.code().as_str()) }
            }
        };
    }
    if parameter(&call.query, "linked").is_some() {
        if let Some(response) = Box::pin(offer_required_login(&page, &call)).await? {
            return Ok(response);
        }
        // Any site can send the browser here, so an application receives its code only through a form.
        if page.frame.flow.return_to.is_none() && page.frame.flow.redirect.is_some() {
            page.frame.flow.provider = None;
            return page.go_to("/ui/sign-in").map(Raw);
        }
        return linked(&mut page, &call).await;
    }
    let error = parameter(&call.query, "error").unwrap_or_default();
    let message = parameter(&call.query, "error_description").unwrap_or_default();
    match error.as_str() {
        "denied_by_hook" => stopped(page, Rejection::DeniedByHook(message)),
        "hook_failed" => stopped(page, Rejection::HookFailed),
        error => failed(page, error),
    }
}

/// Shows the page for a login that a hook has stopped.
fn stopped(mut page: Page, rejection: Rejection) -> Result<Raw, Error> {
    page.frame.flow.provider = None;
    let frame = &page.frame;
    let error = Error::from(rejection);
    let sign_in = Anchor { address: frame.flow.to("/ui/sign-in"), label: frame.t.sign_in.clone() };
    let lead = super::form_errors::text(&error, frame).unwrap_or_default();
    page.show(
        error.code().status(),
        &Notice::new(frame, &frame.t.problem_title, [lead]).with(sign_in),
    )
}

/// Offers the login through a connection that was just linked, if its organization requires that login.
///
/// Decision: this login starts only after a click. It replaces a guest's session with one that is restricted
/// to the organization, so the guest would otherwise lose access to the others without warning.
async fn offer_required_login(page: &Page, call: &Call) -> Result<Option<Raw>, Error> {
    let frame = &page.frame;
    let id = frame.flow.provider.as_ref().and_then(|name| name.parse::<ConnectionId>().ok());
    let Some(id) = id else { return Ok(None) };
    let Some(caller) = page.session_at_login(call).await? else { return Ok(None) };
    let name = Connections::of(&page.owner).required_by(id, &caller, call.client).await?;
    let Some(name) = name else { return Ok(None) };
    let lead = fill(&frame.t.openid.sso_lead, "organization", &name);
    let back = HostedFlow { provider: None, ..frame.flow.clone() }.to("/ui/identities");
    page.show(StatusCode::OK, &LinkedConnection { page: frame, lead, back }).map(Some)
}

/// Continues the flow after a provider was linked.
async fn linked(page: &mut Page, call: &Call) -> Result<Raw, Error> {
    page.frame.flow.provider = None;
    if page.frame.flow.return_to.is_some() {
        return see_other(&page.frame.flow.next_page()).map(Raw);
    }
    let session = page.session(call).await?;
    match (&page.frame.flow.redirect, session) {
        (Some(redirect), Some(caller)) => {
            page.redirect_with_code(
                call,
                redirect,
                (caller.user(), caller.session(), caller.cookie()),
                None,
            )
            .await
        }
        _ => page.go_to_with("/ui/account", "done=linked").map(Raw),
    }
}

/// Shows the page for a failed login through a provider, with the reason.
fn failed(mut page: Page, error: &str) -> Result<Raw, Error> {
    let limits = [Code::QuotaExceeded, Code::InsufficientStorage];
    if let Some(code) = limits.into_iter().find(|code| code.as_str() == error) {
        return Err(code.into());
    }
    let is_connection = is_connection(&page);
    if error != Code::AccountLinkRequired.as_str() {
        page.frame.flow.provider = None;
    }
    let frame = &page.frame;
    let t = &page.frame.t;
    let sign_in = Anchor { address: frame.flow.to("/ui/sign-in"), label: t.sign_in.clone() };
    let (title, lead) = match error {
        "account_link_required" => (&t.link_required_title, &t.link_required_lead),
        "email_not_verified" => frame.verification_notice(),
        "identity_already_linked" => (&t.problem_title, &t.provider_taken),
        "account_suspended" => (&t.problem_title, &t.error.account_suspended),
        "member_limit_reached" => {
            let notice = Notice::new(frame, &t.problem_title, [&t.error.member_limit_reached]);
            return page.show(StatusCode::CONFLICT, &notice.with(sign_in));
        }
        "insufficient_permissions" if is_connection => {
            // A removal, `jitProvisioning: false` and a closed registration share this code.
            let title = &t.closed_invite_title;
            let lead = &t.connection_needs_invitation;
            let help = &t.connection_help;
            let notice = if frame.registration_is_open || frame.needs_invitation {
                Notice::new(frame, title, [lead, help])
            } else {
                Notice::new(frame, title, [lead, &frame.branded(&t.closed_lead), help])
            };
            return page.show(StatusCode::OK, &notice.with(sign_in));
        }
        "insufficient_permissions" if frame.needs_invitation => {
            (&t.closed_invite_title, &t.closed_invite_lead)
        }
        "insufficient_permissions" => (&t.closed_title, &t.closed_lead),
        "approval_required" => (&t.pending_title, &t.error.approval_required),
        "managed_by_directory" => (&t.problem_title, &t.error.managed_by_directory),
        "sso_required" => (&t.openid.sso_title, &t.error.sso_required),
        "login_method_disabled" => (&t.problem_title, &t.error.login_method_disabled),
        "email_domain_not_allowed" if !is_connection => {
            (&t.problem_title, &t.error.registration_domain)
        }
        "email_domain_not_allowed" => (&t.problem_title, &t.address_rejected),
        "access_denied" => (&t.problem_title, &t.provider_denied),
        _ if is_connection => (&t.problem_title, &t.connection_login_failed),
        _ => (&t.problem_title, &t.provider_failed),
    };
    let notice = if is_connection {
        Notice::new(frame, title, [frame.branded(lead), t.connection_help.clone()])
    } else {
        Notice::new(frame, title, [frame.branded(lead)])
    };
    page.show(StatusCode::OK, &notice.with(sign_in))
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, LINK).await?;
    let t = &page.frame.t;
    let name = name(&page, &call).await?;
    let email = call.session()?.active.user.profile.login_name();
    let consent = Consent {
        page: &page.frame,
        title: fill(&t.link_title, "provider", &name),
        lead: fill(&fill(&t.link_lead, "provider", &name), "email", email),
    };
    page.show(StatusCode::OK, &consent)
}

async fn link(call: Call, Form(form): Form<ProviderForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, LINK, &form.form_token).await?;
    let caller = call.session()?;
    let provider = provider(&page)?;
    let context = call.context();
    let start = start(&page);
    let logins = UpstreamLogins::of(&caller.tenant);
    let started = logins.start_link(&context, caller, &provider, start, None).await?;
    redirect_to_provider(&page, &call, &started)
}
