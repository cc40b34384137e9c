//! The settings for logins and registrations, and their validation.

use janua_state::frame::view::View;
use janua_state::identity::groups::{Group, GroupId, Scope};
use janua_state::identity::login_policy::normalize_domain;
use serde::{Deserialize, Serialize};

use super::Settings;
use crate::error::RequestError;

/// Maximum length of `terms.version`, in characters.
pub const MAX_TERMS_VERSION: usize = 256;

/// Maximum number of entries in a list of `login`. Each refresh reads them.
const MAX_ENTRIES: usize = 100;

/// Maximum number of `defaultGroupIds`.
const MAX_DEFAULT_GROUPS: usize = 20;

/// The email domains that users may choose. At most one list is set.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RegistrationDomains {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deny: Option<Vec<String>>,
}

/// The need for a proof of work.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BotProtection {
    #[default]
    Off,
    /// A proof is needed while the tenant receives many requests.
    Adaptive,
    Always,
}

impl Settings {
    /// True if a person who registers signs in only after verifying the email address.
    pub fn verifies_registrations(&self) -> bool {
        self.require_verified_email || self.registration_domains.allow.is_some()
    }

    /// Rejects a new entry of `defaultGroupIds` or `login.mfaGroupIds` that would apply to nobody.
    pub fn check_listed_groups(&self, old: &Self, view: &View<'_>) -> Result<(), RequestError> {
        let added = self.default_group_ids.iter().filter(|id| !old.default_group_ids.contains(id));
        for id in added.filter_map(|id| id.parse::<GroupId>().ok()) {
            if let Some(rule) = view.refusal_of_members(id)? {
                return Err(RequestError::field("settings.defaultGroupIds", rule));
            }
        }
        let added =
            self.login.mfa_group_ids.iter().filter(|id| !old.login.mfa_group_ids.contains(id));
        for id in added.filter_map(|id| id.parse::<GroupId>().ok()) {
            if !view.contains::<Group>((Scope::Tenant, id))? {
                return Err(RequestError::field(
                    "settings.login.mfaGroupIds",
                    format!("{id} is no group of the tenant"),
                ));
            }
        }
        Ok(())
    }

    pub(super) fn check_policy(&self) -> Result<(), RequestError> {
        let invalid =
            |name, rule: &str| Err(RequestError::field(&format!("settings.{name}"), rule));
        let login = &self.login;
        let RegistrationDomains { allow, deny } = &self.registration_domains;
        if !(1..=MAX_ENTRIES).contains(&login.methods.len()) {
            return invalid("login.methods", "must name at least one method, and each only once");
        }
        for (name, groups, max) in [
            ("login.mfaGroupIds", &login.mfa_group_ids, MAX_ENTRIES),
            ("defaultGroupIds", &self.default_group_ids, MAX_DEFAULT_GROUPS),
        ] {
            if groups.len() > max || groups.iter().any(|id| id.parse::<GroupId>().is_err()) {
                return invalid(name, &format!("must be at most {max} ids of groups"));
            }
        }
        if self.terms.current().is_some_and(|version| version.chars().count() > MAX_TERMS_VERSION) {
            return invalid(
                "terms.version",
                &format!("must have at most {MAX_TERMS_VERSION} characters"),
            );
        }
        if allow.is_some() && deny.is_some() {
            return invalid(
                "registrationDomains",
                "must have `allow` or `deny`; set the other one to null",
            );
        }
        if allow.iter().chain(deny).flatten().any(|domain| normalize_domain(domain).is_none()) {
            return invalid(
                "registrationDomains",
                "must list domains such as example.com, without wildcards",
            );
        }
        Ok(())
    }
}
