//! An event as a sentence in the visitor's language.
//!
//! The sentence of a type has the key `audit.TYPE`, such as `audit.user.login`.

use std::collections::BTreeMap;

use janua_base::ids::{ApiKeyId, UserId};
use janua_state::frame::administrator::AdministratorId;
use janua_state::frame::event::{ACTOR, Event};
use janua_state::frame::event_type::is_product_name;
use janua_state::identity::audit;
use janua_state::identity::roles::RoleId;
use serde_json::Value;

use crate::frame::Frame;
use crate::invitation::role_title;
use crate::texts::{Texts, fill};

/// An event on the page or in the export.
pub(super) struct Entry {
    /// Date and time in UTC, in a form that spreadsheets recognize.
    pub time: String,
    pub sentence: Vec<Part>,
    /// The party that has caused the event; empty if the event does not name one.
    pub actor: String,
    pub is_verified: bool,
    /// The event as the API returns it.
    json: Value,
}

/// A part of a sentence.
pub(super) struct Part {
    pub text: String,
    /// True for the value of a placeholder.
    pub is_value: bool,
}

impl Entry {
    /// Describes an event with the names for its ids.
    pub fn new(
        event: &Event,
        is_verified: bool,
        names: &BTreeMap<String, String>,
        frame: &Frame,
    ) -> Self {
        let json = audit::to_json(event);
        let values = Values { event, details: &json["details"], names, frame };
        let actor = match (event.text(ACTOR), event.user) {
            (Some(actor), _) => values.actor(actor),
            (None, Some(_)) if is_action_of_user(event) => values.user(),
            (None, _) => String::new(),
        };
        let sentence = split(values.template(), |name| values.get(name));
        let time = event.time.to_string().replace('T', " ").replace('Z', "");
        Self { time, sentence, actor, is_verified, json }
    }

    /// Returns a text field of the API, such as `ipAddress`; empty if it is null.
    pub fn field(&self, name: &str) -> &str {
        self.json[name].as_str().unwrap_or_default()
    }

    /// Returns the details as JSON.
    pub fn details(&self) -> String {
        self.json["details"].to_string()
    }
}

/// The sources of the values in the sentence of one event.
struct Values<'a> {
    event: &'a Event,
    details: &'a Value,
    names: &'a BTreeMap<String, String>,
    frame: &'a Frame,
}

impl Values<'_> {
    fn template(&self) -> &str {
        let t: &Texts = &self.frame.t;
        let has = |detail: &str| !self.details[detail].is_null();
        match self.event.name.as_str() {
            "organization.role_mapping_changed" if !has("group") => &t.audit.default_role_changed,
            "organization.role_mapping_changed" if !has("role") => &t.audit.group_unmapped,
            "organization.updated" if self.details["fields"] == "logo" => &t.audit.logo_changed,
            "organization.updated" if self.details["scimTokenChange"] == "issued" => {
                &t.audit.scim_token_issued
            }
            "organization.updated" if self.details["scimTokenChange"] == "revoked" => {
                &t.audit.organization_scim_token_revoked
            }
            "user.updated" if self.details["fields"] == "avatar" => &t.audit.avatar_changed,
            "organization.domain_updated" if self.details["autoJoin"] == false => {
                &t.audit.joining_ended
            }
            "organization.member_removed" if !has(ACTOR) => &t.audit.member_left,
            "organization.role_changed" if self.details["role"] == self.details["previousRole"] => {
                match (has("granted"), has("revoked")) {
                    (true, false) => &t.audit.rights_granted,
                    (false, true) => &t.audit.rights_revoked,
                    _ => &t.audit.rights_replaced,
                }
            }
            name if is_product_name(name) => {
                let default = match (self.event.user.is_some(), self.target().is_some()) {
                    (true, true) => &t.audit.product_action_target,
                    (true, false) => &t.audit.product_action,
                    (false, true) => &t.audit.other_target,
                    (false, false) => &t.audit.other,
                };
                t.product_events.get(name).unwrap_or(default)
            }
            name => t.get(&format!("audit.{name}")).unwrap_or(&t.audit.other),
        }
    }

    /// Returns the value of a placeholder. Most are the names of details.
    fn get(&self, placeholder: &str) -> String {
        let detail = self.details[placeholder].as_str();
        match (placeholder, detail) {
            ("type", _) => self.event.name.clone(),
            ("user", _) => self.user(),
            _ if is_product_name(&self.event.name) => self.value_of_product(placeholder),
            ("role" | "previousRole" | "roleId" | "granted" | "revoked", Some(ids)) => {
                ids.split(',').map(|id| self.role(id)).collect::<Vec<_>>().join(", ")
            }
            ("fields", names) => self.labels(names.unwrap_or_default()),
            (_, Some(id)) if placeholder.ends_with("Id") => self.name(id).into(),
            (_, Some(text)) => text.into(),
            (_, None) => self.frame.t.audit.erased.clone(),
        }
    }

    /// Returns a detail of the product as it was recorded. A path such as `target.id` selects a part of one.
    fn value_of_product(&self, placeholder: &str) -> String {
        if placeholder == "target" {
            return self.target().unwrap_or("–").into();
        }
        match placeholder.split('.').fold(self.details, |value, name| &value[name]) {
            Value::String(text) => text.clone(),
            Value::Null => "–".into(),
            value => value.to_string(),
        }
    }

    /// Returns the name of the target of a product's event, else its id or type.
    fn target(&self) -> Option<&str> {
        ["name", "id", "type"].into_iter().find_map(|field| self.details["target"][field].as_str())
    }

    /// Lists the labels of changed fields. Several fields may have the same one.
    fn labels(&self, fields: &str) -> String {
        let mut labels = Vec::new();
        for field in fields.split(',') {
            let text = label(&self.frame.t, field);
            if !labels.contains(&text) {
                labels.push(text);
            }
        }
        self.frame.branded(&labels.join(", "))
    }

    /// Returns the name for an id, or the id if no event has the name any longer.
    fn name<'s>(&'s self, id: &'s str) -> &'s str {
        self.names.get(id).map_or(id, String::as_str)
    }

    fn role<'s>(&'s self, id: &'s str) -> &'s str {
        id.parse::<RoleId>().map_or(id, |role| role_title(&self.frame.t, role, self.name(id)))
    }

    /// Describes the user whom the event is about.
    fn user(&self) -> String {
        let id = self.event.user.map(|user| user.to_string());
        let name = id.as_ref().and_then(|id| self.names.get(id)).map(String::as_str);
        let login_name = || self.details["email"].as_str().or(self.details["username"].as_str());
        match (name.or_else(login_name), id.as_deref()) {
            (Some(name), _) => name.into(),
            (None, Some(id)) => self.person(id),
            (None, None) => self.frame.t.audit.erased.clone(),
        }
    }

    fn person(&self, id: &str) -> String {
        let former = || fill(&self.frame.t.audit.former_member, "id", id);
        self.names.get(id).cloned().unwrap_or_else(former)
    }

    /// Describes the detail `actor`. An organization learns no names of API keys or administrators.
    fn actor(&self, actor: &str) -> String {
        let t = &self.frame.t.audit;
        match actor {
            "scim" => t.actor_directory.clone(),
            "setup_link" => t.actor_setup_link.clone(),
            "sso" => t.actor_sso.clone(),
            _ if actor.parse::<UserId>().is_ok() => self.person(actor),
            _ if actor.parse::<ApiKeyId>().is_ok() => self.frame.branded(&t.actor_backend),
            _ if actor == "operator" || actor.parse::<AdministratorId>().is_ok() => {
                self.frame.branded(&t.actor_staff)
            }
            _ => actor.into(),
        }
    }
}

