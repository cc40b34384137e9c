//! The browser's part of a login.

use std::io::Read;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::read::DeflateDecoder;
use reqwest::{Method, RequestBuilder, Url};
use serde_json::json;

use super::{Assertion, Connection, attribute};
use crate::browser::{Browser, location, parameter};
use crate::node::{Api, answer};
use crate::oauth_client::encoded;
use crate::response::Response;
use crate::users::Session;

/// Redirect URI of the tenant's application.
pub const APPLICATION: &str = "https://app.example.com/auth/callback";

/// A login that has reached the identity provider.
pub struct Login {
    api: Api,
    connection: Connection,
    /// The browser with the cookie of the flow.
    pub browser: Browser,
    /// The redirect to the provider.
    pub url: Url,
}

impl Login {
    /// The application's `state`.
    pub const STATE: &str = "state-of-the-application";

    /// Starts a login of the application.
    pub async fn start(api: &Api, connection: &Connection) -> Self {
        Self::start_with(api, connection, "").await
    }

    /// Starts a login with further parameters, such as `&tenant_id=…`.
    pub async fn start_with(api: &Api, connection: &Connection, query: &str) -> Self {
        let mut browser = Browser::new(api);
        let id = connection.text("id");
        let state = Self::STATE;
        let path = format!("/auth/sso/{id}?redirect_uri={APPLICATION}&state={state}{query}");
        let url = location(&browser.visit(&path).await);
        Self { browser, ..Self::at(url, api, connection) }
    }

    /// Continues a login that another client has started.
    pub fn at(url: Url, api: &Api, connection: &Connection) -> Self {
        Self { api: api.clone(), connection: connection.clone(), browser: Browser::new(api), url }
    }

    /// Returns the `RelayState`.
    pub fn relay_state(&self) -> String {
        parameter(&self.url, "RelayState")
    }

    /// Returns the XML of the `AuthnRequest`.
    pub fn request(&self) -> String {
        let deflated = STANDARD.decode(parameter(&self.url, "SAMLRequest")).expect("Base64");
        let mut xml = String::new();
        DeflateDecoder::new(&deflated[..]).read_to_string(&mut xml).expect("deflated text");
        xml
    }

    /// Makes an assertion the answer to the request of this login.
    pub fn answered_by(&self, assertion: Assertion) -> Assertion {
        Assertion { request_id: Some(attribute(&self.request(), "ID").into()), ..assertion }
    }

    /// Posts a response to the ACS, without cookies.
    pub async fn post(&self, xml: &str) -> Response {
        answer(form(&self.api, &self.connection, xml, Some(&self.relay_state()))).await
    }

    /// Follows the redirects after a post to the ACS. Returns the `code` or the `error` that the
    /// application receives with its `state`.
    pub async fn follow(&mut self, posted: &Response) -> Result<String, String> {
        let page = self.browser.follow(redirect_target(posted).as_str(), APPLICATION).await;
        assert_eq!(parameter(&page, "state"), Self::STATE, "{page}");
        let code = parameter(&page, "code");
        if code.is_empty() { Err(parameter(&page, "error")) } else { Ok(code) }
    }

    /// Posts a response and completes the login. Returns the session, or the application's `error`.
    pub async fn finish(&mut self, xml: &str) -> Result<Session, String> {
        let posted = self.post(xml).await;
        let code = self.follow(&posted).await?;
        Ok(exchange(&self.api, &code).await)
    }
}

/// Creates the post of a response to the ACS. Its Base64 has line breaks, as that of ADFS.
pub fn form(
    api: &Api,
    connection: &Connection,
    xml: &str,
    relay_state: Option<&str>,
) -> RequestBuilder {
    let lines: Vec<_> = xml.as_bytes().chunks(57).map(|line| STANDARD.encode(line)).collect();
    let response = lines.join("\r\n");
    let mut fields = vec![("SAMLResponse", response.as_str())];
    fields.extend(relay_state.map(|state| ("RelayState", state)));
    api.request(Method::POST, &connection.path_of("acsUrl"))
        .header("Content-Type", "application/x-www-form-urlencoded")
        .header("Origin", "https://idp.example")
        .header("Sec-Fetch-Site", "cross-site")
        .body(encoded(&fields))
}

/// Returns the target of the ACS's redirect, which the browser requests with `GET`.
#[track_caller]
pub fn redirect_target(posted: &Response) -> Url {
    assert!([302, 303].contains(&posted.status), "{} {}", posted.status, posted.text);
    let public_url: Url = "http://localhost:3000".parse().expect("a URL");
    public_url.join(posted.header("location")).expect("a URL")
}

/// Exchanges a login code for its session.
pub async fn exchange(api: &Api, code: &str) -> Session {
    let exchanged = api.post("/auth/oauth/exchange", json!({ "code": code })).await;
    Session::of(api, exchanged.expect_ok(200).data())
}
