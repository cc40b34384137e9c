//! Mails that the state machine writes itself, because only `apply` finds their cause.
//!
//! Decision: they contain no secret and are not encrypted, because `apply` has no key.

use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

/// Cause of a notice. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NoticeKind {
    /// A reset has ended things that the account had set up in organizations.
    AttachmentsEnded,
    /// The SCIM token of an organization has ended with the authority of its author.
    ScimTokenEnded,
    /// A member who has set up webhooks or connections has left the organization.
    AuthorLeft,
    /// An organization has a new credential, which a password reset of its author does not end.
    CredentialIssued,
    /// A server has removed the factors of the account.
    MfaReset,
    /// A login had no known device token.
    NewDevice,
    /// A pending account was approved.
    AccountApproved,
    /// The password was changed or reset.
    PasswordChanged,
    /// An authenticator app was added.
    MfaAdded,
    /// The authenticator app was removed.
    MfaRemoved,
    /// A passkey was added.
    PasskeyAdded,
    /// A passkey was removed.
    PasskeyRemoved,
    /// An account at a provider was linked.
    AccountLinked,
    /// An account at a provider was unlinked.
    AccountUnlinked,
    /// The last certificate of a SAML connection expires soon.
    CertificateExpiring,
    /// Wrong codes have locked the second factor.
    CodesLocked,
    /// A personal access key was created or rotated.
    AccessKeyIssued,
    /// The backend or a directory has reset the account.
    AccountReset,
    /// The passkeys were removed, because the tenant has another relying party id.
    PasskeysEnded,
}

/// A thing that has ended, was disabled, or ends soon. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Item {
    /// The invitation of an address.
    Invitation(String),
    SetupLink,
    /// The token of a directory.
    ScimToken,
    /// Any other thing: the key of its text, and the values of the placeholders.
    Text {
        key: String,
        id: String,
        user: Option<UserId>,
    },
    /// A connection to an identity provider.
    Connection(ConnectionId),
    /// The last certificate of a SAML connection.
    Certificate {
        connection: ConnectionId,
        expires: Timestamp,
    },
}

/// The items of one organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Section {
    pub organization: OrganizationId,
    /// Display name of the organization.
    pub name: String,
    pub items: Vec<Item>,
}

/// A mail with a list of things that have ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    /// The cause.
    pub kind: NoticeKind,
    /// Normalized address of the recipient.
    pub to: String,
    /// The list.
    pub sections: Vec<Section>,
    /// True if the list is incomplete.
    pub has_more: bool,
}
