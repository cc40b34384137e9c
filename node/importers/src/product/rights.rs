//! The lines of permissions and roles, and the differences between a role in the source and in Janua.
//!
//! Invariant: an imported permission whose name would open an endpoint of Janua gets the prefix `app:`,
//! unless the reader maps it on purpose. Otherwise a permission of the product that happens to have such a
//! name would let its holders call that endpoint.

use std::collections::{BTreeMap, BTreeSet};

use janua_state::frame::permission::Permission;
use janua_state::identity::roles::{SystemRole, optional_permissions};
use serde_json::json;

use super::keys::{KeyedRole, RoleKeys};
use super::{Destination, PresentPermission, Product, add_field, valid_name};
use crate::lines::{ExportedLine, LineType, Resource};
use crate::user::{Code, Problem};

#[derive(Default)]
pub struct Rights {
    pub permissions: Vec<ExportedLine>,
    pub roles: Vec<ExportedLine>,
    pub expected: SourceRights,
}

/// The names that each permission of the source has in Janua.
struct Names<'a>(BTreeMap<&'a str, Vec<String>>);

impl Names<'_> {
    fn of_role(&self, role: &KeyedRole<'_>) -> BTreeSet<String> {
        let names = role.source.permissions.iter().filter_map(|id| self.0.get(id.as_str()));
        names.flatten().cloned().collect()
    }
}

/// Translates all permissions and roles. `held` are the system roles that members have in Janua.
pub fn translate(product: &Product, keys: &RoleKeys<'_>, held: &BTreeSet<SystemRole>) -> Rights {
    let system: BTreeMap<_, _> =
        keys.iter().filter_map(|it| Some((SystemRole::named(&it.key)?, it))).collect();
    let of_roles =
        product.roles.iter().flat_map(|role| &role.permissions).map(|id| (id.as_str(), None));
    let all: BTreeMap<_, _> =
        of_roles.chain(product.permissions.iter().map(|it| (it.id.as_str(), Some(it)))).collect();
    let mut rights = Rights::default();
    let mut names = Names(BTreeMap::new());
    for (&id, definition) in &all {
        if let Some((_, built_in)) = product.equivalents.iter().find(|(name, _)| *name == id) {
            names.0.insert(id, built_in.iter().map(ToString::to_string).collect());
            continue;
        }
        let mut name = id.to_owned();
        while opens_endpoint(&name) || (name != id && all.contains_key(name.as_str())) {
            name.insert_str(0, "app:");
        }
        if !Permission::parse_any(&name).is_ok_and(|it| !it.is_wildcard()) {
            rights.expected.omitted.push(id.into());
            continue;
        }
        let holders =
            system.iter().filter(|(_, role)| role.source.permissions.iter().any(|it| it == id));
        let mut roles = Vec::from_iter(holders.map(|(role, _)| *role));
        roles.extend(roles.is_empty().then_some(SystemRole::Owner));
        rights.expected.lowest.extend(roles.first().map(|role| (name.clone(), *role)));
        let renamed = || {
            Problem::new(
                Code::Renamed,
                format!("{id} would open endpoints of Janua, so it becomes {name}"),
            )
        };
        let mut problems = Vec::from_iter((name != id).then(renamed));
        let mut line = json!({
            "type": "permission",
            "id": name,
            "name": valid_name(definition.and_then(|it| it.name.as_deref()), id, &mut problems),
            "roles": Vec::from_iter(roles.iter().rev().map(|role| role.name())),
        });
        add_field(
            &mut line,
            "description",
            definition.and_then(|it| it.description.clone()).unwrap_or_default().into(),
            &mut problems,
        );
        rights.permissions.push(ExportedLine::new(&line, problems));
        names.0.insert(id, vec![name]);
    }
    rights.expected.roles.extend(held.iter().map(|role| (role.name().into(), BTreeSet::new())));
    for role in keys.iter().filter(|role| role.source.organization.is_none()) {
        rights.expected.roles.insert(role.key.clone(), names.of_role(role));
    }
    let others = keys.iter().filter(|role| SystemRole::named(&role.key).is_none());
    rights.roles = others.map(|role| role_line(role, &names.of_role(role))).collect();
    rights
}

/// The rights of the roles in the source, with the names that they have in Janua.
#[derive(Default)]
pub struct SourceRights {
    /// The permissions of each system role and tenant role.
    roles: BTreeMap<String, BTreeSet<String>>,
    /// The lowest system role that the line of each permission names.
    lowest: BTreeMap<String, SystemRole>,
    /// The permissions that have no line.
    omitted: Vec<String>,
}

