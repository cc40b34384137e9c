//! Import of users from other systems, with their password hashes.
//!
//! An import consists of many commands, with one batch each. The idempotency record comes last, and
//! contains the summary.
//!
//! Decision: the random bits of an imported user's id derive from the idempotency key and the line.
//! After an interruption, a retry with the same key finds the users of the first attempt, also those
//! without an external id.
//!
//! Decision: an import writes to the shard's leader, on any node. Its body arrives once, so the
//! request cannot be repeated when leadership moves.

use std::collections::HashMap;
use std::time::Instant;

use janua_actors::error::RequestError;
use janua_actors::proposal::{FirstAttempt, IdempotencyCheck, PreparedCommand};
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::encryption::mac;
use janua_base::ids::{CredentialId, UserId};
use janua_base::secret::{Secret, SecretHash};
use janua_base::upstream_account::Account;
use janua_state::features::accounts::{Import, ImportOutcome, ImportResult, ImportedUser};

use super::Users;
use crate::mfa::{Mfa, Seed};
use crate::passkeys::ForeignPasskey;
use crate::upstream::UpstreamLogins;

/// Maximum number of users in one command.
pub const BATCH: usize = 100;

/// Number of users in a command while the shard is busy.
const MIN_STEP: usize = 50;

/// User from another system.
pub struct ForeignUser {
    /// Line number in the import.
    pub line: u64,
    /// The account. The import sets its id, and converts the following values for it.
    pub account: ImportedUser,
    /// Seed of an authenticator app.
    pub totp_seed: Option<Seed>,
    /// Passkeys with distinct credentials.
    pub passkeys: Option<Vec<ForeignPasskey>>,
    /// Subjects by the names of their providers.
    pub identities: Vec<(String, String)>,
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
    mode: Mode,
    /// Number of users in the next command.
    step: usize,
    /// The issuers of the providers that have occurred.
    issuers: HashMap<String, String>,
}

enum Mode {
    Write(FirstAttempt),
    /// Nothing is stored. The map has the digests of login names and former id of the users who would exist by now.
    DryRun(HashMap<SecretHash, Option<SecretHash>>),
}

impl Users<'_> {
    /// Starts an import, unless its idempotency key was used before.
    pub async fn begin_import(self, context: &Context) -> Result<ImportStart, RequestError> {
        match self.tenant.attempt::<Vec<ImportOutcome>>(context).await? {
            IdempotencyCheck::Replay(import) => Ok(ImportStart::Replay(import.with_secrets()?.1)),
            IdempotencyCheck::New(first) => {
                Ok(ImportStart::New(self.running_import(first.digest(), Mode::Write(first))))
            }
        }
    }

    /// Starts an import that writes nothing.
    pub async fn begin_dry_run(self) -> Result<RunningImport, RequestError> {
        // A request can move to the leader only before its body is read.
        self.tenant.read().await?;
        Ok(self.running_import(None, Mode::DryRun(HashMap::new())))
    }

    fn running_import(self, key: Option<[u8; 32]>, mode: Mode) -> RunningImport {
        let key = key.unwrap_or_else(|| self.tenant.node().clock.random());
        RunningImport {
            tenant: self.tenant.clone(),
            key,
            mode,
            step: MIN_STEP,
            issuers: HashMap::new(),
        }
    }
}

impl RunningImport {
    /// True if a batch may have the suspensions of invalid lines. Data version 1 would create accounts for them.
    pub fn accepts_suspensions(&self) -> bool {
        self.tenant.node().agreed_version() >= 2
    }

    /// Imports a batch of users, and returns the outcome of each.
    pub async fn import_batch(
        &mut self,
        context: &Context,
        batch: Vec<ForeignUser>,
    ) -> Result<Vec<ImportOutcome>, RequestError> {
        let (mut users, mut unknown_providers) = (Vec::new(), Vec::new());
        for user in batch {
            let mut unknown = Vec::new();
            users.push(self.convert(user, &mut unknown).await?);
            unknown_providers.push(unknown);
        }
        let mut outcomes = Vec::with_capacity(users.len());
        while outcomes.len() < users.len() {
            outcomes.extend(self.run(context, &users[outcomes.len()..]).await?);
        }
        for (outcome, unknown) in outcomes.iter_mut().zip(unknown_providers) {
            outcome.lost_identities.extend(unknown);
        }
        Ok(outcomes)
    }

