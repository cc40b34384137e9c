//! Records of linked accounts, their index by subject, and their tokens.

use janua_base::codec::Since;
use janua_base::encryption::Encrypted;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use crate::frame::record::{Bound, Record, Restoration};

/// A linked account at a provider. A user has at most one for each provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    pub user: UserId,
    /// The account, as the provider has described it at the last login.
    pub account: Account,
    /// The client id at the last login or link. An import stores none.
    pub client_id: Option<String>,
    /// True if the provider is a connection whose organization managed the user at the last login or link.
    pub depends_on_domain: bool,
    /// Time at which it was linked.
    pub linked: Timestamp,
    /// Time of the last login with it.
    pub last_used: Timestamp,
    /// True from a reset of the password until the user links the account again. Its holder may be a stranger.
    #[serde(with = "Since::<4>")]
    pub is_paused: bool,
}

impl Record for Identity {
    const KIND: u16 = 40;
    const BOUND: Bound = Bound::Rate(&["authentication", "account_changes"]);
    /// Key: the user and the provider.
    type Key<'a> = (UserId, &'a str);
}

/// The user to whom an account at a provider is linked, by the digest of the account.
#[derive(Debug, Serialize, Deserialize)]
pub struct IdentityOwner(pub(crate) UserId);

impl Record for IdentityOwner {
    const KIND: u16 = 41;
    const BOUND: Bound = Bound::Per("Identity");
    type Key<'a> = SecretHash;
}

/// The time at which the tenant has last replaced the `clientId` of a provider. It serves the links without a client id.
#[derive(Debug, Serialize, Deserialize)]
pub struct ClientChange(pub(super) Timestamp);

impl Record for ClientChange {
    const KIND: u16 = 283;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;
}

/// The tokens that a provider has issued for a user, encrypted with the tenant's key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderTokens {
    pub access: Encrypted,
    pub refresh: Option<Encrypted>,
    /// Expiry of the access token, if the provider has stated one.
    pub expires: Option<Timestamp>,
    /// The distinct scopes that the provider has granted.
    pub scopes: Vec<String>,
    /// Revision of the settings with which the tokens were requested.
    pub revision: u64,
    /// True if they come from a login that has named no `scope`.
    pub is_plain_login: bool,
}

impl ProviderTokens {
    /// Context of the encryption.
    pub const CONTEXT: &'static [u8] = b"provider token";

    /// True if the access token is valid, or can be refreshed.
    pub fn is_usable(&self, now: Timestamp) -> bool {
        self.refresh.is_some() || self.expires.is_none_or(|end| now < end)
    }
}

/// The tokens of a linked account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredTokens {
    pub user: UserId,
    pub provider: String,
    pub tokens: ProviderTokens,
    /// Number of finished refreshes, including failed ones.
    pub refreshes: u64,
    /// Time at which a running refresh counts as lost.
    pub locked_until: Timestamp,
    /// Time from which a read writes an event.
    pub next_event: Timestamp,
}

impl Record for StoredTokens {
    const KIND: u16 = 43;
    const BOUND: Bound = Bound::Per("Identity");
    const RESTORATION: Restoration = Restoration::Queue;
    type Key<'a> = (UserId, &'a str);
}

/// The first revision of the settings whose tokens are valid, by provider.
#[derive(Debug, Serialize, Deserialize)]
pub struct TokenCutoff(pub(super) u64);

impl Record for TokenCutoff {
    const KIND: u16 = 46;
    const BOUND: Bound = Bound::Servers;
    const RESTORATION: Restoration = Restoration::Queue;
    type Key<'a> = &'a str;
}
