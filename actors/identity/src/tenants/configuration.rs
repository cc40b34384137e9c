//! Name, settings and signing keys of a tenant, and their changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use janua_actors::cluster::recovery::Recovery;
use janua_actors::error::RequestError;
use janua_actors::proposal::{PreparedCommand, retry_if_stale};
use janua_actors::request::context::Context;
use janua_actors::routing::hosts::Hosts;
use janua_actors::settings::{Settings, decrypt_setting, encrypt_settings, merge};
use janua_actors::tenant::{CachedTenant, TenantRef};
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::secret::Secret;
use janua_services::entity_tag::is_same_version;
use janua_services::smtp;
use janua_services::texts::Catalogue;
use janua_state::cluster::hosts::{ReleaseHosts, TenantHost};
use janua_state::cluster::tenant_registry::{Rename, TenantRegistryEntry};
use janua_state::features::passkeys::PasskeyRemoval;
use janua_state::frame::command::Rejection;
use janua_state::frame::residence::Residence;
use janua_state::frame::view::View;
use janua_state::identity::tenants::claims::SESSION_TOKENS;
use janua_state::identity::tenants::{
    Configure, EndSessions, PublicAddress, RevokeSigningKeys, SignOut, Suspension, Tenant,
};
use janua_state::space::TenantStorage;
use serde_json::{Map, Value};

use super::{domains, merge_settings, provider_secrets};
use crate::upstream::UpstreamLogins;

/// A tenant, as its administrators see it.
#[derive(Debug, Clone)]
pub struct TenantInfo {
    pub tenant: Tenant,
    pub address: PublicAddress,
    /// Its former public URLs, which redirect.
    pub held_urls: Vec<String>,
    /// Its complete settings.
    pub settings: Arc<Settings>,
    /// The number of its users.
    pub users: u32,
    pub storage: TenantStorage,
    pub shard: ShardId,
    /// The target of an unfinished move.
    pub moving_to: Option<ShardId>,
    /// Present while the tenant is suspended.
    pub suspension: Option<Suspension>,
    /// True for a restored copy that calls no receiver or directory yet.
    pub is_paused: bool,
    /// The sources of its managed settings, by their paths. The list of tenants omits them.
    pub managed_by: BTreeMap<String, String>,
}

impl TenantInfo {
    /// The entity tag of name and settings (RFC 9110 §8.8.3).
    pub fn etag(&self) -> String {
        etag(&self.tenant)
    }

    /// The paths of the settings that the tenant has set itself.
    pub fn overrides(&self) -> Vec<String> {
        let mut own = self.tenant.own_settings();
        if let Value::Object(sections) = &mut own {
            // A section remains after its last value was reset.
            sections.retain(|_, value| value.as_object().is_none_or(|fields| !fields.is_empty()));
        }
        changed_paths("settings", &Value::Object(Map::new()), &own)
    }
}

/// Changes of a tenant.
#[derive(Debug, Clone, Default)]
pub struct TenantChanges {
    /// Display name.
    pub name: Option<String>,
    /// JSON Merge Patch (RFC 7396) of the settings.
    pub settings: Map<String, Value>,
    /// The storage quota; `Some(None)` removes it.
    pub storage_quota: Option<Option<u64>>,
    /// The public URL; `Some(None)` removes it.
    pub url: Option<Option<String>>,
    /// The path of the OpenID issuer; `Some(None)` removes it.
    pub issuer_path: Option<Option<String>>,
    /// A former host that the tenant gives up.
    pub released_host: Option<String>,
    /// True if the public URL or the relying party id changes even if passkeys or connections depend on it.
    pub is_forced: bool,
    /// The entity tags of which the tenant must have one; `None` for any.
    pub expected: Option<Vec<String>>,
}

/// Name, settings and signing keys of one tenant.
#[derive(Clone, Copy)]
pub struct TenantConfiguration<'a> {
    pub(super) tenant: &'a TenantRef,
}

