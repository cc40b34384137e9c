//! The policy of a tenant for logins and registrations: the part of its settings that `apply` enforces.
//!
//! Invariant: the policy is derived from the stored settings alone, and a missing value has the default of
//! its type. If a node's configuration file supplied defaults, replicas could apply the same login
//! differently.

use janua_base::email::EmailAddress;
use janua_base::error::StorageError;
use janua_base::named_enum;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::groups::GroupId;
use crate::identity::organizations::IdleLimit;
use crate::identity::sessions::Method;
use crate::identity::single_sign_on::domain_of;
use crate::identity::users::{AccountSettings, User};

/// The rules for the logins of a tenant. A tenant with the defaults has no record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct LoginPolicy {
    pub login: LoginSettings,
    pub registration: Registration,
    pub account: AccountSettings,
    /// The groups that a new account joins.
    pub default_group_ids: Vec<String>,
    pub terms: Terms,
    pub usernames: Usernames,
    pub impersonation: ImpersonationSettings,
    /// True if a login requires a verified address.
    pub require_verified_email: bool,
    /// The names of the providers with `trustMfa`.
    pub mfa_providers: Vec<String>,
    /// The names of the providers whose `registration` is `open`.
    pub open_providers: Vec<String>,
    /// True if `passwords.reset` is off.
    pub is_reset_disabled: bool,
}

impl Record for LoginPolicy {
    const KIND: u16 = 220;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The section `login` of the settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct LoginSettings {
    /// The enabled methods.
    pub methods: Vec<LoginMethod>,
    pub mfa: MfaPolicy,
    /// The groups whose members need a second factor.
    pub mfa_group_ids: Vec<String>,
    /// Days for which a device token may replace the second factor.
    pub remember_mfa_days: u32,
    /// True if a login without a known device token sends a mail.
    pub notify_new_device: bool,
}

impl Default for LoginSettings {
    fn default() -> Self {
        Self {
            methods: LoginMethod::ALL.into(),
            mfa: MfaPolicy::Optional,
            mfa_group_ids: Vec::new(),
            remember_mfa_days: 0,
            notify_new_device: false,
        }
    }
}

named_enum! {
    /// A login method that a tenant can disable. Append-only.
    #[serde(rename_all = "camelCase")]
    LoginMethod {
        Password = "password",
        MagicLink = "magicLink",
        EmailCode = "emailCode",
        Passkey = "passkey",
        /// An identity provider of the tenant, but no connection of an organization.
        Provider = "provider",
    }
}

impl LoginMethod {
    /// The login method of a first factor.
    pub const fn of(method: Method) -> Option<Self> {
        match method {
            Method::Password => Some(Self::Password),
            Method::MagicLink => Some(Self::MagicLink),
            Method::EmailCode => Some(Self::EmailCode),
            Method::Passkey => Some(Self::Passkey),
            Method::Federated => Some(Self::Provider),
            Method::Totp
            | Method::BackupCode
            | Method::ProviderMfa
            | Method::RememberedDevice
            | Method::Impersonation => None,
        }
    }
}

/// The need for a second factor or a passkey. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MfaPolicy {
    Optional,
    Required,
}

/// Policy for the creation of accounts. Append-only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Registration {
    /// Anyone may register.
    #[default]
    Open,
    /// Anyone may register, and a server approves the account.
    Approval,
    /// Only invited users may register.
    Invite,
    /// Registration is disabled.
    Closed,
}

impl Registration {
    /// True if anyone may register.
    pub const fn is_open(self) -> bool {
        matches!(self, Self::Open | Self::Approval)
    }
}

/// The section `usernames` of the settings.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Usernames {
    pub assigned_by: AssignedBy,
    /// True if servers, imports and LDAP may create accounts without an email address.
    pub email_optional: bool,
}

/// The parties that give accounts their usernames. Append-only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AssignedBy {
    #[default]
    Servers,
    /// A person also chooses one, once, at registration.
    Users,
}

