//! Rules for the settings of a connection.

use janua_actors::error::{Detail, REQUIRED, RequestError};
use janua_ldap_state::Settings;
use janua_state::frame::command::Rejection;

use crate::client::{check_certificate, check_dn, check_filter, is_attribute};

/// Attributes that a directory assigns once. Any other could pass to another person.
pub const PERMANENT_IDS: [&str; 5] =
    ["objectGUID", "entryUUID", "ipaUniqueID", "nsUniqueId", "GUID"];

/// Attributes with a password or its hash.
const SECRETS: [&str; 6] = [
    "userPassword",
    "authPassword",
    "unicodePwd",
    "sambaNTPassword",
    "ipaNTHash",
    "krbPrincipalKey",
];

const YEAR: u32 = 365 * 86_400;

type Rule = Result<(), &'static str>;

/// Rejects invalid settings, and names all their invalid fields.
pub(crate) fn check(settings: &Settings) -> Result<(), RequestError> {
    let Settings { name, urls, attributes, .. } = settings;
    let mut details = Vec::new();
    let mut add =
        |field: &str, rule: Rule| details.extend(rule.err().map(|rule| Detail::new(field, rule)));
    add("name", text(name, 200));
    add("urls", require((1..=5).contains(&urls.len()), "must have 1 to 5 URLs"));
    add("urls", urls.iter().try_for_each(|url| text(url, 300)));
    add("bindDn", text(&settings.bind_dn, 1024));
    if let Some(pem) = &settings.ca_certificate {
        add(
            "caCertificate",
            require(pem.len() <= 32 << 10, "is too long").and_then(|()| check_certificate(pem)),
        );
    }
    for (field, search) in [("users", Some(&settings.users)), ("groups", settings.groups.as_ref())]
    {
        let Some(search) = search else { continue };
        let base = &search.base_dn;
        let filter = &search.filter;
        add(&format!("{field}.baseDn"), text(base, 1024).and_then(|()| check_dn(base)));
        add(&format!("{field}.filter"), text(filter, 4096).and_then(|()| check_filter(filter)));
    }
    let rule = "must be objectGUID, entryUUID, ipaUniqueID, nsUniqueId or GUID";
    add("attributes.id", require(is_one_of(&attributes.id, &PERMANENT_IDS), rule));
    add("attributes.username", attribute(&attributes.username));
    add("attributes.email", attribute(&attributes.email));
    add("attributes.firstName", attribute(&attributes.first_name));
    add("attributes.lastName", attribute(&attributes.last_name));
    let mut mapping = attributes.app_metadata.iter();
    add("attributes.appMetadata", require(mapping.len() <= 20, "must have at most 20 keys"));
    add(
        "attributes.appMetadata",
        mapping.try_for_each(|(key, name)| text(key, 64).and(attribute(name))),
    );
    add(
        "syncInterval",
        require((1..=YEAR).contains(&settings.sync_interval), "must be 1 second to 1 year"),
    );
    add("maxStaleness", require(settings.max_staleness <= YEAR, "must be at most 1 year"));
    if details.is_empty() {
        Ok(())
    } else {
        Err(RequestError::Rejected(Rejection::InvalidInput, details))
    }
}

fn text(value: &str, max_length: usize) -> Rule {
    require(!value.trim().is_empty(), REQUIRED)?;
    require(value.chars().count() <= max_length, "is too long")?;
    require(!value.contains(char::is_control), "must have no control characters")
}

fn attribute(name: &str) -> Rule {
    // An OID would be a second name of a password.
    require(is_attribute(name) && !name.contains('.'), "must be the name of an attribute")?;
    let without_options = name.split_once(';').map_or(name, |(base, _)| base);
    require(!is_one_of(without_options, &SECRETS), "must not be a password")
}

fn is_one_of(name: &str, names: &[&str]) -> bool {
    names.iter().any(|one| one.eq_ignore_ascii_case(name))
}

fn require(is_met: bool, rule: &'static str) -> Rule {
    if is_met { Ok(()) } else { Err(rule) }
}
