//! Import of accounts from another system.
//!
//! Invariant: an import changes an account only while the account is as an import has left it. After the first login
//! or any other change, it can only suspend the account. It never merges two accounts.

mod memberships;

use std::collections::BTreeSet;

use janua_base::codec;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use janua_base::records::Records;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use super::UpdateAccount;
use crate::features::mfa::Factors;
use crate::features::{mfa, passkeys};
use crate::frame::authorization::Authorization;
use crate::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::view::View;
use crate::identity::groups::{GroupId, TenantGroupIds};
use crate::identity::linked_accounts::Identity;
use crate::identity::users::{
    AccountSource, Changes, DeletedImport, FormerIdHolder, LdapIdentity, NewUser, Passkey, Profile,
    RequiredAction, Status, SuspendedBy, UPDATED, User, reactivate, suspend,
};

/// Imports accounts of another system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Import {
    pub users: Vec<ImportedUser>,
}

/// An account of another system. An absent value removes nothing.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedUser {
    /// Id of a new account.
    pub id: UserId,
    /// Id that the account keeps instead, unless another account has it.
    pub kept_id: Option<UserId>,
    /// Id in the other system. It identifies the account in a later import.
    pub former_id: Option<String>,
    /// External id of a new account.
    pub external_id: Option<String>,
    /// Time of creation in the other system.
    pub created: Option<Timestamp>,
    /// Normalized address.
    pub email: Option<String>,
    /// Normalized username.
    pub username: Option<String>,
    pub email_verified: Option<bool>,
    /// Names, phone number, picture and metadata.
    pub profile: Changes,
    pub phone_verified: Option<bool>,
    /// A JSON object, as text.
    pub app_metadata: Option<String>,
    /// A password hash that nodes can verify.
    pub password: Option<String>,
    /// Id of the LDAP entry to which a new account belongs, as text.
    pub ldap_id: Option<String>,
    /// Seed of an authenticator app. The same seed has the same ciphertext in each import.
    pub totp_seed: Option<Encrypted>,
    /// Passkeys with distinct credentials. They replace those of an earlier import; `apply` sets their user.
    pub passkeys: Option<Vec<Passkey>>,
    /// Accounts at providers. The issuer is empty if it is not known yet.
    pub identities: Vec<Account>,
    /// Organizations in which the user becomes a member.
    pub organizations: Vec<OrganizationId>,
    /// Groups of the tenant that the user joins.
    pub groups: Vec<GroupId>,
    pub suspended: Option<bool>,
    /// True if the suspension is not repeated for an account that has changed since its import, as by a release.
    pub suspends_once: bool,
    pub required_actions: Option<BTreeSet<RequiredAction>>,
}

impl std::fmt::Debug for ImportedUser {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImportedUser").field("id", &self.id).finish_non_exhaustive()
    }
}

/// Effect of an import on one account. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportResult {
    Created,
    Updated,
    Unchanged,
    /// Another account has the address. Nothing has changed.
    EmailTaken,
    /// The account was imported, used and deleted. Nothing has changed.
    Deleted,
    /// Another account has the username. Nothing has changed.
    UsernameTaken,
    /// The tenant allows no account without an address. Nothing has changed.
    EmailRequired,
    /// Another account waits for the LDAP entry. Nothing has changed.
    EntryTaken,
    /// Another account has the external id. Nothing has changed.
    ExternalIdTaken,
    /// Another account has one of the passkeys. Nothing has changed.
    PasskeyTaken,
}

/// Reply for one account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportOutcome {
    pub result: ImportResult,
    /// The account, unless the address is taken.
    pub user: Option<UserId>,
    /// Providers whose identity was not linked, because of another link of the identity or of the user.
    pub lost_identities: Vec<String>,
    /// Organizations that do not exist, or whose rules reject the user.
    pub lost_memberships: Vec<OrganizationId>,
    /// Groups that do not exist, are managed, or exceed the user's limit. For a changed account, those that differ.
    pub lost_groups: Vec<GroupId>,
    /// True if the account has no second factor, and has changed since the import before.
    pub has_lost_totp: bool,
    /// True if the account lacks one of the passkeys, and has changed since the import before.
    pub has_lost_passkey: bool,
}

