//! Login with a password, and password changes.

mod policy;

use janua_state::capability::passwords::{
    self, LogIn, RecordFailedLogin, RecordFailedReauthentication, SetPassword,
};
use janua_state::capability::users::User;
pub use policy::MAX_PASSWORD_LENGTH;
pub(crate) use policy::Rules;

use janua_base::email::EmailAddress;
use janua_services::fair::Party;
use janua_services::hashing::Plaintext;

use super::mfa::LoginResult;
use crate::context::{Context, DeviceInfo};
use crate::error::RequestError;
use crate::proposal::PreparedCommand;
use crate::runtime::SessionCaller;
use crate::tenant::{LimitKey, Permit, TenantRef};

/// Credentials of a login with a password.
#[derive(Debug, Clone)]
pub struct Credentials {
    pub email: EmailAddress,
    pub password: Plaintext,
    /// Device information from the client.
    pub device: DeviceInfo,
}

/// Verified password, with the permit of the attempt.
pub(crate) struct VerifiedPassword {
    pub generation: u32,
    pub permit: Option<Permit>,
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
            let permit = self.acquire_attempt_permit(email.as_str()).await?;
            let records = self.0.shard.read().await?;
            let user = self.0.view(&records).user_by_email(email.as_str())?;
            let stored = user.as_ref().and_then(|user| user.login_password().cloned());
            let verified =
                self.0.node.verify_password(self.party(None), password, stored.clone()).await?;
            let (Some(user), Some(stored)) = (&user, stored.filter(|_| verified.matches)) else {
                let user = user.map(|user| user.profile.id);
                let policy = self.settings().await?.lockout_policy();
                let failed = RecordFailedLogin { email: email.as_str().into(), user, policy };
                return Err(self.record_failure(context, &failed).await);
            };
            let (new, secrets) = self.new_login(context, &device).await?;
            let log_in = LogIn {
                user: user.profile.id,
                verified: stored.generation,
                rehashed: verified.rehashed,
                new,
            };
            Ok(PreparedCommand::new(&log_in)?.with_secrets(secrets).with_permit(permit))
        });
        let (outcome, secrets) = logged_in.await?.with_secrets()?;
        self.login_result(context, outcome, &secrets).await
    }

    /// Verifies the password of a user who has no session. A failed attempt counts as a failed login.
    pub(crate) async fn verify_password_of(
        &self,
        context: &Context,
        user: &User,
        password: Plaintext,
    ) -> Result<VerifiedPassword, RequestError> {
        let permit = self.acquire_attempt_permit(&user.profile.email).await?;
        let stored = user.password.clone();
        let verified = self.0.node.verify_password(self.party(None), password, stored).await?;
        if let Some(generation) = user.password_generation().filter(|_| verified.matches) {
            return Ok(VerifiedPassword { generation, permit });
        }
        let policy = self.settings().await?.lockout_policy();
        let (email, user) = (user.profile.email.clone(), Some(user.profile.id));
        Err(self.record_failure(context, &RecordFailedLogin { email, user, policy }).await)
    }

    /// Waits for a permit for an attempt that is counted under `name`. The number of concurrent
    /// attempts is limited to the number of allowed failures.
    async fn acquire_attempt_permit(&self, name: &str) -> Result<Option<Permit>, RequestError> {
        let attempts = self.settings().await?.lockout.attempts;
        if attempts == 0 {
            return Ok(None);
        }
        let permit = self.enter(LimitKey::LoginAttempts(name.into()), attempts as usize).await?;
        let records = self.0.shard.read().await?;
        if let Some(lockout) = self.0.view(&records).lockout(name)? {
            lockout.require_open(self.0.node.clock.now())?;
        }
        Ok(Some(permit))
    }

    /// Verifies the caller's password. Failed attempts lead to a lockout, as at a login. So a
    /// stolen session does not help to guess the password.
    pub(crate) async fn reauthenticate(
        &self,
        context: &Context,
        caller: &SessionCaller,
        password: Plaintext,
    ) -> Result<VerifiedPassword, RequestError> {
        let user = &caller.active.user;
        let permit = self.acquire_attempt_permit(&passwords::in_session(user.profile.id)).await?;
        let party = Party::of_user(self.number(), caller.user());
        let verified = self.0.node.verify_password(party, password, user.password.clone()).await?;
        match &user.password {
            Some(stored) if verified.matches => {
                Ok(VerifiedPassword { generation: stored.generation, permit })
            }
            _ => {
                let policy = self.settings().await?.lockout_policy();
                let failed = RecordFailedReauthentication { policy };
                Err(self.record_failure(&context.by(caller), &failed).await)
            }
        }
    }

    /// Sets a new password for the caller, or the first one. Returns the number of other sessions
    /// that ended.
    pub async fn change_password(
        &self,
        context: &Context,
        caller: &SessionCaller,
        current: Option<Plaintext>,
        new: Plaintext,
        log_out_others: bool,
    ) -> Result<u32, RequestError> {
        let context = &context.by(caller);
        let ended = self.propose_with(context, async {
            let confirmed = self.confirm(context, caller, current).await?;
            let rules = Rules::of_user(&self.settings().await?.passwords, &caller.active.user);
            let party = Party::of_user(self.number(), caller.user());
            let password = self.hash_new_password(party, new, rules).await?;
            let set = SetPassword { verified: confirmed.verified, password, log_out_others };
            Ok(PreparedCommand::new(&set)?.with_permit(confirmed.permit))
        });
        Ok(ended.await?.reply)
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
