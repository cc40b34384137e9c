//! Import of accounts, with their organizations, roles and permissions, from another system.
//!
//! Invariant: an import never merges two accounts, and undoes no change that was made in Janua. Only a ban of the source
//! acts again after a release.

mod causes;
mod definitions;
mod digests;
mod lines;
mod members;
mod memberships;
mod organizations;
mod parts;
mod record;
mod role_mapping;
mod update;

use std::collections::BTreeSet;

pub use causes::SuspensionCause;
pub(super) use definitions::DefinitionOrigin;
pub use definitions::{CustomRoleOrigin, ImportedPermission, ImportedRole};
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
pub use lines::{DryRunWrites, Import, ImportLoss, ImportedLine};
pub use members::ImportedMembership;
pub(super) use organizations::OrganizationOrigin;
pub use organizations::{FormerOrganizationId, ImportedOrganization};
pub(super) use record::{CALLBACKS, ImportedAccount};
pub use role_mapping::ImportedRoleMapping;
use serde::{Deserialize, Serialize};

use super::UpdateAccount;
use crate::features::{mfa, passkeys};
use crate::frame::command::{ApplyError, Command, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::view::View;
use crate::identity::groups::GroupId;
use crate::identity::linked_accounts::Identity;
use crate::identity::users::{
    AccountSource, Changes, DeletedImport, FormerIdHolder, LdapIdentity, NewUser, Passkey,
    RequiredAction, UPDATED, User,
};

/// An account of another system. An absent value removes nothing.
///
/// Without an address and a username, it stands for an invalid line, and admits the user nowhere.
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
    /// True if `suspended` is no ban, so that a release stays. With `suspended: false`, only the ban ends.
    pub suspends_once: bool,
    pub required_actions: Option<BTreeSet<RequiredAction>>,
    /// All causes of a suspension that the source has, except a ban.
    pub causes: Option<BTreeSet<SuspensionCause>>,
    /// True if the loss of a second factor does not suspend the account.
    pub allows_lost_factor: bool,
    /// True if a former server verifies the first password.
    pub password_migration: Option<bool>,
    /// True if the source admits the user only by single sign-on.
    pub is_sso_only: Option<bool>,
    /// All memberships that the source has, in distinct organizations.
    pub memberships: Option<Vec<ImportedMembership>>,
    /// True if the user has a password in the source, also if the line lacks its hash.
    pub has_password: Option<bool>,
    /// True if the source has no other identities than those of the line.
    pub has_all_identities: bool,
    /// True if the user has an authenticator app in the source, also if the line lacks its seed. False removes an imported one.
    pub has_app: Option<bool>,
    /// True if the source has a password hash that no node can verify. It has replaced that of an earlier import.
    pub has_unusable_hash: bool,
}

impl std::fmt::Debug for ImportedUser {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImportedUser").field("id", &self.id).finish_non_exhaustive()
    }
}

/// Effect of one line. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportResult {
    Created,
    Updated,
    Unchanged,
    /// Another account has the address. At most a suspension has begun.
    EmailTaken,
    /// The account was imported, used and deleted. Nothing has changed.
    Deleted,
    /// Another account has the username. At most a suspension has begun.
    UsernameTaken,
    /// The tenant allows no account without an address. At most a suspension has begun.
    EmailRequired,
    /// Another account waits for the LDAP entry. Nothing has changed.
    EntryTaken,
    /// Another account has the external id. Nothing has changed.
    ExternalIdTaken,
    /// Another account has one of the passkeys. At most a suspension has begun.
    PasskeyTaken,
}

/// Reply for one line.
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
    /// Fields of the line that are not applied, because their part of the account has changed in Janua.
    pub kept: BTreeSet<String>,
    /// True if the account is suspended after the line.
    pub is_suspended: bool,
    /// True if the account has an authenticator app after the line.
    pub has_app: bool,
    /// Id of the line's permission, organization or role.
    pub resource: Option<String>,
    /// The reason why the line of such a resource has failed. Nothing has changed then.
    pub rejection: Option<Rejection>,
    pub losses: Vec<ImportLoss>,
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
            kept: BTreeSet::new(),
            is_suspended: false,
            has_app: false,
            resource: None,
            rejection: None,
            losses: Vec::new(),
        }
    }

    fn mark_updated(&mut self) {
        if self.result == ImportResult::Unchanged {
            self.result = ImportResult::Updated;
        }
    }
}

impl ImpersonalReply for Vec<ImportOutcome> {}

/// The accounts that have the unique values of a line.
struct Holders {
    email: Option<User>,
    username: Option<User>,
    passkeys: Vec<Option<UserId>>,
}

