//! Settings of a tenant. They are stored as a JSON object with the differences from the
//! deployment's configuration. Changes are JSON Merge Patches (RFC 7396).

use std::cmp;
use std::collections::BTreeMap;
use std::time::Duration;

use janua_services::texts::Catalogue;
use janua_state::frame::capability::registry;
use janua_state::frame::feature_set::Feature;
pub use janua_state::frame::merge_patch::merge;
use janua_state::identity::audit::DEFAULT_RETENTION_DAYS;
pub use janua_state::identity::login_policy::{
    AssignedBy, ImpersonationSettings, LoginSettings, Registration, Terms, Usernames,
};
use janua_state::identity::passwords::LockoutPolicy;
use janua_state::identity::tenants::Algorithm;
use janua_state::identity::tenants::claims::ClaimDefinition;
use janua_state::identity::users::AccountSettings;
use janua_state::space::organizations::DEFAULT_QUOTA;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::applications::Applications;
pub use self::branding::{Branding, policy_origin};
pub(crate) use self::catalogues::Catalogues;
pub use self::catalogues::own_catalogue;
pub use self::group_mapping::GroupMapping;
pub use self::mail::Mail;
pub use self::policy::{BotProtection, MAX_TERMS_VERSION, RegistrationDomains};
pub use self::secrets::{PROVIDER_SECRETS, decrypt_setting, decrypt_settings, encrypt_settings};
pub use self::sections::Sections;
pub use self::webauthn::{AndroidApp, Webauthn};
use crate::error::{Detail, RequestError};

/// Maximum size of a tenant's settings as JSON. Requests search their lists, and each change copies them.
const MAX_BYTES: usize = 262_144;

/// Maximum lifetime of an access token, in seconds.
pub const MAX_ACCESS_TTL: u64 = 24 * 3600;

/// Policy for organizations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Organizations {
    /// Maximum size of the records of an organization without a quota of its own, in bytes.
    pub storage_quota: u64,
    /// The first `maxMembers` of a new organization.
    pub max_members: Option<u32>,
    /// The parties that may create an organization.
    pub creation: Creation,
    /// The features that members of every organization may set up.
    pub self_service: Vec<Feature>,
}

impl Default for Organizations {
    fn default() -> Self {
        Self {
            storage_quota: DEFAULT_QUOTA,
            max_members: None,
            creation: Creation::Anyone,
            self_service: vec![Feature::EventDelivery],
        }
    }
}

/// The parties that may create an organization.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Creation {
    /// Users and servers.
    #[default]
    Anyone,
    /// Servers only.
    Servers,
}

/// The complete settings of a tenant. Times are whole seconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Settings {
    /// Home page of the application, to which the hosted pages lead back; empty for none.
    pub application_url: String,
    /// Permitted redirect URLs of magic links and logins.
    pub redirect_urls: Vec<String>,
    /// Browser origins with access to the API (CORS).
    pub allowed_origins: Vec<String>,
    /// True if a magic link to an unknown address creates an account.
    pub magic_link_signup: bool,
    /// Policy for the creation of accounts.
    pub registration: Registration,
    /// The email domains that users may choose.
    pub registration_domains: RegistrationDomains,
    /// The groups that a new account joins.
    pub default_group_ids: Vec<String>,
    /// Methods and second factors of logins.
    pub login: LoginSettings,
    /// The terms of service.
    pub terms: Terms,
    /// Usernames, and accounts without an email address.
    pub usernames: Usernames,
    /// The changes that users make to their own accounts.
    pub account: AccountSettings,
    /// Sessions of servers as users.
    pub impersonation: ImpersonationSettings,
    /// The need for a proof of work.
    pub bot_protection: BotProtection,
    /// True if registration does not reveal that an address has an account.
    pub hide_existing_accounts: bool,
    /// True if a login requires a verified address.
    pub require_verified_email: bool,
    /// Policy for organizations.
    pub organizations: Organizations,
    /// Lifetimes and signature algorithm of tokens.
    pub tokens: Tokens,
    /// Requirements for passwords.
    pub passwords: Passwords,
    /// Lockout of accounts after failed logins.
    pub lockout: Lockout,
    /// Configuration of passkeys.
    pub webauthn: Webauthn,
    /// Identity providers by name.
    pub oauth: BTreeMap<String, UpstreamProvider>,
    /// The sections of extensions.
    #[serde(flatten, skip_deserializing)]
    pub sections: Sections,
    /// Appearance and delivery of mails.
    pub mail: Mail,
    /// Appearance of hosted pages and mails.
    pub branding: Branding,
    /// Texts of hosted pages and mails. The tenant's own ones have separate records.
    #[serde(skip)]
    pub texts: Catalogue,
    /// The clients with `sdk`. They add to `redirect_urls` and `allowed_origins`, and have separate records.
    #[serde(skip)]
    pub applications: Applications,
    /// Delivery of text messages.
    pub sms: Sms,
    /// Retention of audit events in days; 0 keeps them for ever.
    pub audit_retention_days: u32,
}

