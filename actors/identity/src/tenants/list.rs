//! The list of tenants. The tenant registry selects a page, and the shards of its tenants complete it.

use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;

use futures::future::try_join_all;
use janua_actors::cluster::load::Load;
use janua_actors::error::RequestError;
use janua_actors::settings::Settings;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantId, TenantNumber};
use janua_base::search::searchable;
use janua_base::timestamp::Timestamp;
use janua_state::cluster::tenant_registry::TenantRegistryEntry;
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::residence::Residence;
use janua_state::frame::view::View;
use janua_state::identity::statistics::Totals;
use janua_state::identity::tenants::{LostTenant, Pause, Suspension, Tenant, TenantDomain};
use janua_state::space::TenantStorage;
use tokio::sync::Mutex;

use super::{TenantInfo, Tenants};

/// The number of tenants that are read at the same time.
const READ_AT_ONCE: usize = 16;

/// Filters of the list of tenants.
#[derive(Debug, Clone, Default)]
pub struct TenantFilter {
    /// Part of the name, slug or id, in any case.
    pub search: Option<String>,
    /// The tenants that the caller may see; `None` for all.
    pub only: Option<Vec<(TenantId, TenantNumber)>>,
    /// If present, the tenants with the most requests come first.
    pub by_load: Option<BTreeMap<TenantNumber, Load>>,
}

/// A tenant in the list.
pub enum ListedTenant {
    Active(Box<TenantInfo>),
    Lost(LostTenantInfo),
}

/// A tenant of which only the registry's entry remains.
pub struct LostTenantInfo {
    pub entry: TenantRegistryEntry,
    /// Time of the recovery that has not found its records.
    pub since: Timestamp,
    pub shard: ShardId,
    /// The settings of the deployment.
    pub settings: Box<Settings>,
}

impl TenantFilter {
    fn page(
        self,
        registry: &View<'_>,
        request: &PageRequest,
    ) -> Result<Page<TenantRegistryEntry>, StorageError> {
        let text = searchable(self.search.unwrap_or_default().trim());
        let matches = |entry: &TenantRegistryEntry| {
            entry.slug.contains(&text)
                || entry.id.as_str().contains(&text)
                || searchable(&entry.name).contains(&text)
        };
        let mut entries = Vec::new();
        match (self.only, &self.by_load) {
            (Some(ids), _) => {
                for (id, number) in ids {
                    let entry = registry.get::<TenantRegistryEntry>(id.as_str())?;
                    entries.extend(entry.filter(|entry| entry.number == number));
                }
            }
            (None, Some(_)) => entries = registry.list(())?,
            (None, None) if text.is_empty() => {
                return registry.page_of_all((), request, registry.tenant_count()?);
            }
            (None, None) => {
                return registry.page((), request, |entry| ControlFlow::Continue(matches(entry)));
            }
        }
        let loads = self.by_load.unwrap_or_default();
        let rank = |entry: &TenantRegistryEntry| {
            u64::MAX - loads.get(&entry.number).map_or(0, |load| load.requests)
        };
        entries.retain(matches);
        let mut ranked: Vec<_> =
            entries.iter().map(|entry| ((rank(entry), entry.id.as_str()), entry)).collect();
        ranked.sort_by_key(|(position, _)| *position);
        Page::of(ranked, request, |(position, _)| *position)
            .try_filter_map(|(_, entry)| Ok(Some(entry.clone())))
    }
}

/// Complete settings, by a tenant's own settings and URL. Many tenants have the same, and merging them costs more than
/// reading them.
type MergedSettings = Mutex<HashMap<(String, Option<String>), Arc<Settings>>>;

impl Tenants<'_> {
    /// Lists tenants in the order of their ids, or of their load.
    pub async fn list(
        self,
        filter: TenantFilter,
        request: &PageRequest,
    ) -> Result<Page<ListedTenant>, RequestError> {
        let node = self.runtime.node();
        let records = node.shards.of(TenantNumber::CLUSTER).read().await?;
        let page = filter.page(&View::new(&records, TenantNumber::CLUSTER), request)?;
        let merged = MergedSettings::default();
        let mut items = Vec::with_capacity(page.items.len());
        for entries in page.items.chunks(READ_AT_ONCE) {
            let reads: Vec<_> =
                entries.iter().map(|entry| self.read_tenant(entry.number, &merged)).collect();
            for (entry, found) in entries.iter().zip(try_join_all(reads).await?) {
                let Some(info) = found else {
                    items.extend(self.lost_entry(entry.clone()).await?.map(ListedTenant::Lost));
                    continue;
                };
                items.push(ListedTenant::Active(Box::new(info)));
            }
        }
        Ok(Page { items, total: page.total, next: page.next })
    }

    /// Returns the lost tenant with this id or slug.
    pub async fn lost(self, name: &TenantId) -> Result<LostTenantInfo, RequestError> {
        let entry = self.runtime.find_in_cluster(|registry| {
            let number = registry.tenant_number_by_name(name)?;
            let all = registry.list::<TenantRegistryEntry>(())?;
            Ok(all.into_iter().find(|entry| Some(entry.number) == number))
        });
        let entry = entry.await?.ok_or(Rejection::NotFound)?;
        Ok(self.lost_entry(entry).await?.ok_or(Rejection::NotFound)?)
    }

    async fn lost_entry(
        self,
        entry: TenantRegistryEntry,
    ) -> Result<Option<LostTenantInfo>, RequestError> {
        let node = self.runtime.node();
        let shard = node.shards.of(entry.number);
        let mark = node.get_in_shard::<LostTenant>(shard, entry.number).await?;
        let settings = Box::new(node.defaults.clone());
        Ok(mark.map(|mark| LostTenantInfo {
            entry,
            since: mark.since,
            shard: shard.id(),
            settings,
        }))
    }

    /// Reads a tenant from the leader of its shard; `None` if it was deleted in the meantime.
    async fn read_tenant(
        self,
        number: TenantNumber,
        merged: &MergedSettings,
    ) -> Result<Option<TenantInfo>, RequestError> {
        let node = self.runtime.node();
        let Some(tenant) = node.get_anywhere::<Tenant>(number, ()).await? else { return Ok(None) };
        let totals = node.get_anywhere::<Totals>(number, ()).await?.unwrap_or_default();
        let storage = node.get_anywhere::<TenantStorage>(number, ()).await?.unwrap_or_default();
        let suspension = node.get_anywhere::<Suspension>(number, ()).await?;
        let is_paused = node.get_anywhere::<Pause>(number, ()).await?.is_some();
        let residence = node.get_in_shard::<Residence>(node.shards.of(number), number).await?;
        let moving_to = residence.and_then(Residence::moving_to);
        let TenantDomain { present: address, held_urls, .. } =
            node.get_anywhere::<TenantDomain>(number, ()).await?.unwrap_or_default();
        let mut merged = merged.lock().await;
        let key = (tenant.settings.clone(), address.url.clone());
        let settings = match merged.get(&key) {
            Some(known) => known.clone(),
            None => Arc::new(node.settings_at(&address, &tenant.own_settings())?),
        };
        merged.insert(key, settings.clone());
        Ok(Some(TenantInfo {
            address,
            held_urls,
            tenant,
            settings,
            users: totals.users,
            storage,
            shard: node.shards.shard_of(number),
            moving_to,
            suspension,
            is_paused,
            managed_by: BTreeMap::new(),
        }))
    }
}
