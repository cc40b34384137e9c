//! Records of active and ended sessions, with their indexes and reads.

use janua_base::codec::Since;
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, CredentialId, DeviceId, OrganizationId, SessionId, UserId};
use janua_base::named_enum;
use janua_base::refresh_token::TokenHashes;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::Origin;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::applications::records::AdmittedLogin;

/// Authentication method of a login (RFC 8176). Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Method {
    /// `pwd`
    Password,
    /// `otp`: a code of an authenticator app (RFC 6238).
    Totp,
    /// `otp`: a backup code, for users who have lost the other factor.
    BackupCode,
    /// `pop`: a passkey that has verified its user.
    Passkey,
    /// `email`: a link that was sent to their address.
    MagicLink,
    /// `fed`: another identity provider authenticated the user.
    Federated,
    /// `email`: a code that was sent to their address.
    EmailCode,
    /// The provider has `trustMfa`. It meets the rules of the tenant and of its clients.
    ProviderMfa,
    /// A device token has replaced the second factor. It meets only the rules of the tenant.
    RememberedDevice,
    /// The link of an impersonation. No rule for login methods or second factors applies to it.
    Impersonation,
}

impl Method {
    /// True if the method is a second factor. A passkey that has verified its user is two factors in one.
    pub const fn is_second_factor(self) -> bool {
        matches!(self, Self::Totp | Self::BackupCode | Self::Passkey)
    }

    /// The `amr` claim of a login (RFC 8176 §2).
    pub fn amr(methods: &[Self]) -> Vec<&'static str> {
        let names = methods.iter().filter_map(|method| match method {
            Self::Password => Some("pwd"),
            Self::Totp | Self::BackupCode => Some("otp"),
            Self::Passkey => Some("pop"),
            Self::MagicLink | Self::EmailCode => Some("email"),
            Self::Federated => Some("fed"),
            Self::ProviderMfa | Self::RememberedDevice | Self::Impersonation => None,
        });
        let is_mfa = methods.iter().any(|method| method.is_second_factor());
        let mut names: Vec<_> = names.chain(is_mfa.then_some("mfa")).collect();
        names.dedup();
        names
    }

    /// The name that events and clients use.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Password => "password",
            Self::Totp => "totp",
            Self::BackupCode => "backup_code",
            Self::Passkey => "passkey",
            Self::MagicLink => "magic_link",
            Self::EmailCode => "email_code",
            Self::Federated | Self::ProviderMfa => "oauth",
            Self::RememberedDevice => "device",
            Self::Impersonation => "impersonation",
        }
    }
}

/// One factor of a user. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum FactorId {
    /// The authenticator app of this generation, with its backup codes.
    App(u32),
    Passkey(CredentialId),
}

/// An active session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    /// Id of the session, the `sid` of its tokens.
    pub id: SessionId,
    pub user: UserId,
    /// The device of the login.
    pub device: DeviceId,
    /// Address and user agent of the login.
    pub origin: Origin,
    /// The authentication methods of the login.
    pub methods: Vec<Method>,
    /// The connection with its organization, if the login was a single sign-on.
    pub connection: Option<(OrganizationId, ConnectionId)>,
    /// The name of the provider or connection with which the session ends, and the time of that login.
    pub provider: Option<(String, Timestamp)>,
    /// The organization in which the session acts, if the user has selected one.
    pub organization: Option<OrganizationId>,
    /// True if its tokens name no organization until the user selects one, not even the only one.
    pub is_personal: bool,
    /// The organizations whose `sessionTimeout` has elapsed between two activities.
    pub timed_out: Vec<OrganizationId>,
    pub holder: Holder,
    /// Id of the key or administrator who acts as the user. Derived sessions inherit it.
    pub impersonator: Option<String>,
    pub created: Timestamp,
    /// Time of the login. A browser may log in again, and an application inherits the login of its browser.
    pub authenticated: Timestamp,
    /// `auth_time`: the same time, or the earlier one that an upstream provider has reported.
    pub auth_time: Timestamp,
    /// Time of the last factor that the session has presented or set up since its login.
    pub stepped_up: Option<Timestamp>,
    /// Time of the last use, with a resolution of some minutes.
    pub last_active: Timestamp,
    /// Time of expiry.
    pub expires: Timestamp,
    /// Hashes of the current refresh token.
    pub token: TokenHashes,
    /// The last rotation, for clients that did not receive its response.
    pub rotation: Option<Rotation>,
    /// The last factor that the session has presented or set up, at its login or since.
    #[serde(with = "Since::<4>")]
    pub factor: Option<FactorId>,
}

impl Record for Session {
    const KIND: u16 = 20;
    const BOUND: Bound = Bound::Setting("sessions.per_user");
    type Key<'a> = (UserId, SessionId);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        self.end_expired(context, key)
    }
}

