//! Administrators as authors: the things that they have issued in a tenant, and their end with the role.
//!
//! Decision: the index belongs to the core, because the core and several extensions write it. The extension `console`
//! reads it when a role ends.

use std::time::Duration;

use janua_base::ids::OrganizationId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::administrator::AdministratorId;
use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, RecordType, registry};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record;
use crate::frame::record::{Bound, Record};
use crate::identity::api_keys::ApiKey;
use crate::identity::organizations::{Invitation, authors};
use crate::identity::sessions::Impersonation;
use crate::identity::tenants::Tenant;

/// Registration of the capability.
pub const CAPABILITY: Capability =
    Capability { records: &[RecordType::of::<Authorship>()], ..Capability::EMPTY };

/// Interval at which an entry of the index checks that its record still exists.
const CHECK_INTERVAL: Duration = Duration::from_secs(7 * 24 * 3600);

/// The consequence for a record when its author loses the role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ending {
    /// The link or the sessions end.
    Impersonation,
    /// The invitation is revoked.
    Invitation,
    /// The registered credential is withdrawn.
    Credential { kind: u8, organization: OrganizationId, token: SecretHash },
    /// The resource remains, because applications depend on it. The removal lists it.
    Listed { kind: String, id: String },
    /// The one-time token is removed.
    Token,
}

impl Ending {
    /// The ending of a resource that remains, with its type and id in the API.
    pub fn listed(kind: &str, id: impl ToString) -> Self {
        Self::Listed { kind: kind.into(), id: id.to_string() }
    }
}

/// Entry of a tenant's index of records by the administrators who have issued them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authorship {
    administrator: AdministratorId,
    /// The key of the record, without its tenant.
    key: Vec<u8>,
    ending: Ending,
    pub created: Timestamp,
    next_check: Timestamp,
}

impl Record for Authorship {
    const KIND: u16 = 162;
    // Besides administrators, the holders of their keys and setup links add entries.
    const BOUND: Bound = Bound::Expiry(&["api"]);
    type Key<'a> = (AdministratorId, &'a [u8]);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.next_check)
    }

    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        if context.records().get(&record::in_tenant(context.tenant, &self.key))?.is_some() {
            return Self { next_check: context.now.after(CHECK_INTERVAL), ..self }.save(context);
        }
        context.delete_key(key.to_vec());
        Ok(())
    }
}

impl Authorship {
    fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        Ok(context.put::<Self>((self.administrator, &self.key), self)?)
    }

    /// Ends the record, or returns it if it remains.
    pub fn end(
        self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<Option<RemainingAccess>, ApplyError> {
        let key = record::in_tenant(context.tenant, &self.key);
        let Some(value) = context.records().get(&key)? else { return Ok(None) };
        match self.ending {
            Ending::Listed { kind, id } => {
                let tenant = context.get::<Tenant>(())?.map(|tenant| tenant.id.to_string());
                return Ok(tenant.map(|tenant| RemainingAccess { tenant, kind, id }));
            }
            Ending::Impersonation => {
                record::decode::<Impersonation>(&value)?.end(context)?;
                return Ok(None);
            }
            Ending::Token => {
                context.delete_key(key);
                return Ok(None);
            }
            Ending::Invitation => record::decode::<Invitation>(&value)?.withdraw(context)?,
            Ending::Credential { kind, organization, token } => {
                (registry().credential(kind)?.withdraw)(context, organization, token)?;
            }
        }
        if let Some(revoked) = context.last_event(|_| true) {
            revoked
                .details
                .push(("authorId".into(), self.administrator.to_string().as_str().into()));
        }
        Ok(None)
    }
}

impl ApplyContext<'_, '_> {
    /// Records the author of a record that gives access, if that is an administrator or the setup link of one.
    ///
    /// Invariant: a resource that a secret key issues inherits the author of that key. Otherwise an
    /// administrator could rotate a key, or create a second key or a setup link with it, and the list of
    /// remaining access at their removal would miss the result.
    pub fn record_author<R: Record>(
        &mut self,
        key: R::Key<'_>,
        ending: Ending,
    ) -> Result<(), ApplyError> {
        let (author, ending) = match (authors::administrator(self)?, ending) {
            (Some(author), ending) => (Some(author), ending),
            (None, Ending::Impersonation | Ending::Token) => return Ok(()),
            (None, Ending::Invitation) => {
                (self.inherited_author()?, Ending::listed("invitation", self.organization()?.id))
            }
            (None, Ending::Credential { kind, organization, .. }) => {
                let name = registry().credential(kind)?.name;
                (self.inherited_author()?, Ending::listed(name, organization))
            }
            (None, listed @ Ending::Listed { .. }) => (self.inherited_author()?, listed),
        };
        let Some(administrator) = author else { return Ok(()) };
        let key = record::without_tenant(&record::key::<R>(self.tenant, key)).to_vec();
        let created = self.now;
        let next_check = created.after(CHECK_INTERVAL);
        Authorship { administrator, key, ending, created, next_check }.save(self)
    }

    /// The administrator from whom the acting key or setup link descends. Reads two entries for each author in the tenant.
    fn inherited_author(&self) -> Result<Option<AdministratorId>, ApplyError> {
        const AFTER_ALL_KEYS: &[u8] = &[u8::MAX; 16];
        let key = match self.principal {
            Principal::ApiKey { secret, .. } => record::key::<ApiKey>(self.tenant, secret),
            Principal::Credential { .. } => {
                self.credential_author()?.ok_or(Rejection::InvalidToken)?.record_key
            }
            _ => return Ok(None),
        };
        let mut after: Option<Vec<u8>> = None;
        while let Some((place, entry)) =
            self.view().next::<Authorship>((), after.as_deref(), 1)?.pop()
        {
            let author = entry.administrator;
            if self.contains::<Authorship>((author, record::without_tenant(&key)))? {
                return Ok(Some(author));
            }
            // The position advances even if a damaged entry names another author than its key.
            after =
                Some(record::key::<Authorship>(self.tenant, (author, AFTER_ALL_KEYS)).max(place));
        }
        Ok(None)
    }
}

/// A resource whose secret or URL a former administrator has received or chosen.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RemainingAccess {
    /// Id of the tenant.
    pub tenant: String,
    pub kind: String,
    pub id: String,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::World;

    #[test]
    fn an_entry_under_the_key_of_another_author_causes_no_endless_search() {
        let mut world = World::new();
        let principal = world.secret_key(&[]);
        world.change(|context| {
            let [administrator, other] = [[0; 16], [1; 16]].map(AdministratorId::from_bytes);
            let created = context.now;
            let next_check = context.now;
            let entry = Authorship {
                administrator,
                key: vec![1],
                ending: Ending::Token,
                created,
                next_check,
            };
            context.put::<Authorship>((other, entry.key.as_slice()), &entry)?;
            context.principal = principal;
            assert_eq!(context.inherited_author()?, None);
            Ok(())
        });
    }
}
