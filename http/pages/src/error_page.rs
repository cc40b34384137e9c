//! HTML error pages, which replace the JSON envelope for people.

use std::sync::Arc;

use http::StatusCode;
use http::header::{ACCEPT, ALLOW, RETRY_AFTER};
use janua_actors::settings::Settings;
use janua_actors::settings::redirect::NOT_LISTED;
use janua_http::app::App;
use janua_http::browser::language;
use janua_http::endpoint::{Access, Endpoint};
use janua_http::error::{Code, Error};
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::Response;
use janua_services::unlisted;
use janua_state::frame::command::Rejection;

use super::form::address::{login_for, own_parameters, with_query};
use super::form::refusal::Refusal;
use super::form_errors::FormErrors;
use super::frame::{Frame, Offers};
use super::hosted_flow::parameter;
use super::notice::{Anchor, Notice};
use super::page::{OPENER_POLICY, html, see_other};
use super::texts::Catalogue;
use super::{PREFIX, account, application, form_errors, saml, sign_in, step_up};

/// Maximum length of a query that the link to the login page repeats.
const MAX_QUERY_BYTES: usize = 4096;

/// A person who requested a page with a browser.
#[derive(Debug)]
pub struct ErrorPage {
    /// Tags of the languages that the person prefers.
    languages: Vec<String>,
    sign_in: String,
    needs_session: bool,
    /// Path of the requested page, if a link can open it again.
    path: Option<&'static str>,
    /// Query of the request.
    query: String,
    /// True if another site may wait for the login, with this page in its popup.
    may_be_pending: bool,
    /// The login page for the connection whose provider has posted a SAML response.
    connection_login: Option<String>,
    /// The form that has returned to the requested page.
    refusal: Option<Refusal>,
}

impl ErrorPage {
    /// Returns the reader of a response, or `None` for a program. A person's browser accepts HTML.
    pub fn of(endpoint: Option<&Endpoint>, request: &RequestHead) -> Option<Self> {
        let accepts = request.headers.get_all(ACCEPT).iter().filter_map(|line| line.to_str().ok());
        let is_person = accepts.flat_map(|line| line.split(',')).any(|range| {
            let essence = range.split(';').next().unwrap_or_default();
            essence.trim().eq_ignore_ascii_case("text/html")
        });
        if !is_person {
            return None;
        }
        let query = request.uri.query().unwrap_or_default();
        // The parameters of a flow through a provider are not in the query.
        let may_be_pending = parameter(query, "pending").is_some()
            || endpoint.is_some_and(|endpoint| endpoint.consumes_token)
            || !request.uri.path().starts_with(PREFIX);
        let whole_query = query.to_owned();
        // The link to the login page keeps the parameters of the flow, but no token or code.
        let keeps_flow = endpoint.is_none_or(|endpoint| !endpoint.consumes_token);
        // Another page would read `done` as the result of its own form.
        let is_result = |pair: &str| pair.starts_with("done=") || pair.starts_with("refused=");
        let pairs: Vec<_> = query.split('&').filter(|pair| !is_result(pair)).collect();
        let query =
            Some(pairs.join("&")).filter(|query| !query.is_empty() && !query.contains("token="));
        let query = query.filter(|query| keeps_flow && query.len() <= MAX_QUERY_BYTES);
        let sign_in = query.map_or("/ui/sign-in".into(), |query| format!("/ui/sign-in?{query}"));
        let needs_session = endpoint.is_some_and(|endpoint| endpoint.access == Access::Session);
        Some(Self {
            languages: languages(request),
            sign_in,
            needs_session,
            path: endpoint.filter(|endpoint| !endpoint.changes()).map(|endpoint| endpoint.path),
            query: whole_query,
            may_be_pending,
            connection_login: None,
            refusal: None,
        })
    }

    /// Offers the login of a connection, if the request is a SAML response. The URL is absolute, because an alias of
    /// the assertion consumer service may have another host.
    pub(crate) fn at_acs(self, app: &App, request: &RequestHead) -> Self {
        let connection_login = saml::addressed(request.uri.path()).map(|(tenant, connection)| {
            let base = app.replica_base_url(&tenant);
            format!("{base}/ui/sign-in?tenant={tenant}&connection={connection}")
        });
        Self { connection_login, ..self }
    }

    /// Adds the refused form that the page should have shown. Its outcome may be unknown, which the visitor must learn.
    pub(crate) fn after_form(self, app: &App, request: &RequestHead) -> Self {
        Self { refusal: Refusal::of(app, &request.headers, &self.query), ..self }
    }

