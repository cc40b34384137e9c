//! Records of a tenant: its settings, signing keys, status, logos and texts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use janua_base::codec;
use janua_base::encryption::{Encrypted, Key};
use janua_base::error::StorageError;
use janua_base::ids::{TenantId, TenantNumber};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::added_settings;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::definition::{Define, Definition};
use crate::frame::record::{Bound, Record, Restoration};
use crate::frame::view::View;

/// A tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tenant {
    /// Public id of the tenant.
    pub id: TenantId,
    /// Internal number of the tenant.
    pub number: TenantNumber,
    /// The display name.
    pub name: String,
    /// The name in URLs.
    pub slug: String,
    /// Time of creation.
    pub created: Timestamp,
    /// Settings that differ from the deployment's configuration, as a JSON object.
    #[serde(serialize_with = "added_settings::serialize")]
    pub settings: String,
    /// Number of changes of `name` and `settings`.
    pub revision: u64,
    /// The tenant's key, encrypted with the cluster key.
    pub key: Encrypted,
    /// Number of the current signing key.
    pub signing_key: u32,
}

impl Record for Tenant {
    const KIND: u16 = 16;
    const BOUND: Bound = Bound::Single;
    const DEFINE: Option<Define<Self>> = Some(|tenant, _| tenant.definitions());
    type Key<'a> = ();
}

impl Tenant {
    /// Context under which the cluster key encrypts a tenant's key.
    pub const KEY_CONTEXT: &[u8] = b"tenant key";

    /// Decrypts the key of a tenant with the cluster key.
    pub fn decrypt_key(cluster: &Key, key: &Encrypted) -> Result<Key, StorageError> {
        let bytes = cluster.decrypt(Self::KEY_CONTEXT, key)?.try_into();
        bytes
            .map(Key::new)
            .map_err(|_| StorageError::Damaged("a tenant key of wrong length".into()))
    }
}

/// The parts of a tenant's URLs that the operator sets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicAddress {
    /// The origin that replaces the cluster's public URL.
    pub url: Option<String>,
    /// The path that replaces `/tenants/ID` in the OpenID issuer.
    pub issuer_path: Option<String>,
}

/// The addresses of a tenant. The record exists once the operator has set one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantDomain {
    pub present: PublicAddress,
    /// The addresses that earlier tokens may name, the latest one first.
    pub former: Vec<PublicAddress>,
    /// The former public URLs whose hosts the tenant still holds.
    pub held_urls: Vec<String>,
}

impl Record for TenantDomain {
    const KIND: u16 = 167;
    const BOUND: Bound = Bound::Single;
    const RESTORATION: Restoration = Restoration::Status;
    type Key<'a> = ();
}

/// Returns the DNS name in a base URL or in a `Host` header, without port and final dot.
pub fn host_of(text: &str) -> &str {
    let rest = text.strip_prefix("https://").or(text.strip_prefix("http://")).unwrap_or(text);
    let name = &rest[..rest.bytes().position(|it| it == b':' || it == b'/').unwrap_or(rest.len())];
    name.strip_suffix('.').unwrap_or(name)
}

/// Signature algorithm of a token (RFC 7518 §3.1, RFC 8037). Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Algorithm {
    /// ECDSA on P-256 with SHA-256.
    ES256,
    /// Ed25519.
    EdDSA,
    /// RSASSA-PKCS1-v1_5 with SHA-256.
    RS256,
    /// HMAC with SHA-256; never published.
    HS256,
}

/// A key that signs access tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SigningKey {
    /// Number of the key in the tenant: 1, 2, 3 …
    pub number: u32,
    /// `kid` of its tokens.
    pub kid: String,
    /// The signature algorithm.
    pub algorithm: Algorithm,
    /// Time of creation.
    pub created: Timestamp,
    /// Time at which its last token has expired and it is no longer published. `None` while it
    /// signs.
    pub retires: Option<Timestamp>,
    /// The private key (PKCS #8), or the secret of HMAC, encrypted with the tenant's key.
    pub private: Encrypted,
    /// The public key as a JWK (RFC 7517) in text form; `None` for HMAC.
    pub public: Option<String>,
}

impl Record for SigningKey {
    const KIND: u16 = 17;
    const LASTING: bool = true;
    const BOUND: Bound = Bound::Servers;
    const RESTORATION: Restoration = Restoration::Omitted;
    type Key<'a> = u32;

