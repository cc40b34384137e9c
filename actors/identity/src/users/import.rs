//! Import of users from other systems, with their password hashes, organizations and roles.
//!
//! An import consists of many commands, with one batch each. The idempotency record comes last, and
//! contains the summary.
//!
//! Decision: the random bits of an imported user's id derive from the idempotency key and the line.
//! After an interruption, a retry with the same key finds the users of the first attempt, also those
//! without an external id.
//!
//! Decision: the node that receives an import sends each batch to the shard's current leader, instead of
//! forwarding the request. The streamed body can be read only once, so a forwarded import could not be
//! repeated after a change of the leader.

use std::collections::{BTreeMap, HashMap};
use std::time::Instant;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::encryption::mac;
use janua_base::ids::{CredentialId, OrganizationId, UserId};
use janua_base::secret::{Secret, SecretHash};
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use janua_state::features::accounts::import::{
    DryRunWrites, Import, ImportLoss, ImportOptions, ImportOutcome, ImportResult, ImportedLine,
    ImportedOrganization, ImportedPermission, ImportedRole, ImportedRoleMapping, ImportedUser,
};
use janua_state::identity::organizations::Changes;
use janua_state::identity::roles::CustomRoleId;

use super::Users;
use crate::mfa::{Mfa, Seed};
use crate::organizations::with_defaults;
use crate::passkeys::ForeignPasskey;
use crate::single_sign_on::Domains;
use crate::upstream::UpstreamLogins;

/// Maximum number of lines in one command.
pub const BATCH: usize = 100;

/// Number of lines in a command while the shard is busy.
const MIN_STEP: usize = 50;

/// The content of one line.
pub enum ForeignLine {
    User(Box<ForeignUser>),
    Permission(ImportedPermission),
    Organization(Box<ForeignOrganization>),
    /// The import sets the id of a new custom role.
    Role(ImportedRole),
}

/// Organization from another system.
pub struct ForeignOrganization {
    pub former_id: String,
    /// Id that a new organization keeps.
    pub id: Option<OrganizationId>,
    pub created: Option<Timestamp>,
    pub changes: Changes,
    /// All normalized domains, each with `true` if it is verified.
    pub domains: Option<BTreeMap<String, bool>>,
    /// The domains for which the line states whether their users may join.
    pub joining: BTreeMap<String, bool>,
    pub role_mapping: Option<ImportedRoleMapping>,
}

/// User from another system.
pub struct ForeignUser {
    /// The account. The import sets its id, and converts the following values for it.
    pub account: ImportedUser,
    /// Seed of an authenticator app.
    pub totp_seed: Option<Seed>,
    /// Passkeys with distinct credentials.
    pub passkeys: Option<Vec<ForeignPasskey>>,
    /// Subjects by the names of their providers.
    pub identities: Option<Vec<(String, String)>>,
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
    options: ImportOptions,
    /// Number of lines in the next command.
    step: usize,
    /// The issuers of the providers that have occurred.
    issuers: HashMap<String, String>,
}

enum Mode {
    Write,
    /// Nothing is stored. The map has the digests of login names and former id of the users who would exist by now.
    DryRun(HashMap<SecretHash, Option<SecretHash>>, DryRunWrites),
}

impl Users<'_> {
    /// Starts an import, unless its idempotency key was used before.
    pub async fn begin_import(
        self,
        context: &Context,
        options: ImportOptions,
    ) -> Result<ImportStart, RequestError> {
        if let Some(import) = self.tenant.recorded_outcome::<Vec<ImportOutcome>>(context).await? {
            return Ok(ImportStart::Replay(import.with_secrets()?.1));
        }
        // The body arrives once, so the request must finish on this node.
        context.begin_call()?;
        Ok(ImportStart::New(self.running_import(context.request_digest(), Mode::Write, options)))
    }

    /// Starts an import that writes nothing.
    pub async fn begin_dry_run(
        self,
        options: ImportOptions,
    ) -> Result<RunningImport, RequestError> {
        // A request can move to the leader only before its body is read.
        self.tenant.read().await?;
        Ok(self.running_import(
            None,
            Mode::DryRun(HashMap::new(), DryRunWrites::default()),
            options,
        ))
    }

    fn running_import(
        self,
        key: Option<[u8; 32]>,
        mode: Mode,
        options: ImportOptions,
    ) -> RunningImport {
        let key = key.unwrap_or_else(|| self.tenant.node().clock.random());
        RunningImport {
            tenant: self.tenant.clone(),
            key,
            mode,
            options,
            step: MIN_STEP,
            issuers: HashMap::new(),
        }
    }
}

