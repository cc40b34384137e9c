//! Lasting access that an organization may have gained through the account of a managed member.
//!
//! Invariant: it ends when the organization no longer manages the account.
//!
//! Decision: the account has the mark, not the credential, because one login method can add further ones.
//! Earlier methods and authenticator apps stay. An organization could otherwise remove a second factor at will.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::withdrawal;
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::proofs;
use crate::identity::sessions::{self, EndReason};
use crate::identity::single_sign_on::{Domain, domain_of};
use crate::identity::users::{self, Profile, SuspendedBy, User};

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
    /// A password, a passkey or a linked account.
    LoginMethod,
    /// Another address in the organization's domains. The organization may read that mailbox.
    Address,
    /// A request for another address, which the user may confirm later.
    AddressRequest,
    /// A grant for a self-registered client.
    Consent,
}

/// The mark of an account, by the organization that manages it.
#[derive(Debug, Serialize, Deserialize)]
pub struct DomainAccess {
    user: UserId,
    /// Time of the first added login method.
    methods_since: Option<Timestamp>,
    /// The other organizations that have an added resource, also those that the user has left.
    with_resources: Vec<OrganizationId>,
    /// True if the account is older than the verification of its domain, and has received another address.
    is_renamed: bool,
    has_consent: bool,
}

impl Record for DomainAccess {
    const KIND: u16 = 115;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = (OrganizationId, UserId);
}

/// An organization whose mark has a login method. It leads to the mark after the organization has lost the domain.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct MethodAuthor(OrganizationId);

impl Record for MethodAuthor {
    const KIND: u16 = 117;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = (UserId, OrganizationId);
}

impl DomainAccess {
    /// Marks an account if the principal may be the organization that manages it.
    pub fn record(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        addition: Addition,
    ) -> Result<(), ApplyError> {
        let manager = Self::organization_behind_principal(context, user)?;
        manager.map_or(Ok(()), |manager| Self::record_for(context, manager, user, addition))
    }

    /// The organization that may be acting on an account: by a login, by its directory, or by one of its members.
    fn organization_behind_principal(
        context: &ApplyContext<'_, '_>,
        user: UserId,
    ) -> Result<Option<OrganizationId>, ApplyError> {
        Ok(match context.principal {
            Principal::User { user: caller, .. } if caller == user => {
                let connected = context.session()?.connection.map(|(manager, _)| manager);
                let Some(user) = context.get::<User>(user)? else { return Ok(None) };
                Self::manager_behind_login(&context.view(), &user.profile, connected)?
            }
            Principal::User { .. } | Principal::Credential { .. } => context.organization_id(),
            _ => None,
        })
    }

    /// The manager of an account, if a login may be its own: one by its connection, or any after it has added a method.
    ///
    /// # Errors
    /// `SessionRevoked` if a former manager has added a method. A later step ends all logins of the account.
    fn manager_behind_login(
        view: &View<'_>,
        user: &Profile,
        connected: Option<OrganizationId>,
    ) -> Result<Option<OrganizationId>, ApplyError> {
        let manager = view.organization_by_address(user.email())?;
        let authors = view.list::<MethodAuthor>(user.id)?;
        if authors.iter().any(|author| Some(author.0) != manager) {
            return Err(Rejection::SessionRevoked.into());
        }
        Ok(manager.filter(|_| connected == manager || !authors.is_empty()))
    }

    /// Rejects a new address that [`Self::may_move`] denies, if the principal may be the manager of the account.
    pub fn require_movable(
        context: &ApplyContext<'_, '_>,
        user: &Profile,
        email: &str,
    ) -> Result<(), ApplyError> {
        match Self::organization_behind_principal(context, user.id)? {
            Some(acting) if !Self::may_move(&context.view(), acting, user, email)? => {
                Err(Rejection::AccountPrecedesDomain.into())
            }
            _ => Ok(()),
        }
    }

