//! The plan of a section with resources.

use std::collections::{BTreeMap, BTreeSet};

use janua_actors::error::RequestError;
use janua_base::secret::{Secret, SecretHash};
use janua_http::configuration::{Outline, Resource};
use janua_http::error::{Code, Error};
use janua_state::frame::command::{EncodedCommand, Rejection};
use janua_state::frame::size::MAX_CHANGES;
use janua_state::identity::configuration::{DocumentStep, Mark, require_source};
use janua_state::identity::groups::Group;
use serde_json::{Map, Value, json};

use super::inventory::{Inventory, referred_keys};
use super::planner::{Planner, changed_fields, locate};
use super::{Action, Change};

/// Maximum length of a key: the longest name with a number.
const MAX_KEY_BYTES: usize = 1040;

/// Maximum number of new resources. Each needs at least a record, a mark and an event.
const MAX_NEW: usize = MAX_CHANGES / 3;

/// The fields with secrets that an endpoint rotates.
const ROTATING_SECRETS: [&str; 3] = ["key", "secret", "secretKey"];

/// A resource that the draft has saved.
struct Draft {
    key: String,
    id: String,
    commands: Vec<EncodedCommand>,
    generated_secret: Option<Secret>,
    warnings: Vec<String>,
    directory_groups: BTreeMap<String, String>,
}

