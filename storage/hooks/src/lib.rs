//! Records and commands of hooks: endpoints of a tenant's backend that decide about registrations, logins and passwords.
//!
//! The core demands a decision while a hook is enabled (`janua_state::identity::decisions`).

mod hook;
mod migration;
#[cfg(test)]
mod tests;

pub use hook::{Delete, Hook, HookSettings, Point, RotateSecret, Set};
use janua_state::frame::capability::{Capability, CommandType, RecordType};
use janua_state::frame::event_type::{DetailType, EventType};
use janua_state::identity::callbacks::Callbacks;
pub use migration::{MigratePassword, MigratedAddress};

/// Registration of the capability.
pub static CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Set>(),
        CommandType::of::<RotateSecret>(),
        CommandType::of::<Delete>(),
        CommandType::of::<MigratePassword>(),
    ],
    records: &[
        RecordType::of::<Hook>(),
        RecordType::of::<MigratedAddress>(),
        RecordType::of::<migration::MigrationKey>(),
    ],
    events: &[CREATED, UPDATED, DELETED],
    callbacks: Callbacks {
        decider: Some(|view, occasion| {
            Ok(Hook::enabled(view, occasion.into())?.map(|hook| hook.decider()))
        }),
        leave_address: Some(migration::leave_address),
        list_failures: Some(hook::list_failures),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

const POINT: DetailType = DetailType::text("point", "Point of the hook", "login");

/// A hook was created.
pub const CREATED: EventType =
    EventType::new("hook.created", "Hook created").about("point").with(&[POINT]);
/// A hook was changed, or its secret was rotated.
pub const UPDATED: EventType =
    EventType::new("hook.updated", "Hook changed, or its secret rotated")
        .about("point")
        .with(&[POINT]);
/// A hook was deleted.
pub const DELETED: EventType =
    EventType::new("hook.deleted", "Hook deleted").about("point").with(&[POINT]);
