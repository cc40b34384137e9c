//! Redirect after a login: to the application, the account page or the next step.

use http::header::REFRESH;
use http::{HeaderValue, StatusCode};
use janua_actors::runtime::SessionCaller;
use janua_actors::session::{MAX_COOKIE_LIFETIME, SessionCookie};
use janua_actors::settings::redirect::ReturnUrl;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::response::output::{Raw, Response};
use janua_identity::mfa::LoginResult;
use janua_identity::sessions::{BrowserSession, RevokedSessions};
use url::Url;

use super::cookies::Cookie;
use super::invitation;
use super::notice::{Anchor, Notice};
use super::page::{Page, see_other};
use super::texts::fill;

impl Page {
    /// Continues after the first factor or a step.
    pub async fn continue_login(
        &self,
        call: &Call,
        login_result: LoginResult,
    ) -> Result<Raw, Error> {
        match login_result {
            LoginResult::LoggedIn(signed_in) => {
                let cookie = signed_in
                    .cookie
                    .ok_or_else(|| Error::internal("a login on a hosted page has no cookie"))?;
                if signed_in.password_removed && self.frame.offers.password {
                    let response = self.go_to_with("/ui/password", "removed=1")?;
                    return Ok(self.keep_session(call, response, &cookie));
                }
                self.signed_in(call, &cookie).await
            }
            LoginResult::Unfinished(login) => {
                let mut response = self.go_to(super::steps::next_page(&login.steps))?;
                let seconds = login.expires.since(call.app.services.clock.now()).as_secs();
                Cookie::SecondFactor(self.owner.id()).set(
                    &call.app,
                    &mut response,
                    login.temp_token.expose(),
                    seconds,
                );
                Ok(Raw(response))
            }
        }
    }

    /// Continues the flow after a completed login.
    pub async fn signed_in(&self, call: &Call, cookie: &SessionCookie) -> Result<Raw, Error> {
        let Raw(response) = self
            .continue_in_session(call, (cookie.user, cookie.session, Some(cookie.hash)))
            .await?;
        Ok(self.keep_session(call, response, cookie))
    }

    /// Stores the cookie of the browser's session, and the device token of its login.
    pub fn keep_session(&self, call: &Call, mut response: Response, cookie: &SessionCookie) -> Raw {
        let value = cookie.secret.expose();
        let seconds = cookie.lifetime.as_secs();
        Cookie::Session(self.owner.id()).set(&call.app, &mut response, value, seconds);
        if let Some(token) = &cookie.device_token {
            let seconds = MAX_COOKIE_LIFETIME.as_secs();
            Cookie::Device(self.owner.id()).set(&call.app, &mut response, token.expose(), seconds);
        }
        Cookie::SecondFactor(self.owner.id()).clear(&call.app, &mut response);
        Raw(response)
    }

    /// Redirects to the account page after a request that has ended the other sessions.
    pub(crate) fn after_revocation(
        &self,
        call: &Call,
        revoked: RevokedSessions,
        parameter: &str,
    ) -> Result<Raw, Error> {
        let response = self.go_to_with("/ui/account", parameter)?;
        Ok(self.with_new_cookie(call, response, revoked.cookie))
    }

    /// Adds the cookie with which a request has replaced that of the browser, if there is one.
    pub(crate) fn with_new_cookie(
        &self,
        call: &Call,
        response: Response,
        cookie: Option<SessionCookie>,
    ) -> Raw {
        match cookie {
            Some(cookie) => self.keep_session(call, response, &cookie),
            None => Raw(response),
        }
    }

    /// Continues the flow with the session of the browser's cookie.
    pub async fn continue_flow(&self, call: &Call, caller: &SessionCaller) -> Result<Raw, Error> {
        self.continue_in_session(call, (caller.user(), caller.session(), caller.cookie())).await
    }

    async fn continue_in_session(
        &self,
        call: &Call,
        session: BrowserSession,
    ) -> Result<Raw, Error> {
        let flow = &self.frame.flow;
        match self.redirect_target() {
            Some(redirect) => self.redirect_with_code(call, redirect, session, None).await,
            None if flow.selects_organization() && !self.has_earlier_page() => {
                Box::pin(self.return_in_organization(call, flow, session)).await
            }
            None => self.go_to_next_page(call, session).await,
        }
    }

    /// Returns the application at which the flow continues now; `None` if a hosted page comes first.
    pub(crate) fn redirect_target(&self) -> Option<&ReturnUrl> {
        let flow = &self.frame.flow;
        flow.redirect.as_ref().filter(|_| !self.has_earlier_page() && flow.return_to.is_none())
    }

    /// True if a hosted page precedes the end of the flow.
    fn has_earlier_page(&self) -> bool {
        let flow = &self.frame.flow;
        flow.provider.is_some()
            || flow.return_page.as_deref().is_some_and(|path| path != super::application::PATH)
    }

    /// Redirects to the hosted page that follows a login: the page that links a provider, the page that required the
    /// login, `return_to`, the invitation for which the visitor has signed in, else the account.
    async fn go_to_next_page(&self, call: &Call, session: BrowserSession) -> Result<Raw, Error> {
        let mut flow = self.frame.flow.clone();
        let return_page = flow.return_page.take();
        // Otherwise the next login in this tab would begin with the same address.
        flow.login_hint = None;
        let path = match return_page.as_deref() {
            _ if flow.provider.is_some() => "/ui/link",
            Some(super::arrival::PATH) => {
                match Box::pin(self.arrive_from_tile(call, session.0, session.1)).await? {
                    Some(response) => return Ok(response),
                    None => "/ui/account",
                }
            }
            Some(path) => path,
            None if flow.return_to.is_some() => return see_other(&flow.next_page()).map(Raw),
            None => match Cookie::Invitation(self.owner.id()).of(&call.app, &call.headers) {
                Some(token) => {
                    return Box::pin(invitation::resume(self, call, session, &token)).await;
                }
                None => "/ui/account",
            },
        };
        see_other(&flow.to(path)).map(Raw)
    }

    /// Redirects the browser to another site. The response is a page with an immediate refresh,
    /// which needs no script (WCAG 2.2, technique G110). Reason: browsers apply `form-action` to
    /// the redirects after a form, including all further ones.
    pub fn redirect_to_site(
        &self,
        title: &str,
        lead: &str,
        site: &str,
        address: String,
    ) -> Result<Raw, Error> {
        let t = &self.frame.t;
        let url = Url::parse(site).ok();
        // The URL of a native application may have a scheme and no host.
        let host = url.as_ref().map_or("", |url| url.host_str().unwrap_or(url.scheme()));
        let refresh = HeaderValue::try_from(format!("0;url={address}").into_bytes());
        let link = Anchor { address, label: t.continue_.clone() };
        let lead = fill(lead, "host", host);
        let page = Notice::new(&self.frame, title, [lead]).with(link);
        let Raw(mut response) = self.show_departure(StatusCode::OK, &page)?;
        response.headers_mut().insert(
            REFRESH,
            refresh.map_err(|_| Error::internal("the target of a redirect is no valid header"))?,
        );
        Ok(Raw(response))
    }
}
