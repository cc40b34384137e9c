//! Registration of capabilities.
//!
//! A capability declares its parts in a constant. A module of the core adds that constant to `CORE`. An extension is a
//! crate of its own, and the program passes its constant to [`register`].
//!
//! Decision: `CORE` and [`Callbacks`] are the frame's only imports from higher layers. Without them, each program would
//! have to register the core, and a capability could be registered without its callbacks.

mod registry;
mod settings;
mod types;

pub use registry::{Registry, register, registry};
pub use settings::SettingsSection;
pub use types::{CommandType, EncodedReply, JobType, RecordType, TokenType};

use crate::frame::credential::CredentialType;
use crate::frame::event::EventType;
use crate::frame::permission::{CatalogueEntry, Permission};
use crate::identity::callbacks::Callbacks;

/// A capability's part of the state machine.
pub struct Capability {
    pub commands: &'static [CommandType],
    pub records: &'static [RecordType],
    pub jobs: &'static [JobType],
    /// Payloads of one-time tokens.
    pub tokens: &'static [TokenType],
    pub credentials: &'static [CredentialType],
    pub events: &'static [EventType],
    /// Sections of a tenant's settings.
    pub settings: &'static [SettingsSection],
    /// Permissions that every tenant has.
    pub permissions: &'static [CatalogueEntry],
    /// Permissions that only servers hold.
    pub server_permissions: &'static [Permission],
    pub callbacks: Callbacks,
}

impl Capability {
    /// A capability without any parts, as the base of a partial declaration.
    pub const EMPTY: Self = Self {
        commands: &[],
        records: &[],
        jobs: &[],
        tokens: &[],
        credentials: &[],
        events: &[],
        settings: &[],
        permissions: &[],
        server_permissions: &[],
        callbacks: Callbacks::NONE,
    };
}
