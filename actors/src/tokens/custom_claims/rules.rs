//! Rules for the definitions of custom claims.

use janua_expressions::Expression;
use janua_state::identity::tenants::claims::{ClaimDefinition, ClaimTarget};

use crate::error::RequestError;

/// Maximum number of claims of one owner.
pub const MAX_CLAIMS: usize = 30;

/// The claims that no token lets a tenant replace.
const RESERVED: &str = "iss sub aud exp nbf iat jti auth_time nonce acr amr azp at_hash c_hash \
    s_hash sub_jwk events _claim_names _claim_sources address email_verified phone_number \
    phone_number_verified tid sid org restricted scope client_id cnf act may_act active \
    token_type groups_overage claims_overage";

/// The claims that only the tokens of the OpenID provider let it replace. The SDKs trust those of a session.
const RESERVED_IN_SESSIONS: &str = "roles permissions email name given_name family_name \
    middle_name nickname profile picture website gender birthdate zoneinfo locale updated_at";

/// The tokens that receive a list of claims.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenKind {
    /// The access tokens of sessions, also those of an application with an SDK.
    Session,
    Provider,
}

impl TokenKind {
    /// True if no custom claim may have this name.
    pub fn reserves(self, name: &str) -> bool {
        let has_name = |list: &str| list.split(' ').any(|reserved| reserved == name);
        has_name(RESERVED) || (self == Self::Session && has_name(RESERVED_IN_SESSIONS))
    }
}

const NAME_RULE: &str = "must be 1 to 128 ASCII characters without spaces, quotes and backslashes";

/// True if a claim or a scope can have this name.
pub fn is_name(text: &str) -> bool {
    (1..=128).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"\\".contains(&byte))
}

/// Validates the field `claims` of a request, and removes the failures that it repeats from a response.
pub fn validate(claims: &mut [ClaimDefinition], kind: TokenKind) -> Result<(), RequestError> {
    validate_list("claims", claims, kind, false)
}

/// Does the same for the setting `tokens.claims`.
pub fn validate_setting(claims: &mut [ClaimDefinition]) -> Result<(), RequestError> {
    validate_list("settings.tokens.claims", claims, TokenKind::Session, true)
}

fn validate_list(
    list: &str,
    claims: &mut [ClaimDefinition],
    kind: TokenKind,
    is_setting: bool,
) -> Result<(), RequestError> {
    if claims.len() > MAX_CLAIMS {
        return Err(RequestError::field(list, format!("must have at most {MAX_CLAIMS} claims")));
    }
    for (index, claim) in claims.iter().enumerate() {
        let invalid = |field: &str, rule: &str| {
            Err(RequestError::field(&format!("{list}[{index}].{field}"), rule))
        };
        if !is_name(&claim.name) {
            return invalid("name", NAME_RULE);
        } else if kind.reserves(&claim.name) {
            return invalid("name", "is a claim of the protocol");
        } else if claims[..index].iter().any(|other| other.name == claim.name) {
            return invalid("name", "must occur only once");
        } else if !(1..=3).contains(&claim.targets.len()) {
            return invalid("in", "must list some of accessToken, idToken and userinfo");
        } else if is_setting && !claim.targets.contains(&ClaimTarget::AccessToken) {
            return invalid("in", "must contain accessToken; a session has no other token");
        } else if is_setting && claim.scope.is_some() {
            return invalid("scope", "must be absent; a session has no scopes");
        } else if !claim.scope.as_deref().is_none_or(is_name) {
            return invalid("scope", NAME_RULE);
        } else if let Err(error) = Expression::compile(&claim.value, claim.has_user_input) {
            return invalid("value", &error.to_string());
        }
    }
    claims.iter_mut().for_each(|claim| claim.last_failure = None);
    Ok(())
}
