//! The hosts of tenants, in shard 0. A change claims the new host here, stores the domain in the tenant's shard, and
//! then marks the former host, which stays with the tenant. Each step can be repeated.
//!
//! Invariant: a tenant stores a domain only after it has claimed the host here, and a host has at most one
//! tenant. Tenants are in different shards, so two of them could otherwise take the same host at the same
//! time.

use janua_base::ids::{TenantId, TenantNumber};
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::identity::tenants::{Tenant, host_of};

/// A tenant, by the host of its public URL.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantHost {
    /// The public URL, such as `https://login.acme.com`.
    pub url: String,
    pub id: TenantId,
    pub slug: String,
    pub number: TenantNumber,
    /// The revision of the tenant that stores the domain.
    pub revision: u64,
    /// True if the tenant has left the host, which then only redirects.
    pub is_former: bool,
}

impl Record for TenantHost {
    const KIND: u16 = 169;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;
}

impl TenantHost {
    /// Creates the entry for a revision of a tenant.
    pub fn new(tenant: &Tenant, url: &str, revision: u64) -> Self {
        let id = tenant.id.clone();
        let slug = tenant.slug.clone();
        Self { url: url.into(), id, slug, number: tenant.number, revision, is_former: false }
    }

    /// The DNS name, in lower case.
    pub fn host(&self) -> &str {
        host_of(&self.url)
    }
}

/// Assigns a host to a tenant, unless it is the present host of another tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimHost(pub TenantHost);

/// Releases the hosts that a tenant has claimed up to a revision. A later claim belongs to a change in progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReleaseHosts {
    pub tenant: TenantNumber,
    pub revision: u64,
    /// The public URL of that revision, whose host stays.
    pub kept: Option<String>,
    /// The former URLs of that revision, whose hosts stay as former ones.
    pub former: Vec<String>,
}

impl Command for ClaimHost {
    const NAME: &'static str = "tenants.claim_host";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self(claim) = self;
        if context.view().tenant_number(&claim.id)? != Some(claim.number) {
            return Err(Rejection::NotFound.into());
        }
        match context.get::<TenantHost>(claim.host())? {
            Some(known) if known.number != claim.number && !known.is_former => {
                Err(Rejection::IdentifierTaken.into())
            }
            Some(known) if known.number == claim.number && known.revision > claim.revision => {
                Ok(())
            }
            _ => Ok(context.put::<TenantHost>(claim.host(), &claim)?),
        }
    }
}

impl ReleaseHosts {
    /// Creates the command for all hosts of a tenant.
    pub fn all(tenant: TenantNumber) -> Self {
        Self { tenant, revision: u64::MAX, kept: None, former: Vec::new() }
    }
}

impl Command for ReleaseHosts {
    const NAME: &'static str = "tenants.release_hosts";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        for claim in context.list::<TenantHost>(())? {
            let is_kept = self.kept.as_deref().map(host_of) == Some(claim.host());
            if claim.number != self.tenant || claim.revision > self.revision || is_kept {
                continue;
            }
            if self.former.iter().any(|url| host_of(url) == claim.host()) {
                let former = TenantHost { is_former: true, ..claim };
                context.put::<TenantHost>(former.host(), &former)?;
            } else {
                context.delete::<TenantHost>(claim.host());
            }
        }
        Ok(())
    }
}
