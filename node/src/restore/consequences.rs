//! The consequences of a restore that the operator has to handle.

/// Every kind of credential and change whose earlier state returns.
///
/// Invariant: every new kind of credential must be added here, unless a restore ends it, like sessions and
/// single-use tokens. Operators revoke by this list, so a missing kind would become valid again unnoticed.
pub const RETURNING: [&str; 12] = [
    "the operator token, if it was reset",
    "API keys and access keys that were revoked or rotated",
    "SCIM tokens that were revoked or replaced",
    "secrets of webhooks, OpenID clients, identity providers and single sign-on connections, if they were rotated",
    "webhooks, OpenID clients, trusted issuers, single sign-on connections and verified domains that were removed",
    "passwords, email addresses and phone numbers that were changed",
    "passkeys, authenticator apps and linked providers that were removed, and backup codes that were used",
    "administrators of the console, with their earlier roles and login methods",
    "memberships, roles, permissions and consents that were withdrawn",
    "access of users who were suspended or locked",
    "users, organizations and tenants that were deleted, with their erased personal data",
    "settings of tenants and organizations, SAML certificates, and the recovery key of backups",
];

/// The pause, and the command that ends it.
pub const PAUSED: &str = "Webhooks, mail, text messages and back-channel logouts are paused. So are backups, \
    and the erasure of expired events and deleted tenants. If this cluster \
    replaces the original one, start it and resume them with `janua cluster resume`.";

/// The way to more nodes.
pub const OTHER_NODES: &str = "Restore on this machine only. The other machines need empty directories, and join this \
    node: each further restore creates another cluster.";

/// Returns the credentials and changes that return, as text.
pub(super) fn returning() -> String {
    let kinds: String = RETURNING.iter().map(|kind| format!("  - {kind}\n")).collect();
    format!("Every later change is lost. These return, so revoke or change them again:\n{kinds}\n")
}

/// Returns all consequences as text.
pub fn text() -> String {
    format!("{}{PAUSED}\n{OTHER_NODES}\n", returning())
}
