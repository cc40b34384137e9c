//! Changes of a tenant's public URL and issuer path.

use std::ops::ControlFlow;

use janua_actors::error::{Detail, RequestError};
use janua_actors::settings::Settings;
use janua_actors::tenant::{CachedTenant, TenantRef};
use janua_state::features::passkeys::CredentialOwner;
use janua_state::frame::command::Rejection;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::tenants::PublicAddress;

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

/// Rejects another address with `DomainInUse` if passkeys, connections or extensions depend on the present one.
///
/// Decision: `apply` does not repeat this count, which has no bound.
pub(super) async fn require_unused(
    tenant: &TenantRef,
    before: &CachedTenant,
    address: &PublicAddress,
    settings: &Settings,
) -> Result<(), RequestError> {
    let (old, new, urls) = (&before.settings.webauthn, &settings.webauthn, &before.urls);
    let (base, changes_url) = (urls.base_at(address.url.as_deref()), address.url != urls.own.url);
    let strands_passkeys =
        changes_url && (old.rp_id != new.rp_id || (old.covers(&urls.base) && !new.covers(base)));
    let ended_url = urls.own.url.clone().filter(|_| changes_url);
    let (records, owner) = (tenant.read().await?, tenant.clone());
    let count = move || {
        let (view, mut passkeys, mut connections) = (owner.view(&records), 0, 0);
        if strands_passkeys {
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
        for extension in owner.node().extensions() {
            let dependents = extension.count_issuer_dependents(&view)?;
            counts.extend(dependents.into_iter().filter(|(_, count)| *count > 0));
        }
        Ok(counts)
    };
    let counts: Vec<(&str, usize)> = tenant.scan(tenant.payer(None), count).await?;
    if counts.iter().all(|(_, count)| *count == 0) {
        return Ok(());
    }
    let details = counts.into_iter().map(|(kind, count)| Detail::new(kind, count.to_string()));
    Err(RequestError::Rejected(Rejection::DomainInUse, details.collect()))
}
