//! Another key for the records of a backup: a new one, or that of the tenant which they replace.
//!
//! Invariant: [`KeyChange::convert`] needs a case for each restored record with an encrypted value. Other
//! records are copied unchanged, so a forgotten one could no longer be decrypted. Single-use tokens, messages
//! and signing keys are not restored.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_actors::settings::{decrypt_settings, encrypt_settings};
use janua_base::encryption::{Encrypted, Key};
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::secret::SecretHash;
use janua_hooks_state::Hook;
use janua_ldap_state::LdapConnection;
use janua_openid_actors::encrypt_saml_key;
use janua_openid_state::{Client, SamlKeys};
use janua_saml::KeyPair;
use janua_services::clock::{Clock, SystemClock};
use janua_state::cluster::moves::CopiedRecord;
use janua_state::features::mfa::{Factors, Totp};
use janua_state::frame::ended_secret::{EncryptedSecret, EndedSecretKey};
use janua_state::frame::record::{self, Record};
use janua_state::identity::audit::AuditKey;
use janua_state::identity::device_tokens::DeviceTokens;
use janua_state::identity::linked_accounts::{ProviderTokens, StoredTokens};
use janua_state::identity::single_sign_on::saml::SamlSettings;
use janua_state::identity::single_sign_on::{Connection, Protocol};
use janua_state::identity::tenants::{Tenant, is_secret_setting, setting_values};
use janua_state::identity::users::User;
use janua_webhooks_state::{Header, Webhook};
use serde_json::Value;

use super::present_keys::PresentKeys;

/// The secrets that a holder of the former key may know: their names in JSON and in text.
const EXPOSED: [(&str, &str); 9] = [
    ("authenticatorSeeds", "authenticator seeds"),
    ("passwordHashes", "password hashes"),
    ("providerTokens", "users' tokens of providers"),
    ("clientSecrets", "secrets of clients"),
    ("webhookSecrets", "secrets of webhooks"),
    ("hookSecrets", "secrets of hooks"),
    ("mailSecrets", "secrets of mail and text messages"),
    ("providerSecrets", "secrets of providers"),
    ("directorySecrets", "secrets of directories"),
];

/// The conversion of one tenant's records.
pub struct KeyChange {
    former: Key,
    pub key: Key,
    /// The keys that a replaced tenant keeps; `None` if all are new.
    present: Option<PresentKeys>,
    /// True for a copy under another id. It receives random secrets for its receivers.
    has_other_id: bool,
    clock: Box<dyn Clock>,
    exposed: BTreeMap<&'static str, u64>,
    certificates: u64,
    has_saml_keys: bool,
    has_new_idp_certificate: bool,
    has_ended_secret_key: bool,
}

impl KeyChange {
    /// Generates the new key.
    pub fn new(former: Key, has_other_id: bool) -> Self {
        let clock: Box<dyn Clock> = Box::new(SystemClock::default());
        let key = Key::new(clock.random());
        let exposed = BTreeMap::new();
        Self {
            former,
            key,
            present: None,
            has_other_id,
            clock,
            exposed,
            certificates: 0,
            has_saml_keys: false,
            has_new_idp_certificate: false,
            has_ended_secret_key: false,
        }
    }

    /// Converts to the keys of the tenant that is replaced.
    pub fn keeping(present: PresentKeys, former: Key, has_other_id: bool) -> Self {
        Self { key: present.key.clone(), present: Some(present), ..Self::new(former, has_other_id) }
    }

    /// The public key of the audit heads in the backup, if it changes.
    pub fn previous_audit_key(&self) -> Result<Option<String>, StorageError> {
        let previous = AuditKey::derive(&self.former)?.public_key();
        Ok(self.changes_key().then_some(previous))
    }

    /// True if the tenant signs for SAML applications with the keys of the backup.
    pub fn restores_saml_keys(&self) -> bool {
        self.present.is_some() && self.present_saml_keys().is_none() && !self.has_other_id
    }

    fn changes_key(&self) -> bool {
        self.key != self.former
    }

