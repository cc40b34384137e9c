//! Import of an account: the search for it, its creation, and its profile.

mod credentials;
mod reset;
mod suspension;
mod v3;

use std::collections::BTreeSet;

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
pub(in crate::features::accounts) use reset::ImportedApp;
use serde::{Deserialize, Serialize};
pub use suspension::Protections;

use super::{
    ImportLoss, ImportOptions, ImportOutcome, ImportResult, ImportedMembership, change_existing,
    memberships,
};
use crate::features::accounts::UpdateAccount;
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::view::View;
use crate::identity::groups::GroupId;
use crate::identity::users::{
    AccountSource, Changes, DeletedImport, FormerIdHolder, LdapIdentity, NewUser, Passkey,
    RequiredAction, Status, UPDATED, User,
};

/// An account of another system. An absent value changes nothing, and a list that is present is complete.
///
/// Without an email address and a username, it stands for an invalid line, and admits the user nowhere.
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
    /// Normalized email address.
    pub email: Option<String>,
    /// Normalized username.
    pub username: Option<String>,
    /// True if the source shows that the user has no email address.
    pub has_no_email: bool,
    /// True if the source shows that the user has no username.
    pub has_no_username: bool,
    pub email_verified: Option<bool>,
    /// Names, phone number, picture and metadata.
    pub profile: Changes,
    pub phone_verified: Option<bool>,
    /// A JSON object, as text.
    pub app_metadata: Option<String>,
    /// A password hash that nodes can verify.
    pub password: Option<String>,
    /// True if the user has a password at the source, also if the line lacks its hash. False if that hash is unusable.
    pub has_password: Option<bool>,
    /// True if a former server verifies the first password.
    pub password_migration: Option<bool>,
    /// Id of the LDAP entry to which a new account belongs, as text.
    pub ldap_id: Option<String>,
    /// Seed of an authenticator app. The same seed has the same ciphertext in each import.
    pub totp_seed: Option<Encrypted>,
    /// True if the source shows that the user has no authenticator app.
    pub has_no_app: bool,
    /// Passkeys with distinct credentials. `apply` sets their user.
    pub passkeys: Option<Vec<Passkey>>,
    /// Accounts at providers. The issuer is empty if it is not known yet.
    pub identities: Option<Vec<Account>>,
    /// Groups of the tenant.
    pub groups: Option<Vec<GroupId>>,
    /// Memberships in distinct organizations.
    pub memberships: Option<Vec<ImportedMembership>>,
    pub required_actions: Option<BTreeSet<RequiredAction>>,
    pub protections: Protections,
}

impl std::fmt::Debug for ImportedUser {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ImportedUser").field("id", &self.id).finish_non_exhaustive()
    }
}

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
    fn conflict(&self, user: Option<UserId>) -> Option<ImportResult> {
        let is_other = |holder: Option<UserId>| holder.is_some() && holder != user;
        if self.passkeys.iter().copied().any(is_other) {
            Some(ImportResult::PasskeyTaken)
        } else if is_other(self.email.as_ref().map(id_of)) {
            Some(ImportResult::EmailTaken)
        } else {
            is_other(self.username.as_ref().map(id_of)).then_some(ImportResult::UsernameTaken)
        }
    }
}

impl ImportedUser {
    pub(super) fn import(
        self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
    ) -> Result<ImportOutcome, ApplyError> {
        let view = context.view();
        let holders = Holders::find(&view, &self)?;
        let found = self.find(&view, &holders, options.overwrites)?;
        let removes_email =
            self.has_no_email && found.as_ref().is_some_and(|user| user.profile.email.is_some());
        let failure = if (self.email.is_none() && self.username.is_none())
            || (removes_email && !view.login_policy()?.usernames.email_optional)
        {
            Some(ImportResult::EmailRequired)
        } else if found.is_none() {
            self.obstacle_to_creation(&view)?.or(holders.conflict(None))
        } else {
            holders.conflict(found.as_ref().map(id_of))
        };
        let Some(user) = found else {
            return failure.map_or_else(|| self.create(context, options), |it| Ok(it.into()));
        };
        let is_v3 = context.version()? < 4;
        let failure = match failure {
            Some(failure) => failure,
            None => {
                let outcome = self.update(context, options, user.clone())?;
                if is_v3 || !matches!(outcome.result, ImportResult::Rejected(_)) {
                    return Ok(outcome);
                }
                outcome.result
            }
        };
        if (!is_v3 && !options.overwrites) || (options.defers_conflicts && failure.is_conflict()) {
            return Ok(failure.into());
        }
        let restrict = if is_v3 { Self::restrict_v3 } else { Self::restrict };
        let outcome = change_existing(context, options, |context, losses| {
            restrict(&self, context, options, &user, losses)
        })?;
        Ok(ImportOutcome { losses: outcome.losses, ..failure.into() })
    }

