//! Declarations of commands, records, jobs and tokens, with their types erased.

use janua_base::codec;
use janua_base::error::StorageError;
#[cfg(any(test, debug_assertions))]
use janua_base::golden::Format;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;

use crate::frame::command::{ApplyError, Class, Command, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::definition::{Define, Definition};
use crate::frame::job::Job;
use crate::frame::one_time_token::TokenPayload;
use crate::frame::record;
use crate::frame::record::{Bound, QuotaShare, Record, Restoration};
#[cfg(any(test, debug_assertions))]
use crate::testing::golden;

/// A registered command.
pub struct CommandType {
    /// Name of the command in the log.
    pub name: &'static str,
    /// The data version that introduced it.
    pub since: u16,
    pub class: Class,
    pub(crate) detects_reuse: bool,
    /// True if a restricted session may propose it outside its organization.
    pub(crate) allows_restricted_session: bool,
    pub(crate) allows_impersonation: bool,
    apply: fn(&mut ApplyContext<'_, '_>, &[u8]) -> Result<EncodedReply, ApplyError>,
    #[cfg(any(test, debug_assertions))]
    pub(crate) format: golden::CommandFormat,
}

/// A reply, ready to be recorded and sent.
pub struct EncodedReply {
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
            class: C::CLASS,
            detects_reuse: C::DETECTS_REUSE,
            allows_restricted_session: C::ALLOWS_RESTRICTED_SESSION,
            allows_impersonation: C::ALLOWS_IMPERSONATION,
            apply: apply::<C>,
            #[cfg(any(test, debug_assertions))]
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
    pub kind: u16,
    /// Returns the path of the Rust type.
    pub name: fn() -> &'static str,
    pub bound: Bound,
    pub(crate) quota_share: ReadShare,
    /// Reads the definitions in an encoded record, if a configuration document can describe it.
    pub define: Option<Define<[u8]>>,
    /// True if a restored cluster deletes its records.
    pub single_use: bool,
    /// See [`Record::LASTING`].
    pub is_lasting: bool,
    pub(crate) restoration: Restoration,
    /// True if its records belong to an organization, with which their keys begin.
    pub of_organization: bool,
    expires: fn(&[u8]) -> Result<Option<Timestamp>, StorageError>,
    on_expiry: RecordHandler,
    remove: RecordHandler,
    /// Returns the number of its fields with an encrypted value.
    #[cfg(any(test, debug_assertions))]
    pub encrypted_values: fn() -> usize,
    #[cfg(any(test, debug_assertions))]
    pub(crate) format: Format,
}

/// Called with the key and the value of the record.
type RecordHandler = fn(&mut ApplyContext<'_, '_>, &[u8], &[u8]) -> Result<(), ApplyError>;

/// Called with the key and the value of the record.
type ReadShare = fn(&[u8], &[u8]) -> Result<Option<QuotaShare>, StorageError>;

fn define<R: Record>(value: &[u8], key: &[u8]) -> Result<Vec<Definition>, StorageError> {
    R::DEFINE.map_or(Ok(Vec::new()), |define| define(&record::decode::<R>(value)?, key))
}

impl RecordType {
    /// Registers a type of record.
    pub const fn of<R: Record>() -> Self {
        Self {
            kind: R::KIND,
            name: std::any::type_name::<R>,
            bound: R::BOUND,
            quota_share: R::quota_share,
            define: if R::DEFINE.is_some() { Some(define::<R> as Define<[u8]>) } else { None },
            single_use: R::SINGLE_USE,
            is_lasting: R::LASTING,
            restoration: R::RESTORATION,
            of_organization: R::OF_ORGANIZATION,
            expires: |value| Ok(record::decode::<R>(value)?.expires()),
            on_expiry: |context, key, value| record::decode::<R>(value)?.on_expiry(context, key),
            remove: |context, key, value| record::decode::<R>(value)?.remove(context, key),
            #[cfg(any(test, debug_assertions))]
            encrypted_values: janua_base::golden::sampler::encrypted_values::<R>,
            #[cfg(any(test, debug_assertions))]
            format: golden::record_format::<R>(),
        }
    }

    /// Time at which an encoded record expires.
    pub(crate) fn expires(&self, value: &[u8]) -> Result<Option<Timestamp>, StorageError> {
        (self.expires)(value)
    }

    /// Handles the expiry of an encoded record.
    pub(crate) fn on_expiry(
        &self,
        context: &mut ApplyContext<'_, '_>,
        key: &[u8],
        value: &[u8],
    ) -> Result<(), ApplyError> {
        (self.on_expiry)(context, key, value)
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

/// A registered type of background job.
pub struct JobType {
    /// Number of the type in keys.
    pub kind: u8,
    /// Runs the next step of an encoded job.
    pub(crate) resume: fn(&mut ApplyContext<'_, '_>, &[u8]) -> Result<(), ApplyError>,
    #[cfg(any(test, debug_assertions))]
    pub(crate) format: Format,
}

impl JobType {
    /// Registers a type of job.
    pub const fn of<J: Job>() -> Self {
        Self {
            kind: J::KIND,
            resume: |context, cursor| context.run_job(codec::decode::<J>(cursor)?),
            #[cfg(any(test, debug_assertions))]
            format: Format::of_value::<J>(),
        }
    }
}

/// A registered payload of one-time tokens.
pub struct TokenType {
    /// Name of the type in tokens.
    pub name: &'static str,
    #[cfg(any(test, debug_assertions))]
    pub(crate) format: Format,
}

impl TokenType {
    /// Registers a payload.
    pub const fn of<P: TokenPayload>() -> Self {
        Self {
            name: P::NAME,
            #[cfg(any(test, debug_assertions))]
            format: Format::of_value::<P>(),
        }
    }
}
