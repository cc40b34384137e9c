//! The conversion of all records of one shard.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::key_part::KeyPart;
use janua_base::records::Records;
use janua_base::transaction::{Overlay, Transaction};
use janua_engine::recovery::RecoveringShard;
use janua_state::cluster::ShardTime;
use janua_state::cluster::copies::{Content, TenantCopy};
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{self, Record};
use janua_state::frame::residence::ResidenceState;
use janua_state::frame::view::View;
use janua_state::identity::audit;
use janua_storage::restore::tenant::Visit;

use crate::{Report, derived, kinds};

/// Number of records that are in memory at once.
const CHUNK: usize = 500;

/// Converts the records of a shard, completes each tenant, and verifies its audit chain. `on_read` receives the size of
/// each old record.
pub fn convert(
    shard: ShardId,
    old: &dyn Records,
    new: &RecoveringShard,
    report: &mut Report,
    on_read: &mut dyn FnMut(usize),
) -> Result<(), StorageError> {
    let mut tenants = BTreeSet::new();
    let mut writer = Writer::new(new);
    visit_all(old, &[], &mut |key, value| {
        report.records += 1;
        on_read(key.len() + value.len());
        tenants.extend(record::type_of(key).map(|(tenant, _)| tenant));
        kinds::convert(key, value)?.map_or(Ok(()), |(key, value)| writer.put(key, value))
    })?;
    writer.flush()?;

    let records = new.records();
    for number in tenants {
        let TenantCopy { residence, content, .. } = TenantCopy::load(&records, shard, number)?;
        // The target of a move may have all records, and lack only its activation.
        let is_incoming = matches!(residence.state, ResidenceState::Incoming { .. });
        if content != Content::Complete && !is_incoming {
            continue;
        }
        let mappings = derived::complete(&Tenant { number, old: View::new(old, number), new })?;
        if content != Content::Complete {
            continue;
        }
        let chain = audit::verify(&records, number)?;
        if let Some(event) = chain.first_invalid {
            let tenant = number.0;
            let problem = format!("the audit chain of tenant {tenant} breaks at event {event}");
            return Err(StorageError::Damaged(problem));
        }
        // A former copy waits for its erasure, and would repeat the report of the present one.
        if residence.served_until().is_none() || residence.route().is_some() {
            report.tenants += u64::from(number != TenantNumber::CLUSTER);
            report.events += chain.checked;
            report.role_mappings.extend(mappings);
        }
    }
    Ok(())
}

/// Visits the records with a prefix, up to the first error.
pub fn visit_all(
    records: &dyn Records,
    prefix: &[u8],
    visit: Visit<'_>,
) -> Result<(), StorageError> {
    let mut visited = Ok(());
    records.scan(prefix, None, &mut |key, value| {
        visited = visit(key, value);
        if visited.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    visited
}

/// Writer of records in chunks.
pub struct Writer<'a> {
    shard: &'a RecoveringShard,
    pending: Overlay,
}

impl<'a> Writer<'a> {
    pub fn new(shard: &'a RecoveringShard) -> Self {
        Self { shard, pending: Overlay::new() }
    }

    pub fn put(&mut self, key: Vec<u8>, value: Vec<u8>) -> Result<(), StorageError> {
        self.pending.insert(key, Some(value));
        if self.pending.len() < CHUNK { Ok(()) } else { self.flush() }
    }

    pub fn flush(&mut self) -> Result<(), StorageError> {
        self.shard.write(&std::mem::take(&mut self.pending))
    }
}

/// The old and the converted records of a tenant.
pub struct Tenant<'a> {
    pub number: TenantNumber,
    pub old: View<'a>,
    pub new: &'a RecoveringShard,
}

impl Tenant<'_> {
    /// Reads and changes the converted records with the present rules. It records no event.
    pub fn change<T>(
        &self,
        work: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        let records = self.new.records();
        let time = View::new(&records, TenantNumber::CLUSTER).get::<ShardTime>(())?;
        let system = Authorization {
            principal: Principal::System,
            cookie: None,
            permission: None,
            organization: None,
        };
        let mut transaction = Transaction::new(&records);
        let now = time.unwrap_or_default().now;
        let result = work(&mut ApplyContext::new(&mut transaction, self.number, now, &system))?;
        transaction.accept();
        self.new.write(&transaction.finish().writes)?;
        Ok(result)
    }

    /// Calls `work` for each converted record whose key begins with these parts.
    pub fn change_each<R: Record>(
        &self,
        parts: impl KeyPart + Copy,
        mut work: impl FnMut(&mut ApplyContext<'_, '_>, &[u8], R) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let records = self.new.records();
        let view = View::new(&records, self.number);
        let mut after = None;
        loop {
            let chunk = view.next::<R>(parts, after.as_deref(), CHUNK)?;
            let Some((last, _)) = chunk.last() else { return Ok(()) };
            after = Some(last.clone());
            self.change(|context| {
                chunk.into_iter().try_for_each(|(key, record)| work(context, &key, record))
            })?;
        }
    }
}
