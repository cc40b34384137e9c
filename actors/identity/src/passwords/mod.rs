//! Use cases for passwords: login, reauthentication and password change.
//!
//! A use case does the work that `apply` must not do, because it is slow or not deterministic: it hashes passwords,
//! calls other servers, and creates ids and secrets. It then proposes a command with the results, such as
//! [`LogIn`].

mod attempt;
mod policy;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::TenantRef;
use janua_base::ids::TenantNumber;
use janua_base::payer::Payer;
use janua_base::username::LoginName;
use janua_services::hashing::Plaintext;
use janua_state::features::password_login::{LogIn, RecordRefusedLogin};
use janua_state::frame::command::Rejection;
use janua_state::identity::login_policy::LoginMethod;
use janua_state::identity::passwords;
use janua_state::identity::passwords::{
    RecordFailedLogin, RecordFailedReauthentication, SetPassword,
};
use janua_state::identity::users::{RequiredAction, User};
pub use policy::{MAX_PASSWORD_LENGTH, Rules};

use self::attempt::{DirectoryEntry, PasswordAttempt, VerifiedPassword};
use super::mfa::LoginResult;
use crate::mfa::Mfa;
use crate::reauthentication::Reauthentication;
use crate::sessions::RevokedSessions;

/// Credentials of a login with a password.
#[derive(Debug, Clone)]
pub struct Credentials {
    pub name: LoginName,
    pub password: Plaintext,
    /// Device information from the client.
    pub device: DeviceInfo,
}

