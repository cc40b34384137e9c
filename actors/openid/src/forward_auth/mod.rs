//! Forward authentication: the check of each request that a reverse proxy receives for an application.
//!
//! Invariant: each check reads the token family behind the cookie, and all records on which it depends. A
//! logout or a suspension therefore takes effect at the next request, although the cookie is still there.

mod headers;
mod login;
pub(crate) mod rules;

use std::net::IpAddr;
use std::sync::Arc;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::session::Usage;
use janua_base::refresh_token::RefreshToken;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_openid_state::{
    Client, Denial, EndRejectedFamily, Family, ForwardAuth, GroupLimits, Groups, Verdict, scopes,
};
use janua_state::identity::organizations::Timeouts;
use janua_state::identity::sessions::{RecordVisit, Session};

pub use self::headers::IdentityHeaders;
pub use self::login::LoginState;
use crate::Provider;

/// The scopes of each login, beside the default scopes of the client.
const SCOPES: [&str; 4] = [scopes::OPENID, scopes::PROFILE, scopes::EMAIL, scopes::GROUPS];

/// An application behind a proxy, as of one request.
pub struct ProxiedSite {
    provider: Provider,
    /// The client, which may be disabled. Its field `forwardAuth` is in `settings`.
    pub client: Arc<Client>,
    pub settings: ForwardAuth,
}

/// The result of the check of a cookie or an access key.
pub enum VisitorCheck {
    Accepted(IdentityHeaders),
    /// The user is admitted, but the identity header with this name does not fit.
    TooLarge(String),
    /// The access rule denies the login.
    Denied,
    /// The family has ended for another reason, or the key is invalid.
    Ended,
}

impl ProxiedSite {
    /// Finds the client with a `client_id`, if it has forward authentication.
    pub async fn find(provider: Provider, client_id: &str) -> Result<Option<Self>, RequestError> {
        let found = provider.read(|view| Client::find(view, client_id));
        let Some(client) = found.await?.map(Arc::new) else { return Ok(None) };
        Ok(client.settings.forward_auth.clone().map(|settings| Self { provider, client, settings }))
    }

    /// Finds the family that has issued a cookie. It may have ended.
    pub async fn family_of(&self, cookie: &str) -> Result<Option<Family>, RequestError> {
        let token = RefreshToken::parse_as(Purpose::ForwardCookie, &Secret::given(cookie));
        let Some(token) = token else { return Ok(None) };
        let key = (token.user, (self.client.id, token.session));
        let found = self.provider.read(|view| view.get::<Family>(key)).await?;
        Ok(found.filter(|it| it.authorization.is_for_cookie && it.token == token.secrets.hashes()))
    }

    /// Checks one request. `address` is that of the browser, if a trusted proxy has reported it.
    ///
    /// Invariant: a rejected token family is ended in the log before the check reports it. Otherwise the
    /// cookie would work again, for example after an access rule is relaxed.
    pub async fn check(
        &self,
        family: &Family,
        address: Option<IpAddr>,
    ) -> Result<VisitorCheck, RequestError> {
        let provider = &self.provider;
        let client = &self.client.settings;
        // The user can add this scope to the authorization request, so only the client's settings count.
        let has_organization = client.organization.is_some()
            || client.default_scopes.iter().any(|name| name == scopes::ORGANIZATION);
        let granted = has_organization
            .then(|| scopes::ORGANIZATION.to_owned())
            .filter(|name| !self.client.is_denied_scope(name));
        let mut known = Some(&self.client);
        loop {
            let checked = provider.check(|view| {
                let now = provider.now();
                let live = family.live_at(view, known, address, now)?;
                let user = live.claims(view, granted.as_slice(), now)?;
                let groups = if self.client.is_denied_scope(scopes::GROUPS) {
                    Groups::default()
                } else {
                    live.groups(view, GroupLimits::TOKEN, now)?
                };
                let is_outdated = live.timeouts.needs_activity(&live.session, &live.user, now);
                Ok((live.timeouts, live.session, is_outdated, user, groups))
            });
            if let Verdict::Accepted((timeouts, session, is_outdated, user, groups)) =
                checked.await?
            {
                return match self.record_activity(&session, &timeouts, is_outdated).await {
                    Ok(()) => self.identify(&user, groups).await,
                    Err(RequestError::Rejected(..)) => Ok(VisitorCheck::Ended),
                    Err(error) => Err(error),
                };
            }
            let end = EndRejectedFamily { key: family.key(), address };
            if family.is_refused || provider.tenant.propose(&Context::system(), end).await? {
                let is_denied =
                    provider.read(|view| family.is_denied_at(view, &self.client, address));
                return Ok(if is_denied.await? {
                    VisitorCheck::Denied
                } else {
                    VisitorCheck::Ended
                });
            }
            // A concurrent request has extended the session, or changed the rule.
            known = None;
        }
    }

    /// Checks one request with a personal access key.
    pub async fn check_key(
        &self,
        key: SecretHash,
        address: Option<IpAddr>,
    ) -> Result<VisitorCheck, RequestError> {
        let now = self.provider.now();
        match self.provider.check(|view| self.client.user_of_key(view, key, address, now)).await? {
            Verdict::Accepted((user, values)) => {
                self.identify(&user, Groups { values, has_overage: false }).await
            }
            Verdict::Denied(Denial::Refused) => Ok(VisitorCheck::Denied),
            Verdict::Denied(_) => Ok(VisitorCheck::Ended),
        }
    }

    /// Delays the idle timeouts of a session, and extends a sliding one. Most requests have nothing to record.
    async fn record_activity(
        &self,
        session: &Session,
        timeouts: &Timeouts,
        is_outdated: bool,
    ) -> Result<(), RequestError> {
        let tenant = &self.provider.tenant;
        let now = self.provider.now();
        if is_outdated || !timeouts.allows_lost_activity(session, now) {
            Box::pin(tenant.check(session.user, session.id, Usage::Activity)).await?;
        }
        let tokens = &tenant.settings().await?.tokens;
        let visit = RecordVisit { sliding_ttl_ms: Some(tokens.session_ttl * 1000) };
        if tokens.sliding_session && visit.is_outdated(session, timeouts, now) {
            tenant.record_visit(session.user, session.id, visit).await?;
        }
        Ok(())
    }
}
