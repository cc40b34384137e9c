//! Health of webhooks, for the responses that show them.

use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_state::frame::pagination::Page;
use janua_webhooks_state::{Health, Webhook};

use crate::Webhooks;

impl Webhooks {
    /// Adds its health to a webhook.
    pub async fn with_health(&self, webhook: Webhook) -> Result<(Webhook, Health), RequestError> {
        // The last deliveries may not be recorded yet.
        self.flush().await;
        let records = self.tenant.read().await?;
        let health = webhook.health(&self.tenant.view(&records))?;
        Ok((webhook, health))
    }

    /// Adds their health to the webhooks of a page. The counts are a scan for the party that has requested them.
    pub(crate) async fn page_with_health(
        &self,
        context: &Context,
        page: Page<Webhook>,
    ) -> Result<Page<(Webhook, Health)>, RequestError> {
        self.flush().await;
        let (tenant, records) = (self.tenant.clone(), self.tenant.read().await?);
        let read = move || {
            page.try_filter_map(|webhook| {
                let health = webhook.health(&tenant.view(&records))?;
                Ok(Some((webhook, health)))
            })
        };
        self.tenant.scan(self.tenant.payer(context.authorization.organization), read).await
    }
}