/// The passwords of a tenant's users.
#[derive(Clone, Copy)]
pub struct Passwords<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Passwords<'a> {
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Logs in with a password.
    ///
    /// # Errors
    /// - `InvalidCredentials` for a wrong password and for an unknown name alike. Both count for the lockout.
    /// - `AccountLocked` and `LoginMethodDisabled`, whether or not the password is right.
    /// - After the right password, the rules for all logins: a suspended or unapproved account, required single sign-on,
    ///   an unverified address, or the denial of a hook. A missing second factor is a step of the result instead.
    pub async fn log_in(
        self,
        context: &Context,
        credentials: Credentials,
    ) -> Result<LoginResult, RequestError> {
        let Credentials { name, password, device } = credentials;
        let context = &context.on_device(&device);
        // A retried request skips this block, and receives the recorded outcome of its first attempt.
        let logged_in = self.tenant.propose_with(context, async {
            let verify = async {
                let attempt = self.login_attempt(context, &name, password).await?;
                Ok((attempt.failure.user, attempt.verify(self.tenant, context).await?))
            };
            let (known, verified) = match verify.await {
                Err(RequestError::Rejected(
                    rejection @ (Rejection::LoginMethodDisabled | Rejection::AccountLocked { .. }),
                    _,
                )) => {
                    // The password was not verified, so no failure is counted. The audit log still shows the
                    // attempt.
                    let refusal = RecordRefusedLogin { name: name.as_str().into(), rejection };
                    self.tenant.require_room_for_login(context).await?;
                    return Err(self.tenant.record_failure(context, &refusal).await);
                }
                result => result?,
            };
            let VerifiedPassword { user, generation, rehashed, permit } = verified;
            // A first login through LDAP or a hook creates the account, so `known` can be `None` for a correct
            // password.
            let user = user.or(known).ok_or(Rejection::InvalidCredentials)?;
            let (new, secrets) = self.tenant.new_session(context, &device).await?;
            // The command contains the generation of the password, so `apply` can detect a change since the
            // verification.
            let log_in = LogIn { user, verified: generation, rehashed, new };
            Ok(PreparedCommand::new(&log_in)?.with_secrets(secrets).with_permit(permit))
        });
        let (outcome, secrets) = logged_in.await?.with_secrets()?;
        Mfa::of(self.tenant).login_result(context, outcome, &secrets).await
    }

    /// Reads the account, and selects the lockout counter and the servers that may verify the password. An unknown
    /// name gets an attempt too, because an early rejection would reveal that it has no account.
    async fn login_attempt(
        self,
        context: &Context,
        sent: &LoginName,
        password: Plaintext,
    ) -> Result<PasswordAttempt<RecordFailedLogin>, RequestError> {
        let policy = self.tenant.settings().await?.lockout_policy();
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let account = view.user_by_login_name(sent.as_str())?;
        // Invariant: the email address and the username share one lockout counter. Otherwise an attacker would get
        // twice as many guesses.
        let name = account.as_ref().map_or(sent.as_str(), |user| user.profile.login_name());
        let user = account.as_ref().map(|account| account.profile.id);
        let device_token = context.device_token;
        // Check this before the password. Otherwise a tenant with disabled passwords would still reveal whether a
        // guess is correct.
        view.require_method(LoginMethod::Password)?;
        let key = account.as_ref().map_or_else(|| name.into(), User::lockout_key);
        let counter = view.login_counter(&key, user, device_token)?;
        // Invariant: a local account is never looked up in LDAP, because the bind would send its password to that
        // server.
        let needs_search = account.as_ref().is_none_or(|user| user.ldap.is_some())
            && self.tenant.node().has_directory(&view)?;
        // Reject a locked account before the expensive hash. The counter of an LDAP entry is known only after the
        // search.
        if !needs_search && let Some(lockout) = view.lockout(&counter)? {
            lockout.require_open(self.tenant.node().clock.now())?;
        }
        // During a migration, a hook may verify the password at the former server. An unknown name is not sent
        // there while a disabled LDAP connection has accounts, because the password may belong to one of them.
        let may_move_in = match (&account, self.tenant.node().directory()) {
            (Some(user), _) => user.password.is_none() || user.password_migration,
            (None, Ok(directory)) => !directory.has_disabled_accounts(&view)?,
            (None, Err(_)) => true,
        };
        // The accounts of the console have no external passwords.
        let is_external = self.tenant.number() != TenantNumber::CLUSTER && may_move_in;
        Ok(PasswordAttempt {
            counter,
            payer: self.tenant.payer(None),
            password,
            external: is_external.then(|| name.into()),
            entry: needs_search.then(|| DirectoryEntry::Name(sent.as_str().into())),
            stored: account.as_ref().and_then(|account| account.login_password().cloned()),
            failure: RecordFailedLogin { name: name.into(), user, device_token, policy },
        })
    }

    /// Verifies the password of a user who has no session. A failed attempt counts as a failed login.
    pub(crate) async fn verify(
        self,
        context: &Context,
        user: &User,
        password: Plaintext,
    ) -> Result<VerifiedPassword, RequestError> {
        let policy = self.tenant.settings().await?.lockout_policy();
        let name = user.profile.login_name().to_owned();
        let stored = user.password.clone();
        let entry = user.ldap.clone().map(DirectoryEntry::Identity);
        let counter = user.lockout_key();
        let payer = self.tenant.payer(None);
        let user = Some(user.profile.id);
        let failure = RecordFailedLogin { name, user, device_token: None, policy };
        PasswordAttempt { counter, payer, password, stored, external: None, entry, failure }
            .verify(self.tenant, context)
            .await
    }

    /// Verifies the caller's password. Failed attempts lead to a lockout, as at a login. Otherwise an attacker with
    /// a stolen session could test any number of passwords.
    pub(crate) async fn reauthenticate(
        self,
        context: &Context,
        caller: &SessionCaller,
        password: Plaintext,
    ) -> Result<VerifiedPassword, RequestError> {
        let attempt = PasswordAttempt {
            counter: passwords::in_session(caller.user()),
            payer: Payer::of_user(self.tenant.number(), caller.user()),
            password,
            stored: caller.active.user.password.clone(),
            external: None,
            entry: caller.active.user.ldap.clone().map(DirectoryEntry::Identity),
            failure: RecordFailedReauthentication {
                policy: self.tenant.settings().await?.lockout_policy(),
            },
        };
        attempt.verify(self.tenant, &context.by(caller)).await
    }

    /// Sets a new password for the caller, or the first one, and replaces the cookie of the caller's browser.
    ///
    /// # Errors
    /// - `ManagedByDirectory` if an LDAP directory has the password.
    /// - `InvalidCredentials` for a wrong `current`. Repeated failures lock such confirmations, but no login.
    /// - The rejections of [`Self::hash_new`], and an invalid field `password` if `new` is the temporary one.
    pub async fn change(
        self,
        context: &Context,
        caller: &SessionCaller,
        current: Option<Plaintext>,
        new: Plaintext,
        log_out_others: bool,
    ) -> Result<RevokedSessions, RequestError> {
        caller.active.user.require_local()?;
        let context = &context.by(caller);
        let (new_cookie, cookie) = self.tenant.new_cookie(caller).await?;
        let ended = self.tenant.propose_with(context, async {
            let confirmed =
                Reauthentication::of(self.tenant).confirm(context, caller, current).await?;
            let password = self.hash_replacement(&caller.active.user, new).await?;
            let set = SetPassword {
                verified: confirmed.verified,
                password,
                log_out_others,
                cookie: new_cookie,
            };
            Ok(PreparedCommand::new(&set)?.with_permit(confirmed.permit))
        });
        Ok(RevokedSessions { count: ended.await?.reply, cookie })
    }

    /// Checks and hashes a password that a user chooses for their account. It must differ from a temporary one.
    ///
    /// Decision: check the policy before comparing with the temporary password. Otherwise one reset link could test
    /// any number of weak passwords, because a rejected password does not use up the link.
    pub(crate) async fn hash_replacement(
        self,
        user: &User,
        new: Plaintext,
    ) -> Result<String, RequestError> {
        let node = self.tenant.node();
        let payer = Payer::of_user(self.tenant.number(), user.profile.id);
        let rules = Rules::of_user(&self.tenant.settings().await?.passwords, user);
        let hash = self.hash_new(payer, new.clone(), rules).await?;
        if user.required_actions.contains(&RequiredAction::SetPassword)
            && node.verify_password(payer, new, user.password.clone()).await?.matches
        {
            return Err(RequestError::conflict(
                "password",
                "must differ from the temporary password",
            ));
        }
        Ok(hash)
    }

    /// Checks a new password against the policy, and hashes it.
    ///
    /// # Errors
    /// The password breaks a rule of the policy, or appears in the list of breached passwords.
    pub async fn hash_new(
        self,
        payer: Payer,
        password: Plaintext,
        rules: Rules,
    ) -> Result<String, RequestError> {
        let node = self.tenant.node();
        let looked_up = rules.breach_check().then(|| password.clone());
        let checked = password.clone();
        node.hashing.check(payer, move || rules.check(&checked)).await??;
        let hash = node.hash_password(payer, password).await?;
        match looked_up {
            Some(password) if node.breaches.is_breached(payer, &password).await => {
                Err(policy::breached())
            }
            _ => Ok(hash),
        }
    }
}
