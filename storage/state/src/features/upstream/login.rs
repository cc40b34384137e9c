//! Login with an account at a provider.
//!
//! Decision: an account is identified by the subject that the provider returns. Only a new subject is looked
//! up by its email address, and linked only if both the provider *and* Janua have verified that address.
//! Otherwise an attacker could register a victim's address on either side, and share the victim's account.
//!
//! Without both, the login fails with `account_link_required` and changes nothing. The owner then signs in
//! with the password or by email, and links the provider.
//!
//! An organization that has verified a domain decides about its addresses. Its connection therefore also logs in to an
//! account whose address was not verified yet, and makes each user a member.
//!
//! A new user is linked at once, unless that ends the link of another user. Every other login carries a
//! [`PendingAccount`] until its session starts.

use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use super::{CompletedLogin, FlowOutcome, NextStep};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::outbox::OutgoingMessage;
use crate::identity::groups;
use crate::identity::linked_accounts::{
    Identity, IdentityOwner, PendingTokens, ProviderTokens, adopt_permanent_id, answers_for,
};
use crate::identity::organizations::Member;
use crate::identity::organizations::access::Authentication;
use crate::identity::reset::Claimant;
use crate::identity::roles::RoleId;
use crate::identity::sessions::{Login, LoginKind, Method, PendingAccount, ProviderEnd, refusals};
use crate::identity::single_sign_on::Connection;
use crate::identity::users::{AccountSource, Changes, NewUser, Status, User};
use crate::identity::{email_verification, reset, single_sign_on, users};

/// Logs in with an account at a provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteProviderLogin {
    pub account: Account,
    pub tokens: Option<ProviderTokens>,
    /// Id of the new user, if there is none yet.
    pub new_user: UserId,
    /// True if the provider creates the accounts that [`AccountSource::admit`] accepts.
    pub may_register: bool,
    /// True if an address that the provider has not verified is ignored. If the tenant hides
    /// accounts, it would reveal whether the address has one.
    pub needs_verified_email: bool,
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
        if let Some(id) = self.account.connection() {
            context.login_connection = Some((id, self.account.email.clone()));
            Connection::clear_fault(context, id)?;
        }
        let was_linked = IdentityOwner::exists(&context.view(), &self.account)?;
        let savepoint = context.savepoint();
        let mut account = self.account.clone();
        let (connection, found) = identify(context, &mut account, self.needs_verified_email)?;
        let mut login = CompletedLogin {
            method: Method::Federated,
            is_new_user: found.is_none(),
            provider: Some(account.provider.clone()),
            auth_time: account.auth_time,
            provider_tokens: None,
            account: None,
        };
        let pending = PendingAccount {
            account: self.account,
            is_new_link: found.as_ref().is_none_or(|found| found.is_new_link),
            received: context.now,
        };
        let waits_for_session = found.is_some() || was_linked;
        let mut user = match found {
            Some(found) => {
                context.roll_back(savepoint);
                let mut user =
                    context.get::<User>(found.user.profile.id)?.ok_or(Rejection::NotFound)?;
                require_active(context, &user)?;
                if found.is_new_link {
                    claim(context, &mut user, &account, self.notice)?;
                    user.save(context)?;
                }
                user
            }
            None if !self.may_register => return Err(Rejection::InsufficientPermissions.into()),
            None if was_linked => {
                // Until the session starts, only the address leads to the new user.
                if !account.email_verified {
                    return Err(Rejection::IdentityAlreadyLinked.into());
                }
                context.roll_back(savepoint);
                let user = register(context, &account, self.new_user)?;
                user.save(context)?;
                user
            }
            None => register(context, &account, self.new_user)?,
        };
        if waits_for_session {
            // A dry run, so that the callback reports a rejection instead of issuing a code.
            if matches!(self.next, NextStep::IssueCode { .. }) {
                let savepoint = context.savepoint();
                pending.apply(context, user.profile.id)?;
                context.roll_back(savepoint);
            }
            let account = account.digest();
            login.provider_tokens =
                self.tokens.map(|tokens| Box::new(PendingTokens { account, tokens }));
            login.account = Some(Box::new(pending));
        } else {
            let (linked, identity) = pending.write(context, connection, user, account)?;
            // A new account may wait for approval, and some providers send a refresh token only once.
            identity.store_tokens(context, self.tokens)?;
            user = linked;
        }
        let outcome = self.next.run(context, &mut user, login)?;
        user.save(context)?;
        Ok(outcome)
    }
}

