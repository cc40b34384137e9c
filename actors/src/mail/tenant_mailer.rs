//! Delivery of mails to a tenant's own mail server or URL.

use std::time::Duration;

use janua_base::email::EmailAddress;
use janua_base::ids::MessageId;
use janua_base::timestamp::Timestamp;
use janua_services::outbound::standard_signature;
use janua_services::smtp::SmtpError;
use janua_state::frame::outbox::Channel;
use serde_json::json;
use tokio::time::timeout;

use super::message::{MailContent, MailKind};
use super::render::{Rendered, render};
use crate::error::RequestError;
use crate::outbox::report_receiver;
use crate::settings::decrypt_setting;
use crate::tenant::{CachedTenant, TenantRef};

/// Reply of the receiver of a test mail, or else the failure.
pub type TestResult = Result<String, String>;

/// The own mail delivery of one tenant.
#[derive(Clone, Copy)]
pub struct TenantMailer<'a> {
    tenant: &'a TenantRef,
}

impl<'a> TenantMailer<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Sends a test mail at once.
    pub async fn test(
        self,
        to: &EmailAddress,
        within: Duration,
    ) -> Result<TestResult, RequestError> {
        let node = self.tenant.node();
        let cached = self.tenant.cached().await?;
        let settings = &cached.settings;
        if !settings.mail.has_own_delivery() {
            return Ok(Err("The tenant has neither mail.smtpUrl nor mail.webhookUrl".into()));
        }
        if node.are_deliveries_paused(self.tenant.number()) {
            return Ok(Err("Mail is paused after a restore or a suspension".into()));
        }
        let link = self.tenant.link("/ui/sign-in", self.tenant.tenant_parameter().as_slice());
        let content = MailContent::new(MailKind::Test, to.as_str(), link);
        let mail = render(content, settings)?.with_branded_sender(settings, &node.defaults);
        let sending =
            self.send(&cached, &mail, node.clock.new_id(MessageId::new), node.clock.now());
        let late = |_| Err(temporary(format!("no reply within {} s", within.as_secs())));
        let sent = timeout(within, sending).await.unwrap_or_else(late);
        report_receiver(self.tenant, &cached, Channel::Mail, sent.as_ref().err()).await;
        Ok(sent.map_err(|error| error.to_string()))
    }

    /// Sends a mail, and returns the reply of the receiver.
    pub(crate) async fn send(
        self,
        cached: &CachedTenant,
        mail: &Rendered,
        id: MessageId,
        date: Timestamp,
    ) -> Result<String, SmtpError> {
        let node = self.tenant.node();
        let settings = &cached.settings.mail;
        let slot = node.outbound.slot(self.tenant.payer(None)).await;
        let _slot = slot.map_err(RequestError::from).map_err(temporary)?;
        if let Some(url) = &settings.smtp_url {
            let url = decrypt_setting(cached, url).map_err(temporary)?;
            let relay = node.mail.relay_at(url.expose()).map_err(temporary)?;
            return node.outbound.send_mail(&relay, mail.for_smtp(id, date)).await;
        }
        let secret = decrypt_setting(cached, settings.secret.as_deref().unwrap_or_default());
        let secret = secret.map_err(temporary)?;
        let id = id.to_string();
        let Rendered { kind, to, locale, subject, text, html, variables, .. } = mail;
        let body = json!({
            "id": id, "type": kind, "to": to, "locale": locale,
            "subject": subject, "text": text, "html": html, "variables": variables,
        });
        let body = body.to_string();
        let now = node.clock.now().unix_seconds();
        let headers = vec![
            ("webhook-timestamp", now.to_string()),
            ("webhook-signature", standard_signature(&secret, &id, now, &body)),
            ("webhook-id", id),
        ];
        let sending = node.outbound.post_json(&settings.relay_url, headers, body);
        Ok(format!("HTTP {}", sending.await.map_err(temporary)?))
    }
}

fn temporary(error: impl ToString) -> SmtpError {
    SmtpError::Temporary(error.to_string())
}
