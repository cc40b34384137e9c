//! The recording of the product's events, and the events behind a position, for polling and for streams.

use janua_actors::error::RequestError;
use janua_actors::events::stream::StreamRequest;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::tenant::LimitKey;
use janua_base::ids::EventId;
use janua_engine::View as ShardView;
use janua_state::features::audit::{EventBatch, EventFilter, RecordEvents};
use janua_state::frame::authorization::Authorization;
use janua_state::frame::command::Rejection;

use super::Audit;

/// Number of events above which a request waits for the tenant's previous batch.
const SMALL_BATCH: usize = 10;

impl Audit<'_> {
    /// Records events of the product, and returns their ids.
    ///
    /// Decision: a tenant has one large batch in the log at a time, like an import. A login waits for all entries before
    /// it, so it would otherwise wait for several batches.
    pub async fn record(
        self,
        context: &Context,
        command: RecordEvents,
    ) -> Result<Vec<EventId>, RequestError> {
        let _permit = if command.events.len() > SMALL_BATCH {
            Some(self.tenant.enter(LimitKey::EventBatches, 1).await?)
        } else {
            None
        };
        let mut prepared = PreparedCommand::new(&command)?;
        if let Some(visitor) = command.visitor {
            prepared = prepared.caused_by(visitor.user, visitor.session);
        }
        Ok(self.tenant.propose_with(context, async { Ok(prepared) }).await?.reply.0)
    }

    /// Reads the next events of the tenant, or of the organization in which the caller acts.
    pub async fn next_events(
        self,
        authorization: &Authorization,
        types: Vec<String>,
        after: u64,
        max: usize,
    ) -> Result<EventBatch, RequestError> {
        let organization = authorization.organization;
        let filter = EventFilter { types, organization, ..EventFilter::default() };
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        self.check_position(&records, after)?;
        self.tenant
            .scan(self.tenant.payer(organization), move || {
                Ok(tenant.view(&records).next_events(&filter, after, max)?)
            })
            .await
    }

    /// Accepts a request for an event stream. It starts behind a sequence, or with the next event.
    ///
    /// # Errors
    ///
    /// `EpochChanged` if the sequence is of another epoch than the present one.
    pub async fn accept_stream(
        self,
        context: &Context,
        types: Vec<String>,
        epoch: Option<u64>,
        after: Option<u64>,
        signing_key: Option<u32>,
    ) -> Result<StreamRequest, RequestError> {
        let records = self.tenant.read().await?;
        let present = self.tenant.view(&records).audit_epoch()?.number;
        if epoch.is_some_and(|epoch| epoch != present) {
            return Err(Rejection::EpochChanged.into());
        }
        let after = match after {
            Some(after) => self.check_position(&records, after)?,
            None => self.tenant.view(&records).audit_head()?.sequence,
        };
        Ok(StreamRequest {
            tenant: self.tenant.number(),
            shard: self.tenant.shard().id(),
            authorization: context.authorization.clone(),
            address: context.ip,
            types,
            after,
            epoch: present,
            signing_key,
            next_index: records.next_index(),
        })
    }

    /// Rejects a position behind the last event. A client has one after the restore of an earlier state. It would miss
    /// all new events up to this position.
    fn check_position(self, records: &ShardView, after: u64) -> Result<u64, RequestError> {
        let last = self.tenant.view(records).audit_head()?.sequence;
        if after <= last {
            return Ok(after);
        }
        let message = format!("must be at most {last}, the sequence number of the last event");
        Err(RequestError::field("after", message))
    }
}
