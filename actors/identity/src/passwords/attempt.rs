//! Attempts to present a password: the only way to verify one for a client.
//!
//! Invariant: a wrong password is counted before any delay, in a task that outlives its client. A client could otherwise
//! infer the result from the delay, and disconnect. Codes need no such task: one log entry decides and counts them.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::extension::{DirectoryLogin, ExternalPassword};
use janua_actors::gateway::ReceivingNode;
use janua_actors::request::context::Context;
use janua_actors::request::payer;
use janua_actors::tenant::{LimitKey, Permit, TenantRef};
use janua_base::ids::UserId;
use janua_base::password::Password;
use janua_base::payer::Payer;
use janua_services::hashing::Plaintext;
use janua_state::frame::command::{Command, Rejection};
use janua_state::identity::users::LdapIdentity;

/// A password that a client has presented.
pub(super) struct PasswordAttempt<C> {
    /// Key of the lockout that applies.
    pub counter: String,
    pub payer: Payer,
    pub password: Plaintext,
    pub stored: Option<Password>,
    /// The email address or username of a login whose password another server may store.
    pub external: Option<String>,
    /// The entry whose directory may verify the password.
    pub entry: Option<DirectoryEntry>,
    /// The command that counts a wrong password.
    pub failure: C,
}

/// The way to the entry of a directory.
pub(super) enum DirectoryEntry {
    /// The name that a login has sent.
    Name(String),
    /// The entry of a known account.
    Identity(LdapIdentity),
}

/// Verified password, with the permit of the attempt.
pub(crate) struct VerifiedPassword {
    /// The user of an external attempt. The account may be newer than the attempt.
    pub user: Option<UserId>,
    pub generation: u32,
    /// New hash with the current parameters, if the password was stored with others.
    pub rehashed: Option<String>,
    pub permit: Option<Permit>,
}

enum AttemptResult {
    Correct(VerifiedPassword),
    Wrong { rejection: RequestError, delay: Duration },
}