    /// Records the summary for a retried request.
    pub async fn end(self, context: &Context, summary: &str) -> Result<(), RequestError> {
        let Mode::Write(first) = &self.mode else { return Ok(()) };
        let none = PreparedCommand::new(&Import { users: Vec::new() })?;
        let recorded = none.with_secrets(Secret::given(summary)).on_any_leader();
        self.tenant.submit(context, first, recorded).await.map(drop)
    }

    /// Imports as many users as one log entry takes.
    async fn run(
        &mut self,
        context: &Context,
        users: &[ImportedUser],
    ) -> Result<Vec<ImportOutcome>, RequestError> {
        let (node, tenant) = (self.tenant.node(), self.tenant.number());
        let Mode::DryRun(created) = &mut self.mode else {
            let import = Import { users: users.iter().take(self.step).cloned().collect() };
            let started = Instant::now();
            let outcomes = node.propose_anywhere(tenant, &context.for_step(), &import).await;
            // Decision: a login waits for whole entries, so they are short while `apply` limits the rate. Long ones
            // save commits if those limit it.
            let is_busy = started.elapsed() > self.tenant.shard().work_limit() * 2;
            self.step = if is_busy { MIN_STEP.max(self.step / 2) } else { BATCH };
            return outcomes;
        };
        let import = Import { users: users.to_vec() };
        let (records, now) = (self.tenant.read().await?, node.clock.now());
        let authorization = context.authorization.clone();
        let version = node.agreed_version();
        let dry_run = move || Ok(import.dry_run(&records, tenant, now, &authorization, version));
        let mut outcomes = self.tenant.scan(self.tenant.payer(None), dry_run).await??;
        let new =
            outcomes.iter_mut().zip(users).filter(|(one, _)| one.result == ImportResult::Created);
        for (outcome, user) in new {
            let former_id =
                user.former_id.as_deref().or(user.external_id.as_deref()).map(SecretHash::of);
            outcome.user = None;
            let keys =
                [&user.email, &user.username].map(|name| name.as_deref().map(SecretHash::of));
            let [by_email, by_name] = keys.map(|key| created.get(&key?).copied());
            outcome.result = match by_email.or(by_name) {
                None => {
                    created.extend(keys.into_iter().flatten().map(|key| (key, former_id)));
                    ImportResult::Created
                }
                Some(earlier) if earlier.is_some() && earlier == former_id => {
                    ImportResult::Unchanged
                }
                Some(_) if by_email.is_some() => ImportResult::EmailTaken,
                Some(_) => ImportResult::UsernameTaken,
            };
        }
        Ok(outcomes)
    }

    /// Converts a user for the command. `unknown` receives the names that are not providers of the tenant.
    async fn convert(
        &mut self,
        user: ForeignUser,
        unknown: &mut Vec<String>,
    ) -> Result<ImportedUser, RequestError> {
        let mut account = user.account;
        for (provider, subject) in user.identities {
            match self.issuer(&provider).await? {
                Some(issuer) => account.identities.push(Account {
                    provider,
                    issuer,
                    subject,
                    ..Account::default()
                }),
                None => unknown.push(provider),
            }
        }
        let name = account.email.as_deref().or(account.username.as_deref()).unwrap_or_default();
        if let Some(seed) = &user.totp_seed {
            account.totp_seed =
                Some(Mfa::of(&self.tenant).encrypt_imported_seed(name, seed).await?);
        }
        let bits = mac(&self.key, format!("{} {name}", user.line).as_bytes());
        let random = bits[..10].iter().fold(0_u128, |bits, byte| bits << 8 | u128::from(*byte));
        // Ids are in the order of creation, which searches rely on.
        let created = account.created.unwrap_or_else(|| self.tenant.node().clock.now());
        let (id, clock) = (UserId::new(created.unix_ms(), random), &self.tenant.node().clock);
        let to_record = |passkey: ForeignPasskey| {
            passkey.into_record(clock.new_id(CredentialId::new), id, clock.now())
        };
        let passkeys = user.passkeys.map(|all| all.into_iter().map(to_record).collect());
        Ok(ImportedUser { id, passkeys, ..account })
    }

    async fn issuer(&mut self, provider: &str) -> Result<Option<String>, RequestError> {
        if !self.issuers.contains_key(provider)
            && let Some(issuer) =
                UpstreamLogins::of(&self.tenant).issuer_for_import(provider).await?
        {
            self.issuers.insert(provider.into(), issuer);
        }
        Ok(self.issuers.get(provider).cloned())
    }
}
