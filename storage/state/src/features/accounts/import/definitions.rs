//! Import of permissions and roles.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::digests::{Comparison, PartDigests, ShortDigest};
use super::{ImportLoss, ImportOutcome};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::{Permission, Permissions};
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::configuration::Mark;
use crate::identity::roles::{
    CreateRole, CreateTenantRole, CustomRoleId, PermissionDefinition, Role, RoleId, RoleKey,
    SystemRole, TenantRole, UpdatePermission, UpdateRole, UpdateTenantRole, require_known,
};

/// Maximum number of characters of a role's name before a suffix.
const MAX_NAME_STEM: usize = 80;

/// An imported permission or tenant role. The record outlasts it, so that no import undoes its deletion.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefinitionOrigin(PartDigests);

impl Record for DefinitionOrigin {
    const KIND: u16 = 286;
    const BOUND: Bound = Bound::Servers;
    /// See [`Mark::path`].
    type Key<'a> = &'a str;
}

impl DefinitionOrigin {
    /// The digests of the last import. A configuration document takes the definition away from imports.
    fn read(view: &View<'_>, path: &str) -> Result<Option<PartDigests>, StorageError> {
        let is_managed = view.contains::<Mark>(path)?;
        Ok(view.get::<Self>(path)?.filter(|_| !is_managed).map(|origin| origin.0))
    }
}

/// An imported custom role, by its key in the source. The record outlasts the role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomRoleOrigin {
    pub key: RoleKey,
    pub id: CustomRoleId,
    digests: PartDigests,
}

impl Record for CustomRoleOrigin {
    const KIND: u16 = 287;
    const BOUND: Bound = Bound::Servers;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, RoleKey);
}

/// A permission of another system. An absent value changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedPermission(pub UpdatePermission);

impl ImportedPermission {
    pub(super) fn import(
        self,
        context: &mut ApplyContext<'_, '_>,
        outcome: &mut ImportOutcome,
    ) -> Result<(), ApplyError> {
        let id = self.0.permission.to_string();
        let line = self.0;
        let path = Mark::path(PermissionDefinition::SECTION, &id);
        let present = context.get::<PermissionDefinition>(&id)?;
        let wanted =
            line.clone().merge_into(present.clone().unwrap_or_else(|| PermissionDefinition {
                permission: line.permission.clone(),
                name: id.clone(),
                description: String::new(),
                category: PermissionDefinition::DEFAULT_CATEGORY.into(),
                roles: vec![SystemRole::Owner],
            }));
        let part = Comparison {
            imported: DefinitionOrigin::read(&context.view(), &path)?,
            present: present.as_ref().map(ShortDigest::of).transpose()?,
            source: ShortDigest::of(&line)?,
            differs: present.as_ref() != Some(&wanted),
        };
        if part.admits("permission", outcome) {
            context.put(
                path.as_str(),
                &DefinitionOrigin(part.saved(ShortDigest::of(&wanted)?, outcome)),
            )?;
            match present {
                Some(_) => drop(line.apply(context)?),
                None => wanted.define_or_take_over(context)?,
            }
        }
        outcome.resource = context.contains::<PermissionDefinition>(&id)?.then_some(id);
        Ok(())
    }
}

/// A role of another system. An absent value changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedRole {
    pub key: RoleKey,
    /// Former id of the organization of a custom role.
    pub organization: Option<String>,
    /// Id of a new custom role.
    pub new_id: CustomRoleId,
    pub name: Option<String>,
    pub description: Option<String>,
    pub permissions: Option<Permissions>,
}

/// The values of a custom role or a tenant role.
#[derive(Clone, Default)]
struct RoleValues {
    name: String,
    description: String,
    permissions: Permissions,
}

impl RoleValues {
    fn digest(&self) -> Result<ShortDigest, StorageError> {
        ShortDigest::of(&(&self.name, &self.description, sorted(&self.permissions)))
    }
}

impl ImportedRole {
    pub(super) fn import(
        self,
        context: &mut ApplyContext<'_, '_>,
        outcome: &mut ImportOutcome,
    ) -> Result<(), ApplyError> {
        let Some(former_id) = &self.organization else {
            return self.import_for_tenant(context, outcome);
        };
        let organization = context.view().imported_organization(former_id)?;
        let Some(organization) = organization else {
            return Err(Rejection::OrganizationNotFound.into());
        };
        if !context.view().has_organization(organization)? {
            outcome.kept.insert("organization".into());
            return Ok(());
        }
        let key = self.key;
        let origin = context.get::<CustomRoleOrigin>((organization, self.key))?;
        let id = origin.as_ref().map_or(self.new_id, |origin| origin.id);
        let present = context.get::<Role>((organization, id))?.map(
            |Role { name, description, permissions, .. }| RoleValues {
                name,
                description,
                permissions,
            },
        );
        let (part, wanted) =
            self.compare(context, origin.map(|it| it.digests), present, outcome)?;
        if part.admits("role", outcome) {
            let digests = part.saved(wanted.digest()?, outcome);
            context.put((organization, key), &CustomRoleOrigin { key, id, digests })?;
            let RoleValues { name, description, permissions } = wanted;
            if part.present.is_none() {
                let role = Role { id, name, description, permissions, created: context.now };
                context.apply_in(organization, CreateRole { role })?;
            } else if part.differs {
                let name = Some(name);
                let description = Some(description);
                let permissions = Some(permissions);
                context
                    .apply_in(organization, UpdateRole { id, name, description, permissions })?;
            }
        }
        outcome.resource = context.contains::<Role>((organization, id))?.then(|| id.to_string());
        Ok(())
    }

