//! Management of second factors: enrolment, removal, backup codes and step-up authentication.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::SessionCookie;
use janua_base::encryption::Encrypted;
use janua_base::ids::UserId;
use janua_base::secret::{Secret, SecretHash};
use janua_base::text::code_characters;
use janua_services::hashing::Plaintext;
use janua_services::webauthn::AssertionResponse;
use janua_state::features::mfa::{
    Disable, Enable, Enroll, Factors, Proof, RenewBackupCodes, StepUp, Totp,
};
use janua_state::features::passkeys::CeremonyPurpose;
use janua_state::features::personal_data::SecondFactors;
use janua_state::frame::command::Rejection;
use zeroize::Zeroizing;

use super::Mfa;
use super::codes::{Seed, generate_backup_codes, hash_of_backup_code, qr_code};
use crate::passkeys::Passkeys;
use crate::reauthentication::Reauthentication;

/// Secret for an authenticator app, in three forms.
#[derive(Debug, Clone)]
pub struct Enrolment {
    /// Text to type into the app.
    pub secret: Secret,
    /// URI that opens the app.
    pub uri: Secret,
    /// QR code to scan, as the source of an image.
    pub qr_code: Secret,
}

/// The factor of a step-up.
#[derive(Debug, Clone)]
pub enum StepUpFactor {
    /// A code of the authenticator app, or a backup code.
    Code(Secret),
    /// Signed assertion of a passkey.
    Passkey(Box<AssertionResponse>),
}