impl Planner<'_> {
    /// Deletes or releases the resources of the source that the document omits.
    pub(super) fn delete_omitted(
        &mut self,
        inventory: &Inventory,
        given: &Value,
    ) -> Result<(), Error> {
        let outline = &inventory.section.outline;
        for (key, mark) in &inventory.marks {
            if mark.source != self.command.source || given.get(key).is_some() {
                continue;
            }
            if self.options.is_bootstrap && inventory.resources.contains_key(key) {
                let path = format!("{}.{key}", outline.name);
                let change =
                    Change { action: Action::Delete, path, fields: Vec::new(), skipped: true };
                self.report(change, &Value::Null, Vec::new());
                continue;
            }
            let mut step = DocumentStep::default();
            step.marks.push((Mark::path(outline.name, &mark.id), None));
            let path = format!("{}.{key}", outline.name);
            let stored = inventory.resources.get(key);
            if stored.is_some() && self.options.unmanaged {
                let fields = vec!["managedBy".into()];
                let change = Change { action: Action::Update, path, fields, skipped: false };
                self.report(change, &json!(mark.id), Vec::new());
            } else if let Some(stored) = stored {
                let deleted = (inventory.section.delete)(&mut self.plan, &mark.id);
                deleted.map_err(|error| locate(error, outline, &path))?;
                self.keys.remove(outline.name, key, &mark.id);
                step.expected = Some((stored.record.clone(), Some(stored.definition.clone())));
                step.commands = self.plan.take_commands();
                let change =
                    Change { action: Action::Delete, path, fields: Vec::new(), skipped: false };
                self.report(change, &json!([mark.id, stored.fields]), Vec::new());
            }
            self.command.steps.push(step);
        }
        Ok(())
    }

    /// Saves all resources of the document in the draft, and keeps the commands of those that differ afterwards.
    pub(super) async fn save_section(
        &mut self,
        inventory: &Inventory,
        given: &Value,
    ) -> Result<(), Error> {
        let Some(given) = given.as_object().filter(|given| !given.is_empty()) else {
            return Ok(());
        };
        let outline = &inventory.section.outline;
        if given.keys().filter(|key| !inventory.resources.contains_key(*key)).count() > MAX_NEW {
            return Err(Rejection::TooManyChanges.into());
        }
        let at =
            |key: &str, error: Error| locate(error, outline, &format!("{}.{key}", outline.name));
        let mut interim = self.planned(inventory)?;
        let mut drafts: Vec<Draft> = Vec::new();
        for key in saving_order(outline, given)? {
            tokio::task::yield_now().await;
            // `memberOf` cannot name the group of a directory.
            if outline.name != Group::SECTION {
                for name in self.keys.unknown_groups(outline, &given[key]) {
                    self.reserve_group(&name).map_err(|error| at(key, error))?;
                }
            }
            let fields = self.keys.resolve(outline, &given[key]).map_err(|error| at(key, error))?;
            drafts.extend(self.save(inventory, key, fields).await.map_err(|error| at(key, error))?);
        }
        let mut planned = self.planned(inventory)?;
        for draft in drafts {
            let key = draft.key.clone();
            let excluded =
                || Error::new(Code::ValidationError, "A document cannot describe this resource");
            let mut after = planned.remove(&draft.id).ok_or_else(|| at(&key, excluded()))?;
            self.keys.show(outline, &inventory.schema, &key, &mut after.fields);
            let mut interim = interim.remove(&draft.id).map(|one| one.fields).unwrap_or_default();
            self.keys.show(outline, &inventory.schema, &key, &mut interim);
            self.compare(inventory, draft, &interim, &after).map_err(|error| at(&key, error))?;
        }
        Ok(())
    }

    /// Creates an unknown group, if a directory may still supply it.
    fn reserve_group(&mut self, name: &str) -> Result<(), Error> {
        if let Some(id) = self.plan.reserve_group(name, None)? {
            self.keys.insert(Group::SECTION, name, &id);
            self.keys.insert_directory_group(name, &id);
            let commands = self.plan.take_commands();
            self.command.steps.push(DocumentStep { commands, ..DocumentStep::default() });
            let path = format!("{}.{name}", Group::SECTION);
            let fields = vec!["source".into()];
            let change = Change { action: Action::Create, path, fields, skipped: false };
            self.report(change, &Value::Null, Vec::new());
        }
        Ok(())
    }

    /// The resources of a section in the draft, by their ids.
    fn planned(&self, inventory: &Inventory) -> Result<BTreeMap<String, Resource>, Error> {
        let all = (inventory.section.list)(&self.plan)?;
        Ok(all.into_iter().map(|one| (one.definition.id.clone(), one)).collect())
    }

    /// Saves one resource, unless it stays revoked.
    async fn save(
        &mut self,
        inventory: &Inventory,
        key: &str,
        mut fields: Value,
    ) -> Result<Option<Draft>, Error> {
        let outline = &inventory.section.outline;
        if !(1..=MAX_KEY_BYTES).contains(&key.len()) {
            return Err(Error::new(Code::ValidationError, "The key is empty or too long"));
        }
        if let Some(name) = outline.key_field.filter(|_| fields.is_object()) {
            if fields[name].is_null() {
                fields[name] = key.into();
            } else if name != "name" && fields[name] != key {
                return Err(RequestError::field(name, "must be equal to the key").into());
            }
        }
        let mark = inventory.marks.get(key);
        require_source(mark.cloned(), Some(self.command.source.as_str()))?;
        let id = inventory.resources.get(key).map(|stored| stored.definition.id.as_str());
        if id.is_none() && mark.is_some() && !self.options.force {
            let path = format!("{}.{key}", outline.name);
            let fields = vec!["revoked".into()];
            let change = Change { action: Action::Update, path, fields, skipped: true };
            self.report(change, &Value::Null, Vec::new());
            return Ok(None);
        }
        let directory_groups =
            self.keys.directory_groups(&fields, mark.filter(|_| !self.options.force))?;
        if self.options.compares_secrets {
            self.skip_ended_secrets(inventory, key, &mut fields)?;
        } else if let Value::Object(fields) = &mut fields {
            // Invariant: secrets are compared only for a caller who may write. Otherwise a key with only
            // `tenant:read` could use dry runs to test whether a guess is or was a stored secret.
            let key_field = inventory.section.outline.key_field;
            fields.retain(|name, _| {
                key_field == Some(name.as_str()) || !ROTATING_SECRETS.contains(&name.as_str())
            });
        }
        let saving = (inventory.section.save)(&mut self.plan, key, id, &fields)?;
        let id = saving.await?;
        self.keys.insert(outline.name, key, &id);
        if let Some(name) = fields["name"].as_str().filter(|_| fields["ldapConnection"].is_string())
        {
            self.keys.insert_directory_group(name, &id);
        }
        let commands = self.plan.take_commands();
        let generated_secret = self.plan.generated_secret.take();
        let key = key.to_owned();
        let warnings = std::mem::take(&mut self.plan.warnings);
        Ok(Some(Draft { key, id, commands, generated_secret, warnings, directory_groups }))
    }

    /// Removes an ended secret from the fields, so that the stored one stays. Without a stored one, it is an error.
    ///
    /// Invariant: a replaced or revoked secret never returns, even with `force` or a higher revision. It may
    /// have leaked, and applying an old file must not make it valid again.
    fn skip_ended_secrets(
        &mut self,
        inventory: &Inventory,
        key: &str,
        fields: &mut Value,
    ) -> Result<(), Error> {
        let Value::Object(fields) = fields else { return Ok(()) };
        let secrets = inventory.resources.get(key).map_or(&[][..], |stored| &stored.secrets[..]);
        for name in ROTATING_SECRETS {
            let Some(text) = fields.get(name).and_then(Value::as_str) else { continue };
            let hash = SecretHash::of(text);
            let stored = secrets.iter().find(|one| one.0 == name).map(|one| one.1);
            if stored == Some(hash)
                || !self.plan.view().is_ended_secret(&self.plan.ended_secret_key, hash)?
            {
                continue;
            }
            if stored.is_none() {
                let rule =
                    "was revoked or replaced, or its resource is deleted; generate another one";
                return Err(RequestError::conflict(name, rule).into());
            }
            fields.remove(name);
            let path = format!("{}.{key}.{name}", inventory.section.outline.name);
            let change = Change { action: Action::Update, path, fields: Vec::new(), skipped: true };
            self.report(change, &Value::Null, vec!["rotated".into()]);
        }
        Ok(())
    }

    /// Lists the change of a saved resource, and adds its step. `interim` has its fields after the earlier sections.
    fn compare(
        &mut self,
        inventory: &Inventory,
        draft: Draft,
        interim: &Value,
        after: &Resource,
    ) -> Result<(), Error> {
        let Draft { key, id, commands, generated_secret, warnings, directory_groups } = draft;
        let section = inventory.section.outline.name;
        let before = inventory.resources.get(&key);
        let old_mark = inventory.marks.get(&key);
        let old_fields = before.map_or(&Value::Null, |before| &before.fields);
        let is_disabled = after.definition.is_disabled;
        let mut fields = changed_fields(old_fields, &after.fields);
        if fields.is_empty() {
            // An unchanged field may refer to a resource that the plan has replaced.
            fields = changed_fields(interim, &after.fields);
        }
        let mut secrets = Vec::new();
        let mut skipped = false;
        if let Some(before) = before {
            let is_enabling = before.definition.is_disabled && !is_disabled;
            skipped = is_enabling
                && !self.options.force
                && old_mark.is_some_and(|mark| !mark.is_disabled);
            fields.extend((is_enabling && fields.is_empty()).then(|| "revoked".to_owned()));
            // Responses omit a reference to a deleted scope. If it stayed stored, it would return with that scope.
            let has_hidden_change =
                fields.is_empty() && before.definition.digest != after.definition.digest;
            fields.extend(has_hidden_change.then(|| "references".to_owned()));
            let changes_owner = old_mark.is_some() == self.options.unmanaged;
            fields.extend(changes_owner.then(|| "managedBy".to_owned()));
            if self.options.compares_secrets {
                secrets = changed_secrets(before, after);
            }
        }
        let is_changed = before.is_none() || !fields.is_empty() || !secrets.is_empty();
        let action = if before.is_some() { Action::Update } else { Action::Create };
        let path = format!("{section}.{key}");
        let values = json!([before.map(|before| &before.definition.id), old_fields, after.fields]);
        self.report(Change { action, path: path.clone(), fields, skipped }, &values, secrets);
        let source = self.command.source.clone();
        let mark = Mark { id, source, key, is_disabled, directory_groups };
        let mark = (!self.options.unmanaged).then_some(mark);
        if skipped || (!is_changed && old_mark == mark.as_ref()) {
            return Ok(());
        }
        self.applied.warnings.extend(warnings.iter().map(|text| format!("{path}: {text}")));
        self.applied
            .secrets
            .extend(generated_secret.map(|secret| (path, secret.expose().to_owned())));
        let record = before.unwrap_or(after).record.clone();
        // The group of a directory exists before a document gives it a key.
        let is_adopted = before.is_none() && !interim.is_null();
        let expected =
            (!is_adopted).then(|| (record, before.map(|before| before.definition.clone())));
        // The replacement of a revoked resource has another id.
        let mut marks = Vec::from_iter(old_mark.map(|old| (Mark::path(section, &old.id), None)));
        marks.extend(mark.map(|mark| (Mark::path(section, &mark.id), Some(mark))));
        let commands = if is_changed { commands } else { Vec::new() };
        self.command.steps.push(DocumentStep { expected, commands, marks });
        Ok(())
    }
}

