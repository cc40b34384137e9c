//! Records and commands of access keys: bearer tokens of users and organizations for the API of an application.
//!
//! Invariant: a key stores no copy of its user's permissions. Each verification reads the user, the
//! membership and the role again, so a demotion applies at once. A key that has lost one of them is also
//! removed. Otherwise it would work again when, for example, a removed member rejoins.

mod commands;
mod ends;
mod key;
mod settings;
#[cfg(test)]
mod tests;
mod v3;
mod verification;

pub use commands::{Create, NewSecret, Revoke, Rotate};
use janua_state::frame::capability::{Capability, CommandType, RecordType};
use janua_state::frame::event_type::{DetailType, EventType};
use janua_state::frame::permission::{Permission, entry};
use janua_state::identity::audit::OBJECT_NAME;
pub use key::{AccessKey, Author, Authority, Owner};
pub use settings::KeySettings;
pub use verification::KeyRights;

/// Permits lists and the verification.
pub const READ: &Permission = &Permission::new("access_keys:read");
/// Permits changes. Users need no permission for their personal keys.
pub const WRITE: &Permission = &Permission::new("access_keys:write");

/// Registration of the capability.
pub static CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Create>(),
        CommandType::of::<Rotate>(),
        CommandType::of::<Revoke>(),
    ],
    records: &[
        RecordType::of::<AccessKey>(),
        RecordType::of::<key::UserKey>(),
        RecordType::of::<key::ProviderKey>(),
        RecordType::of::<key::OrganizationKey>(),
    ],
    events: &[CREATED, ROTATED, REVOKED],
    settings: &[settings::SECTION],
    permissions: &[
        entry(
            "access_keys:read",
            "Developers",
            "View Access Keys",
            "View access keys without their secrets",
        ),
        entry(
            "access_keys:write",
            "Developers",
            "Manage Access Keys",
            "Create, rotate and revoke access keys",
        ),
    ],
    callbacks: ends::CALLBACKS,
    ..Capability::EMPTY
};

const KEY_ID: DetailType =
    DetailType::text("accessKeyId", "Id of the access key", "ak_01jhmvcca0000000000000000k");
const AUTHOR_ID: DetailType = DetailType::text(
    "authorId",
    "The user with whose authority the key has ended",
    "usr_01jhmz5ajs9p9tbgc0n4d5x9xq",
);

const CREATED: EventType = EventType::new("access_key.created", "Access key created")
    .about(KEY_ID.name)
    .with(&[KEY_ID])
    .showing(OBJECT_NAME);
const ROTATED: EventType = EventType::new("access_key.rotated", "Access key rotated")
    .about(KEY_ID.name)
    .with(&[KEY_ID])
    .showing(OBJECT_NAME);
const REVOKED: EventType = EventType::new("access_key.revoked", "Access key revoked")
    .about(KEY_ID.name)
    .with(&[KEY_ID, AUTHOR_ID])
    .showing(OBJECT_NAME);

janua_base::declare_ids! {
    /// An access key.
    AccessKeyId = "ak_";
}
