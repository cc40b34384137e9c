//! The fields of each resource in the snapshot of an event.
//!
//! Invariant: they equal those of the resource's `GET`, so that the receiver of a webhook can parse both with
//! the same code. `tests/api/event_objects.rs` compares them.

use std::collections::BTreeMap;
use std::str::FromStr;

use janua_base::timestamp::Timestamp;

use crate::frame::event::PendingEvent;
use crate::frame::permission::{Permission, Permissions};
use crate::frame::snapshot::{Found, PersonalData, Snapshot, SnapshotType};
use crate::frame::view::View;
use crate::identity::api_keys::{ApiKey, Usage};
use crate::identity::groups::{Counter, Group, GroupId};
use crate::identity::organizations::{Invitation, Member, Organization};
use crate::identity::roles::{PermissionDefinition, RoleId, TenantRole};
use crate::identity::single_sign_on::{Connection, Domain};
use crate::identity::tenants::Tenant;
use crate::identity::users::{ManagedUser, Status, User};

pub(crate) const USER: SnapshotType =
    SnapshotType { read: user, personal_data: Some(PersonalData::Account) };
pub(crate) const MEMBER: SnapshotType =
    SnapshotType { read: member, personal_data: Some(PersonalData::OfUser) };
pub(crate) const ORGANIZATION: SnapshotType =
    SnapshotType { read: organization, personal_data: None };
pub(crate) const ROLE: SnapshotType = SnapshotType { read: role, personal_data: None };
pub(crate) const PERMISSION: SnapshotType = SnapshotType { read: permission, personal_data: None };
pub(crate) const INVITATION: SnapshotType =
    SnapshotType { read: invitation, personal_data: Some(PersonalData::OfAnyParty) };
pub(crate) const GROUP: SnapshotType = SnapshotType { read: group, personal_data: None };
pub(crate) const DOMAIN: SnapshotType = SnapshotType { read: domain, personal_data: None };
pub(crate) const CONNECTION: SnapshotType = SnapshotType { read: connection, personal_data: None };
pub(crate) const API_KEY: SnapshotType = SnapshotType { read: api_key, personal_data: None };
pub(crate) const TENANT: SnapshotType = SnapshotType { read: tenant, personal_data: None };

/// The fields that name an object, which the command adds to its event. The log of an organization needs them once the
/// object is gone. They are erased with the event's user, because the name of a personal key may identify a person.
pub const OBJECT_NAME: SnapshotType =
    SnapshotType { read: object_name, personal_data: Some(PersonalData::OfUser) };

/// Reads the resource that the type of an event declares.
pub(super) fn read(view: &View<'_>, event: &PendingEvent, now: Timestamp) -> Found {
    match event.event_type.snapshot {
        Some(snapshot) => (snapshot.read)(view, event, now),
        None => Ok(event.snapshot.clone()),
    }
}

/// The id in the detail that identifies the object of an event.
fn object_id<I: FromStr>(event: &PendingEvent) -> Option<I> {
    event.text(event.event_type.object)?.parse().ok()
}

/// Events of data version 3 have no such fields.
fn object_name(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    Ok(if view.version()? < 4 { None } else { event.snapshot.clone() })
}

fn names(permissions: &Permissions) -> Vec<&str> {
    permissions.iter().map(Permission::as_str).collect()
}

fn status(status: Status) -> &'static str {
    match status {
        Status::Active => "active",
        Status::Suspended => "suspended",
        Status::Pending => "pending",
    }
}

fn user(view: &View<'_>, event: &PendingEvent, now: Timestamp) -> Found {
    let Some(id) = event.user else { return Ok(None) };
    let Some(user) = view.get::<User>(id)? else { return Ok(None) };
    let snapshot = Snapshot::default().with_external_id(&user, |_| true);
    let user = ManagedUser::new(view, user, now)?;
    let profile = user.profile;
    let snapshot = snapshot
        .with_optional("username", profile.username)
        .with_optional("formerId", user.former_id)
        .with_optional("ldapConnectionId", user.ldap_connection.map(|id| id.to_string()))
        .with("email", profile.email)
        .with("firstName", profile.first_name)
        .with("lastName", profile.last_name)
        .with("emailVerified", profile.email_verified)
        .with("phoneNumber", profile.phone_number)
        .with("phoneVerified", profile.phone_verified)
        .with("avatar", profile.avatar)
        .with("hasPassword", user.has_password)
        .with("passwordMigration", user.password_migration)
        .with("requiredActions", user.required_actions)
        .with("mfaEnabled", profile.mfa_enabled)
        .with("createdAt", profile.created.to_string())
        .with("lastActiveAt", profile.last_active.to_string())
        .with_json("metadata", profile.metadata)
        .with_json("appMetadata", user.app_metadata)
        .with("status", status(user.status))
        .with("lockedUntil", user.locked_until.map(|until| until.to_string()))
        .with("sessionCount", user.sessions)
        .with("deviceCount", user.devices)
        .with("identityCount", user.providers.len())
        .with("providers", &user.providers)
        .with("passkeyCount", user.passkeys)
        .with_optional("pendingEmail", profile.pending_email.map(|pending| pending.address));
    Ok(Some(snapshot))
}

