//! A hosted page, from the request to the rendered template.

use std::sync::Arc;

use askama::Template;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::{CONTENT_LANGUAGE, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderName, LOCATION};
use http::{HeaderValue, StatusCode};
use janua_actors::error::RequestError;
use janua_actors::mail::PostLoginRedirect;
use janua_actors::request::context::{Context, HostedLogin};
use janua_actors::runtime::SessionCaller;
use janua_actors::session::{Usage, parse_cookie};
use janua_actors::tenant::TenantRef;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_http::app::App;
use janua_http::browser::language;
use janua_http::call::Call;
use janua_http::capability::AccountPage;
use janua_http::error::{Code, Error};
use janua_http::response::output::{Raw, Response};
use janua_state::frame::command::Rejection;
use janua_state::identity::email_verification::AccountProof;
use serde::Serialize;
use url::Origin;

use super::account::navigation;
use super::cookies::Cookie;
use super::form::address::{self, CONFIRMED, with_query};
use super::form::refusal::Refusal;
use super::form::{self, OTHER_VALUES, VALUES};
use super::form_errors::Question;
use super::frame::{Frame, Offers};
use super::hosted_flow::{HostedFlow, parameter};
use super::person::Person;
use super::steps;
use super::texts::fill;

/// The header that separates a page from the window that opened it.
pub const OPENER_POLICY: HeaderName = HeaderName::from_static("cross-origin-opener-policy");

/// Lifetime of a form in seconds.
const FORM_TTL: u64 = 12 * 3600;

/// Steps of a browser that a mailed link can identify: it requested the link, or it registered the
/// account.
const REQUEST_MARK: &str = "asked";
const REGISTERED: &str = "registered";

/// A hosted page that responds to a request.
pub struct Page {
    pub owner: TenantRef,
    /// Common template data.
    pub frame: Frame,
    /// The pages of extensions that the tenant offers.
    pub(crate) added: Vec<AccountPage>,
    /// Origin of the application that embeds the node, if it uses the browser's own session in this tenant.
    pub(crate) host_origin: Option<Origin>,
    app: Arc<App>,
    /// Value of the cookie [`Cookie::Form`]. No page prints it.
    browser_secret: String,
    has_cookie: bool,
    /// The form that the request has submitted.
    submission: Option<Submission>,
}

/// The values with which a form refers to its page.
struct Submission {
    token: String,
    /// Address of the page.
    page: Option<String>,
    /// Mark of the question that the visitor has confirmed.
    confirmed: Option<String>,
}

impl Page {
    /// Creates the page at `path` for a request.
    pub async fn of(call: &Call, path: &'static str) -> Result<Self, Error> {
        let owner = call.tenant()?.clone();
        Self::of_tenant(call, owner, &call.query, Some(path)).await
    }

    /// Creates the page that a mailed link opens. It belongs to the tenant that issued the token.
    /// For an invalid token it belongs to the tenant of the request, and shows the error.
    ///
    /// Invariant: a mailed link returns to an application only in the browser that requested the
    /// link. An attacker can request a link for another person, with a `state` and a challenge of
    /// the attacker's choice. In the reader's browser the login still works, but without the
    /// redirect.
    pub async fn of_token(
        call: &Call,
        path: &'static str,
        token: &Secret,
        purpose: Purpose,
    ) -> Result<Self, Error> {
        let mut page = Self::of_secret(call, path, token, purpose, &call.query).await?;
        let mark = parameter(&call.query, "browser");
        let is_requested_here = mark.is_some_and(|mark| page.has_mark(REQUEST_MARK, &mark));
        if !is_requested_here {
            page.frame.flow = std::mem::take(&mut page.frame.flow).for_other_browser();
        }
        Ok(page)
    }