    fn present_saml_keys(&self) -> Option<&SamlKeys> {
        self.present.as_ref()?.saml_keys.as_ref()
    }

    /// Returns the value of a record under the new key, and counts its secrets.
    pub fn convert(&mut self, key: &[u8], value: Vec<u8>) -> Result<Vec<u8>, StorageError> {
        match record::type_of(key).map(|(_, kind)| kind) {
            Some(Webhook::KIND) => edit(&value, |webhook| self.convert_webhook(webhook)),
            Some(Connection::KIND) => edit(&value, |one| self.convert_connection(one)),
            Some(Hook::KIND) => edit(&value, |hook: &mut Hook| {
                self.count("hookSecrets", !self.has_other_id);
                if let Some((previous, _)) = &mut hook.previous_secret {
                    self.convert_signing_secret(Hook::SECRET_CONTEXT, previous)?;
                }
                self.convert_signing_secret(Hook::SECRET_CONTEXT, &mut hook.secret)
            }),
            Some(Factors::KIND) => edit(&value, |factors: &mut Factors| {
                for app in factors.totp.iter_mut().chain(&mut factors.pending) {
                    self.count("authenticatorSeeds", true);
                    self.reencrypt(Totp::SEED_CONTEXT, &mut app.seed)?;
                }
                Ok(())
            }),
            Some(StoredTokens::KIND) => edit(&value, |stored: &mut StoredTokens| {
                self.count("providerTokens", !self.has_other_id);
                if let Some(refresh) = &mut stored.tokens.refresh {
                    self.reencrypt(ProviderTokens::CONTEXT, refresh)?;
                }
                self.reencrypt(ProviderTokens::CONTEXT, &mut stored.tokens.access)
            }),
            Some(LdapConnection::KIND) => edit(&value, |connection: &mut LdapConnection| {
                self.count("directorySecrets", true);
                self.reencrypt(LdapConnection::PASSWORD_CONTEXT, &mut connection.bind_password)
            }),
            Some(SamlKeys::KIND) => edit(&value, |keys| self.convert_saml_keys(keys)),
            Some(EndedSecretKey::KIND) => edit(&value, |key: &mut EndedSecretKey| {
                self.has_ended_secret_key = true;
                self.reencrypt(Tenant::KEY_CONTEXT, &mut key.0)
            }),
            // A holder of the former key may have used an authenticator seed on a device of their own.
            Some(DeviceTokens::KIND) if self.changes_key() => {
                edit(&value, |tokens: &mut DeviceTokens| {
                    tokens.forget();
                    Ok(())
                })
            }
            Some(User::KIND) => {
                // The account of a directory has an empty hash.
                let password = record::decode::<User>(&value)?.password;
                self.count("passwordHashes", password.is_some_and(|one| !one.phc.is_empty()));
                Ok(value)
            }
            Some(Client::KIND) => {
                self.count("clientSecrets", record::decode::<Client>(&value)?.secret.is_some());
                Ok(value)
            }
            _ => Ok(value),
        }
    }

    /// Returns the records that the backup lacks, once all others are converted.
    pub fn added_records(&self, tenant: TenantNumber) -> Result<Vec<CopiedRecord>, StorageError> {
        let mut added = Vec::new();
        if self.changes_key() && !self.has_ended_secret_key {
            let key = EndedSecretKey::derive(&self.former);
            let value =
                EndedSecretKey(self.encrypt(Tenant::KEY_CONTEXT, key.expose())?).encode()?;
            added.push(CopiedRecord { key: record::key::<EndedSecretKey>(tenant, ()), value });
        }
        if let Some(keys) = self.present_saml_keys().filter(|_| !self.has_saml_keys) {
            let key = record::key::<SamlKeys>(tenant, ());
            added.push(CopiedRecord { key, value: keys.encode()? });
        }
        Ok(added)
    }