/// Lifetimes and signature algorithm of tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Tokens {
    /// Lifetime of an access token, in seconds.
    pub access_ttl: u64,
    /// Lifetime of a session, in seconds.
    pub session_ttl: u64,
    /// Time without activity after which a session ends, in seconds.
    pub idle_ttl: Option<u64>,
    /// True if activity extends a session.
    pub sliding_session: bool,
    /// Algorithm of new signing keys.
    pub signing_algorithm: Algorithm,
    /// `aud` of access tokens; empty for the issuer.
    pub audience: String,
    /// Custom claims of access tokens.
    pub claims: Vec<ClaimDefinition>,
}

/// Requirements for passwords.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Passwords {
    /// Minimum number of characters.
    pub min_length: u32,
    /// Minimum zxcvbn score, 0 to 4.
    pub min_score: u8,
    /// True if new passwords are looked up in an online list of breached ones.
    pub breach_check: bool,
    /// True if users can request a mail that resets the password.
    pub reset: bool,
}

/// Lockout of accounts after failed logins. Times are in seconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Lockout {
    /// Number of failed attempts that lock an account; 0 disables the lockout.
    pub attempts: u32,
    /// Time within which the failures are counted.
    pub window: u64,
    pub duration: u64,
}

/// An identity provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct UpstreamProvider {
    /// Client id at the provider.
    pub client_id: String,
    /// Client secret at the provider, encrypted. It is never returned.
    #[serde(skip_serializing)]
    pub client_secret: Option<String>,
    /// Id of the Apple developer team.
    pub team_id: String,
    /// Id of the private key at Apple.
    pub key_id: String,
    /// Key that signs Apple's client secrets, encrypted. It is never returned.
    #[serde(skip_serializing)]
    pub private_key: Option<String>,
    /// Issuer URL for OpenID Connect discovery.
    pub issuer: String,
    /// True if users can choose the provider.
    pub enabled: bool,
    /// Policy for new accounts through the provider, `Open` or `Closed`; `None` for that of the tenant.
    pub registration: Option<Registration>,
    /// Accepted audiences of ID tokens beside the client itself; `*` accepts all.
    pub trusted_audiences: Vec<String>,
    /// Client ids of the mobile apps whose ID tokens sign users in.
    pub native_client_ids: Vec<String>,
    /// True if an address without a verification status counts as verified.
    pub trust_email: bool,
    /// True if its logins meet the tenant's rule for second factors.
    pub trust_mfa: bool,
    /// True if ID tokens must contain `nonce`.
    pub require_nonce: bool,
    /// The claim with the user's groups; empty for `groups` and `roles`.
    pub groups_claim: String,
    /// The groups of the tenant that each login updates.
    pub group_mapping: Vec<GroupMapping>,
    /// Scopes that each login and link adds.
    pub scopes: Vec<String>,
    /// True if logins and links store the provider's tokens.
    pub store_tokens: bool,
}

impl Default for UpstreamProvider {
    fn default() -> Self {
        Self {
            client_id: String::new(),
            client_secret: None,
            team_id: String::new(),
            key_id: String::new(),
            private_key: None,
            issuer: String::new(),
            enabled: false,
            registration: None,
            trusted_audiences: Vec::new(),
            native_client_ids: Vec::new(),
            trust_email: false,
            trust_mfa: false,
            require_nonce: true,
            groups_claim: String::new(),
            group_mapping: Vec::new(),
            scopes: Vec::new(),
            store_tokens: false,
        }
    }
}

