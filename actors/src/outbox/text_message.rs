//! Text messages, and their delivery to the SMS relay of a tenant.

use janua_services::outbound::signature;
use janua_services::smtp::SmtpError;
use janua_services::trace;
use janua_state::frame::outbox::Message;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::decrypt;
use crate::error::RequestError;
use crate::settings::decrypt_setting;
use crate::tenant::TenantRef;

/// Content of a text message in the outbox.
#[derive(Serialize, Deserialize)]
pub struct TextMessage {
    /// Phone number of the recipient.
    pub to: String,
    /// Code that verifies the number.
    pub code: String,
}

/// Sends a text message through the SMS relay of the tenant.
pub(super) async fn send(tenant: &TenantRef, message: &Message) -> Result<(), SmtpError> {
    let cached = tenant.cached().await?;
    let sms = &cached.settings.sms;
    if sms.relay_url.is_empty() {
        let reason = "the tenant has no relay for text messages";
        return Err(SmtpError::Temporary(reason.into()));
    }
    let secret =
        sms.secret.as_deref().map(|secret| decrypt_setting(&cached, secret)).transpose()?;
    let TextMessage { to, code } = decrypt(&cached.key, message)?;
    let brand = cached.settings.brand();
    let body = json!({
        "id": message.id.to_string(),
        "type": "phone.verification",
        "tenantId": tenant.id().as_str(),
        "to": to,
        "code": code,
        "message": format!("{code} is your {brand} code"),
        "expiresAt": message.expires.to_string(),
    });
    let now = tenant.node().clock.now().unix_seconds();
    let secret = secret.as_ref().map_or(&[][..], |secret| secret.expose().as_bytes());
    let outbound = &tenant.node().outbound;
    let _slot = outbound.slot(tenant.payer(None)).await.map_err(RequestError::from)?;
    let body = body.to_string();
    let headers = vec![
        ("x-janua-timestamp", now.to_string()),
        ("x-janua-signature", signature(secret, now, &body)),
    ];
    let sending = outbound.post_json(&sms.relay_url, headers, body);
    let sent = trace::scope(tenant.node().recent_traces.of_message(message.id), sending).await;
    sent.map(drop).map_err(|error| SmtpError::Temporary(error.to_string()))
}
