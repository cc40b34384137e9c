//! Reports of the actors that send events. One command contains the progress of many webhooks, so that deliveries cost
//! few log entries.

use std::time::Duration;

use janua_base::ids::TenantNumber;
use janua_state::frame::command::{ApplyError, Command};
use janua_state::frame::context::ApplyContext;
use serde::{Deserialize, Serialize};

use crate::delivery::{self, Cursor, Delivery};
use crate::{DISABLED, Webhook, WebhookId, v3};

/// Time without a successful delivery after which a webhook is switched off.
const DEAD_AFTER: Duration = Duration::from_secs(5 * 24 * 3600);

/// Progress of one webhook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryReport {
    pub tenant: TenantNumber,
    pub webhook: WebhookId,
    /// New cursor of the webhook; `None` if only a test event was sent.
    pub cursor: Option<Cursor>,
    /// The results of deliveries, oldest first. Only the last of many successful ones are included.
    pub deliveries: Vec<Delivery>,
    /// True if a failed delivery was dropped, because the budget of its organization is used up. The webhook is
    /// then switched off, and repeats the event once it is enabled.
    pub has_lost_failure: bool,
}

/// Records the progress of webhooks of one shard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportDeliveries {
    /// One report for each webhook.
    pub reports: Vec<DeliveryReport>,
}

impl Command for ReportDeliveries {
    const NAME: &'static str = "webhooks.report_deliveries";
    /// The number of reports that fitted into the entry. The others must be proposed again.
    type Reply = u32;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        let mut recorded = 0;
        for report in self.reports {
            if !context.has_room() {
                break;
            }
            recorded += 1;
            context.tenant = report.tenant;
            if context.is_tenant_writable(report.tenant)?
                && let Some(webhook) = context.get::<Webhook>(report.webhook)?
            {
                record(context, webhook, report)?;
            }
        }
        Ok(recorded)
    }
}

fn record(
    context: &mut ApplyContext<'_, '_>,
    mut webhook: Webhook,
    report: DeliveryReport,
) -> Result<(), ApplyError> {
    delivery::record_results(context, webhook.id, report.deliveries)?;
    if !webhook.is_active {
        // The deliveries have failed shortly before the webhook was switched off.
        return Ok(v3::end_retries(context, webhook.id)?);
    }
    // A later position is of the tenant that a restore has replaced.
    let last = context.last_sequence()?;
    let Some(mut reported) = report.cursor.filter(|cursor| cursor.position <= last) else {
        return Ok(());
    };
    let known = Cursor::load(&context.view(), webhook.id)?;
    if report.has_lost_failure && context.version()? >= 4 {
        // No record would repeat the event, so the cursor stays before it.
        reported = Cursor { failing_since: reported.failing_since, ..known };
    }
    // A replay that was requested meanwhile is not the one that the report is about.
    let replay = match (known.replay, reported.replay) {
        (Some(known), Some(reported)) if known.requested == reported.requested => Some(reported),
        (known, _) => known,
    };
    let cursor = Cursor {
        position: known.position.max(reported.position),
        replay: replay.filter(|replay| !replay.is_finished()),
        failing_since: reported.failing_since,
    };
    context.put::<Cursor>(webhook.id, &cursor)?;
    if report.has_lost_failure
        || cursor.failing_since.is_some_and(|since| context.now.since(since) >= DEAD_AFTER)
    {
        (webhook.is_active, webhook.disabled) = (false, Some(context.now));
        v3::end_retries(context, webhook.id)?;
        webhook.record(context, DISABLED);
        webhook.save(context)?;
    }
    Ok(())
}
