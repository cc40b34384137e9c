//! Multi-factor authentication: login with a second factor, and management of second factors.

mod answer;
mod codes;
mod enrolment;

pub use answer::Factor;
pub use codes::{InvalidSeed, Seed};
pub use enrolment::Enrolment;
use janua_actors::context::{Context, DeviceInfo};
use janua_actors::error::RequestError;
use janua_actors::session::LoggedIn;
use janua_actors::tenant::TenantRef;
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_state::features::mfa::{LoginOutcome, NewLogin, SecondFactor};
use janua_state::frame::command::Rejection;
use janua_state::identity::users::Profile;
use zeroize::Zeroizing;

use crate::email_verification::EmailVerification;

/// Lifetime of a temporary token, in milliseconds.
const TEMP_TOKEN_TTL_MS: u64 = 5 * 60 * 1000;

/// Result of a correct first factor.
#[derive(Debug, Clone)]
pub enum LoginResult {
    /// A session.
    LoggedIn(LoggedIn),
    /// A request for a second factor.
    MfaRequired(MfaChallenge),
}

/// Login that requires a second factor.
#[derive(Debug, Clone)]
pub struct MfaChallenge {
    /// User who presented the first factor.
    pub profile: Profile,
    /// Token that proves the first factor.
    pub temp_token: Secret,
    /// Accepted second factors.
    pub methods: Vec<SecondFactor>,
    /// Expiry of the temporary token.
    pub expires: Timestamp,
}

/// Multi-factor authentication in a tenant.
#[derive(Clone, Copy)]
pub struct Mfa<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Mfa<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Creates a session and a temporary token for a first factor. The client receives one of them.
    /// The secrets of both are returned in one text.
    pub(crate) async fn new_login(
        self,
        context: &Context,
        device: &DeviceInfo,
    ) -> Result<(NewLogin, Secret), RequestError> {
        let (session, seed) = self.tenant.new_session(context, device).await?;
        let random = self.tenant.node().clock.random();
        let temp_token = Secret::new(Purpose::TempToken, self.tenant.number(), &random);
        // No secret contains a space.
        let secrets = format!("{} {}", seed.expose(), temp_token.expose());
        let (temp_token, temp_ttl_ms) = (temp_token.hash(), TEMP_TOKEN_TTL_MS);
        let secrets = Secret::given(&Zeroizing::new(secrets));
        let requires_verified_email = self.tenant.settings().await?.require_verified_email;
        Ok((NewLogin { session, temp_token, temp_ttl_ms, requires_verified_email }, secrets))
    }

    /// Creates the response to a first factor. `secrets` are those of `new_login`.
    pub(crate) async fn login_result(
        self,
        context: &Context,
        outcome: LoginOutcome,
        secrets: &Secret,
    ) -> Result<LoginResult, RequestError> {
        let not_two = || RequestError::unavailable("the recorded secrets of a login are malformed");
        let (seed, temp_token) = secrets.expose().split_once(' ').ok_or_else(not_two)?;
        match outcome {
            LoginOutcome::Started(started) => {
                let login_response =
                    self.tenant.login_response(context, *started, Secret::given(seed)).await?;
                Ok(LoginResult::LoggedIn(login_response))
            }
            LoginOutcome::MfaRequired(required) => Ok(LoginResult::MfaRequired(MfaChallenge {
                profile: required.profile,
                temp_token: Secret::given(temp_token),
                methods: required.methods,
                expires: required.expires,
            })),
            LoginOutcome::EmailNotVerified(profile) => {
                EmailVerification::of(self.tenant).send_after_login(context, &profile).await?;
                Err(Rejection::EmailNotVerified.into())
            }
        }
    }
}