/// Makes the changes of a login with a connection up to its session, and returns the roles of the member. The caller
/// rolls them back.
pub(super) fn roles_after_login(
    context: &mut ApplyContext<'_, '_>,
    account: &Account,
    new_user: UserId,
) -> Result<Vec<RoleId>, ApplyError> {
    let pending =
        PendingAccount { account: account.clone(), is_new_link: true, received: context.now };
    let mut account = account.clone();
    let (connection, found) = identify(context, &mut account, false)?;
    let connection = connection.ok_or(Rejection::NotFound)?;
    let user = match found {
        Some(Match { mut user, is_new_link }) => {
            require_active(context, &user)?;
            if is_new_link {
                reset::claim(context, &mut user, Claimant::Connection(connection.id))?;
            }
            user.save(context)?;
            user
        }
        None => register(context, &account, new_user)?,
    };
    let organization = connection.organization;
    let through = Some((organization, connection.id));
    let (user, _) = pending.write(context, Some(connection), user, account)?;
    user.save(context)?;

    let view = context.view();
    let id = user.profile.id;
    let login = Authentication { user: id, methods: &[Method::Federated], connection: through };
    let policy = view.login_policy()?;
    let refusals = refusals(&view, &policy, &user, login, LoginKind::Ordinary, context.now)?;
    if let Some(rejection) = refusals.into_iter().next() {
        return Err(rejection.into());
    }
    let member = view.get::<Member>((organization, id))?.ok_or(Rejection::MembershipRequired)?;
    Ok(view.effective_member(&member)?.roles().collect())
}

/// Writes the changes of a login that has begun at a provider.
pub(super) fn apply_pending(
    context: &mut ApplyContext<'_, '_>,
    login: &Login,
    _: &User,
) -> Result<(), ApplyError> {
    login.account.as_ref().map_or(Ok(()), |pending| pending.apply(context, login.user))
}

impl PendingAccount {
    /// Writes the changes to an existing user, if the account still leads to that user.
    fn apply(&self, context: &mut ApplyContext<'_, '_>, id: UserId) -> Result<(), ApplyError> {
        let mut account = self.account.clone();
        let (connection, found) = match identify(context, &mut account, false) {
            Ok((connection, Some(found))) => (connection, found),
            Ok(_) | Err(ApplyError::Rejected(_)) => return Err(Rejection::InvalidToken.into()),
            Err(error) => return Err(error),
        };
        let may_link = self.is_new_link && found.user.is_verified();
        if found.user.profile.id != id
            || (found.is_new_link && !may_link)
            || ProviderEnd::follows(&context.view(), &account.provider, self.received)?
        {
            return Err(Rejection::InvalidToken.into());
        }
        // A slow login must not restore the groups that a later one has removed.
        let linked = context.get::<Identity>((id, &account.provider))?;
        if !found.is_new_link
            && linked.is_some_and(|linked| self.is_superseded(&linked, context.now))
        {
            return Ok(found.user.save(context)?);
        }
        let (user, _) = self.write(context, connection, found.user, account)?;
        Ok(user.save(context)?)
    }

    /// True if a later login has used the link. A use in the future means that the clock was set back.
    fn is_superseded(&self, linked: &Identity, now: Timestamp) -> bool {
        self.received < linked.last_used && linked.last_used <= now
    }

    /// Writes the link, and the groups or the membership. The caller saves the user.
    fn write(
        &self,
        context: &mut ApplyContext<'_, '_>,
        connection: Option<Connection>,
        mut user: User,
        account: Account,
    ) -> Result<(User, Identity), ApplyError> {
        if let Some(connection) = &connection {
            user = update_user(context, connection, user, &account)?;
        } else {
            let mapping = context.view().group_mapping(&account.provider)?;
            groups::apply_mapping(context, &user, &account, &mapping)?;
        }
        let identity = Identity::save(context, &user.profile, account.clone(), self.received)?;
        // After the link, because the groups decide the roles only of a linked member.
        if let Some(connection) = connection {
            connection.admit(context, &user, &account)?;
        }
        Ok((user, identity))
    }
}