impl Session {
    pub(super) fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.put::<Self>((self.user, self.id), self)
    }

    /// The state of the browser, if this is the session of one.
    pub fn as_browser(&self) -> Option<&Browser> {
        match &self.holder {
            Holder::Browser(browser) => Some(browser),
            _ => None,
        }
    }

    /// Hash of the secret of the session's cookie, if it has one.
    pub fn cookie(&self) -> Option<SecretHash> {
        self.as_browser()?.cookie
    }

    /// Id of the browser's session to which this one belongs.
    pub fn browser_session(&self) -> Option<SessionId> {
        match self.holder {
            Holder::Application { browser, .. } => Some(browser),
            _ => None,
        }
    }

    /// Reads the browser's session to which this one belongs.
    pub(super) fn read_browser(&self, view: &View<'_>) -> Result<Option<Self>, StorageError> {
        self.browser_session().map_or(Ok(None), |id| view.get::<Self>((self.user, id)))
    }

    /// Reads the sessions that belong to this one. The limit of sessions per user bounds their number.
    pub fn applications(&self, view: &View<'_>) -> Result<Vec<Self>, StorageError> {
        let ids = self.as_browser().into_iter().flat_map(|browser| &browser.applications);
        ids.filter_map(|id| view.get::<Self>((self.user, *id)).transpose()).collect()
    }

    /// The `client_id` of the holder, if this is an offline session.
    pub fn client_id(&self) -> Option<&str> {
        match &self.holder {
            Holder::Offline { client_id, .. } => Some(client_id),
            _ => None,
        }
    }

    /// Id of the browser's session in which the holder has obtained this one.
    pub(super) fn origin_session(&self) -> Option<SessionId> {
        match self.holder {
            Holder::Offline { browser, .. } => Some(browser),
            _ => self.browser_session(),
        }
    }

    /// The login that an application has admitted, if the session belongs to one.
    pub fn admitted_login(&self) -> Option<&AdmittedLogin> {
        match &self.holder {
            Holder::Application { login, .. } => login.as_deref(),
            _ => None,
        }
    }

    /// True if another party than the user holds the session.
    pub fn is_impersonated(&self) -> bool {
        self.impersonator.is_some()
    }

    /// True if the session has ended with its provider, connection or impersonation, although its record remains.
    pub fn has_lost_source(&self, view: &View<'_>) -> Result<bool, StorageError> {
        let browser = self.browser_session().unwrap_or(self.id);
        if self.is_impersonated() && Impersonation::open(view, browser)?.is_none() {
            return Ok(true);
        }
        let Some(provider) = self.provider_key() else { return Ok(false) };
        Ok(view.get::<ProviderEnd>(provider)?.is_some_and(|end| end.ends(self)))
    }

    pub(super) fn add_to_provider(
        &self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        let Some(provider) = self.provider_key() else { return Ok(()) };
        context.put::<ProviderSession>((provider, self.id), &ProviderSession(self.user, self.id))
    }

    pub(super) fn remove_from_provider(&self, context: &mut ApplyContext<'_, '_>) {
        if let Some(provider) = self.provider_key() {
            context.delete::<ProviderSession>((provider, self.id));
        }
    }

    fn provider_key(&self) -> Option<SecretHash> {
        self.provider.as_ref().map(|(name, _)| SecretHash::of(name))
    }
}

/// The holder of a session. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Holder {
    /// A client that has logged in through the API.
    Client,
    /// A browser that has logged in on a hosted page. It has a cookie and no tokens.
    Browser(Box<Browser>),
    /// An application that has redeemed a code of a browser's session.
    Application {
        browser: SessionId,
        /// `None` if the code went to one of `redirectUrls`.
        login: Option<Box<AdmittedLogin>>,
    },
    /// An OAuth client with offline access. The session outlives that of the browser in which the user has granted it.
    Offline {
        client_id: String,
        /// Name of the client at the time of the grant.
        client_name: String,
        browser: SessionId,
    },
}

/// State of a browser's session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Browser {
    /// Hash of the cookie's secret. Each login replaces it. `None` if the session remains only for its applications.
    pub cookie: Option<SecretHash>,
    /// The cookie that the last login has presented. It is briefly valid for a login, because a form may be sent twice.
    pub previous_cookie: Option<SecretHash>,
    /// Number of times that a `NewCookie` has replaced the cookie since the login.
    pub replacements: u8,
    /// Time of the last `RecordVisit`.
    pub visited: Timestamp,
    /// The sessions of applications, and the browser's session before a restricted login. Those that have ended are
    /// removed when another one is added.
    pub applications: Vec<SessionId>,
}

