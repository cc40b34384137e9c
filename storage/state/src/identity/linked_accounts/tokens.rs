//! The tokens of linked accounts, with which a backend calls the API of a provider.
//!
//! Invariant: a refresh locks its tokens in the log before it calls the provider. Otherwise a parallel
//! request, or a new leader, could send the same refresh token again. A provider may take that for theft, and
//! revoke the grant.

use std::collections::BTreeSet;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::records::{ProviderTokens, StoredTokens, TokenCutoff};
use super::{Identity, TOKEN_READ};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::job::Job;
use crate::frame::record;
use crate::frame::view::View;
use crate::identity::tenants::Tenant;

/// Maximum duration of a refresh: the timeout of the provider, and the time to store its response.
const LOCK_TTL: Duration = Duration::from_secs(15);

/// Minimum time between two events for the reads of one identity.
const EVENT_INTERVAL: Duration = Duration::from_secs(60);

impl View<'_> {
    /// The tokens of a linked account, unless they have ended.
    pub fn provider_tokens(
        &self,
        user: UserId,
        provider: &str,
    ) -> Result<Option<StoredTokens>, StorageError> {
        let cutoff = self.token_cutoff(provider)?;
        Ok(self
            .get::<StoredTokens>((user, provider))?
            .filter(|stored| stored.tokens.revision >= cutoff))
    }

    fn token_cutoff(&self, provider: &str) -> Result<u64, StorageError> {
        Ok(self.get::<TokenCutoff>(provider)?.map_or(0, |cutoff| cutoff.0))
    }
}

impl StoredTokens {
    fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.put::<Self>((self.user, &self.provider), self)
    }
}

impl Identity {
    /// Stores the tokens of a login or link, unless their scopes are a proper subset of usable ones.
    /// Those of a login that has named no `scope` must have all of these scopes.
    pub(crate) fn store_tokens(
        &self,
        context: &mut ApplyContext<'_, '_>,
        tokens: Option<ProviderTokens>,
    ) -> Result<(), StorageError> {
        let Some(mut tokens) = tokens else { return Ok(()) };
        let user = self.user;
        let provider = self.account.provider.clone();
        if tokens.revision < context.view().token_cutoff(&provider)? {
            return Ok(());
        }
        let Some(mut stored) = context.view().provider_tokens(user, &provider)? else {
            let locked_until = Timestamp::MIN;
            let next_event = Timestamp::MIN;
            return StoredTokens { user, provider, tokens, refreshes: 0, locked_until, next_event }
                .save(context);
        };
        let [new, old] = [&tokens.scopes, &stored.tokens.scopes].map(BTreeSet::from_iter);
        let is_narrower = !old.is_subset(&new) && (tokens.is_plain_login || new.is_subset(&old));
        if is_narrower && stored.tokens.is_usable(context.now) {
            return Ok(());
        }
        match tokens.refresh {
            Some(_) => stored.locked_until = Timestamp::MIN,
            None => tokens.refresh = stored.tokens.refresh.take(),
        }
        StoredTokens { tokens, ..stored }.save(context)
    }
}

/// The tokens of a login that has no session yet.
///
/// Invariant: they are stored for the user only when the session starts. Otherwise an attacker who lacks the
/// second factor could still replace them, and the backend would send the user's data to the attacker's
/// account at the provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingTokens {
    /// Digest of the account at the provider.
    pub(crate) account: SecretHash,
    pub(crate) tokens: ProviderTokens,
}

impl PendingTokens {
    /// Stores the tokens, if their account is still linked to the user.
    pub(crate) fn store(
        self,
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
    ) -> Result<(), StorageError> {
        let identities = context.list::<Identity>(user)?;
        let linked = identities.into_iter().find(|one| one.account.digest() == self.account);
        linked.map_or(Ok(()), |identity| identity.store_tokens(context, Some(self.tokens)))
    }
}

/// Locks these tokens for a refresh. The reply is false if they have changed, or are locked.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BeginTokenRefresh(pub StoredTokens);