/// The section `impersonation` of the settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ImpersonationSettings {
    /// True if servers with the permission may act as users.
    pub enabled: bool,
}

/// The terms of service.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Terms {
    /// The version that each user must accept.
    pub version: Option<String>,
}

impl Terms {
    /// The version that each user must accept. An empty text is none.
    pub fn current(&self) -> Option<&str> {
        self.version.as_deref().filter(|version| !version.is_empty())
    }
}

/// The setting `registrationDomains`, normalized. The list may be long, so it is no part of [`LoginPolicy`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DomainRule {
    Allow(Vec<String>),
    Deny(Vec<String>),
}

impl Record for DomainRule {
    const KIND: u16 = 221;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// A domain as normalized email addresses contain it; `None` if no address can.
pub fn normalize_domain(domain: &str) -> Option<String> {
    let address: EmailAddress = format!("a@{}", domain.trim()).parse().ok()?;
    Some(domain_of(address.as_str()).into())
}

impl LoginPolicy {
    /// True if the method is enabled.
    pub fn allows(&self, method: LoginMethod) -> bool {
        self.login.methods.contains(&method)
    }

    /// True if the user must verify the email address before a login.
    ///
    /// Invariant: a list of allowed domains demands this of each account that a person has registered. Otherwise anybody
    /// could enter by typing an address of such a domain.
    pub(crate) fn lacks_proof_of_address(
        &self,
        view: &View<'_>,
        user: &User,
    ) -> Result<bool, StorageError> {
        Ok(!user.is_verified()
            && (self.require_verified_email
                || (user.may_belong_to_stranger()
                    && view.version()? >= 4
                    && matches!(view.get(())?, Some(DomainRule::Allow(_))))))
    }

    /// The groups in `defaultGroupIds`.
    pub(crate) fn default_groups(&self) -> Vec<GroupId> {
        self.default_group_ids.iter().filter_map(|id| id.parse().ok()).collect()
    }

    /// Derives the records from the tenant's settings.
    pub(super) fn configure(
        context: &mut ApplyContext<'_, '_>,
        settings: &str,
    ) -> Result<(), StorageError> {
        let settings: Value = serde_json::from_str(settings).unwrap_or_default();
        match DomainRule::deserialize(&settings["registrationDomains"]) {
            Ok(mut rule) => {
                let (DomainRule::Allow(domains) | DomainRule::Deny(domains)) = &mut rule;
                *domains = domains.iter().filter_map(|domain| normalize_domain(domain)).collect();
                context.put((), &rule)?;
            }
            Err(_) => context.delete::<DomainRule>(()),
        }
        IdleLimit::configure(context, settings["tokens"]["idleTtl"].as_u64())?;
        let providers_with = |option: &str, value: Value| -> Vec<String> {
            let providers = settings["oauth"].as_object().into_iter().flatten();
            providers
                .filter(|(_, one)| one[option] == value)
                .map(|(name, _)| name.clone())
                .collect()
        };
        let policy = Self {
            mfa_providers: providers_with("trustMfa", true.into()),
            open_providers: providers_with("registration", "open".into()),
            is_reset_disabled: settings["passwords"]["reset"] == false,
            ..Self::deserialize(&settings).unwrap_or_default()
        };
        if policy == Self::default() {
            context.delete::<Self>(());
            return Ok(());
        }
        context.put((), &policy)
    }
}

impl View<'_> {
    /// The rules for the logins of the tenant.
    pub fn login_policy(&self) -> Result<LoginPolicy, StorageError> {
        Ok(self.get(())?.unwrap_or_default())
    }

    /// True if `registrationDomains` admits a normalized email address.
    pub fn accepts_domain_of(&self, email: &str) -> Result<bool, StorageError> {
        let is_listed = |domains: &[String]| domains.iter().any(|one| one == domain_of(email));
        Ok(match self.get(())? {
            None => true,
            Some(DomainRule::Allow(domains)) => is_listed(&domains),
            Some(DomainRule::Deny(domains)) => !is_listed(&domains),
        })
    }
}
