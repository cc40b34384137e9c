//! Continuation of a login that a redirect has completed: with a session, or with a one-time code for the page to
//! which the browser returns. Tokens never travel in a URL.

use janua_base::ids::UserId;
use janua_base::pkce::{Challenge, Proof};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::LinkedIdentity;
use crate::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::{CODE_TTL_MS, Grant, OneTimeToken, TokenPayload};
use crate::frame::subject_index::Subject;
use crate::identity::linked_accounts::{Identity, PendingTokens};
use crate::identity::sessions;
use crate::identity::sessions::{
    Login, LoginOutcome, Method, NewSession, PendingAccount, SessionTransfer, wrong_proof,
};
use crate::identity::users::User;

/// The next step of a completed login. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "a command has one, and the large one is common")]
pub enum NextStep {
    /// A session, or the request for a second factor.
    LogIn(NewSession),
    /// A code for the page to which the browser returns.
    IssueCode {
        code: SecretHash,
        /// The challenge of the page (RFC 7636), if it has sent one.
        challenge: Option<Challenge>,
        /// Hash of the `state` that the page receives with the code of a provider's login.
        page_state: Option<SecretHash>,
    },
}

/// A completed login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompletedLogin {
    /// The first factor.
    pub method: Method,
    /// True if the login has created the account.
    pub is_new_user: bool,
    /// The provider, if there was one.
    pub provider: Option<String>,
    /// Time of the login at an upstream provider, if it has reported one.
    pub auth_time: Option<Timestamp>,
    /// Tokens of the provider, which are stored when the session starts.
    pub provider_tokens: Option<Box<PendingTokens>>,
    /// The account at the provider, which is linked and mapped when the session starts.
    pub account: Option<Box<PendingAccount>>,
}

/// Result of a redirect. All commands that complete one reply with it, because the same request may lead to each.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum FlowOutcome {
    /// A user has logged in.
    LoggedIn {
        /// The session, or the request for a second factor.
        login: LoginOutcome,
        /// True if the login has created the account.
        is_new_user: bool,
    },
    /// A code was issued.
    CodeIssued,
    /// An account at a provider was linked.
    Linked(Box<LinkedIdentity>),
    /// A test login was recorded.
    Tested,
}

impl Reply for FlowOutcome {
    fn user(&self) -> Option<UserId> {
        match self {
            Self::LoggedIn { login, .. } => login.user(),
            Self::CodeIssued | Self::Tested => None,
            Self::Linked(linked) => Some(linked.profile.id),
        }
    }
}

/// Payload of a code: a completed login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoginCode {
    pub user: UserId,
    pub login: CompletedLogin,
    /// Generation of the user's password. The code ends with another password.
    pub password: Option<u32>,
    /// Hash of the `state` that the page has received with the code of a provider's login.
    pub page_state: Option<SecretHash>,
}

impl TokenPayload for LoginCode {
    const NAME: &'static str = "oauth.login_code";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }

    fn grant(&self) -> Grant {
        Grant::Login
    }
}

impl NextStep {
    /// Continues a login. The caller saves the user.
    pub(crate) fn run(
        self,
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
        login: CompletedLogin,
    ) -> Result<FlowOutcome, ApplyError> {
        match self {
            Self::LogIn(new) => log_in(context, user, login, new),
            Self::IssueCode { code, challenge, page_state } => {
                let password = user.password_generation();
                let payload = LoginCode { user: user.profile.id, login, password, page_state };
                OneTimeToken::issue_with_challenge(
                    context,
                    code,
                    &payload,
                    CODE_TTL_MS,
                    challenge,
                )?;
                Ok(FlowOutcome::CodeIssued)
            }
        }
    }
}

fn log_in(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    login: CompletedLogin,
    new: NewSession,
) -> Result<FlowOutcome, ApplyError> {
    let CompletedLogin { method, is_new_user, provider, auth_time, provider_tokens, account } =
        login;
    let login =
        Login { provider, auth_time, provider_tokens, account, ..Login::new(user, method, &new) };
    let login = sessions::start(context, user, login, new)?;
    Ok(FlowOutcome::LoggedIn { login, is_new_user })
}

/// Exchanges a code for its session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedeemCode {
    pub code: SecretHash,
    /// The PKCE verifier that came with the code (RFC 7636 §4.5).
    pub proof: Proof,
    /// The new session.
    pub new: NewSession,
}

/// The payload of a code that can be redeemed.
enum Code {
    Login(LoginCode),
    Transfer(SessionTransfer),
}

impl Code {
    fn of(token: &OneTimeToken) -> Result<Self, ApplyError> {
        if let Some(transfer) = token.payload()? {
            return Ok(Self::Transfer(transfer));
        }
        Ok(Self::Login(token.payload()?.ok_or(Rejection::InvalidToken)?))
    }
}

impl Command for RedeemCode {
    const NAME: &'static str = "oauth.redeem_code";
    const CLASS: Class = Class::Login;
    type Reply = FlowOutcome;

    /// Decision: a wrong PKCE verifier also uses the code up. Otherwise the thief of a code could keep
    /// guessing the verifier (RFC 6749 §10.5).
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        let found = context.get::<OneTimeToken>(self.code)?.ok_or(Rejection::InvalidToken)?;
        let found = found.unused(context.now)?;
        let code = Code::of(&found)?;
        let is_verified = self.proof.answers(found.challenge.as_ref());
        match code {
            Code::Login(code) if is_verified => {
                let mut user = code.user(context)?;
                found.consume(context, self.code)?;
                log_in(context, &mut user, code.login, self.new)
            }
            Code::Transfer(transfer) if is_verified => {
                found.consume(context, self.code)?;
                let started = transfer.complete(context, &self.new)?;
                let login = LoginOutcome::Started(Box::new(started));
                Ok(FlowOutcome::LoggedIn { login, is_new_user: false })
            }
            Code::Login(LoginCode { user, .. }) | Code::Transfer(SessionTransfer { user, .. }) => {
                found.consume(context, self.code)?;
                Err(wrong_verifier(context, user))
            }
        }
    }
}

impl LoginCode {
    /// The user, if the login is still valid.
    fn user(&self, context: &ApplyContext<'_, '_>) -> Result<User, ApplyError> {
        let user = context.get::<User>(self.user)?.ok_or(Rejection::InvalidToken)?;
        let is_linked = match &self.login.provider {
            // `sessions::start` checks a pending account.
            Some(provider) if self.login.account.is_none() => {
                let identity = context.get::<Identity>((self.user, provider))?;
                let usable = identity.map(|identity| identity.is_usable(&context.view()));
                usable.transpose()?.unwrap_or_default()
            }
            _ => true,
        };
        let is_valid = is_linked && user.password_generation() == self.password;
        if is_valid { Ok(user) } else { Err(Rejection::InvalidToken.into()) }
    }
}

/// Records an invalid verifier: the code may have been intercepted.
fn wrong_verifier(context: &mut ApplyContext<'_, '_>, user: UserId) -> ApplyError {
    context.record(wrong_proof(Some(user), "code", "wrong_verifier"));
    ApplyError::FailedAttempt(Rejection::InvalidToken)
}
