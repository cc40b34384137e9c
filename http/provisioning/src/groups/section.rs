//! The groups in the configuration document. Of an LDAP group, a document describes only `memberOf`.

use garde::Validate;
use janua_actors::error::RequestError;
use janua_base::ids::LdapConnectionId;
use janua_http::configuration::{Outline, Plan, Reference, Resource, Section};
use janua_http::error::Error;
use janua_provisioning_actors::groups::GroupChanges;
use janua_provisioning_state::scim::DeleteGroup;
use janua_state::identity::groups::{Group, GroupId, IndexedAttribute, Scope, index};
use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use super::CreateGroupRequest;

/// A group in the document.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct GroupFields {
    /// Name of the group; by default its key.
    #[garde(length(max = 1024))]
    #[schema(min_length = 1, max_length = 1024)]
    name: String,
    /// Note on the purpose of the group.
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500)]
    description: Option<String>,
    /// Id of the group in another system.
    #[garde(length(min = 1, max = 1024))]
    #[schema(min_length = 1, max_length = 1024)]
    external_id: Option<String>,
    #[garde(length(max = 2000))]
    member_of: Option<Vec<String>>,
    /// The LDAP connection whose directory has the group.
    #[garde(skip)]
    ldap_connection: Option<String>,
}

pub(super) struct GroupSection;

impl Section for GroupSection {
    const OUTLINE: Outline = Outline {
        references: &[
            Reference { path: "memberOf", name: "memberOf", section: Group::SECTION },
            Reference {
                path: "ldapConnection",
                name: "ldapConnection",
                section: "ldapConnections",
            },
        ],
        ..Outline::new(Group::SECTION, 10)
    };
    type Fields = GroupFields;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for group in plan.view().list::<Group>(Scope::Tenant)? {
            let mut entries = group.member_of.clone();
            plan.view().remove_unknown_groups(Some(&mut entries))?;
            let shown = json!({
                "name": group.name,
                "description": group.description,
                "externalId": group.indexed.group_external_id(),
                "memberOf": (!entries.is_empty()).then(|| GroupId::texts(&entries)),
                "ldapConnection": group.source.is_managed().then(|| group.source.name()),
            });
            let is_implicit = group.source.is_managed() && entries.is_empty();
            let resource = plan.resource((Scope::Tenant, group.id), &group, &group.name, &shown)?;
            found.extend(resource.map(|resource| Resource { is_implicit, ..resource }));
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        _: &str,
        id: Option<&str>,
        fields: GroupFields,
    ) -> Result<String, Error> {
        let GroupFields { name, description, external_id, member_of, ldap_connection } = fields;
        let group = CreateGroupRequest { name, description, external_id, member_of };
        let mut id: Option<GroupId> = id.and_then(|id| id.parse().ok());
        if let Some(connection) = ldap_connection.as_ref().filter(|_| id.is_none()) {
            id = Some(find_or_reserve(plan, &group.name, connection.parse().ok())?);
        }
        let id = id.unwrap_or(plan.tenant.new_id(GroupId::new));
        let stored = plan.view().get::<Group>((Scope::Tenant, id))?;
        let in_ldap = stored.as_ref().filter(|stored| stored.source.is_managed());
        if in_ldap.map(|stored| stored.source.name()) != ldap_connection {
            return Err(RequestError::conflict(
                "ldapConnection",
                "differs from the source of the group",
            )
            .into());
        }
        // Invariant: the document's `name` must match that of the stored LDAP group. A directory can rename
        // the group and give its name to another, and the document would then name one group while it grants
        // access to the other.
        if let Some(stored) = in_ldap.filter(|stored| stored.name != group.name) {
            let rule = format!("must be \"{}\", as in the directory", stored.name);
            return Err(RequestError::conflict("name", rule).into());
        }
        plan.run(GroupChanges::from(group).command(id, stored.map(|stored| stored.attributes))?)?;
        Ok(id.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        let id = id.parse::<GroupId>().map_err(|_| Error::not_found())?;
        let stored = plan.view().get::<Group>((Scope::Tenant, id))?;
        let Some(in_ldap) = stored.filter(|group| group.source.is_managed()) else {
            return Ok(plan.run(DeleteGroup { id })?);
        };
        let cleared = GroupChanges { member_of: Some(Vec::new()), ..GroupChanges::default() };
        plan.run(cleared.command(id, Some(in_ldap.attributes))?)?;
        Ok(())
    }
}

/// Finds the group with a name. Before the first run of the connection, it creates an unknown one.
fn find_or_reserve(
    plan: &mut Plan<'_>,
    name: &str,
    connection: Option<LdapConnectionId>,
) -> Result<GroupId, Error> {
    let holders = index::ids_with(
        &plan.view(),
        Scope::Tenant,
        IndexedAttribute::GroupName,
        &name.to_lowercase(),
    )?;
    let id = match holders.first() {
        Some(id) => Some(GroupId::from_bytes(*id)),
        None => plan.reserve_group(name, connection)?.and_then(|id| id.parse().ok()),
    };
    Ok(id.ok_or_else(|| RequestError::conflict("name", "is no group of the LDAP connection"))?)
}
