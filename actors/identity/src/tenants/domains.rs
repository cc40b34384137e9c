//! Changes of a tenant's public URL and issuer path.

use std::ops::ControlFlow;

use janua_actors::error::{Detail, RequestError};
use janua_actors::routing::hosts::Hosts;
use janua_actors::settings::Settings;
use janua_actors::tenant::{CachedTenant, TenantRef};
use janua_state::features::passkeys::CredentialOwner;
use janua_state::frame::command::Rejection;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::tenants::{PublicAddress, host_of};

use super::TenantChanges;

/// Returns the address of a tenant after a change. Only the default tenant has an issuer path without a host.
pub(super) fn changed_address(
    tenant: &TenantRef,
    present: &PublicAddress,
    changes: &TenantChanges,
) -> Result<PublicAddress, RequestError> {
    let url = changes.url.as_ref().unwrap_or(&present.url).clone();
    let allows_path = url.is_some() || tenant.tenant_parameter().is_none();
    let issuer_path = match &changes.issuer_path {
        Some(Some(_)) if !allows_path => {
            return Err(RequestError::field("issuerPath", "needs a publicUrl"));
        }
        Some(given) => given.clone(),
        None => present.issuer_path.clone().filter(|_| allows_path || url == present.url),
    };
    Ok(PublicAddress { url, issuer_path })
}

/// Returns the former URLs that a tenant holds at a new address, if they change.
pub(super) fn changed_held_urls(
    tenant: &TenantRef,
    before: &CachedTenant,
    address: &PublicAddress,
    changes: &TenantChanges,
) -> Result<Option<Vec<String>>, RequestError> {
    let node = tenant.node();
    let present = address.url.as_deref().map(host_of);
    let mut held = before.urls.held.clone();
    held.extend(before.urls.own.url.clone());
    held.retain(|url| Some(host_of(url)) != present);
    if let Some(host) = changes.released_host.as_deref() {
        // After an interrupted release, only the registry has the host.
        let is_own = held.iter().any(|url| host_of(url) == host)
            || Hosts::of(node).all().get(host).is_some_and(|known| {
                known.number == tenant.number() && known.revision <= before.tenant.revision
            });
        if !is_own || Some(host) == present {
            return Err(RequestError::field("releaseHost", "must be a former host of this tenant"));
        }
        held.retain(|url| host_of(url) != host);
    }
    Ok(Some(held).filter(|held| *held != before.urls.held))
}

/// Checks a change against the things that depend on the tenant's address or relying party id. Returns true if it ends
/// passkeys.
///
/// Decision: this check runs only before the proposal. It scans all passkeys and connections of the tenant,
/// so repeating it in `apply` would delay every other write of the shard.
///
/// # Errors
/// `DomainInUse` with their numbers, unless the change is forced.
pub(super) async fn check_dependents(
    tenant: &TenantRef,
    before: &CachedTenant,
    address: &PublicAddress,
    settings: &Settings,
    is_forced: bool,
) -> Result<bool, RequestError> {
    let old = &before.settings.webauthn;
    let new = &settings.webauthn;
    let urls = &before.urls;
    let changes_address = *address != urls.own;
    let changes_party = old.rp_id != new.rp_id;
    if !changes_address && !changes_party {
        return Ok(false);
    }
    // With the same id, passkeys still work at the other origins, and at a later URL.
    let leaves_pages = old.covers(&urls.base) && !new.covers(urls.base_at(address.url.as_deref()));
    let ended_url = urls.own.url.clone().filter(|_| address.url != urls.own.url);
    let records = tenant.read().await?;
    if is_forced {
        return Ok(
            changes_party && !tenant.view(&records).first::<CredentialOwner>((), 1)?.is_empty()
        );
    }
    let owner = tenant.clone();
    let count = move || {
        let view = owner.view(&records);
        let mut passkeys = 0;
        let mut connections = 0;
        if changes_party || leaves_pages {
            view.scan((), None, |_: CredentialOwner| {
                passkeys += 1;
                ControlFlow::Continue(())
            })?;
        }
        view.scan((), None, |one: Connection| {
            connections += usize::from(one.base_url.is_some() && one.base_url == ended_url);
            ControlFlow::Continue(())
        })?;
        let mut counts = vec![("passkeys", passkeys), ("connections", connections)];
        for extension in owner.node().extensions().iter().filter(|_| changes_address) {
            let dependents = extension.count_issuer_dependents(&view)?;
            counts.extend(dependents.into_iter().filter(|(_, count)| *count > 0));
        }
        Ok(counts)
    };
    let counts: Vec<(&str, usize)> = tenant.scan(tenant.payer(None), count).await?;
    if counts.iter().all(|(_, count)| *count == 0) {
        return Ok(false);
    }
    let details = counts.into_iter().map(|(kind, count)| Detail::new(kind, count.to_string()));
    Err(RequestError::Rejected(Rejection::DomainInUse, details.collect()))
}