impl SourceRights {
    /// Describes the roles that manage members in the source, but lack a permission of `member`. In Janua, nobody grants
    /// or removes a permission that they do not hold.
    pub fn limited_managers(&self, tenant: &Destination) -> Vec<String> {
        let mut lowest: BTreeMap<_, _> =
            tenant.permissions.iter().map(|it| (&it.id, it.lowest_role())).collect();
        lowest.extend(self.lowest.iter().map(|(id, role)| (id, *role)));
        lowest.retain(|_, role| *role <= SystemRole::Member);
        let mut notes = Vec::new();
        for (key, own) in &self.roles {
            let present = tenant.roles.iter().find(|role| role.key() == key);
            let holds =
                |id| own.contains(id) || present.is_some_and(|it| it.permissions.contains(id));
            let lacking =
                Vec::from_iter(lowest.keys().filter(|id| !holds(id)).map(|id| id.as_str()));
            if SystemRole::named(key).is_none()
                && own.contains("members:write")
                && !lacking.is_empty()
            {
                notes.push(format!(
                    "the role {key} cannot invite, change or remove a member until you give it these permissions of `member`: {}",
                    lacking.join(", ")
                ));
            }
        }
        notes
    }

    /// Reports the differences from the tenant after the import. A dry run assumes that each line would apply.
    pub fn differences(&self, tenant: &Destination, is_dry_run: bool) -> Vec<Resource> {
        let mut lowest: BTreeMap<_, _> =
            tenant.permissions.iter().map(|it| (&it.id, it.lowest_role())).collect();
        lowest.extend(self.lowest.iter().filter(|_| is_dry_run).map(|(id, role)| (id, *role)));
        let is_built_in = |id: &String| {
            !self.lowest.contains_key(id)
                && tenant.permissions.iter().any(|it| it.id == *id && it.roles.is_none())
        };
        let mut found = Vec::new();
        let mut add = |line_type, id: &String, code, message: String| {
            found.push(Resource {
                line_type,
                id: id.clone(),
                organization: None,
                problems: vec![Problem { code, message }],
            });
        };
        for id in &self.omitted {
            let message = "The permission is left out: it must be 1 to 100 letters, digits and _.:-, without *";
            add(LineType::Permission, id, Code::FieldLost, message.into());
        }
        for (key, before) in &self.roles {
            let present = tenant.roles.iter().find(|role| !is_dry_run && role.key() == key);
            let after: BTreeSet<_> = match (SystemRole::named(key), present) {
                (Some(role), _) => lowest
                    .iter()
                    .filter(|(_, it)| **it <= role)
                    .map(|(&id, _)| id.clone())
                    .collect(),
                (None, Some(role)) => role.permissions.iter().cloned().collect(),
                (None, None) => continue,
            };
            let (built_in, own): (BTreeSet<_>, _) =
                (&after - before).into_iter().partition(is_built_in);
            for (code, verb, ids) in [
                (Code::RightsGained, "also has", own),
                (Code::RightsGained, "also has the built-in permissions", built_in),
                (Code::FieldLost, "lacks", before - &after),
            ] {
                if !ids.is_empty() {
                    add(
                        LineType::Role,
                        key,
                        code,
                        format!("In Janua, the role {verb} {}", Vec::from_iter(ids).join(", ")),
                    );
                }
            }
        }
        found
    }
}

fn role_line(
    KeyedRole { source, key, .. }: &KeyedRole<'_>,
    permissions: &BTreeSet<String>,
) -> ExportedLine {
    let renamed = || {
        Problem::new(
            Code::Renamed,
            format!(
                "The key {} is invalid, reserved or that of several roles, so it becomes {key}",
                source.key
            ),
        )
    };
    let mut problems = Vec::from_iter((source.key != *key).then(renamed));
    let mut line = json!({
        "type": "role",
        "key": key,
        "organization": source.organization,
        "name": valid_name(source.name.as_deref(), key, &mut problems),
        "permissions": permissions,
    });
    add_field(
        &mut line,
        "description",
        source.description.clone().unwrap_or_default().into(),
        &mut problems,
    );
    ExportedLine::new(&line, problems)
}

fn opens_endpoint(name: &str) -> bool {
    Permission::scopes().any(|it| it.as_str() == name)
        && !optional_permissions().any(|it| it.as_str() == name)
}

impl PresentPermission {
    fn lowest_role(&self) -> SystemRole {
        let lowest = match (&self.roles, Permission::parse_any(&self.id)) {
            (None, Ok(built_in)) => {
                SystemRole::ALL.into_iter().filter(|it| it.includes(&built_in)).min()
            }
            (named, _) => named.iter().flatten().filter_map(|name| SystemRole::named(name)).min(),
        };
        lowest.unwrap_or(SystemRole::Admin)
    }
}
