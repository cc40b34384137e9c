//! Clerk's Backend API. The CSV file of the dashboard adds password hashes and authenticator secrets.

use std::collections::HashMap;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{Api, by_offset};
use crate::error::Error;
use crate::export::{Export, Notes};
use crate::product::{self, Product};
use crate::user::{
    Code, ExportedIdentity, ExportedUser, ImportLine, ProfileField, has_elements, text, time,
};

/// The header that selects the version of the API.
pub const VERSION_HEADER: (&str, &str) = ("Clerk-API-Version", "2026-05-12");

const PAGE_SIZE: usize = 500;

/// The further fields of a user that the import carries, and those that are harmless to lose.
const KNOWN_FIELDS: [&str; 21] = [
    "backup_code_enabled",
    "created_at",
    "first_name",
    "has_image",
    "image_url",
    "last_active_at",
    "last_name",
    "last_sign_in_at",
    "locale",
    "mfa_disabled_at",
    "mfa_enabled_at",
    "object",
    "password_last_updated_at",
    "private_metadata",
    "profile_image_url",
    "public_metadata",
    "saml_accounts",
    "unsafe_metadata",
    "updated_at",
    "username",
    "verification_attempts_remaining",
];

#[derive(Default, Deserialize)]
struct Verification {
    status: Option<String>,
}

fn is_verified(verification: Option<&Verification>) -> bool {
    verification.is_some_and(|it| it.status.as_deref() == Some("verified"))
}

#[derive(Deserialize)]
struct User {
    id: String,
    banned: Option<bool>,
    deprovisioned: Option<bool>,
    locked: Option<bool>,
    lockout_expires_in_seconds: Option<f64>,
    password_enabled: Option<bool>,
    two_factor_enabled: Option<bool>,
    totp_enabled: Option<bool>,
    primary_email_address_id: Option<String>,
    primary_phone_number_id: Option<String>,
    email_addresses: Vec<Identification>,
    phone_numbers: Option<Vec<Identification>>,
    external_accounts: Option<Vec<Account>>,
    enterprise_accounts: Option<Vec<Account>>,
    #[serde(flatten)]
    profile: Value,
}

#[derive(Deserialize)]
struct Identification {
    id: String,
    #[serde(rename = "email_address", alias = "phone_number")]
    value: String,
    verification: Option<Verification>,
}

#[derive(Deserialize)]
struct Account {
    provider: Option<String>,
    provider_user_id: Option<String>,
    enterprise_connection_id: Option<String>,
    verification: Option<Verification>,
}

#[derive(Deserialize)]
struct Organization {
    id: String,
    created_by: Option<String>,
    max_allowed_memberships: Option<u64>,
    #[serde(flatten)]
    profile: Value,
}

#[derive(Deserialize)]
struct Membership {
    role: Option<String>,
    organization: Reference,
    public_user_data: UserReference,
    #[serde(default)]
    created_at: Value,
}

#[derive(Deserialize)]
struct Reference {
    id: String,
}

#[derive(Deserialize)]
struct UserReference {
    user_id: String,
}

#[derive(Deserialize)]
struct Role {
    key: String,
    name: Option<String>,
    description: Option<String>,
    permissions: Vec<Permission>,
}

#[derive(Deserialize)]
struct Permission {
    key: String,
    name: Option<String>,
    description: Option<String>,
}

#[derive(Deserialize)]
struct Domain {
    name: String,
    organization_id: String,
    ownership_verification: Option<Verification>,
}

#[derive(Deserialize)]
struct Connection {
    active: bool,
    domains: Vec<String>,
    organization_id: Option<String>,
    allow_subdomains: Option<bool>,
    #[serde(default)]
    saml_connection: Value,
}

