//! Verification of phone numbers by text message.

use std::time::Duration;

use janua_actors::context::Context;
use janua_actors::error::{Detail, RequestError};
use janua_actors::outbox::{self, DeliveryError};
use janua_actors::proposal::PreparedCommand;
use janua_actors::runtime::SessionCaller;
use janua_actors::settings::decrypt_setting;
use janua_actors::tenant::{CachedTenant, TenantRef};
use janua_base::url_source::UrlSource;
use janua_services::trace;
use janua_state::features::phones::{Confirm, SendCode};
use janua_state::frame::command::Rejection;
use janua_state::frame::outbox::{Channel, Message};
use serde::{Deserialize, Serialize};
use serde_json::json;
use zeroize::Zeroizing;

/// Validity of a code.
const CODE_TTL: Duration = Duration::from_secs(600);

/// Content of a text message in the outbox.
#[derive(Serialize, Deserialize)]
struct TextMessage {
    to: String,
    code: String,
}

impl TenantRef {
    /// Sends a code to the caller's number. The message is stored in the records, so that it
    /// survives a failure of this node.
    pub async fn send_phone_code(
        &self,
        context: &Context,
        caller: &SessionCaller,
    ) -> Result<(), RequestError> {
        if self.settings().await?.sms.relay_url.is_empty() {
            let detail = Detail::new("settings.sms.webhookUrl", "is not set for this tenant");
            return Err(RequestError::Rejected(Rejection::InsufficientPermissions, vec![detail]));
        }
        let context = &context.by(caller);
        let sent = self.propose_with(context, async {
            let number = caller.active.user.profile.phone_number.clone();
            let missing = || RequestError::field("phoneNumber", "is not set");
            let number = number.ok_or_else(missing)?;
            let cached = self.cached().await?;
            let code = generate_code(self.0.node.clock.random());
            let content = TextMessage { to: number.clone(), code: code.to_string() };
            PreparedCommand::new(&SendCode {
                number,
                code: digest(&cached, &code),
                rate: self.0.node.phone_rate,
                message: self.outgoing_message(Channel::Sms, &content, CODE_TTL).await?,
            })
        });
        sent.await.map(|accepted| accepted.reply)
    }

    /// Verifies the caller's number with the code that was sent to it.
    pub async fn confirm_phone(
        &self,
        context: &Context,
        caller: &SessionCaller,
        code: &str,
    ) -> Result<(), RequestError> {
        let code = digest(&*self.cached().await?, code);
        self.propose(&context.by(caller), Confirm { code }).await
    }

    /// Sends a text message through the SMS relay of the tenant.
    pub(crate) async fn send_text_message(&self, message: &Message) -> Result<(), DeliveryError> {
        let cached = self.cached().await?;
        let sms = &cached.settings.sms;
        if sms.relay_url.is_empty() {
            let reason = "the tenant has no relay for text messages";
            return Err(DeliveryError::Temporary(reason.into()));
        }
        let secret =
            sms.secret.as_deref().map(|secret| decrypt_setting(&cached, secret)).transpose()?;
        let TextMessage { to, code } = outbox::decrypt(&cached.key, message)?;
        let brand = &cached.settings.mail.brand;
        let brand = if brand.is_empty() { "Janua" } else { brand };
        let body = json!({
            "id": message.id.to_string(),
            "type": "phone.verification",
            "tenantId": self.id().as_str(),
            "to": to,
            "code": code,
            "message": format!("{code} is your {brand} code"),
            "expiresAt": message.expires.to_string(),
        });
        let now = self.0.node.clock.now().unix_seconds();
        let secret = secret.as_ref().map_or(&[][..], |secret| secret.expose().as_bytes());
        let outbound = &self.0.node.outbound;
        let _slot = outbound.slot(self.party(None)).await.map_err(RequestError::from)?;
        let sending =
            outbound.post_signed(&sms.relay_url, UrlSource::Server, secret, now, body.to_string());
        let sent = trace::scope(self.0.node.recent_traces.of_message(message.id), sending).await;
        sent.map_err(|error| DeliveryError::Temporary(error.to_string()))
    }
}

/// Generates six digits. All values are equally likely, except for one part in a trillion.
fn generate_code(random: [u8; 8]) -> Zeroizing<String> {
    Zeroizing::new(format!("{:06}", u64::from_be_bytes(random) % 1_000_000))
}

/// Computes the digest of a code for storage.
fn digest(cached: &CachedTenant, code: &str) -> [u8; 32] {
    cached.key.derive("phone code").mac(code.as_bytes())
}
