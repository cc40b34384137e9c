//! Auth0's Management API: roles and organizations. The users come from the files.

use std::collections::HashMap;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{Api, CursorNames, by_offset, encode, for_each};
use crate::auth0::ENTERPRISE_STRATEGIES;
use crate::error::Error;
use crate::export::Notes;
use crate::product::{self, Product};

/// Auth0 limits some lists to this size.
const PAGE_SIZE: usize = 50;

#[derive(Deserialize)]
struct Role {
    id: String,
    name: String,
    description: Option<String>,
    r#type: Option<String>,
    owner_id: Option<String>,
}

#[derive(Deserialize)]
struct Permission {
    permission_name: String,
    description: Option<String>,
    resource_server_identifier: Option<String>,
}

#[derive(Deserialize)]
struct Organization {
    id: String,
    name: String,
    display_name: Option<String>,
    #[serde(default)]
    branding: Value,
}

#[derive(Deserialize)]
struct Member {
    user_id: String,
    roles: Vec<Reference>,
}

#[derive(Deserialize)]
struct Reference {
    id: String,
}

#[derive(Deserialize)]
struct EnabledConnection {
    connection: Connection,
}

#[derive(Deserialize)]
struct Connection {
    strategy: String,
}

#[derive(Deserialize)]
struct Domain {
    domain: String,
    status: String,
}

/// Reads everything but the users.
pub fn read(api: &dyn Api, notes: &mut Notes) -> Result<Product, Error> {
    let mut product = Product::default();
    let organizations = by_checkpoint(api, "/api/v2/organizations?", "organizations")?;
    for part in for_each(organizations, |one| read_organization(api, one))? {
        product.append(part);
    }
    let mut servers = HashMap::new();
    for Role { id, name, description, r#type, owner_id } in by_page(api, "/api/v2/roles", "roles")?
    {
        let path = format!("/api/v2/roles/{}/permissions", encode(&id));
        let mut permissions = Vec::new();
        for Permission { permission_name: id, description, resource_server_identifier: server } in
            by_page(api, &path, "permissions")?
        {
            if servers.insert(id.clone(), server.clone()).is_some_and(|other| other != server) {
                notes.decide(format!(
                    "the permission {id} belongs to several APIs, and becomes one for all of them"
                ));
            }
            permissions.push(id.clone());
            product.permissions.push(product::Permission { id, name: None, description });
        }
        let key = product::key_of(&name);
        let organization = owner_id.filter(|_| r#type.as_deref() == Some("organization"));
        product.roles.push(product::Role {
            id,
            key,
            name: Some(name),
            description,
            permissions,
            organization,
        });
    }
    notes.decide("Actions and policies for second factors: the import does not read them; set login.mfa, mfaRequired or a hook");
    notes.decide("the domains of connections: the import reads only those of organizations, so a password in another domain stays valid");
    notes.push("the metadata and the colours of organizations".into());
    Ok(product)
}

fn read_organization(api: &dyn Api, organization: Organization) -> Result<Product, Error> {
    let Organization { id, name, display_name, branding } = organization;
    let mut part = Product::default();
    let path = format!("/api/v2/organizations/{}", encode(&id));
    let members = format!("{path}/members?fields=user_id,roles&include_fields=true&");
    for Member { user_id, roles } in by_checkpoint(api, &members, "members")? {
        part.memberships.push(product::Membership {
            organization: id.clone(),
            user: user_id,
            roles: roles.into_iter().map(|role| role.id).collect(),
            joined_at: None,
            is_owner: false,
            is_active: true,
        });
    }
    let connections: Vec<EnabledConnection> =
        by_page(api, &format!("{path}/enabled_connections"), "enabled_connections")?;
    if connections
        .iter()
        .any(|one| ENTERPRISE_STRATEGIES.contains(&one.connection.strategy.as_str()))
    {
        part.connections.push(product::Connection {
            organization: Some(id.clone()),
            domains: Vec::new(),
            has_subdomains: false,
        });
    }
    for Domain { domain, status } in
        by_checkpoint(api, &format!("{path}/discovery-domains?"), "domains")?
    {
        part.domains.push(product::Domain {
            has_failed: false,
            organization: id.clone(),
            name: domain,
            is_verified: status == "verified",
        });
    }
    let fields = json!({ "slug": name.replace('_', "-"), "logo": branding["logo_url"] });
    part.organizations.push(product::Organization {
        id,
        name: display_name.or(Some(name)),
        fields,
    });
    Ok(part)
}

/// Reads a list that can have more than 1,000 entries. `start` ends where the next parameter begins.
fn by_checkpoint<T: DeserializeOwned>(
    api: &dyn Api,
    start: &str,
    entries: &'static str,
) -> Result<Vec<T>, Error> {
    let names = CursorNames { entries, parameter: "from", next: "/next", required: entries };
    api.by_cursor(&format!("{start}take={PAGE_SIZE}"), &names)
}

fn by_page<T: DeserializeOwned>(api: &dyn Api, path: &str, entries: &str) -> Result<Vec<T>, Error> {
    let mut number = 0;
    by_offset(path, |offset| {
        // A page can be shorter than requested, so its number does not follow from the offset.
        number = if offset == 0 { 0 } else { number + 1 };
        let page =
            api.json(&format!("{path}?include_totals=true&per_page={PAGE_SIZE}&page={number}"))?;
        Ok((page[entries].clone(), page["total"].clone()))
    })
}