    /// Creates a page of the tenant that issued a token, with the parameters of a flow. For an invalid token, it belongs
    /// to the tenant of the request.
    pub async fn of_secret(
        call: &Call,
        path: &'static str,
        token: &Secret,
        purpose: Purpose,
        flow: &str,
    ) -> Result<Self, Error> {
        let owner = match call.tenant_of(token, purpose).await {
            Ok(owner) => owner,
            Err(error) if error.code() == Code::InvalidToken => call.tenant()?.clone(),
            Err(error) => return Err(error),
        };
        Self::of_tenant(call, owner, flow, Some(path)).await
    }

    /// Creates the page that continues a flow from its serialized parameters.
    pub async fn of_flow(call: &Call, flow: &str) -> Result<Self, Error> {
        let owner = call.tenant()?.clone();
        Self::of_tenant(call, owner, flow, None).await
    }

    /// Creates the page of a submitted form, if the form was issued to this browser and its present user.
    pub async fn posted(call: &Call, path: &'static str, token: &str) -> Result<Self, Error> {
        Self::of(call, path).await?.with_form(call, token)
    }

    /// Accepts a form under the same conditions, for a page that was created in another way.
    pub fn with_form(mut self, call: &Call, token: &str) -> Result<Self, Error> {
        form::guard(&call.headers, &self.frame.form_token, token)?;
        self.submission = Some(Submission {
            token: token.into(),
            page: address::page_of("", &call.query),
            confirmed: parameter(&call.query, CONFIRMED),
        });
        Ok(self)
    }

    /// True if the request has submitted a form of a hosted page.
    pub fn is_posted(&self) -> bool {
        self.submission.is_some()
    }

    /// Binds the forms to the values that they can overwrite or end. The page and its handler both call this. The handler
    /// receives an error if the page has shown other values.
    pub fn bind(&mut self, values: &impl Serialize) -> Result<(), Error> {
        let values = serde_json::to_string(values).map_err(Error::internal)?;
        let version = self.mark(&format!("values {values}"));
        self.frame.form_token.push(VALUES);
        self.frame.form_token.push_str(&version);
        match &self.submission {
            Some(sent) if sent.token != self.frame.form_token => Err(form::outdated(OTHER_VALUES)),
            _ => Ok(()),
        }
    }

    /// Lets a form proceed if there are no sentences about its consequences, or if the visitor has confirmed these.
    /// Otherwise the error shows them, above a button with this label.
    pub fn require_confirmed(&self, sentences: Vec<String>, label: &str) -> Result<(), Error> {
        let mark = self.mark(&format!("question {sentences:?}"));
        let confirmed = self.submission.as_ref().and_then(|sent| sent.confirmed.as_ref());
        if sentences.is_empty() || confirmed == Some(&mark) {
            return Ok(());
        }
        Err(Question { mark, label: label.into(), sentences }.into())
    }

