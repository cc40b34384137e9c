//! The sign-out of all tenants of a shard whose time was set far back.
//!
//! Invariant: it is recorded in the entry that sets the time. Sessions, links and tokens from the wrong time would
//! otherwise stay valid for the size of the error, if the leader failed between the two.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{self, Bound, Record};
use crate::frame::version;
use crate::frame::view::View;
use crate::identity::tenants::{EndSessions, SignOut, SigningKey};

/// The largest correction of the time that signs nobody out.
const TOLERANCE: Duration = Duration::from_secs(3600);

/// The tenant that is signed out next. Those with lower numbers are done. It belongs to the shard's own records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingSignOut(pub TenantNumber);

impl Record for PendingSignOut {
    const KIND: u16 = 520;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl PendingSignOut {
    /// The unfinished sign-out of a shard, if it has one.
    pub fn load(records: &dyn Records) -> Result<Option<Self>, StorageError> {
        View::new(records, TenantNumber::CLUSTER).get(())
    }

    /// Begins the sign-out if the time of the shard goes far back.
    pub(crate) fn begin_if_set_back(
        transaction: &mut Transaction<'_>,
        from: Timestamp,
        to: Timestamp,
    ) -> Result<(), StorageError> {
        if from > to.after(TOLERANCE) && !version::is_below(transaction, ContinueSignOut::SINCE)? {
            transaction.put(Self::key(), Self(TenantNumber::CLUSTER).encode()?);
        }
        Ok(())
    }

    fn key() -> Vec<u8> {
        record::key::<Self>(TenantNumber::CLUSTER, ())
    }
}

/// Ends some sessions of the pending tenant. Repeated until it returns true, and the next tenant is pending.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContinueSignOut {
    pub tenant: TenantNumber,
    /// The new signing key, unless the shard lacks the tenant.
    pub key: Option<SigningKey>,
}

impl Command for ContinueSignOut {
    const NAME: &'static str = "cluster.continue_sign_out";
    const CLASS: Class = Class::Removal;
    const SINCE: u16 = 4;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Self { tenant, key } = self;
        if PendingSignOut::load(context.records())? != Some(PendingSignOut(tenant)) {
            return Err(Rejection::Stale.into());
        }
        if context.has_tenant(tenant)? {
            if !context.residence(tenant)?.is_writable() {
                return Err(Rejection::TenantMoving.into());
            }
            context.tenant = tenant;
            if !EndSessions.apply(context)? {
                return Ok(false);
            }
            SignOut { key: key.ok_or(Rejection::Stale)? }.apply(context)?;
        }
        match context.view().tenant_after(tenant)? {
            Some(next) => {
                context.transaction.put(PendingSignOut::key(), PendingSignOut(next).encode()?);
            }
            None => context.delete_key(PendingSignOut::key()),
        }
        Ok(true)
    }
}
