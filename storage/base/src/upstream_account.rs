//! Accounts at upstream providers.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::email::EmailAddress;
use crate::ids::ConnectionId;
use crate::secret::SecretHash;
use crate::timestamp::Timestamp;

/// An account at a provider, as the provider describes it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// The name of the provider in the settings.
    pub provider: String,
    /// The issuer (OpenID Connect Core §2), or the address of a provider that has none.
    pub issuer: String,
    /// `sub`: the permanent id of the account.
    pub subject: String,
    /// Normalized address.
    pub email: Option<String>,
    /// True if the provider has verified the address.
    pub email_verified: bool,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    /// URL of a picture.
    pub avatar: Option<String>,
    /// The groups of the user that a mapping names. They are not stored with a linked account.
    pub groups: Vec<String>,
    /// True if the user may have groups that the provider has not sent.
    pub has_more_groups: bool,
    /// Time of the login at the provider, if it reports one.
    pub auth_time: Option<Timestamp>,
    /// The OAuth client that has received the subject.
    pub client_id: Option<String>,
}

impl Account {
    /// Digest of the data that identifies the account. A subject is only unique together with its
    /// issuer. The subjects of an issuer may differ from client to client.
    pub fn digest(&self) -> SecretHash {
        let mut hash = Sha256::new();
        for part in [&self.provider, &self.issuer, &self.subject] {
            hash.update((part.len() as u64).to_be_bytes());
            hash.update(part);
        }
        SecretHash(hash.finalize().into())
    }

    /// The normalized email address that serves as the subject; `None` if the subject is a permanent id.
    pub fn subject_address(&self) -> Option<String> {
        EmailAddress::asserted(&self.subject).map(|address| address.as_str().to_owned())
    }

    /// The connection of an organization that is the provider, if it is one.
    pub fn connection(&self) -> Option<ConnectionId> {
        self.provider.parse().ok()
    }
}
