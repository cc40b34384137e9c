//! Export of a tenant's users with their credentials, and of its organizations, in the format of the imports.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use garde::Validate;
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Detail, Error};
use janua_http::request::input::OptionalJson;
use janua_http::response::output::Data;
use janua_identity::organizations::Organizations;
use janua_identity::organizations::export::{
    ExportedMember, ExportedOrganization, ExportedRoleMapping, Omissions, OrganizationExport,
};
use janua_identity::passkeys::ForeignPasskey;
use janua_identity::users::{ExportedUser, Users};
use janua_state::frame::permission::Permissions;
use janua_state::identity::roles::{PermissionDefinition, TenantRole};
use janua_state::identity::users::Status;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::addressed;

/// The cursor after the last page of organizations.
const FIRST_USERS: &str = "users";

pub(super) fn endpoint() -> Endpoint {
    post("/admin/tenants/{tenantId}/users/export", Access::Operator, Limit::Api, export).describes(
        "Export a page of a tenant's users, with password hashes, authenticator secrets and passkeys",
    )
}

async fn export(
    call: Call,
    OptionalJson(body): OptionalJson<ExportUsersRequest>,
) -> Result<Data<ExportedUsers>, Error> {
    let tenant = addressed(&call).await?;
    let cursor = body.cursor.as_deref();
    if body.organizations
        && let Ok(after) = cursor.map(str::parse).transpose()
    {
        let mut page = Organizations::of(&tenant).export(after).await?;
        for exported in &mut page.organizations {
            link_upload(&tenant, &mut exported.organization.logo, &mut page.omissions);
        }
        return Ok(Data(page.into()));
    }
    let invalid =
        |_| Error::invalid(vec![Detail::new("cursor", "must be a nextCursor of this export")]);
    let after = cursor.filter(|cursor| *cursor != FIRST_USERS).map(str::parse::<UserId>);
    let after = after.transpose().map_err(invalid)?;
    let (mut users, next) = Users::of(&tenant).export(&call.context(), after).await?;
    let mut omissions = Omissions::default();
    for exported in &mut users {
        link_upload(&tenant, &mut exported.user.profile.avatar, &mut omissions);
        for (name, count) in exported.omissions.0.iter().chain(&exported.memberships.omissions.0) {
            omissions.add(name, *count);
        }
        if !body.organizations {
            omissions.add("memberships in organizations", exported.memberships.memberships.len());
        }
    }
    Ok(Data(ExportedUsers {
        users: users.into_iter().map(|user| user_line(user, &body)).collect(),
        resources: Vec::new(),
        omitted: omissions.0,
        next_cursor: next.map(|id| id.to_string()),
    }))
}

/// Replaces an uploaded picture by its URL. The export lacks the file.
fn link_upload(tenant: &TenantRef, field: &mut Option<String>, omissions: &mut Omissions) {
    if let Some(url) = tenant.uploaded_picture_url(field.as_deref()) {
        *field = Some(url);
        omissions.add("files of uploaded pictures", 1);
    }
}

impl From<OrganizationExport> for ExportedUsers {
    fn from(page: OrganizationExport) -> Self {
        let mut resources = Vec::from_iter(page.permissions.iter().map(permission_line));
        for TenantRole { key, name, description, permissions, .. } in &page.roles {
            resources.push(role_line(key.as_str(), name, description, permissions));
        }
        for organization in &page.organizations {
            let ExportedRoleMapping { default_role, groups } = &organization.role_mapping;
            let is_mapped =
                |key: &String| key == default_role || groups.values().any(|it| it == key);
            // A line names only what came earlier, and a custom role follows its organization. A mapping with such a
            // role therefore needs a second line for the organization.
            let maps_custom_role = organization.roles.iter().any(|(key, _)| is_mapped(key));
            let mut complete = organization_line(organization);
            complete["roleMapping"] = json!({ "defaultRole": default_role, "groups": groups });
            resources.push(if maps_custom_role {
                organization_line(organization)
            } else {
                complete.take()
            });
            for (key, role) in &organization.roles {
                let mut line = role_line(key, &role.name, &role.description, &role.permissions);
                line["organization"] = organization.former_id.as_str().into();
                resources.push(line);
            }
            resources.extend(maps_custom_role.then_some(complete));
        }
        let next_cursor = Some(page.next.map_or_else(|| FIRST_USERS.into(), |id| id.to_string()));
        Self { users: Vec::new(), resources, omitted: page.omissions.0, next_cursor }
    }
}

fn permission_line(definition: &PermissionDefinition) -> Value {
    json!({
        "type": "permission",
        "id": definition.permission,
        "name": definition.name,
        "description": definition.description,
        "category": definition.category,
        "roles": Vec::from_iter(definition.roles.iter().map(|role| role.name())),
    })
}

fn role_line(key: &str, name: &str, description: &str, permissions: &Permissions) -> Value {
    let permissions = permissions.iter().as_slice();
    json!({ "type": "role", "key": key, "name": name, "description": description, "permissions": permissions })
}

