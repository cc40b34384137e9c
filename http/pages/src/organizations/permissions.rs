//! Permissions in words: the checkboxes of a form, and the list of a role.

use std::borrow::Cow;
use std::collections::BTreeMap;

use janua_base::ids::OrganizationId;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::request::input::{Form, Input, RawRequest, Schemas};
use janua_http::types::fields::{self, FieldValue};
use janua_identity::organizations::Organizations;
use janua_identity::roles::Roles;
use janua_state::frame::feature_set::Feature;
use janua_state::frame::permission::{Permission, Permissions};
use janua_state::identity::roles::PermissionDefinition;
use serde::de::DeserializeOwned;
use url::form_urlencoded;
use utoipa::ToSchema;
use utoipa::openapi::request_body::RequestBody;

use super::entries;
use crate::page::Page;
use crate::texts::Texts;

/// Name of the checkboxes.
const FIELD: &str = "permissions";

/// Maximum number of permissions that a rejected form shows again. No role or member has as many.
const MAX_CHOSEN: usize = 1000;

/// Resources of the catalogue that only an application gives a meaning.
const APPLICATION_RESOURCES: [&str; 4] = ["analytics", "billing", "campaigns", "content"];

/// Resources of the catalogue that the core's pages of an organization use.
const PAGE_RESOURCES: [&str; 5] = ["audit", "invites", "members", "organizations", "roles"];

/// A form in which `permissions` may occur many times. Its values become one text, separated by spaces.
pub struct FormWithPermissions<T>(pub T);

impl<T: DeserializeOwned + ToSchema + Send + 'static> Input for FormWithPermissions<T> {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = Form::<T>::MEDIA_TYPES;

    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        let pairs = form_urlencoded::parse(body);
        let checked: Vec<Cow<'_, str>> =
            pairs.filter(|(name, _)| name == FIELD).map(|(_, value)| value).collect();
        let joined = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(pairs.filter(|(name, _)| name != FIELD))
            .append_pair(FIELD, &checked.join(" "))
            .finish();
        Form::<T>::decode(request, joined.as_bytes()).map(|Form(form)| Self(form))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        Form::<T>::describe(schemas)
    }
}

/// The permissions of one resource, or the tenant's own permissions of one category.
pub struct Resource {
    pub title: String,
    /// True if the tenant defines these permissions.
    pub is_defined: bool,
    pub actions: Vec<Action>,
}

/// One permission of a resource.
pub struct Action {
    pub permission: String,
    pub label: String,
    /// Empty for a permission of the catalogue.
    pub description: String,
    pub is_checked: bool,
}

/// Returns permissions as the text of their field.
pub(super) fn text<'a>(permissions: impl Iterator<Item = &'a Permission>) -> String {
    permissions.map(Permission::as_str).collect::<Vec<_>>().join(" ")
}

/// Parses the text of the field.
pub fn parse(text: &str) -> Result<Permissions, Error> {
    fields::Permissions::new(entries(text)).checked(FIELD)
}

/// The permissions that have a meaning for the members of one organization.
pub struct RelevantPermissions<'a> {
    t: &'a Texts,
    /// The tenant's own permissions.
    defined: BTreeMap<Permission, PermissionDefinition>,
    /// Those of the catalogue, without missing features and unused [`APPLICATION_RESOURCES`].
    predefined: Vec<Permission>,
}

impl<'a> RelevantPermissions<'a> {
    /// Reads them for an organization of the visitor.
    pub async fn of(
        call: &Call,
        page: &'a Page,
        organization: OrganizationId,
    ) -> Result<Self, Error> {
        let mut context = call.context();
        context.authorization.organization = Some(organization);
        let features = Organizations::of(&page.owner).features(&context).await?;
        let roles = Roles::of(&page.owner).tenant_roles().await?;
        let known = Roles::of(&page.owner).permissions().await?;
        let named: Vec<_> = roles
            .iter()
            .flat_map(|role| role.permissions.iter())
            .filter(|one| **one != Permission::ALL)
            .collect();
        let is_relevant = |permission: &Permission| {
            let (resource, _) = parts(permission);
            if APPLICATION_RESOURCES.contains(&resource) {
                return named.iter().any(|one| one.covers(permission));
            }
            [Feature::Scim, Feature::EventDelivery]
                .into_iter()
                .all(|one| one.name() != resource || features.allows(one))
        };
        let predefined = known.predefined.into_iter().map(|one| one.permission);
        Ok(Self {
            t: &page.frame.t,
            defined: known.defined.into_iter().map(|one| (one.permission.clone(), one)).collect(),
            predefined: predefined.filter(is_relevant).collect(),
        })
    }