/// Rejects the login of a suspended user, and of the user of a directory.
fn require_active(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), Rejection> {
    context.attempt_login(Method::Federated, Some(user.profile.id));
    user.require_local()?;
    if user.status == Status::Suspended { Err(Rejection::AccountSuspended) } else { Ok(()) }
}

/// Updates the status and the profile from a single sign-on.
fn update_user(
    context: &mut ApplyContext<'_, '_>,
    connection: &Connection,
    mut user: User,
    account: &Account,
) -> Result<User, ApplyError> {
    // Otherwise a stranger could block an employee, by registering the address first.
    if account.email_verified
        && account.email.as_ref().is_some_and(|email| user.profile.has_email(email))
    {
        users::approve(context, &mut user)?;
        user.save(context)?;
    }
    connection.update_profile(context, user, account)
}

/// The existing user of an account at a provider.
struct Match {
    user: User,
    /// True if only the email address or the directory leads to the user.
    is_new_link: bool,
}

/// Finds the connection and the user of an account. Outdated links are updated or removed.
fn identify(
    context: &mut ApplyContext<'_, '_>,
    account: &mut Account,
    needs_verified_email: bool,
) -> Result<(Option<Connection>, Option<Match>), ApplyError> {
    // First, because the next step marks the address of a guest as unverified.
    adopt_permanent_id(context, account)?;
    let connection = single_sign_on::enabled_connection(context, account)?;
    let is_accepted = account.email_verified || !needs_verified_email || connection.is_some();
    let email = account.email.as_deref().filter(|_| is_accepted);
    Ok((connection, find(context, account, email)?))
}

/// Rejects a link that a reset of the password has paused, unless its provider now answers for the user's address.
fn require_unpaused(
    context: &ApplyContext<'_, '_>,
    user: &User,
    account: &Account,
) -> Result<(), ApplyError> {
    if context.version()? >= 4
        && !answers_for(account, &user.profile)
        && let Some(identity) = context.get::<Identity>((user.profile.id, &account.provider))?
        && identity.is_paused
    {
        return Err(Rejection::LinkPaused.into());
    }
    Ok(())
}

/// Finds the user of an account: by its link, else by the address, else by the directory of the organization.
fn find(
    context: &mut ApplyContext<'_, '_>,
    account: &Account,
    email: Option<&str>,
) -> Result<Option<Match>, ApplyError> {
    if let Some(owner) = IdentityOwner::find(context, account)?
        && let Some(mut user) = context.get::<User>(owner)?
    {
        require_unpaused(context, &user, account)?;
        adopt_verification(context, &mut user, account);
        return Ok(Some(Match { user, is_new_link: false }));
    }
    let email = email.ok_or(Rejection::EmailRequired)?;
    let is_managed = account.connection().is_some();
    if is_managed && !account.email_verified {
        return Err(Rejection::AddressNotManaged.into());
    }
    let mut holder = context.view().user_by_email(email)?;
    // Anybody can register the new address of an employee.
    if holder.as_ref().is_none_or(User::may_belong_to_stranger) && context.version()? >= 4 {
        holder = context.view().provisioned_user(account)?.or(holder);
    }
    let Some(user) = holder else { return Ok(None) };
    user.require_local()?;
    // The organization owns the domain, and so decides who has the address.
    if !account.email_verified || !(user.profile.email_verified || is_managed) {
        return Err(Rejection::AccountLinkRequired.into());
    }
    Ok(Some(Match { user, is_new_link: true }))
}

/// Resets an unverified account. As with a mailed link, this proof of the address needs no second factor.
fn claim(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    account: &Account,
    notice: OutgoingMessage,
) -> Result<(), ApplyError> {
    let claimant = account.connection().map_or(Claimant::Person, Claimant::Connection);
    reset::claim_at_login(context, user, claimant, notice)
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
    let is_open = context.view().login_policy()?.open_providers.contains(&account.provider);
    let source = match account.connection() {
        Some(_) => AccountSource::Connection,
        None if is_open => AccountSource::OpenProvider,
        None => AccountSource::Own(Method::Federated),
    };
    let user = new.create(context, source)?;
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
    if answers_for(account, &user.profile) && !user.profile.email_verified {
        user.verify_email();
        let verified = PendingEvent::new(email_verification::VERIFIED, user.profile.id);
        context.record(verified.with("provider", account.provider.as_str()));
    }
}