impl<'a> TenantConfiguration<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Reads the tenant with its settings and its size.
    pub async fn info(self) -> Result<TenantInfo, RequestError> {
        let cached = self.tenant.cached().await?;
        let records = self.tenant.read().await?;
        let users = self.tenant.view(&records).totals()?.users;
        let storage = self.tenant.view(&records).get::<TenantStorage>(())?.unwrap_or_default();
        let tenant = cached.tenant.clone();
        let mut settings = cached.settings.clone();
        if !settings.tokens.claims.is_empty() {
            let claims = &mut Arc::make_mut(&mut settings).tokens.claims;
            self.tenant.view(&records).add_claim_failures(SESSION_TOKENS, claims)?;
        }
        let managed_by = self.tenant.view(&records).managed_settings()?;
        Ok(TenantInfo {
            address: cached.urls.own.clone(),
            held_urls: cached.urls.held.clone(),
            tenant,
            settings,
            users,
            storage,
            managed_by,
            shard: self.tenant.shard().id(),
            moving_to: Residence::load(&records, self.tenant.number())?.moving_to(),
            suspension: cached.suspension,
            is_paused: cached.is_paused,
        })
    }

    /// The settings of the deployment, which apply where the tenant has none.
    pub fn default_settings(self) -> Result<Settings, RequestError> {
        self.tenant.node().settings_at(&self.tenant.urls().own, &Value::Object(Map::new()))
    }

    /// The URL of the tenant's own mail server, without its password.
    pub async fn smtp_server(self) -> Result<Option<String>, RequestError> {
        let cached = self.tenant.cached().await?;
        let Some(url) = &cached.settings.mail.smtp_url else { return Ok(None) };
        Ok(smtp::without_password(decrypt_setting(&cached, url)?.expose()))
    }

    /// Changes name and settings together.
    pub async fn change(
        self,
        context: &Context,
        changes: &TenantChanges,
    ) -> Result<TenantInfo, RequestError> {
        // Another request may change the settings meanwhile. Then the patch is applied to the result.
        let attempt = || self.tenant.propose_with(context, self.prepare_changes(context, changes));
        retry_if_stale("the settings change faster than they can be read", attempt).await?;
        self.tenant.renew_signing_key(context).await?;
        if changes.is_forced {
            self.tenant.complete_job::<PasskeyRemoval>(()).await?;
        }
        let info = self.info().await?;
        if changes.name.is_some() {
            self.copy_name_to_registry(info.tenant.clone()).await?;
        }
        if changes.url.is_some() || changes.released_host.is_some() {
            let release = ReleaseHosts {
                tenant: info.tenant.number,
                revision: info.tenant.revision,
                kept: info.address.url.clone(),
                former: info.held_urls.clone(),
            };
            Hosts::of(self.tenant.node()).release(&release).await?;
        }
        Ok(info)
    }

    /// Replaces the signing key, and returns the id of the new one. The old key remains published
    /// until its last token has expired.
    pub async fn rotate_signing_key(self, context: &Context) -> Result<String, RequestError> {
        let rotated = self.tenant.propose_with(context, async {
            let cached = self.tenant.cached().await?;
            self.tenant.require_room_for_key(&cached, "signingKey")?;
            let rotate = self.tenant.next_signing_key(&cached).await?;
            Ok(PreparedCommand::new(&rotate)?.with_secrets(Secret::given(&rotate.key.kid)))
        });
        let ((), kid) = rotated.await?.with_secrets()?;
        Ok(kid.expose().to_owned())
    }

    /// Ends all sessions, single-use tokens and signing keys. A repeated request continues an interrupted one.
    pub async fn sign_out(self, context: &Context) -> Result<(), RequestError> {
        let attempt = || {
            self.tenant.propose_with(context, async {
                let cached = self.tenant.cached().await?;
                let step = context.for_step();
                let key = self.tenant.new_signing_key(&cached).await?;
                while !self.tenant.propose(&step, EndSessions).await? {}
                PreparedCommand::new(&SignOut { key })
            })
        };
        let reason = "sessions start faster than they end; suspend the tenant first";
        retry_if_stale(reason, attempt).await.map(drop)
    }

    /// Replaces all signing keys at once, and returns the id of the new one.
    pub async fn revoke_signing_keys(self, context: &Context) -> Result<String, RequestError> {
        let attempt = || {
            self.tenant.propose_with(context, async {
                let cached = self.tenant.cached().await?;
                let revoke = RevokeSigningKeys { key: self.tenant.new_signing_key(&cached).await? };
                Ok(PreparedCommand::new(&revoke)?.with_secrets(Secret::given(&revoke.key.kid)))
            })
        };
        let reason = "the signing key changes faster than it can be read";
        let ((), kid) = retry_if_stale(reason, attempt).await?.with_secrets()?;
        Ok(kid.expose().to_owned())
    }

    async fn prepare_changes(
        self,
        context: &Context,
        changes: &TenantChanges,
    ) -> Result<PreparedCommand<()>, RequestError> {
        let cached = self.tenant.cached().await?;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let texts = &cached.settings.texts;
        let (command, _) = self.command(context, &cached, &view, texts, changes).await?;
        let node = self.tenant.node();
        let mut claim = None;
        if let Some(url) = changes.url.as_ref().filter(|url| **url != cached.urls.own.url) {
            if Recovery::of(node).is_running().await? {
                return Err(RequestError::Recovering(ShardId(0)));
            }
            claim =
                url.as_ref().map(|url| TenantHost::new(&cached.tenant, url, command.revision + 1));
            if let Some(claim) = &claim
                && let Some(known) = Hosts::of(node).find_conflict(claim).await?
                && !known.is_former
            {
                return Err(Rejection::IdentifierTaken.into());
            }
        }
        if let Some(claim) = claim {
            Hosts::of(node).claim(claim).await?;
        }
        PreparedCommand::new(&command)
    }

    /// Validates changes against these records and texts, which may be planned ones. Returns the new settings too.
    pub async fn command(
        self,
        context: &Context,
        cached: &CachedTenant,
        view: &View<'_>,
        texts: &Catalogue,
        changes: &TenantChanges,
    ) -> Result<(Configure, Settings), RequestError> {
        let node = self.tenant.node();
        let tenant = &cached.tenant;
        let is_current = |tag: &String| tag == "*" || is_same_version(tag, &etag(tenant));
        if changes.expected.as_ref().is_some_and(|tags| !tags.iter().any(is_current)) {
            return Err(Rejection::PreconditionFailed.into());
        }
        let before = tenant.own_settings();
        let mut after = before.clone();
        let patch = Value::Object(changes.settings.clone());
        merge(&mut after, &encrypt_settings(&cached.key, &*node.clock, &patch)?);
        drop_former_trust(&before, &patch, &mut after);
        provider_secrets::check_new(&patch, node.clock.now())?;
        provider_secrets::confine_stored(&before, &patch, &mut after)?;
        let address = domains::changed_address(self.tenant, &cached.urls.own, changes)?;
        let old = &cached.settings;
        let new = merge_settings(node, &address, &after)?;
        if patch["tokens"]["claims"].is_array() {
            // One form for all spellings, so that sending back a response changes nothing.
            after["tokens"]["claims"] = serde_json::json!(new.tokens.claims);
        }
        super::mail::check(node, &patch, texts, old, &new.mail).await?;
        // The tenant's own server decides about its sender. A return to the shared one needs the check again.
        let is_new_sender = new.mail.from != old.mail.from || old.mail.has_own_delivery();
        if is_new_sender && !new.mail.has_own_delivery() {
            node.authorize_sender(context.authorization.principal, &new.mail.from)?;
        }
        new.check_listed_groups(old, view)?;
        new.check_mapped_groups(old, &node.upstream.configured, view)?;
        for extension in node.extensions() {
            extension.check_settings(view, &new)?;
        }
        if new.tokens.signing_algorithm != old.tokens.signing_algorithm {
            self.tenant.require_room_for_key(cached, "settings.tokens.signingAlgorithm")?;
        }

        let complete = |own: &Value| {
            let mut all = serde_json::to_value(&node.defaults).unwrap_or_default();
            merge(&mut all, own);
            all
        };
        let mut paths = changed_paths("settings", &complete(&before), &complete(&after));
        let name = changes.name.clone().unwrap_or_else(|| tenant.name.clone());
        if name != tenant.name {
            paths.insert(0, "name".into());
        }
        let changes_values = !paths.is_empty();
        if !changes_values {
            // Only the source of values may have changed: the tenant, or the deployment.
            paths = changed_paths("settings", &before, &after);
        }
        let quota = view.get::<TenantStorage>(())?.unwrap_or_default().quota;
        let storage_quota = changes.storage_quota.unwrap_or(quota);
        if storage_quota != quota {
            paths.push(Configure::QUOTA_PATH.into());
        }
        // Only a new revision releases the claim of a change that has failed.
        let is_claim = |host: &Arc<TenantHost>| {
            host.number == tenant.number && host.revision > tenant.revision
        };
        let has_claim = changes.url.is_some() && Hosts::of(node).all().values().any(is_claim);
        if address.url != cached.urls.own.url || has_claim {
            paths.push("publicUrl".into());
        }
        if address.issuer_path != cached.urls.own.issuer_path {
            paths.push("issuerPath".into());
        }
        let held_urls = domains::changed_held_urls(self.tenant, cached, &address, changes)?;
        if held_urls.is_some() && changes.released_host.is_some() {
            paths.push("formerHosts".into());
        }
        let ends_passkeys =
            domains::check_dependents(self.tenant, cached, &address, &new, changes.is_forced)
                .await?;
        let revision = tenant.revision;
        let settings = after.to_string();
        let command = Configure {
            revision,
            name,
            settings,
            storage_quota,
            address: Some(address).filter(|address| *address != cached.urls.own),
            paths,
            changes_values,
            held_urls,
            ends_passkeys,
            providers: UpstreamLogins::of(self.tenant).switched_providers(cached, &new)?,
        };
        Ok((command, Settings { texts: texts.clone(), ..new }))
    }

    /// If this step fails, the client repeats the request, and with it the step.
    async fn copy_name_to_registry(self, tenant: Tenant) -> Result<(), RequestError> {
        let Tenant { id, number, slug, name, revision, .. } = tenant;
        let shard = self.tenant.shard().id();
        let rename = Rename(TenantRegistryEntry { id, number, slug, name, revision, shard });
        self.tenant.node().propose_to(TenantNumber::CLUSTER, &Context::system(), &rename).await
    }
}

