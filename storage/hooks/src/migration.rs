//! The move of a password, and of its account, from a former server.

use janua_base::encryption::mac;
use janua_base::error::StorageError;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::decision::Decider;
use janua_state::frame::event::PendingEvent;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::users::{AccountSource, NewUser, UPDATED, User};
use serde::{Deserialize, Serialize};

use crate::{Hook, Point};

/// Marker of an email address whose password has moved, or that its account has left. Its key is a digest of the address.
///
/// Invariant: each email address migrates only once. The former server still accepts the old password, so a
/// login with it would otherwise recreate a deleted account.
#[derive(Debug, Serialize, Deserialize)]
pub struct MigratedAddress;

impl Record for MigratedAddress {
    const KIND: u16 = 301;
    const BOUND: Bound = Bound::Rate(&["authentication"]);
    type Key<'a> = [u8; 32];
}

/// The random key of these digests. No response contains it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct MigrationKey([u8; 32]);

impl Record for MigrationKey {
    const KIND: u16 = 302;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl MigratedAddress {
    /// True if a normalized address has the marker.
    pub fn exists(view: &View<'_>, email: &str) -> Result<bool, StorageError> {
        let Some(MigrationKey(key)) = view.get::<MigrationKey>(())? else { return Ok(false) };
        view.contains::<Self>(mac(&key, email.as_bytes()))
    }

    fn add(context: &mut ApplyContext<'_, '_>, email: &str) -> Result<(), StorageError> {
        let key = context.get::<MigrationKey>(())?;
        let key = key.unwrap_or_else(|| MigrationKey(mac(&context.seed, b"migrated addresses")));
        context.put::<MigrationKey>((), &key)?;
        context.put::<Self>(mac(&key.0, email.as_bytes()), &Self)
    }
}

/// Blocks the migration of an email address that an account gives up, by a change or by its deletion.
///
/// Decision: an unverified email address that the user has chosen leaves no marker. Otherwise a stranger
/// could register it, delete the account, and so block the migration of its real owner. LDAP users can often
/// edit their address too, but they cannot delete their account.
pub(crate) fn leave_address(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
    is_deleted: bool,
) -> Result<(), StorageError> {
    let is_own_choice = user.is_self_registered || (user.ldap.is_some() && !is_deleted);
    let is_owner = user.is_verified() || !is_own_choice;
    // An embedded handler has no record, but the key exists after its first move.
    let is_migrating =
        context.contains::<Hook>(Point::Password.name())? || context.contains::<MigrationKey>(())?;
    if let Some(email) = user.profile.email()
        && (user.password_migration || (is_owner && is_migrating))
    {
        MigratedAddress::add(context, email)?;
    }
    Ok(())
}

/// Stores the hash of a password that the hook has accepted. Replies with its generation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MigratePassword {
    pub decider: Decider,
    /// The new account, or the id and address of the existing one. It contains the hash.
    pub user: NewUser,
    /// True if the address had no account when the hook was called.
    pub is_new: bool,
}

impl Command for MigratePassword {
    const NAME: &'static str = "hooks.migrate_password";
    const CLASS: Class = Class::Login;
    type Reply = u32;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        let hook = Hook::enabled(&context.view(), Point::Password)?;
        if self.decider != hook.map_or(Decider::Embedded, |hook| hook.decider()) {
            return Err(Rejection::HookFailed.into());
        }
        let name = self
            .user
            .email
            .clone()
            .or(self.user.username.clone())
            .ok_or(Rejection::InvalidInput)?;
        let has_moved = MigratedAddress::exists(&context.view(), &name)?;
        let user = match context.view().user_by_login_name(&name)? {
            Some(mut user) if user.password_migration && user.profile.id == self.user.id => {
                user.set_password(self.user.password.ok_or(Rejection::InvalidInput)?, context.now)?;
                let updated = PendingEvent::new(UPDATED, user.profile.id);
                context.record(updated.with("fields", "passwordMigration"));
                user
            }
            None if self.is_new && !has_moved => {
                let user =
                    self.user.create(context, AccountSource::Server("password_migration"))?;
                // Like an imported account, it is not unclaimed. Its groups still need a verified address.
                User { was_verified: true, ..user }
            }
            _ => return Err(Rejection::PasswordAlreadyMigrated.into()),
        };
        MigratedAddress::add(context, &name)?;
        user.save(context)?;
        Ok(user.generation())
    }
}