    /// Creates a page of a tenant with the serialized parameters of a flow.
    pub async fn of_tenant(
        call: &Call,
        owner: TenantRef,
        flow: &str,
        path: Option<&'static str>,
    ) -> Result<Self, Error> {
        let settings = owner.settings().await?;
        let own_parameters = path.map(|_| address::own_parameters(flow)).unwrap_or_default();
        let mut flow = HostedFlow::of(flow, &settings, &owner.urls().base)?;
        let is_default = call.app.settings.default_tenant.as_ref() == Some(owner.id());
        flow.tenant = (!is_default).then(|| owner.id().clone());
        let chosen = flow.language.as_deref();
        let texts = language::select(&settings.texts, chosen, &call.headers, &settings.mail.locale);
        let cookie = Cookie::Form(owner.id()).of(&call.app, &call.headers);
        let has_cookie = cookie.is_some();
        let draw = || URL_SAFE_NO_PAD.encode(call.app.services.clock.random::<32>());
        let browser_secret = cookie.unwrap_or_else(draw);
        let session = call.session().ok();
        let mut added = call.app.account_pages.clone();
        added.retain(|page| (page.is_offered)(&settings));
        let mut frame = Frame {
            flow,
            path,
            own_parameters,
            form_token: form::token(&browser_secret, &user_of_forms(call, &owner, path)),
            visitor: session.map(|caller| Person::of(&caller.active.user.profile)),
            tenant_path: format!("/tenants/{}", owner.id()),
            offers: Offers::of(&settings, owner.node().mail.can_deliver(&settings.mail)),
            ..Frame::of(&settings, texts)
        };
        frame.add_refusal(&call.app, &call.headers, &call.query, has_cookie);
        let host = call.app.settings.host_application.as_ref().filter(|url| {
            owner.urls().own.url.is_none()
                && !settings.applications.has_origin(&url.origin().ascii_serialization())
        });
        if frame.branding.application.is_none() {
            frame.branding.application = host.map(|url| (url.to_string(), settings.brand().into()));
        }
        let host_origin = host.map(|url| url.origin());
        let app = call.app.clone();
        let mut page = Self {
            owner,
            frame,
            added,
            host_origin,
            app,
            browser_secret,
            has_cookie,
            submission: None,
        };
        if session.is_some() {
            page.frame.navigation = Box::pin(navigation::entries(&page, call)).await?;
        }
        if settings.impersonation.enabled
            && let Some(caller) = Box::pin(page.authenticate(call, Usage::Passive)).await?
            && caller.active.session.is_impersonated()
        {
            let user = caller.active.user.profile.login_name();
            page.frame.impersonation = Some(fill(&page.frame.t.impersonation_banner, "user", user));
        }
        Ok(page)
    }

    /// Returns the browser's session in the tenant of the page.
    ///
    /// Invariant: this read does not update the session's last activity. Some public pages have no rate
    /// limit, so reloading one could otherwise cause unlimited writes.
    pub async fn session(&self, call: &Call) -> Result<Option<SessionCaller>, Error> {
        self.admitted(call, Usage::Passive).await
    }

    /// As [`Self::session`], for a login. It ignores an impersonated session that the endpoint does not accept.
    pub(crate) async fn session_at_login(
        &self,
        call: &Call,
    ) -> Result<Option<SessionCaller>, Error> {
        Ok(self
            .authenticate(call, Usage::Passive)
            .await?
            .filter(|caller| call.admit(caller).is_ok()))
    }

    /// Returns the browser's session, and records the request as its activity. The endpoint needs a rate limit.
    pub async fn visit(&self, call: &Call) -> Result<Option<SessionCaller>, Error> {
        self.admitted(call, Usage::Activity).await
    }

    async fn admitted(&self, call: &Call, usage: Usage) -> Result<Option<SessionCaller>, Error> {
        let caller = self.authenticate(call, usage).await?;
        caller.iter().try_for_each(|caller| call.admit(caller))?;
        Ok(caller)
    }

