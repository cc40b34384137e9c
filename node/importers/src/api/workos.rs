//! The API of WorkOS. It has no password hashes, and no secrets of authenticator apps.

use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};

use super::{Api, CursorNames, encode, for_each, parse};
use crate::error::Error;
use crate::export::Export;
use crate::product::{self, Product};
use crate::user::{ExportedIdentity, ExportedUser, ImportLine, ProfileField, text};

/// States of a connection that admits users. One that is `validating` waits for its first login.
const ACTIVE_STATES: [&str; 2] = ["active", "validating"];

/// The fields of a user that the import carries, and those that are harmless to lose.
const KNOWN_FIELDS: [&str; 11] = [
    "created_at",
    "email",
    "email_verified",
    "first_name",
    "last_name",
    "last_sign_in_at",
    "locale",
    "metadata",
    "object",
    "profile_picture_url",
    "updated_at",
];

const CURSOR: CursorNames = CursorNames {
    entries: "data",
    parameter: "after",
    next: "/list_metadata/after",
    required: "list_metadata",
};

#[derive(Deserialize)]
struct User {
    id: String,
    #[serde(flatten)]
    profile: Value,
}

#[derive(Deserialize)]
struct Identity {
    idp_id: Option<String>,
    provider: String,
    r#type: Option<String>,
}

#[derive(Deserialize)]
struct Organization {
    id: String,
    name: Option<String>,
    created_at: Option<String>,
    domains: Vec<Domain>,
}

#[derive(Deserialize)]
struct Domain {
    domain: String,
    state: Option<String>,
}

#[derive(Deserialize)]
struct Membership {
    user_id: String,
    status: String,
    role: Option<Definition>,
    roles: Option<Vec<Definition>>,
    directory_managed: Option<bool>,
    created_at: Option<String>,
}

/// A permission, or the common fields of a role.
#[derive(Deserialize)]
struct Definition {
    slug: String,
    name: Option<String>,
    description: Option<String>,
}

#[derive(Deserialize)]
struct Role {
    #[serde(flatten)]
    definition: Definition,
    permissions: Vec<String>,
    r#type: Option<String>,
    resource_type_slug: Option<String>,
}

#[derive(Deserialize)]
struct Connection {
    state: String,
    organization_id: Option<String>,
    domains: Option<Vec<Domain>>,
}

/// Reads everything. With `has_password_hook`, WorkOS verifies the first password of each user.
pub fn read(api: &dyn Api, export: &mut Export, has_password_hook: bool) -> Result<Product, Error> {
    let users = list(api, "/user_management/users")?;
    export.replace_users(for_each(users, |user| read_user(api, user, has_password_hook))?)?;
    let notes = &mut export.tenant.notes;
    if !has_password_hook {
        notes.decide("passwords: the API of WorkOS has no hashes, so each user must reset theirs. To keep them, run `janua hook set password URL`, and import again with --overwrite");
    }
    notes.decide("policies for second factors: the API of WorkOS does not show them; set login.mfa, or mfaRequired of an organization");
    notes.push("passkeys, external_id, and the metadata of organizations".into());

    let mut product = Product { has_all_users: true, ..Product::default() };
    let organizations = list(api, "/organizations")?;
    for part in for_each(organizations, |one| read_organization(api, one))? {
        product.append(part);
    }
    product.roles.extend(read_roles(api, "/authorization/roles", None)?);
    for Definition { slug, name, description } in list(api, "/authorization/permissions")? {
        product.permissions.push(product::Permission { id: slug, name, description });
    }
    let connections = list::<Connection>(api, "/connections")?.into_iter();
    product.connections.extend(
        connections.filter(|it| ACTIVE_STATES.contains(&it.state.as_str())).map(|it| {
            product::Connection {
                organization: it.organization_id,
                domains: it.domains.into_iter().flatten().map(|one| one.domain).collect(),
                has_subdomains: false,
            }
        }),
    );
    Ok(product)
}

fn list<T: DeserializeOwned>(api: &dyn Api, path: &str) -> Result<Vec<T>, Error> {
    api.by_cursor(&format!("{path}?limit=100"), &CURSOR)
}

