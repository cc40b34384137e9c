//! Responses to a client through the browser: codes, errors (RFC 6749 §4.1.2), SAML responses, and the return after a logout.
//!
//! Invariant: every response to a client goes through [`Departure::send`]. It gives a self-registered client
//! no form post, and a redirect only after this user's grant or click. Anybody can register such a client
//! with any URI, and could otherwise use Janua as an open redirect.

use askama::Template;
use http::header::CONTENT_SECURITY_POLICY;
use http::{HeaderValue, StatusCode};
use janua_actors::runtime::SessionCaller;
use janua_actors::settings::redirect;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_openid_actors::{Callback, OAuthError, Pending, Provider, ResponseMode, redirect_target};
use janua_openid_state::{Client, ClientId};
use janua_pages::frame::Frame;
use janua_pages::hosted_flow::receiver_of;
use janua_pages::page::{Page, see_other};
use janua_pages::texts::{OpenidTexts, fill};
use serde::{Deserialize, Serialize};

use super::outcome::Outcome;
use super::{DecisionForm, views};
use crate::protocol;

/// Path of the page that asks before a redirect.
pub(super) const PATH: &str = "/ui/leave";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Api, show),
        post(PATH, Access::Public, Limit::Api, decide),
    ]
}

/// The cause of the browser's current request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Arrival {
    /// A link or a redirect.
    Navigation,
    /// The form of another site. Browsers omit the cookies from it, but send them after a redirect.
    ForeignForm,
    /// Possibly the form of a hosted page, whose policy forbids a redirect to another site.
    HostedForm,
    /// A `decision` button on a page that names the client's host.
    Decision,
}

/// A response for a registered URI of a client.
#[derive(Serialize, Deserialize)]
pub(super) struct Departure {
    /// The client, if it has registered itself.
    unverified: Option<ClientId>,
    uri: String,
    fields: Vec<(String, String)>,
    mode: ResponseMode,
}

impl Pending for Departure {
    const NAME: &'static str = "departure";
}

#[derive(Template)]
#[template(path = "form_post.html")]
struct FormPost<'a> {
    page: &'a Frame,
    t: &'a OpenidTexts,
    lead: String,
    action: &'a str,
    fields: &'a [(String, String)],
}

#[derive(Template)]
#[template(path = "leave.html")]
struct Question<'a> {
    page: &'a Frame,
    t: &'a OpenidTexts,
    title: String,
}

impl Departure {
    /// Creates a response that has only `state`.
    pub fn new(client: &Client, callback: &Callback) -> Self {
        Self {
            unverified: client.is_self_registered().then_some(client.id),
            uri: redirect_target(&client.settings, &callback.redirect_uri),
            fields: callback.state.iter().map(|state| ("state".into(), state.clone())).collect(),
            mode: callback.mode,
        }
    }

    /// Creates the form with a SAML response (SAML Bindings §3.5).
    pub fn of_saml(callback: &Callback, response: String) -> Self {
        let mut fields = vec![("SAMLResponse".to_owned(), response)];
        fields.extend(callback.state.clone().map(|state| ("RelayState".to_owned(), state)));
        Self { fields, mode: callback.mode, ..Self::of_url(callback.redirect_uri.clone()) }
    }

    /// Creates the redirect to a complete URL of a client that the backend has created.
    pub fn of_url(uri: String) -> Self {
        Self { unverified: None, uri, fields: Vec::new(), mode: ResponseMode::Query }
    }

    /// Adds the code or the error of an authorization. A failure of the server shows its page, which the user can reload.
    pub fn with_result(
        mut self,
        provider: &Provider,
        result: Result<Secret, OAuthError>,
    ) -> Result<Self, Error> {
        let first = match &result {
            Ok(code) => vec![("code", code.expose())],
            Err(OAuthError::Rejected(code, reason)) => {
                vec![("error", code.name()), ("error_description", reason.as_ref())]
            }
            Err(OAuthError::Request(error)) => return Err(error.clone().into()),
        };
        self.fields.splice(..0, first.into_iter().map(|(name, value)| (name.into(), value.into())));
        self.fields.push(("iss".into(), provider.issuer()));
        Ok(self)
    }

