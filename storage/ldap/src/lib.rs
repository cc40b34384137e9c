//! Records and commands of LDAP directories: connections, the accounts of their entries, and runs.
//!
//! The rules that the core applies to such an account are in `janua_state::identity::users::LdapIdentity`.

mod connection;
mod entry;
mod failures;
pub mod groups;
mod imported;
mod login;
mod reservation;
pub mod runs;
mod settings;
#[cfg(test)]
mod tests;

pub use connection::{Create, Delete, LdapConnection, Update};
pub use entry::{Entry, EntryAccount, EntryOutcome, EntryProblem, time_digits};
pub use janua_base::ids::LdapConnectionId;
use janua_state::frame::capability::{Capability, CommandType, RecordType};
use janua_state::frame::event_type::{DetailType, EventType};
use janua_state::identity::callbacks::Callbacks;
pub use login::{AcceptEntry, AcceptedEntry};
pub use reservation::ReserveGroup;
pub use settings::{Attributes, Preset, Search, Settings};

/// Registration of the capability.
pub static CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Create>(),
        CommandType::of::<Update>(),
        CommandType::of::<Delete>(),
        CommandType::of::<runs::StartRun>(),
        CommandType::of::<runs::ApplyChanges>(),
        CommandType::of::<runs::FinishRun>(),
        CommandType::of::<AcceptEntry>(),
        CommandType::of::<ReserveGroup>(),
    ],
    records: &[
        RecordType::of::<LdapConnection>(),
        RecordType::of::<EntryAccount>(),
        RecordType::of::<reservation::GroupAlias>(),
        RecordType::of::<runs::Schedule>(),
        RecordType::of::<runs::Run>(),
        RecordType::of::<runs::Absence>(),
    ],
    events: &[CREATED, UPDATED, DELETED, runs::FAILED, runs::HELD, runs::CONFIRMED],
    callbacks: Callbacks {
        erase_user: Some(entry::unlink),
        // The account of an entry never passes to the owner of its email address.
        reset_account: Some(|_, _, _| Ok(())),
        is_ldap_enabled: Some(|view, id| Ok(LdapConnection::enabled(view, id)?.is_some())),
        await_ldap_entry: Some(imported::await_entry),
        apply_login: Some(login::apply_pending_groups),
        is_ldap_stale: Some(runs::is_stale),
        object_name: Some(|view, id| {
            let Ok(id) = id.parse() else { return Ok(None) };
            Ok(view.get::<LdapConnection>(id)?.map(|connection| connection.settings.name))
        }),
        list_failures: Some(failures::list),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

const CONNECTION_ID: DetailType =
    DetailType::text("connectionId", "Id of the LDAP connection", "ldp_01jhmz5ajs9p9tbgc0n4d5x9xq");

/// A connection was created.
pub const CREATED: EventType = EventType::new("ldap.connection_created", "LDAP connection created")
    .about("connectionId")
    .with(&[CONNECTION_ID]);
/// A connection was changed.
pub const UPDATED: EventType = EventType::new("ldap.connection_updated", "LDAP connection changed")
    .about("connectionId")
    .with(&[CONNECTION_ID]);
/// A connection was deleted.
pub const DELETED: EventType = EventType::new("ldap.connection_deleted", "LDAP connection deleted")
    .about("connectionId")
    .with(&[CONNECTION_ID]);
