//! Types of records, and the keys under which a shard stores them.
//!
//! A key is `tenant number · kind · rest`. A tenant is one range of its shard, and the records of one type
//! are one range of the tenant. A kind below 255 takes one byte; any other takes the byte 255 and two more.

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, TenantNumber};
use janua_base::key_part::KeyPart;
use janua_base::timestamp::Timestamp;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::definition::Define;

/// First byte of a kind that takes three bytes. It sorts behind the short kinds.
const LONG_KIND: u8 = u8::MAX;

/// The limit of the records of one type. A name of a rate limit is a key of `[limits]` in `cluster.toml`.
///
/// Invariant: each record type declares what limits its number, and only the backend may add records without
/// a limit. Otherwise one forgotten limit would let any user fill the disk. `testing/bound_checks.rs` checks
/// the declarations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bound {
    /// Only servers add records.
    Servers,
    /// A tenant has one record.
    Single,
    /// An owner has at most this number of records. Their keys begin with its id.
    Count(usize),
    /// This setting limits the number of records of an owner.
    Setting(&'static str),
    /// Each record of the type with this name causes a small, fixed number of records.
    Per(&'static str),
    /// The records count for the storage quota of an organization.
    Quota,
    /// The records expire, and one of these rate limits counts the request that adds one.
    Expiry(&'static [&'static str]),
    /// The records remain, and one of these rate limits counts the request that adds one.
    Rate(&'static [&'static str]),
    /// A record is an entry of the expiry index, or belongs to a background job. It ends with its work.
    Index,
}

impl Bound {
    /// True if the records accumulate. Others expire, or follow from a lasting record.
    pub const fn is_lasting(self) -> bool {
        match self {
            Self::Servers | Self::Count(_) | Self::Quota | Self::Rate(_) => true,
            Self::Single | Self::Setting(_) | Self::Per(_) | Self::Expiry(_) | Self::Index => false,
        }
    }
}

/// The part of an organization's storage quota that one record takes.
#[derive(Debug, Clone, Copy)]
pub struct QuotaShare {
    pub organization: OrganizationId,
    pub bytes: usize,
}

/// The treatment of the records of a type when one tenant is restored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Restoration {
    Restored,
    /// They end with any restore, so the backup of a tenant omits them.
    Omitted,
    /// Each is a credential whose secret contains the tenant's number. They end unless the tenant returns to its own
    /// cluster and id. The report counts them under this name.
    Credential(&'static str),
    /// They queue or authorize calls to other servers. A copy under another id drops them.
    Queue,
    /// They belong to API keys, which end like credentials. A replaced tenant keeps its present ones.
    ApiKey,
    /// A replaced tenant keeps its present ones.
    Status,
}

impl Restoration {
    /// True if a replaced tenant keeps its present records.
    pub fn is_kept(self) -> bool {
        matches!(self, Self::ApiKey | Self::Status)
    }
}

/// A type of record.
pub trait Record: Serialize + DeserializeOwned {
    /// Number of the type in keys. A released number is never reused.
    ///
    /// The erasure of a tenant follows the order of keys: records that grant access to it have the
    /// lowest numbers.
    const KIND: u16;

    /// The limit of these records. It has no default, so that no type can omit it.
    const BOUND: Bound;

    /// Version of the encoding. A change that [tagged fields](codec::Since) cannot express needs the next one.
    const VERSION: u8 = 1;

    /// True for single-use records, and for the messages that contain them. A restored cluster may
    /// have lost the record of their use, and therefore deletes them.
    const SINGLE_USE: bool = false;

    /// True if the expiry erases something that a new login or request does not bring back, such as events or a key.
    /// It then waits while the date is in doubt, and in a restored cluster that is not resumed.
    const LASTING: bool = false;

    /// The treatment of these records when one tenant is restored.
    const RESTORATION: Restoration =
        if Self::SINGLE_USE { Restoration::Omitted } else { Restoration::Restored };

    /// True if the key begins with the organization to which the record belongs. The record is removed with it.
    const OF_ORGANIZATION: bool = false;

    /// The definitions in a record, if a configuration document can describe it.
    const DEFINE: Option<Define<Self>> = None;

    /// Identifies a record among those of its type and tenant.
    type Key<'a>: KeyPart;

    /// Encodes the record.
    ///
    /// Invariant: a record that fits its previous version is encoded as that version. During a rolling
    /// upgrade, old and new nodes would otherwise write different bytes for the same log entry, and their
    /// replicas would diverge.
    fn encode(&self) -> Result<Vec<u8>, StorageError> {
        codec::encode_version(Self::VERSION, self)
    }

    /// Decodes a record of an earlier version.
    fn decode_previous(version: u8, _bytes: &[u8]) -> Result<Self, StorageError> {
        Err(codec::newer("a record", version, Self::VERSION))
    }

    /// The share of an encoded record with [`Bound::Quota`]. By default, its key begins with the organization.
    fn quota_share(key: &[u8], value: &[u8]) -> Result<Option<QuotaShare>, StorageError> {
        let organization = rest_of(key).first_chunk().copied().map(OrganizationId::from_bytes);
        Ok(organization
            .map(|organization| QuotaShare { organization, bytes: key.len() + value.len() }))
    }

    /// Time from which [`Self::on_expiry`] is due.
    fn expires(&self) -> Option<Timestamp> {
        None
    }

    /// Handles the expiry, by default with a removal. A timer does its work here, and then deletes itself or stores
    /// its next time.
    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        self.remove(context, key)
    }

    /// Removes the record and its dependent data: after its expiry, with its person or organization, or in a
    /// restore. A record that remains afterwards is removed in several steps.
    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        context.delete_key(key.to_vec());
        Ok(())
    }
}

