//! The webhooks of the tenant itself in the configuration document.

use janua_http::configuration::{Outline, Plan, Resource, Section};
use janua_http::error::Error;
use janua_webhooks_actors::Webhooks;
use janua_webhooks_state::{Changes, Delete, Health, Webhook, WebhookId};

use crate::new_webhook;
use crate::types::{self, CreateWebhookRequest};

pub(crate) struct WebhookSection;

impl Section for WebhookSection {
    const OUTLINE: Outline = Outline {
        key_field: None,
        secrets: &["secret", "headers"],
        ..Outline::new(Webhook::SECTION, 80)
    };
    type Fields = CreateWebhookRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for webhook in Webhook::of(&plan.view(), None)? {
            let key =
                webhook.host().unwrap_or("webhook").replace(|c: char| !c.is_alphanumeric(), "-");
            let shown = types::Webhook::from((webhook.clone(), Health::default()));
            let secret = Some(Webhooks::secret_hash(&plan.key, &webhook)?);
            let headers = Webhooks::headers_hash(&plan.key, &webhook)?;
            let resource = plan.resource::<Webhook>(webhook.id, &webhook, &key, &shown)?;
            found.extend(
                resource
                    .map(|one| one.with_secret("secret", secret).with_secret("headers", headers)),
            );
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        _: &str,
        id: Option<&str>,
        fields: CreateWebhookRequest,
    ) -> Result<String, Error> {
        let webhooks = Webhooks::of(plan.tenant)?;
        let (new, mut given) = new_webhook(&fields)?;
        let Some(id) = id else {
            let (create, secret) = webhooks.prepare_create(plan.context, new, given).await?;
            plan.generated_secret = fields.secret.is_none().then_some(secret);
            return Ok(plan.run(create)?.id.to_string());
        };
        let before = plan.view().get::<Webhook>(parse(id)?)?.ok_or_else(Error::not_found)?;
        let stored_secret = Webhooks::secret_hash(&plan.key, &before)?;
        // Unchanged values must end neither a replay nor a rotation.
        given.secret = given.secret.filter(|secret| secret.hash() != stored_secret);
        let changes = Changes {
            url: Some(new.url).filter(|url| *url != before.url),
            events: Some(new.events).filter(|events| *events != before.events),
            description: Some(new.description),
            is_active: Some(new.is_active),
            ordering: Some(new.ordering),
        };
        let update = webhooks.prepare_update(plan.context, &before, changes, given).await?;
        Ok(plan.run(update)?.id.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(Delete { id: parse(id)? })?)
    }
}

fn parse(id: &str) -> Result<WebhookId, Error> {
    id.parse().map_err(|_| Error::not_found())
}