/// Reads everything. The users of the API replace those of the export.
pub fn read(api: &dyn Api, export: &mut Export) -> Result<Product, Error> {
    let mut rows = HashMap::new();
    for row in export.users() {
        let row = row?;
        rows.insert(row.line.external_id.clone(), row);
    }
    let users = list::<User>(api, "users")?.into_iter();
    export.replace_users(
        users.map(|user| convert(rows.remove(&user.id).unwrap_or_default(), user)).collect(),
    )?;
    export.tenant.notes = Notes::default();
    if !rows.is_empty() {
        export.tenant.notes.decide(format!(
            "users of the CSV file that the API lacks: {}. Unless they were deleted, the file and JANUA_SOURCE_KEY belong to different instances of Clerk",
            rows.len()
        ));
    }
    export.tenant.notes.push("passkeys, temporary locks, further email addresses, external_id, private_metadata, and the metadata of memberships".into());
    export.tenant.notes.push("the rules of the instance, such as required MFA and the allowlist, and each user's permission to create organizations or to delete the account".into());

    // A list precedes those that it refers to, so that each reference of a new entry exists.
    let memberships = list::<Membership>(api, "organization_memberships")?;
    let organizations = list::<Organization>(api, "organizations")?;
    let creators: HashMap<_, _> = organizations.iter().map(|it| (&it.id, &it.created_by)).collect();
    let mut product = Product { has_all_users: true, ..Product::default() };
    for Membership { role, organization, public_user_data, created_at } in memberships {
        let organization = organization.id;
        let user = public_user_data.user_id;
        let is_creator = creators.get(&organization).is_some_and(|id| id.as_ref() == Some(&user));
        let is_owner = is_creator && role.as_deref() == Some("org:admin");
        let roles = Vec::from_iter(role);
        let joined_at = time(&created_at);
        product.memberships.push(product::Membership {
            organization,
            user,
            roles,
            joined_at,
            is_owner,
            is_active: true,
        });
    }
    for Organization { id, max_allowed_memberships, profile, .. } in organizations {
        let fields = json!({
            "slug": profile["slug"],
            "createdAt": time(&profile["created_at"]),
            "logo": picture(&profile),
            "metadata": profile["public_metadata"],
            "maxMembers": max_allowed_memberships.filter(|max| *max > 0),
        });
        product.organizations.push(product::Organization {
            id,
            name: text(&profile["name"]),
            fields,
        });
    }
    read_roles(api, &mut product)?;
    for Domain { name, organization_id, ownership_verification } in
        list(api, "organization_domains")?
    {
        let is_verified = is_verified(ownership_verification.as_ref());
        product.domains.push(product::Domain {
            organization: organization_id,
            name,
            is_verified,
            has_failed: false,
        });
    }
    let connections = list::<Connection>(api, "enterprise_connections")?.into_iter();
    product.connections.extend(connections.filter(|it| it.active).map(|it| product::Connection {
        has_subdomains: it.allow_subdomains == Some(true)
            || it.saml_connection["allow_subdomains"] == true,
        organization: it.organization_id,
        domains: it.domains,
    }));
    Ok(product)
}

fn read_roles(api: &dyn Api, product: &mut Product) -> Result<(), Error> {
    for Role { key: id, name, description, permissions } in list(api, "organization_roles")? {
        let key = id.strip_prefix("org:").unwrap_or(&id).to_owned();
        let permissions = permissions.into_iter().map(|one| one.key).collect();
        product.roles.push(product::Role {
            id,
            key,
            name,
            description,
            permissions,
            organization: None,
        });
    }
    for Permission { key, name, description } in list(api, "organization_permissions")? {
        product.permissions.push(product::Permission { id: key, name, description });
    }
    product.equivalents = &[
        ("org:sys_memberships:read", &["members:read"]),
        ("org:sys_memberships:manage", &["members:write", "invites:read", "invites:write"]),
        ("org:sys_profile:manage", &["organizations:write"]),
    ];
    Ok(())
}

fn list<T: DeserializeOwned>(api: &dyn Api, name: &str) -> Result<Vec<T>, Error> {
    let path = format!("/v1/{name}");
    by_offset(&path, |offset| {
        let page = api.json(&format!("{path}?limit={PAGE_SIZE}&offset={offset}"))?;
        if name == "users" && page.is_array() {
            return Ok((page, api.json("/v1/users/count")?["total_count"].clone()));
        }
        Ok((page["data"].clone(), page["total_count"].clone()))
    })
}

