//! Records of linked accounts, and their index by subject.

use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use crate::frame::record::{Bound, Record};

/// A linked account at a provider. A user has at most one for each provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    pub user: UserId,
    /// The account, as the provider has described it at the last login.
    pub account: Account,
    /// The client id of the connection at the last login or link, if the provider is one.
    pub client_id: Option<String>,
    /// True if the provider is a connection whose organization managed the user at the last login or link.
    pub depends_on_domain: bool,
    /// Time at which it was linked.
    pub linked: Timestamp,
    /// Time of the last login with it.
    pub last_used: Timestamp,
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
