//! Multi-factor authentication: login with a second factor, and management of second factors.

mod answer;
mod codes;
mod enrolment;
mod steps;

pub use answer::Factor;
pub use codes::{InvalidSeed, Seed};
pub use enrolment::{Enrolment, StepUpFactor};
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::session::LoggedIn;
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_state::features::mfa::SecondFactor;
use janua_state::features::personal_data::SecondFactors;
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::{LoginOutcome, Step};
use janua_state::identity::users::Profile;
pub use steps::{OpenLogin, StepResult};

use crate::email_verification::EmailVerification;

/// Result of a correct first factor, or of a step.
#[derive(Debug, Clone)]
pub enum LoginResult {
    /// A session.
    LoggedIn(LoggedIn),
    Unfinished(UnfinishedLogin),
}

/// A login with open steps.
#[derive(Debug, Clone)]
pub struct UnfinishedLogin {
    /// User who presented the first factor.
    pub profile: Profile,
    /// Token for all steps of the login.
    pub temp_token: Secret,
    pub steps: Vec<Step>,
    /// The current version of the terms.
    pub terms_version: Option<String>,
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

    /// Creates the response to a first factor. `seed` is that of `new_session`.
    pub(crate) async fn login_result(
        self,
        context: &Context,
        outcome: LoginOutcome,
        seed: &Secret,
    ) -> Result<LoginResult, RequestError> {
        match outcome {
            LoginOutcome::Started(started) => Ok(LoginResult::LoggedIn(
                self.tenant.login_response(context, *started, seed.clone()).await?,
            )),
            LoginOutcome::Unfinished { profile, steps, expires } => {
                Ok(LoginResult::Unfinished(UnfinishedLogin {
                    methods: self.available_factors(profile.id).await?,
                    terms_version: self.tenant.settings().await?.terms.version.clone(),
                    profile: *profile,
                    temp_token: self.tenant.temp_token(seed),
                    steps,
                    expires,
                }))
            }
            LoginOutcome::Refused(profile, rejection) => {
                if rejection == Rejection::EmailNotVerified {
                    EmailVerification::of(self.tenant).send_after_login(context, &profile).await?;
                }
                Err(rejection.into())
            }
        }
    }

    /// The second factors that a user can present.
    pub async fn available_factors(self, user: UserId) -> Result<Vec<SecondFactor>, RequestError> {
        let records = self.tenant.read().await?;
        let factors = SecondFactors::of(&self.tenant.view(&records), user)?;
        let all = [
            (SecondFactor::Totp, factors.totp.is_some()),
            (SecondFactor::BackupCode, factors.backup_codes > 0),
            (SecondFactor::Passkey, factors.passkeys > 0),
        ];
        Ok(all.into_iter().filter_map(|(factor, has)| has.then_some(factor)).collect())
    }
}