    /// Returns the address of a page that obtains a login or a factor, and then opens the requested page.
    fn returning_from(&self, login: &str) -> String {
        let plain = self.sign_in.replacen(sign_in::PATH, login, 1);
        // A login ends at these pages anyway, and a step-up has a page of its own to return to.
        let is_end = |path: &&str| {
            login == sign_in::PATH
                && [account::PATH, application::PATH, step_up::PATH].contains(path)
                && (*path != account::PATH || own_parameters(&self.query).is_empty())
        };
        let path = self.path.filter(|path| !is_end(path));
        path.and_then(|path| login_for(login, &with_query(path, &self.query))).unwrap_or(plain)
    }

    /// Creates the error page. If the page requires a session and the browser has none of this
    /// tenant, redirects to the login page.
    pub fn error_response(&self, error: Error, settings: Option<&Settings>) -> Response {
        let needs_login = error.code().status() == StatusCode::UNAUTHORIZED
            || error.code() == Code::TenantMismatch;
        let error_response = if self.needs_session && needs_login {
            see_other(&self.returning_from(sign_in::PATH))
        } else {
            self.page(&error, settings)
        };
        error_response.unwrap_or_else(|_| error.into_response())
    }

    /// Returns the redirect address of the request, if the error is that the tenant does not list it.
    fn unlisted_address(&self, error: &Error) -> Option<String> {
        let detail = error.details().iter().find(|detail| detail.message == NOT_LISTED)?;
        parameter(&self.query, &detail.field).map(|address| unlisted::displayed(&address))
    }

    fn page(&self, error: &Error, settings: Option<&Settings>) -> Result<Response, Error> {
        let mut frame = frame_of(settings, self.languages.iter().map(String::as_str));
        frame.form_errors.summary = self.refusal.as_ref().and_then(|it| it.errors.summary.clone());
        let t = &frame.t;
        let is_missing = matches!(
            error.code(),
            Code::ResourceNotFound | Code::OrganizationNotFound | Code::MethodNotAllowed
        );
        let title = match error.code() {
            _ if is_missing => &t.not_found_title,
            Code::SsoRequired => &t.openid.sso_title,
            Code::MfaRequired => &t.openid.mfa_title,
            Code::ImpersonationNotAllowed => &t.impersonation_denied_title,
            Code::IpNotAllowed => &t.organization_denied_title,
            _ => &t.problem_title,
        };
        let text = match error.code() {
            _ if is_missing => t.not_found.clone(),
            _ if error.is_outcome_unknown() => t.outcome_unknown.clone(),
            _ if error.is_stale_form() => t.stale_form.clone(),
            _ => form_errors::cause(error, t)
                .cloned()
                .or_else(|| form_errors::text(error, &frame))
                .unwrap_or_else(|| t.bad_request.clone()),
        };
        frame.form_errors.summary.take_if(|summary| *summary == text);
        // If the query itself caused the error, a link with the same query would fail too.
        let address = if let Some(address) = &self.connection_login {
            address.clone()
        } else if error.code() == Code::InsufficientPermissions {
            self.sign_in.clone()
        } else if settings.is_some()
            && let Some(tenant) = self.query.split('&').find(|pair| pair.starts_with("tenant="))
        {
            format!("/ui/sign-in?{tenant}")
        } else {
            "/ui/sign-in".to_owned()
        };
        let in_flow = |path: &str, label: &str| Anchor {
            address: self.sign_in.replacen("/ui/sign-in", path, 1),
            label: label.into(),
        };
        let needs_factor = error.code() == Code::MfaRequired
            && self.needs_session
            && parameter(&self.query, "organization").is_some();
        let step_up = needs_factor.then(|| Anchor {
            address: self.returning_from(step_up::PATH),
            label: t.mfa_passkey.clone(),
        });
        let link = match error.code() {
            // The page of linked accounts offers the connections of the user's organizations.
            Code::SsoRequired if self.needs_session => in_flow("/ui/identities", &t.continue_),
            _ if needs_factor => in_flow("/ui/authenticator", &t.openid.mfa_set_up),
            // The account page offers a logout beyond the rate limit.
            Code::RateLimitExceeded | Code::ImpersonationNotAllowed if self.needs_session => {
                in_flow("/ui/account", &t.continue_)
            }
            Code::ReauthenticationRequired if self.needs_session => {
                Anchor { address: self.returning_from(sign_in::PATH), label: t.sign_in.clone() }
            }
            Code::ServiceUnavailable
                if let Some(path) = self.path.filter(|_| self.needs_session) =>
            {
                Anchor { address: with_query(path, &self.query), label: t.try_again.clone() }
            }
            _ if is_missing && self.needs_session => in_flow("/ui/account", &t.account_title),
            _ => Anchor { address, label: t.start_again.clone() },
        };
        let is_without_flow = self.connection_login.is_some() && error.code() == Code::InvalidToken;
        let page = match self.unlisted_address(error) {
            Some(address) => Notice::new(&frame, &t.unlisted_title, [&t.unlisted_lead])
                .with_value(address, &t.unlisted_hint),
            None if is_without_flow => {
                Notice::new(&frame, &t.saml_restart_title, [frame.branded(&t.saml_restart_lead)])
                    .with(Anchor { label: t.sign_in.clone(), ..link })
            }
            None => Notice::new(&frame, title, [text]).with(link).or(step_up),
        };
        let page = page.with_icon(if is_without_flow { "key" } else { "alert" });
        let mut response = html(error.code().status(), &frame, &page)?;
        if self.may_be_pending {
            response.headers_mut().remove(OPENER_POLICY);
        }
        if let Some(wait) = error.retry_after() {
            response.headers_mut().insert(RETRY_AFTER, wait.as_secs().max(1).into());
        }
        if let Some(methods) = error.allowed_methods() {
            response.headers_mut().insert(ALLOW, methods.clone());
        }
        Ok(response)
    }
}