    /// Adds the counts to the report of a restore, and returns them as text.
    pub fn report(&self, report: &mut Value) -> String {
        let mut text = String::new();
        if self.present.is_some() {
            text += "It keeps its present tenant key, audit key and SAML certificates.\n";
        } else {
            text += "It has a new key. The backup still reveals:\n";
            for (name, label) in EXPOSED {
                let count = self.exposed.get(name).copied().unwrap_or_default();
                report["exposed"][name] = count.into();
                text += &format!("  {label}: {count}\n");
            }
        }
        report["replacedCertificates"] = self.certificates.into();
        if let count @ 1.. = self.certificates {
            text +=
                &format!("New SAML certificates: {count}. Give each to its identity provider.\n");
        }
        report["newSamlCertificate"] = self.has_new_idp_certificate.into();
        if self.has_new_idp_certificate {
            text += "It signs with a new SAML certificate. Give it to each SAML application.\n";
        }
        if self.has_other_id {
            text += "Its webhooks, hooks, emails and text messages have random secrets. Set your own.\n";
        }
        text
    }

    /// Converts the tenant's own record, which a restore sends apart from the others.
    pub fn convert_settings(&mut self, tenant: &mut Tenant) -> Result<(), StorageError> {
        let mut settings =
            decrypt_settings(&self.former, tenant.own_settings()).map_err(damaged)?;
        let values = setting_values(&settings).into_iter().filter(|(_, value)| value.is_string());
        for (path, _) in values.filter(|(path, _)| is_secret_setting(path)) {
            match path.split_once('.') {
                Some((section, "secret")) if self.has_other_id => {
                    settings[section]["secret"] = self.random_secret().into();
                }
                Some(("oauth", _)) => self.count("providerSecrets", true),
                _ => self.count("mailSecrets", true),
            }
        }
        let settings = encrypt_settings(&self.key, &*self.clock, &settings).map_err(damaged)?;
        tenant.settings = settings.to_string();
        Ok(())
    }

    fn convert_webhook(&mut self, webhook: &mut Webhook) -> Result<(), StorageError> {
        self.count("webhookSecrets", !self.has_other_id);
        for Header { name, value } in &mut webhook.headers {
            let context = webhook.id.header_context(name);
            // A receiver may verify only a header.
            if self.has_other_id {
                *value = self.encrypt(&context, self.random_secret().as_bytes())?;
            } else {
                self.reencrypt(&context, value)?;
            }
        }
        let context = webhook.id.secret_context();
        if let Some((previous, _)) = &mut webhook.previous_secret {
            self.convert_signing_secret(&context, previous)?;
        }
        self.convert_signing_secret(&context, &mut webhook.secret)
    }

    fn convert_connection(&mut self, connection: &mut Connection) -> Result<(), StorageError> {
        if self.has_other_id {
            // The domain stays with the original, and rejects the logins of its copy.
            connection.base_url = None;
        }
        match &mut connection.protocol {
            Protocol::Oidc(oidc) => {
                if let Some(secret) = &mut oidc.client_secret {
                    self.count("providerSecrets", true);
                    self.reencrypt(connection.id.as_bytes(), secret)?;
                }
            }
            Protocol::Saml(saml) => {
                let id = connection.id;
                let present = self.present.as_ref();
                let context = SamlSettings::key_context(id);
                // A deleted connection missed the change of the key, whose cause may be a theft.
                let is_exposed =
                    present.is_none_or(|keys| keys.has_changed_key && self.changes_key());
                if let Some(pair) = present.and_then(|keys| keys.connections.get(&id)) {
                    (saml.private_key, saml.certificate) = pair.clone();
                } else if is_exposed || self.has_other_id {
                    let pair = KeyPair::generate(self.clock.now()).map_err(damaged)?;
                    saml.private_key = self.encrypt(&context, &pair.private_key)?;
                    saml.certificate = pair.certificate;
                    self.certificates += 1;
                } else {
                    self.reencrypt(&context, &mut saml.private_key)?;
                }
            }
        }
        Ok(())
    }

