//! Import of permissions and roles.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::{ImportLoss, ImportOptions, ImportOutcome, change_existing};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permissions;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::configuration::Mark;
use crate::identity::roles::{
    CreateRole, CreateTenantRole, CustomRoleId, PermissionDefinition, Role, RoleId, RoleKey,
    SystemRole, TenantRole, UpdatePermission, UpdateRole, UpdateTenantRole, require_known,
};

/// Maximum number of characters of a role's name before a suffix.
const MAX_NAME_STEM: usize = 80;

/// The id of an imported custom role, by its key in the source. The role may have been deleted since.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomRoleOrigin {
    pub key: RoleKey,
    pub id: CustomRoleId,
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
        options: ImportOptions,
    ) -> Result<ImportOutcome, ApplyError> {
        let Self(line) = self;
        let id = line.permission.to_string();
        let outcome = if let Some(present) = context.get::<PermissionDefinition>(&id)? {
            change_existing(context, options, |context, _| {
                if line.apply(context)? != present {
                    require_unmanaged(context, options, PermissionDefinition::SECTION, &id)?;
                }
                Ok(())
            })?
        } else {
            let defaults = PermissionDefinition {
                permission: line.permission.clone(),
                name: id.clone(),
                description: String::new(),
                category: PermissionDefinition::DEFAULT_CATEGORY.into(),
                roles: vec![SystemRole::Owner],
            };
            line.merge_into(defaults).define_or_take_over(context)?;
            ImportOutcome::created(Vec::new())
        };
        Ok(outcome.of_resource(id))
    }
}

/// Refuses to overwrite what a configuration document manages, because its next run would undo the change.
fn require_unmanaged(
    context: &ApplyContext<'_, '_>,
    options: ImportOptions,
    section: &str,
    id: &str,
) -> Result<(), ApplyError> {
    match context.get::<Mark>(&Mark::path(section, id))? {
        Some(mark) if options.overwrites => Err(Rejection::ManagedBySource(mark.source).into()),
        _ => Ok(()),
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
#[derive(Clone, Default, PartialEq)]
struct RoleValues {
    name: String,
    description: String,
    permissions: Permissions,
}

impl ImportedRole {
    pub(super) fn import(
        self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
    ) -> Result<ImportOutcome, ApplyError> {
        let Some(former_id) = &self.organization else {
            return self.import_for_tenant(context, options);
        };
        let organization = context.view().imported_organization(former_id)?;
        let organization = organization.ok_or(Rejection::OrganizationNotFound)?;
        let key = self.key;
        let origin = context.get::<CustomRoleOrigin>((organization, key))?;
        let present = origin.map_or(Ok(None), |it| context.get::<Role>((organization, it.id)))?;
        let Some(Role { id, name, description, permissions, .. }) = present else {
            let id = self.new_id;
            let mut losses = Vec::new();
            let RoleValues { name, description, permissions } =
                self.merge_into(context, None, &mut losses)?;
            let role = Role { id, name, description, permissions, created: context.now };
            context.apply_in(organization, CreateRole { role })?;
            context.put((organization, key), &CustomRoleOrigin { key, id })?;
            return Ok(ImportOutcome::created(losses).of_resource(id));
        };
        let present = RoleValues { name, description, permissions };
        let outcome = change_existing(context, options, |context, losses| {
            let wanted = self.merge_into(context, Some(present.clone()), losses)?;
            if wanted != present {
                let update = UpdateRole {
                    id,
                    name: Some(wanted.name),
                    description: Some(wanted.description),
                    permissions: self.permissions.as_ref().map(|_| wanted.permissions),
                };
                context.apply_in(organization, update)?;
            }
            Ok(())
        })?;
        Ok(outcome.of_resource(id))
    }

    fn import_for_tenant(
        &self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
    ) -> Result<ImportOutcome, ApplyError> {
        let key = self.key;
        let Some(role) = context.get::<TenantRole>(key)? else {
            let mut losses = Vec::new();
            let RoleValues { name, description, permissions } =
                self.merge_into(context, None, &mut losses)?;
            let role = CreateTenantRole { key, name, description, permissions }.apply(context)?;
            return Ok(ImportOutcome::created(losses).of_resource(role.id()));
        };
        let id = role.id();
        let TenantRole { name, description, permissions, .. } = role;
        let present = RoleValues { name, description, permissions };
        let outcome = change_existing(context, options, |context, losses| {
            let wanted = self.merge_into(context, Some(present.clone()), losses)?;
            if wanted != present {
                require_unmanaged(context, options, TenantRole::SECTION, key.as_str())?;
                let update = UpdateTenantRole {
                    key,
                    name: Some(wanted.name),
                    description: Some(wanted.description),
                    permissions: self.permissions.as_ref().map(|_| wanted.permissions),
                };
                update.apply(context)?;
            }
            Ok(())
        })?;
        Ok(outcome.of_resource(id))
    }

    /// Returns the values that a present or new role has after this line.
    fn merge_into(
        &self,
        context: &ApplyContext<'_, '_>,
        present: Option<RoleValues>,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<RoleValues, ApplyError> {
        let name = self.name.as_deref().or(present.is_none().then_some(self.key.as_str()));
        let mut wanted = present.unwrap_or_default();
        if let Some(name) = name.filter(|name| *name != wanted.name) {
            wanted.name = name.into();
            if context.view().reserves_role_name(name, self.organization.is_some())? {
                wanted.name = format!("{name:.MAX_NAME_STEM$} (imported)");
                losses.push(ImportLoss::RoleName(wanted.name.clone()));
            }
        }
        wanted.description = self.description.clone().unwrap_or(wanted.description);
        if let Some(permissions) = &self.permissions {
            wanted.permissions = known_permissions(context, permissions, None, losses)?;
        }
        Ok(wanted)
    }
}

/// Prepares the permissions of a role, or of the membership in an organization. `losses` receives the unknown ones.
pub(super) fn known_permissions(
    context: &ApplyContext<'_, '_>,
    permissions: &Permissions,
    organization: Option<&str>,
    losses: &mut Vec<ImportLoss>,
) -> Result<Permissions, ApplyError> {
    if permissions.is_empty() {
        return Ok(Permissions::default());
    }
    let definitions = context.view().definitions()?;
    let (known, unknown): (Vec<_>, Vec<_>) =
        permissions.iter().cloned().partition(|one| definitions.is_known(one));
    losses.extend(unknown.first().cloned().map(|first| ImportLoss::Permissions {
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
