//! A page of the console that the server renders. It reads no record, so it also opens without a quorum.

use askama::Template;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::SET_COOKIE;
use http::{HeaderMap, HeaderValue, StatusCode};
use janua_actors::request::context::{Context, HostedLogin};
use janua_actors::session::{LoggedIn, MAX_COOKIE_LIFETIME, SessionCookie};
use janua_http::browser::language;
use janua_http::call::Call;
use janua_http::caller::ConsoleCookie;
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_pages::form;
use janua_pages::form::address::{target, with_query};
use janua_pages::frame::Frame;
use janua_pages::hosted_flow::parameter;
use janua_pages::page::{html, see_other};
use janua_pages::texts::Catalogue;
use url::form_urlencoded;

use crate::assets::Bundle;

/// Lifetime of a form in seconds.
const FORM_TTL: u64 = 12 * 3600;

/// Data that every template of the console receives.
pub struct Page {
    /// Language, form token and errors, for the parts of the hosted pages.
    pub frame: Frame,
    /// Address of the console, relative to this page.
    pub root: String,
    /// Directory of the static files, relative to the console.
    pub assets: String,
    /// Query or fragment of the console's view that follows the login.
    view: String,
    /// The language that the visitor has chosen.
    chosen: Option<String>,
    /// Value of the cookie that binds forms to the browser.
    browser_secret: String,
    has_cookie: bool,
}

impl Page {
    /// Creates a page without a form.
    pub fn new(query: &str, headers: &HeaderMap) -> Self {
        let catalogue = Catalogue::default();
        let chosen =
            parameter(query, "lang").and_then(|tag| Some(catalogue.find(&tag)?.tag.clone()));
        let texts = language::select(&catalogue, chosen.as_deref(), headers, "");
        let is_view = |view: &String| {
            view.starts_with(['?', '#']) && view.bytes().all(|byte| byte.is_ascii_graphic())
        };
        Self {
            frame: Frame::plain(texts),
            root: "./".into(),
            assets: Bundle::for_page().directory(),
            view: parameter(query, "return").filter(is_view).unwrap_or_default(),
            chosen,
            browser_secret: String::new(),
            has_cookie: false,
        }
    }

    /// Creates the page of a request.
    pub fn of(call: &Call) -> Self {
        let mut page = Self::new(&call.query, &call.headers);
        let cookie = ConsoleCookie::Form.of(&call.app, &call.headers);
        page.has_cookie = cookie.is_some();
        page.browser_secret = match cookie {
            Some(cookie) => cookie.expose().into(),
            None => URL_SAFE_NO_PAD.encode(call.app.services.clock.random::<32>()),
        };
        let administrator = call.administrator().map(|one| one.id.to_string()).unwrap_or_default();
        page.frame.form_token = form::token(&page.browser_secret, &administrator);
        page.frame.add_refusal(&call.app, &call.headers, &call.query, page.has_cookie);
        page
    }

    /// Creates the page of a submitted form, if the form was issued to this browser.
    pub fn posted(call: &Call, token: &str) -> Result<Self, Error> {
        let page = Self::of(call);
        form::guard(&call.headers, &page.frame.form_token, token)?;
        Ok(page)
    }

    /// Returns the address of another page, with the language and the view of this one.
    pub fn to(&self, name: &str) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.extend_pairs(self.chosen.as_ref().map(|tag| ("lang", tag)));
        if !self.view.is_empty() {
            query.append_pair("return", &self.view);
        }
        with_query(&format!("{}{name}", self.root), &query.finish())
    }

    /// Returns the address of another page with a further parameter.
    pub fn to_with(&self, name: &str, parameter: &str, value: &str) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        with_query(&self.to(name), &query.append_pair(parameter, value).finish())
    }

    /// Returns the target of a form that is sent to `name`, on the page with this address.
    pub fn action(&self, name: &str, address: impl AsRef<str>) -> String {
        target(&self.to(name), address.as_ref())
    }

    /// Returns the address of the login page that explains the need for a recent login.
    pub fn to_reauthentication(&self) -> String {
        self.to_with("sign-in", "reauthenticate", "1")
    }

    /// Returns the address of the view from which the visitor has come.
    pub fn console(&self) -> String {
        format!("{}{}", self.root, self.view)
    }

    /// Renders a template into a response.
    pub fn show(&self, call: &Call, template: &impl Template) -> Result<Raw, Error> {
        let mut response = html(StatusCode::OK, &self.frame, template)?;
        if !self.has_cookie
            && let Some(cookie) = ConsoleCookie::Form.set(&call.app, &self.browser_secret, FORM_TTL)
        {
            response.headers_mut().append(SET_COOKIE, cookie);
        }
        Ok(Raw(response))
    }

    /// Stores the new cookie of a session, and redirects to the console.
    pub fn resume(&self, call: &Call, cookie: Option<SessionCookie>) -> Result<Raw, Error> {
        self.redirect(vec![session_cookie(call, cookie)?])
    }

    /// Does the same after a login, and also stores the device token.
    pub fn enter(&self, call: &Call, logged_in: LoggedIn) -> Result<Raw, Error> {
        self.redirect(login_cookies(call, logged_in)?)
    }

    fn redirect(&self, cookies: Vec<HeaderValue>) -> Result<Raw, Error> {
        let mut response = see_other(&self.console())?;
        for cookie in cookies {
            response.headers_mut().append(SET_COOKIE, cookie);
        }
        Ok(Raw(response))
    }
}

fn session_cookie(call: &Call, cookie: Option<SessionCookie>) -> Result<HeaderValue, Error> {
    let cookie = cookie.ok_or_else(|| Error::internal("a login to the console has no cookie"))?;
    ConsoleCookie::Session
        .set(&call.app, cookie.secret.expose(), cookie.lifetime.as_secs())
        .ok_or_else(|| Error::internal("the session cookie is no valid header"))
}

/// Returns the `Set-Cookie` headers of a login: the session, and the device token if there is a new one.
pub fn login_cookies(call: &Call, logged_in: LoggedIn) -> Result<Vec<HeaderValue>, Error> {
    let mut cookies = vec![session_cookie(call, logged_in.cookie)?];
    if let Some(token) = logged_in.device_token {
        let cookie =
            ConsoleCookie::Device.set(&call.app, token.expose(), MAX_COOKIE_LIFETIME.as_secs());
        cookies
            .push(cookie.ok_or_else(|| Error::internal("the device cookie is no valid header"))?);
    }
    Ok(cookies)
}

/// Returns the context of a login, which continues the session of this browser.
pub fn login_context(call: &Call) -> Context {
    let cookie = ConsoleCookie::Session.of(&call.app, &call.headers);
    Context {
        hosted_login: Some(HostedLogin { cookie, redirect: Box::default() }),
        device_token: ConsoleCookie::Device.of(&call.app, &call.headers).map(|token| token.hash()),
        ..call.context()
    }
}