impl Mfa<'_> {
    /// Returns the caller's second factors.
    pub async fn factors(self, caller: &SessionCaller) -> Result<SecondFactors, RequestError> {
        let records = self.tenant.read().await?;
        Ok(SecondFactors::of(&self.tenant.view(&records), caller.user())?)
    }

    /// Creates a seed for the caller's authenticator app. The app becomes active when it has
    /// presented a code.
    pub async fn enroll_totp(
        self,
        context: &Context,
        caller: &SessionCaller,
        password: Option<Plaintext>,
    ) -> Result<Enrolment, RequestError> {
        let context = &context.by(caller);
        let enrolled = self.tenant.propose_with(context, async {
            Reauthentication::of(self.tenant).require_recent_factor(caller).await?;
            let confirmed =
                Reauthentication::of(self.tenant).confirm(context, caller, password).await?;
            let seed = self.new_seed().await?;
            let secret = self.decrypt_seed(&seed).await?.secret();
            let prepared = PreparedCommand::new(&Enroll { verified: confirmed.verified, seed })?;
            Ok(prepared.with_secrets(secret).with_permit(confirmed.permit))
        });
        let ((), seed) = enrolled.await?.with_secrets()?;
        self.describe_seed(Seed::of_secret(&seed)?, caller.active.user.profile.login_name()).await
    }

    /// Creates the encrypted seed of an app.
    pub async fn new_seed(self) -> Result<Encrypted, RequestError> {
        let clock = &*self.tenant.node().clock;
        Ok(self.tenant.cached().await?.key.encrypt(
            clock.random(),
            Totp::SEED_CONTEXT,
            Seed::generate(clock).secret().expose().as_bytes(),
        )?)
    }

    /// Returns the forms in which the app of an address receives an encrypted seed.
    pub async fn enrolment(self, seed: &Encrypted, email: &str) -> Result<Enrolment, RequestError> {
        self.describe_seed(self.decrypt_seed(seed).await?, email).await
    }

    /// Returns the same forms for the [`Enrolment::secret`] that a client has kept.
    pub async fn enrolment_of(
        self,
        secret: &Secret,
        email: &str,
    ) -> Result<Enrolment, RequestError> {
        self.describe_seed(Seed::of_secret(secret)?, email).await
    }

    pub(super) async fn describe_seed(
        self,
        seed: Seed,
        email: &str,
    ) -> Result<Enrolment, RequestError> {
        let settings = self.tenant.settings().await?;
        let uri = seed.uri(settings.brand(), email)?;
        Ok(Enrolment { secret: seed.secret(), qr_code: qr_code(&uri)?, uri })
    }

    /// Enables the authenticator app after it has presented a code. Returns the caller's backup
    /// codes, only once, and the new cookie of a browser.
    pub async fn enable_totp(
        self,
        context: &Context,
        caller: &SessionCaller,
        code: &str,
    ) -> Result<(Vec<Secret>, Option<SessionCookie>), RequestError> {
        let context = &context.by(caller);
        let (cookie, renewed) = self.tenant.new_cookie_for(caller, caller.session()).await?;
        let enabled = self.tenant.propose_with(context, async {
            Reauthentication::of(self.tenant).require_recent_factor(caller).await?;
            let records = self.tenant.read().await?;
            let factors = self.tenant.view(&records).get::<Factors>(caller.user())?;
            let app = factors.and_then(|factors| factors.pending).ok_or(Rejection::NotFound)?;
            let time_step = self.step_of(code, &app.seed).await?;
            let codes = generate_backup_codes(&*self.tenant.node().clock);
            let enable = Enable {
                generation: app.generation,
                time_step,
                cookie,
                backup_codes: hashes(caller.user(), &codes),
                policy: self.tenant.settings().await?.second_factor_policy(),
            };
            Ok(PreparedCommand::new(&enable)?.with_secrets(join_codes(&codes)))
        });
        let ((), codes) = enabled.await?.with_secrets()?;
        Ok((split_codes(&codes), renewed))
    }

    /// Disables the authenticator app. The caller must present a second factor.
    pub async fn disable_totp(
        self,
        context: &Context,
        caller: &SessionCaller,
        password: Option<Plaintext>,
        code: &str,
    ) -> Result<(), RequestError> {
        let context = &context.by(caller);
        let disabled = self.tenant.propose_with(context, async {
            if !caller.active.user.profile.mfa_enabled {
                return Err(Rejection::NotFound.into());
            }
            let confirmed =
                Reauthentication::of(self.tenant).confirm(context, caller, password).await?;
            let disable = Disable {
                verified: confirmed.verified,
                proof: self.proof_of_either(caller, code).await?,
                policy: self.tenant.settings().await?.second_factor_policy(),
            };
            Ok(PreparedCommand::new(&disable)?.with_permit(confirmed.permit))
        });
        disabled.await.map(|accepted| accepted.reply)
    }

    /// Replaces the caller's remaining backup codes. Without a `code`, the session needs a recent factor.
    pub async fn renew_backup_codes(
        self,
        context: &Context,
        caller: &SessionCaller,
        password: Option<Plaintext>,
        code: Option<&str>,
    ) -> Result<Vec<Secret>, RequestError> {
        let context = &context.by(caller);
        let renewed = self.tenant.propose_with(context, async {
            let confirmed =
                Reauthentication::of(self.tenant).confirm(context, caller, password).await?;
            let proof = match code {
                Some(code) => Some(self.proof_of_either(caller, code).await?),
                None => None,
            };
            let codes = generate_backup_codes(&*self.tenant.node().clock);
            let renew = RenewBackupCodes {
                verified: confirmed.verified,
                backup_codes: hashes(caller.user(), &codes),
                proof,
                policy: self.tenant.settings().await?.second_factor_policy(),
            };
            let prepared = PreparedCommand::new(&renew)?;
            Ok(prepared.with_secrets(join_codes(&codes)).with_permit(confirmed.permit))
        });
        let ((), codes) = renewed.await?.with_secrets()?;
        Ok(split_codes(&codes))
    }

    /// Verifies a factor within a session, for the changes that require a recent one. A browser receives a new cookie.
    ///
    /// # Errors
    /// `InvalidMfaCode` for a wrong code, `AccountLocked` after too many, and `NotFound` if the caller has no app.
    /// `InvalidCredentials` for an invalid passkey, and `InvalidToken` or `TokenUsed` if its challenge has ended.
    pub async fn step_up(
        self,
        context: &Context,
        caller: &SessionCaller,
        factor: StepUpFactor,
    ) -> Result<Option<SessionCookie>, RequestError> {
        let context = &context.by(caller);
        let (cookie, renewed) = self.tenant.new_cookie_for(caller, caller.session()).await?;
        let presented = self.tenant.propose_with(context, async {
            let proof = match &factor {
                StepUpFactor::Code(_) if !caller.active.user.profile.mfa_enabled => {
                    return Err(Rejection::NotFound.into());
                }
                StepUpFactor::Code(code) => self.proof_of_either(caller, code.expose()).await?,
                StepUpFactor::Passkey(signed) => {
                    let accepts =
                        |purpose: &CeremonyPurpose| matches!(purpose, CeremonyPurpose::LogIn(_));
                    let passkeys = Passkeys::of(self.tenant);
                    Proof::Passkey(Box::new(passkeys.verify(context, signed, accepts).await?))
                }
            };
            let policy = self.tenant.settings().await?.second_factor_policy();
            PreparedCommand::new(&StepUp { proof, policy, cookie })
        });
        presented.await?;
        Ok(renewed)
    }

    /// Reads a code of either kind: those of apps have at most eight digits, backup codes have more letters.
    async fn proof_of_either(
        self,
        caller: &SessionCaller,
        code: &str,
    ) -> Result<Proof, RequestError> {
        if code_characters(code).count() > 8 {
            return Ok(Proof::BackupCode(hash_of_backup_code(caller.user(), code)));
        }
        self.proof_of_totp(caller.user(), code).await
    }

    /// Verifies a code of the authenticator app of `user`, on this node.
    pub(super) async fn proof_of_totp(
        self,
        user: UserId,
        code: &str,
    ) -> Result<Proof, RequestError> {
        let records = self.tenant.read().await?;
        let factors = self.tenant.view(&records).get::<Factors>(user)?;
        match factors.and_then(|factors| factors.totp) {
            Some(app) => {
                let time_step = self.step_of(code, &app.seed).await?;
                Ok(Proof::Totp { generation: app.generation, time_step })
            }
            None => Ok(Proof::Totp { generation: 0, time_step: None }),
        }
    }

    /// Returns the time step of a code, if it is valid for an encrypted seed.
    pub async fn step_of(self, code: &str, seed: &Encrypted) -> Result<Option<u64>, RequestError> {
        Ok(self.decrypt_seed(seed).await?.step_of(code, self.tenant.node().clock.now()))
    }

    pub(crate) async fn decrypt_seed(self, seed: &Encrypted) -> Result<Seed, RequestError> {
        let text =
            Zeroizing::new(self.tenant.cached().await?.key.decrypt(Totp::SEED_CONTEXT, seed)?);
        Seed::of_secret(&Secret::given(&String::from_utf8_lossy(&text)))
    }

    /// Encrypts the seed of an imported user. The nonce derives from address and seed, so that a repeated import
    /// yields the same ciphertext, and `apply` can compare it.
    pub(crate) async fn encrypt_imported_seed(
        self,
        email: &str,
        seed: &Seed,
    ) -> Result<Encrypted, RequestError> {
        let cached = self.tenant.cached().await?;
        let secret = seed.secret();
        let text = secret.expose().as_bytes();
        let message = Zeroizing::new([email.as_bytes(), b"\0", text].concat());
        let bits = cached.key.derive("nonce of an imported seed").mac(&message);
        Ok(cached.key.encrypt(std::array::from_fn(|at| bits[at]), Totp::SEED_CONTEXT, text)?)
    }
}

pub(super) fn hashes(user: UserId, codes: &[Secret]) -> Vec<SecretHash> {
    codes.iter().map(|code| hash_of_backup_code(user, code.expose())).collect()
}

/// Joins backup codes with spaces. No code contains a space.
pub(super) fn join_codes(codes: &[Secret]) -> Secret {
    let texts: Vec<&str> = codes.iter().map(Secret::expose).collect();
    Secret::given(&Zeroizing::new(texts.join(" ")))
}

pub(super) fn split_codes(codes: &Secret) -> Vec<Secret> {
    codes.expose().split(' ').map(Secret::given).collect()
}
