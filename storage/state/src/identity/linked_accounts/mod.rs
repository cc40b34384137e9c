//! Accounts at providers that are linked to users. The subject identifies an account: names and addresses change,
//! subjects do not (OpenID Connect Core §5.7). `address_subjects` has the exception.

mod address_subjects;
mod clients;
pub(super) mod records;
mod tokens;

pub(crate) use address_subjects::{adopt_permanent_id, unlink_address};
pub(crate) use clients::record_client_changes;
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
pub use records::{Identity, IdentityOwner, ProviderTokens, StoredTokens};
pub(crate) use tokens::end_former_tokens;
pub use tokens::{BeginTokenRefresh, FinishTokenRefresh, PendingTokens, RecordTokenRead};

use crate::frame::capability::{Capability, CommandType, JobType, RecordType};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::details::PROVIDER;
use crate::frame::view::View;
use crate::identity::callbacks::Callbacks;
use crate::identity::organizations::Member;
use crate::identity::sessions::ProviderEnd;
use crate::identity::single_sign_on::ConnectionOwner;
use crate::identity::users::{Profile, User};
use crate::identity::{groups, proofs};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<BeginTokenRefresh>(),
        CommandType::of::<FinishTokenRefresh>(),
        CommandType::of::<RecordTokenRead>(),
    ],
    jobs: &[JobType::of::<tokens::TokenErasure>()],
    records: &[
        RecordType::of::<Identity>(),
        RecordType::of::<IdentityOwner>(),
        RecordType::of::<StoredTokens>(),
        RecordType::of::<records::TokenCutoff>(),
        RecordType::of::<records::ClientChange>(),
    ],
    events: &[LINKED, UNLINKED, TOKEN_READ],
    callbacks: Callbacks {
        erase_user: Some(erase),
        reset_account: Some(|context, user, _| unlink_all(context, user)),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// An account at a provider was linked.
pub const LINKED: EventType =
    EventType::new("user.oauth_linked", "Account at an identity provider linked")
        .published_as("auth.oauth_linked")
        .with(&[PROVIDER]);
/// An account at a provider was unlinked.
pub const UNLINKED: EventType =
    EventType::new("user.oauth_unlinked", "Account at an identity provider unlinked")
        .published_as("auth.oauth_unlinked")
        .with(&[PROVIDER]);
/// The backend has read the access token of a linked account.
pub const TOKEN_READ: EventType =
    EventType::new("user.provider_token_read", "Access token of an identity provider read")
        .with(&[PROVIDER]);

impl IdentityOwner {
    /// Assigns an account to the user.
    pub(crate) fn link(
        self,
        context: &mut ApplyContext<'_, '_>,
        account: &Account,
    ) -> Result<(), StorageError> {
        context
            .record(PendingEvent::new(LINKED, self.0).with("provider", account.provider.as_str()));
        context.put::<Self>(account.digest(), &self)
    }

    /// True if an account has a link, even an imported one or one that has ended.
    pub(crate) fn exists(view: &View<'_>, account: &Account) -> Result<bool, StorageError> {
        let imported = Account { issuer: String::new(), ..account.clone() };
        Ok(view.contains::<Self>(account.digest())? || view.contains::<Self>(imported.digest())?)
    }

    /// Finds the user to whom an account is linked. A link that has ended is removed.
    pub(crate) fn find(
        context: &mut ApplyContext<'_, '_>,
        account: &Account,
    ) -> Result<Option<UserId>, StorageError> {
        let digest = account.digest();
        if !context.contains::<Self>(digest)? {
            Identity::adopt_issuer(context, account)?;
        }
        let Some(Self(user)) = context.get(digest)? else { return Ok(None) };
        let Some(owner) = context.get::<User>(user)? else { return Ok(None) };
        if let Some(identity) = context.get::<Identity>((user, &account.provider))?
            && (identity.has_new_holder(account, &owner.profile)
                || identity.may_be_another_person(&context.view(), account)?)
        {
            identity.unlink(context);
            groups::leave_mapped(context, user, account)?;
        }
        unlink_former_organizations(context, &owner.profile)?;
        Ok(context.contains::<Self>(digest)?.then_some(user))
    }
}

impl Identity {
    /// Links an account that another system has exported. Returns false if it is linked to the user already.
    ///
    /// Decision: the link has no issuer until its first use. Exports name none, and the tenant may configure the
    /// provider later. The issuer of `account` only finds a link of another user.
    pub(crate) fn import(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        mut account: Account,
    ) -> Result<bool, ApplyError> {
        let present = context.get::<Self>((user, &account.provider))?;
        if present.as_ref().is_some_and(|present| present.account.subject == account.subject) {
            return Ok(false);
        }
        let with_issuer = account.digest();
        account.issuer.clear();
        let digest = account.digest();
        if context.contains::<IdentityOwner>(with_issuer)?
            || context.contains::<IdentityOwner>(digest)?
        {
            return Err(Rejection::IdentityAlreadyLinked.into());
        }
        if let Some(present) = present {
            present.unlink(context);
        }
        let linked = context.now;
        let last_used = context.now;
        let identity = Self {
            user,
            account,
            client_id: None,
            depends_on_domain: false,
            linked,
            last_used,
            is_paused: false,
        };
        context.put::<IdentityOwner>(digest, &IdentityOwner(user))?;
        context.put::<Self>((user, &identity.account.provider), &identity)?;
        Ok(true)
    }

    /// Completes the imported link of an account, if there is one.
    fn adopt_issuer(
        context: &mut ApplyContext<'_, '_>,
        account: &Account,
    ) -> Result<(), StorageError> {
        let imported = Account { issuer: String::new(), ..account.clone() }.digest();
        let Some(IdentityOwner(user)) = context.get(imported)? else { return Ok(()) };
        let Some(mut identity) = context.get::<Self>((user, &account.provider))? else {
            return Ok(());
        };
        identity.account.issuer.clone_from(&account.issuer);
        context.delete::<IdentityOwner>(imported);
        context.put::<IdentityOwner>(account.digest(), &IdentityOwner(user))?;
        context.put::<Self>((user, &account.provider), &identity)
    }

    /// Records a login with an account at the time `used`, and links the account if it is not linked yet.
    pub(crate) fn save(
        context: &mut ApplyContext<'_, '_>,
        profile: &Profile,
        mut account: Account,
        used: Timestamp,
    ) -> Result<Self, ApplyError> {
        let view = context.view();
        let user = profile.id;
        account.groups.clear();
        let (depends_on_domain, client_id) = match account.connection() {
            Some(id) => {
                let connection = view.connection(id)?.ok_or(Rejection::InvalidToken)?;
                let client_id = connection.client_id().to_owned();
                (view.manages(connection.organization, profile.email())?, Some(client_id))
            }
            None => (false, None),
        };
        let client_id = account.client_id.take().or(client_id);
        let before = match view.get::<Self>((user, &account.provider))? {
            Some(before)
                if before.is_obsolete(&view, &account, client_id.as_deref())?
                    || before.is_replaced_by(&account, profile)
                    || (before.is_paused && before.account.digest() != account.digest())
                    || before.has_ended(&view, profile)? =>
            {
                before.unlink(context);
                None
            }
            before => before,
        };
        if before.as_ref().is_some_and(|before| before.account.digest() != account.digest()) {
            return Err(Rejection::IdentityAlreadyLinked.into());
        }
        if before.is_none() {
            IdentityOwner(user).link(context, &account)?;
        }
        // A new `last_used` would otherwise restore the unfinished logins that have ended with the provider.
        let last_used = before.as_ref().map(|before| before.last_used).unwrap_or_default();
        if ProviderEnd::follows(&context.view(), &account.provider, last_used)?
            && let Some(user) = context.get::<User>(user)?
        {
            proofs::revoke_tokens(context, &user)?;
        }
        let linked = before.map_or(context.now, |before| before.linked);
        let identity = Self {
            user,
            account,
            client_id,
            depends_on_domain,
            linked,
            last_used: used,
            is_paused: false,
        };
        context.put::<Self>((user, &identity.account.provider), &identity)?;
        Ok(identity)
    }

    /// True if the link to a connection has ended.
    ///
    /// Invariant: a connection signs in only the users whom its organization manages, and the guests who have
    /// linked it themselves. The link of a managed user ends with the domain, and with a move to another one.
    /// Otherwise the organization could still sign in to accounts that it no longer controls.
    ///
    /// Decision: this is checked when a link is used, so that the removal of a domain need not write a record
    /// for each of its members.
    fn has_ended(&self, view: &View<'_>, profile: &Profile) -> Result<bool, StorageError> {
        let Some(id) = self.account.connection() else { return Ok(false) };
        let Some(ConnectionOwner(organization)) = view.get(id)? else { return Ok(false) };
        if view.manages(organization, profile.email())? {
            return Ok(false);
        }
        Ok(self.depends_on_domain || view.get::<Member>((organization, self.user))?.is_none())
    }

    /// True if the user can sign in with the account. A connection may have been disabled or deleted.
    pub(crate) fn is_usable(&self, view: &View<'_>) -> Result<bool, StorageError> {
        if self.is_paused {
            return Ok(false);
        }
        let Some(id) = self.account.connection() else { return Ok(true) };
        let is_enabled = view.connection(id)?.is_some_and(|connection| connection.is_enabled);
        match view.get::<User>(self.user)? {
            Some(user) if is_enabled => Ok(!self.has_ended(view, &user.profile)?),
            _ => Ok(false),
        }
    }

    pub(crate) fn unlink(&self, context: &mut ApplyContext<'_, '_>) {
        self.delete(context);
        let unlinked = PendingEvent::new(UNLINKED, self.user);
        context.record(unlinked.with("provider", self.account.provider.as_str()));
    }

    fn delete(&self, context: &mut ApplyContext<'_, '_>) {
        context.delete::<IdentityOwner>(self.account.digest());
        context.delete::<Self>((self.user, &self.account.provider));
        context.delete::<StoredTokens>((self.user, &self.account.provider));
    }
}

impl View<'_> {
    /// The accounts at providers with which a user can sign in.
    pub fn identities_of(&self, user: UserId) -> Result<Vec<Identity>, StorageError> {
        let mut usable = Vec::new();
        for identity in self.list::<Identity>(user)? {
            if identity.is_usable(self)? {
                usable.push(identity);
            }
        }
        Ok(usable)
    }

    /// The connections of an organization to which a user is linked, also disabled ones.
    pub(crate) fn linked_connections(
        &self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<Vec<ConnectionId>, StorageError> {
        let mut linked = Vec::new();
        for identity in self.list::<Identity>(user)? {
            if let Some(id) = identity.account.connection()
                && self.get::<ConnectionOwner>(id)? == Some(ConnectionOwner(organization))
                && let Some(account) = self.get::<User>(user)?
                && !identity.has_ended(self, &account.profile)?
            {
                linked.push(id);
            }
        }
        Ok(linked)
    }
}

/// True if the provider of an account has verified the user's own email address. It then counts as the mailbox.
pub(crate) fn answers_for(account: &Account, profile: &Profile) -> bool {
    account.email_verified && account.email.as_ref().is_some_and(|email| profile.has_email(email))
}

/// Pauses the links of a user, except those to the mailbox. The provider's tokens end, because they may be a thief's.
pub(crate) fn pause_links(
    context: &mut ApplyContext<'_, '_>,
    profile: &Profile,
) -> Result<(), StorageError> {
    for identity in context.list::<Identity>(profile.id)? {
        if !answers_for(&identity.account, profile) {
            context.delete::<StoredTokens>((profile.id, &identity.account.provider));
            let paused = Identity { is_paused: true, ..identity };
            context.put::<Identity>((profile.id, &paused.account.provider), &paused)?;
        }
    }
    Ok(())
}

/// Unlinks the accounts of a user whose account continues.
fn unlink_all(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    for identity in context.list::<Identity>(user.profile.id)? {
        identity.unlink(context);
        groups::leave_mapped(context, identity.user, &identity.account)?;
    }
    Ok(())
}

/// Removes the links to connections that have ended. It is called when a membership ends or the address changes.
pub(crate) fn unlink_former_organizations(
    context: &mut ApplyContext<'_, '_>,
    profile: &Profile,
) -> Result<(), StorageError> {
    for identity in context.list::<Identity>(profile.id)? {
        if identity.has_ended(&context.view(), profile)? {
            identity.unlink(context);
        }
    }
    Ok(())
}

/// Removes the linked accounts of a user whose account ends.
fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    for identity in context.list::<Identity>(user.profile.id)? {
        identity.delete(context);
    }
    Ok(())
}
