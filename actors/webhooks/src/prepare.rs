//! Validation of the fields of a webhook, and the commands that store them.

use janua_actors::error::{Detail, RequestError};
use janua_actors::request::context::Context;
use janua_base::encryption::Key;
use janua_base::secret::{Secret, SecretHash};
use janua_identity::organizations::Organizations;
use janua_state::frame::command::Rejection;
use janua_state::frame::event_type::{EventType, is_product_pattern, matches};
use janua_state::frame::feature_set::Feature;
use janua_webhooks_state::{Changes, Create, Settings, Update, Webhook, WebhookId};

use crate::{CustomHeaders, Webhooks, signature};

/// Maximum number of webhooks of a tenant itself.
const MAX_OF_TENANT: u32 = 1000;

/// The secret values of a webhook in a request. `None` leaves a value unchanged.
#[derive(Debug, Clone)]
pub struct GivenSecrets {
    /// The secret that signs deliveries. A new webhook without one receives a random one.
    pub secret: Option<Secret>,
    /// Headers that replace all others.
    pub headers: Option<CustomHeaders>,
}

impl Webhooks {
    /// Checks a new webhook, and returns the command with its secret.
    pub async fn prepare_create(
        &self,
        context: &Context,
        settings: Settings,
        given: GivenSecrets,
    ) -> Result<(Create, Secret), RequestError> {
        self.check_url(context, &settings.url).await?;
        check_events(&settings.events)?;
        let clock = &self.tenant.node().clock;
        let cached = self.tenant.cached().await?;
        let id = clock.new_id(WebhookId::new);
        let secret = given.secret.unwrap_or_else(|| signature::generate(&clock.random()));
        let headers = given.headers.unwrap_or_default();
        let create = Create {
            id,
            settings,
            secret: cached.encrypt_secret(clock.random(), &id.secret_context(), &secret)?,
            headers: headers.encrypt(&cached.key, || clock.random(), id)?,
            max: self.max_webhooks(context),
        };
        Ok((create, secret))
    }

    /// Checks the changes of a webhook, and returns the command.
    pub async fn prepare_update(
        &self,
        context: &Context,
        before: &Webhook,
        changes: Changes,
        given: GivenSecrets,
    ) -> Result<Update, RequestError> {
        let id = before.id;
        let url = changes.url.as_ref().unwrap_or(&before.url);
        let source = context.authorization.principal.url_source();
        let has_headers = given.headers.as_ref().is_some_and(|headers| !headers.is_empty());
        if *url != before.url || (has_headers && source != before.url_source()) {
            self.check_url(context, url).await?;
        }
        check_events(changes.events.as_deref().unwrap_or_default())?;
        let clock = &self.tenant.node().clock;
        let cached = self.tenant.cached().await?;
        let encrypt = |secret| cached.encrypt_secret(clock.random(), &id.secret_context(), &secret);
        let secret = given.secret.map(encrypt).transpose()?;
        let headers = given.headers.map(|all| all.encrypt(&cached.key, || clock.random(), id));
        Ok(Update { id, changes, secret, headers: headers.transpose()? })
    }

    /// Returns the hash of a webhook's current secret.
    pub fn secret_hash(key: &Key, webhook: &Webhook) -> Result<SecretHash, RequestError> {
        Ok(SecretHash::of_bytes(
            &key.decrypt(&webhook.id.secret_context(), &webhook.secret.encrypted)?,
        ))
    }

    /// Returns one hash of the names and values of a webhook's headers, if it has any.
    pub fn headers_hash(key: &Key, webhook: &Webhook) -> Result<Option<SecretHash>, RequestError> {
        let mut hashes: Vec<u8> = Vec::new();
        for header in &webhook.headers {
            let value = key.decrypt(&webhook.id.header_context(&header.name), &header.value)?;
            hashes.extend(SecretHash::of(&header.name).0);
            hashes.extend(SecretHash::of_bytes(&value).0);
        }
        Ok((!hashes.is_empty()).then(|| SecretHash::of_bytes(&hashes)))
    }

    pub(crate) fn max_webhooks(&self, context: &Context) -> u32 {
        match context.authorization.organization {
            Some(_) => self.deliveries.options.per_organization,
            None => MAX_OF_TENANT,
        }
    }

    async fn check_url(&self, context: &Context, url: &str) -> Result<(), RequestError> {
        Organizations::of(&self.tenant).features(context).await?.require(Feature::EventDelivery)?;
        let payer = self.tenant.payer(context.authorization.organization);
        let _slot = self.tenant.node().outbound.slot(payer).await?;
        let source = context.authorization.principal.url_source();
        let checked = self.tenant.node().outbound.check_endpoint(url, source).await;
        checked.map_err(|message| RequestError::field("url", message))
    }
}

/// Rejects names that match no type of event.
fn check_events(patterns: &[String]) -> Result<(), RequestError> {
    let is_known = |pattern: &str| {
        is_product_pattern(pattern)
            || EventType::of_tenants().any(|known| matches(pattern, known.name))
    };
    let unknown = patterns.iter().enumerate().filter(|(_, pattern)| !is_known(pattern));
    let message = "unknown event; see GET /webhooks/event-types";
    let details: Vec<_> =
        unknown.map(|(at, _)| Detail::new(format!("events[{at}]"), message)).collect();
    if details.is_empty() {
        Ok(())
    } else {
        Err(RequestError::Rejected(Rejection::InvalidInput, details))
    }
}
