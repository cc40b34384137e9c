//! The session of a browser, and its cookie: `bs_<tenant>_<user, session and secret, base64url>`.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::encryption;
use janua_base::ids::{SessionId, TenantNumber, UserId};
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::identity::sessions::{
    BrowserLogin, NewCookie, PresentedCookie, RecordVisit, Session,
};
use zeroize::Zeroizing;

use crate::error::RequestError;
use crate::request::context::{Context, HostedLogin};
use crate::runtime::SessionCaller;
use crate::session::Usage;
use crate::tenant::TenantRef;

/// The longest lifetime that browsers accept for a cookie (RFC 6265bis §5.5).
pub const MAX_COOKIE_LIFETIME: Duration = Duration::from_secs(400 * 24 * 3600);

/// The cookie of a browser's session, after a login.
#[derive(Debug, Clone)]
pub struct SessionCookie {
    pub user: UserId,
    pub session: SessionId,
    /// Value of the cookie.
    pub secret: Secret,
    /// Hash of its secret.
    pub hash: SecretHash,
    pub lifetime: Duration,
    /// Value of a second cookie, if a login has issued a device token.
    pub device_token: Option<Secret>,
}

impl TenantRef {
    /// Authenticates a browser by its cookie.
    pub async fn authenticate_browser(
        &self,
        cookie: &Secret,
        usage: Usage,
    ) -> Result<SessionCaller, RequestError> {
        let PresentedCookie { user, session, hash } =
            parse_cookie(self.number(), cookie).ok_or(Rejection::InvalidToken)?;
        let tokens = &self.settings().await?.tokens;
        let visit = RecordVisit {
            sliding_ttl_ms: tokens.sliding_session.then_some(tokens.session_ttl * 1000),
        };
        let records = self.read().await?;
        let view = self.0.view(&records);
        let found = view.get::<Session>((user, session))?;
        let found = found.filter(|found| found.cookie() == Some(hash));
        let found = found.ok_or(Rejection::InvalidToken)?;
        let is_due = match visit.is_due(&view, &found, self.0.node.clock.now()) {
            // The visitor must sign in again, with the connection, a second factor or the directory.
            Err(ApplyError::Rejected(
                Rejection::SsoRequired
                | Rejection::MfaRequired
                | Rejection::ReauthenticationRequired,
            )) => {
                return Err(Rejection::InvalidToken.into());
            }
            is_due => is_due?,
        };
        let active = self.check(user, session, usage).await?;
        // A login may have replaced the cookie between the two reads.
        if active.session.cookie() != Some(hash) {
            return Err(Rejection::InvalidToken.into());
        }
        if is_due && usage == Usage::Activity {
            self.record_visit(user, session, visit).await?;
        }
        Ok(SessionCaller { tenant: self.clone(), active, token_expires: None })
    }

    /// Extends a session. The request is a read, so it continues if the visit lacks space.
    pub async fn record_visit(
        &self,
        user: UserId,
        session: SessionId,
        visit: RecordVisit,
    ) -> Result<(), RequestError> {
        match self.propose(&Context::system().in_session(user, session), visit).await {
            Err(RequestError::Rejected(rejection, _)) if rejection.is_lack_of_space() => Ok(()),
            recorded => recorded,
        }
    }

    /// Creates the replacement for the cookie of the caller's browser. Returns the cookie only to that browser.
    pub async fn new_cookie(
        &self,
        caller: &SessionCaller,
    ) -> Result<(NewCookie, Option<SessionCookie>), RequestError> {
        self.new_cookie_for(caller, self.new_id(SessionId::new)).await
    }

    /// As [`Self::new_cookie`], for a session with this id.
    pub async fn new_cookie_for(
        &self,
        caller: &SessionCaller,
        session: SessionId,
    ) -> Result<(NewCookie, Option<SessionCookie>), RequestError> {
        let seed = self.new_secret(Purpose::RefreshToken);
        let cookie = self.session_cookie(caller.user(), session, &seed).await?;
        let hash = cookie.hash;
        let presented = caller.cookie();
        Ok((NewCookie { session, hash, presented }, presented.and(Some(cookie))))
    }

    /// Creates the part of a new session that binds it to the browser.
    pub(super) fn browser_login(&self, login: &HostedLogin, seed: &Secret) -> BrowserLogin {
        let presented =
            login.cookie.as_ref().and_then(|cookie| parse_cookie(self.number(), cookie));
        BrowserLogin { cookie: SecretHash::of_bytes(&*cookie_secret(seed)), presented }
    }

    /// Creates the cookie of a login.
    ///
    /// Decision: the cookie of a sliding session has the maximum lifetime. An application can extend the
    /// session without a request from the browser, so a shorter cookie would expire while its session is
    /// still valid.
    pub async fn session_cookie(
        &self,
        user: UserId,
        session: SessionId,
        seed: &Secret,
    ) -> Result<SessionCookie, RequestError> {
        let tokens = &self.settings().await?.tokens;
        let ttl = Duration::from_secs(tokens.session_ttl);
        let lifetime = if tokens.sliding_session { MAX_COOKIE_LIFETIME } else { ttl };
        let secret = cookie_secret(seed);
        let parts: [&[u8]; 3] = [user.as_bytes(), session.as_bytes(), &*secret];
        let mut text = Zeroizing::new(cookie_prefix(self.number()));
        URL_SAFE_NO_PAD.encode_string(Zeroizing::new(parts.concat()), &mut text);
        Ok(SessionCookie {
            user,
            session,
            secret: Secret::given(&text),
            hash: SecretHash::of_bytes(&*secret),
            lifetime,
            device_token: None,
        })
    }
}

/// Parses the cookie of a session in a tenant. It verifies nothing.
pub fn parse_cookie(tenant: TenantNumber, cookie: &Secret) -> Option<PresentedCookie> {
    let text = cookie.expose().strip_prefix(&cookie_prefix(tenant))?;
    let bytes = Zeroizing::new(URL_SAFE_NO_PAD.decode(text).ok()?);
    let (user, rest) = bytes.split_first_chunk()?;
    let (session, secret) = rest.split_first_chunk()?;
    let user = UserId::from_bytes(*user);
    let session = SessionId::from_bytes(*session);
    Some(PresentedCookie { user, session, hash: SecretHash::of_bytes(secret) })
}

fn cookie_prefix(tenant: TenantNumber) -> String {
    format!("bs_{tenant}_")
}

/// Derives the secret of a cookie from the recorded secret of its login, so that a retried login sets the same cookie.
/// The cookie reveals no refresh token.
fn cookie_secret(seed: &Secret) -> Zeroizing<[u8; 32]> {
    Zeroizing::new(encryption::mac(seed.expose().as_bytes(), b"janua cookie"))
}
