//! Registered credentials: bearer tokens of an extension that act in one organization, in the name of their author.
//!
//! Invariant: only an owner or the backend issues one, because its holder passes the checks for owners.
//! Otherwise a member could gain an owner's rights by issuing a SCIM token. The holder never counts as the
//! backend.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;

use crate::frame::administrator::AdministratorId;
use crate::frame::authorization::{Authorization, Principal};
use crate::frame::capability::registry;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::feature_set::Features;
use crate::frame::permission::Permission;
use crate::frame::view::View;

/// A type of credential. Each function receives the hash of the token.
pub struct CredentialType {
    /// Number of the type in log entries and records.
    pub kind: u8,
    /// Name of the type in the API.
    pub name: &'static str,
    /// Name of the holder in events.
    pub actor: &'static str,
    /// The permissions of every holder.
    pub permissions: &'static [Permission],
    /// Rejects a credential that has ended, has lost the authority of its author, or belongs to another organization.
    pub verify: Verify,
    /// Reads the author of the things that the holder issues; `None` if the credential has ended, or issues nothing.
    pub author: ReadAuthor,
    /// Reads the features of the holder; `None` if they are those of a member.
    pub features: ReadFeatures,
    /// Revokes the credential of an administrator who has lost the role, and records an event.
    pub withdraw: Withdraw,
}

type Verify = fn(&ApplyContext<'_, '_>, SecretHash, &Authorization) -> Result<(), ApplyError>;
type ReadAuthor = fn(&ApplyContext<'_, '_>, SecretHash) -> Result<Option<Author>, StorageError>;
type ReadFeatures =
    fn(&View<'_>, OrganizationId, SecretHash) -> Result<Option<Features>, ApplyError>;
type Withdraw =
    fn(&mut ApplyContext<'_, '_>, OrganizationId, SecretHash) -> Result<(), StorageError>;

/// The party in whose name a credential acts.
pub struct Author {
    /// The member; `None` for a server.
    pub member: Option<UserId>,
    /// The administrator of the console who is also the author of everything that the holder issues.
    pub administrator: Option<AdministratorId>,
    /// The complete key of the credential's record, under which its authorship is listed.
    pub record_key: Vec<u8>,
}

impl ApplyContext<'_, '_> {
    /// The author of the principal's registered credential, if there is one.
    pub(crate) fn credential_author(&self) -> Result<Option<Author>, StorageError> {
        let Principal::Credential { kind, token } = self.principal else { return Ok(None) };
        (registry().credential(kind)?.author)(self, token)
    }
}
