//! Administrators as authors: the things that they have issued in a tenant, and their end with the role.
//!
//! Decision: the roles are in shard 0, so a tenant cannot check them at each use. The entry that takes a role writes a
//! [`RoleLoss`]. Its request then proposes [`EndAuthorship`] to the shards, and a background job repeats that.

use std::time::Duration;

use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_console_state::Administrator;
use janua_provisioning_state::scim::ScimToken;
use janua_provisioning_state::scim;
use janua_provisioning_state::setup_links::SetupLink;
use serde::{Deserialize, Serialize};

use crate::frame::administrator::{AdministratorId, Role};
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Command, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::priority::Priority;
use crate::frame::record::{self, Bound, Record};
use crate::identity::api_keys::ApiKey;
use crate::identity::organizations::{Invitation, Organization, authors, withdrawal};
use crate::identity::tenants::Tenant;

/// Interval at which an entry of the index checks that its record still exists.
const CHECK_INTERVAL: Duration = Duration::from_secs(7 * 24 * 3600);

/// The number of entries that one command reads.
const READ_AT_ONCE: usize = 200;

/// The consequence for a record when its author loses the role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ending {
    /// The invitation is revoked.
    Invitation,
    /// The setup link is revoked.
    SetupLink,
    /// The token that a setup link has issued is revoked.
    ScimToken(OrganizationId, SecretHash),
    /// The resource remains, because applications depend on it. The removal lists it.
    Listed { kind: String, id: String },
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
    /// The complete key of the record.
    key: Vec<u8>,
    ending: Ending,
    created: Timestamp,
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

    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        if context.records().get(&self.key)?.is_some() {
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
    fn end(
        self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<Option<RemainingAccess>, ApplyError> {
        let Some(value) = context.records().get(&self.key)? else { return Ok(None) };
        match self.ending {
            Ending::Listed { kind, id } => {
                let tenant = context.get::<Tenant>(())?.map(|tenant| tenant.id.to_string());
                return Ok(tenant.map(|tenant| RemainingAccess { tenant, kind, id }));
            }
            Ending::Invitation => record::decode::<Invitation>(&value)?.withdraw(context)?,
            Ending::SetupLink => record::decode::<SetupLink>(&value)?.withdraw(context),
            Ending::ScimToken(organization, hash) => {
                if let Some(found) = context.get::<Organization>(organization)? {
                    withdrawal::notify_owners(context, &found, withdrawal::TOKEN_ENDED, None)?;
                }
                scim::withdraw_token(context, hash, &record::decode::<ScimToken>(&value)?)?;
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
    /// Invariant: a listed resource inherits the author of the secret key that has issued it. An administrator
    /// therefore cannot hide a key by rotating it, or anything behind another key or its setup link.
    pub fn record_author<R: Record>(
        &mut self,
        key: R::Key<'_>,
        ending: Ending,
    ) -> Result<(), ApplyError> {
        let (author, ending) = match (authors::administrator(self)?, ending) {
            (Some(author), ending) => (Some(author), ending),
            (None, Ending::Invitation) => {
                (self.inherited_author()?, Ending::listed("invitation", self.organization()?.id))
            }
            (None, Ending::SetupLink) => {
                (self.inherited_author()?, Ending::listed("setup_link", self.organization()?.id))
            }
            (None, Ending::ScimToken(organization, _)) => {
                (self.inherited_author()?, Ending::listed("scim_token", organization))
            }
            (None, listed @ Ending::Listed { .. }) => (self.inherited_author()?, listed),
        };
        let Some(administrator) = author else { return Ok(()) };
        let (key, created) = (record::key::<R>(self.tenant, key), self.now);
        let next_check = created.after(CHECK_INTERVAL);
        Authorship { administrator, key, ending, created, next_check }.save(self)
    }

    /// The administrator from whom the acting key or setup link descends. Reads two entries for each author in the tenant.
    fn inherited_author(&self) -> Result<Option<AdministratorId>, ApplyError> {
        const AFTER_ALL_KEYS: &[u8] = &[u8::MAX; 16];
        let key = match self.principal {
            Principal::ApiKey { secret, .. } => record::key::<ApiKey>(self.tenant, secret),
            Principal::SetupLink(token) => {
                record::key::<SetupLink>(self.tenant, (self.organization()?.id, token))
            }
            _ => return Ok(None),
        };
        let mut after: Option<Vec<u8>> = None;
        while let Some((_, entry)) = self.view().next::<Authorship>((), after.as_deref(), 1)?.pop()
        {
            let author = entry.administrator;
            if self.contains::<Authorship>((author, key.as_slice()))? {
                return Ok(Some(author));
            }
            after = Some(record::key::<Authorship>(self.tenant, (author, AFTER_ALL_KEYS)));
        }
        Ok(None)
    }
}

/// A change of an administrator's roles that the tenants may not have followed yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleLoss {
    pub before: Administrator,
    after: Administrator,
    /// Sequence of the event of the change.
    pub sequence: u64,
    /// Name of the principal that has made the change.
    pub actor: Option<String>,
    pub since: Timestamp,
}

impl Record for RoleLoss {
    const KIND: u16 = 163;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = (AdministratorId, u64);
}

impl RoleLoss {
    /// Writes the record if a grant has ended. The caller has recorded the event of the change.
    pub(super) fn start(
        context: &mut ApplyContext<'_, '_>,
        before: &Administrator,
        after: &Administrator,
    ) -> Result<(), ApplyError> {
        if before.is_active && before.grants.iter().any(|grant| !after.grants.contains(grant)) {
            let (sequence, actor) = (context.last_sequence()?, context.principal.name());
            let (before, after, since) = (before.clone(), after.clone(), context.now);
            context.put::<Self>(
                (before.id, sequence),
                &Self { before, after, sequence, actor, since },
            )?;
        }
        Ok(())
    }

    /// True if the administrator has lost a role in a tenant, and can issue nothing there.
    pub fn concerns(&self, tenant: TenantNumber) -> bool {
        self.after.role_in(tenant) < self.before.role_in(tenant).min(Some(Role::Admin))
    }
}

/// Removes a [`RoleLoss`] that all tenants have followed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteRoleLoss {
    pub administrator: AdministratorId,
    pub sequence: u64,
}

impl Command for CompleteRoleLoss {
    const NAME: &'static str = "administrators.complete_role_loss";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.delete::<RoleLoss>((self.administrator, self.sequence));
        Ok(())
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

/// Ends the things that an administrator has issued in tenants of one shard. Each command is one step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndAuthorship {
    pub administrator: AdministratorId,
    /// The tenants; the step starts with the last one. If the role has returned, things after the given time stay.
    pub tenants: Vec<(TenantNumber, Option<Timestamp>)>,
    /// The key of the last entry that was read in that tenant.
    pub after: Option<Vec<u8>>,
}

/// Reply to a step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthorshipStep {
    pub remaining: Vec<RemainingAccess>,
    /// The next step. It has no tenants if the work is finished.
    pub next: EndAuthorship,
}

impl Reply for AuthorshipStep {
    fn user(&self) -> Option<UserId> {
        None
    }
}

impl Command for EndAuthorship {
    const NAME: &'static str = "administrators.end_authorship";
    const PRIORITY: Option<Priority> = Some(Priority::Revocation);
    type Reply = AuthorshipStep;

    fn apply(mut self, context: &mut ApplyContext<'_, '_>) -> Result<AuthorshipStep, ApplyError> {
        let mut remaining = Vec::new();
        for _ in 0..READ_AT_ONCE {
            let Some(&(tenant, until)) = self.tenants.last().filter(|_| context.has_room()) else {
                break;
            };
            context.tenant = tenant;
            let after = self.after.take();
            let mut next =
                context.view().next::<Authorship>(self.administrator, after.as_deref(), 1)?;
            if context.is_tenant_erased(tenant)? {
                next.clear();
            }
            let Some((key, entry)) = next.pop() else {
                self.tenants.pop();
                continue;
            };
            self.after = Some(key);
            if until.is_none_or(|until| entry.created <= until) {
                remaining.extend(entry.end(context)?);
            }
        }
        Ok(AuthorshipStep { remaining, next: self })
    }
}
