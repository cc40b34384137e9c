//! Import of users from other systems, with their password hashes.
//!
//! An import consists of many commands, with one batch each. The idempotency record comes last, and
//! contains the summary.
//!
//! Decision: the random bits of an imported user's id derive from the idempotency key and the line.
//! After an interruption, a retry with the same key finds the users of the first attempt. It counts
//! them as imported.
//!
//! Decision: an import writes to the shard's leader, on any node. Its body arrives once, so the
//! request cannot be repeated when leadership moves.

use janua_base::email::EmailAddress;
use janua_base::encryption::mac;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_services::hashing;
use janua_state::capability::users::{self as storage, Import, NewUser};

use crate::context::Context;
use crate::error::RequestError;
use crate::phone::PhoneNumber;
use crate::proposal::{FirstAttempt, IdempotencyCheck, PreparedCommand};
use crate::tenant::TenantRef;

/// Number of users in one command.
pub const BATCH: usize = 100;

/// User from another system.
#[derive(Debug, Clone)]
pub struct ImportedUser {
    /// Line number in the import.
    pub line: u64,
    pub email: EmailAddress,
    /// True if the address is verified.
    pub email_verified: bool,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    pub phone_number: Option<PhoneNumber>,
    /// True if the phone number is verified.
    pub phone_verified: bool,
    /// URL of a picture.
    pub avatar: Option<String>,
    /// Metadata: a JSON object, as text.
    pub metadata: String,
    pub password: Option<ForeignHash>,
    /// Id that the user keeps, unless another user has it.
    pub kept_id: Option<UserId>,
    /// Id in the other system, if it has another form.
    pub external_id: Option<String>,
    /// Time of creation in the other system.
    pub created: Option<Timestamp>,
}

/// Password hash of another system that this server can verify.
#[derive(Clone)]
pub struct ForeignHash(String);

impl std::fmt::Debug for ForeignHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ForeignHash(…)")
    }
}

impl std::str::FromStr for ForeignHash {
    type Err = hashing::UnsupportedHash;

    fn from_str(text: &str) -> Result<Self, hashing::UnsupportedHash> {
        hashing::check(text).map(|()| Self(text.into()))
    }
}

/// Import that has started.
pub enum ImportStart {
    New(RunningImport),
    /// Retried import, with the summary of the first one.
    Replay(Secret),
}

/// Import in progress.
pub struct RunningImport {
    tenant: TenantRef,
    key: [u8; 32],
    first: FirstAttempt,
}

impl TenantRef {
    /// Starts an import, unless its idempotency key was used before.
    pub async fn begin_import(&self, context: &Context) -> Result<ImportStart, RequestError> {
        match self.attempt::<Vec<bool>>(context).await? {
            IdempotencyCheck::Replay(import) => Ok(ImportStart::Replay(import.with_secrets()?.1)),
            IdempotencyCheck::New(first) => {
                let key = first.digest().unwrap_or_else(|| self.0.node.clock.random());
                Ok(ImportStart::New(RunningImport { tenant: self.clone(), key, first }))
            }
        }
    }
}

impl RunningImport {
    /// Imports a batch of users. Each result is true if the user's address was free.
    pub async fn import_batch(
        &self,
        context: &Context,
        users: Vec<ImportedUser>,
    ) -> Result<Vec<bool>, RequestError> {
        if users.is_empty() {
            return Ok(Vec::new());
        }
        let users = users.into_iter().map(|user| self.new_user(user)).collect();
        let (node, tenant) = (&self.tenant.0.node, self.tenant.number());
        node.propose_anywhere(tenant, &context.for_step(), &Import { users }).await
    }

    /// Records the summary for a retried request.
    pub async fn end(self, context: &Context, summary: &str) -> Result<(), RequestError> {
        let none = PreparedCommand::new(&Import { users: Vec::new() })?;
        let recorded = none.with_secrets(Secret::given(summary)).on_any_leader();
        self.tenant.submit(context, &self.first, recorded).await.map(drop)
    }

    fn new_user(&self, user: ImportedUser) -> storage::ImportedUser {
        let bits = mac(&self.key, format!("{} {}", user.line, user.email).as_bytes());
        let random = bits[..10].iter().fold(0_u128, |bits, byte| bits << 8 | u128::from(*byte));
        // Ids are in the order of creation, which searches rely on.
        let created = user.created.unwrap_or_else(|| self.tenant.0.node.clock.now());
        let kept_id = user.kept_id;
        let user = NewUser {
            id: UserId::new(created.0, random),
            email: user.email.as_str().into(),
            email_verified: user.email_verified,
            first_name: user.first_name,
            last_name: user.last_name,
            phone_number: user.phone_number.map(String::from),
            phone_verified: user.phone_verified,
            avatar: user.avatar,
            metadata: user.metadata,
            password: user.password.map(|ForeignHash(text)| text),
            external_id: user.external_id,
            created: user.created,
        };
        storage::ImportedUser { user, kept_id }
    }
}