/// Delivery of text messages.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Sms {
    /// URL that is called for each message.
    #[serde(rename = "webhookUrl")]
    pub relay_url: String,
    /// Key that signs the calls, encrypted. It is never returned.
    #[serde(skip_serializing)]
    pub secret: Option<String>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            application_url: String::new(),
            redirect_urls: Vec::new(),
            allowed_origins: Vec::new(),
            magic_link_signup: false,
            registration: Registration::Open,
            registration_domains: RegistrationDomains::default(),
            default_group_ids: Vec::new(),
            login: LoginSettings::default(),
            terms: Terms::default(),
            usernames: Usernames::default(),
            account: AccountSettings::default(),
            impersonation: ImpersonationSettings::default(),
            bot_protection: BotProtection::Off,
            hide_existing_accounts: false,
            require_verified_email: false,
            organizations: Organizations::default(),
            tokens: Tokens {
                access_ttl: 3600,
                session_ttl: 7 * 24 * 3600,
                idle_ttl: None,
                sliding_session: false,
                signing_algorithm: Algorithm::ES256,
                audience: String::new(),
                claims: Vec::new(),
            },
            passwords: Passwords { min_length: 8, min_score: 2, breach_check: false, reset: true },
            lockout: Lockout { attempts: 5, window: 15 * 60, duration: 15 * 60 },
            webauthn: Webauthn {
                rp_id: "localhost".into(),
                rp_name: "Janua".into(),
                origins: vec!["http://localhost:3000".into()],
                ..Webauthn::default()
            },
            oauth: BTreeMap::new(),
            sections: Sections::default(),
            mail: Mail::default(),
            branding: Branding::default(),
            texts: Catalogue::default(),
            applications: Applications::default(),
            sms: Sms::default(),
            audit_retention_days: DEFAULT_RETENTION_DAYS,
        }
    }
}

impl Settings {
    /// Applies the tenant's changes to the deployment's defaults.
    pub fn with(&self, changes: &str) -> Result<Self, RequestError> {
        let changes = serde_json::from_str(changes)
            .map_err(|error| RequestError::unavailable(format!("stored settings: {error}")))?;
        self.merged(&changes)
    }

    /// Applies a merge patch and validates the result.
    pub fn merged(&self, patch: &Value) -> Result<Self, RequestError> {
        if !patch.is_object() {
            return Err(RequestError::field("settings", "must be an object"));
        }
        let mut all = serde_json::to_value(self).unwrap_or_default();
        merge(&mut all, patch);
        if all.to_string().len() > MAX_BYTES {
            let rule = format!("must have at most {MAX_BYTES} bytes as JSON");
            return Err(RequestError::field("settings", rule));
        }
        let settings = Self::parse(&all).map_err(|Detail { field, message, .. }| {
            RequestError::field(&format!("settings.{field}"), message)
        })?;
        settings.check()?;
        Ok(settings)
    }

    /// Reads complete settings. The error is about the first value of a wrong type.
    fn parse(all: &Value) -> Result<Self, Detail> {
        let fields = || all.as_object().into_iter().flatten();
        let core = fields().filter(|(name, _)| registry().settings_section(name).is_none());
        let core: Value = core.map(|(name, value)| (name.clone(), value.clone())).collect();
        let core = serde_path_to_error::deserialize(core).map_err(|error| Detail::of_type(&error));
        match (core, Sections::parse(all)) {
            (Ok(core), Ok(sections)) => Ok(Self { sections, ..core }),
            (Err(one), Err(other)) => Err(cmp::min_by_key(one, other, |detail| {
                let section = detail.field.split(['.', '[']).next();
                fields().take_while(|(name, _)| Some(name.as_str()) != section).count()
            })),
            (Err(detail), _) | (_, Err(detail)) => Err(detail),
        }
    }

    /// The lockout policy for failed logins.
    pub fn lockout_policy(&self) -> LockoutPolicy {
        LockoutPolicy {
            attempts: self.lockout.attempts,
            window: Duration::from_secs(self.lockout.window),
            duration: Duration::from_secs(self.lockout.duration),
        }
    }

    /// The lockout policy for wrong codes of a second factor. It is the tenant's policy, limited to
    /// `CODES_A_DAY`, because a code has only six digits.
    pub fn second_factor_policy(&self) -> LockoutPolicy {
        const CODES_A_DAY: u32 = 500;
        let configured = self.lockout_policy();
        let attempts = match configured.attempts {
            0 => CODES_A_DAY,
            configured => configured.min(CODES_A_DAY),
        };
        let min_window = Duration::from_secs(24 * 3600) * attempts / CODES_A_DAY;
        let window = configured.window.max(min_window);
        let duration = configured.duration.max(min_window);
        LockoutPolicy { attempts, window, duration }
    }
}

mod applications;
mod branding;
mod catalogues;
mod checks;
mod group_mapping;
mod mail;
mod policy;
pub mod redirect;
mod secrets;
mod sections;
#[cfg(test)]
mod tests;
mod webauthn;
