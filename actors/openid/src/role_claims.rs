//! The claims `realm_access` and `resource_access`, and their audiences.

use janua_actors::error::RequestError;
use janua_actors::tokens::custom_claims::{MAX_CLAIMS, is_name};
use janua_openid_state::{RoleClaim, RoleClaimName, RoleClaims};
use janua_state::identity::groups::{GroupRole, is_in_claims};
use janua_state::identity::tenants::claims::ClaimTarget;
use serde_json::{Map, Value};

use crate::Provider;
use crate::custom_claims::TokenParties;

/// Maximum length of each list of roles in `roleClaims`.
const MAX_ROLES: usize = 1000;

/// Checks the option of a client. The error is the violated rule.
pub(crate) fn check(option: &RoleClaims) -> Result<(), &'static str> {
    let is_role = |name: &String| is_in_claims(name) && GroupRole::of_group(name).is_some();
    let mut lists = option.visible_roles.iter().chain([&option.service_roles]);
    if !lists.all(|list| list.len() <= MAX_ROLES && list.iter().all(is_role)) {
        return Err("must list at most 1000 roles, as role:realm:NAME or role:client:CLIENT:NAME");
    }
    let is_valid = |claim: &RoleClaim| {
        (1..=3).contains(&claim.targets.len())
            && (claim.name != RoleClaimName::Aud || claim.targets == [ClaimTarget::AccessToken])
            && claim.scope.as_deref().is_none_or(is_name)
            && claim.client_id.as_deref().is_none_or(is_in_claims)
    };
    if !option.claims.iter().all(|list| list.len() <= MAX_CLAIMS && list.iter().all(is_valid)) {
        return Err("must have at most 30 claims with valid fields, and aud only in accessToken");
    }
    Ok(())
}

/// The roles of one response, with the claims that list them.
#[derive(Default)]
pub(crate) struct TokenRoles {
    client_id: String,
    claims: Vec<RoleClaim>,
    roles: Vec<GroupRole>,
}

impl TokenRoles {
    /// Adds the claims of one target. They extend the lists of custom claims with the same names.
    pub fn add_to(&self, claims: &mut Map<String, Value>, target: ClaimTarget) {
        for claim in self.claims.iter().filter(|claim| claim.targets.contains(&target)) {
            for GroupRole { client, name } in &self.roles {
                match (claim.name, client.as_deref()) {
                    _ if claim.client_id.is_some() && claim.client_id != *client => {}
                    (RoleClaimName::RealmAccess, None) => {
                        append(claims, "realm_access", &["roles"], name)
                    }
                    (RoleClaimName::ResourceAccess, Some(id)) => {
                        append(claims, "resource_access", &[id, "roles"], name)
                    }
                    (RoleClaimName::Aud, Some(id)) if id != self.client_id => {
                        append(claims, "aud", &[], id)
                    }
                    _ => {}
                }
            }
        }
    }
}

/// Adds a text to the list at a path in a claim, unless it is there.
fn append(claims: &mut Map<String, Value>, claim: &str, path: &[&str], text: &str) {
    let mut place = claims.entry(claim).or_insert(Value::Null);
    for name in path {
        if !place.is_object() {
            *place = Value::Null;
        }
        place = &mut place[*name];
    }
    let mut list = match place.take() {
        Value::Array(list) => list,
        Value::Null => Vec::new(),
        single => vec![single],
    };
    if !list.iter().any(|other| other == text) {
        list.push(text.into());
    }
    *place = list.into();
}

impl Provider {
    /// Reads the roles for a client with `roleClaims`.
    pub(crate) async fn token_roles(
        &self,
        option: &RoleClaims,
        parties: TokenParties<'_>,
    ) -> Result<TokenRoles, RequestError> {
        let mut inputs = parties.inputs(None);
        inputs.has_groups &= parties.user.is_none_or(|user| user.restriction.is_none());
        let roles = self.read(|view| inputs.roles(view)).await?;
        let client_id = parties.client.client_id();
        let claims = option.claims_with(parties.scopes);
        Ok(TokenRoles { client_id, claims, roles })
    }
}