fn picture(profile: &Value) -> Option<String> {
    text(&profile["image_url"]).filter(|_| profile["has_image"] == true)
}

/// Combines a user's row in the CSV file with the user of the API. The row may be older.
fn convert(row: ExportedUser, record: User) -> ExportedUser {
    let primary = |all: Vec<Identification>, id: Option<String>| {
        let found = all.into_iter().find(|one| Some(&one.id) == id.as_ref());
        found.map(|one| (one.value, is_verified(one.verification.as_ref()))).unzip()
    };
    let (email, email_verified) = primary(record.email_addresses, record.primary_email_address_id);
    let (phone_number, phone_verified) =
        primary(record.phone_numbers.unwrap_or_default(), record.primary_phone_number_id);
    let profile = record.profile;
    // A secret that the file has, but that Janua cannot use, has replaced the one of an earlier import.
    let has_totp = record.totp_enabled != Some(false) && !row.has_lost_all_factors();
    // A lock after wrong passwords ends by itself. One without a remaining time lasts until an administrator lifts it.
    let is_locked = record.locked == Some(true) && record.lockout_expires_in_seconds.is_none();
    let mut user = ExportedUser::from(ImportLine {
        external_id: record.id,
        email,
        email_verified: email_verified.into(),
        username: text(&profile["username"]),
        first_name: text(&profile["first_name"]),
        last_name: text(&profile["last_name"]),
        phone_number,
        phone_verified: phone_verified.into(),
        avatar: picture(&profile),
        locale: text(&profile["locale"]),
        created_at: time(&profile["created_at"]),
        password_hash: row.line.password_hash.filter(|_| record.password_enabled != Some(false)),
        totp_secret: row.line.totp_secret.filter(|_| record.totp_enabled != Some(false)),
        suspended: (is_locked || [record.banned, record.deprovisioned].contains(&Some(true)))
            .into(),
        has_password: record.password_enabled,
        has_totp: (!has_totp).then_some(false),
        metadata: profile["unsafe_metadata"].clone(),
        app_metadata: profile["public_metadata"].clone(),
        ..ImportLine::default()
    });
    user.shown_fields = vec![
        ProfileField::Email,
        ProfileField::Username,
        ProfileField::Names,
        ProfileField::PhoneNumber,
        ProfileField::Avatar,
        ProfileField::Locale,
        ProfileField::Metadata,
        ProfileField::AppMetadata,
    ];
    user.note_unread(&profile, &KNOWN_FIELDS);
    user.shows_identities = record.external_accounts.is_some();
    let has_password = record.password_enabled == Some(true);
    if has_password && user.line.password_hash.is_none() {
        user.add_problem(Code::PasswordLost, "The CSV file has no usable hash for this user");
    }
    if [record.two_factor_enabled, record.totp_enabled].contains(&Some(true))
        && user.line.totp_secret.is_none()
    {
        user.lose_factor("The CSV file has no usable secret of an authenticator app for this user");
    }
    if profile["private_metadata"].as_object().is_some_and(|all| !all.is_empty()) {
        user.add_problem(Code::FieldLost, "private_metadata is not imported");
    }
    let [mut social, enterprise] =
        [record.external_accounts, record.enterprise_accounts].map(Option::unwrap_or_default);
    social.retain(|account| is_verified(account.verification.as_ref()));
    user.has_only_enterprise_identities = !has_password
        && social.is_empty()
        && (!enterprise.is_empty() || has_elements(&profile["saml_accounts"]));
    for Account { provider, provider_user_id: subject, .. } in social {
        let provider = provider.unwrap_or_default();
        let names = vec![provider.trim_start_matches("oauth_").into(), provider];
        user.identities.push(ExportedIdentity { names, subject });
    }
    for account in enterprise {
        // Subjects are unique only within a connection.
        let name = account.enterprise_connection_id.or(account.provider).unwrap_or_default();
        user.identities.push(ExportedIdentity::new(&name, account.provider_user_id));
    }
    user
}
