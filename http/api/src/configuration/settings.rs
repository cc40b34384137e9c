//! The section `settings`. Each value has its own mark, so several sources and people can share the settings.

use std::collections::BTreeMap;
use std::sync::Arc;

use janua_actors::settings::{PROVIDER_SECRETS, decrypt_setting, merge, own_catalogue};
use janua_actors::tenant::CachedTenant;
use janua_base::secret::SecretHash;
use janua_http::configuration::{Outline, Reference};
use janua_http::error::Error;
use janua_identity::tenants::{TenantChanges, TenantConfiguration};
use janua_state::identity::configuration::{DocumentStep, Mark, require_source};
use janua_state::identity::groups::Group;
use janua_state::identity::tenants::{Tenant, is_secret_setting, is_switched_off, setting_values};
use serde_json::{Value, json};

use super::inventory::Keys;
use super::planner::{Planner, locate};
use super::{Action, Change, schema};
use crate::tenant_settings;

/// The declaration of the section.
pub const OUTLINE: Outline = Outline {
    key_field: None,
    secrets: &[
        "oauth.*.clientSecret",
        "oauth.*.privateKey",
        "mail.smtpUrl",
        "mail.secret",
        "sms.secret",
    ],
    omitted: &["tokens.claims.lastFailure"],
    references: &[
        Reference { path: "defaultGroupIds", name: "defaultGroups", section: Group::SECTION },
        Reference { path: "login.mfaGroupIds", name: "mfaGroups", section: Group::SECTION },
        Reference {
            path: "oauth.*.groupMapping.groupId",
            name: "groupId",
            section: Group::SECTION,
        },
    ],
    ..Outline::new(Tenant::SECTION, 50)
};

/// Converts the tenant's own settings into the section. An object that has only a secret stays, and so keeps that secret.
pub(super) fn export(own: &Value, keys: &Keys) -> Value {
    let mut shown = json!({});
    for (path, value) in setting_values(own) {
        *entry(&mut shown, &path) = value;
    }
    keys.show(&OUTLINE, &schema::of_settings(), "", &mut shown);
    shown
}

impl Planner<'_> {
    /// Sets the given settings, and resets those that the source no longer has.
    pub(super) async fn save_settings(&mut self, given: &Value) -> Result<(), Error> {
        let marks = self.plan.view().marks(OUTLINE.name)?;
        let has_marks = marks.values().any(|mark| mark.source == self.command.source);
        if !has_marks && given.as_object().is_none_or(|given| given.is_empty()) {
            return Ok(());
        }
        let resolved = self.keys.resolve(&OUTLINE, given);
        let mut patch = resolved.map_err(|error| error.within(OUTLINE.name))?;
        patch.as_object().map_or(Ok(()), tenant_settings::check)?;
        let cached = self.plan.tenant.cached().await?;
        let before = cached.tenant.own_settings();
        let mut step = DocumentStep::default();
        let may_compare = self.options.compares_secrets;
        let mut paths = self.save_images(&mut patch)?;
        let mut skipped = Vec::new();
        let mut wanted = setting_values(&patch);
        wanted.retain(|path, value| {
            !(value.is_null() || is_secret_setting(path) && value.as_str() == Some(""))
        });
        if self.options.unmanaged {
            for mark in marks.values().filter(|mark| mark.source == self.command.source) {
                step.marks.push((Mark::path(OUTLINE.name, &mark.id), None));
                paths.insert(mark.id.clone());
            }
        } else {
            step.marks = self.reset_omitted(&marks, &wanted, &before, &mut patch);
        }
        let mut planned = before.clone();
        merge(&mut planned, &patch);
        for (path, value) in wanted {
            let old = marks.get(&path);
            let stored = find(&before, &path);
            let source = self.command.source.clone();
            let at = |error| locate(error, &OUTLINE, &Mark::path(OUTLINE.name, &field_name(&path)));
            require_source(old.cloned(), Some(source.as_str())).map_err(|it| at(it.into()))?;
            let former = old.filter(|_| !self.options.force);
            let directory_groups = self.keys.directory_groups(&value, former).map_err(at)?;
            let is_held = is_switched_off(&path, stored) && old.is_some_and(|old| !old.is_disabled);
            if is_held && value.as_bool() == Some(true) && !self.options.force {
                remove(&mut patch, &path);
                skipped.push(path);
                continue;
            }
            // An unchanged secret is no change. Another issuer receives only a secret that the patch contains.
            if may_compare
                && is_secret_setting(&path)
                && is_same_secret(&cached, stored, &value)?
                && issuer_of(&before, &path) == issuer_of(&planned, &path)
            {
                remove(&mut patch, &path);
            }
            if self.options.unmanaged {
                continue;
            }
            paths.extend(old.is_none().then(|| path.clone()));
            let is_disabled = is_switched_off(&path, &value);
            let mark = Mark { id: path.clone(), source, key: path, is_disabled, directory_groups };
            if old != Some(&mark) {
                step.marks.push((Mark::path(OUTLINE.name, &mark.id), Some(mark)));
            }
        }
        let after = self.run_patch(&cached, &patch).await?;
        step.commands = self.plan.take_commands();
        self.applied.warnings.extend(missing_secrets(&before, &after));
        let all = setting_values(&before).into_keys().chain(setting_values(&after).into_keys());
        paths.extend(all.filter(|path| find(&before, path) != find(&after, path)));
        if !paths.is_empty() || !step.marks.is_empty() {
            self.command.steps.push(step);
        }
        // A caller who may not compare secrets replaces each one, which a dry run does not list.
        let (mut secrets, fields): (Vec<_>, Vec<_>) =
            paths.iter().map(|path| field_name(path)).partition(|path| is_secret_setting(path));
        secrets.retain(|path| {
            may_compare || find(&before, path).is_null() || find(&after, path).is_null()
        });
        let before = export(&before, &self.keys);
        let after = export(&after, &self.keys);
        let values: Value =
            fields.iter().map(|path| json!([find(&before, path), find(&after, path)])).collect();
        let change = |fields, skipped| Change {
            action: Action::Update,
            path: OUTLINE.name.into(),
            fields,
            skipped,
        };
        self.report(change(fields, false), &values, secrets);
        self.report(change(skipped, true), &Value::Null, Vec::new());
        Ok(())
    }

    /// Adds the settings that the source no longer has to a patch, and returns the removals of their marks.
    fn reset_omitted(
        &self,
        marks: &BTreeMap<String, Mark>,
        wanted: &BTreeMap<String, Value>,
        before: &Value,
        patch: &mut Value,
    ) -> Vec<(String, Option<Mark>)> {
        let given = patch.clone();
        let mut removals = Vec::new();
        for (path, mark) in marks {
            let (parent, name) = path.rsplit_once('.').unwrap_or_default();
            // An absent secret stays as long as the document has its object, such as the provider.
            let is_kept = is_secret_setting(path)
                && find(&given, parent)
                    .as_object()
                    .is_some_and(|object| !object.contains_key(name));
            if mark.source != self.command.source || wanted.contains_key(path) || is_kept {
                continue;
            }
            removals.push((Mark::path(OUTLINE.name, path), None));
            add_reset(patch, path);
        }
        // A provider without values would remain as a disabled one.
        let mut after = before.clone();
        merge(&mut after, patch);
        for (name, provider) in after["oauth"].as_object().into_iter().flatten() {
            if *provider == json!({}) && patch["oauth"][name].is_object() {
                patch["oauth"][name] = Value::Null;
            }
        }
        removals
    }

    /// Runs the command of `PATCH /tenant` in the draft, and returns the tenant's own settings afterwards.
    async fn run_patch(&mut self, cached: &CachedTenant, patch: &Value) -> Result<Value, Error> {
        let settings = patch.as_object().cloned().unwrap_or_default();
        let is_forced = self.options.force && self.options.allow_delete;
        let changes = TenantChanges { settings, is_forced, ..TenantChanges::default() };
        let view = self.plan.view();
        let tenant = TenantConfiguration::of(self.plan.tenant);
        let texts = own_catalogue(&view)?;
        let (command, new) =
            tenant.command(self.plan.context, cached, &view, &texts, &changes).await?;
        let after = serde_json::from_str(&command.settings).unwrap_or_default();
        self.plan.run(command)?;
        self.plan.settings = Arc::new(new);
        Ok(after)
    }
}

