//! Redirects to providers, from the start until the browser returns.

use janua_base::encryption::Encrypted;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use crate::features::upstream::ReceivedResponse;
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::subject_index::Subject;
use crate::identity::linked_accounts::ProviderTokens;

/// Time within which the browser must return, in milliseconds.
const FLOW_TTL_MS: u64 = 10 * 60 * 1000;

/// Payload of the `state` (RFC 6749 §10.12) with which a browser was redirected to a provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flow {
    /// The provider. No other one may send the browser back (RFC 9700 §4.4).
    pub provider: String,
    /// Issuer of the provider at the start, so that changed settings cannot mix providers up.
    pub issuer: String,
    /// The PKCE verifier (RFC 7636 §4.1) and the nonce (OpenID Connect Core §3.1.2.1), encrypted.
    pub secrets: Encrypted,
    /// The address to which the provider redirects.
    pub redirect_uri: String,
    /// `scope` of the authorization request.
    pub scope: String,
    /// The page to which the browser returns at the end.
    pub return_to: String,
    /// `state` of that page.
    pub page_state: Option<String>,
    /// Hash of the browser's cookie.
    pub browser: SecretHash,
    pub purpose: Purpose,
    /// The request that has claimed the flow.
    pub claim: Option<[u8; 16]>,
    /// The response of a SAML provider, which arrives before the callback.
    pub response: Option<ReceivedResponse>,
    /// The hash of a code that the provider has accepted, with its account and tokens. A provider accepts no code twice.
    pub exchanged: Option<(SecretHash, Account, Option<ProviderTokens>)>,
    /// True for a login that names no `scope`.
    pub is_plain_login: bool,
}

/// The purpose of a redirect. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    /// Login or registration.
    LogIn,
    /// Linking the provider to an account.
    Link {
        /// User who links the provider.
        user: UserId,
        /// The session that has started it.
        session: SessionId,
        /// Hash of the cookie that has started it. The link gains nothing by a later login in that browser.
        cookie: Option<SecretHash>,
    },
    /// Test of a connection, which logs nobody in.
    Test,
}

impl TokenPayload for Flow {
    const NAME: &'static str = "oauth.flow";

    fn subject(&self) -> Option<Subject<'_>> {
        match self.purpose {
            Purpose::Link { user, .. } => Some(Subject::User(user)),
            Purpose::LogIn | Purpose::Test => None,
        }
    }
}

/// Starts a redirect to a provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Begin {
    /// Hash of the `state`.
    pub state: SecretHash,
    /// Payload of the token.
    pub flow: Flow,
}

/// Claims a flow whose browser has returned. It uses the `state` up before the provider is called, so that each code is
/// sent to a provider once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// Hash of the `state`.
    pub state: SecretHash,
    /// The provider that has sent the browser back.
    pub provider: String,
    /// Identifies the request.
    pub claim: [u8; 16],
}

/// Releases a claimed flow, because the provider or a hook has not answered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Release {
    /// Hash of the `state`.
    pub state: SecretHash,
    /// The request that has claimed the flow.
    pub claim: [u8; 16],
    /// The result of the exchange, for the next attempt.
    pub exchanged: Option<(SecretHash, Account, Option<ProviderTokens>)>,
}

impl Command for Begin {
    const NAME: &'static str = "oauth.begin";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.view().require_provider(&self.flow.provider)?;
        OneTimeToken::issue(context, self.state, &self.flow, FLOW_TTL_MS)?;
        Ok(())
    }
}

impl Command for Claim {
    const NAME: &'static str = "oauth.claim";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let found = context.get::<OneTimeToken>(self.state)?.ok_or(Rejection::InvalidToken)?;
        let mut flow = found.payload::<Flow>()?.ok_or(Rejection::InvalidToken)?;
        if found.used.is_some() && found.expires > context.now && flow.claim == Some(self.claim) {
            // The same request, repeated because its outcome was unknown.
            return Ok(());
        }
        let mut found = found.unused(context.now)?;
        if flow.provider != self.provider {
            return Err(Rejection::InvalidToken.into());
        }
        flow.claim = Some(self.claim);
        found.set_payload(&flow)?;
        found.consume(context, self.state)
    }
}

impl Command for Release {
    const NAME: &'static str = "oauth.release";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if let Some(mut found) = context.get::<OneTimeToken>(self.state)?
            && let Some(flow) = found.payload::<Flow>()?
            && flow.claim == Some(self.claim)
        {
            found.used = None;
            found.set_payload(&Flow { exchanged: self.exchanged.or(flow.exchanged), ..flow })?;
            context.put::<OneTimeToken>(self.state, &found)?;
        }
        Ok(())
    }
}
