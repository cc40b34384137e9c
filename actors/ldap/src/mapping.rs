//! The mapping of raw entries to users and groups.

use std::collections::BTreeMap;

use janua_base::email::EmailAddress;
use janua_base::timestamp::Timestamp;
use janua_base::username::Username;
use janua_ldap_state::groups::GroupEntry;
use janua_ldap_state::{Entry, EntryProblem, Preset, Settings, time_digits};
use janua_state::identity::users::{Changes, MAX_METADATA_BYTES};

use crate::client::RawEntry;
use crate::uid::UID;

/// The attribute with the name of a group.
pub(crate) const GROUP_NAME: &str = "cn";

/// Maximum size of an id, and of the name of a group.
const MAX_KEY_BYTES: usize = 256;

/// Maximum length of a given or family name.
const MAX_NAME_CHARS: usize = 100;

/// The bit of `userAccountControl` for a disabled account.
const ACCOUNT_DISABLE: u64 = 2;

/// Milliseconds from 1601, when the time of Active Directory begins, to 1970.
const WINDOWS_EPOCH_MS: u64 = 11_644_473_600_000;

/// The date in `pwdAccountLockedTime` with which an administrator locks an entry: `000001010000Z`.
///
/// Decision: any other date is ignored. It follows wrong passwords, so a stranger could suspend the account.
const PERMANENT_LOCK: &str = "00000101";

/// The attribute in which OpenLDAP's overlay ppolicy records the last change of a password.
const PPOLICY_CHANGE: &str = "pwdChangedTime";

/// The attributes for a disabled account, for its expiry, and for the last change of its password.
const fn status_attributes(preset: Preset) -> [&'static str; 3] {
    match preset {
        Preset::ActiveDirectory => ["userAccountControl", "accountExpires", "pwdLastSet"],
        Preset::FreeIpa => ["nsAccountLock", "krbPrincipalExpiration", "krbLastPwdChange"],
        Preset::OpenLdap => ["pwdAccountLockedTime", "pwdEndTime", PPOLICY_CHANGE],
    }
}

/// The attributes for a password that must change, and for its expiry. Active Directory rejects the bind instead.
const PASSWORD_STATUS: [&str; 2] = ["pwdReset", "krbPasswordExpiration"];

/// The attributes of a user that a search requests, in a cluster with this data version.
pub(crate) fn user_attributes(settings: &Settings, version: u16) -> Vec<&str> {
    let names = &settings.attributes;
    let fixed = [&names.id, &names.username, &names.email, &names.first_name, &names.last_name];
    let mut all: Vec<&str> = status_attributes(settings.preset).into();
    // Data version 3 would take each first value for a change, and sign all users out.
    all.retain(|name| version >= 4 || *name != PPOLICY_CHANGE);
    all.extend(fixed.into_iter().chain(names.app_metadata.values()).map(String::as_str));
    if settings.preset != Preset::ActiveDirectory {
        all.extend(PASSWORD_STATUS.into_iter().chain([UID]));
    }
    all.sort_unstable();
    all.dedup();
    all
}

/// True for a password that is temporary or has expired. Many servers still accept its bind.
pub(crate) fn has_expired_password(raw: &RawEntry, now: Timestamp) -> bool {
    let [reset, expires] = PASSWORD_STATUS.map(|name| raw.texts(name).next().unwrap_or_default());
    reset.eq_ignore_ascii_case("true") || has_passed(expires, now)
}

/// Maps the entry of a user. Of several values, the first valid one counts.
///
/// Invariant: only a bad id makes an entry invalid, and other bad values are dropped. Users can often edit
/// those attributes, and could otherwise make the synchronization skip their entry and so escape a
/// suspension.
pub(crate) fn user(
    raw: &RawEntry,
    settings: &Settings,
    now: Timestamp,
) -> Result<Entry, EntryProblem> {
    let names = &settings.attributes;
    let name = |attribute: &str| -> Option<String> {
        let text = raw.texts(attribute).next()?.trim();
        Some(text.chars().filter(|one| !one.is_control()).take(MAX_NAME_CHARS).collect())
    };
    let (is_disabled, password_changed) = status(raw, settings.preset, now);
    Ok(Entry {
        id: id(raw, settings)?,
        username: raw
            .texts(&names.username)
            .find_map(|text| text.parse::<Username>().ok())
            .map(String::from),
        email: raw
            .texts(&names.email)
            .find_map(EmailAddress::asserted)
            .map(|email| email.to_string()),
        profile: Changes::of_names(name(&names.first_name), name(&names.last_name)),
        app_metadata: metadata(raw, &names.app_metadata),
        is_disabled,
        password_changed,
    })
}

/// Maps the entry of a group.
pub(crate) fn group(raw: &RawEntry, settings: &Settings) -> Result<GroupEntry, EntryProblem> {
    let is_name = |name: &&str| name.len() <= MAX_KEY_BYTES && !name.contains(char::is_control);
    let name = raw.texts(GROUP_NAME).find(is_name).unwrap_or_default();
    Ok(GroupEntry { id: id(raw, settings)?, name: name.trim().into() })
}

fn id(raw: &RawEntry, settings: &Settings) -> Result<Vec<u8>, EntryProblem> {
    match raw.values(&settings.attributes.id) {
        [id] if (1..=MAX_KEY_BYTES).contains(&id.len()) => Ok(id.clone()),
        _ => Err(EntryProblem::InvalidId),
    }
}

/// Returns true for a disabled or expired account, and a number that grows with each change of its password.
fn status(raw: &RawEntry, preset: Preset, now: Timestamp) -> (bool, u64) {
    let names = status_attributes(preset);
    let [flag, expires, changed] = names.map(|name| raw.texts(name).next().unwrap_or_default());
    if preset == Preset::ActiveDirectory {
        let number = |text: &str| text.parse::<u64>().unwrap_or_default();
        let has_expired =
            (1..=(now.unix_ms() + WINDOWS_EPOCH_MS) * 10_000).contains(&number(expires));
        return (number(flag) & ACCOUNT_DISABLE != 0 || has_expired, number(changed));
    }
    let is_locked = flag.eq_ignore_ascii_case("true") || flag.starts_with(PERMANENT_LOCK);
    (is_locked || has_passed(expires, now), time_digits(changed))
}

fn has_passed(time: &str, now: Timestamp) -> bool {
    (1..=time_digits(&now.to_string())).contains(&time_digits(time))
}

/// Reads the values for `appMetadata`, the smallest attribute first. It stops once they exceed the size that an account accepts.
fn metadata(raw: &RawEntry, names: &BTreeMap<String, String>) -> BTreeMap<String, Vec<String>> {
    let mut all = BTreeMap::new();
    let mut size = 0;
    let mut names: Vec<_> = names.iter().collect();
    names.sort_by_cached_key(|(_, name)| raw.texts(name).map(|text| text.len() + 2).sum::<usize>());
    for (key, attribute) in names {
        let mut values = Vec::new();
        for text in raw.texts(attribute) {
            if size <= MAX_METADATA_BYTES {
                values.push(text[..text.floor_char_boundary(MAX_METADATA_BYTES)].to_owned());
            }
            size += text.len() + 2;
        }
        // Replicas of a directory return the values in different orders.
        values.sort();
        all.insert(key.clone(), values);
    }
    all
}
