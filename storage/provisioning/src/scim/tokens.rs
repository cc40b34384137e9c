//! Bearer tokens of directories. An organization has one, and for a while the one before it.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::feature_set::Feature;
use janua_state::frame::record::{Bound, Record, Restoration};
use janua_state::frame::view::View;
use janua_state::identity::authorship::Ending;
use janua_state::identity::organizations;
use serde::{Deserialize, Serialize};

use super::{DirectoryState, credential};

/// A token of a directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScimToken {
    /// The organization whose members the directory provisions.
    pub organization: OrganizationId,
    /// The owner who issued the token, or who created the setup link that issued it. `None` if the backend did.
    pub author: Option<UserId>,
    /// Expiry of a token that was replaced.
    pub expires: Option<Timestamp>,
}

impl Record for ScimToken {
    const KIND: u16 = 42;
    const LASTING: bool = true;
    const BOUND: Bound = Bound::Per("Organization");
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        self.expires
    }
}

/// The tokens of an organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CurrentScimToken {
    pub current: SecretHash,
    /// Hash of the token before it.
    pub replaced: Option<SecretHash>,
    /// Time at which the token was issued.
    pub created: Timestamp,
}

impl Record for CurrentScimToken {
    const KIND: u16 = 106;
    const BOUND: Bound = Bound::Per("Organization");
    const RESTORATION: Restoration = Restoration::Credential("scimTokens");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;

    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        self.revoke(context);
        context.delete_key(key.to_vec());
        Ok(())
    }
}

impl CurrentScimToken {
    fn revoke(&self, context: &mut ApplyContext<'_, '_>) {
        for token in self.replaced.into_iter().chain([self.current]) {
            context.delete::<ScimToken>(token);
        }
    }
}

impl ScimToken {
    /// The principal of a directory that has presented a token.
    pub const fn holder(token: SecretHash) -> Principal {
        Principal::Credential { kind: credential::KIND, token }
    }

    /// True if a server has issued the token, or if its author is an active owner.
    pub(super) fn is_backed(&self, view: &View<'_>) -> Result<bool, StorageError> {
        let Some(author) = self.author else { return Ok(true) };
        let author = view.active_author(self.organization, author)?;
        Ok(author.is_some_and(|(member, _)| member.is_owner()))
    }

    /// A token that has not expired, and whose author still has the authority for it.
    pub fn live(
        view: &View<'_>,
        hash: SecretHash,
        now: Timestamp,
    ) -> Result<Option<ScimToken>, StorageError> {
        let Some(token) = view.get::<ScimToken>(hash)? else { return Ok(None) };
        let is_live = token.expires.is_none_or(|expires| expires > now) && token.is_backed(view)?;
        Ok(is_live.then_some(token))
    }

    /// The tokens of an organization, with their hashes.
    pub(super) fn all(
        view: &View<'_>,
        organization: OrganizationId,
    ) -> Result<Vec<(SecretHash, ScimToken)>, StorageError> {
        let mut tokens = Vec::new();
        if let Some(present) = view.get::<CurrentScimToken>(organization)? {
            for hash in present.replaced.into_iter().chain([present.current]) {
                tokens.extend(view.get::<ScimToken>(hash)?.map(|token| (hash, token)));
            }
        }
        Ok(tokens)
    }
}

/// Issues a token for the organization of the request. It replaces the present one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueToken {
    pub token: SecretHash,
    /// Time for which the present token remains valid, in milliseconds.
    pub grace_ms: u64,
}

/// Reply to the issue of a token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuedToken {
    /// Time at which the token was issued.
    pub created: Timestamp,
    /// Expiry of the token that was replaced, if there was one.
    pub replaced_until: Option<Timestamp>,
}

impl ImpersonalReply for IssuedToken {}

/// Revokes all tokens of the organization of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeToken;

impl Command for IssueToken {
    const NAME: &'static str = "scim.issue_token";
    type Reply = IssuedToken;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<IssuedToken, ApplyError> {
        context.require_owner()?;
        context.require_feature(Feature::Scim)?;
        context.require_verified_email()?;
        let organization = context.organization()?.id;
        let present = context.get::<CurrentScimToken>(organization)?;
        let mut replaced_until = None;
        if let Some(present) = &present {
            let token = context.get::<ScimToken>(present.current)?;
            present.revoke(context);
            if let Some(token) = token.filter(|_| self.grace_ms > 0) {
                let expires = context.now.after_ms(self.grace_ms);
                let token = ScimToken { expires: Some(expires), ..token };
                context.put::<ScimToken>(present.current, &token)?;
                replaced_until = Some(expires);
            }
        }
        let author = organizations::authors::current(context)?;
        context.put::<ScimToken>(self.token, &ScimToken { organization, author, expires: None })?;
        let ending = Ending::listed(credential::CREDENTIAL.name, organization);
        context.record_author::<ScimToken>(self.token, ending)?;
        let replaced = present.map(|present| present.current).filter(|_| replaced_until.is_some());
        let created = context.now;
        let current = CurrentScimToken { current: self.token, replaced, created };
        context.put::<CurrentScimToken>(organization, &current)?;
        DirectoryState::set_token_lost(context, organization, false)?;
        record(context, organization, "issued")?;
        Ok(IssuedToken { created, replaced_until })
    }
}

/// Writes the event of a change. In data version 3, it is the same for both changes.
fn record(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    change: &str,
) -> Result<(), StorageError> {
    let updated = organizations::event(organizations::UPDATED, None, organization);
    let mut updated = updated.with("fields", "scimToken");
    if context.version()? >= 4 {
        updated = updated.with("scimTokenChange", change);
    }
    context.record(updated);
    Ok(())
}

impl Command for RevokeToken {
    const NAME: &'static str = "scim.revoke_token";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.require_owner()?;
        let organization = context.organization()?.id;
        let was_lost = DirectoryState::set_token_lost(context, organization, false)?;
        if !revoke_tokens(context, organization)? && !was_lost {
            return Err(Rejection::NotFound.into());
        }
        Ok(record(context, organization, "revoked")?)
    }
}

/// Revokes all tokens of an organization. Returns false if there are none.
pub(super) fn revoke_tokens(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<bool, StorageError> {
    let Some(present) = context.get::<CurrentScimToken>(organization)? else { return Ok(false) };
    present.revoke(context);
    context.delete::<CurrentScimToken>(organization);
    Ok(true)
}
