//! Hosts, certificates and texts of tenants, the history of backups, and the metadata of a tree.

use std::ops::Range;

use janua_base::backup_stamp::BackupStamp;
use janua_base::codec;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{TenantId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_engine::stopped_database::{LogId, Membership};
use janua_state::cluster::backups::{Backup, BackupHistory};
use janua_state::cluster::certificates::OpenOrder;
use janua_state::frame::record::{self, Record};
use janua_state::identity::tenants::{OwnTexts, PublicAddress};
use serde::{Deserialize, Serialize, Serializer};

use super::tagged;

#[derive(Serialize, Deserialize)]
pub struct TreeMeta {
    last_applied: Option<LogId>,
    membership: Membership,
    digest: u128,
    bytes: u64,
    journal: Range<u64>,
    #[serde(deserialize_with = "tagged")]
    saved_bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub struct TenantDomain {
    present: PublicAddress,
    former: Vec<PublicAddress>,
    #[serde(deserialize_with = "tagged")]
    held_urls: Vec<String>,
}

#[derive(Serialize, Deserialize)]
pub struct TenantHost {
    url: String,
    id: TenantId,
    slug: String,
    number: TenantNumber,
    revision: u64,
    #[serde(deserialize_with = "tagged")]
    is_former: bool,
}

#[derive(Serialize, Deserialize)]
pub struct HostCertificate {
    host: String,
    revision: u64,
    issued: Option<IssuedCertificate>,
    order: Option<OpenOrder>,
    due: Timestamp,
    uses_http: bool,
    failures: u32,
    error: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct IssuedCertificate {
    chain: String,
    key: Encrypted,
    received: Timestamp,
    starts: Timestamp,
    expires: Timestamp,
    position: u16,
    #[serde(deserialize_with = "tagged", serialize_with = "authority")]
    authority: Option<String>,
}

/// Data version 1 has not stored the authority. An empty one differs from the configured one, so the certificate is
/// renewed once, and serves until then.
fn authority<S: Serializer>(url: &Option<String>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(url.as_deref().unwrap_or_default())
}

/// Converts the history of backups. Their names have no number, which the number 0 stands for.
///
/// Decision: the location of each backup receives a remark. The schedule then takes none of them for its own, and
/// writes a full backup at once. Otherwise the only backups would need the old program for a whole interval.
pub fn backup_history(value: &[u8]) -> Result<Vec<u8>, StorageError> {
    let (mut backups, last_complete, scheduled): (Vec<Backup>, _, Vec<Timestamp>) =
        codec::decode(value)?;
    for location in backups.iter_mut().filter_map(|backup| backup.location.as_mut()) {
        location.push_str(" (before the migration)");
    }
    let scheduled = scheduled.into_iter().map(|time| BackupStamp { number: 0, time }).collect();
    BackupHistory { backups, last_complete, scheduled, highest: BackupStamp::default() }.encode()
}

/// Removes the texts that no page shows any longer, and renames one. With an unknown key, the tenant could not save
/// its texts again.
pub fn own_texts(value: &[u8]) -> Result<Vec<u8>, StorageError> {
    const REMOVED: [&str; 5] = [
        "audit.mapping_changed",
        "setup.roles_cleared",
        "setup.roles_default",
        "setup.roles_off",
        "setup.roles_unconnected",
    ];
    let OwnTexts(mut texts) = record::decode(value)?;
    texts.retain(|key, _| !REMOVED.contains(&key.as_str()));
    if let Some(text) = texts.remove("console.trial_lead") {
        texts.insert("console.dev_server_lead".into(), text);
    }
    OwnTexts(texts).encode()
}
