//! The schema of the field `roleClaims` of a client.

use serde::Serialize;
use utoipa::ToSchema;

/// Roles in the form of Keycloak, from the groups `role:realm:NAME` and `role:client:CLIENT:NAME`.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClientRoleClaims {
    /// The claims to build; `null` for all three in access tokens.
    #[schema(max_items = 30)]
    claims: Option<Vec<ClientRoleClaim>>,
    /// The roles that the client sees besides its own, with all that they give; `null` for all.
    #[schema(max_items = 1000, example = json!(["role:realm:staff"]))]
    visible_roles: Option<Vec<String>>,
    /// The roles in tokens of client credentials. No token of a user receives them.
    #[schema(required = false, max_items = 1000, example = json!(["role:client:api:read"]))]
    service_roles: Vec<String>,
}

/// A claim that lists roles, or their clients.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClientRoleClaim {
    /// `realm_access`, `resource_access`, or `aud` for the other clients of the roles.
    #[schema(example = "resource_access")]
    name: String,
    /// Some of `accessToken`, `idToken` and `userinfo`. `aud` allows only the first.
    #[serde(rename = "in")]
    #[schema(example = json!(["accessToken"]))]
    targets: Vec<String>,
    /// The scope without which the claim is absent.
    #[schema(example = "profile")]
    scope: Option<String>,
    /// The only client whose roles count; `null` for all.
    #[schema(example = "api")]
    client_id: Option<String>,
}
