//! Mail: content and rendering. `outbox` sends mails after their cause was committed.
//!
//! If no server is configured, mails are stored for the operator to read, and mentioned in the log.
//! Only then may the log contain their links, and only while the cluster has a loopback address.
//! Elsewhere a stored mail reaches nobody, so a request whose purpose is a mail is refused.

mod limits;
mod message;
mod notices;
mod render;
mod safe_text;
mod sample;
pub(crate) mod status;
pub(crate) mod stored;
mod tenant_mailer;

use janua_base::ids::TenantId;
use janua_services::smtp::{InvalidRelay, Relay, is_sender, sender_domain};
use janua_services::texts::language_tag;
use janua_state::frame::administrator::Role;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use janua_state::frame::outbox::Channel;
pub use limits::MailLimits;
pub use message::{InvitationText, MailContent, MailKind, PostLoginRedirect};
pub(crate) use render::Rendered;
pub use render::sender_text;
pub(crate) use status::MailHealth;
pub use status::{MailFailure, MailStatus};
pub use stored::StoredMail;
pub use tenant_mailer::{TenantMailer, TestResult};

use crate::error::{Detail, RequestError};
use crate::runtime::LocalNode;
use crate::settings::Mail;
use crate::tenant::TenantRef;

/// Configuration of mail delivery.
#[derive(Debug, Clone)]
pub struct Options {
    /// Mail server; without one, mails are stored for the operator.
    pub relay: Option<Relay>,
    /// Additional certificate authority of mail servers (PEM).
    pub authority: Option<Vec<u8>>,
    /// Name of this machine in `EHLO`; `None` for its host name.
    pub ehlo_name: Option<String>,
    /// Base URL of links, without a slash at the end.
    pub link_base_url: String,
    /// Tenant that links do not need to name.
    pub default_tenant: Option<TenantId>,
    /// True if the log contains the links of stored mails.
    pub logs_links: bool,
    /// True if a developer or a test reads the stored mails, so that they count as delivered.
    pub is_outbox_read: bool,
}

impl Default for Options {
    fn default() -> Self {
        let link_base_url = "http://localhost:3000".into();
        let default_tenant = Some(TenantId::default_tenant());
        Self {
            relay: None,
            authority: None,
            ehlo_name: None,
            link_base_url,
            default_tenant,
            logs_links: true,
            is_outbox_read: true,
        }
    }
}

impl Options {
    /// Returns the mail server at a URL.
    pub fn relay_at(&self, url: &str) -> Result<Relay, InvalidRelay> {
        let relay = Relay::new(url, self.authority.as_deref())?;
        Ok(match &self.ehlo_name {
            Some(name) => relay.named(name.clone()),
            None => relay,
        })
    }

    /// True if the mails of a tenant with these settings can reach their recipients.
    pub fn can_deliver(&self, settings: &Mail) -> bool {
        self.relay.is_some() || self.is_outbox_read || settings.has_own_delivery()
    }

    /// Returns the way of new mails. Without a mail server, they are stored.
    pub(crate) fn channel(&self) -> Channel {
        if self.relay.is_some() { Channel::Mail } else { Channel::Stored }
    }
}

/// Maximum length of a product name, in characters.
const MAX_BRAND_LENGTH: usize = 100;

/// Validates the mail settings of a tenant.
pub(crate) fn check(settings: &Mail) -> Result<(), RequestError> {
    if !settings.from.is_empty() && !is_sender(&settings.from) {
        let rule = "must be an address, perhaps with a name: Acme <no-reply@acme.example>";
        return Err(RequestError::field("settings.mail.from", rule));
    }
    let brand = &settings.brand;
    if brand.chars().count() > MAX_BRAND_LENGTH || brand.contains(char::is_control) {
        let rule = format!("must be at most {MAX_BRAND_LENGTH} characters on one line");
        return Err(RequestError::field("settings.mail.brand", rule));
    }
    if !settings.locale.is_empty() && language_tag(&settings.locale).is_none() {
        let rule = "must be a language tag such as en or es-MX";
        return Err(RequestError::field("settings.mail.locale", rule));
    }
    Ok(())
}

impl TenantRef {
    /// Refuses a request whose purpose is a mail, unless the tenant can deliver one.
    pub async fn require_mail(&self) -> Result<(), RequestError> {
        if self.node().mail.can_deliver(&self.settings().await?.mail) {
            Ok(())
        } else {
            Err(Rejection::MailNotConfigured.into())
        }
    }
}

impl LocalNode {
    /// Checks that a principal may choose a sender for a tenant.
    ///
    /// Invariant: only an operator chooses a sender outside the deployment's domain. All tenants share the
    /// mail server, so one tenant could otherwise send mail in the name of another.
    pub fn authorize_sender(&self, principal: Principal, from: &str) -> Result<(), RequestError> {
        let is_operator = matches!(
            principal,
            Principal::Operator | Principal::Administrator { role: Role::Operator, .. }
        );
        let own = sender_domain(&self.defaults.mail.from).unwrap_or_default();
        let is_foreign = sender_domain(from).is_some_and(|domain| domain != own);
        if is_foreign && self.mail.relay.is_some() && !is_operator {
            let rule = format!("must be an address at {own}; only an operator sets another domain");
            let details = vec![Detail::new("settings.mail.from", rule)];
            return Err(RequestError::Rejected(Rejection::InsufficientPermissions, details));
        }
        Ok(())
    }
}
