//! Login with a password, and password changes.

mod attempt;
mod policy;

use janua_actors::context::{Context, DeviceInfo};
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::TenantRef;
use janua_base::email::EmailAddress;
use janua_services::fair::Party;
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;
use janua_state::identity::passwords::{
    self, LogIn, RecordFailedLogin, RecordFailedReauthentication, SetPassword,
};
use janua_state::identity::users::User;
pub use policy::MAX_PASSWORD_LENGTH;
pub(crate) use policy::Rules;

use self::attempt::{PasswordAttempt, VerifiedPassword};
use super::mfa::LoginResult;
use crate::sessions::RevokedSessions;

/// Credentials of a login with a password.
#[derive(Debug, Clone)]
pub struct Credentials {
    pub email: EmailAddress,
    pub password: Plaintext,
    /// Device information from the client.
    pub device: DeviceInfo,
}

impl TenantRef {
    /// Logs in with a password.
    pub async fn log_in(
        &self,
        context: &Context,
        credentials: Credentials,
    ) -> Result<LoginResult, RequestError> {
        let Credentials { email, password, device } = credentials;
        let context = &context.on_device(&device);
        let logged_in = self.propose_with(context, async {
            let attempt = self.login_attempt(context, &email, password).await?;
            let user = attempt.failure.user;
            let VerifiedPassword { generation, rehashed, permit } =
                attempt.verify(self, context).await?;
            let user = user.ok_or(Rejection::InvalidCredentials)?;
            let (new, secrets) = self.new_login(context, &device).await?;
            let log_in = LogIn { user, verified: generation, rehashed, new };
            Ok(PreparedCommand::new(&log_in)?.with_secrets(secrets).with_permit(permit))
        });
        let (outcome, secrets) = logged_in.await?.with_secrets()?;
        self.login_result(context, outcome, &secrets).await
    }

    async fn login_attempt(
        &self,
        context: &Context,
        email: &EmailAddress,
        password: Plaintext,
    ) -> Result<PasswordAttempt<RecordFailedLogin>, RequestError> {
        let policy = self.settings().await?.lockout_policy();
        let records = self.0.shard.read().await?;
        let (view, email) = (self.0.view(&records), email.as_str());
        let account = view.user_by_email(email)?;
        let user = account.as_ref().map(|account| account.profile.id);
        let device_token = context.device_token;
        Ok(PasswordAttempt {
            counter: view.login_counter(email, user, device_token)?,
            party: self.party(None),
            password,
            stored: account.and_then(|account| account.login_password().cloned()),
            failure: RecordFailedLogin { email: email.into(), user, device_token, policy },
        })
    }

    /// Verifies the password of a user who has no session. A failed attempt counts as a failed login.
    pub(crate) async fn verify_password_of(
        &self,
        context: &Context,
        user: &User,
        password: Plaintext,
    ) -> Result<VerifiedPassword, RequestError> {
        let policy = self.settings().await?.lockout_policy();
        let (email, stored) = (user.profile.email.clone(), user.password.clone());
        let (counter, party, user) = (email.clone(), self.party(None), Some(user.profile.id));
        let failure = RecordFailedLogin { email, user, device_token: None, policy };
        PasswordAttempt { counter, party, password, stored, failure }.verify(self, context).await
    }

    /// Verifies the caller's password. Failed attempts lead to a lockout, as at a login. So a
    /// stolen session does not help to guess the password.
    pub(crate) async fn reauthenticate(
        &self,
        context: &Context,
        caller: &SessionCaller,
        password: Plaintext,
    ) -> Result<VerifiedPassword, RequestError> {
        let attempt = PasswordAttempt {
            counter: passwords::in_session(caller.user()),
            party: Party::of_user(self.number(), caller.user()),
            password,
            stored: caller.active.user.password.clone(),
            failure: RecordFailedReauthentication {
                policy: self.settings().await?.lockout_policy(),
            },
        };
        attempt.verify(self, &context.by(caller)).await
    }

    /// Sets a new password for the caller, or the first one, and replaces the cookie of the caller's browser.
    pub async fn change_password(
        &self,
        context: &Context,
        caller: &SessionCaller,
        current: Option<Plaintext>,
        new: Plaintext,
        log_out_others: bool,
    ) -> Result<RevokedSessions, RequestError> {
        let context = &context.by(caller);
        let (new_cookie, cookie) = self.new_cookie(caller).await?;
        let ended = self.propose_with(context, async {
            let confirmed = self.confirm(context, caller, current).await?;
            let rules = Rules::of_user(&self.settings().await?.passwords, &caller.active.user);
            let party = Party::of_user(self.number(), caller.user());
            let password = self.hash_new_password(party, new, rules).await?;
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

    /// Checks a new password against the policy, and hashes it.
    pub(crate) async fn hash_new_password(
        &self,
        party: Party,
        password: Plaintext,
        rules: Rules,
    ) -> Result<String, RequestError> {
        let node = &self.0.node;
        let looked_up = rules.breach_check().then(|| password.clone());
        let checked = password.clone();
        node.hashing.check(party, move || rules.check(&checked)).await??;
        let hash = node.hash_password(party, password).await?;
        match looked_up {
            Some(password) if node.breaches.is_breached(party, &password).await => {
                Err(policy::breached())
            }
            _ => Ok(hash),
        }
    }
}