    fn import_for_tenant(
        &self,
        context: &mut ApplyContext<'_, '_>,
        outcome: &mut ImportOutcome,
    ) -> Result<(), ApplyError> {
        let key = self.key;
        let path = Mark::path(TenantRole::SECTION, self.key.as_str());
        let imported = DefinitionOrigin::read(&context.view(), &path)?;
        let present = context.get::<TenantRole>(key)?.map(
            |TenantRole { name, description, permissions, .. }| RoleValues {
                name,
                description,
                permissions,
            },
        );
        let (part, wanted) = self.compare(context, imported, present, outcome)?;
        if part.admits("role", outcome) {
            context.put(path.as_str(), &DefinitionOrigin(part.saved(wanted.digest()?, outcome)))?;
            let RoleValues { name, description, permissions } = wanted;
            if part.present.is_none() {
                CreateTenantRole { key, name, description, permissions }.apply(context)?;
            } else if part.differs {
                let name = Some(name);
                let description = Some(description);
                let permissions = Some(permissions);
                UpdateTenantRole { key, name, description, permissions }.apply(context)?;
            }
        }
        outcome.resource = context.get::<TenantRole>(key)?.map(|role| role.id().to_string());
        Ok(())
    }

    /// Compares the role with its line, and returns the values that it would have afterwards.
    fn compare(
        &self,
        context: &ApplyContext<'_, '_>,
        imported: Option<PartDigests>,
        present: Option<RoleValues>,
        outcome: &mut ImportOutcome,
    ) -> Result<(Comparison, RoleValues), ApplyError> {
        let view = context.view();
        let before = present.as_ref().map(RoleValues::digest).transpose()?;
        let mut wanted = present.unwrap_or_default();
        let name = self.name.as_deref().or(before.is_none().then_some(self.key.as_str()));
        if let Some(name) = name.filter(|name| *name != wanted.name) {
            wanted.name = name.into();
            if view.reserves_role_name(name, self.organization.is_some())? {
                wanted.name = format!("{name:.MAX_NAME_STEM$} (imported)");
                outcome.losses.push(ImportLoss::RoleName(wanted.name.clone()));
            }
        }
        wanted.description = self.description.clone().unwrap_or(wanted.description);
        wanted.permissions = match &self.permissions {
            Some(permissions) => known_permissions(context, permissions, None, outcome)?,
            None => view.definitions()?.effective(wanted.permissions),
        };
        let source = (&self.name, &self.description, self.permissions.as_ref().map(sorted));
        let differs = before != Some(wanted.digest()?);
        Ok((
            Comparison { imported, present: before, source: ShortDigest::of(&source)?, differs },
            wanted,
        ))
    }
}

/// The permissions without the order of their list.
pub(super) fn sorted(permissions: &Permissions) -> BTreeSet<&Permission> {
    permissions.iter().collect()
}

/// Prepares the permissions of a role, or of the membership in an organization. The outcome reports unknown ones.
pub(super) fn known_permissions(
    context: &ApplyContext<'_, '_>,
    permissions: &Permissions,
    organization: Option<&str>,
    outcome: &mut ImportOutcome,
) -> Result<Permissions, ApplyError> {
    if permissions.is_empty() {
        return Ok(Permissions::default());
    }
    let definitions = context.view().definitions()?;
    let (known, unknown): (Vec<_>, Vec<_>) =
        permissions.iter().cloned().partition(|one| definitions.is_known(one));
    outcome.losses.extend(unknown.first().cloned().map(|first| ImportLoss::Permissions {
        organization: organization.map(str::to_owned),
        first,
        count: unknown.len() as u32,
    }));
    let mut known = Permissions::from_iter(known);
    require_known(context, &mut known)?;
    Ok(known)
}

/// The role that a membership names: a system role, an imported role of the organization, or else a tenant role.
pub(super) fn role_by_key(
    view: &View<'_>,
    organization: OrganizationId,
    key: RoleKey,
) -> Result<Option<RoleId>, StorageError> {
    if let Some(role) = SystemRole::named(key.as_str()) {
        return Ok(Some(RoleId::System(role)));
    }
    match view.get::<CustomRoleOrigin>((organization, key))? {
        Some(origin) => Ok(view
            .contains::<Role>((organization, origin.id))?
            .then_some(RoleId::Custom(origin.id))),
        None => view.resolve_role(RoleId::Tenant(key, None)),
    }
}
