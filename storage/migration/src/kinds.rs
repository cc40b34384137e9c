//! The treatment of each kind of record of data versions 1 and 2.
//!
//! Invariant: a kind that is not listed here is an error. Copying it by default would store bytes that no type decodes,
//! and dropping it would lose data.

use janua_base::error::StorageError;
use janua_state::cluster::restores::check_record;
use janua_state::features::upstream::{Flow, LoginCode, PendingLink};
use janua_state::frame::one_time_token::OneTimeToken;
use janua_state::frame::record;
use janua_state::identity::sessions::Login;

use crate::formats::{accounts, applications, cluster, organizations, outcomes, recode};

/// Key and value of a record.
pub type Entry = (Vec<u8>, Vec<u8>);

/// The treatment of the records of one kind.
pub enum Treatment {
    /// Key and value keep their bytes.
    Copied,
    /// The function returns the new value.
    Converted(fn(&[u8]) -> Result<Vec<u8>, StorageError>),
    /// The function returns the new key and value, or `None` for a record that is dropped.
    Selected(fn(Entry) -> Result<Option<Entry>, StorageError>),
    Dropped,
}

/// Returns the treatment of a kind; `None` for a kind that neither version has.
pub fn treatment(kind: u16) -> Option<Treatment> {
    use Treatment::{Converted, Copied, Dropped, Selected};
    Some(match kind {
        1..=10 | 12 | 15..=19 | 21 | 24 | 26 | 28 | 33..=35 | 37..=39 | 41 | 42 | 44..=48 | 51 => {
            Copied
        }
        54 | 56 | 57 | 65 | 68 | 69 | 72 | 74 | 80..=88 | 90..=94 | 100 | 101 | 103..=107 => Copied,
        110 | 111 | 113 | 118 | 120 | 130..=136 | 138 | 142 | 147 | 150 | 152..=154 => Copied,
        160..=164 | 168 | 170..=172 | 175..=177 | 179 | 181 | 187..=190 | 192..=198 => Copied,
        201
        | 203..=205
        | 207..=211
        | 213..=227
        | 231
        | 232
        | 234..=239
        | 241
        | 242
        | 246
        | 248
        | 249 => Copied,
        251 | 252 | 254 | 270 | 271 | 283 | 289 | 290 | 292 | 293 | 300..=302 | 305 | 310 => Copied,
        315 | 325 | 400 | 402 | 420..=422 | 500..=503 => Copied,

        20 => Converted(recode::<accounts::Session>),
        22 => Converted(recode::<organizations::Member>),
        23 => Converted(recode::<organizations::Organization>),
        25 => Converted(recode::<organizations::Role>),
        27 => Converted(recode::<organizations::Memberships>),
        29 => Converted(recode::<organizations::MemberCounts>),
        30 => Converted(recode::<organizations::Invitation>),
        31 => Converted(organizations::permission),
        32 => Converted(recode::<accounts::User>),
        36 => Converted(recode::<accounts::Factors>),
        40 => Converted(recode::<accounts::Identity>),
        43 => Converted(recode::<accounts::StoredTokens>),
        53 => Converted(recode::<organizations::Connection>),
        55 => Converted(recode::<organizations::Domain>),
        58 => Converted(recode::<organizations::TestLogin>),
        64 => Converted(outcomes::convert),
        67 => Converted(recode::<accounts::Message>),
        73 => Converted(recode::<Vec<accounts::DeviceToken>>),
        102 => Converted(recode::<organizations::Group>),
        137 => Converted(recode::<organizations::TenantRole>),
        165 => Converted(recode::<cluster::HostCertificate>),
        167 => Converted(recode::<cluster::TenantDomain>),
        169 => Converted(recode::<cluster::TenantHost>),
        174 => Converted(recode::<organizations::DirectoryState>),
        180 => Converted(cluster::backup_history),
        200 => Converted(recode::<applications::Client>),
        206 => Converted(recode::<applications::Grant>),
        212 => Converted(recode::<applications::Family>),
        229 => Converted(organizations::tenant_rules),
        233 => Converted(cluster::own_texts),
        287 => Converted(recode::<organizations::CustomRoleOrigin>),
        288 => Converted(recode::<organizations::OrganizationOrigin>),
        401 => Converted(recode::<accounts::LdapEntry>),

        14 => Selected(job),
        66 => Selected(token),
        247 => Selected(applications::listed_client),

        // The agreed version and that of a shard. Without these records, both are 3.
        11 | 13 => Dropped,
        // The demotions of former members, and the keys of their digests. `roles` reads them for the last time.
        126 | 143 => Dropped,
        // The list of users has other keys, and `derived` builds it again.
        173 => Dropped,
        // The placement of replicas on the former nodes.
        191 => Dropped,
        // The digests by which imports merged. Imports compare the values now.
        285 | 286 => Dropped,
        // The chain of increments, which no new entry can continue.
        326 => Dropped,
        _ => return None,
    })
}

/// Converts one record, and verifies that the present type decodes the result. `None` for a record that is dropped.
pub fn convert(key: &[u8], value: &[u8]) -> Result<Option<Entry>, StorageError> {
    let invalid = || StorageError::Damaged("an invalid key".into());
    let (tenant, kind) = record::type_of(key).ok_or_else(invalid)?;
    let convert = || {
        let unknown = || StorageError::Damaged("neither version has this kind".into());
        let entry = match treatment(kind).ok_or_else(unknown)? {
            Treatment::Copied => Some((key.to_vec(), value.to_vec())),
            Treatment::Converted(convert) => Some((key.to_vec(), convert(value)?)),
            Treatment::Selected(select) => select((key.to_vec(), value.to_vec()))?,
            Treatment::Dropped => None,
        };
        if let Some((key, value)) = &entry {
            check_record(key, value)?;
        }
        Ok(entry)
    };
    convert().map_err(|error: StorageError| {
        StorageError::Damaged(format!("a record of kind {kind} in tenant {}: {error}", tenant.0))
    })
}

/// Drops the jobs whose work the migration does itself. The queue skips an entry whose job is missing.
fn job((key, value): Entry) -> Result<Option<Entry>, StorageError> {
    const REMAPPING: u8 = 7;
    const SEAT_INDEXING: u8 = 31;
    let is_done = matches!(record::rest_of(&key).first(), Some(&(REMAPPING | SEAT_INDEXING)));
    Ok((!is_done).then_some((key, value)))
}

/// Drops unfinished logins, which last a few minutes. Links, codes and invitations in emails stay valid.
fn token((key, value): Entry) -> Result<Option<Entry>, StorageError> {
    let token: OneTimeToken = record::decode(&value)?;
    let is_login = token.is::<Login>()
        || token.is::<Flow>()
        || token.is::<LoginCode>()
        || token.is::<PendingLink>();
    Ok((!is_login).then_some((key, value)))
}
