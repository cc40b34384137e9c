//! The list of the failing dependencies of a tenant.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::error::StorageError;
use janua_state::features::last_mail::LastMail;
use janua_state::frame::view::View;
use janua_state::identity::failures::{Dependency, DependencyFailure};
use janua_state::identity::organizations::Organization;

use crate::upstream::UpstreamLogins;

/// Maximum time for which a page waits for the mail server, and the interval of its checks.
pub(crate) const MAX_DELIVERY_WAIT: Duration = Duration::from_secs(2);
pub(crate) const DELIVERY_CHECK: Duration = Duration::from_millis(50);

/// Maximum number of listed failures of one kind. Those of the tenant itself precede those of its organizations.
pub const MAX_OF_KIND: usize = 100;

/// A failure, with the name of its organization or of the dependency.
pub type NamedFailure = (DependencyFailure, Option<String>);

/// The failing dependencies of a tenant.
#[derive(Clone, Copy)]
pub struct Failures<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Failures<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the failures by their kind.
    pub async fn list(self) -> Result<Vec<NamedFailure>, RequestError> {
        let configured = self.configured().await?;
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        let now = tenant.node().clock.now();
        let read = move || -> Result<Vec<NamedFailure>, RequestError> {
            let view = tenant.view(&records);
            let mut failures = Vec::new();
            for (dependency, id) in configured {
                failures.extend(view.failure_of(dependency, &id)?);
            }
            failures.extend(of_connections(&view)?);
            failures.extend(view.extension_failures(now)?);
            failures.sort_by_key(|failure| (failure.dependency, failure.organization.is_some()));
            let mut listed = Vec::new();
            for kind in failures.chunk_by(|one, other| one.dependency == other.dependency) {
                for failure in kind.iter().take(MAX_OF_KIND) {
                    listed.push((failure.clone(), name(&view, failure)?));
                }
            }
            Ok(listed)
        };
        self.tenant.scan(self.tenant.payer(None), read).await
    }

    /// Reads the state of the last mail to a normalized address.
    pub async fn last_mail(self, email: &str) -> Result<Option<LastMail>, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).last_mail(email)?)
    }

    /// The dependencies that the tenant's settings name. The recorded failure of a former one no longer counts.
    async fn configured(self) -> Result<Vec<(Dependency, String)>, RequestError> {
        let settings = self.tenant.settings().await?;
        let defaults = &self.tenant.node().defaults;
        let providers = UpstreamLogins::of(self.tenant).provider_setups().await?;
        let enabled = providers.into_iter().filter(|provider| provider.enabled);
        let mut all: Vec<_> = enabled.map(|provider| (Dependency::Provider, provider.id)).collect();
        if settings.mail.has_own_delivery() || settings.mail.from != defaults.mail.from {
            all.push((Dependency::Mail, String::new()));
        }
        if !settings.sms.relay_url.is_empty() {
            all.push((Dependency::Sms, String::new()));
        }
        Ok(all)
    }
}

fn of_connections(view: &View<'_>) -> Result<Vec<DependencyFailure>, StorageError> {
    let failures = view.failing_connections(MAX_OF_KIND)?.into_iter().filter_map(|connection| {
        let fault = connection.fault?;
        Some(DependencyFailure {
            organization: Some(connection.organization),
            at: Some(fault.at),
            ..DependencyFailure::new(Dependency::Connection, connection.id, fault.message)
        })
    });
    Ok(failures.collect())
}

fn name(view: &View<'_>, failure: &DependencyFailure) -> Result<Option<String>, StorageError> {
    match (failure.organization, failure.dependency) {
        (Some(id), _) => Ok(view.get::<Organization>(id)?.map(|organization| organization.name)),
        (None, Dependency::Ldap | Dependency::EventDelivery | Dependency::Application) => {
            view.object_name(&failure.id)
        }
        (None, _) => Ok(None),
    }
}
