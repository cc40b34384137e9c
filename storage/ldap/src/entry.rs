//! The account of a directory's entry. Logins and runs create and update it by the same function.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::{LdapConnectionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::features::accounts::{EndSessions, UpdateAccount};
use janua_state::frame::command::{ApplyError, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::json;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::groups::GroupId;
use janua_state::identity::reset;
use janua_state::identity::users::{
    self, AccountSource, Changes, EmailOwner, LdapIdentity, MAX_METADATA_BYTES, NewUser,
    SuspendedBy, User,
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{LdapConnection, Preset, Settings, imported};

/// Maximum size of the mapped values of `appMetadata`. Users edit their entries, and must leave room for a hook's patch.
const MAX_MAPPED_BYTES: usize = MAX_METADATA_BYTES / 2;

/// Maximum time by which the clock of a directory may be behind, in milliseconds.
const MAX_CLOCK_SKEW_MS: u64 = 3_600_000;

/// A user's entry after the mapping of its attributes. Its values are valid and normalized.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The value of the id attribute, as the server has sent it.
    pub id: Vec<u8>,
    pub username: Option<String>,
    pub email: Option<String>,
    /// The mapped fields of the profile.
    pub profile: Changes,
    /// The values for each mapped key of `appMetadata`. None removes the key.
    pub app_metadata: BTreeMap<String, Vec<String>>,
    /// True if the entry is disabled or expired.
    pub is_disabled: bool,
    /// `pwdLastSet`, or 0.
    pub password_changed: u64,
}

/// The account of an entry. It outlasts the connection, and ends with the account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryAccount {
    pub user: UserId,
    /// The newest `pwdLastSet` so far.
    pub(crate) password_changed: u64,
    /// Number of the run during which the last login has applied the entry.
    pub(crate) login_during: Option<u64>,
    /// Time at which a run has last changed the existing account.
    pub(crate) synchronized: Timestamp,
    /// Time at which a login has last read the entry, or else of the link.
    pub(crate) confirmed: Timestamp,
    /// The groups that this login has read, if the account has others. They apply when a session starts.
    pub(crate) pending_groups: Option<Vec<GroupId>>,
}

impl Record for EntryAccount {
    const KIND: u16 = 401;
    const BOUND: Bound = Bound::Per("User");
    /// The connection, and the id of the entry.
    type Key<'a> = (LdapConnectionId, &'a [u8]);
}

impl EntryAccount {
    /// Creates the link to an account.
    pub(crate) fn new(user: UserId, password_changed: u64, confirmed: Timestamp) -> Self {
        let synchronized = Timestamp::default();
        Self {
            user,
            password_changed,
            login_during: None,
            synchronized,
            confirmed,
            pending_groups: None,
        }
    }

    /// True if this `pwdChangedTime` is the first of the account, and older than its last login. The attribute has then
    /// only become readable, for example by an upgrade, which must not sign all users out.
    fn is_first_and_old(&self, password_changed: u64) -> bool {
        let limit = self.confirmed.unix_ms().saturating_sub(MAX_CLOCK_SKEW_MS);
        let limit = time_digits(&Timestamp::from_unix_ms(limit).to_string());
        self.password_changed == 0 && password_changed < limit
    }
}

janua_base::named_enum! {
    /// A value of an entry that its account or group cannot have.
    EntryProblem {
        EmailTaken = "email_already_exists",
        EmailRequired = "email_required",
        UsernameTaken = "username_taken",
        MetadataTooLarge = "metadata_too_large",
        InvalidId = "invalid_id",
        InvalidGroupName = "invalid_group_name",
        GroupNameTaken = "name_taken",
        TooManyGroups = "too_many_groups",
        Rejected = "entry_rejected",
        StorageFull = "storage_full",
        UidTaken = "uid_taken",
    }
}