impl Command for BeginTokenRefresh {
    const NAME: &'static str = "oauth.begin_token_refresh";
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let stored = context.view().provider_tokens(self.0.user, &self.0.provider)?;
        let is_free = stored.as_ref() == Some(&self.0) && self.0.locked_until <= context.now;
        if is_free {
            StoredTokens { locked_until: context.now.after(LOCK_TTL), ..self.0 }.save(context)?;
        }
        Ok(is_free)
    }
}

/// Stores the result of a refresh, and releases its lock.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FinishTokenRefresh {
    /// The record at the start of the refresh.
    pub before: StoredTokens,
    /// The new tokens, or the same ones after a failure; `None` if the provider has ended the grant.
    pub tokens: Option<ProviderTokens>,
}

impl Command for FinishTokenRefresh {
    const NAME: &'static str = "oauth.finish_token_refresh";
    type Reply = ();

    /// Invariant: the result replaces only the tokens with which the refresh began. Otherwise a slow refresh
    /// could bring back tokens that were deleted meanwhile, or overwrite those of a later login.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self { before, tokens } = self;
        let Some(mut stored) = context.view().provider_tokens(before.user, &before.provider)?
        else {
            return Ok(());
        };
        if stored.tokens == before.tokens {
            let Some(tokens) = tokens else {
                context.delete::<StoredTokens>((before.user, &before.provider));
                return Ok(());
            };
            stored.tokens = tokens;
        } else if stored.tokens.refresh == before.tokens.refresh {
            stored.tokens.refresh = tokens.and_then(|tokens| tokens.refresh);
        } else {
            return Ok(());
        }
        if stored.refreshes == before.refreshes {
            (stored.refreshes, stored.locked_until) = (before.refreshes + 1, Timestamp::MIN);
        }
        Ok(stored.save(context)?)
    }
}

/// Writes the event for a read of an access token, unless there is a recent one.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RecordTokenRead {
    pub user: UserId,
    pub provider: String,
}

impl Command for RecordTokenRead {
    const NAME: &'static str = "oauth.record_token_read";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let stored = context.view().provider_tokens(self.user, &self.provider)?;
        let stored = stored.ok_or(Rejection::ReauthorizationRequired)?;
        if stored.next_event <= context.now {
            context.record(
                PendingEvent::new(TOKEN_READ, self.user).with("provider", self.provider.as_str()),
            );
            StoredTokens { next_event: context.now.after(EVENT_INTERVAL), ..stored }
                .save(context)?;
        }
        Ok(())
    }
}

/// Ends the tokens of each provider that has lost `storeTokens`, or has another issuer or client than `before`.
pub(crate) fn end_former_tokens(
    context: &mut ApplyContext<'_, '_>,
    before: &Value,
    tenant: &Tenant,
) -> Result<(), StorageError> {
    let after = tenant.own_settings();
    for (name, old) in before["oauth"].as_object().into_iter().flatten() {
        let new = &after["oauth"][name];
        let differs = |field: &str| {
            old[field].as_str().unwrap_or_default() != new[field].as_str().unwrap_or_default()
        };
        if old["storeTokens"] == true
            && (new["storeTokens"] != true || differs("issuer") || differs("clientId"))
        {
            context.put::<TokenCutoff>(name.as_str(), &TokenCutoff(tenant.revision))?;
            context.queue_job(&TokenErasure { after: None })?;
        }
    }
    Ok(())
}

/// Removes the tokens that a [`TokenCutoff`] has ended.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct TokenErasure {
    after: Option<Vec<u8>>,
}

impl Job for TokenErasure {
    const KIND: u8 = 19;
    type Key = ();

    fn key(&self) {}

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        while context.has_room() {
            let after = self.after.as_ref().map(|part| record::in_tenant(context.tenant, part));
            let mut next = context.view().next::<StoredTokens>((), after.as_deref(), 1)?;
            let Some((key, stored)) = next.pop() else { return Ok(true) };
            context.reads += 1;
            self.after = Some(record::without_tenant(&key).to_vec());
            if stored.tokens.revision < context.view().token_cutoff(&stored.provider)? {
                context.delete_key(key);
            }
        }
        Ok(false)
    }
}
