//! Authors who have signed in through the connection of another organization, which manages them.
//!
//! Invariant: their credentials end when that organization loses their domain. Its provider may have issued them.

use std::time::Duration;

use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Member, withdrawal};
use crate::frame::authorization::Principal;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};

/// Interval at which an entry checks that its member still exists.
const CHECK_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// Entry of the index of such authors, by the organization that manages them.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct ForeignAuthor {
    manager: OrganizationId,
    member: (OrganizationId, UserId),
    next_check: Timestamp,
}

impl ForeignAuthor {
    /// Adds an entry if the principal issues a credential with the login of another organization.
    pub fn record(context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if let Principal::User { user, .. } = context.principal
            && let Some((manager, _)) = context.session()?.connection
            && let Some(organization) = context.organization_id().filter(|id| *id != manager)
        {
            Self::save(context, manager, (organization, user))?;
        }
        Ok(())
    }

    fn save(
        context: &mut ApplyContext<'_, '_>,
        manager: OrganizationId,
        member: (OrganizationId, UserId),
    ) -> Result<(), ApplyError> {
        let entry = Self { manager, member, next_check: context.now.after(CHECK_INTERVAL) };
        Ok(context.put::<Self>((manager, member), &entry)?)
    }
}

impl Record for ForeignAuthor {
    const KIND: u16 = 115;
    const BOUND: Bound = Bound::Expiry(&["account_changes"]);
    type Key<'a> = (OrganizationId, (OrganizationId, UserId));

    fn expires(&self) -> Option<Timestamp> {
        Some(self.next_check)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        if context.contains::<Member>(self.member)? {
            return Self::save(context, self.manager, self.member);
        }
        context.delete_key(key.to_vec());
        Ok(())
    }
}

/// The withdrawals after an organization has lost a domain. Each removal of the record is one step.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct DomainWithdrawal {
    manager: OrganizationId,
    /// Key of the last entry that was read.
    after: Option<Vec<u8>>,
    since: Timestamp,
}

impl DomainWithdrawal {
    pub fn start(
        context: &mut ApplyContext<'_, '_>,
        manager: OrganizationId,
    ) -> Result<(), ApplyError> {
        Self { manager, after: None, since: context.now }.remove(context, &[])
    }
}

impl Record for DomainWithdrawal {
    const KIND: u16 = 116;
    const BOUND: Bound = Bound::Step;
    type Key<'a> = OrganizationId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.since)
    }

    fn remove(mut self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        /// The reads for an author who is still managed.
        const READS: usize = 4;

        let manager = self.manager;
        while let Some((key, entry)) =
            context.view().next::<ForeignAuthor>(manager, self.after.as_deref(), 1)?.pop()
        {
            context.put::<Self>(manager, &self)?;
            if !context.has_room() {
                return Ok(());
            }
            let (organization, user) = entry.member;
            if !context.view().manages_user(manager, user)? {
                withdrawal::end_credentials(context, organization, user)?;
                context.delete_key(key.clone());
            }
            context.reads += READS;
            self.after = Some(key);
        }
        context.delete::<Self>(manager);
        Ok(())
    }
}