    /// Returns the browser's session, even if the endpoint does not accept it.
    async fn authenticate(
        &self,
        call: &Call,
        usage: Usage,
    ) -> Result<Option<SessionCaller>, Error> {
        let Some(cookie) = self.session_cookie(call) else { return Ok(None) };
        match self.owner.authenticate_browser(&cookie, usage).await {
            Ok(caller) => Ok(Some(caller)),
            Err(RequestError::Rejected(
                Rejection::InvalidToken | Rejection::SessionExpired | Rejection::SessionRevoked,
                _,
            )) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the context of a request with the device token of this browser.
    pub fn device_context(&self, call: &Call) -> Context {
        call.login_context(Cookie::Device(self.owner.id()).of(&call.app, &call.headers).as_deref())
    }

    /// Returns the context of a login, whose session stays in this browser.
    pub fn login_context(&self, call: &Call) -> Context {
        let redirect = Box::new(self.redirect_after_registration());
        let hosted_login = Some(HostedLogin { cookie: self.session_cookie(call), redirect });
        let mut context = Context { hosted_login, ..self.device_context(call) };
        context.languages.splice(..0, self.frame.flow.language.clone());
        context
    }

    fn session_cookie(&self, call: &Call) -> Option<Secret> {
        Cookie::Session(self.owner.id()).of(&call.app, &call.headers).as_deref().map(Secret::given)
    }

    /// Returns the value that binds a redirect flow to this browser.
    pub fn browser_binding(&self) -> String {
        form::browser_binding(&self.browser_secret)
    }

    /// Returns the parameters of the flow for a mailed link, with the marker of this browser.
    pub fn post_login_redirect(&self) -> PostLoginRedirect {
        let flow = &self.frame.flow;
        let mark = flow.expects_response().then(|| self.mark(REQUEST_MARK));
        PostLoginRedirect { browser: mark, ..flow.post_login_redirect() }
    }

    /// Returns the parameters of the flow for a verification mail to a visitor who has registered or signed in here.
    pub fn redirect_after_registration(&self) -> PostLoginRedirect {
        PostLoginRedirect {
            registered: Some(self.browser_identifier()),
            ..self.post_login_redirect()
        }
    }

    /// Returns the context of a request with a mailed token, with the evidence that this browser uses its account.
    pub async fn mailed_context(&self, call: &Call) -> Result<Context, Error> {
        let session = self.session_at_login(call).await?;
        let account_proof = AccountProof {
            session: session.map(|caller| (caller.user(), caller.session())),
            browser: Some(self.browser_identifier()),
            password: None,
        };
        Ok(Context { account_proof, ..self.login_context(call) })
    }

    fn browser_identifier(&self) -> SecretHash {
        SecretHash::of(&self.mark(REGISTERED))
    }

    /// Returns a value that identifies this browser and one of its steps. No other site can compute it.
    pub(crate) fn mark(&self, done: &str) -> String {
        form::mark(done, &self.browser_secret)
    }

    fn has_mark(&self, done: &str, mark: &str) -> bool {
        self.has_cookie && self.mark(done) == mark
    }

    /// Returns the PKCE code verifier for a redirect flow that this browser has started.
    pub fn verifier(&self) -> String {
        form::verifier(&self.browser_secret)
    }

    /// Rejects a redirect flow that another browser has started. Otherwise an attacker could sign
    /// the visitor in to the attacker's account.
    pub fn check_browser(&self, browser_binding: &str) -> Result<(), Error> {
        if self.has_cookie && self.browser_binding() == browser_binding {
            Ok(())
        } else {
            Err(Error::stale_form())
        }
    }

    /// Renders the template into a response. After a form, it redirects to the page of that form instead.
    pub fn show(&self, status: StatusCode, template: &impl Template) -> Result<Raw, Error> {
        if self.is_posted() { self.show_again() } else { self.show_departure(status, template) }
    }

    /// Redirects to the page of the submitted form, which shows the present state.
    pub fn show_again(&self) -> Result<Raw, Error> {
        let named = self.submission.as_ref().and_then(|sent| sent.page.clone());
        see_other(&named.unwrap_or_else(|| self.frame.address())).map(Raw)
    }

    /// Renders a page that carries a request or a response to another site, also after a form.
    pub fn show_departure(
        &self,
        status: StatusCode,
        template: &impl Template,
    ) -> Result<Raw, Error> {
        let mut response = html(status, &self.frame, template)?;
        if self.frame.flow.pending.is_some() {
            // The site that waits for the login may have opened this page in a popup.
            response.headers_mut().remove(OPENER_POLICY);
        }
        Ok(self.with_form_cookie(response))
    }

    /// Adds the cookie that binds forms and mailed links to this browser, unless it has one.
    pub(crate) fn with_form_cookie(&self, mut response: Response) -> Raw {
        if !self.has_cookie {
            let cookie = Cookie::Form(self.owner.id());
            cookie.set(&self.app, &mut response, &self.browser_secret, FORM_TTL);
        }
        Raw(response)
    }

    /// Redirects to another page of the flow.
    pub fn go_to(&self, path: &str) -> Result<Response, Error> {
        self.go_to_with(path, "")
    }

    /// Redirects to another page of the flow with an additional parameter. That page shows the refusal of this one.
    pub fn go_to_with(&self, path: &str, parameter: &str) -> Result<Response, Error> {
        let refusal = self.frame.refusal.as_ref().map(|it| it.parameter()).unwrap_or_default();
        self.go_to_address(&with_query(&self.frame.flow.with(path, parameter), &refusal))
    }

    /// Redirects to an address. A question that the form has answered ends, so that Back does not ask it again.
    pub fn go_to_address(&self, address: &str) -> Result<Response, Error> {
        let mut response = see_other(address)?;
        if self.submission.as_ref().is_some_and(|sent| sent.confirmed.is_some()) {
            Refusal::forget(&self.app, &mut response)?;
        }
        Ok(response)
    }
}

/// Returns the user for whom the forms of a page act; empty for none. The steps of a login also act for that login.
///
/// The cookies need no verification: the handler authenticates them, and the token only has to change with them.
fn user_of_forms(call: &Call, owner: &TenantRef, path: Option<&str>) -> String {
    let cookie = |cookie: Cookie<'_>| cookie.of(&call.app, &call.headers).unwrap_or_default();
    let session = Secret::given(&cookie(Cookie::Session(owner.id())));
    let user = parse_cookie(owner.number(), &session).map(|session| session.user.to_string());
    let login =
        path.filter(|path| steps::has_page(path)).map(|_| cookie(Cookie::SecondFactor(owner.id())));
    user.into_iter().chain(login).collect()
}

/// Creates a 303 redirect. If the visitor reloads the result, the browser does not submit the form
/// again.
pub fn see_other(address: &str) -> Result<Response, Error> {
    let mut response = Response::default();
    *response.status_mut() = StatusCode::SEE_OTHER;
    let location = HeaderValue::from_bytes(address.as_bytes())
        .map_err(|_| Error::internal("the target of a redirect is no valid header"))?;
    response.headers_mut().insert(LOCATION, location);
    Ok(response)
}

/// Creates the response with a page. Its security policy allows only content from this server,
/// except for the images of the frame and the origin of the product's style sheet. It forbids inline content,
/// framing and forms with other targets.
pub fn html(
    status: StatusCode,
    frame: &Frame,
    template: &impl Template,
) -> Result<Response, Error> {
    let text = template
        .render()
        .map_err(|error| Error::internal(format!("a page could not be rendered: {error}")))?;
    let own = if text.contains("<img src=\"/") { " 'self'" } else { "" };
    let mut response = Response::new(text.into());
    *response.status_mut() = status;
    if let Some(refusal) = &frame.refusal {
        refusal.mark(&mut response);
    }
    let headers = response.headers_mut();
    headers.reserve(20);
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    let language = HeaderValue::from_str(&frame.t.tag)
        .map_err(|_| Error::internal("a language tag is no valid header"))?;
    headers.insert(CONTENT_LANGUAGE, language);
    headers.insert(OPENER_POLICY, HeaderValue::from_static("same-origin"));
    let images: String =
        frame.image_origins().iter().flat_map(|origin| [" ", origin.as_str()]).collect();
    let styles = frame
        .style_origin()
        .map(|origin| format!(" {origin}; font-src {origin}"))
        .unwrap_or_default();
    let policy = format!(
        "default-src 'none'; script-src 'self'; style-src 'self'{styles}; img-src data:{own}{images}; \
         connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
    );
    let policy = HeaderValue::try_from(policy)
        .map_err(|_| Error::internal("the policy of a page is no valid header"))?;
    headers.insert(CONTENT_SECURITY_POLICY, policy);
    Ok(response)
}
