//! Setup links. Only a link creates login methods of an administrator without a session.

use janua_base::encryption::Encrypted;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::features::mfa;
use janua_state::features::passkeys::CeremonyPurpose;
use janua_state::frame::administrator::{AdministratorId, Grant};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::one_time_token::{OneTimeToken, TokenPayload};
use janua_state::frame::subject_index::Subject;
use janua_state::frame::view::View;
use janua_state::identity::reset::{ResetCause, reset};
use janua_state::identity::sessions::{Login, Method, NewSession, StartedSession};
use janua_state::identity::users::{Passkey, User};
use janua_state::identity::{passwords, sessions};
use serde::{Deserialize, Serialize};

use super::accounts::rename;
use super::{Administrator, LINK_CREATED, LINK_REDEEMED, Manager, Operators};

/// The payload of a setup link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    pub administrator: AdministratorId,
    /// True if the link creates the account, as the first operator.
    pub is_first: bool,
    /// The operator account that has received the link in a response.
    author: Option<AdministratorId>,
}

impl TokenPayload for Link {
    const NAME: &'static str = "administrators.link";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.administrator.user()))
    }
}

impl Link {
    /// Reads the administrator whom the link sets up. That of a first link is not stored yet.
    ///
    /// Invariant: a link is invalid once a newer one exists or its author is no longer an operator, and an
    /// invitation gives only the roles that its authors can still grant. Otherwise a removed administrator
    /// could return with a link made in advance. The link for the first operator ends once any operator can
    /// sign in.
    pub fn target(&self, view: &View<'_>, token: SecretHash) -> Result<Administrator, ApplyError> {
        let operators = view.get::<Operators>(())?.unwrap_or_default();
        let found = if self.is_first {
            let grants = vec![Grant::OPERATOR];
            let first = Administrator { grants, ..Administrator::new(self.administrator) };
            (!operators.has_active()).then_some(first)
        } else {
            Administrator::read(view, self.administrator)?.filter(|found| found.link == Some(token))
        };
        let has_authority = self.author.is_none_or(|author| operators.0.contains_key(&author));
        let mut found = found.filter(|_| has_authority).ok_or(Rejection::InvalidToken)?;
        if found.confirm_grants(view)? { Ok(found) } else { Err(Rejection::InvalidToken.into()) }
    }
}

/// A new link: the values that the proposer generates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewLink {
    pub token: SecretHash,
    /// Lifetime in milliseconds.
    pub ttl_ms: u64,
}

impl NewLink {
    /// Replaces the link of an administrator, and saves the administrator. Returns the expiry.
    pub(super) fn issue(
        self,
        context: &mut ApplyContext<'_, '_>,
        manager: &Manager,
        administrator: &mut Administrator,
    ) -> Result<Timestamp, ApplyError> {
        let author = match context.principal {
            Principal::Administrator { id, .. } if manager.is_operator() => Some(id),
            _ => None,
        };
        administrator.link = Some(self.token);
        administrator.save(context)?;
        let link = Link { administrator: administrator.id, is_first: false, author };
        OneTimeToken::issue(context, self.token, &link, self.ttl_ms)
    }
}

/// Issues a link for an administrator. The reply is its expiry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueLink {
    pub id: AdministratorId,
    pub link: NewLink,
}

/// Issues a link that creates the first operator. The reply is its expiry. The command is idempotent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueFirstLink {
    /// Id of the future account.
    pub id: AdministratorId,
    pub link: NewLink,
}

/// Replaces all login methods and sessions of an administrator, and starts a session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Redeem {
    pub token: SecretHash,
    /// Normalized address. Only a first link sets it.
    pub email: String,
    pub name: String,
    pub method: LoginMethod,
    pub session: NewSession,
}

/// A verified login method with two factors.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoginMethod {
    Passkey {
        /// Hash of the challenge that its authenticator has signed.
        challenge: SecretHash,
        passkey: Box<Passkey>,
    },
    Password {
        /// The password, as a PHC string.
        hash: String,
        /// The secret of the authenticator app, encrypted with the tenant's key.
        seed: Encrypted,
        /// Time step of the app's first code.
        time_step: u64,
    },
}

impl std::fmt::Debug for LoginMethod {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LoginMethod").finish_non_exhaustive()
    }
}

impl Command for IssueLink {
    const NAME: &'static str = "administrators.issue_link";
    type Reply = Timestamp;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Timestamp, ApplyError> {
        let manager = Manager::of(&context.view(), context.principal)?;
        if !manager.is_operator() {
            return Err(Rejection::InsufficientPermissions.into());
        }
        let mut administrator = manager.find(&context.view(), self.id)?;
        context.record(administrator.event(LINK_CREATED));
        // The operator confirms all grants, and is the author of the link.
        administrator.authors.clear();
        self.link.issue(context, &manager, &mut administrator)
    }
}

impl Command for IssueFirstLink {
    const NAME: &'static str = "administrators.issue_first_link";
    type Reply = Timestamp;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Timestamp, ApplyError> {
        if let Some(issued) = context.get::<OneTimeToken>(self.link.token)? {
            return Ok(issued.expires);
        }
        let link = Link { administrator: self.id, is_first: true, author: None };
        OneTimeToken::issue(context, self.link.token, &link, self.link.ttl_ms)
    }
}

impl Command for Redeem {
    const NAME: &'static str = "administrators.redeem";
    const CLASS: Class = Class::Login;
    type Reply = StartedSession;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<StartedSession, ApplyError> {
        let (token, link) = OneTimeToken::find::<Link>(context, self.token)?;
        let mut administrator = link.target(&context.view(), self.token)?;
        token.consume(context, self.token)?;
        context.principal =
            Principal::User { user: link.administrator.user(), session: self.session.session };
        let mut user = if link.is_first {
            administrator.create(context, &self.email, self.name)?
        } else {
            let mut user = administrator.user(context)?;
            rename(context, &mut user, self.name)?;
            remove_login_methods(context, &mut user)?;
            user
        };
        (administrator.is_active, administrator.link) = (true, None);
        administrator.save(context)?;
        context.record(administrator.event(LINK_REDEEMED));
        let (first_factor, second_factor) = match self.method {
            LoginMethod::Passkey { challenge, passkey } => {
                passkey.register(context, challenge, &CeremonyPurpose::SetUp(self.token))?;
                (Method::Passkey, None)
            }
            LoginMethod::Password { hash, seed, time_step } => {
                user.set_password(hash, context.now)?;
                mfa::replace_app(context, &mut user, seed, time_step)?;
                (Method::Password, Some(Method::Totp))
            }
        };
        let login = Login { second_factor, ..Login::new(&user, first_factor, &self.session) };
        Ok(sessions::start(context, &mut user, login, self.session)?.into_session()?)
    }
}

/// Removes all login methods, sessions and locks. The caller saves the user.
fn remove_login_methods(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), ApplyError> {
    user.password = None;
    mfa::unlock(context, user.profile.id)?;
    passwords::unlock(context, user)?;
    reset(context, user, ResetCause::Backend)
}