/// Decodes a record of any version.
pub fn decode<R: Record>(bytes: &[u8]) -> Result<R, StorageError> {
    let version = codec::version_of(bytes)?;
    if version == R::VERSION {
        codec::decode_version(version, bytes)
    } else {
        R::decode_previous(version, bytes)
    }
}

/// Key of one record.
pub fn key<R: Record>(tenant: TenantNumber, key: R::Key<'_>) -> Vec<u8> {
    range::<R>(tenant, key)
}

/// Prefix of the keys of all records of a type that begin with these parts.
pub fn range<R: Record>(tenant: TenantNumber, parts: impl KeyPart) -> Vec<u8> {
    let mut key = kind_range(tenant, R::KIND);
    parts.append(&mut key);
    key
}

/// Prefix of the keys of all records of a type.
pub fn kind_range(tenant: TenantNumber, kind: u16) -> Vec<u8> {
    let mut key = Vec::with_capacity(48);
    key.extend_from_slice(&tenant.0.to_be_bytes());
    match u8::try_from(kind) {
        Ok(short) if short != LONG_KIND => key.push(short),
        _ => (LONG_KIND, kind.to_be_bytes()).append(&mut key),
    }
    key
}

/// Prefix of the keys of all records of a tenant.
pub fn all_of(tenant: TenantNumber) -> Vec<u8> {
    tenant.0.to_be_bytes().to_vec()
}

/// Part of a key behind its tenant. A record refers to another one by this part, so that its tenant can change its number.
pub fn without_tenant(key: &[u8]) -> &[u8] {
    key.get(size_of::<u32>()..).unwrap_or_default()
}

/// The complete key for a part that [`without_tenant`] has returned.
pub fn in_tenant(tenant: TenantNumber, part: &[u8]) -> Vec<u8> {
    [&tenant.0.to_be_bytes(), part].concat()
}

/// Tenant and kind of a record, by its key.
pub fn type_of(key: &[u8]) -> Option<(TenantNumber, u16)> {
    split(key).map(|(tenant, kind, _)| (tenant, kind))
}

/// Part of a key behind tenant and kind.
pub fn rest_of(key: &[u8]) -> &[u8] {
    split(key).map(|(_, _, rest)| rest).unwrap_or_default()
}

fn split(key: &[u8]) -> Option<(TenantNumber, u16, &[u8])> {
    let (number, rest) = key.split_first_chunk()?;
    let (kind, rest) = match rest {
        [LONG_KIND, high, low, rest @ ..] => (u16::from_be_bytes([*high, *low]), rest),
        [] | [LONG_KIND, ..] => return None,
        [short, rest @ ..] => (u16::from(*short), rest),
    };
    Some((TenantNumber(u32::from_be_bytes(*number)), kind, rest))
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    /// A type as the first release has written it.
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct FirstNote {
        text: String,
    }

    impl Record for FirstNote {
        const KIND: u16 = 255;
        const BOUND: Bound = Bound::Servers;
        type Key<'a> = u64;
    }

    /// The same type with a new field.
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Note {
        text: String,
        color: Option<u32>,
    }

    impl Record for Note {
        const KIND: u16 = 255;
        const BOUND: Bound = Bound::Servers;
        const VERSION: u8 = 2;
        type Key<'a> = u64;

        fn encode(&self) -> Result<Vec<u8>, StorageError> {
            match self.color {
                Some(_) => codec::encode_version(Self::VERSION, self),
                None => FirstNote { text: self.text.clone() }.encode(),
            }
        }

        fn decode_previous(_: u8, bytes: &[u8]) -> Result<Self, StorageError> {
            let FirstNote { text } = decode(bytes)?;
            Ok(Self { text, color: None })
        }
    }

    #[test]
    fn a_record_that_gains_a_field_reads_what_the_previous_version_has_written() {
        let first = FirstNote { text: "text".into() }.encode().expect("encodes");
        let note: Note = decode(&first).expect("decodes");
        assert_eq!(note, Note { text: "text".into(), color: None });
        assert_eq!(note.encode().expect("encodes"), first, "nodes of both versions agree");
        let colored = Note { color: Some(3), ..note };
        let bytes = colored.encode().expect("encodes");
        assert_eq!(decode::<Note>(&bytes).expect("decodes"), colored);
        assert!(matches!(
            decode::<FirstNote>(&bytes),
            Err(StorageError::Newer { found: 2, known: 1, .. })
        ));
    }

    #[test]
    fn every_kind_has_its_own_range_in_the_order_of_the_numbers() {
        let tenant = TenantNumber(1);
        for kind in 1..=u16::MAX {
            let previous = kind_range(tenant, kind - 1);
            let range = kind_range(tenant, kind);
            assert!(previous < range && !range.starts_with(&previous), "{kind}");
            assert_eq!(range.len(), if kind < 255 { 5 } else { 7 });
            let key = [range, vec![255, 7]].concat();
            assert_eq!((type_of(&key), rest_of(&key)), (Some((tenant, kind)), &[255, 7][..]));
        }
    }

    #[test]
    fn keys_sort_like_the_values_in_them() {
        let tenants = [TenantNumber(1), TenantNumber(256)];
        let keys: Vec<_> = tenants
            .into_iter()
            .flat_map(|tenant| [1, 255, 256].map(|number| key::<Note>(tenant, number)))
            .collect();
        assert!(keys.is_sorted());
        assert_eq!(type_of(&keys[0]), Some((TenantNumber(1), 255)));
        assert_eq!(rest_of(&keys[0]), 1_u64.to_be_bytes());
    }
}
