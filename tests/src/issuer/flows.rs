//! Complete flows at an issuer, through the API and through the hosted pages.

use serde_json::{Value, json};
use url::{Position, Url};

use super::Issuer;
use crate::browser::{location, parameter};
use crate::node::Api;
use crate::visitor::Visitor;
use crate::{Browser, Response, Session};

/// The page to which these flows return. The tenant must list it in `redirectUrls`.
pub const PAGE: &str = "https://app.example.com/auth/callback";

impl Issuer {
    /// Starts a login with a provider or connection. Returns path and body of the request that completes it.
    pub async fn callback(&self, api: &Api, provider: &str, claims: &Value) -> (String, Value) {
        let start = format!("/auth/oauth/{provider}?redirect_uri={PAGE}");
        self.callback_of(&location(&Browser::new(api).visit(&start).await), provider, claims)
    }

    /// Logs in by redirects. Returns the one-time code that the page receives.
    pub async fn login_code(&self, api: &Api, provider: &str, claims: &Value) -> String {
        let mut browser = Browser::new(api);
        let start = browser.visit(&format!("/auth/oauth/{provider}?redirect_uri={PAGE}")).await;
        let back = self.approve(&location(&start), claims);
        parameter(&location(&browser.asks(back.as_str()).await), "code")
    }

    /// Links an account to the user of a session.
    pub async fn link(&self, session: &Session, provider: &str, claims: &Value) {
        self.try_link(session, provider, claims).await.expect_ok(200);
    }

    /// Returns the answer to the callback of such a link.
    pub async fn try_link(&self, session: &Session, provider: &str, claims: &Value) -> Response {
        let started = session
            .post(&format!("/auth/oauth/{provider}/link"), json!({ "redirectUri": PAGE }))
            .await;
        let url = started.expect_ok(200).text_of("authorizationUrl").parse().expect("a URL");
        let (path, body) = self.callback_of(&url, provider, claims);
        session.post(&path, body).await
    }

    /// Signs in with the first provider of the hosted page that a visitor has opened.
    pub async fn sign_in(&self, visitor: &mut Visitor, claims: &Value) {
        visitor.submit("/ui/provider", &[]).await;
        let back = self.approve(&visitor.redirect_target().parse().expect("a URL"), claims);
        visitor.receive(visitor.request(reqwest::Method::GET, &back[Position::BeforePath..])).await;
        let page = location(&visitor.page);
        visitor.go_to(&page[Position::BeforePath..]).await;
    }

    fn callback_of(&self, url: &Url, provider: &str, claims: &Value) -> (String, Value) {
        let back = self.approve(url, claims);
        let body = json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") });
        (format!("/auth/oauth/{provider}/callback"), body)
    }
}
