//! The SCIM token as a registered credential.

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_state::frame::authorization::Authorization;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::credential::CredentialType;
use janua_state::frame::feature_set::Feature;
use janua_state::frame::notice::{Item, NoticeKind};
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations;
use janua_state::identity::organizations::{Withdrawal, credential_withdrawal};
use janua_state::identity::reset::Claimant;

use super::{CurrentScimToken, DirectoryState, ScimToken, TOKEN_REVOKED};

pub(super) const KIND: u8 = 1;

static PERMISSIONS: [Permission; 2] = [Permission::new("scim:read"), Permission::new("scim:write")];

pub(crate) const CREDENTIAL: CredentialType = CredentialType {
    kind: KIND,
    name: "scim_token",
    actor: "scim",
    permissions: &PERMISSIONS,
    verify,
    // A directory issues nothing, and its token outlasts the administrator who has issued it.
    author: |_, _| Ok(None),
    withdraw: |_, _, _| Ok(()),
    features: |_, _, _| Ok(Some(Feature::Scim.into())),
};

/// The notice that the directory of an organization no longer has access.
const TOKEN_ENDED: (NoticeKind, &[Item]) = (NoticeKind::ScimTokenEnded, &[Item::ScimToken]);

fn verify(
    context: &ApplyContext<'_, '_>,
    hash: SecretHash,
    authorization: &Authorization,
) -> Result<(), ApplyError> {
    let token = ScimToken::live(&context.view(), hash, context.now)?;
    let is_live = token.is_some_and(|token| Some(token.organization) == authorization.organization);
    if is_live { Ok(()) } else { Err(Rejection::InvalidToken.into()) }
}

/// Revokes the tokens that end with a withdrawal. Returns false if the entry has no room for them.
pub(crate) fn withdraw_all(
    context: &mut ApplyContext<'_, '_>,
    withdrawal: &Withdrawal,
    ended: &mut Vec<Item>,
) -> Result<bool, StorageError> {
    let mut has_ended = false;
    for (hash, token) in ScimToken::all(&context.view(), withdrawal.organization())? {
        if withdrawal.spares(Claimant::Directory(ScimToken::holder(hash)))
            || !withdrawal.ends(token.author, &|| token.is_backed(&context.view()))?
        {
            continue;
        }
        if !has_ended && !context.has_room() {
            return Ok(false);
        }
        withdraw_token(context, hash, &token)?;
        has_ended = true;
    }
    if has_ended {
        ended.push(Item::ScimToken);
        withdrawal.notify(context, TOKEN_ENDED)?;
    }
    Ok(true)
}

/// Revokes a token, because its author has lost the authority for it. The token of another author remains.
fn withdraw_token(
    context: &mut ApplyContext<'_, '_>,
    hash: SecretHash,
    token: &ScimToken,
) -> Result<(), StorageError> {
    context.delete::<ScimToken>(hash);
    if ScimToken::all(&context.view(), token.organization)?.is_empty() {
        context.delete::<CurrentScimToken>(token.organization);
    }
    // A token with an expiry has a successor.
    if token.expires.is_none() {
        DirectoryState::set_token_lost(context, token.organization, true)?;
    }
    let revoked = organizations::event(TOKEN_REVOKED, None, token.organization);
    context.record(credential_withdrawal::event(revoked, token.author));
    Ok(())
}
