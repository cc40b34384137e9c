//! Arrivals: the way from a hosted page into an application, in one organization.
//!
//! A *ticket* lets the login that the application then starts skip the page "Continue as …".
//!
//! Invariant: a ticket yields at most one login code, although it is not stored. The code derives from the
//! ticket, so a replay produces the same code, and `apply` rejects a code that it has already stored. The
//! record of the code lasts longer than the ticket.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{OrganizationId, SessionId};
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_state::frame::one_time_token::{CODE_TTL_MS, OneTimeToken};
use janua_state::identity::callbacks::application_rules;
use url::{Origin, Url};

/// Lifetime of a ticket.
pub const TICKET_TTL: Duration = Duration::from_millis(CODE_TTL_MS);

/// The only login for which a ticket is valid.
#[derive(Debug)]
pub struct Arrival {
    /// The session of the browser.
    pub session: SessionId,
    /// The origin that receives the code.
    pub origin: Origin,
    pub organization: OrganizationId,
}

/// The arrivals in a tenant's applications.
#[derive(Clone, Copy)]
pub struct Arrivals<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Arrivals<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Parses a URL with the origin of `applicationUrl`, or of an enabled client's `homeUrl` or `sdk.origin`.
    pub async fn target(self, text: &str) -> Result<Option<Url>, RequestError> {
        let Some(url) = parse_web_url(text) else { return Ok(None) };
        let settings = self.tenant.settings().await?;
        let origin = url.origin();
        let has_origin = |known: &str| Url::parse(known).is_ok_and(|it| it.origin() == origin);
        if has_origin(&settings.application_url)
            || settings.applications.enabled().any(|it| has_origin(&it.origin))
        {
            return Ok(Some(url));
        }
        let records = self.tenant.read().await?;
        let Some(rules) = application_rules() else { return Ok(None) };
        let homes = rules.home_urls(&self.tenant.view(&records))?;
        Ok(homes.iter().any(|home| has_origin(home)).then_some(url))
    }

    /// Issues a ticket, as `<expiry>.<signature>`.
    pub fn issue_ticket(self, arrival: &Arrival) -> String {
        self.ticket(arrival, self.tenant.node().clock.now().after(TICKET_TTL).unix_ms())
    }

    /// Returns the code to issue for a ticket; `None` if the ticket is used, has expired or is for another login.
    pub async fn code_of(
        self,
        ticket: &str,
        arrival: &Arrival,
    ) -> Result<Option<Secret>, RequestError> {
        let records = self.tenant.read().await?;
        let expires: u64 = ticket.split('.').next().and_then(|ms| ms.parse().ok()).unwrap_or(0);
        if expires <= self.tenant.node().clock.now().unix_ms()
            || SecretHash::of(ticket) != SecretHash::of(&self.ticket(arrival, expires))
        {
            return Ok(None);
        }
        let bytes = self.tenant.transient_key("arrival code").mac(ticket.as_bytes());
        let code = Secret::new(Purpose::Code, self.tenant.number(), &bytes);
        let is_used = self.tenant.view(&records).contains::<OneTimeToken>(code.hash())?;
        Ok((!is_used).then_some(code))
    }

    fn ticket(self, arrival: &Arrival, expires: u64) -> String {
        let Arrival { session, origin, organization } = arrival;
        let text = format!("{expires} {session} {organization} {}", origin.ascii_serialization());
        let signature = self.tenant.transient_key("arrival ticket").mac(text.as_bytes());
        format!("{expires}.{}", URL_SAFE_NO_PAD.encode(signature))
    }
}

/// Parses an `http` or `https` URL in which all parsers find the same host.
fn parse_web_url(text: &str) -> Option<Url> {
    let (scheme, _) = text.split_once("://")?;
    let is_web = ["http", "https"].iter().any(|web| scheme.eq_ignore_ascii_case(web));
    let is_plain = !text.contains(|it: char| it.is_control() || it == '\\');
    let url = Url::parse(text).ok()?;
    (is_web && is_plain && url.username().is_empty() && url.password().is_none()).then_some(url)
}
