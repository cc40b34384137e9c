//! Notices to users whose login methods have changed.
//!
//! Invariant: the notices are derived from the events of a command, and no command sends them itself.
//! Otherwise one endpoint could forget the mail, and a thief could add a passkey there unnoticed.

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;

use crate::features::{mfa, passkeys};
use crate::frame::authorization::Principal;
use crate::frame::context::ApplyContext;
use crate::frame::event::EventType;
use crate::frame::notice::{Notice, NoticeKind};
use crate::identity::users::{self, User};
use crate::identity::{linked_accounts, passwords};

static CAUSES: [(EventType, NoticeKind); 7] = [
    (passwords::CHANGED, NoticeKind::PasswordChanged),
    (mfa::ENABLED, NoticeKind::MfaAdded),
    (mfa::DISABLED, NoticeKind::MfaRemoved),
    (passkeys::REGISTERED, NoticeKind::PasskeyAdded),
    (passkeys::REMOVED, NoticeKind::PasskeyRemoved),
    (linked_accounts::LINKED, NoticeKind::AccountLinked),
    (linked_accounts::UNLINKED, NoticeKind::AccountUnlinked),
];

/// Writes the notices of a command that has succeeded.
pub(super) fn send(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    let mut notices = Vec::new();
    for (tenant, event) in &context.events {
        let cause = CAUSES.iter().find(|(cause, _)| cause.name == event.event_type.name);
        if let (Some((_, kind)), Some(user)) = (cause, event.user)
            && *tenant != TenantNumber::CLUSTER
            && is_reported(context, *kind)
            && !notices.contains(&(user, *kind))
        {
            notices.push((user, *kind));
        }
    }
    for (id, kind) in notices {
        // The methods of a new account are no change.
        if context.has_room()
            && !context.subjects_of(users::CREATED).contains(&id)
            && let Some(user) = context.get::<User>(id)?
            && !(kind == NoticeKind::AccountLinked && is_first_single_sign_on(context, &user)?)
            && let Some(notice) = Notice::new(kind, &user)
        {
            notice.send_change(context, &user)?;
        }
    }
    Ok(())
}

/// True for a login whose user has only one login method: the connection of the organization that manages the account.
fn is_first_single_sign_on(
    context: &ApplyContext<'_, '_>,
    user: &User,
) -> Result<bool, StorageError> {
    if context.login_attempt.is_none() {
        return Ok(false);
    }
    let identities = context.view().identities_of(user.profile.id)?;
    Ok(identities.iter().any(|identity| identity.depends_on_domain)
        && user.login_methods(context)?.len() == 1)
}

fn is_reported(context: &ApplyContext<'_, '_>, kind: NoticeKind) -> bool {
    match kind {
        // The user may not have heard of Janua yet.
        _ if context.is_import => false,
        // An import copies links that the user has had before.
        NoticeKind::AccountLinked => !context.principal.is_server(),
        // The end of a connection or domain unlinks all its members, in steps.
        NoticeKind::AccountUnlinked
            if context.principal == Principal::System || context.organization_id().is_some() =>
        {
            false
        }
        // The first proof of an address and the reset of a second factor explain the removal in their own mail.
        NoticeKind::MfaRemoved | NoticeKind::PasskeyRemoved | NoticeKind::AccountUnlinked => {
            !context.has_sent_message
        }
        _ => true,
    }
}
