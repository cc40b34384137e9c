//! Cache of the texts of tenants. Building them costs much more than loading other settings.

use std::collections::BTreeMap;
use std::sync::Arc;

use janua_base::caches;
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_services::texts::Catalogue;
use janua_state::frame::view::View;
use janua_state::identity::tenants::{OwnLanguages, OwnTexts};
use quick_cache::sync::Cache;

/// Maximum number of cached catalogues.
const MAX_TENANTS: usize = 128;

/// The catalogues of tenants with their own texts, each with its revision.
pub(crate) struct Catalogues(Arc<Cache<TenantNumber, (Revision, Catalogue)>>);

/// The start of the tenant's epoch, and the revision of its texts. A restore turns the second one back.
type Revision = (Timestamp, u64);

impl Default for Catalogues {
    fn default() -> Self {
        Self(caches::counted("texts", Cache::new(MAX_TENANTS), Cache::len))
    }
}

impl Catalogues {
    /// Returns the catalogue that the records of a tenant describe.
    pub fn of(&self, tenant: TenantNumber, view: &View<'_>) -> Result<Catalogue, StorageError> {
        let Some(OwnLanguages { revision, .. }) = view.get::<OwnLanguages>(())? else {
            return Ok(Catalogue::default());
        };
        let revision = (view.audit_epoch()?.opened, revision);
        if let Some((_, catalogue)) = self.0.get(&tenant).filter(|(known, _)| *known == revision) {
            return Ok(catalogue);
        }
        let catalogue = own_catalogue(view)?;
        self.0.insert(tenant, (revision, catalogue.clone()));
        Ok(catalogue)
    }
}

/// Builds the catalogue of a tenant without the cache.
pub fn own_catalogue(view: &View<'_>) -> Result<Catalogue, StorageError> {
    let Some(languages) = view.get::<OwnLanguages>(())? else { return Ok(Catalogue::default()) };
    let mut own = BTreeMap::new();
    for tag in languages.tags {
        let OwnTexts(texts) = view.get::<OwnTexts>(tag.as_str())?.unwrap_or_default();
        own.insert(tag, texts);
    }
    Ok(Catalogue::new(&own))
}
