//! Linking an account at a provider to the current user.

use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use super::FlowOutcome;
use super::login::adopt_verification;
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::{CODE_TTL_MS, OneTimeToken, TokenPayload};
use crate::frame::subject_index::Subject;
use crate::identity::linked_accounts::{Identity, IdentityOwner, ProviderTokens, answers_for};
use crate::identity::login_policy::LoginMethod;
use crate::identity::users::{Profile, Status, User};
use crate::identity::{groups, organizations, proofs, single_sign_on};

/// Links an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkIdentity {
    pub account: Account,
    pub tokens: Option<ProviderTokens>,
}

/// Issues a code by which the page of the current session completes the link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfferLink {
    pub account: Account,
    pub tokens: Option<ProviderTokens>,
    pub code: SecretHash,
}

/// Completes a link by its code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteLink {
    pub code: SecretHash,
}

/// Payload of such a code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingLink {
    pub user: UserId,
    /// The session that has started the link.
    pub session: SessionId,
    pub account: Account,
    pub tokens: Option<ProviderTokens>,
}

impl TokenPayload for PendingLink {
    const NAME: &'static str = "oauth.pending_link";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }
}

/// A linked account and its user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkedIdentity {
    /// The user.
    pub profile: Profile,
    /// The account.
    pub identity: Identity,
}

impl Command for LinkIdentity {
    const NAME: &'static str = "oauth.link";
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        link(context, self.account, self.tokens)
    }
}

impl Command for OfferLink {
    const NAME: &'static str = "oauth.offer_link";
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        let (user, session) = context.user_session()?;
        let payload = PendingLink { user, session, account: self.account, tokens: self.tokens };
        OneTimeToken::issue(context, self.code, &payload, CODE_TTL_MS)?;
        Ok(FlowOutcome::CodeIssued)
    }
}

impl Command for CompleteLink {
    const NAME: &'static str = "oauth.complete_link";
    type Reply = FlowOutcome;

    /// Invariant: only the session that started a link completes it. Otherwise an attacker could lead a
    /// victim's browser to a page with the attacker's code, and so link their own provider account to the
    /// victim's user.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        let (code, pending) = OneTimeToken::find::<PendingLink>(context, self.code)?;
        if (pending.user, pending.session) != context.user_session()? {
            return Err(Rejection::InvalidToken.into());
        }
        code.consume(context, self.code)?;
        link(context, pending.account, pending.tokens)
    }
}

fn link(
    context: &mut ApplyContext<'_, '_>,
    mut account: Account,
    tokens: Option<ProviderTokens>,
) -> Result<FlowOutcome, ApplyError> {
    context.view().require_provider(&account.provider)?;
    let user = context.user()?;
    user.require_local()?;
    context.require_recent_factor()?;
    if let Some(connection) = single_sign_on::enabled_connection(context, &mut account)? {
        let view = context.view();
        connection.require_linkable(&view, user.profile.id)?;
        // The next login would move the account to that address, without an undo link. A colleague could take it so.
        if context.version()? >= 4
            && account.email_verified
            && !answers_for(&account, &user.profile)
            && view.manages(connection.organization, user.profile.email())?
            && !view.is_provisioned(connection.organization, user.profile.id)?
        {
            return Err(Rejection::AccountOfColleague.into());
        }
    }
    if user.status == Status::Suspended {
        return Err(Rejection::AccountSuspended.into());
    }
    let id = user.profile.id;
    let present = match IdentityOwner::find(context, &account)? {
        Some(owner) if owner != id => return Err(Rejection::IdentityAlreadyLinked.into()),
        Some(_) => context.get::<Identity>((id, &account.provider))?,
        None => None,
    };
    // The search may have ended a link of this user.
    let mut user = context.user()?;
    adopt_verification(context, &mut user, &account);
    let identity = match present.filter(|identity| !identity.is_paused) {
        Some(unchanged) => unchanged,
        None => Identity::save(context, &user.profile, account.clone(), context.now)?,
    };
    if let Some(connection) = single_sign_on::enabled_connection(context, &mut account)? {
        let member = organizations::member(context, connection.organization, id)?;
        connection.update_groups(context, &member, &account)?;
    }
    identity.store_tokens(context, tokens)?;
    user.save(context)?;
    let linked = LinkedIdentity { profile: user.profile, identity };
    Ok(FlowOutcome::Linked(Box::new(linked)))
}

/// Unlinks an account at a provider from the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unlink {
    pub provider: String,
}

impl Command for Unlink {
    const NAME: &'static str = "oauth.unlink";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let user = context.user()?;
        // The user leaves the mapped groups, which may be the ones that demand a factor.
        context.session()?.require_mfa_rule(&context.view())?;
        // The thief of the provider's account could otherwise free it, and take its groups to a new account.
        context.require_recent_factor()?;
        unlink(context, &user, &self.provider)?;
        user.require_other_login_method(context, LoginMethod::of_provider(&self.provider))
    }
}

/// Unlinks the account at a provider.
pub(crate) fn unlink(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
    provider: &str,
) -> Result<(), ApplyError> {
    let identity = context.get::<Identity>((user.profile.id, provider))?;
    let identity = identity.ok_or(Rejection::NotFound)?;
    identity.unlink(context);
    groups::leave_mapped(context, identity.user, &identity.account)?;
    proofs::revoke_tokens(context, user)
}
