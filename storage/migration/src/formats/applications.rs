//! Clients of the OpenID provider, and what users have granted to them.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::refresh_token::TokenHashes;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_openid_state::{
    AccessRule, AccessTokenType, AuthMethod, Authorization, ClientId, ClientResource, ExchangeRule,
    ForwardAuth, GrantId, GrantType, NameIdFormat, ResourceServerId, RightsHistory, RoleClaims,
    SamlAttribute, Sdk, Source, SubjectSource, Username, Workload,
};
use janua_state::frame::record;
use janua_state::identity::groups::GroupId;
use janua_state::identity::sessions::Rotation;
use janua_state::identity::tenants::Algorithm;
use janua_state::identity::tenants::claims::ClaimDefinition;
use serde::{Deserialize, Serialize};

use super::{cleared, tagged};
use crate::kinds::Entry;

#[derive(Serialize, Deserialize)]
pub struct Client {
    id: ClientId,
    chosen_id: Option<String>,
    source: Source,
    settings: ClientSettings,
    secret: Option<SecretHash>,
    previous_secret: Option<(SecretHash, Timestamp)>,
    history: RightsHistory,
    revision: u32,
    created: Timestamp,
    registrant: Option<SecretHash>,
    expires: Option<Timestamp>,
}

#[derive(Serialize, Deserialize)]
struct ClientSettings {
    name: String,
    auth_method: AuthMethod,
    grant_types: Vec<GrantType>,
    redirect_uris: Vec<String>,
    redirect_patterns: Vec<String>,
    allowed_redirect_uris: Vec<String>,
    post_logout_redirect_uris: Vec<String>,
    backchannel_logout_uri: Option<String>,
    forward_auth: Option<ForwardAuth>,
    sdk: Option<Sdk>,
    saml: Option<Saml>,
    jwks: Option<String>,
    jwks_uri: Option<String>,
    federation: Vec<Workload>,
    logo_url: Option<String>,
    home_url: Option<String>,
    access: AccessRule,
    default_scopes: Vec<String>,
    denied_scopes: Vec<String>,
    offline_groups: Option<Vec<GroupId>>,
    subject: SubjectSource,
    claims: Vec<ClaimDefinition>,
    audience_includes_client: bool,
    additional_audiences: Option<String>,
    role_claims: Option<RoleClaims>,
    rotates_refresh_tokens: bool,
    is_first_party: bool,
    organization: Option<OrganizationId>,
    resources: Vec<ClientResource>,
    exchanges: Vec<ExchangeRule>,
    introspects: Vec<String>,
    requires_pkce: bool,
    requires_par: bool,
    requires_dpop: bool,
    requires_verified_email: bool,
    username: Username,
    id_token_algorithm: Algorithm,
    access_token_algorithm: Algorithm,
    access_token_type: AccessTokenType,
    access_ttl: Option<u32>,
    is_enabled: bool,
    #[serde(deserialize_with = "tagged")]
    redirect_origins: Vec<String>,
}

#[derive(Serialize, Deserialize)]
struct Saml {
    entity_id: String,
    acs_urls: Vec<String>,
    certificates: Vec<String>,
    slo_url: Option<String>,
    requires_signed_requests: bool,
    encryption_certificate: Option<String>,
    name_id: NameIdFormat,
    name_id_value: Option<String>,
    attributes: Vec<SamlAttribute>,
    default_relay_state: Option<String>,
    #[serde(deserialize_with = "tagged")]
    acs_indexes: BTreeMap<u16, String>,
    #[serde(deserialize_with = "tagged")]
    session_ttl: Option<u32>,
    #[serde(deserialize_with = "tagged")]
    mfa_context: Option<String>,
    #[serde(deserialize_with = "tagged")]
    is_name_id_format_strict: bool,
    #[serde(deserialize_with = "tagged")]
    start_name: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub struct Grant {
    id: GrantId,
    user: UserId,
    client: ClientId,
    document: Option<Client>,
    consents: Vec<(OrganizationId, Option<ResourceServerId>, Vec<u32>)>,
    resources: Vec<ResourceServerId>,
    scopes: Vec<(Option<ResourceServerId>, String)>,
    created: Timestamp,
    last_used: Timestamp,
}

#[derive(Serialize, Deserialize)]
pub struct Family {
    id: SessionId,
    authorization: Authorization,
    is_offline: bool,
    is_refused: bool,
    token: TokenHashes,
    issued: Timestamp,
    /// As in a session, the last rotation would revive the previous refresh token.
    #[serde(serialize_with = "cleared")]
    rotation: Option<Rotation>,
    dpop_key: Option<String>,
    expires: Timestamp,
}

/// Converts an entry of the lists of clients, whose key begins with the number of its list. No rule reads the list of
/// clients that demand a second factor, and the next list has taken its number.
pub fn listed_client((mut key, value): Entry) -> Result<Option<Entry>, StorageError> {
    const WITH_MFA: u8 = 2;
    const OF_SERVERS: u8 = 3;
    let position = key.len() - record::rest_of(&key).len();
    match key.get_mut(position) {
        Some(&mut WITH_MFA) => return Ok(None),
        Some(list @ &mut OF_SERVERS) => *list -= 1,
        _ => {}
    }
    Ok(Some((key, value)))
}