impl ImportOutcome {
    /// An outcome without losses.
    pub fn new(result: ImportResult, user: Option<UserId>) -> Self {
        let (lost_identities, lost_memberships, lost_groups) = Default::default();
        Self {
            result,
            user,
            lost_identities,
            lost_memberships,
            lost_groups,
            has_lost_totp: false,
            has_lost_passkey: false,
        }
    }
}

impl ImpersonalReply for Vec<ImportOutcome> {}

impl Command for Import {
    const NAME: &'static str = "users.import";
    const CLASS: Class = Class::Bulk;
    /// The outcomes of the first accounts, at least one. The others need another entry.
    type Reply = Vec<ImportOutcome>;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self::Reply, ApplyError> {
        let mut outcomes = Vec::with_capacity(self.users.len());
        for user in self.users {
            outcomes.push(user.import(context)?);
            if !context.has_room() {
                break;
            }
        }
        Ok(outcomes)
    }
}

impl Import {
    /// Returns the reply that the command would have. Nothing is stored.
    pub fn dry_run(
        self,
        records: &dyn Records,
        tenant: TenantNumber,
        now: Timestamp,
        authorization: &Authorization,
    ) -> Result<Vec<ImportOutcome>, ApplyError> {
        let mut transaction = Transaction::new(records);
        self.apply(&mut ApplyContext::new(&mut transaction, tenant, now, authorization))
    }
}

impl ImportedUser {
    fn import(self, context: &mut ApplyContext<'_, '_>) -> Result<ImportOutcome, ApplyError> {
        let view = context.view();
        let by_email = self.email.as_ref().map_or(Ok(None), |email| view.user_by_email(email))?;
        let by_name =
            self.username.as_ref().map_or(Ok(None), |name| view.user_by_username(name))?;
        let mut passkey_owners = Vec::new();
        for passkey in self.passkeys.iter().flatten() {
            passkey_owners.push(view.passkey_by_credential(&passkey.credential)?.map(|it| it.user));
        }
        let conflict = |user: Option<UserId>| {
            if passkey_owners.iter().any(|owner| owner.is_some() && *owner != user) {
                return Some(ImportOutcome::new(ImportResult::PasskeyTaken, None));
            }
            let holders =
                [(&by_email, ImportResult::EmailTaken), (&by_name, ImportResult::UsernameTaken)];
            let other = holders
                .iter()
                .find(|(one, _)| one.as_ref().is_some_and(|one| Some(id_of(one)) != user));
            other.map(|(_, result)| ImportOutcome::new(*result, None))
        };
        let Some(mut user) = self.find(&view, by_email.as_ref().or(by_name.as_ref()))? else {
            let marker =
                self.former_id.as_deref().or(self.external_id.as_deref()).map(SecretHash::of);
            if marker.map_or(Ok(false), |key| context.contains::<DeletedImport>(key))? {
                return Ok(ImportOutcome::new(ImportResult::Deleted, None));
            }
            if self.email.is_none() && !view.login_policy()?.usernames.email_optional {
                return Ok(ImportOutcome::new(ImportResult::EmailRequired, None));
            }
            return conflict(None).map_or_else(|| self.create(context), Ok);
        };
        let id = id_of(&user);
        if user.import_digest != Some(digest(&context.view(), &user)?) {
            let mut outcome = ImportOutcome::new(ImportResult::Unchanged, Some(id));
            outcome.has_lost_totp = self.totp_seed.is_some() && !user.profile.mfa_enabled;
            outcome.has_lost_passkey = passkey_owners.iter().any(|owner| *owner != Some(id));
            outcome.lost_groups = memberships::differing_groups(&view, &user, &self)?;
            if self.suspended == Some(true)
                && !self.suspends_once
                && !user.suspended_by.contains(&SuspendedBy::Server)
            {
                suspend(context, &mut user, SuspendedBy::Server)?;
                // The suspension may restore the imported values, but the account has changed since.
                user.import_digest = user.import_digest.map(|_| SecretHash::of(""));
                user.save(context)?;
                outcome.result = ImportResult::Updated;
            }
            return Ok(outcome);
        }
        if let Some(taken) = conflict(Some(id)) {
            return Ok(taken);
        }
        let is_of_earlier_attempt = id.random() == self.id.random();
        let outcome = self.update(context, user)?;
        let result = if is_of_earlier_attempt { ImportResult::Created } else { outcome.result };
        Ok(ImportOutcome { result, ..outcome })
    }

