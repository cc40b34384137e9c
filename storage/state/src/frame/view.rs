//! Read access to the records of one tenant. Capabilities add their own queries.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::key_part::KeyPart;
use janua_base::records::Records;

use crate::frame::record::{self, Record};
use crate::frame::residence::Residence;

/// The records of one tenant.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub(crate) records: &'a dyn Records,
    pub(crate) tenant: TenantNumber,
}

impl<'a> View<'a> {
    /// Restricts the records of a shard to those of `tenant`.
    pub fn new(records: &'a dyn Records, tenant: TenantNumber) -> Self {
        Self { records, tenant }
    }

    /// Reads a record.
    pub fn get<R: Record>(&self, key: R::Key<'_>) -> Result<Option<R>, StorageError> {
        let value = self.records.get(&record::key::<R>(self.tenant, key))?;
        value.map(|value| record::decode(&value)).transpose()
    }

    /// True if there is a record with this key.
    pub fn contains<R: Record>(&self, key: R::Key<'_>) -> Result<bool, StorageError> {
        Ok(self.records.get(&record::key::<R>(self.tenant, key))?.is_some())
    }

    /// Reads all records whose keys begin with these parts, in the order of their keys.
    pub fn list<R: Record>(&self, parts: impl KeyPart) -> Result<Vec<R>, StorageError> {
        self.list_after(parts, None, usize::MAX)
    }

    /// Does the same as `list`, for at most `max` records behind the key `after`.
    pub fn list_after<R: Record>(
        &self,
        parts: impl KeyPart,
        after: Option<R::Key<'_>>,
        max: usize,
    ) -> Result<Vec<R>, StorageError> {
        let mut found = Vec::new();
        if max > 0 {
            self.scan::<R>(parts, after, |record| {
                found.push(record);
                if found.len() < max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        Ok(found)
    }

    /// Reads the first records whose keys begin with these parts, with their complete keys.
    pub fn first<R: Record>(
        &self,
        parts: impl KeyPart,
        max: usize,
    ) -> Result<Vec<(Vec<u8>, R)>, StorageError> {
        self.next(parts, None, max)
    }

    /// Does the same as `first`, behind the complete key `after`. Its tenant does not count: a restore may have
    /// changed the number since a job has stored the key.
    pub fn next<R: Record>(
        &self,
        parts: impl KeyPart,
        after: Option<&[u8]>,
        max: usize,
    ) -> Result<Vec<(Vec<u8>, R)>, StorageError> {
        let range = record::range::<R>(self.tenant, parts);
        let after =
            after.map(|after| record::in_tenant(self.tenant, record::without_tenant(after)));
        let mut found = Vec::new();
        if max > 0 {
            self.records.scan(&range, after.as_deref(), &mut |key, value| {
                found.push((key.to_vec(), value.to_vec()));
                if found.len() < max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        found.into_iter().map(|(key, value)| Ok((key, record::decode(&value)?))).collect()
    }

    /// Visits the records whose keys begin with these parts, in the order of their keys. Starts
    /// after the key `after`, if there is one.
    pub fn scan<R: Record>(
        &self,
        parts: impl KeyPart,
        after: Option<R::Key<'_>>,
        mut visit: impl FnMut(R) -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        let after = after.map(|after| record::key::<R>(self.tenant, after));
        let range = record::range::<R>(self.tenant, parts);
        let mut failure = None;
        self.records.scan(
            &range,
            after.as_deref(),
            &mut |_, value| match record::decode(value) {
                Ok(record) => visit(record),
                Err(error) => {
                    failure = Some(error);
                    ControlFlow::Break(())
                }
            },
        )?;
        failure.map_or(Ok(()), Err)
    }
}

/// Queries about the whole shard.
impl View<'_> {
    /// The numbers of all tenants that the shard serves.
    pub fn tenants_here(&self) -> Result<Vec<TenantNumber>, StorageError> {
        let mut found = Vec::new();
        let mut after = TenantNumber::CLUSTER;
        while let Some(tenant) = self.tenant_after(after)? {
            found.extend(Residence::load(self.records, tenant)?.serves().then_some(tenant));
            after = tenant;
        }
        Ok(found)
    }

    /// The next tenant with records in the shard.
    pub(crate) fn tenant_after(
        &self,
        tenant: TenantNumber,
    ) -> Result<Option<TenantNumber>, StorageError> {
        let Some(next) = tenant.0.checked_add(1).map(TenantNumber) else { return Ok(None) };
        let mut first = None;
        // Every key of the next tenant is longer than this one.
        self.records.scan(&[], Some(&record::all_of(next)), &mut |key, _| {
            first = record::type_of(key).map(|(tenant, _)| tenant);
            ControlFlow::Break(())
        })?;
        Ok(first)
    }
}
