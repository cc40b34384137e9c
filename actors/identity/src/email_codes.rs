//! Login by a mailed code.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::mail::PostLoginRedirect;
use janua_actors::proposal::{PreparedCommand, ProofOfWork, ProtectedAction};
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::tenant::TenantRef;
use janua_base::email::EmailAddress;
use janua_base::ids::MagicLinkId;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_base::text::code_characters;
use janua_state::features::email_codes::{EmailChallenge, Send, Verify};
use janua_state::features::magic_links;
use janua_state::features::upstream::{FlowOutcome, NextStep};
use janua_state::frame::command::Rejection;
use janua_state::identity::email_verification::MailRequested;

use crate::magic_links::{MagicLinks, may_sign_up};
use crate::mfa::{LoginResult, Mfa};

/// Validity of a code.
pub const TTL: Duration = Duration::from_secs(600);

/// The codes by email of a tenant.
#[derive(Clone, Copy)]
pub struct EmailCodes<'a> {
    tenant: &'a TenantRef,
}

impl<'a> EmailCodes<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Sends a code by the rules of a magic link, and returns its challenge. With `link`, the mail also contains the link.
    pub async fn send(
        self,
        context: &Context,
        email: &EmailAddress,
        link: Option<&PostLoginRedirect>,
    ) -> Result<(MailRequested, Secret), RequestError> {
        self.tenant.require_mail().await?;
        let protected = ProofOfWork::of(self.tenant, ProtectedAction::EmailCode);
        let requested = protected.propose_with(context, async {
            let node = self.tenant.node();
            let challenge = self.tenant.new_secret(Purpose::EmailChallenge);
            let code = format!("{:08}", u64::from_be_bytes(node.clock.random()) % 100_000_000);
            let send = Send {
                challenge: challenge.hash(),
                code: self.mac(&challenge, &code).await?,
                link: magic_links::Send {
                    id: node.clock.new_id(MagicLinkId::new),
                    email: email.as_str().into(),
                    redirect_url: link.and_then(|link| link.redirect_uri.clone()),
                    may_sign_up: may_sign_up(self.tenant).await?,
                    mail: self.tenant.code_mail(email, code, TTL, link).await?,
                    limit: node.mail_limits.magic_link,
                    device_token: context.device_token,
                },
            };
            Ok(PreparedCommand::new(&send)?.with_secrets(challenge))
        });
        requested.await?.with_secrets()
    }

    /// Logs in with a challenge and its code. Only `apply` compares the code, so no guess escapes its count.
    pub async fn log_in(
        self,
        context: &Context,
        challenge: &Secret,
        code: &str,
    ) -> Result<LoginResult, RequestError> {
        let mfa = Mfa::of(self.tenant);
        let verified = self.tenant.propose_with(context, async {
            let found: EmailChallenge = match self.tenant.unused_token(&challenge.hash()).await {
                Err(RequestError::Rejected(..)) => return Err(Rejection::InvalidCode.into()),
                found => found?,
            };
            let (new, secrets) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
            let links = MagicLinks::of(self.tenant);
            let verify = Verify {
                challenge: challenge.hash(),
                code: self.mac(challenge, code).await?,
                link: links
                    .redeem_for(context, &found.email, found.link, NextStep::LogIn(new))
                    .await?,
            };
            Ok(PreparedCommand::new(&verify)?.with_secrets(secrets))
        });
        let (FlowOutcome::LoggedIn { login, .. }, secrets) = verified.await?.with_secrets()? else {
            return Err(RequestError::unavailable("a login has an unexpected outcome"));
        };
        mfa.login_result(context, login, &secrets).await
    }

    /// Decision: the code is stored as a keyed hash. It has only eight digits, so anybody with a backup could
    /// reverse a plain hash by trying all values.
    async fn mac(self, challenge: &Secret, code: &str) -> Result<SecretHash, RequestError> {
        let key = self.tenant.encryption_key().await?.derive("email code");
        let message =
            format!("{} {}", challenge.expose(), String::from_iter(code_characters(code)));
        Ok(SecretHash(key.mac(message.as_bytes())))
    }
}