    /// Finds the account of an earlier import. `holder` is the account with the address, else with the username.
    ///
    /// An account whose id has the same random bits was created by an earlier attempt of this request.
    /// An external id can pass to another account, so it never suffices alone.
    fn find(&self, view: &View<'_>, holder: Option<&User>) -> Result<Option<User>, StorageError> {
        if let Some(former) = &self.former_id
            && let Some(id) = view.former_id_holder(former)?
        {
            return view.get::<User>(id);
        }
        let has_external_id =
            |user: &User| self.external_id.is_some() && user.external_id == self.external_id;
        let replaced_id = self.kept_id.map(|id| format!("import:{id}"));
        let is_same = |user: &&User| {
            id_of(user).random() == self.id.random()
                || self.kept_id == Some(id_of(user))
                || (replaced_id.is_some() && user.former_id == replaced_id)
                || (user.former_id.is_none() && has_external_id(user))
        };
        match (holder.filter(is_same), self.kept_id) {
            (None, Some(kept)) => Ok(view.get::<User>(kept)?.filter(has_external_id)),
            (holder, _) => Ok(holder.cloned()),
        }
    }

    fn create(mut self, context: &mut ApplyContext<'_, '_>) -> Result<ImportOutcome, ApplyError> {
        let mut id = self.id;
        if let Some(kept) = self.kept_id {
            let replaced = format!("import:{kept}");
            if !context.contains::<User>(kept)? {
                id = kept;
            } else if self.former_id.is_none() && !context.contains::<FormerIdHolder>(&replaced)? {
                self.external_id.get_or_insert_with(|| replaced.clone());
                self.former_id = Some(replaced);
            }
        }
        if let Some(external_id) = &self.external_id
            && context.view().external_id_holder(external_id)?.is_some()
        {
            return Ok(ImportOutcome::new(ImportResult::ExternalIdTaken, None));
        }
        let entry = self.ldap_id.as_deref().map(LdapIdentity::imported);
        if let Some(entry) = &entry
            && !context.await_ldap_entry(entry, id)?
        {
            return Ok(ImportOutcome::new(ImportResult::EntryTaken, None));
        }
        let defaults = NewUser::new(id);
        let new = NewUser {
            email: self.email.clone(),
            username: self.username.clone(),
            email_verified: self.email_verified.unwrap_or_default(),
            profile: self.profile.clone(),
            phone_verified: self.phone_verified.unwrap_or_default(),
            app_metadata: self
                .app_metadata
                .clone()
                .unwrap_or_else(|| defaults.app_metadata.clone()),
            password: self.password.clone(),
            external_id: self.external_id.clone(),
            created: self.created,
            ..defaults
        };
        let mut user = new.create(context, AccountSource::Server("import"))?;
        if let Some(former) = self.former_id.take() {
            context.put::<FormerIdHolder>(&former, &FormerIdHolder(id))?;
            user.former_id = Some(former);
        }
        if let Some(entry) = entry {
            user.link_entry(context, entry);
        }
        self.complete(context, user, ImportResult::Created)
    }