/// Each field is present, also as `null`, so that no default of the other tenant applies.
fn organization_line(exported: &ExportedOrganization) -> Value {
    let organization = &exported.organization;
    let settings = &exported.organization.settings;
    let domains = exported.domains.iter();
    let domains = domains.map(|one| {
        json!({ "domain": one.domain, "verified": one.verified.is_some(), "autoJoin": one.allows_joining })
    });
    json!({
        "type": "organization",
        "formerId": exported.former_id,
        "id": organization.id,
        "externalId": organization.external_id,
        "name": organization.name,
        "slug": organization.slug,
        "domain": organization.domain,
        "logo": organization.logo,
        "plan": organization.plan,
        "subscriptionStatus": organization.subscription_status,
        "storageQuota": organization.storage_quota,
        "metadata": serde_json::from_str::<Value>(&organization.metadata).ok(),
        "features": organization.features.names(),
        "maxMembers": organization.max_members,
        "createdAt": organization.created,
        "domains": Vec::from_iter(domains),
        "omittedRemovals": exported.removals,
        "settings": {
            "allowedDomains": settings.allowed_domains,
            "ssoRequired": settings.sso_required,
            "ssoFallback": !settings.forbids_sso_fallback,
            "mfaRequired": settings.mfa_required,
            "allowImpersonation": !settings.forbids_impersonation,
            "sessionTimeout": settings.session_timeout,
            "allowedIpRanges": settings.allowed_ip_ranges,
        },
    })
}

fn membership(ExportedMember { member, organization, roles }: &ExportedMember) -> Value {
    let permissions = member.permissions.iter().as_slice();
    json!({ "organization": organization, "roles": roles, "permissions": permissions, "joinedAt": member.joined })
}

fn passkey(passkey: &ForeignPasskey) -> Value {
    json!({
        "credentialId": URL_SAFE_NO_PAD.encode(&passkey.credential),
        "publicKey": URL_SAFE_NO_PAD.encode(passkey.public_key()),
        "userHandle": URL_SAFE_NO_PAD.encode(&passkey.user_handle),
        "rpId": passkey.rp_id,
        "counter": passkey.counter,
        "name": passkey.name,
    })
}

fn user_line(exported: ExportedUser, request: &ExportUsersRequest) -> Value {
    let ExportedUser {
        user,
        password_hash,
        totp_secret,
        passkeys,
        loses_factor,
        identities,
        memberships,
        ..
    } = exported;
    let profile = user.profile;
    let object = |text: &str| serde_json::from_str::<Value>(text).ok();
    let identities = identities
        .iter()
        .map(|one| json!({ "provider": one.account.provider, "subject": one.account.subject }));
    let mut line = json!({
        "id": profile.id.to_string(),
        "externalId": user.external_id,
        "formerId": user.former_id,
        "email": profile.email,
        "emailVerified": profile.email_verified,
        "username": profile.username,
        "firstName": profile.first_name,
        "lastName": profile.last_name,
        "phoneVerified": profile.phone_number.as_ref().map(|_| profile.phone_verified),
        "phoneNumber": profile.phone_number,
        "avatar": profile.avatar,
        "locale": profile.locale,
        "createdAt": profile.created.to_string(),
        "passwordHash": password_hash,
        "totpSecret": totp_secret.as_ref().map(|secret| secret.expose()),
        "passkeys": Vec::from_iter(passkeys.iter().map(passkey)),
        "identities": Vec::from_iter(identities),
        // An import must not admit a user who waits for approval.
        "suspended": user.status != Status::Active,
        "suspendFor": (loses_factor && !request.allow_lost_factors).then_some(["second_factor"]),
        "ssoOnly": memberships.is_sso_only.then_some(true),
        "passwordMigration": user.password_migration.then_some(true),
        "requiredActions": user.required_actions,
        "metadata": object(&profile.metadata),
        "appMetadata": object(&user.app_metadata),
    });
    if let Value::Object(fields) = &mut line {
        fields.retain(|_, value| ![Value::Null, json!([]), json!({})].contains(value));
    }
    if request.organizations {
        line["memberships"] = memberships.memberships.iter().map(membership).collect();
        line["ssoOnly"] = memberships.is_sso_only.into();
        line["passwordMigration"] = user.password_migration.into();
        // Such an export is repeated until a switch, so it also states what the user has removed.
        line["hasTotp"] = totp_secret.is_some().into();
        line["hasPassword"] = password_hash.is_some().into();
        let texts =
            ["email", "username", "firstName", "lastName", "phoneNumber", "avatar", "locale"];
        for (names, empty) in [
            (texts.as_slice(), json!("")),
            (&["passkeys", "identities", "requiredActions"], json!([])),
            (&["metadata", "appMetadata"], json!({})),
        ] {
            for name in names {
                if line[name].is_null() {
                    line[name] = empty.clone();
                }
            }
        }
    }
    line
}

/// Request for a page of users.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(examples(json!({})))]
pub struct ExportUsersRequest {
    /// The `nextCursor` of the previous page.
    #[garde(length(max = 64))]
    #[schema(max_length = 64, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    cursor: Option<String>,
    /// True if users stay active although their passkeys stay behind, because a reset has paused them.
    #[serde(default)]
    #[garde(skip)]
    allow_lost_factors: bool,
    /// True for an export to `POST /tenant/import`. The first pages then have `resources`, and users have `memberships`.
    #[serde(default)]
    #[garde(skip)]
    organizations: bool,
}

/// A page of exported users.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExportedUsers {
    /// Users with their credentials, oldest first. Each is a line for `POST /users/import`.
    #[schema(value_type = Vec<Object>, example = json!([{ "email": "alice@example.com", "emailVerified": true }]))]
    users: Vec<Value>,
    /// Permissions, roles and organizations. Each is a line for `POST /tenant/import`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>, example = json!([{ "type": "permission", "id": "projects:read" }]))]
    resources: Vec<Value>,
    /// The numbers of things that the lines of this page lack.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<String, u32>, example = json!({ "connections": 2 }))]
    omitted: BTreeMap<&'static str, usize>,
    /// Value of `cursor` for the next page, if there may be one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    next_cursor: Option<String>,
}