/// Orders the keys of a section, so that a resource follows those to which it refers. The document's order does not count.
fn saving_order<'a>(
    outline: &Outline,
    given: &'a Map<String, Value>,
) -> Result<Vec<&'a String>, Error> {
    let keys = BTreeSet::from_iter(given.keys());
    let mut order = Vec::new();
    let mut started = BTreeSet::new();
    let mut open = BTreeSet::<&String>::new();
    let mut stack: Vec<_> = keys.iter().rev().map(|key| (*key, false)).collect();
    while let Some((key, is_ready)) = stack.pop() {
        if is_ready {
            open.remove(key);
            order.push(key);
        } else if started.insert(key) {
            open.insert(key);
            stack.push((key, true));
            for (reference, other) in referred_keys(outline, outline.name, &given[key]) {
                let Some(other) = given.get_key_value(&other).map(|(key, _)| key) else { continue };
                if open.contains(other) {
                    let field = format!("{}.{key}.{}", outline.name, reference.name);
                    return Err(RequestError::field(&field, "must not form a cycle").into());
                }
                stack.push((other, false));
            }
        }
    }
    Ok(order)
}

fn changed_secrets(before: &Resource, after: &Resource) -> Vec<String> {
    let all = before.secrets.iter().chain(&after.secrets);
    let changed = all.filter(|one| before.secrets.contains(one) != after.secrets.contains(one));
    changed.map(|one| one.0.to_owned()).collect::<BTreeSet<_>>().into_iter().collect()
}