impl<C: Command + Clone + Send + Sync + 'static> PasswordAttempt<C> {
    /// Verifies the password, or counts the failure.
    pub async fn verify(
        self,
        tenant: &TenantRef,
        context: &Context,
    ) -> Result<VerifiedPassword, RequestError> {
        let work = ReceivingNode::inherit(Box::pin(self.decide(tenant.clone(), context.clone())));
        let Ok(result) = payer::spawn("password check", work).await else {
            return Err(RequestError::unavailable(
                "the verification of a password was interrupted",
            ));
        };
        match result? {
            AttemptResult::Correct(verified) => Ok(verified),
            AttemptResult::Wrong { rejection, delay } => {
                // All failures of a tenant take equally long, so the time reveals no account.
                tokio::time::sleep(delay).await;
                Err(rejection)
            }
        }
    }

    /// Verifies the password at a directory. Returns `None` if there is no entry for a bind.
    async fn bind(
        &mut self,
        tenant: &TenantRef,
        context: &Context,
    ) -> Result<Option<VerifiedPassword>, RequestError> {
        let Some(entry) = &self.entry else { return Ok(None) };
        let directory = tenant.node().directory()?;
        let password = &self.password;
        let (user, generation, permit) = match entry {
            DirectoryEntry::Name(name) => {
                match directory
                    .log_in(tenant, context, name, password, self.external.is_some())
                    .await?
                {
                    DirectoryLogin::Correct { user, generation, permit } => {
                        (Some(user), generation, permit)
                    }
                    DirectoryLogin::NoEntry => return Ok(None),
                    DirectoryLogin::Ambiguous => {
                        self.external = None;
                        return Ok(None);
                    }
                }
            }
            DirectoryEntry::Identity(identity) => {
                let permit =
                    directory.verify(tenant, context, identity, &self.counter, password).await?;
                (None, self.stored.as_ref().map_or(0, |stored| stored.generation), permit)
            }
        };
        Ok(Some(VerifiedPassword { user, generation, rehashed: None, permit: Some(permit) }))
    }

    async fn decide(
        mut self,
        tenant: TenantRef,
        context: Context,
    ) -> Result<AttemptResult, RequestError> {
        tenant.require_room_for_login(&context).await?;
        match self.bind(&tenant, &context).await {
            Ok(None) => {}
            Ok(Some(verified)) => return Ok(AttemptResult::Correct(verified)),
            Err(rejection @ RequestError::Rejected(Rejection::InvalidCredentials, _)) => {
                return Ok(counted_failure(&tenant, self.payer, &self.password, rejection).await);
            }
            Err(error) => return Err(error),
        }
        let permit = acquire_permit(&tenant, &self.counter).await?;
        let mut user = None;
        if let Some(name) = &self.external {
            let result =
                verify_externally(&tenant, &context, name, &self.counter, &self.password).await;
            match result {
                Ok(ExternalPassword::Correct { user, generation }) => {
                    let verified =
                        VerifiedPassword { user: Some(user), generation, rehashed: None, permit };
                    return Ok(AttemptResult::Correct(verified));
                }
                Err(rejection @ RequestError::Rejected(Rejection::InvalidCredentials, _)) => {
                    return Ok(
                        counted_failure(&tenant, self.payer, &self.password, rejection).await
                    );
                }
                Err(error) => return Err(error),
                // A concurrent login may have stored the password.
                Ok(ExternalPassword::Unknown) => {
                    let records = tenant.read().await?;
                    let account = tenant.view(&records).user_by_login_name(name)?;
                    user = account.as_ref().map(|account| account.profile.id);
                    self.stored = account.and_then(|account| account.login_password().cloned());
                }
            }
        }
        let generation = self.stored.as_ref().map(|stored| stored.generation);
        let check = tenant.node().verify_password(self.payer, self.password, self.stored).await?;
        // The disk may have filled during the hash.
        tenant.require_room_for_login(&context).await?;
        if let Some(generation) = generation.filter(|_| check.matches) {
            let rehashed = check.rehashed;
            return Ok(AttemptResult::Correct(VerifiedPassword {
                user,
                generation,
                rehashed,
                permit,
            }));
        }
        let rejection = tenant.record_failure(&context, &self.failure).await;
        Ok(AttemptResult::Wrong { rejection, delay: check.delay })
    }
}

/// Completes an attempt that another server has rejected, and that is counted. It costs a hash, like an unknown name.
async fn counted_failure(
    tenant: &TenantRef,
    payer: Payer,
    password: &Plaintext,
    rejection: RequestError,
) -> AttemptResult {
    let check = tenant.node().verify_password(payer, password.clone(), None).await;
    AttemptResult::Wrong { rejection, delay: check.map_or(Duration::ZERO, |check| check.delay) }
}

async fn verify_externally(
    tenant: &TenantRef,
    context: &Context,
    name: &str,
    counter: &str,
    password: &Plaintext,
) -> Result<ExternalPassword, RequestError> {
    for extension in tenant.node().extensions() {
        let Some(verifier) = extension.password_verifier() else { continue };
        match verifier.verify(tenant, context, name, counter, password).await? {
            ExternalPassword::Unknown => {}
            known => return Ok(known),
        }
    }
    Ok(ExternalPassword::Unknown)
}

/// Waits for the permit of an attempt. The number of concurrent attempts is limited to the number of allowed failures.
async fn acquire_permit(tenant: &TenantRef, counter: &str) -> Result<Option<Permit>, RequestError> {
    let attempts = tenant.settings().await?.lockout.attempts;
    if attempts == 0 {
        return Ok(None);
    }
    let permit = tenant.enter(LimitKey::LoginAttempts(counter.into()), attempts as usize).await?;
    let records = tenant.read().await?;
    if let Some(lockout) = tenant.view(&records).lockout(counter)? {
        lockout.require_open(tenant.node().clock.now())?;
    }
    Ok(Some(permit))
}
