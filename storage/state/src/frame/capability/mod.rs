//! The capabilities: one module each, with the same file name in every crate.
//!
//! A capability declares its parts in a constant. A module of the core adds that constant to `CORE`. An extension is a
//! crate of its own, and the program passes its constant to [`register`].

mod hooks;
mod registry;
mod types;

pub use hooks::Hooks;
pub use registry::{Registry, register, registry};
pub use types::{CommandType, EncodedReply, RecordType, TokenType};

use crate::frame::event::EventType;
use crate::frame::permission::{CatalogueEntry, Permission};
use crate::frame::{expiry, idempotency, one_time_token, outbox, subject_index};
use crate::identity::{budget, growth};

/// The capabilities of the core.
///
/// Invariant: hooks run in this order, and then in that of the extensions. The order is part of `apply`. After a release,
/// it never changes.
static CORE: &[&Capability] = &[
    &api_keys::CAPABILITY,
    &audit::CAPABILITY,
    &backups::CAPABILITY,
    &budget::CAPABILITY,
    &cluster::CAPABILITY,
    &email_verification::CAPABILITY,
    &expiry::CAPABILITY,
    &growth::CAPABILITY,
    &idempotency::CAPABILITY,
    &limits::CAPABILITY,
    &magic_links::CAPABILITY,
    &one_time_token::CAPABILITY,
    &password_reset::CAPABILITY,
    &passwords::CAPABILITY,
    &passkeys::CAPABILITY,
    &upstream::CAPABILITY,
    &sessions::CAPABILITY,
    &device_tokens::CAPABILITY,
    &mfa::CAPABILITY,
    &phones::CAPABILITY,
    &organizations::CAPABILITY,
    &outbox::CAPABILITY,
    &roles::CAPABILITY,
    &scim::CAPABILITY,
    &single_sign_on::CAPABILITY,
    &statistics::CAPABILITY,
    &subject_index::CAPABILITY,
    &tenants::CAPABILITY,
    &users::CAPABILITY,
    &administrators::CAPABILITY,
    #[cfg(test)]
    &crate::testing::CAPABILITY,
];

/// A capability's part of the state machine.
pub struct Capability {
    pub commands: &'static [CommandType],
    pub records: &'static [RecordType],
    /// Payloads of one-time tokens.
    pub tokens: &'static [TokenType],
    pub events: &'static [EventType],
    /// Permissions that every tenant has.
    pub permissions: &'static [CatalogueEntry],
    /// Permissions that only servers hold.
    pub server_permissions: &'static [Permission],
    pub hooks: Hooks,
}

impl Capability {
    /// A capability without any parts, as the base of a partial declaration.
    pub const EMPTY: Self = Self {
        commands: &[],
        records: &[],
        tokens: &[],
        events: &[],
        permissions: &[],
        server_permissions: &[],
        hooks: Hooks::NONE,
    };
}
