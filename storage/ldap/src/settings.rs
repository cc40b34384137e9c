//! The settings of a connection, and the presets that supply their defaults.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The product of a directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Preset {
    ActiveDirectory,
    OpenLdap,
    FreeIpa,
}

/// The attributes of a person that may have several values in Active Directory, besides those that begin with `other`.
const LISTS_OF_ACTIVE_DIRECTORY: &str = "altSecurityIdentities businessCategory carLicense \
    departmentNumber directReports labeledURI managedObjects memberOf o objectClass ou \
    postalAddress postOfficeBox preferredDeliveryMethod proxyAddresses roomNumber secretary \
    seeAlso serialNumber servicePrincipalName showInAddressBook uid url";

/// The attributes of a person that have one value in the standard schemas (RFC 4519, 2307, 2798) and in FreeIPA.
const SINGLE_VALUES: &str = "c createTimestamp creatorsName dc displayName employeeNumber entryDN \
    entryUUID gecos gidNumber homeDirectory ipaUniqueID krbCanonicalName krbLastPwdChange \
    krbPasswordExpiration krbPrincipalExpiration loginShell modifiersName modifyTimestamp \
    nsUniqueId preferredDeliveryMethod preferredLanguage pwdChangedTime uidNumber";

impl Preset {
    /// True if the product's schema lets an attribute have several values.
    pub fn is_multi_valued(self, attribute: &str) -> bool {
        let name = attribute.split(';').next().unwrap_or_default().to_ascii_lowercase();
        let is_in = |list: &str| list.split(' ').any(|one| one.eq_ignore_ascii_case(&name));
        match self {
            Self::ActiveDirectory => name.starts_with("other") || is_in(LISTS_OF_ACTIVE_DIRECTORY),
            Self::OpenLdap | Self::FreeIpa => !is_in(SINGLE_VALUES),
        }
    }
}

/// The values of a connection that a server sets, except the password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    pub name: String,
    pub preset: Preset,
    /// Replicas of one directory, in the order of preference.
    pub urls: Vec<String>,
    /// Certificate authorities of the servers, as PEM.
    pub ca_certificate: Option<String>,
    /// Name of the service account, which searches.
    pub bind_dn: String,
    pub users: Search,
    pub groups: Option<Search>,
    pub attributes: Attributes,
    /// True if the email addresses of entries are verified.
    pub trust_email: bool,
    /// Seconds between two runs.
    pub sync_interval: u32,
    /// Seconds for which passkeys and renewals work without a confirmation by the directory.
    pub max_staleness: u32,
    pub enabled: bool,
}

/// The entries of a subtree that match a filter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Search {
    pub base_dn: String,
    /// A filter in the syntax of RFC 4515.
    pub filter: String,
}

/// The names of the attributes from which the fields of an account come.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attributes {
    /// The permanent id of users and groups.
    pub id: String,
    pub username: String,
    pub email: String,
    pub first_name: String,
    pub last_name: String,
    /// Keys of `appMetadata`, each with its attribute.
    pub app_metadata: BTreeMap<String, String>,
}

impl Settings {
    /// The defaults of a preset. Values without a default are empty.
    pub fn of(preset: Preset) -> Self {
        let (users, groups, id, username) = match preset {
            Preset::ActiveDirectory => (
                "(&(objectCategory=person)(objectClass=user))",
                "(objectClass=group)",
                "objectGUID",
                "sAMAccountName",
            ),
            Preset::OpenLdap => (
                "(objectClass=inetOrgPerson)",
                "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))",
                "entryUUID",
                "uid",
            ),
            Preset::FreeIpa => {
                ("(objectClass=inetOrgPerson)", "(objectClass=ipaUserGroup)", "ipaUniqueID", "uid")
            }
        };
        let search = |filter: &str| Search { base_dn: String::new(), filter: filter.into() };
        Self {
            name: String::new(),
            preset,
            urls: Vec::new(),
            ca_certificate: None,
            bind_dn: String::new(),
            users: search(users),
            groups: Some(search(groups)),
            attributes: Attributes {
                id: id.into(),
                username: username.into(),
                email: "mail".into(),
                first_name: "givenName".into(),
                last_name: "sn".into(),
                app_metadata: BTreeMap::new(),
            },
            trust_email: false,
            sync_interval: 600,
            max_staleness: 86_400,
            enabled: true,
        }
    }

    /// Changes the preset, and the values that have come from the former one.
    pub fn change_preset(&mut self, preset: Preset) {
        let old = Self::of(self.preset);
        let new = Self::of(preset);
        let follow = |value: &mut String, old: String, new: String| {
            if *value == old {
                *value = new;
            }
        };
        follow(&mut self.users.filter, old.users.filter, new.users.filter);
        follow(&mut self.attributes.id, old.attributes.id, new.attributes.id);
        follow(&mut self.attributes.username, old.attributes.username, new.attributes.username);
        if let (Some(groups), Some(old), Some(new)) = (&mut self.groups, old.groups, new.groups) {
            follow(&mut groups.filter, old.filter, new.filter);
        }
        self.preset = preset;
    }

    /// True if both send the password of the same service account to the same servers.
    pub fn has_same_receiver(&self, other: &Self) -> bool {
        self.urls == other.urls
            && self.bind_dn == other.bind_dn
            && self.ca_certificate == other.ca_certificate
    }
}
