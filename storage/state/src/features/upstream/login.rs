//! Login with an account at a provider.
//!
//! Decision: an account is identified by the subject that the provider returns. Only a new subject
//! is looked up by its address. A user with that address is linked if both the provider *and* this
//! server have verified the address. Otherwise the user must link the provider
//! (`account_link_required`), and nothing changes: the owner logs in with the password, or by a
//! mail.
//!
//! An organization that has verified a domain decides about its addresses. Its connection therefore also logs in to an
//! account whose address was not verified yet, and makes each user a member.

use janua_base::ids::UserId;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use super::{CompletedLogin, FlowOutcome, NextStep};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::outbox::OutgoingMessage;
use crate::identity::groups::{self, GroupId};
use crate::identity::linked_accounts::{
    Identity, IdentityOwner, PendingTokens, ProviderTokens, adopt_permanent_id,
};
use crate::identity::reset::Claimant;
use crate::identity::sessions::Method;
use crate::identity::users::{AccountSource, Changes, NewUser, Status, User};
use crate::identity::{email_verification, reset, single_sign_on, users};

/// Logs in with an account at a provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteProviderLogin {
    pub account: Account,
    pub tokens: Option<ProviderTokens>,
    /// Id of the new user, if there is none yet.
    pub new_user: UserId,
    /// True if the tenant accepts new accounts.
    pub may_register: bool,
    /// True if an address that the provider has not verified is ignored. If the tenant hides
    /// accounts, it would reveal whether the address has one.
    pub needs_verified_email: bool,
    /// The names of groups at the provider, each with a group of the tenant.
    pub group_mapping: Vec<(String, GroupId)>,
    /// Reports to the owner of the address what their first login has removed.
    pub notice: OutgoingMessage,
    /// The continuation of the login.
    pub next: NextStep,
}

impl Command for CompleteProviderLogin {
    const NAME: &'static str = "oauth.complete_provider_login";
    const CLASS: Class = Class::Login;
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        context.attempt_login(Method::Federated, None);
        context.view().require_provider(&self.account.provider)?;
        let Self {
            mut account,
            mut tokens,
            group_mapping,
            new_user,
            may_register,
            needs_verified_email,
            notice,
            next,
        } = self;
        // First, because the next step marks the address of a guest as unverified.
        adopt_permanent_id(context, &account)?;
        let connection = single_sign_on::enabled_connection(context, &mut account)?;
        let is_accepted = account.email_verified || !needs_verified_email || connection.is_some();
        let email = account.email.as_deref().filter(|_| is_accepted);
        let (mut user, is_new_user) = match find(context, &account, email, notice)? {
            Some(user) => (user, false),
            None if may_register => (register(context, &account, new_user)?, true),
            None => return Err(Rejection::InsufficientPermissions.into()),
        };
        context.attempt_login(Method::Federated, Some(user.profile.id));
        user.require_local()?;
        if user.status == Status::Suspended {
            return Err(Rejection::AccountSuspended.into());
        }
        if let Some(connection) = connection {
            // Otherwise a stranger could block an employee, by registering the address first.
            if account.email_verified
                && account.email.as_ref().is_some_and(|email| user.profile.has_email(email))
            {
                users::approve(context, &mut user)?;
                user.save(context)?;
            }
            user = connection.update_profile(context, user, &account)?;
            connection.admit(context, &user, &account)?;
        } else {
            // The mailbox is enough for a new link, so its mapping must not end the demand for a passkey.
            let is_protected = !context.contains::<IdentityOwner>(account.digest())?
                && demands_passkey(context, &user)?;
            groups::apply_mapping(context, &user, &account, &group_mapping)?;
            if is_protected && !demands_passkey(context, &user)? {
                return Err(Rejection::AccountLinkRequired.into());
            }
        }
        let (provider, auth_time) = (Some(account.provider.clone()), account.auth_time);
        let identity = Identity::save(context, &user.profile, account)?;
        // A new account may wait for approval, and some providers send a refresh token only once.
        identity.store_tokens(context, tokens.take_if(|_| is_new_user))?;
        let account = identity.account.digest();
        let provider_tokens = tokens.map(|tokens| Box::new(PendingTokens { account, tokens }));
        let login = CompletedLogin {
            method: Method::Federated,
            is_new_user,
            provider,
            auth_time,
            provider_tokens,
        };
        let outcome = next.run(context, &mut user, login)?;
        user.save(context)?;
        Ok(outcome)
    }
}

/// True if the user's only factors are passkeys, and a rule demands one.
fn demands_passkey(context: &ApplyContext<'_, '_>, user: &User) -> Result<bool, ApplyError> {
    let view = context.view();
    Ok(!user.profile.mfa_enabled
        && user.count_factors(&view)? > 0
        && view.login_policy()?.requires_mfa(&view, user)?)
}

/// Finds the user of an account, by the subject or else by the address.
fn find(
    context: &mut ApplyContext<'_, '_>,
    account: &Account,
    email: Option<&str>,
    notice: OutgoingMessage,
) -> Result<Option<User>, ApplyError> {
    if let Some(owner) = IdentityOwner::find(context, account)?
        && let Some(mut user) = context.get::<User>(owner)?
    {
        adopt_verification(context, &mut user, account);
        return Ok(Some(user));
    }
    let email = email.ok_or(Rejection::EmailRequired)?;
    let is_managed = account.connection().is_some();
    if is_managed && !account.email_verified {
        return Err(Rejection::AddressNotManaged.into());
    }
    let Some(mut user) = context.view().user_by_email(email)? else { return Ok(None) };
    user.require_local()?;
    // The organization owns the domain, and so decides who has the address.
    if !account.email_verified || !(user.profile.email_verified || is_managed) {
        return Err(Rejection::AccountLinkRequired.into());
    }
    let claimant = account.connection().map_or(Claimant::Person, Claimant::Connection);
    reset::claim_at_login(context, &mut user, claimant, notice)?;
    Ok(Some(user))
}

fn register(
    context: &mut ApplyContext<'_, '_>,
    account: &Account,
    id: UserId,
) -> Result<User, ApplyError> {
    let email = account.email.clone().ok_or(Rejection::EmailRequired)?;
    let new = NewUser {
        email_verified: account.email_verified,
        profile: Changes {
            avatar: Some(account.avatar.clone()),
            ..Changes::of_names(account.first_name.clone(), account.last_name.clone())
        },
        ..NewUser::with_email(id, email)
    };
    let source = match account.connection() {
        Some(_) => AccountSource::Connection,
        None => AccountSource::Own(Method::Federated),
    };
    let mut user = new.create(context, source)?;
    // The provider's rule replaces that of the tenant, also its need for an approval.
    if context.view().login_policy()?.open_providers.contains(&account.provider) {
        user.status = Status::Active;
    }
    context.add_detail(users::CREATED, "provider", &account.provider);
    Ok(user)
}

/// Adopts the verification of a linked provider for the address of the user: one person uses the account and reads its
/// mail. The caller saves the user.
pub(super) fn adopt_verification(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    account: &Account,
) {
    let is_same = account.email.as_ref().is_some_and(|email| user.profile.has_email(email));
    if is_same && account.email_verified && !user.profile.email_verified {
        user.verify_email();
        let verified = PendingEvent::new(email_verification::VERIFIED, user.profile.id);
        context.record(verified.with("provider", account.provider.as_str()));
    }
}