/// The number distinguishes a tenant from a deleted one with the same id.
fn etag(tenant: &Tenant) -> String {
    format!("\"{}.{}\"", tenant.number, tenant.revision)
}

/// Clears `trustMfa` of each provider with another issuer, unless the same patch sets it.
fn drop_former_trust(before: &Value, patch: &Value, after: &mut Value) {
    for (name, provider) in
        after.get_mut("oauth").and_then(Value::as_object_mut).into_iter().flatten()
    {
        let has_other_issuer = provider["issuer"] != before["oauth"][name]["issuer"];
        if has_other_issuer
            && patch["oauth"][name]["trustMfa"].is_null()
            && let Value::Object(fields) = provider
        {
            fields.remove("trustMfa");
        }
    }
}

/// The paths below `at` whose values differ. A list is one value.
fn changed_paths(at: &str, before: &Value, after: &Value) -> Vec<String> {
    if before == after {
        return Vec::new();
    }
    let objects = [before, after].into_iter().filter_map(Value::as_object);
    let names: BTreeSet<&String> = objects.flat_map(Map::keys).collect();
    if names.is_empty() {
        return vec![at.to_owned()];
    }
    let below = |name: &String| changed_paths(&format!("{at}.{name}"), &before[name], &after[name]);
    names.into_iter().flat_map(below).collect()
}
