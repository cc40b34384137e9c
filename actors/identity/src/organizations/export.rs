//! Export of permissions, roles, organizations and memberships, for an import into another tenant.
//!
//! Invariant: an organization that requires single sign-on is exported as closed, which means without a
//! fallback to other login methods. An export contains no connections, so its members could otherwise enter
//! the imported organization without their identity provider.

use std::collections::BTreeMap;

use janua_actors::error::RequestError;
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_state::features::accounts::import::{CustomRoleOrigin, FormerOrganizationId};
use janua_state::frame::view::View;
use janua_state::identity::groups::TenantGroupIds;
use janua_state::identity::organizations::{Admission, Member, Organization};
use janua_state::identity::roles::{
    CustomRoleId, PermissionDefinition, Role, RoleId, TenantRole, optional_permissions,
};
use janua_state::identity::single_sign_on::Domain;
use janua_state::identity::users::User;

use super::Organizations;

/// Number of organizations on a page.
const PAGE: usize = 200;

/// The numbers of things that an export lacks, by their plural names.
#[derive(Default)]
pub struct Omissions(pub BTreeMap<&'static str, usize>);

impl Omissions {
    /// Counts things that are left out.
    pub fn add(&mut self, name: &'static str, count: usize) {
        if count > 0 {
            *self.0.entry(name).or_default() += count;
        }
    }
}

/// A page of organizations. The first one also has the definitions of the tenant.
#[derive(Default)]
pub struct OrganizationExport {
    pub permissions: Vec<PermissionDefinition>,
    pub roles: Vec<TenantRole>,
    pub organizations: Vec<ExportedOrganization>,
    pub omissions: Omissions,
    /// The id for the next page.
    pub next: Option<OrganizationId>,
}

/// An organization with the values that an import accepts.
pub struct ExportedOrganization {
    pub organization: Organization,
    pub former_id: String,
    pub domains: Vec<Domain>,
    /// The number of removed members who must not join again. Only their hashes are stored, and these stay behind.
    pub removals: usize,
    /// The custom roles with their keys.
    pub roles: Vec<(String, Role)>,
    pub role_mapping: ExportedRoleMapping,
}

/// A role mapping with the keys of its roles.
pub struct ExportedRoleMapping {
    pub default_role: String,
    /// The entries whose roles exist.
    pub groups: BTreeMap<String, String>,
}

/// The memberships of a user.
#[derive(Default)]
pub struct MemberExport {
    pub memberships: Vec<ExportedMember>,
    /// True for a managed member of an organization that is exported as closed.
    pub is_sso_only: bool,
    pub omissions: Omissions,
}

/// A member, with the former id of the organization and the keys of the roles.
pub struct ExportedMember {
    pub member: Member,
    pub organization: String,
    pub roles: Vec<String>,
}

impl Organizations<'_> {
    /// Returns the organizations behind an id.
    pub async fn export(
        self,
        after: Option<OrganizationId>,
    ) -> Result<OrganizationExport, RequestError> {
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        let read = move || Ok(OrganizationExport::read(&tenant.view(&records), after)?);
        self.tenant.scan(self.tenant.payer(None), read).await
    }
}

impl OrganizationExport {
    fn read(view: &View<'_>, after: Option<OrganizationId>) -> Result<Self, StorageError> {
        let mut page = Self::default();
        let definitions = view.definitions()?;
        if after.is_none() {
            (page.permissions, page.roles) = (view.list(())?, view.tenant_roles()?);
            let deleted = optional_permissions().filter(|one| !definitions.is_known(one));
            page.omissions.add("deletions of built-in permissions", deleted.count());
        }
        for mut organization in view.list_after::<Organization>((), after, PAGE)? {
            let id = organization.id;
            let mut roles = Vec::new();
            organization.settings.forbids_sso_fallback |= leaves_closed(view, &organization)?;
            page.omissions.add("connections", view.connections_of(id)?.len());
            page.omissions.add("invitations", view.member_counts(id)?.invitations as usize);
            let removals = view.count_removed_addresses(id)?;
            page.omissions.add("removals of members", removals);
            for mut role in view.list::<Role>(id)? {
                definitions.remove_deleted(&mut role.permissions);
                roles.push((role_key(view, id, RoleId::Custom(role.id))?, role));
            }
            let former_id = former_id(view, id)?;
            let domains = view.list(id)?;
            page.organizations.push(ExportedOrganization {
                organization,
                former_id,
                domains,
                removals,
                roles,
                role_mapping: ExportedRoleMapping::read(view, id)?,
            });
        }
        page.next = page.organizations.get(PAGE - 1).map(|last| last.organization.id);
        Ok(page)
    }
}

impl ExportedRoleMapping {
    fn read(view: &View<'_>, id: OrganizationId) -> Result<Self, StorageError> {
        let mapping = view.role_mapping(id)?;
        let mut groups = BTreeMap::new();
        for (group, role) in mapping.groups {
            if view.has_role(id, role)? {
                groups.insert(group, role_key(view, id, role)?);
            }
        }
        Ok(Self { default_role: role_key(view, id, mapping.default_role)?, groups })
    }
}

impl MemberExport {
    pub(crate) fn read(view: &View<'_>, user: &User) -> Result<Self, StorageError> {
        let mut export = Self::default();
        let profile = &user.profile;
        let omissions = &mut export.omissions;
        omissions.add("memberships in groups", TenantGroupIds::read(view, profile.id)?.len());
        for (organization, member) in view.organizations_of(profile.id)? {
            let id = organization.id;
            export.is_sso_only |=
                leaves_closed(view, &organization)? && view.manages(id, profile.email())?;
            omissions
                .add("grants for resources", view.count_resource_grants(id, profile.id)? as usize);
            if member.is_suspended || user.is_deactivated_by(id) {
                omissions.add("suspended memberships", 1);
            } else if member.admission == Admission::Hidden {
                omissions.add("hidden memberships", 1);
            } else {
                let mut member = view.effective_member(&member)?.into_owned();
                view.definitions()?.remove_deleted(&mut member.permissions);
                let roles = member
                    .roles()
                    .map(|role| role_key(view, id, role))
                    .collect::<Result<_, _>>()?;
                export.memberships.push(ExportedMember {
                    member,
                    organization: former_id(view, id)?,
                    roles,
                });
            }
        }
        Ok(export)
    }
}

fn leaves_closed(view: &View<'_>, organization: &Organization) -> Result<bool, StorageError> {
    let Organization { id, settings, .. } = organization;
    Ok(settings.is_closed()
        || (settings.sso_required && !view.enabled_connections(*id)?.is_empty()))
}

fn former_id(view: &View<'_>, id: OrganizationId) -> Result<String, StorageError> {
    Ok(view.get::<FormerOrganizationId>(id)?.map_or_else(|| id.to_string(), |former| former.0))
}

/// The key of a role. A custom role keeps an imported one, unless that would hide a tenant role.
fn role_key(
    view: &View<'_>,
    organization: OrganizationId,
    role: RoleId,
) -> Result<String, StorageError> {
    let RoleId::Custom(id) = role else { return Ok(role.name()) };
    let origins = view.list::<CustomRoleOrigin>(organization)?;
    Ok(match origins.into_iter().find(|origin| origin.id == id) {
        Some(origin) if !view.contains::<TenantRole>(origin.key)? => origin.key.as_str().into(),
        _ => id.to_string().replace(CustomRoleId::PREFIX, "custom-"),
    })
}