/// Returns the label of a field of an organization or an account. A field of a hosted page has that of its input.
fn label<'t>(t: &'t Texts, field: &str) -> &'t str {
    match field {
        "name" => &t.name,
        "slug" => &t.audit.field_slug,
        "domain" => &t.audit.field_domain,
        "logo" => &t.logo,
        "plan" => &t.audit.field_plan,
        "subscriptionStatus" => &t.audit.field_subscription,
        "storageQuota" => &t.audit.field_storage,
        "features" => &t.audit.field_features,
        "maxMembers" => &t.audit.field_max_members,
        "scimToken" => &t.audit.field_scim_token,
        "settings.allowedDomains" => &t.settings_domains,
        "settings.ssoRequired" => &t.settings_sso,
        "settings.ssoFallback" => &t.audit.field_sso_fallback,
        "settings.mfaRequired" => &t.settings_mfa,
        "settings.allowImpersonation" => &t.settings_impersonation,
        "settings.sessionTimeout" => &t.settings_timeout,
        "settings.allowedIpRanges" => &t.settings_ranges,
        "firstName" => &t.first_name,
        "lastName" => &t.last_name,
        "avatar" => &t.avatar,
        "locale" => &t.profile_locale,
        "username" => &t.username,
        "email" | "emailVerified" | "pendingEmail" => &t.email,
        "phoneNumber" | "phoneVerified" => &t.phone,
        "passkeys" => &t.passkeys_title,
        "backupCodes" => &t.audit.field_backup_codes,
        "devices" => &t.account_devices,
        "status" | "suspension" | "lockedUntil" | "requiredActions" => &t.audit.field_status,
        "scimAttributes" | "ldapConnectionId" => &t.audit.field_directory,
        "externalId" => &t.audit.field_external_id,
        // The data of the product, and the changes of a guest that the organization may not see.
        _ => &t.audit.field_other,
    }
}

/// True if an event without an actor is a request of its own user, whom the sentence may not name.
fn is_action_of_user(event: &Event) -> bool {
    let is_unnamed = event.name == "organization.created" || event.name.starts_with("access_key.");
    is_product_name(&event.name) || (is_unnamed && event.ip_address.is_some())
}

/// Splits a text at its placeholders. Braces in a value, such as a user's name, are no placeholder.
fn split(template: &str, value: impl Fn(&str) -> String) -> Vec<Part> {
    let mut parts = Vec::new();
    let mut rest = template;
    while let Some((before, inside)) = rest.split_once('{')
        && let Some((placeholder, after)) = inside.split_once('}')
    {
        parts.push(Part { text: before.into(), is_value: false });
        parts.push(Part { text: value(placeholder), is_value: true });
        rest = after;
    }
    parts.push(Part { text: rest.into(), is_value: false });
    parts
}