/// Redirects from a form to its page, which shows the error. If the form needs a recent login or a factor, that comes first.
pub(crate) fn refuse(
    app: &App,
    endpoint: Option<&Endpoint>,
    request: &RequestHead,
    error: &Error,
    page: &str,
    settings: Option<Arc<Settings>>,
) -> Result<Response, Error> {
    let mut frame = frame_of(settings.as_deref(), languages(request).iter().map(String::as_str));
    if let Some(settings) = &settings {
        frame.offers = Offers::of(settings, app.runtime()?.node().mail.can_deliver(&settings.mail));
    }
    let login = match error.code() {
        _ if error.is(&Rejection::StepUpRequired) => Some(step_up::PATH),
        Code::ReauthenticationRequired => Some(sign_in::PATH),
        _ => None,
    };
    let login = login.filter(|login| login_for(login, page).is_some());
    // The page itself leads a visitor without a session to the login.
    let lacks_session = endpoint.is_some_and(|endpoint| endpoint.access == Access::Session)
        && matches!(
            error.code(),
            Code::AuthenticationRequired
                | Code::InvalidToken
                | Code::SessionExpired
                | Code::SessionRevoked
        );
    let refusal = if login.is_some() || (lacks_session && error.details().is_empty()) {
        Refusal::new(StatusCode::OK, FormErrors::pending(&frame.t))
    } else {
        Refusal::of_error(error, FormErrors::explain(error, &frame))
    };
    let form = request.form.get().map_or(&[][..], |body| body);
    refusal.with_form(request.uri.path(), form).redirect_through(
        app,
        &request.headers,
        page,
        |page| login.and_then(|login| login_for(login, &page)).unwrap_or(page),
    )
}

/// Returns the tags of the languages that the sender of a request prefers.
fn languages(request: &RequestHead) -> Vec<String> {
    let chosen = parameter(request.uri.query().unwrap_or_default(), "lang");
    let accepted = language::accepted(&request.headers).into_iter().map(str::to_owned);
    chosen.into_iter().chain(accepted).collect()
}

/// Creates the page for an unknown host, and for a proxy that replaces `Host`. It has no link, because each one would lead
/// back to it, and no branding, because the visitor may belong to any tenant.
pub(crate) fn replaced_host(request: &RequestHead) -> Result<Response, Error> {
    let frame = frame_of(None, language::accepted(&request.headers).into_iter());
    let t = &frame.t;
    let page = Notice::new(&frame, &t.problem_title, [&t.host_replaced])
        .with_value("proxy_set_header Host $http_host;".into(), &t.host_replaced_hint);
    html(StatusCode::MISDIRECTED_REQUEST, &frame, &page.with_icon("alert"))
}

fn frame_of<'a>(settings: Option<&'a Settings>, languages: impl Iterator<Item = &'a str>) -> Frame {
    match settings {
        Some(settings) => {
            let languages = languages.chain([settings.mail.locale.as_str()]);
            Frame::of(settings, settings.texts.select(languages))
        }
        None => Frame::plain(Catalogue::default().select(languages)),
    }
}
