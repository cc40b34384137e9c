//! Lasting access that an organization may have gained through the account of a managed member.
//!
//! Invariant: it ends when the organization no longer manages the account.
//!
//! Decision: the account has the mark, not the credential, because one login method can add further ones.

use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::withdrawal;
use crate::frame::authorization::Principal;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::identity::users::User;

/// The changes of a step after which it ends no further account. One account can fill most of a log entry.
const MAX_EARLIER_CHANGES: usize = 200;

/// The thing that was added. Each variant includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Addition {
    /// A credential of another organization, such as an invitation.
    Credential,
    /// A password, a passkey or a linked account.
    LoginMethod,
}

/// The mark of an account, by the organization that manages it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct DomainAccess {
    user: UserId,
    addition: Addition,
}

impl Record for DomainAccess {
    const KIND: u16 = 115;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = (OrganizationId, UserId);
}

impl DomainAccess {
    /// Marks an account if the principal is the directory of its organization, or a login by its connection.
    pub fn record(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        addition: Addition,
    ) -> Result<(), ApplyError> {
        let manager = match context.principal {
            Principal::User { .. } => context.session()?.connection.map(|(manager, _)| manager),
            Principal::Credential { .. } => context.organization_id(),
            _ => None,
        };
        if let Some(manager) = manager
            && (addition == Addition::LoginMethod || context.organization_id() != Some(manager))
            && context.view().manages_user(manager, user)?
            && context.get::<Self>((manager, user))?.is_none_or(|mark| mark.addition < addition)
        {
            context.put::<Self>((manager, user), &Self { user, addition })?;
        }
        Ok(())
    }

    /// Follows a change of the address. A user who has made it keeps the login methods. The caller saves the user.
    pub fn leave_address(
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
        former: Option<&str>,
    ) -> Result<(), ApplyError> {
        if let Some(manager) = context.view().organization_by_address(former)?
            && !context.view().manages(manager, user.profile.email())?
            && let Some(mark) = context.get::<Self>((manager, user.profile.id))?
        {
            let addition =
                if context.principal.is_server() { mark.addition } else { Addition::Credential };
            Self { addition, ..mark }.end(context, manager, user)?;
        }
        Ok(())
    }

    /// Removes the mark of an account that ends.
    pub(super) fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
        if let Some(manager) = context.view().organization_by_address(user.profile.email())? {
            context.delete::<Self>((manager, user.profile.id));
        }
        Ok(())
    }

    fn end(
        self,
        context: &mut ApplyContext<'_, '_>,
        manager: OrganizationId,
        user: &mut User,
    ) -> Result<(), ApplyError> {
        context.lift_read_limit();
        if self.addition == Addition::LoginMethod && user.ldap.is_none() {
            context.revoke_access(user)?;
        }
        for other in context.view().organization_ids(self.user)? {
            if other != manager {
                withdrawal::end_credentials(context, other, self.user)?;
            }
        }
        context.delete::<Self>((manager, self.user));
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
        /// The reads for an account that is still managed.
        const READS: usize = 4;

        let manager = self.manager;
        while let Some((key, entry)) =
            context.view().next::<DomainAccess>(manager, self.after.as_deref(), 1)?.pop()
        {
            context.put::<Self>(manager, &self)?;
            if !context.has_room() || context.changes() > MAX_EARLIER_CHANGES {
                return Ok(());
            }
            match context.get::<User>(entry.user)? {
                Some(user) if context.view().manages(manager, user.profile.email())? => {}
                Some(mut user) => {
                    entry.end(context, manager, &mut user)?;
                    user.save(context)?;
                }
                None => context.delete_key(key.clone()),
            }
            context.reads += READS;
            self.after = Some(key);
        }
        context.delete::<Self>(manager);
        Ok(())
    }
}