impl Browser {
    /// Creates the state after a first login.
    pub fn new(cookie: SecretHash, visited: Timestamp) -> Self {
        Self {
            cookie: Some(cookie),
            previous_cookie: None,
            replacements: 0,
            visited,
            applications: Vec::new(),
        }
    }
}

/// The rotation that has created the current refresh token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rotation {
    /// Hash of the previous token's secret.
    pub(super) predecessor: SecretHash,
    pub(super) at: Timestamp,
    pub(super) salt: [u8; 32],
    pub(super) idempotency_key: Option<[u8; 32]>,
}

named_enum! {
    /// The reason for which a session has ended, with its name in events.
    EndReason {
        /// The user logged out.
        LoggedOut = "logout",
        /// The user revoked the session.
        Revoked = "revoked",
        /// The user changed their password.
        PasswordChanged = "password_changed",
        /// The account was deleted.
        AccountDeleted = "account_deleted",
        /// A refresh token was used a second time.
        ReuseDetected = "reuse_detected",
        /// The user has started newer sessions than the limit allows.
        Displaced = "displaced",
        /// It has expired, or its idle timeout has elapsed.
        Expired = "expired",
        /// The user set a new password by a mailed token.
        PasswordReset = "password_reset",
        /// The user was suspended.
        Suspended = "suspended",
        /// The cluster was restored to an earlier state, which may not contain the end of the session.
        Restored = "restored",
    }
}

impl EndReason {
    /// The rejection of the session's tokens.
    pub(super) const fn rejection(self) -> Rejection {
        match self {
            Self::Expired => Rejection::SessionExpired,
            _ => Rejection::SessionRevoked,
        }
    }
}

/// Marker of a session that has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndedSession {
    pub reason: EndReason,
    /// Hash of the family secret of its refresh tokens.
    pub family: SecretHash,
    pub expires: Timestamp,
}

impl Record for EndedSession {
    const KIND: u16 = 51;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = SessionId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

/// An impersonation, under the id of its browser's session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Impersonation {
    pub(super) user: UserId,
    pub(super) session: SessionId,
    pub(super) actor: Principal,
    /// True if it has ended, and a later entry removes its sessions.
    pub(super) is_ended: bool,
    /// Expiry of the link, and then of the session.
    pub(super) expires: Timestamp,
}

impl Record for Impersonation {
    const KIND: u16 = 249;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = SessionId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        let reason = if self.is_ended { EndReason::Revoked } else { EndReason::Expired };
        Ok(self.remove_sessions(context, reason)?)
    }
}

impl Impersonation {
    /// Reads an impersonation that has not ended.
    pub(super) fn open(view: &View<'_>, session: SessionId) -> Result<Option<Self>, StorageError> {
        Ok(view.get::<Self>(session)?.filter(|found| !found.is_ended))
    }
}

/// Index of the sessions by their provider or connection.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ProviderSession(pub(super) UserId, pub(super) SessionId);

impl Record for ProviderSession {
    const KIND: u16 = 254;
    const BOUND: Bound = Bound::Per("Session");
    /// The digest of the provider's name, and the session.
    type Key<'a> = (SecretHash, SessionId);
}

/// The recent end of a provider or connection.
#[derive(Debug, Serialize, Deserialize)]
pub struct ProviderEnd {
    /// Digest of the provider's name.
    pub provider: SecretHash,
    pub(super) at: Timestamp,
    pub(super) is_enabled_again: bool,
    /// The last key of the index that a step has read.
    pub(super) after: Option<Vec<u8>>,
    /// Time of the next step.
    pub(super) due: Timestamp,
}

impl Record for ProviderEnd {
    const KIND: u16 = 219;
    const BOUND: Bound = Bound::Expiry(&["account_changes"]);
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.due)
    }

    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        Ok(self.end_sessions(context)?)
    }
}

impl ProviderEnd {
    /// True if a provider was disabled after a login at this time.
    pub fn follows(view: &View<'_>, name: &str, login: Timestamp) -> Result<bool, StorageError> {
        Ok(view.get::<Self>(SecretHash::of(name))?.is_some_and(|end| end.covers(login)))
    }

    pub(super) fn ends(&self, session: &Session) -> bool {
        session.provider.as_ref().is_some_and(|(_, login)| self.covers(*login))
    }

    /// True if the credentials of a login at this time have ended.
    pub fn covers(&self, login: Timestamp) -> bool {
        !self.is_enabled_again || login < self.at
    }
}

impl View<'_> {
    /// The rejection of a token whose session has ended or never existed.
    pub fn rejection_of_ended(&self, session: SessionId) -> Result<Rejection, StorageError> {
        let ended = self.get::<EndedSession>(session)?;
        Ok(ended.map_or(Rejection::InvalidToken, |ended| ended.reason.rejection()))
    }
}
