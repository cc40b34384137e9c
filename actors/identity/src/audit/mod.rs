//! The audit log: queries, verification, signed heads, proofs, exports and event streams.

mod events;
mod names;
mod recorded_names;

use std::cmp::Reverse;

use janua_actors::error::RequestError;
use janua_actors::tenant::{LimitKey, TenantRef};
use janua_base::ids::EventId;
use janua_engine::View as ShardView;
use janua_state::features::audit::EventFilter;
use janua_state::frame::command::Rejection;
use janua_state::frame::event::Event;
use janua_state::frame::pagination::{Cursor, Page, PageRequest};
use janua_state::identity::audit;
use janua_state::identity::audit::{AuditKey, Head, HeadLine, Proof, SignedHead, Verification};

/// Number of events in one chunk of an export.
const EVENTS_PER_CHUNK: usize = 200;

/// A proof that an event is in the audit log.
#[derive(Debug, Clone)]
pub struct EventProof {
    pub event: Event,
    pub proof: Proof,
    /// The signed head of the tree.
    pub head: SignedHead,
}

/// A running export: a signed head, the events, and a second signed head.
pub struct AuditExport {
    tenant: TenantRef,
    records: ShardView,
    /// Sequence of the last exported event.
    reached: u64,
    /// Sequence of the last event of the export.
    last: u64,
    /// The first line, until it was read.
    start: Option<String>,
    /// The last line, until it was read.
    end: Option<String>,
}

/// The audit log of a tenant.
#[derive(Clone, Copy)]
pub struct Audit<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Audit<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Finds events, newest first. Returns each with the result of its verification.
    pub async fn find_events(
        self,
        filter: EventFilter,
        request: PageRequest,
    ) -> Result<Page<(Event, bool)>, RequestError> {
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        self.tenant
            .scan(self.tenant.payer(filter.organization), move || {
                Ok(tenant.view(&records).find_events(&filter, &request)?)
            })
            .await
    }

    /// Finds the events before a sequence that match any of the filters, newest first. Also returns the sequence at
    /// which the search continues, if there may be more.
    pub async fn find_events_of_any(
        self,
        filters: &[EventFilter],
        before: Option<u64>,
        limit: usize,
    ) -> Result<(Vec<(Event, bool)>, Option<u64>), RequestError> {
        let mut events = Vec::new();
        let mut next = None;
        for filter in filters {
            let cursor = Cursor::at(before.unwrap_or(u64::MAX)).without_count();
            let request = PageRequest { cursor: Some(cursor), offset: 0, limit };
            let page = self.find_events(filter.clone(), request).await?;
            let end = page.next.and_then(|cursor| cursor.position().try_into().ok());
            next = next.max(end.map(u64::from_be_bytes));
            events.extend(page.items);
        }
        // The result is complete only down to the search that has ended first.
        events.retain(|(event, _)| next.is_none_or(|next| event.sequence >= next));
        events.sort_by_key(|(event, _)| Reverse(event.sequence));
        events.dedup_by_key(|(event, _)| event.sequence);
        if events.len() > limit {
            events.truncate(limit);
            next = events.last().map(|(event, _)| event.sequence);
        }
        Ok((events, next))
    }

    /// Verifies the stored chain. Returns the signed head up to which it was verified.
    pub async fn verify(self) -> Result<(Verification, SignedHead), RequestError> {
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        let permit = self.tenant.enter(LimitKey::AuditVerifications, 1).await?;
        let verify = move || {
            let _permit = permit;
            Ok(audit::verify(&records, tenant.number())?)
        };
        let verification = self.tenant.scan(self.tenant.payer(None), verify).await?;
        let head = self.sign_head(&self.tenant.read().await?, verification.head.clone()).await?;
        Ok((verification, head))
    }

    /// Returns the signed end of the audit log.
    pub async fn head(self) -> Result<SignedHead, RequestError> {
        let records = self.tenant.read().await?;
        let head = self.tenant.view(&records).audit_head()?;
        self.sign_head(&records, head).await
    }

    /// Returns the public key of signed heads, base64url.
    pub async fn public_key(self) -> Result<String, RequestError> {
        Ok(self.key().await?.public_key())
    }

    /// Proves that an event is in the audit log.
    pub async fn prove_event(self, id: EventId) -> Result<EventProof, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let event = view.event_by_id(id)?.ok_or(Rejection::NotFound)?;
        let head = view.audit_head()?;
        let proof =
            view.inclusion_proof(event.sequence, head.sequence)?.ok_or(Rejection::NotFound)?;
        Ok(EventProof { event, proof, head: self.sign_head(&records, head).await? })
    }

    /// Proves that the log of the first `from` events was only appended to. `to` is the number of events of the later
    /// log, by default the current one. Returns the root of the earlier tree as well.
    pub async fn prove_consistency(
        self,
        from: u64,
        to: Option<u64>,
    ) -> Result<([u8; 32], Proof), RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let to = to.map_or_else(|| view.audit_head().map(|head| head.sequence), Ok)?;
        let proof = view.consistency_proof(from, to)?;
        let proof = proof.ok_or_else(|| {
            RequestError::field(
                "from",
                "must be from 1 to the value of `to`, within the events that are kept",
            )
        })?;
        Ok((view.audit_root(from)?, proof))
    }

    /// Starts an export of all events.
    pub async fn export(self) -> Result<AuditExport, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let head = view.audit_head()?;
        let removed = view.audit_checkpoint()?;
        let last = head.sequence;
        let reached = removed.sequence;
        let removed = Head { sequence: removed.sequence, hash: removed.hash };
        let public_key = self.public_key().await?;
        let mut lines = Vec::new();
        for head in [removed, head] {
            let head = self.sign_head(&records, head).await?;
            let line = serde_json::to_string(&HeadLine { head, public_key: public_key.clone() });
            lines.push(line.map_err(|error| RequestError::unavailable(error.to_string()))?);
        }
        let end = lines.pop();
        let start = lines.pop();
        Ok(AuditExport { tenant: self.tenant.clone(), records, reached, last, start, end })
    }

    async fn key(self) -> Result<AuditKey, RequestError> {
        Ok(AuditKey::derive(&self.tenant.cached().await?.key)?)
    }

    async fn sign_head(self, records: &ShardView, head: Head) -> Result<SignedHead, RequestError> {
        let key = self.key().await?;
        let now = self.tenant.node().clock.now();
        Ok(key.sign(&self.tenant.view(records), self.tenant.id(), head, now)?)
    }
}

impl AuditExport {
    /// Returns the next lines, or `None` at the end.
    pub async fn next(&mut self) -> Result<Option<String>, RequestError> {
        if let Some(start) = self.start.take() {
            return Ok(Some(start + "\n"));
        }
        if self.reached == self.last {
            return Ok(self.end.take().map(|end| end + "\n"));
        }
        // Other requests run between two chunks.
        tokio::task::yield_now().await;
        let max =
            EVENTS_PER_CHUNK.min(usize::try_from(self.last - self.reached).unwrap_or(usize::MAX));
        let events = self.tenant.view(&self.records).events_after(self.reached, max)?;
        if events.first().is_none_or(|event| event.sequence != self.reached + 1) {
            return Err(RequestError::unavailable("events were removed during their export"));
        }
        self.reached = events.last().map_or(self.last, |event| event.sequence);
        Ok(Some(events.iter().map(|event| audit::to_line(event) + "\n").collect()))
    }
}