impl EntryProblem {
    /// The cause, and the change that removes it.
    pub const fn message(self) -> &'static str {
        match self {
            Self::EmailTaken => {
                "Another account has this email address. Change one of them, or set trustEmail to take over a local account. With usernames.emailOptional, the second of two entries has an account without an address."
            }
            Self::EmailRequired => {
                "The entry has no valid email address. Check attributes.email, or set usernames.emailOptional for entries with a username."
            }
            Self::UsernameTaken => {
                "Another account has or has had this username. Rename the entry, or assign the username to its account."
            }
            Self::MetadataTooLarge => {
                "appMetadata would exceed 16 KiB, or its mapped values 8 KiB. Map fewer attributes in attributes.appMetadata."
            }
            Self::InvalidId => {
                "The entry has no unique id or no valid DN, or its attributes exceed 256 KiB. Check attributes.id, and that bindDn may read it."
            }
            Self::InvalidGroupName => {
                "The cn of the group is missing, exceeds 256 bytes, or begins with org_ or role:. Rename the group."
            }
            Self::GroupNameTaken => "Another group has this name. Rename or delete one of them.",
            Self::TooManyGroups => {
                "A tenant has at most 10,000 groups, and a user 200. Narrow groups.baseDn or groups.filter."
            }
            Self::Rejected => {
                "A rule for accounts rejects the entry. If an organization provisions the user, change the email address by SCIM. Otherwise the log of the node names the rule."
            }
            Self::StorageFull => {
                "The storage quota of the tenant is used up, or a disk is full. Add storage."
            }
            Self::UidTaken => {
                "Another user has or has had this uid, so the entry joins no group by memberUid. Make the uid unique, and assign it to the account as its username."
            }
        }
    }
}

/// The effect of an entry. If no flag is set, nothing was written.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EntryOutcome {
    /// The account, unless a problem prevents one.
    pub user: Option<UserId>,
    pub is_created: bool,
    /// True if an existing account was changed, taken over or reactivated.
    pub is_updated: bool,
    /// True if the suspension by the directory (`SuspendedBy::Ldap`) has begun.
    pub is_suspended: bool,
    pub problems: Vec<EntryProblem>,
}

impl Entry {
    /// The identity of the entry in a connection.
    pub fn identity(&self, connection: LdapConnectionId) -> LdapIdentity {
        LdapIdentity { connection, entry: self.id.clone() }
    }

    /// Reads the account of the entry.
    pub fn account(
        &self,
        view: &View<'_>,
        connection: LdapConnectionId,
    ) -> Result<Option<User>, StorageError> {
        view.get::<EntryAccount>((connection, &self.id))?
            .map_or(Ok(None), |link| view.get(link.user))
    }

    /// Creates or updates the account, without its groups. The principal is the system. On a transaction that is not
    /// stored, this is a dry run.
    pub fn apply(
        &self,
        context: &mut ApplyContext<'_, '_>,
        connection: &LdapConnection,
        new_user: UserId,
    ) -> Result<EntryOutcome, ApplyError> {
        let mut outcome = EntryOutcome::default();
        let link = match context.get::<EntryAccount>((connection.id, &self.id))? {
            Some(link) => Some(link),
            None => self.link(context, connection, new_user, &mut outcome)?,
        };
        let Some(link) = link else { return Ok(outcome) };
        outcome.user = Some(link.user);
        let mut user = context.get::<User>(link.user)?.ok_or(Rejection::NotFound)?;
        if let Some(update) =
            self.changes(&context.view(), connection, &user, &mut outcome.problems)?
        {
            // Invariant: when a verified email address changes to an unverified one, the sessions end. LDAP
            // users can often edit `mail`, and would otherwise stay signed in to applications that require a
            // verified address, now with that of another person.
            let is_unproven =
                matches!(update.email, Some(Some(_))) && !connection.settings.trust_email;
            if is_unproven && user.is_verified() {
                EndSessions { user: link.user }.apply(context)?;
            }
            update.apply(context)?;
            user = context.get::<User>(link.user)?.ok_or(Rejection::NotFound)?;
            outcome.is_updated = true;
        }
        // Active Directory sets 0 when an administrator assigns a password that must change.
        let is_reset = self.password_changed == 0 && link.password_changed != 0;
        if is_reset {
            reset::pause_other_methods(context, &user)?;
        }
        if is_reset || self.password_changed > link.password_changed {
            let is_known = context.version()? >= 4
                && connection.settings.preset == Preset::OpenLdap
                && link.is_first_and_old(self.password_changed);
            if !is_known {
                user.end_directory_password(context)?;
            }
            let link = EntryAccount { password_changed: self.password_changed, ..link };
            context.put::<EntryAccount>((connection.id, &self.id), &link)?;
            outcome.is_updated = true;
        }
        let was_disabled = user.suspended_by.contains(&SuspendedBy::Ldap);
        if self.is_disabled && !was_disabled {
            users::suspend(context, &mut user, SuspendedBy::Ldap)?;
            outcome.is_suspended = true;
        } else if was_disabled && !self.is_disabled {
            users::reactivate(context, &mut user, SuspendedBy::Ldap)?;
            outcome.is_updated = true;
        }
        if outcome.is_updated || outcome.is_suspended {
            user.save(context)?;
        }
        Ok(outcome)
    }