    fn convert_saml_keys(&mut self, keys: &mut SamlKeys) -> Result<(), StorageError> {
        self.has_saml_keys = true;
        if let Some(present) = self.present_saml_keys() {
            keys.clone_from(present);
        } else if self.restores_saml_keys() {
            for key in &mut keys.0 {
                self.reencrypt(key.certificate.id.as_bytes(), &mut key.private_key)?;
            }
        } else {
            let pair = KeyPair::generate_for_identity_provider(self.clock.now());
            keys.0 = vec![encrypt_saml_key(pair.map_err(damaged)?, &self.key, &*self.clock)?];
            self.has_new_idp_certificate = true;
        }
        Ok(())
    }

    fn convert_signing_secret(
        &self,
        context: &[u8],
        secret: &mut EncryptedSecret,
    ) -> Result<(), StorageError> {
        if !self.has_other_id {
            return self.reencrypt(context, &mut secret.encrypted);
        }
        // Nobody can guess this secret, so its hash needs no key.
        let random = self.random_secret();
        let encrypted = self.encrypt(context, random.as_bytes())?;
        *secret = EncryptedSecret { encrypted, hash: SecretHash::of(&random) };
        Ok(())
    }

    fn reencrypt(&self, context: &[u8], value: &mut Encrypted) -> Result<(), StorageError> {
        *value = self.encrypt(context, &self.former.decrypt(context, value)?)?;
        Ok(())
    }

    fn encrypt(&self, context: &[u8], secret: &[u8]) -> Result<Encrypted, StorageError> {
        self.key.encrypt(self.clock.random(), context, secret)
    }

    fn random_secret(&self) -> String {
        format!("whsec_{}", STANDARD.encode(self.clock.random::<32>()))
    }

    fn count(&mut self, name: &'static str, is_exposed: bool) {
        *self.exposed.entry(name).or_default() += u64::from(is_exposed);
    }
}

fn edit<R: Record>(
    value: &[u8],
    change: impl FnOnce(&mut R) -> Result<(), StorageError>,
) -> Result<Vec<u8>, StorageError> {
    let mut record = record::decode::<R>(value)?;
    change(&mut record)?;
    record.encode()
}

fn damaged(error: impl ToString) -> StorageError {
    StorageError::Damaged(error.to_string())
}

#[cfg(all(test, debug_assertions))]
mod tests {
    use janua_state::cluster::certificates::{AcmeAccount, HostCertificate};
    use janua_state::cluster::restores::restoration;
    use janua_state::cluster::tenant_registry::BackupRecipient;
    use janua_state::frame::capability::registry;
    use janua_state::frame::record::Restoration;

    use super::*;

    /// The number of encrypted fields that a change of the key converts in each record.
    const CONVERTED: [(u16, usize); 9] = [
        (Connection::KIND, 1),
        (EndedSecretKey::KIND, 1),
        (Factors::KIND, 2),
        (Hook::KIND, 2),
        (LdapConnection::KIND, 1),
        (SamlKeys::KIND, 1),
        (StoredTokens::KIND, 2),
        (Tenant::KIND, 1),
        (Webhook::KIND, 3),
    ];

    #[test]
    fn each_encrypted_value_of_a_restored_record_is_converted() {
        janua::register_extensions();
        let mut change = KeyChange::new(Key::new([1; 32]), false);
        let mut found = BTreeMap::new();
        for record_type in registry().records() {
            let kind = record_type.kind;
            let count = (record_type.encrypted_values)();
            let key = record::kind_range(TenantNumber::DEFAULT, kind);
            let is_of_cluster =
                [BackupRecipient::KIND, AcmeAccount::KIND, HostCertificate::KIND].contains(&kind);
            if count == 0 || is_of_cluster || restoration(&key) == Restoration::Omitted {
                continue;
            }
            // Only a case of `convert` decodes the value.
            let has_case = change.convert(&key, Vec::new()).is_err();
            assert!(has_case || kind == Tenant::KIND, "no case for {}", (record_type.name)());
            found.insert(kind, count);
        }
        assert_eq!(found, BTreeMap::from(CONVERTED));
    }
}