impl Holders {
    fn find(view: &View<'_>, line: &ImportedUser) -> Result<Self, ApplyError> {
        let email = line.email.as_ref().map_or(Ok(None), |email| view.user_by_email(email))?;
        let username =
            line.username.as_ref().map_or(Ok(None), |name| view.user_by_username(name))?;
        let mut passkeys = Vec::new();
        for passkey in line.passkeys.iter().flatten() {
            passkeys.push(view.passkey_by_credential(&passkey.credential)?.map(|it| it.user));
        }
        Ok(Self { email, username, passkeys })
    }

    /// The failure of the line, if one of its values belongs to another account than `user`.
    fn conflict(&self, user: Option<UserId>) -> Option<ImportOutcome> {
        let is_other = |holder: Option<UserId>| holder.is_some() && holder != user;
        let result = if self.passkeys.iter().copied().any(is_other) {
            ImportResult::PasskeyTaken
        } else if is_other(self.email.as_ref().map(id_of)) {
            ImportResult::EmailTaken
        } else if is_other(self.username.as_ref().map(id_of)) {
            ImportResult::UsernameTaken
        } else {
            return None;
        };
        Some(ImportOutcome::new(result, None))
    }

    fn has_all_passkeys(&self, user: UserId) -> bool {
        self.passkeys.iter().all(|owner| *owner == Some(user))
    }
}

impl ImportedUser {
    fn import(self, context: &mut ApplyContext<'_, '_>) -> Result<ImportOutcome, ApplyError> {
        let view = context.view();
        let holders = Holders::find(&view, &self)?;
        let found = self.find(&view, holders.email.as_ref().or(holders.username.as_ref()))?;
        if self.email.is_none() && self.username.is_none() {
            if let Some(user) = found {
                update::suspend_only(context, &self, user)?;
            }
            return Ok(ImportOutcome::new(ImportResult::EmailRequired, None));
        }
        let Some(user) = found else {
            let marker =
                self.former_id.as_deref().or(self.external_id.as_deref()).map(SecretHash::of);
            if marker.map_or(Ok(false), |key| context.contains::<DeletedImport>(key))? {
                return Ok(ImportOutcome::new(ImportResult::Deleted, None));
            }
            if self.email.is_none() && !view.login_policy()?.usernames.email_optional {
                return Ok(ImportOutcome::new(ImportResult::EmailRequired, None));
            }
            return holders.conflict(None).map_or_else(|| self.create(context), Ok);
        };
        update::existing_account(context, &self, user, &holders)
    }

    fn is_banned(&self) -> bool {
        self.suspended == Some(true) && !self.suspends_once
    }

    /// True if the source demands an authenticator app of the user.
    fn needs_app(&self) -> bool {
        self.totp_seed.is_some() || self.has_app == Some(true)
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
            password_migration: self.password_migration == Some(true) && entry.is_none(),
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
        update::new_account(context, &self, user)
    }

    /// Applies the profile, the login names and the password. Returns the saved user.
    fn update_account(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: &User,
    ) -> Result<User, ApplyError> {
        let present = user.password.as_ref().map(|password| &password.phc);
        let update = UpdateAccount {
            user: id_of(user),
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
            password_migration: self
                .password_migration
                .filter(|_| present.is_none() && user.ldap.is_none()),
            required_actions: None,
        };
        update.apply(context)?;
        Ok(context.get::<User>(id_of(user))?.ok_or(Rejection::NotFound)?)
    }

    /// Applies the app, the passkeys and the identities. Returns the changed fields. The caller saves the user.
    fn add_login_methods(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
        outcome: &mut ImportOutcome,
    ) -> Result<Vec<&'static str>, ApplyError> {
        let id = id_of(user);
        let mut fields = Vec::new();
        if let Some(seed) = self.totp_seed.clone()
            && mfa::import_app(context, user, seed)?
        {
            fields.push("totpSecret");
        }
        if let Some(imported) = self.passkeys.clone() {
            fields.extend(passkeys::import(context, id, imported)?.then_some("passkeys"));
        }
        for account in &self.identities {
            let provider = account.provider.clone();
            match Identity::import(context, id, account.clone()) {
                Ok(is_new) => fields.extend(is_new.then_some("identities")),
                Err(ApplyError::Rejected(_)) => outcome.lost_identities.push(provider),
                Err(error) => return Err(error),
            }
        }
        Ok(fields)
    }
}

/// Writes the event for the changed fields of an existing account.
fn record_update(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
    result: ImportResult,
    mut fields: Vec<&str>,
) {
    fields.dedup();
    if result != ImportResult::Created && !fields.is_empty() {
        context.record(PendingEvent::new(UPDATED, user).with("fields", fields.join(",").as_str()));
    }
}

fn id_of(user: &User) -> UserId {
    user.profile.id
}