    /// Gives the entry an account: the imported one, the one with its email address, or a new one.
    fn link(
        &self,
        context: &mut ApplyContext<'_, '_>,
        connection: &LdapConnection,
        new_user: UserId,
        outcome: &mut EntryOutcome,
    ) -> Result<Option<EntryAccount>, ApplyError> {
        let view = context.view();
        let identity = self.identity(connection.id);
        let mut holder = imported::account(&view, &self.id)?;
        let mut email = self.email.clone();
        if holder.is_none()
            && let Some(address) = &self.email
            && let Some(other) = view.user_by_email(address)?
        {
            if self.may_take(&view, connection, &other)? {
                holder = Some(other);
            } else if other.ldap.is_some() {
                email = None;
            } else {
                outcome.problems.push(EntryProblem::EmailTaken);
                return Ok(None);
            }
        }
        let username = self.username_for(&view, new_user)?;
        let problem = match holder {
            Some(_) => None,
            _ if email.is_some() => None,
            _ if username.is_some() && view.login_policy()?.usernames.email_optional => None,
            _ if self.email.is_some() => Some(EntryProblem::EmailTaken),
            _ if username != self.username => Some(EntryProblem::UsernameTaken),
            _ => Some(EntryProblem::EmailRequired),
        };
        if let Some(problem) = problem {
            outcome.problems.push(problem);
            return Ok(None);
        }
        let user = if let Some(mut user) = holder {
            unlink(context, &user)?;
            user.transfer_to_entry(context, identity)?;
            outcome.is_updated = true;
            user
        } else {
            let new = NewUser {
                email_verified: connection.settings.trust_email && email == self.email,
                email,
                username,
                profile: self.profile.clone(),
                app_metadata: self.merged_metadata(&connection.settings, "{}").0,
                ..NewUser::new(new_user)
            };
            let mut user = new.create(context, AccountSource::Server("ldap"))?;
            user.link_entry(context, identity);
            outcome.is_created = true;
            user
        };
        user.save(context)?;
        let link = EntryAccount::new(user.profile.id, self.password_changed, context.now);
        context.put::<EntryAccount>((connection.id, &self.id), &link)?;
        Ok(Some(link))
    }

    /// True if the entry may take over an existing account.
    ///
    /// Invariant: an entry never takes the account of another entry, or a directory user could enter a
    /// colleague's account by having the same `mail`. It may resume its own account from a deleted
    /// connection.
    fn may_take(
        &self,
        view: &View<'_>,
        connection: &LdapConnection,
        user: &User,
    ) -> Result<bool, StorageError> {
        let is_free = match &user.ldap {
            Some(former) => {
                former.entry == self.id && !view.contains::<LdapConnection>(former.connection)?
            }
            None => true,
        };
        Ok(is_free && connection.settings.trust_email)
    }

    /// The username of the entry, unless another account has or has had it.
    fn username_for(&self, view: &View<'_>, user: UserId) -> Result<Option<String>, StorageError> {
        let Some(name) = &self.username else { return Ok(None) };
        Ok(view.last_username_holder(name)?.is_none_or(|last| last == user).then(|| name.clone()))
    }