    /// False if the account would leave a domain that the organization has verified after the account's creation.
    ///
    /// Invariant: a party that holds a domain for a while cannot take the accounts that it has found there.
    pub(crate) fn may_move(
        view: &View<'_>,
        organization: OrganizationId,
        user: &Profile,
        email: &str,
    ) -> Result<bool, StorageError> {
        let stays = user.email().map(domain_of) == Some(domain_of(email));
        Ok(stays || !Self::was_found(view, organization, user)?)
    }

    /// True if the organization has verified the domain of an account after the account's creation.
    fn was_found(
        view: &View<'_>,
        organization: OrganizationId,
        user: &Profile,
    ) -> Result<bool, StorageError> {
        let Some(email) = user.email() else { return Ok(false) };
        let domain = view.get::<Domain>((organization, domain_of(email)))?;
        Ok(domain.and_then(|domain| domain.verified) > Some(user.created))
    }

    /// Marks an account if this organization manages it.
    pub fn record_for(
        context: &mut ApplyContext<'_, '_>,
        manager: OrganizationId,
        user: UserId,
        addition: Addition,
    ) -> Result<(), ApplyError> {
        let Some(User { profile, .. }) = context.get(user)? else { return Ok(()) };
        if !context.view().manages(manager, profile.email())? {
            return Ok(());
        }
        let new = Self {
            user,
            methods_since: None,
            with_resources: Vec::new(),
            is_renamed: false,
            has_consent: false,
        };
        let mut mark = context.get::<Self>((manager, user))?.unwrap_or(new);
        match addition {
            Addition::Invitation(id) | Addition::Resource(id) if id == manager => return Ok(()),
            Addition::Invitation(_) | Addition::AddressRequest => {}
            Addition::Consent => mark.has_consent = true,
            Addition::Resource(id) => {
                mark.with_resources.retain(|other| *other != id);
                mark.with_resources.push(id);
                if mark.with_resources.len() > MAX_WITH_RESOURCES {
                    withdrawal::end_everything(context, mark.with_resources.remove(0), user)?;
                }
            }
            Addition::LoginMethod | Addition::Address => {
                mark.methods_since = mark.methods_since.or(Some(context.now));
                mark.is_renamed |= matches!(addition, Addition::Address)
                    && Self::was_found(&context.view(), manager, &profile)?;
                context.put::<MethodAuthor>((user, manager), &MethodAuthor(manager))?;
            }
        }
        Ok(context.put::<Self>((manager, user), &mark)?)
    }

    /// Follows a change of the address. The caller saves the user.
    pub(crate) fn leave_address(
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
        former: Option<&str>,
    ) -> Result<(), ApplyError> {
        let acting = Self::organization_behind_principal(context, user.profile.id)?;
        let Some(manager) = context.view().organization_by_address(former)? else { return Ok(()) };
        if context.view().manages(manager, user.profile.email())? {
            let Some(acting) = acting else { return Ok(()) };
            return Self::record_for(context, acting, user.profile.id, Addition::Address);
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
            Self::delete(context, manager, user.profile.id);
        }
        Ok(())
    }

    fn delete(context: &mut ApplyContext<'_, '_>, manager: OrganizationId, user: UserId) {
        context.delete::<Self>((manager, user));
        context.delete::<MethodAuthor>((user, manager));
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
        }
        if self.methods_since.is_some() || self.has_consent {
            // Personal keys and grants end as after a new password.
            context.end_all_sessions(self.user, EndReason::PasswordChanged)?;
        }
        user.profile.pending_email = None;
        for other in &self.with_resources {
            withdrawal::end_everything(context, *other, self.user)?;
        }
        for other in context.view().organization_ids(self.user)? {
            if other != manager && !self.with_resources.contains(&other) {
                withdrawal::end_credentials(context, other, self.user)?;
            }
        }
        Self::delete(context, manager, self.user);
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
                    // The new mailbox may be the organization's, and the former one another person's by now.
                    if entry.is_renamed {
                        users::suspend(context, &mut user, SuspendedBy::Server)?;
                    }
                    entry.end(context, manager, &mut user, None)?;
                    user.save(context)?;
                }
                None => DomainAccess::delete(context, manager, entry.user),
            }
            context.reads += READS;
            self.after = Some(key);
        }
        context.delete::<Self>(manager);
        Ok(())
    }
}