/// `directPermissions` is additional. A copy computes `permissions` from it and `roles` after a role has changed.
fn member(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    let Some(key) = event.organization.zip(event.user) else { return Ok(None) };
    let Some(member) = view.get::<Member>(key)? else { return Ok(None) };
    let member = view.effective_member(&member)?.into_owned();
    let Some(account) = view.account_of(&member)? else { return Ok(None) };
    let snapshot = Snapshot::default()
        .with("email", account.profile.email)
        .with("firstName", account.profile.first_name)
        .with("lastName", account.profile.last_name)
        .with("avatar", account.profile.avatar)
        .with("role", member.role.name())
        .with("permissions", view.grants(&member)?.expand(&view.known_permissions()?))
        .with(
            "status",
            status(if member.is_suspended { Status::Suspended } else { account.status }),
        )
        .with("joinedAt", member.joined.to_string())
        .with("lastActiveAt", account.profile.last_active.to_string())
        .with("roles", member.roles().map(RoleId::name).collect::<Vec<_>>())
        .with("roleSource", member.role_source.name())
        .with("directPermissions", names(&view.definitions()?.effective(member.permissions)));
    Ok(Some(match account.profile.username {
        Some(name) => snapshot.with("username", name),
        None => snapshot,
    }))
}

fn organization(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    let Some(id) = event.organization else { return Ok(None) };
    let Some(organization) = view.get::<Organization>(id)? else { return Ok(None) };
    let storage = view.storage_of(id)?.unwrap_or_default();
    let mut settings = serde_json::json!({
        "allowedDomains": organization.settings.allowed_domains,
        "ssoRequired": organization.settings.sso_required,
        "mfaRequired": organization.settings.mfa_required,
        "sessionTimeout": organization.settings.session_timeout,
        "allowedIpRanges": organization.settings.allowed_ip_ranges,
    });
    if organization.settings.forbids_sso_fallback {
        settings["ssoFallback"] = false.into();
    }
    if organization.settings.forbids_impersonation {
        settings["allowImpersonation"] = false.into();
    }
    let snapshot = Snapshot::default()
        .with("name", organization.name)
        .with("slug", organization.slug)
        .with("domain", organization.domain)
        .with("logo", organization.logo)
        .with("plan", organization.plan)
        .with("settings", settings)
        .with("createdAt", organization.created.to_string())
        .with("memberCount", view.member_counts(id)?.total)
        .with("storageQuota", storage.quota)
        .with("storageUsed", storage.used)
        .with("subscriptionStatus", organization.subscription_status)
        .with("externalId", organization.external_id)
        .with("features", organization.features.names())
        .with_json("metadata", organization.metadata)
        .with("maxMembers", organization.max_members)
        .with("seatsUsed", view.seats_used(id)?);
    Ok(Some(snapshot))
}

fn role(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    if let Some(RoleId::Tenant(key, _)) = object_id(event) {
        let source = view.managed_by(TenantRole::SECTION, key.as_str())?;
        return Ok(view.tenant_role(key)?.map(|role| {
            Snapshot::default()
                .with("key", key.as_str())
                .with("name", role.name)
                .with("description", role.description)
                .with("permissions", names(&role.permissions))
                .with("isSystem", false)
                .with("isTenantRole", true)
                .with_source(source)
        }));
    }
    let Some((organization, id)) = event.organization.zip(object_id(event)) else {
        return Ok(None);
    };
    let counts = view.member_counts(organization)?;
    Ok(view.role(organization, RoleId::Custom(id))?.map(|role| {
        Snapshot::default()
            .with("name", role.name)
            .with("description", role.description)
            .with("permissions", names(&role.permissions))
            .with("isSystem", false)
            .with("memberCount", counts.with_role(RoleId::Custom(role.id)))
    }))
}

fn permission(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    let Some(id) = object_id::<String>(event) else { return Ok(None) };
    let source = view.managed_by(PermissionDefinition::SECTION, &id)?;
    Ok(view.get::<PermissionDefinition>(&id)?.map(|definition| {
        Snapshot::default()
            .with("name", definition.name)
            .with("description", definition.description)
            .with("category", definition.category)
            .with_source(source)
            .with("roles", definition.roles.iter().map(|role| role.name()).collect::<Vec<_>>())
    }))
}

/// The address is a detail of the event.
fn invitation(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    let Some(key) = event.organization.zip(object_id(event)) else { return Ok(None) };
    Ok(view.get::<Invitation>(key)?.map(|invitation| {
        Snapshot::default()
            .with("inviteId", invitation.id.to_string())
            .with("role", invitation.role.name())
            .with("permissions", names(&invitation.permissions))
            .with("message", invitation.message)
            .with_optional("redirectUrl", invitation.redirect_url)
            .with("invitedBy", invitation.invited_by.map(|user| user.to_string()))
            .with("createdAt", invitation.created.to_string())
            .with("expiresAt", invitation.expires.to_string())
    }))
}