    fn expires(&self) -> Option<Timestamp> {
        self.retires
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        context.delete_key(key.to_vec());
        context.tenant_changed();
        Ok(())
    }
}

/// Time after which an erasure that has not started is attempted again.
const PURGE_AGAIN: Duration = Duration::from_secs(60);

/// The suspension of a tenant. The record exists only while it lasts. Its expiry is the timer of the erasure.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suspension {
    /// Time of the erasure, if the tenant was deleted.
    pub purge_at: Option<Timestamp>,
    /// Time of the next attempt, once the erasure is due. It can then no longer be cancelled.
    pub(super) purge_again: Option<Timestamp>,
}

impl Record for Suspension {
    const KIND: u16 = 195;
    const LASTING: bool = true;
    const BOUND: Bound = Bound::Single;
    const RESTORATION: Restoration = Restoration::Status;
    type Key<'a> = ();

    fn expires(&self) -> Option<Timestamp> {
        self.purge_again.or(self.purge_at)
    }

    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        Ok(context.put((), &Self { purge_again: Some(context.now.after(PURGE_AGAIN)), ..self })?)
    }
}

impl Suspension {
    /// True if the waiting time is over.
    pub fn is_purging(self) -> bool {
        self.purge_again.is_some()
    }
}

/// The pause of a restored copy. It calls no receiver or directory, because its original may still do so.
#[derive(Debug, Serialize, Deserialize)]
pub struct Pause;

impl Record for Pause {
    const KIND: u16 = 179;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The sequence up to which the events of a copy are those of its original. No webhook of the copy sends them.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct InheritedEvents(pub u64);

impl Record for InheritedEvents {
    const KIND: u16 = 168;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The content of an image file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logo(#[serde(with = "codec::bytes")] pub Vec<u8>);

impl Record for Logo {
    const KIND: u16 = 231;
    const BOUND: Bound = Bound::Servers;
    /// The colour scheme `light` or `dark`, or `favicon`.
    type Key<'a> = &'a str;
}

/// The languages in which a tenant has its own texts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnLanguages {
    /// BCP 47 tags.
    pub tags: BTreeSet<String>,
    /// Number of changes of the texts.
    pub revision: u64,
}

impl Record for OwnLanguages {
    const KIND: u16 = 232;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The tenant's own texts in one language, by their keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnTexts(pub BTreeMap<String, String>);

impl Record for OwnTexts {
    const KIND: u16 = 233;
    const BOUND: Bound = Bound::Servers;
    const DEFINE: Option<Define<Self>> = Some(|texts, language| {
        Ok(vec![Definition::new(Self::SECTION, String::from_utf8_lossy(language), texts)?])
    });
    type Key<'a> = &'a str;
}

impl OwnTexts {
    /// Name of the section in a configuration document.
    pub const SECTION: &str = "texts";
}

/// Time for which a failure is shown.
const FAILURE_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// The id of the client or resource server that defines some claims.
pub type ClaimOwner = [u8; 16];

/// The last failure of a claim. A record of its own changes no revision, and so conflicts with no change of the owner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastClaimFailure {
    pub(super) time: Timestamp,
    pub(super) message: String,
}

impl Record for LastClaimFailure {
    const KIND: u16 = 251;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = (ClaimOwner, SecretHash);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.time.after(FAILURE_TTL))
    }
}

impl View<'_> {
    /// The tenant itself.
    pub fn tenant(&self) -> Result<Option<Tenant>, StorageError> {
        self.get(())
    }
}

/// The reason for which a tenant starts a new epoch. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    /// The cluster was restored from a backup.
    Restored,
    /// The shard has lost its quorum, and continues from one replica.
    Recovered,
}

impl Cause {
    /// Name of the cause in events.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Restored => "restored",
            Self::Recovered => "recovered",
        }
    }
}

/// The unfinished epoch change of a shard. It belongs to the shard's own records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingEpochChange {
    /// The tenant whose epoch changes next. Those with lower numbers are done.
    pub tenant: TenantNumber,
    pub cause: Cause,
}

impl Record for PendingEpochChange {
    const KIND: u16 = 189;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// Mark of a registered tenant whose records a recovery has not found. It belongs to the shard's own records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostTenant {
    pub number: TenantNumber,
    /// Time of the recovery.
    pub since: Timestamp,
}

impl Record for LostTenant {
    const KIND: u16 = 192;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = TenantNumber;
}