fn read_user(
    api: &dyn Api,
    User { id, profile }: User,
    has_password_hook: bool,
) -> Result<ExportedUser, Error> {
    let path = format!("/user_management/users/{}", encode(&id));
    let mut user = ExportedUser::from(ImportLine {
        external_id: id,
        email: text(&profile["email"]),
        email_verified: profile["email_verified"].clone(),
        first_name: text(&profile["first_name"]),
        last_name: text(&profile["last_name"]),
        avatar: text(&profile["profile_picture_url"]),
        locale: text(&profile["locale"]),
        created_at: text(&profile["created_at"]),
        app_metadata: profile["metadata"].clone(),
        password_migration: has_password_hook.then_some(true),
        ..ImportLine::default()
    });
    user.shown_fields = vec![
        ProfileField::Names,
        ProfileField::Avatar,
        ProfileField::Locale,
        ProfileField::AppMetadata,
    ];
    user.note_unread(&profile, &KNOWN_FIELDS);
    user.shows_identities = true;
    if list::<IgnoredAny>(api, &format!("{path}/auth_factors"))?.is_empty() {
        user.line.has_totp = Some(false);
    } else {
        user.lose_factor("The API of WorkOS has no secrets of authenticator apps");
    }
    let path = format!("{path}/identities");
    let identities: Vec<Identity> = parse(&path, &api.json(&path)?)?;
    let is_enterprise = |one: &Identity| one.r#type.as_deref().is_some_and(|name| name != "OAuth");
    user.has_only_enterprise_identities =
        !identities.is_empty() && identities.iter().all(is_enterprise);
    for Identity { idp_id, provider, .. } in identities {
        let names = vec![provider.trim_end_matches("OAuth").to_lowercase(), provider];
        user.identities.push(ExportedIdentity { names, subject: idp_id });
    }
    Ok(user)
}

fn read_organization(api: &dyn Api, organization: Organization) -> Result<Product, Error> {
    let Organization { id, name, created_at, domains } = organization;
    let mut part = Product::default();
    let query =
        format!("organization_id={}&statuses=active,inactive,pending&limit=100", encode(&id));
    let path = format!("/user_management/organization_memberships?{query}");
    let memberships: Vec<Membership> = api.by_cursor(&path, &CURSOR)?;
    let has_directory_roles = memberships.iter().any(|it| it.directory_managed == Some(true));
    for Membership { user_id, status, role, roles, created_at, .. } in memberships {
        part.memberships.push(product::Membership {
            organization: id.clone(),
            user: user_id,
            roles: role
                .into_iter()
                .chain(roles.into_iter().flatten())
                .map(|role| role.slug)
                .collect(),
            joined_at: created_at,
            is_owner: false,
            is_active: status == "active",
        });
    }
    part.roles =
        read_roles(api, &format!("/authorization/organizations/{}/roles", encode(&id)), Some(&id))?;
    for Domain { domain, state } in domains {
        let is_verified = state.as_deref() == Some("verified");
        let has_failed = state.as_deref() == Some("failed");
        part.domains.push(product::Domain {
            organization: id.clone(),
            name: domain,
            is_verified,
            has_failed,
        });
    }
    part.with_directory_roles.extend(has_directory_roles.then(|| id.clone()));
    part.organizations.push(product::Organization {
        id,
        name,
        fields: json!({ "createdAt": created_at }),
    });
    Ok(part)
}

/// Reads the roles of the environment, or an organization's own ones. Roles for resources are left out.
fn read_roles(
    api: &dyn Api,
    path: &str,
    organization: Option<&str>,
) -> Result<Vec<product::Role>, Error> {
    let mut roles: Vec<Role> = api.by_cursor(path, &CursorNames { required: "data", ..CURSOR })?;
    roles.retain(|role| {
        (role.r#type.as_deref() == Some("OrganizationRole")) == organization.is_some()
            && role.resource_type_slug.as_deref().is_none_or(|name| name == "organization")
    });
    let convert = |Role {
                       definition: Definition { slug, name, description }, permissions, ..
                   }| {
        let organization = organization.map(str::to_owned);
        product::Role { id: slug.clone(), key: slug, name, description, permissions, organization }
    };
    Ok(roles.into_iter().map(convert).collect())
}