impl RunningImport {
    /// True if a line may wait for a later one that gives up its email address or username.
    pub fn can_defer_conflicts(&self) -> bool {
        self.options.overwrites && self.tenant.node().agreed_version() >= 4
    }

    /// Imports a batch of lines with their numbers, and returns the outcome of each. With `defers_conflicts`, a line
    /// with a conflict suspends nobody, and the caller must send it again.
    pub async fn import_batch(
        &mut self,
        context: &Context,
        batch: Vec<(u64, ForeignLine)>,
        defers_conflicts: bool,
    ) -> Result<Vec<ImportOutcome>, RequestError> {
        self.options.defers_conflicts = defers_conflicts;
        let mut lines = Vec::new();
        let mut losses_of_lines = Vec::new();
        for (number, line) in batch {
            let mut losses = Vec::new();
            lines.push(match line {
                ForeignLine::User(user) => {
                    ImportedLine::User(self.convert_user(number, *user, &mut losses).await?.into())
                }
                ForeignLine::Permission(permission) => ImportedLine::Permission(permission),
                ForeignLine::Organization(one) => ImportedLine::Organization(
                    self.convert_organization(number, *one).await?.into(),
                ),
                ForeignLine::Role(role) => {
                    let new_id = self.tenant.node().clock.new_id(CustomRoleId::new);
                    ImportedLine::Role(ImportedRole { new_id, ..role })
                }
            });
            losses_of_lines.push(losses);
        }
        let mut outcomes = Vec::with_capacity(lines.len());
        while outcomes.len() < lines.len() {
            outcomes.extend(self.run(context, &lines[outcomes.len()..]).await?);
        }
        for (outcome, losses) in outcomes.iter_mut().zip(losses_of_lines) {
            outcome.losses.extend(losses);
        }
        Ok(outcomes)
    }

    /// Records the summary for a retried request.
    pub async fn end(self, context: &Context, summary: &str) -> Result<(), RequestError> {
        let Mode::Write = self.mode else { return Ok(()) };
        let none = PreparedCommand::new(&Import::default())?;
        let recorded = none.with_secrets(Secret::given(summary));
        self.tenant.propose_with(&context.admitted(), async { Ok(recorded) }).await.map(drop)
    }

