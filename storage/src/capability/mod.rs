//! The capabilities: one module each, with the same file name in every crate.
//!
//! A capability registers its commands, records and events in a constant. To add one, declare its module
//! here and add its constant to `ALL`.

pub mod api_keys;
pub mod audit;
pub mod cluster;
pub mod email_verification;
pub mod limits;
pub mod magic_links;
pub mod mfa;
pub mod oauth;
pub mod organizations;
pub mod passkeys;
pub mod password_reset;
pub mod passwords;
pub mod phones;
pub mod roles;
pub mod scim;
pub mod sessions;
pub mod single_sign_on;
pub mod tenants;
#[cfg(test)]
pub mod test_commands;
pub mod users;
pub mod webhooks;

use std::collections::HashMap;
use std::sync::LazyLock;

use crate::capability::users::User;
use crate::codec;
use crate::command::{ApplyError, Command, Reply};
use crate::error::StorageError;
use crate::event::EventType;
#[cfg(test)]
use crate::golden;
use crate::ids::UserId;
use crate::one_time_token::TokenPayload;
use crate::record::{self, Record};
use crate::state_machine::ApplyContext;
use crate::timestamp::Timestamp;
use crate::{expiry, idempotency, one_time_token, outbox, subject_index};

/// Every capability. A constant would compile all commands again in each crate that reads it.
pub static ALL: &[&Capability] = &[
    &api_keys::CAPABILITY,
    &audit::CAPABILITY,
    &cluster::CAPABILITY,
    &email_verification::CAPABILITY,
    &expiry::CAPABILITY,
    &idempotency::CAPABILITY,
    &limits::CAPABILITY,
    &magic_links::CAPABILITY,
    &mfa::CAPABILITY,
    &oauth::CAPABILITY,
    &one_time_token::CAPABILITY,
    &organizations::CAPABILITY,
    &outbox::CAPABILITY,
    &passkeys::CAPABILITY,
    &password_reset::CAPABILITY,
    &passwords::CAPABILITY,
    &phones::CAPABILITY,
    &roles::CAPABILITY,
    &scim::CAPABILITY,
    &sessions::CAPABILITY,
    &single_sign_on::CAPABILITY,
    &subject_index::CAPABILITY,
    &tenants::CAPABILITY,
    &users::CAPABILITY,
    &webhooks::CAPABILITY,
    #[cfg(test)]
    &test_commands::CAPABILITY,
];

/// A capability's part of the state machine.
pub struct Capability {
    /// Commands of the capability.
    pub commands: &'static [CommandType],
    /// Types of records of the capability.
    pub records: &'static [RecordType],
    /// The payloads of its one-time tokens.
    pub tokens: &'static [TokenType],
    /// Types of events of the capability.
    pub events: &'static [EventType],
    /// Removes its records of a user whose account ends.
    pub erase_user: Option<EraseUser>,
}

type EraseUser = fn(&mut ApplyContext<'_, '_>, &User) -> Result<(), ApplyError>;

impl Capability {
    /// A capability without any parts, as the base of a partial declaration.
    pub const EMPTY: Self =
        Self { commands: &[], records: &[], tokens: &[], events: &[], erase_user: None };
}

/// A registered command.
pub struct CommandType {
    /// Name of the command in the log.
    pub name: &'static str,
    /// The data version that introduced it.
    pub since: u16,
    /// True if a restricted session may propose it outside its organization.
    pub(crate) allows_restricted_session: bool,
    apply: fn(&mut ApplyContext<'_, '_>, &[u8]) -> Result<EncodedReply, ApplyError>,
    #[cfg(test)]
    pub(crate) format: golden::CommandFormat,
}

/// A reply, ready to be recorded and sent.
pub struct EncodedReply {
    /// The encoded reply.
    pub content: Vec<u8>,
    /// The user whose data it contains.
    pub user: Option<UserId>,
}

impl CommandType {
    /// Registers a command.
    pub const fn of<C: Command>() -> Self {
        Self {
            name: C::NAME,
            since: C::SINCE,
            allows_restricted_session: C::ALLOWS_RESTRICTED_SESSION,
            apply: apply::<C>,
            #[cfg(test)]
            format: golden::CommandFormat::of::<C>(),
        }
    }

    /// Decodes and applies the command.
    pub(crate) fn apply(
        &self,
        context: &mut ApplyContext<'_, '_>,
        content: &[u8],
    ) -> Result<EncodedReply, ApplyError> {
        (self.apply)(context, content)
    }
}