    fn update(
        self,
        context: &mut ApplyContext<'_, '_>,
        user: User,
    ) -> Result<ImportOutcome, ApplyError> {
        memberships::remove_former_groups(context, &user, &self)?;
        let present = user.password.as_ref().map(|password| &password.phc);
        let update = UpdateAccount {
            user: id_of(&user),
            changes: self.profile.clone(),
            email: self.email.clone().map(Some),
            username: self.username.clone().map(Some),
            email_verified: self
                .email_verified
                .filter(|_| self.email.is_some() || user.profile.email.is_some()),
            phone_verified: self.phone_verified,
            external_id: None,
            app_metadata: self.app_metadata.clone(),
            password: self
                .password
                .clone()
                .filter(|hash| Some(hash) != present && user.ldap.is_none()),
            password_migration: None,
            required_actions: None,
        };
        update.apply(context)?;
        let user = context.get::<User>(id_of(&user))?.ok_or(Rejection::NotFound)?;
        self.complete(context, user, ImportResult::Updated)
    }

    /// Imports the values beside the profile, and saves the user.
    fn complete(
        self,
        context: &mut ApplyContext<'_, '_>,
        mut user: User,
        result: ImportResult,
    ) -> Result<ImportOutcome, ApplyError> {
        let id = id_of(&user);
        let mut outcome = ImportOutcome::new(result, Some(id));
        let mut fields = Vec::new();
        if let Some(seed) = self.totp_seed
            && mfa::import_app(context, &mut user, seed)?
        {
            fields.push("totpSecret");
        }
        if let Some(imported) = self.passkeys {
            fields.extend(passkeys::import(context, id, imported)?.then_some("passkeys"));
        }
        for account in self.identities {
            let provider = account.provider.clone();
            match Identity::import(context, id, account) {
                Ok(is_new) => fields.extend(is_new.then_some("identities")),
                Err(ApplyError::Rejected(_)) => outcome.lost_identities.push(provider),
                Err(error) => return Err(error),
            }
        }
        if let Some(mut actions) = self.required_actions {
            // Like the password itself, its action does not apply to an account of a directory.
            actions.retain(|action| user.ldap.is_none() || *action != RequiredAction::SetPassword);
            let before = user.required_actions.clone();
            user.set_required_actions(actions)?;
            fields.extend((user.required_actions != before).then_some("requiredActions"));
        }
        fields.dedup();
        if result == ImportResult::Updated && !fields.is_empty() {
            context
                .record(PendingEvent::new(UPDATED, id).with("fields", fields.join(",").as_str()));
        }
        user.save(context)?;
        memberships::add(context, &user.profile, self.organizations, self.groups, &mut outcome)?;
        match (self.suspended, user.status) {
            (Some(true), Status::Active | Status::Pending) => {
                suspend(context, &mut user, SuspendedBy::Server)?
            }
            (Some(false), Status::Suspended) => {
                reactivate(context, &mut user, SuspendedBy::Server)?
            }
            _ => {}
        }
        let digest = Some(digest(&context.view(), &user)?);
        if std::mem::replace(&mut user.import_digest, digest) == digest {
            outcome.result = ImportResult::Unchanged;
        }
        user.save(context)?;
        Ok(outcome)
    }
}

fn id_of(user: &User) -> UserId {
    user.profile.id
}

/// Digest of all values that an import, a login or a change of the account writes.
fn digest(view: &View<'_>, user: &User) -> Result<SecretHash, StorageError> {
    let id = &user.profile.id;
    let profile = Profile {
        pending_email: None,
        mfa_enabled: false,
        last_active: Timestamp::default(),
        ..user.profile.clone()
    };
    let identities = view.list::<Identity>(*id)?;
    let login_methods = (
        user.password.as_ref().map(|password| &password.phc),
        view.get::<Factors>(*id)?.and_then(|factors| factors.totp).map(|app| app.generation),
        identities.iter().map(|identity| identity.account.digest()).collect::<Vec<_>>(),
        view.list::<Passkey>(*id)?,
    );
    let memberships = (view.organization_ids(*id)?, TenantGroupIds::read(view, *id)?);
    let usage = (user.devices.is_empty(), &user.suspended_by, &user.required_actions, memberships);
    Ok(SecretHash::of_bytes(&codec::encode(&(profile, &user.app_metadata, login_methods, usage))?))
}