    /// True if the permission is one of them.
    pub(super) fn contains(&self, permission: &Permission) -> bool {
        self.defined.contains_key(permission) || self.predefined.contains(permission)
    }

    /// Returns a checkbox for each one that the visitor can grant.
    ///
    /// Invariant: each permission in `chosen` has one too, also a wildcard. Otherwise saving the form would remove it.
    pub fn checkboxes(&self, held: &[Permission], chosen: &str) -> Vec<Resource> {
        let chosen = entries(chosen);
        let chosen = chosen.iter().filter_map(|one| Permission::parse_any(one).ok());
        let chosen: Vec<_> = chosen.take(MAX_CHOSEN).collect();
        let known = self.defined.keys().chain(&self.predefined);
        let mut offered: Vec<_> =
            known.filter(|one| held.iter().any(|held| held.covers(one))).cloned().collect();
        for permission in &chosen {
            if !offered.contains(permission) {
                offered.push(permission.clone());
            }
        }
        self.grouped(&offered, &chosen)
    }

    /// Returns the permissions of a role in the order of their titles.
    pub(super) fn listed(&self, mut permissions: Vec<Permission>) -> Vec<Resource> {
        let t = self.t;
        permissions.sort_by_key(|permission| {
            let (resource, action) = parts(permission);
            (position(&t.permission_resources, resource), position(&t.permission_actions, action))
        });
        self.grouped(&permissions, &[])
    }

    /// Groups the tenant's own permissions by their category, and then the others by their resource.
    fn grouped(&self, permissions: &[Permission], chosen: &[Permission]) -> Vec<Resource> {
        let mut resources: Vec<Resource> = Vec::new();
        for permission in permissions {
            let (resource, action) = parts(permission);
            let definition = self.defined.get(permission);
            let is_defined = definition.is_some();
            let (title, label) = match definition {
                Some(own) => (own.category.clone(), own.name.clone()),
                None => (
                    translated(&self.t.permission_resources, resource),
                    translated(&self.t.permission_actions, action),
                ),
            };
            let action = Action {
                permission: permission.to_string(),
                label,
                description: definition.map(|own| own.description.clone()).unwrap_or_default(),
                is_checked: chosen.contains(permission),
            };
            match resources
                .iter_mut()
                .find(|one| one.title == title && one.is_defined == is_defined)
            {
                Some(known) => known.actions.push(action),
                None => resources.push(Resource { title, is_defined, actions: vec![action] }),
            }
        }
        resources.sort_by_key(|resource| !resource.is_defined);
        resources
    }
}

/// Removes and returns the resources of the catalogue that have no page, unless one of their boxes is checked.
pub(super) fn take_rare(resources: &mut Vec<Resource>, page: &Page) -> Vec<Resource> {
    let added = page.added.iter().filter_map(|added| added.permission);
    let with_page: Vec<_> = added.map(|one| parts(one).0).chain(PAGE_RESOURCES).collect();
    let is_rare = |action: &Action| {
        let resource = action.permission.split(':').next().unwrap_or_default();
        !action.is_checked && !with_page.contains(&resource)
    };
    resources.extract_if(.., |one| !one.is_defined && one.actions.iter().all(is_rare)).collect()
}

/// Returns the resource and the action.
fn parts(permission: &Permission) -> (&str, &str) {
    permission.as_str().rsplit_once(':').unwrap_or((permission.as_str(), "*"))
}

/// Returns the number of entries before a name in a text of the form that [`translated`] reads.
fn position(titles: &str, name: &str) -> usize {
    titles.split('|').take_while(|entry| entry.split('=').next() != Some(name)).count()
}

/// Finds a name in a text of the form `name=Title|other=Other title`. Names that a tenant has defined stay as they are.
fn translated(titles: &str, name: &str) -> String {
    let mut titles = titles.split('|');
    titles.find_map(|entry| entry.strip_prefix(name)?.strip_prefix('=')).unwrap_or(name).into()
}
