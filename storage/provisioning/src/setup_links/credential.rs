//! The setup link as a registered credential.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::secret::SecretHash;
use janua_state::frame::authorization::Authorization;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::credential::{Author, CredentialType};
use janua_state::frame::feature_set::Features;
use janua_state::frame::notice::Item;
use janua_state::frame::one_time_token::OneTimeToken;
use janua_state::frame::permission::Permission;
use janua_state::frame::record;
use janua_state::frame::view::View;
use janua_state::identity::organizations::Withdrawal;

use super::{SetupLink, SetupToken};

pub(super) const KIND: u8 = 2;

static PERMISSIONS: [Permission; 3] = [
    Permission::new("settings:read"),
    Permission::new("settings:write"),
    Permission::new("scim:write"),
];

pub(crate) const CREDENTIAL: CredentialType = CredentialType {
    kind: KIND,
    name: "setup_link",
    actor: "setup_link",
    permissions: &PERMISSIONS,
    verify,
    author,
    features,
    withdraw,
};

/// Rejects a link that has ended, and one of another organization.
fn verify(
    context: &ApplyContext<'_, '_>,
    token: SecretHash,
    authorization: &Authorization,
) -> Result<(), ApplyError> {
    let (_, payload) = OneTimeToken::find::<SetupToken>(context, token)?;
    if !SetupLink::is_live(&context.view(), payload.organization, token, context.now)? {
        return Err(Rejection::InvalidToken.into());
    }
    let is_allowed = authorization.organization == Some(payload.organization)
        && authorization.permission.is_some();
    if is_allowed { Ok(()) } else { Err(Rejection::InsufficientPermissions.into()) }
}

fn author(
    context: &ApplyContext<'_, '_>,
    hash: SecretHash,
) -> Result<Option<Author>, StorageError> {
    let Some(organization) = context.organization_id() else { return Ok(None) };
    Ok(context.get::<SetupLink>((organization, hash))?.map(|link| Author {
        member: link.author,
        administrator: link.administrator,
        record_key: record::key::<SetupLink>(context.tenant, (organization, hash)),
    }))
}

/// The link of a server needs no granted feature.
fn features(
    view: &View<'_>,
    organization: OrganizationId,
    hash: SecretHash,
) -> Result<Option<Features>, ApplyError> {
    let link = view.get::<SetupLink>((organization, hash))?.ok_or(Rejection::InvalidToken)?;
    Ok(link.author.is_none().then_some(Features::WITH_SETUP_LINKS))
}

fn withdraw(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    hash: SecretHash,
) -> Result<(), StorageError> {
    if let Some(link) = context.get::<SetupLink>((organization, hash))? {
        link.withdraw(context);
    }
    Ok(())
}

/// Revokes the links that end with a withdrawal. Returns false if the entry has no room for them.
pub(crate) fn withdraw_all(
    context: &mut ApplyContext<'_, '_>,
    withdrawal: &Withdrawal,
    ended: &mut Vec<Item>,
) -> Result<bool, StorageError> {
    for link in context.list::<SetupLink>(withdrawal.organization())? {
        if !withdrawal.ends(link.author, &|| link.is_backed(&context.view(), context.now))? {
            continue;
        }
        if !context.has_room() {
            return Ok(false);
        }
        link.withdraw(context);
        ended.push(Item::SetupLink);
    }
    Ok(true)
}
