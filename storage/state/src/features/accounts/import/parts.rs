//! The profile and the credentials of an imported account. Each part follows the source until it changes in Janua.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};

use super::ImportedUser;
use super::digests::ShortDigest;
use crate::features::mfa::Factors;
use crate::frame::view::View;
use crate::identity::linked_accounts::Identity;
use crate::identity::users::{Changes, Passkey, User};

const PASSWORD: &str = "passwordHash";
const APP: &str = "totpSecret";

/// Digests of the values of one part, in an account or in a line, each with the name of its field.
///
/// Invariant: an absent value has no digest, so a field of a later version changes no stored one.
#[derive(Default)]
pub struct PartValues(Vec<(&'static str, ShortDigest)>);

impl PartValues {
    pub fn of_profile(user: &User) -> Result<Self, StorageError> {
        let profile = &user.profile;
        Self::default()
            .with("firstName", &profile.first_name)?
            .with("lastName", &profile.last_name)?
            .with("phoneNumber", &profile.phone_number)?
            .with("phoneVerified", [profile.phone_verified])?
            .with("avatar", &profile.avatar)?
            .with("locale", &profile.locale)?
            .with("metadata", [&profile.metadata])?
            .with("appMetadata", [&user.app_metadata])
    }

    pub fn of_credentials(view: &View<'_>, user: &User) -> Result<Self, StorageError> {
        let profile = &user.profile;
        let app = view.get::<Factors>(profile.id)?.and_then(|factors| factors.totp);
        let identities = view.list::<Identity>(profile.id)?;
        Self::default()
            .with("email", &profile.email)?
            .with("emailVerified", [profile.email_verified])?
            .with("username", &profile.username)?
            .with(PASSWORD, user.password.as_ref().map(|password| &password.phc))?
            .with("passwordMigration", user.password_migration.then_some(true))?
            .with("passwordGeneration", user.password_generation())?
            .with(APP, app.as_ref().map(|app| &app.seed))?
            .with("totpGeneration", app.map(|app| app.generation))?
            .with("passkeys", [credential_ids(&view.list::<Passkey>(profile.id)?)])?
            .with(
                "identities",
                identities.iter().map(|it| (&it.account.provider, &it.account.subject)),
            )
    }

    fn with(
        mut self,
        field: &'static str,
        values: impl IntoIterator<Item = impl Serialize>,
    ) -> Result<Self, StorageError> {
        for value in values {
            self.0.push((field, ShortDigest::of(&(field, value))?));
        }
        Ok(self)
    }

    /// The digest of the whole part. Secrets count by their generations, so that a new hash or key is no change.
    fn digest(&self) -> Result<ShortDigest, StorageError> {
        let values = self.0.iter().filter(|(field, _)| ![PASSWORD, APP].contains(field));
        ShortDigest::of(&Vec::from_iter(values))
    }
}

impl ImportedUser {
    pub(super) fn profile_values(&self) -> Result<PartValues, StorageError> {
        let profile = &self.profile;
        PartValues::default()
            .with("firstName", profile.first_name.iter().flatten())?
            .with("lastName", profile.last_name.iter().flatten())?
            .with("phoneNumber", profile.phone_number.iter().flatten())?
            .with("phoneVerified", self.phone_verified)?
            .with("avatar", profile.avatar.iter().flatten())?
            .with("locale", profile.locale.iter().flatten())?
            .with("metadata", &profile.metadata)?
            .with("appMetadata", &self.app_metadata)
    }

    pub(super) fn credential_values(&self) -> Result<PartValues, StorageError> {
        PartValues::default()
            .with("email", &self.email)?
            .with("emailVerified", self.email_verified)?
            .with("username", &self.username)?
            .with(PASSWORD, &self.password)?
            .with(APP, &self.totp_seed)?
            .with("passkeys", self.passkeys.as_deref().map(credential_ids))?
            .with("identities", self.identities.iter().map(|it| (&it.provider, &it.subject)))?
            .with("identities", self.has_all_identities.then_some(self.identities.len() as u64))?
            .with("hasTotp", self.has_app.filter(|has| !has))?
            .with("hasPassword", self.has_password.filter(|has| !has))
    }

    pub(super) fn without_profile(self) -> Self {
        Self { profile: Changes::default(), phone_verified: None, app_metadata: None, ..self }
    }

    pub(super) fn without_credentials(self) -> Self {
        Self {
            email: None,
            email_verified: None,
            username: None,
            password: None,
            password_migration: None,
            totp_seed: None,
            passkeys: None,
            identities: Vec::new(),
            ..self
        }
    }
}

fn credential_ids(passkeys: &[Passkey]) -> BTreeSet<&[u8]> {
    passkeys.iter().map(|passkey| passkey.credential.as_slice()).collect()
}

/// A part, as the last import that applied it has left it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedPart {
    /// Digest of the stored part, with its defaults.
    digest: ShortDigest,
    /// Digests of the single values, in the account and in the line. They reveal a later change of the source.
    values: BTreeSet<ShortDigest>,
}

impl ImportedPart {
    pub fn new(account: &PartValues, line: &PartValues) -> Result<Self, StorageError> {
        let values = account.0.iter().chain(&line.0).map(|(_, digest)| *digest).collect();
        Ok(Self { digest: account.digest()?, values })
    }

    /// Keeps the values of an earlier state too, so that an old file does not restore a removed password.
    pub fn remember(&mut self, earlier: Self) {
        self.values.extend(earlier.values);
    }

    /// True if the part has not changed in Janua.
    pub fn matches(&self, account: &PartValues) -> Result<bool, StorageError> {
        Ok(self.digest == account.digest()?)
    }

    /// The fields that the source has changed to a value which the account lacks.
    pub fn changed_fields(&self, account: &PartValues, line: &PartValues) -> Vec<String> {
        let changed =
            line.0.iter().filter(|it| !self.values.contains(&it.1) && !account.0.contains(it));
        changed.map(|(field, _)| (*field).to_owned()).collect()
    }

    /// True if this hash is imported already. An unfinished login may have replaced it by an equivalent one.
    pub fn has_password(&self, hash: &str) -> Result<bool, StorageError> {
        Ok(self.values.contains(&ShortDigest::of(&(PASSWORD, hash))?))
    }
}