    /// True if the line gives an existing account another email address or username, or removes one.
    pub(super) fn changes_login_name(&self, view: &View<'_>) -> Result<bool, ApplyError> {
        let holders = Holders::find(view, self)?;
        let found = self.find(view, &holders, true)?;
        Ok(found.is_some_and(|User { profile, .. }| {
            change(&self.email, self.has_no_email).is_some_and(|new| new != profile.email)
                || change(&self.username, self.has_no_username)
                    .is_some_and(|new| new != profile.username)
        }))
    }

    /// Suspends the account of a failed line, and ends the memberships that the line lacks.
    ///
    /// Decision: the cause does not matter. The account keeps values that the source has replaced, such as an email
    /// address that belongs to somebody else by now. That person could otherwise sign in to it by email.
    fn restrict(
        &self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
        user: &User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        if let Some(list) = &self.memberships {
            memberships::set_existing(context, list, &user.profile, losses)?;
        }
        let protections = Protections { is_blocked: true, ..self.protections };
        losses.push(ImportLoss::Unapplied);
        Self { protections, ..self.clone() }
            .protect(context, options, id_of(user), losses)
            .map(drop)
    }

    /// Finds the account of an earlier import.
    ///
    /// An account whose id has the same random bits was created by an earlier attempt of this request.
    /// An external id can pass to another account, so it never suffices alone.
    /// With `overwrites`, an id of Janua finds an imported account, or a new address would create a second one.
    fn find(
        &self,
        view: &View<'_>,
        holders: &Holders,
        overwrites: bool,
    ) -> Result<Option<User>, StorageError> {
        let holder = holders.email.as_ref().or(holders.username.as_ref());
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
        };
        match (holder.filter(is_same), self.kept_id) {
            (None, Some(kept))
                if overwrites && view.version()? >= 4 && self.former_id.is_none() =>
            {
                let id = view.former_id_holder(&format!("import:{kept}"))?.unwrap_or(kept);
                Ok(view.get::<User>(id)?.filter(|user| user.is_imported || has_external_id(user)))
            }
            (None, Some(kept)) => Ok(view.get::<User>(kept)?.filter(has_external_id)),
            (holder, _) => Ok(holder.cloned()),
        }
    }

    fn obstacle_to_creation(&self, view: &View<'_>) -> Result<Option<ImportResult>, StorageError> {
        let marker = self.former_id.as_deref().or(self.external_id.as_deref()).map(SecretHash::of);
        if marker.map_or(Ok(false), |key| view.contains::<DeletedImport>(key))? {
            return Ok(Some(ImportResult::Deleted));
        }
        let lacks_email = self.email.is_none() && !view.login_policy()?.usernames.email_optional;
        Ok(lacks_email.then_some(ImportResult::EmailRequired))
    }

    fn create(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
    ) -> Result<ImportOutcome, ApplyError> {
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
            return Ok(ImportResult::ExternalIdTaken.into());
        }
        let entry = self.ldap_id.as_deref().map(LdapIdentity::imported);
        if let Some(entry) = &entry
            && !context.await_ldap_entry(entry, id)?
        {
            return Ok(ImportResult::EntryTaken.into());
        }
        let defaults = NewUser::new(id);
        let new = NewUser {
            email: self.email.clone(),
            username: self.username.clone(),
            email_verified: self.email_verified.unwrap_or_default(),
            profile: self.profile.clone(),
            phone_verified: self.phone_verified.unwrap_or_default(),
            app_metadata: self.app_metadata.take().unwrap_or_else(|| defaults.app_metadata.clone()),
            password: self.password.clone(),
            password_migration: self.password_migration == Some(true) && entry.is_none(),
            external_id: self.external_id.clone(),
            created: self.created,
            ..defaults
        };
        let mut user = new.create(context, AccountSource::Server("import"))?;
        user.is_imported = true;
        if let Some(former) = self.former_id.take() {
            context.put::<FormerIdHolder>(&former, &FormerIdHolder(id))?;
            user.former_id = Some(former);
        }
        if let Some(entry) = entry {
            user.link_entry(context, entry);
        }
        let mut losses = Vec::new();
        self.set_login_methods(context, &mut user, &mut losses)?;
        user.save(context)?;
        let user = self.set_access(context, options, &user, &mut losses)?;
        Ok(describe(ImportOutcome::created(losses), &user))
    }

    fn update(
        &self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
        before: User,
    ) -> Result<ImportOutcome, ApplyError> {
        let id = id_of(&before);
        let has_signed_in = !before.devices.is_empty();
        let mut outcome = super::atomically(context, |context| {
            change_existing(context, options, |context, losses| {
                self.replace_credentials(context, &before, losses)?;
                let update = UpdateAccount {
                    changes: self.profile.clone(),
                    username: change(&self.username, self.has_no_username),
                    phone_verified: self.phone_verified,
                    app_metadata: self.app_metadata.clone(),
                    ..UpdateAccount::of(id)
                };
                update.apply(context)?;
                let with_factor = losses.contains(&ImportLoss::ImportedFactor).then(|| {
                    let protections = Protections { has_second_factor: true, ..self.protections };
                    Self { protections, ..self.clone() }
                });
                let line = with_factor.as_ref().unwrap_or(self);
                let user = line.set_access(context, options, &load(context, id)?, losses)?;
                if user.required_actions != before.required_actions {
                    record_update(context, id, &["requiredActions"]);
                }
                Ok(())
            })
        })?;
        if id.random() == self.id.random() && outcome.result == ImportResult::Unchanged {
            outcome.result = ImportResult::Created;
        }
        Ok(describe(ImportOutcome { has_signed_in, ..outcome }, &load(context, id)?))
    }

    /// Applies the groups and memberships, and then the protections, because a group can demand a second factor.
    /// Returns the saved user.
    fn set_access(
        &self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
        user: &User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<User, ApplyError> {
        if let Some(list) = &self.groups {
            memberships::set_groups(context, list, id_of(user), losses)?;
        }
        if let Some(list) = &self.memberships {
            memberships::set(context, list, &user.profile, losses)?;
        }
        self.protect(context, options, id_of(user), losses)
    }
}

/// The change for a value of a line: a new value, its removal, or none.
fn change(value: &Option<String>, is_removed: bool) -> Option<Option<String>> {
    (value.is_some() || is_removed).then(|| value.clone())
}

/// Adds the state of the account after its line.
fn describe(outcome: ImportOutcome, user: &User) -> ImportOutcome {
    ImportOutcome {
        user: Some(id_of(user)),
        is_suspended: user.status == Status::Suspended,
        has_app: user.profile.mfa_enabled,
        ..outcome
    }
}

/// Writes the event for the changed fields of an existing account.
fn record_update(context: &mut ApplyContext<'_, '_>, user: UserId, fields: &[&str]) {
    if !fields.is_empty() {
        context.record(PendingEvent::new(UPDATED, user).with("fields", fields.join(",").as_str()));
    }
}

fn load(context: &ApplyContext<'_, '_>, id: UserId) -> Result<User, ApplyError> {
    Ok(context.get::<User>(id)?.ok_or(Rejection::NotFound)?)
}

fn id_of(user: &User) -> UserId {
    user.profile.id
}