fn apply<C: Command>(
    context: &mut ApplyContext<'_, '_>,
    content: &[u8],
) -> Result<EncodedReply, ApplyError> {
    let command: C = codec::decode(content)?;
    let reply = command.apply(context)?;
    Ok(EncodedReply { content: codec::encode(&reply)?, user: reply.user() })
}

/// A registered type of record.
pub struct RecordType {
    /// Number of the type in keys.
    pub kind: u8,
    /// True if a restored cluster deletes its records.
    pub single_use: bool,
    /// True if its records belong to an organization, with which their keys begin.
    pub of_organization: bool,
    expires: fn(&[u8]) -> Result<Option<Timestamp>, StorageError>,
    remove: RemoveRecord,
    #[cfg(test)]
    pub(crate) format: golden::Format,
}

/// Called with the key and the value of the record.
type RemoveRecord = fn(&mut ApplyContext<'_, '_>, &[u8], &[u8]) -> Result<(), ApplyError>;

impl RecordType {
    /// Registers a type of record.
    pub const fn of<R: Record>() -> Self {
        Self {
            kind: R::KIND,
            single_use: R::SINGLE_USE,
            of_organization: R::OF_ORGANIZATION,
            expires: |value| Ok(record::decode::<R>(value)?.expires()),
            remove: |context, key, value| record::decode::<R>(value)?.remove(context, key),
            #[cfg(test)]
            format: golden::Format::of_record::<R>(),
        }
    }

    /// Time from which an encoded record may be removed.
    pub(crate) fn expires(&self, value: &[u8]) -> Result<Option<Timestamp>, StorageError> {
        (self.expires)(value)
    }

    /// Removes an encoded record and what depends on it.
    pub(crate) fn remove(
        &self,
        context: &mut ApplyContext<'_, '_>,
        key: &[u8],
        value: &[u8],
    ) -> Result<(), ApplyError> {
        (self.remove)(context, key, value)
    }
}

/// A registered payload of one-time tokens.
pub struct TokenType {
    /// Name of the type in tokens.
    pub name: &'static str,
    #[cfg(test)]
    pub(crate) format: golden::Format,
}

impl TokenType {
    /// Registers a payload.
    pub const fn of<P: TokenPayload>() -> Self {
        Self {
            name: P::NAME,
            #[cfg(test)]
            format: golden::Format::of_value::<P>(),
        }
    }
}

/// The command with this name.
pub(crate) fn command(name: &str) -> Result<&'static CommandType, StorageError> {
    static COMMANDS: LazyLock<HashMap<&str, &CommandType>> = LazyLock::new(|| {
        ALL.iter().flat_map(|one| one.commands).map(|command| (command.name, command)).collect()
    });
    let known = COMMANDS.get(name).copied();
    known.ok_or_else(|| {
        StorageError::Damaged(format!("unknown command {name}: it needs a newer program"))
    })
}

/// The type of record with this number.
pub(crate) fn record(kind: u8) -> Result<&'static RecordType, StorageError> {
    let known = ALL.iter().flat_map(|one| one.records).find(|record| record.kind == kind);
    known.ok_or_else(|| StorageError::Damaged(format!("unknown kind of record {kind}")))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::version::NEWEST;

    fn assert_unique<T: Ord + Copy + std::fmt::Debug>(values: impl Iterator<Item = T>) {
        let mut seen = BTreeSet::new();
        for value in values {
            assert!(seen.insert(value), "{value:?} is registered twice");
        }
    }

    #[test]
    fn names_and_numbers_are_unique() {
        assert_unique(ALL.iter().flat_map(|one| one.commands).map(|command| command.name));
        assert_unique(ALL.iter().flat_map(|one| one.records).map(|record| record.kind));
        assert_unique(ALL.iter().flat_map(|one| one.tokens).map(|token| token.name));
        assert_unique(ALL.iter().flat_map(|one| one.events).map(|event| event.audit_name));
        assert_unique(ALL.iter().flat_map(|one| one.events).map(|event| event.webhook_name));
    }

    #[test]
    fn the_newest_version_is_that_of_the_newest_command() {
        let commands = ALL.iter().flat_map(|one| one.commands);
        let released = commands.filter(|command| !command.name.starts_with("test."));
        assert_eq!(released.map(|command| command.since).max(), Some(NEWEST));
    }
}