    /// Imports as many lines as one log entry takes.
    async fn run(
        &mut self,
        context: &Context,
        lines: &[ImportedLine],
    ) -> Result<Vec<ImportOutcome>, RequestError> {
        let node = self.tenant.node();
        let tenant = self.tenant.number();
        let Mode::DryRun(created, earlier) = &mut self.mode else {
            let lines = &lines[..lines.len().min(self.step)];
            let context = context.for_step();
            let started = Instant::now();
            let import = Import { lines: lines.into(), options: self.options };
            let outcomes = node.propose_to(tenant, &context, &import).await;
            // Decision: the batches shrink while an entry takes long, because a login has to wait for the
            // whole entry before it. Otherwise they have the full size, which needs fewer commits.
            let is_busy = started.elapsed() > self.tenant.shard().work_limit() * 2;
            self.step = if is_busy { MIN_STEP.max(self.step / 2) } else { BATCH };
            return outcomes;
        };
        let import = Import { lines: lines.into(), options: self.options };
        let mut writes = std::mem::take(earlier);
        let records = self.tenant.read().await?;
        let now = node.clock.now();
        let authorization = context.authorization.clone();
        let version = node.agreed_version();
        let dry_run = move || {
            Ok((
                import.dry_run(&records, &mut writes, tenant, now, &authorization, version)?,
                writes,
            ))
        };
        let (mut outcomes, writes) = self.tenant.scan(self.tenant.payer(None), dry_run).await?;
        *earlier = writes;
        let new =
            outcomes.iter_mut().zip(lines).filter(|(one, _)| one.result == ImportResult::Created);
        for (outcome, line) in new {
            (outcome.user, outcome.resource) = (None, None);
            let Some(user) = line.user() else { continue };
            let former_id =
                user.former_id.as_deref().or(user.external_id.as_deref()).map(SecretHash::of);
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

    /// The random bits of the id of a line's user or organization.
    fn id_bits(&self, line: u64, name: &str) -> u128 {
        let bits = mac(&self.key, format!("{line} {name}").as_bytes());
        bits[..10].iter().fold(0, |bits, byte| bits << 8 | u128::from(*byte))
    }

    async fn convert_organization(
        &self,
        line: u64,
        organization: ForeignOrganization,
    ) -> Result<ImportedOrganization, RequestError> {
        let ForeignOrganization {
            former_id,
            id: kept_id,
            created,
            changes,
            domains,
            mut joining,
            role_mapping,
        } = organization;
        // Data version 3 rejects the field, and a new domain admits nobody without it.
        if self.tenant.node().agreed_version() < 4 {
            joining.retain(|_, allows_joining| *allows_joining);
        }
        let created = created.unwrap_or_else(|| self.tenant.node().clock.now());
        let id = kept_id
            .unwrap_or(OrganizationId::new(created.unix_ms(), self.id_bits(line, &former_id)));
        let mut values = changes.clone();
        values.external_id.get_or_insert_with(|| Some(former_id.clone()));
        let new = with_defaults(
            values,
            id,
            created,
            self.tenant.settings().await?.organizations.max_members,
        );
        let add = |(domain, is_verified)| Domains::of(&self.tenant).addition(domain, is_verified);
        let domains = domains.map(|all| all.into_iter().map(add).collect());
        Ok(ImportedOrganization {
            former_id,
            new,
            keeps_id: kept_id.is_some(),
            changes,
            domains,
            role_mapping,
            joining,
        })
    }

    /// Converts a user for the command. `losses` receives the identities and passkeys that cannot work in the tenant.
    async fn convert_user(
        &mut self,
        line: u64,
        mut user: ForeignUser,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<ImportedUser, RequestError> {
        let mut account = user.account;
        if let Some(identities) = user.identities {
            let mut known = Vec::new();
            for (provider, subject) in identities {
                match self.issuer(&provider).await? {
                    Some(issuer) => {
                        known.push(Account { provider, issuer, subject, ..Account::default() });
                    }
                    None => losses.push(ImportLoss::Identity(provider)),
                }
            }
            account.identities = Some(known);
        }
        if let Some(passkeys) = user.passkeys.as_mut().filter(|all| !all.is_empty()) {
            let own = &self.tenant.settings().await?.webauthn.rp_id;
            let is_foreign =
                |it: &mut ForeignPasskey| it.rp_id.as_ref().is_some_and(|id| id != own);
            if passkeys.extract_if(.., is_foreign).count() > 0 {
                account.protections.has_second_factor = true;
                losses.push(ImportLoss::Passkeys);
            }
        }
        let name = account.email.as_deref().or(account.username.as_deref()).unwrap_or_default();
        if let Some(seed) = &user.totp_seed {
            account.totp_seed =
                Some(Mfa::of(&self.tenant).encrypt_imported_seed(name, seed).await?);
        }
        let random = self.id_bits(line, name);
        // Ids are in the order of creation, which searches rely on.
        let created = account.created.unwrap_or_else(|| self.tenant.node().clock.now());
        let id = UserId::new(created.unix_ms(), random);
        let clock = &self.tenant.node().clock;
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
