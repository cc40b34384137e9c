//! The reference and the declarations contain the same endpoints.

use std::collections::BTreeSet;

use janua_tests::{endpoints, reference};

/// The endpoints of the original specification and its first additions, which must never disappear. A new endpoint
/// needs no entry.
const SERVED: &[(&str, &str)] = &[
    ("POST", "/auth/register"),
    ("POST", "/auth/login"),
    ("POST", "/auth/refresh"),
    ("POST", "/auth/logout"),
    ("GET", "/users/me"),
    ("PUT", "/users/me"),
    ("DELETE", "/users/me"),
    ("POST", "/users/me/change-password"),
    ("GET", "/users"),
    ("POST", "/users"),
    ("POST", "/users/import"),
    ("GET", "/users/{userId}"),
    ("PATCH", "/users/{userId}"),
    ("DELETE", "/users/{userId}"),
    ("POST", "/users/{userId}/suspend"),
    ("POST", "/users/{userId}/reactivate"),
    ("POST", "/users/{userId}/unlock"),
    ("GET", "/users/{userId}/sessions"),
    ("GET", "/users/{userId}/applications"),
    ("DELETE", "/users/{userId}/sessions"),
    ("GET", "/users/me/export"),
    ("POST", "/users/me/verify-phone/send"),
    ("POST", "/users/me/verify-phone/confirm"),
    ("POST", "/users/me/verify-email/send"),
    ("POST", "/users/me/verify-email/confirm"),
    ("POST", "/auth/verify-email"),
    ("POST", "/auth/password/forgot"),
    ("POST", "/auth/password/reset"),
    ("POST", "/auth/magic-link/send"),
    ("GET", "/auth/magic-link/verify"),
    ("POST", "/auth/magic-link/verify"),
    ("GET", "/admin/outbox"),
    ("POST", "/auth/login/mfa"),
    ("GET", "/users/me/mfa"),
    ("POST", "/users/me/mfa/totp/enroll"),
    ("POST", "/users/me/mfa/totp/verify"),
    ("DELETE", "/users/me/mfa/totp"),
    ("POST", "/users/me/mfa/backup-codes"),
    ("POST", "/users/me/mfa/step-up"),
    ("POST", "/users/me/mfa/step-up/challenge"),
    ("POST", "/auth/passkeys/register/begin"),
    ("POST", "/auth/passkeys/register/complete"),
    ("POST", "/auth/passkeys/authenticate/begin"),
    ("POST", "/auth/passkeys/authenticate/complete"),
    ("GET", "/passkeys"),
    ("PATCH", "/passkeys/{credentialId}"),
    ("DELETE", "/passkeys/{credentialId}"),
    ("GET", "/auth/oauth/providers"),
    ("GET", "/auth/oauth/{provider}"),
    ("POST", "/auth/oauth/{provider}/callback"),
    ("POST", "/auth/oauth/{provider}/nonce"),
    ("POST", "/auth/oauth/{provider}/id-token"),
    ("GET", "/organizations"),
    ("POST", "/organizations"),
    ("GET", "/organizations/{orgId}"),
    ("PUT", "/organizations/{orgId}"),
    ("PATCH", "/organizations/{orgId}"),
    ("DELETE", "/organizations/{orgId}"),
    ("POST", "/organizations/{orgId}/leave"),
    ("POST", "/organizations/{orgId}/transfer"),
    ("POST", "/organizations/{orgId}/switch"),
    ("GET", "/organizations/{orgId}/members"),
    ("POST", "/organizations/{orgId}/members"),
    ("POST", "/organizations/{orgId}/members/{userId}/role"),
    ("DELETE", "/organizations/{orgId}/members/{userId}"),
    ("GET", "/organizations/{orgId}/invites"),
    ("POST", "/organizations/{orgId}/invites"),
    ("POST", "/organizations/{orgId}/invites/{inviteId}/resend"),
    ("DELETE", "/organizations/{orgId}/invites/{inviteId}"),
    ("GET", "/organizations/invites/{token}"),
    ("POST", "/organizations/invites/accept"),
    ("GET", "/roles"),
    ("POST", "/roles"),
    ("GET", "/roles/{roleId}"),
    ("PATCH", "/roles/{roleId}"),
    ("DELETE", "/roles/{roleId}"),
    ("POST", "/roles/{roleId}/members"),
    ("DELETE", "/roles/{roleId}/members/{userId}"),
    ("GET", "/permissions"),
    ("POST", "/permissions"),
    ("POST", "/users/{userId}/permissions/check"),
    ("POST", "/users/{userId}/permissions/list"),
    ("POST", "/auth/sso/discover"),
    ("GET", "/auth/sso/{connectionId}"),
    ("GET", "/organizations/{orgId}/connections"),
    ("POST", "/organizations/{orgId}/connections"),
    ("GET", "/organizations/{orgId}/connections/{connectionId}"),
    ("PATCH", "/organizations/{orgId}/connections/{connectionId}"),
    ("DELETE", "/organizations/{orgId}/connections/{connectionId}"),
    ("GET", "/organizations/{orgId}/domains"),
    ("POST", "/organizations/{orgId}/domains"),
    ("POST", "/organizations/{orgId}/domains/{domain}/verify"),
    ("DELETE", "/organizations/{orgId}/domains/{domain}"),
    ("GET", "/organizations/{orgId}/role-mapping"),
    ("PUT", "/organizations/{orgId}/role-mapping"),
    ("POST", "/organizations/{orgId}/setup-links"),
    ("GET", "/sessions"),
    ("DELETE", "/sessions"),
    ("DELETE", "/sessions/{sessionId}"),
    ("GET", "/.well-known/jwks.json"),
    ("GET", "/tenants/{tenantId}/.well-known/jwks.json"),
    ("GET", "/admin/cluster"),
    ("PATCH", "/admin/cluster"),
    ("DELETE", "/admin/cluster/nodes/{id}"),
    ("DELETE", "/admin/cluster/nodes/{id}/removal"),
    ("POST", "/admin/cluster/rebalance"),
    ("POST", "/admin/cluster/repair"),
    ("POST", "/admin/cluster/time"),
    ("GET", "/admin/cluster/metrics"),
    ("GET", "/admin/backups"),
    ("GET", "/admin/certificates"),
    ("POST", "/admin/certificates/{host}/renew"),
    ("GET", "/admin/mail"),
    ("POST", "/admin/mail/test"),
    ("GET", "/health/cluster"),
    ("GET", "/health/live"),
    ("GET", "/health/ready"),
    ("GET", "/metrics"),
    ("GET", "/openapi.json"),
    ("GET", "/openapi.yaml"),
    ("GET", "/postman/collection.json"),
    ("GET", "/docs"),
    ("GET", "/docs/{file}"),
    ("GET", "/admin/tenants"),
    ("POST", "/admin/tenants"),
    ("GET", "/admin/tenants/{tenantId}"),
    ("PATCH", "/admin/tenants/{tenantId}"),
    ("DELETE", "/admin/tenants/{tenantId}"),
    ("POST", "/admin/tenants/{tenantId}/suspend"),
    ("POST", "/admin/tenants/{tenantId}/reactivate"),
    ("POST", "/admin/tenants/{tenantId}/move"),
    ("POST", "/admin/tenants/{tenantId}/users/export"),
    ("POST", "/admin/tenants/{tenantId}/backup"),
    ("POST", "/admin/tenants/{tenantId}/resume"),
    ("POST", "/admin/tenants/{tenantId}/sign-out"),
    ("POST", "/admin/tenant-restores"),
    ("POST", "/admin/tenant-restores/continue"),
    ("POST", "/audit/events"),
    ("GET", "/audit/verify"),
    ("GET", "/audit/head"),
    ("GET", "/audit/export"),
    ("GET", "/audit/proof"),
    ("GET", "/audit/consistency"),
    ("GET", "/.well-known/audit-keys.json"),
    ("GET", "/events"),
    ("GET", "/events/stream"),
    ("POST", "/sessions/check"),
    ("GET", "/sessions/current"),
    ("GET", "/sessions/current/stream"),
    ("GET", "/webhooks"),
    ("POST", "/webhooks"),
    ("GET", "/webhooks/event-types"),
    ("POST", "/webhooks/verify"),
    ("GET", "/webhooks/{webhookId}"),
    ("PUT", "/webhooks/{webhookId}"),
    ("PATCH", "/webhooks/{webhookId}"),
    ("DELETE", "/webhooks/{webhookId}"),
    ("POST", "/webhooks/{webhookId}/test"),
    ("POST", "/webhooks/{webhookId}/rotate-secret"),
    ("GET", "/webhooks/{webhookId}/deliveries"),
    ("POST", "/webhooks/{webhookId}/deliveries/{deliveryId}/redeliver"),
    ("POST", "/webhooks/{webhookId}/replay"),
    ("POST", "/scim/v2/Users"),
    ("GET", "/api-keys"),
    ("POST", "/api-keys"),
    ("GET", "/api-keys/{keyId}"),
    ("PATCH", "/api-keys/{keyId}"),
    ("DELETE", "/api-keys/{keyId}"),
    ("POST", "/api-keys/{keyId}/rotate"),
];

/// Returns methods and paths without the names of parameters.
fn declared() -> BTreeSet<(String, String)> {
    let endpoints = endpoints::all();
    endpoints
        .iter()
        .map(|endpoint| (endpoint.method.to_string(), nameless(endpoint.path)))
        .collect()
}

fn nameless(path: &str) -> String {
    let parts = path.split('/').map(|part| if part.starts_with('{') { "{}" } else { part });
    parts.collect::<Vec<_>>().join("/")
}

#[test]
fn every_endpoint_of_this_version_is_declared() {
    let declared = declared();
    let missing = SERVED
        .iter()
        .filter(|(method, path)| !declared.contains(&((*method).into(), nameless(path))));
    let missing: Vec<_> = missing.collect();
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn no_endpoint_is_declared_twice() {
    assert_eq!(declared().len(), endpoints::all().len());
}

#[test]
fn the_reference_is_read_whole() {
    let sections = reference::sections();
    assert!(sections.len() >= 35, "{}", sections.len());
    let register = sections.iter().find(|section| section.path == "/auth/register").unwrap();
    assert_eq!(register.request.as_ref().unwrap()["email"], "user@example.com");
    assert_eq!(register.response.as_ref().unwrap().0, 201);
}