/// A group can have any number of members. The details of the event list their changes.
fn group(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    let Some(id) = object_id(event) else { return Ok(None) };
    let Some(mut group) = view.get::<Group>((event.organization.into(), id))? else {
        return Ok(None);
    };
    let mut snapshot = Snapshot::default()
        .with("displayName", &group.name)
        .with("externalId", group.indexed.group_external_id());
    if event.organization.is_none() {
        view.remove_unknown_groups(Some(&mut group.member_of))?;
        snapshot = snapshot
            .with("name", group.name)
            .with("memberOf", GroupId::texts(&group.member_of))
            .with("description", group.description)
            .with("source", group.source.name().as_str())
            .with("memberCount", Counter::MembersOf(id).read(view)?)
            .with_source(view.managed_by(Group::SECTION, &group.id.to_string())?);
    }
    Ok(Some(snapshot))
}

fn domain(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    let Some(key) = event.organization.zip(event.text("domain")) else { return Ok(None) };
    Ok(view.get::<Domain>(key)?.map(|domain| {
        Snapshot::default()
            .with("domain", domain.domain)
            .with("txtValue", domain.txt_value)
            .with("verified", domain.verified.is_some())
            .with("autoJoin", domain.allows_joining)
    }))
}

fn connection(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    let Some(key) = event.organization.zip(object_id(event)) else { return Ok(None) };
    Ok(view.get::<Connection>(key)?.map(|connection| {
        protocol(&connection)
            .with("trustMfa", connection.trusts_mfa)
            .with("jitProvisioning", connection.allows_jit_provisioning)
            .with("enabled", connection.is_enabled)
            .with("createdAt", connection.created.to_string())
    }))
}

/// The fields of both protocols. Those of the other one are null or empty.
pub(crate) fn protocol(connection: &Connection) -> Snapshot {
    let oidc = connection.oidc();
    let saml = connection.saml();
    let idp = connection.metadata();
    let certificates = idp.iter().flat_map(|idp| &idp.certificates).map(|one| {
        BTreeMap::from([("fingerprint", one.fingerprint()), ("expiresAt", one.expires.to_string())])
    });
    let mapping = saml.map(|saml| &saml.attribute_mapping).map(|names| {
        let mut mapping = BTreeMap::from([
            ("email", &names.email),
            ("firstName", &names.first_name),
            ("lastName", &names.last_name),
            ("groups", &names.groups),
        ]);
        mapping.retain(|_, name| name.is_some());
        mapping
    });
    let mut snapshot = Snapshot::default();
    // The default contains the public URL, which is not part of the state.
    if let Some(id) = saml.and_then(|saml| saml.sp_entity_id.as_ref()) {
        snapshot = snapshot.with("spEntityId", id);
    }
    snapshot
        .with("type", if saml.is_some() { "saml" } else { "oidc" })
        .with("issuer", oidc.map(|oidc| &oidc.issuer).filter(|issuer| !issuer.is_empty()))
        .with("clientId", oidc.map(|oidc| &oidc.client_id).filter(|id| !id.is_empty()))
        .with("trustedAudiences", oidc.map(|oidc| &oidc.trusted_audiences[..]).unwrap_or_default())
        .with("groupsClaim", oidc.and_then(|oidc| oidc.groups_claim.as_ref()))
        .with("metadataUrl", idp.and_then(|idp| idp.url.as_ref()))
        .with("acsAlias", saml.and_then(|saml| saml.acs_alias.as_ref()))
        .with("idpEntityId", idp.map(|idp| &idp.entity_id))
        .with("ssoUrl", idp.map(|idp| &idp.sso_url))
        .with("certificates", certificates.collect::<Vec<_>>())
        .with("attributeMapping", mapping)
        .with("idpInitiatedRedirectUri", saml.and_then(|saml| saml.idp_initiated_page.as_ref()))
}

fn api_key(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    let Some(id) = object_id(event) else { return Ok(None) };
    let usage = view.get::<Usage>(id)?.unwrap_or_default();
    let source = view.managed_by(ApiKey::SECTION, &id.to_string())?;
    Ok(view.api_key_by_id(id)?.map(|key| {
        Snapshot::default()
            .with("privileged", key.permissions().is_privileged())
            .with("name", key.name)
            .with("type", key.kind)
            .with("scopes", names(&key.scopes))
            .with("prefix", usage.prefix)
            .with("rateLimit", key.rate_limit)
            .with_source(source)
            .with("createdAt", key.created.to_string())
            .with("lastUsedAt", usage.last_used.map(|at| at.to_string()))
            .with("expiresAt", key.expires.map(|at| at.to_string()))
    }))
}

fn tenant(view: &View<'_>, event: &PendingEvent, _: Timestamp) -> Found {
    Ok(view
        .get::<Tenant>(())?
        // The log of the console has events about other tenants.
        .filter(|tenant| event.text("tenantId") == Some(tenant.id.as_str()))
        .map(|tenant| Snapshot::default().with("name", tenant.name).with("slug", tenant.slug)))
}