    /// Adds a field to the response.
    pub fn add(&mut self, name: &str, value: &str) {
        self.fields.push((name.into(), value.into()));
    }

    /// Returns the host that receives the response.
    pub fn host(&self) -> String {
        receiver_of(&self.uri)
    }

    /// True if the client has registered itself.
    pub fn is_unverified(&self) -> bool {
        self.unverified.is_some()
    }

    /// Sends the browser to the client, or shows the page that asks first. `caller` is the browser's session.
    pub async fn send(
        self,
        mut page: Page,
        caller: Option<&SessionCaller>,
        arrival: Arrival,
    ) -> Result<Raw, Error> {
        let provider = Provider::of(&page.owner)?;
        let is_allowed = match (self.unverified, caller) {
            (None, _) if self.mode == ResponseMode::FormPost => return self.post(&page),
            (None, _) => true,
            _ if arrival == Arrival::Decision => true,
            (Some(client), Some(caller)) => provider.grant(caller.user(), client).await?.is_some(),
            (Some(_), None) => false,
        };
        if is_allowed {
            return self.redirect(&page, arrival);
        }
        page.frame.flow.pending = Some(provider.encrypt_pending(&self, "")?);
        if arrival == Arrival::ForeignForm || page.is_posted() {
            return page.go_to(PATH).map(Raw);
        }
        page.frame.path = Some(PATH);
        let t = &page.frame.t.openid;
        let title = fill(&t.leave_title, "host", &self.host());
        views::show(&page, StatusCode::OK, &Question { page: &page.frame, t, title })
    }

    /// Appends the fields to the URI, whose text stays as it is, and leads there.
    fn redirect(&self, page: &Page, arrival: Arrival) -> Result<Raw, Error> {
        let mut url = self.uri.clone();
        if !self.fields.is_empty() {
            url.push(match self.mode {
                ResponseMode::Fragment => '#',
                _ if url.contains('?') => '&',
                _ => '?',
            });
            url += &redirect::query(self.fields.iter().map(|(name, value)| (&**name, &**value)));
        }
        match arrival {
            Arrival::Navigation | Arrival::ForeignForm => see_other(&url).map(Raw),
            Arrival::HostedForm | Arrival::Decision => {
                let title = &page.frame.t.openid.leaving_title;
                page.redirect_to_site(title, &page.frame.t.leaving_lead, &self.uri, url)
            }
        }
    }

    /// Responds with a form that submits itself (OAuth 2.0 Form Post Response Mode).
    fn post(&self, page: &Page) -> Result<Raw, Error> {
        let frame = &page.frame;
        let t = &page.frame.t.openid;
        let lead = fill(&frame.t.leaving_lead, "host", &self.host());
        let template = FormPost { page: frame, t, lead, action: &self.uri, fields: &self.fields };
        let Raw(mut response) = views::show_without_form(page, StatusCode::OK, &template)?;
        // Browsers apply `form-action` also to the redirects with which the client continues.
        if let Some(policy) = response.headers_mut().get_mut(CONTENT_SECURITY_POLICY) {
            let directives = policy.to_str().unwrap_or_default().split("; ");
            let kept: Vec<_> = directives.filter(|one| !one.starts_with("form-action")).collect();
            *policy = HeaderValue::try_from(kept.join("; "))
                .map_err(|_| Error::internal("the policy of a page is no valid header"))?;
        }
        Ok(Raw(response))
    }
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    resume(&call, Page::of(&call, PATH).await?, Arrival::HostedForm).await
}

async fn decide(call: Call, Form(form): Form<DecisionForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    page.frame.path = None;
    if form.decision != "allow" {
        return Outcome::Stayed.show(&page);
    }
    resume(&call, page, Arrival::Decision).await
}

async fn resume(call: &Call, page: Page, arrival: Arrival) -> Result<Raw, Error> {
    let text = page.frame.flow.pending.as_deref().unwrap_or_default();
    match protocol::provider(call)?.decrypt_pending::<Departure>(text) {
        Some(departure) => departure.send(page, call.session().ok(), arrival).await,
        None => Outcome::Expired.show(&page),
    }
}
