//! Responses to a client through the browser (RFC 6749 §4.1.2).

use askama::Template;
use http::header::CONTENT_SECURITY_POLICY;
use http::{HeaderValue, StatusCode};
use janua_base::secret::Secret;
use janua_http::error::Error;
use janua_http::output::Raw;
use janua_openid_actors::{Callback, OAuthError, Provider};
use janua_pages::frame::Frame;
use janua_pages::page::{Page, see_other};
use janua_pages::texts::fill;
use url::{Url, form_urlencoded};

use super::texts::Texts;
use super::views;

/// Sender of an authorization response.
pub(super) struct Responder<'a> {
    pub provider: &'a Provider,
    pub page: &'a Page,
    pub callback: &'a Callback,
    /// True if the browser may have submitted a form of a hosted page. That page's policy forbids a redirect.
    pub follows_form: bool,
}

#[derive(Template)]
#[template(path = "form_post.html")]
struct FormPost<'a> {
    page: &'a Frame,
    t: &'static Texts,
    lead: String,
    action: &'a str,
    fields: &'a [(&'a str, &'a str)],
}

impl Responder<'_> {
    pub fn code(&self, code: &Secret) -> Result<Raw, Error> {
        self.send(&[("code", code.expose())])
    }

    /// Sends an error of the protocol to the client. A failure of the server shows its page, which the user can reload.
    pub fn error(&self, error: OAuthError) -> Result<Raw, Error> {
        match error {
            OAuthError::Rejected(code, reason) => {
                self.send(&[("error", code.as_str()), ("error_description", &reason)])
            }
            OAuthError::Request(error) => Err(error.into()),
        }
    }

    fn send(&self, result: &[(&str, &str)]) -> Result<Raw, Error> {
        let Callback { redirect_uri, state, is_form_post } = self.callback;
        let issuer = self.provider.issuer();
        let mut fields = result.to_vec();
        fields.extend(state.as_deref().map(|state| ("state", state)));
        fields.push(("iss", &issuer));
        if *is_form_post {
            return self.post(&fields);
        }
        let address = with_query(redirect_uri, &fields);
        if self.follows_form { leave(self.page, address) } else { see_other(&address).map(Raw) }
    }

    /// Responds with a form that submits itself (OAuth 2.0 Form Post Response Mode).
    fn post(&self, fields: &[(&str, &str)]) -> Result<Raw, Error> {
        let (frame, action) = (&self.page.frame, self.callback.redirect_uri.as_str());
        let lead = fill(frame.t.leaving_lead, "host", &host(action));
        let template = FormPost { page: frame, t: Texts::of(frame.language), lead, action, fields };
        let Raw(mut response) = views::show_without_form(self.page, StatusCode::OK, &template)?;
        // Browsers apply `form-action` also to the redirects with which the client continues.
        if let Some(policy) = response.headers_mut().get_mut(CONTENT_SECURITY_POLICY) {
            let directives = policy.to_str().unwrap_or_default().split("; ");
            let kept: Vec<_> = directives.filter(|one| !one.starts_with("form-action")).collect();
            *policy = HeaderValue::try_from(kept.join("; ")).map_err(|_| Error::internal())?;
        }
        Ok(Raw(response))
    }
}

/// Leads to a client after a form.
pub(super) fn leave(page: &Page, address: String) -> Result<Raw, Error> {
    let title = Texts::of(page.frame.language).leaving_title;
    page.redirect_to_site(title, page.frame.t.leaving_lead, &address, address.clone())
}

/// Appends parameters to a registered URI, whose text stays as it is.
pub(super) fn with_query(uri: &str, parameters: &[(&str, &str)]) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(parameters).finish();
    let separator = if uri.contains('?') { '&' } else { '?' };
    format!("{uri}{separator}{query}")
}

/// Returns the part of a URI that tells a user its recipient. A private scheme selects a program, so it is included.
pub(super) fn host(uri: &str) -> String {
    let Ok(url) = Url::parse(uri) else { return String::new() };
    let host = url.host_str().unwrap_or_default();
    match url.scheme() {
        "https" | "http" => host.into(),
        scheme => format!("{scheme}://{host}"),
    }
}
