//! Lasting access that an organization may have gained through the account of a managed member.
//!
//! Invariant: it ends when the organization no longer manages the account.
//!
//! Decision: the account has the mark, not the credential, because one login method can add further ones.
//! Earlier methods and authenticator apps stay. An organization could otherwise remove a second factor at will.

use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::withdrawal;
use crate::frame::authorization::Principal;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::identity::proofs;
use crate::identity::sessions::{self, EndReason};
use crate::identity::users::User;

/// The changes of a step after which it processes no further account. One account can fill most of a log entry.
const MAX_EARLIER_CHANGES: usize = 200;

/// The number of organizations that a mark lists. The resources in the oldest one then end at once.
const MAX_WITH_RESOURCES: usize = 200;

/// A kind of access that a connection or directory has added.
#[derive(Debug, Clone, Copy)]
pub enum Addition {
    /// An invitation to an organization.
    Invitation(OrganizationId),
    /// Another thing that gives access to an organization, such as a connection or a setup link.
    Resource(OrganizationId),
    /// A password, a passkey, a linked account, or another mailbox.
    LoginMethod,
}

/// The mark of an account, by the organization that manages it.
#[derive(Debug, Serialize, Deserialize)]
pub struct DomainAccess {
    user: UserId,
    /// Time of the first added login method.
    methods_since: Option<Timestamp>,
    /// The other organizations that have an added resource, also those that the user has left.
    with_resources: Vec<OrganizationId>,
}

impl Record for DomainAccess {
    const KIND: u16 = 115;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = (OrganizationId, UserId);
}

impl DomainAccess {
    /// Marks an account if the principal may be its organization: its directory, a login by its connection, or any login
    /// after it has added a method.
    pub fn record(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        addition: Addition,
    ) -> Result<(), ApplyError> {
        let manager = match context.principal {
            Principal::User { user: caller, .. } if caller == user => {
                let by_connection = context.session()?.connection.map(|(manager, _)| manager);
                Self::manager_with_method(context, user)?.or(by_connection)
            }
            Principal::User { .. } | Principal::Credential { .. } => context.organization_id(),
            _ => None,
        };
        manager.map_or(Ok(()), |manager| Self::record_for(context, manager, user, addition))
    }

    fn manager_with_method(
        context: &ApplyContext<'_, '_>,
        user: UserId,
    ) -> Result<Option<OrganizationId>, ApplyError> {
        let email = context.get::<User>(user)?.and_then(|user| user.profile.email);
        let Some(manager) = context.view().organization_by_address(email.as_deref())? else {
            return Ok(None);
        };
        let mark = context.get::<Self>((manager, user))?;
        Ok(mark.and_then(|mark| mark.methods_since).map(|_| manager))
    }

    /// Marks an account if this organization manages it.
    pub(crate) fn record_for(
        context: &mut ApplyContext<'_, '_>,
        manager: OrganizationId,
        user: UserId,
        addition: Addition,
    ) -> Result<(), ApplyError> {
        if !context.view().manages_user(manager, user)? {
            return Ok(());
        }
        let new = Self { user, methods_since: None, with_resources: Vec::new() };
        let mut mark = context.get::<Self>((manager, user))?.unwrap_or(new);
        match addition {
            Addition::Invitation(id) | Addition::Resource(id) if id == manager => return Ok(()),
            Addition::Invitation(_) => {}
            Addition::Resource(id) => {
                mark.with_resources.retain(|other| *other != id);
                mark.with_resources.push(id);
                if mark.with_resources.len() > MAX_WITH_RESOURCES {
                    withdrawal::end_everything(context, mark.with_resources.remove(0), user)?;
                }
            }
            Addition::LoginMethod => mark.methods_since = mark.methods_since.or(Some(context.now)),
        }
        Ok(context.put::<Self>((manager, user), &mark)?)
    }

    /// Follows a change of the address. The caller saves the user.
    pub(crate) fn leave_address(
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
        former: Option<&str>,
    ) -> Result<(), ApplyError> {
        let Some(manager) = context.view().organization_by_address(former)? else { return Ok(()) };
        if context.view().manages(manager, user.profile.email())? {
            // The organization may read the new mailbox, sign in, and restore the address.
            return Self::record(context, user.profile.id, Addition::LoginMethod);
        }
        if let Some(mark) = context.get::<Self>((manager, user.profile.id))? {
            let own = context.user_session().ok().map(|(_, session)| session);
            mark.end(context, manager, user, own)?;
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
        spared: Option<SessionId>,
    ) -> Result<(), ApplyError> {
        context.lift_read_limit();
        if let Some(since) = self.methods_since {
            context.remove_login_methods(user, since)?;
            proofs::revoke_tokens(context, user)?;
            sessions::end_all(context, user, spared, EndReason::Revoked)?;
            // Personal keys end as after a new password.
            context.end_all_sessions(self.user, EndReason::PasswordChanged)?;
        }
        for other in &self.with_resources {
            withdrawal::end_everything(context, *other, self.user)?;
        }
        for other in context.view().organization_ids(self.user)? {
            if other != manager && !self.with_resources.contains(&other) {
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
                    entry.end(context, manager, &mut user, None)?;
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