    /// The values that differ from those of the account. An email address or username with a problem stays as it is.
    fn changes(
        &self,
        view: &View<'_>,
        connection: &LdapConnection,
        user: &User,
        problems: &mut Vec<EntryProblem>,
    ) -> Result<Option<UpdateAccount>, StorageError> {
        let profile = &user.profile;
        let mut email = None;
        match &self.email {
            same if *same == profile.email => {}
            Some(new) if view.contains::<EmailOwner>(new)? => {
                problems.push(EntryProblem::EmailTaken)
            }
            None if profile.username.is_none()
                || !view.login_policy()?.usernames.email_optional =>
            {
                problems.push(EntryProblem::EmailRequired);
            }
            // Invariant: a user whom an organization provisions by SCIM keeps that email address. Otherwise
            // they could edit `mail` to leave its domain, and so escape its control.
            _ if !connection.settings.trust_email && view.directory_of(profile)?.is_some() => {
                problems.push(EntryProblem::Rejected);
            }
            new => email = Some(new.clone()),
        }
        let is_unverified = email.is_some() || (self.email == profile.email && !user.is_verified());
        let is_verified = is_unverified && self.email.is_some() && connection.settings.trust_email;
        let mut username = None;
        if self.username.is_some() && self.username != profile.username {
            username = self.username_for(view, profile.id)?;
            problems.extend(username.is_none().then_some(EntryProblem::UsernameTaken));
        }
        let (app_metadata, problem) =
            self.merged_metadata(&connection.settings, &user.app_metadata);
        problems.extend(problem);
        let is_change = email.is_some()
            || is_verified
            || username.is_some()
            || app_metadata != user.app_metadata
            || self.profile.alters(profile);
        Ok(is_change.then(|| UpdateAccount {
            user: profile.id,
            changes: self.profile.clone(),
            email,
            username: username.map(Some),
            email_verified: is_verified.then_some(true),
            phone_verified: None,
            external_id: None,
            app_metadata: Some(app_metadata),
            password: None,
            password_migration: None,
            required_actions: None,
        }))
    }

    /// An account's `appMetadata` with the mapped keys of the entry. Beyond its limit, the largest of them are removed.
    ///
    /// Invariant: a key that does not fit is removed, and never keeps its former value. Otherwise a user
    /// could keep a revoked role by filling another attribute until the update exceeds the limit.
    fn merged_metadata(
        &self,
        settings: &Settings,
        present: &str,
    ) -> (String, Option<EntryProblem>) {
        let before: Map<String, Value> = serde_json::from_str(present).unwrap_or_default();
        let mut after = before.clone();
        for (key, values) in &self.app_metadata {
            let attribute = settings.attributes.app_metadata.get(key);
            let is_list = attribute.is_some_and(|name| settings.preset.is_multi_valued(name));
            match values.as_slice() {
                [] => after.remove(key),
                [one] if !is_list => after.insert(key.clone(), one.as_str().into()),
                all => after.insert(key.clone(), all.into()),
            };
        }
        if after == before {
            return (present.into(), None);
        }
        let size = |key: &str| after.get(key).map_or(0, |value| json::to_text(value).len());
        let mut keys = Vec::from_iter(self.app_metadata.keys().map(|key| (size(key), key)));
        keys.sort_unstable();
        let mut mapped: usize = keys.iter().map(|(size, _)| size).sum();
        let mut text = json::to_text(&after);
        let mut problem = None;
        while (text.len() > MAX_METADATA_BYTES || mapped > MAX_MAPPED_BYTES)
            && let Some((size, key)) = keys.pop()
        {
            mapped -= size;
            after.remove(key);
            text = json::to_text(&after);
            problem = Some(EntryProblem::MetadataTooLarge);
        }
        (if after == before { present.into() } else { text }, problem)
    }
}

/// Converts a time in UTC to the number `YYYYMMDDhhmmss`.
pub fn time_digits(time: &str) -> u64 {
    let digits = time.bytes().filter(u8::is_ascii_digit).take(14);
    digits.fold(0, |number, digit| number * 10 + u64::from(digit - b'0'))
}

/// Removes the link from an entry to its account, if there is one.
pub(crate) fn unlink(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    if let Some(LdapIdentity { connection, entry }) = &user.ldap {
        context.delete::<EntryAccount>((*connection, entry));
    }
    Ok(())
}