/// Warns of each provider that receives a client id without a secret, as in a copy: an export has no secrets.
fn missing_secrets(before: &Value, after: &Value) -> Vec<String> {
    let mut warnings = Vec::new();
    for (name, provider) in after["oauth"].as_object().into_iter().flatten() {
        let has_secret = PROVIDER_SECRETS.iter().any(|field| provider[*field].is_string());
        let client = &provider["clientId"];
        if client.is_string() && *client != before["oauth"][name]["clientId"] && !has_secret {
            let remedy = "add clientSecret, unless the provider needs none";
            warnings.push(format!("settings.oauth.{name}: The provider has no secret; {remedy}"));
        }
    }
    warnings
}

fn is_same_secret(cached: &CachedTenant, stored: &Value, given: &Value) -> Result<bool, Error> {
    let (Some(stored), Some(given)) = (stored.as_str(), given.as_str()) else { return Ok(false) };
    Ok(decrypt_setting(cached, stored)?.hash() == SecretHash::of(given))
}

/// The issuer that receives the secret at a path; empty if there is none.
fn issuer_of<'a>(settings: &'a Value, path: &str) -> &'a str {
    let (parent, _) = path.rsplit_once('.').unwrap_or_default();
    find(settings, parent)["issuer"].as_str().unwrap_or_default()
}

/// The path of a setting in the document.
fn field_name(path: &str) -> String {
    path.replace("login.mfaGroupIds", "login.mfaGroups").replace("defaultGroupIds", "defaultGroups")
}

fn find<'a>(settings: &'a Value, path: &str) -> &'a Value {
    path.split('.').fold(settings, |value, name| &value[name])
}

/// Returns the place of a setting. All values on its path must be objects, or absent.
fn entry<'a>(settings: &'a mut Value, path: &str) -> &'a mut Value {
    path.split('.').fold(settings, |value, name| &mut value[name])
}

/// Sets a path to `null`, unless the patch already has a value for it or for an object above it.
fn add_reset(patch: &mut Value, path: &str) {
    let Value::Object(fields) = patch else { return };
    if let Some((name, rest)) = path.split_once('.') {
        add_reset(fields.entry(name).or_insert(json!({})), rest);
    } else {
        fields.entry(path).or_insert(Value::Null);
    }
}

fn remove(patch: &mut Value, path: &str) {
    let (parent, name) = path.rsplit_once('.').unwrap_or_default();
    if let Some(Value::Object(fields)) =
        patch.pointer_mut(&format!("/{}", parent.replace('.', "/")))
    {
        fields.remove(name);
    }
}
