//! The custom claims of clients and resource servers, and their preview.

use std::borrow::Cow;

use janua_actors::error::RequestError;
use janua_actors::tokens::custom_claims::{
    ClaimInputs, ClaimResults, CustomClaims, MAX_OUTPUT_BYTES, TokenKind,
};
use janua_base::ids::{OrganizationId, UserId};
use janua_openid_state::{Client, ClientSettings, LiveFamily, ResourceServer, UserClaims, scopes};
use janua_state::frame::command::Rejection;
use janua_state::identity::organizations::{Member, Organization};
use janua_state::identity::roles::Grants;
use janua_state::identity::sessions::Method;
use janua_state::identity::tenants::claims::ClaimDefinition;
use janua_state::identity::users::User;
use serde_json::Value;

use crate::Provider;
use crate::claims::MAX_TOKEN_CLAIMS_BYTES;
use crate::role_claims::TokenRoles;

/// The space for the required claims of a token, without scopes, audience, client and nonce.
const REQUIRED_CLAIMS_BYTES: usize = 2048;

/// The tokens that receive the claims of a client.
pub(crate) fn token_kind(settings: &ClientSettings) -> TokenKind {
    if settings.sdk.is_some() { TokenKind::Session } else { TokenKind::Provider }
}

/// Returns a text as it is, and any other result as JSON.
pub(crate) fn to_text(value: Value) -> String {
    match value {
        Value::String(text) => text,
        other => other.to_string(),
    }
}

/// Rejects results in which a claim exceeds a limit.
///
/// Invariant: an application receives each value whole, or no login. Otherwise a user with many groups would pass a rule
/// that excludes one of them.
fn require_complete(results: &ClaimResults) -> Result<(), RequestError> {
    let rule = "is too large for this login; shorten its values or its expression";
    results.exceeding_limit().next().map_or(Ok(()), |name| Err(RequestError::field(name, rule)))
}

/// The inputs that follow from a client alone.
pub(crate) fn client_inputs(client: &Client) -> ClaimInputs<'_> {
    let roles = client.settings.role_claims.as_ref();
    // Keycloak names a SAML application by its entity id.
    let name =
        || client.settings.saml.as_ref().map_or(client.client_id(), |it| it.entity_id.clone());
    ClaimInputs {
        has_groups: client.settings.organization.is_none(),
        client_id: Some(client.client_id()),
        visible_roles: roles.and_then(|roles| Some((name(), roles.visible_roles.as_deref()?))),
        service_roles: roles.map_or(&[], |roles| &roles.service_roles),
        ..ClaimInputs::default()
    }
}

/// The parties and scopes of some tokens.
#[derive(Clone, Copy)]
pub(crate) struct TokenParties<'a> {
    pub client: &'a Client,
    pub resource: Option<&'a ResourceServer>,
    /// `None` for client credentials.
    pub user: Option<&'a UserClaims>,
    pub scopes: &'a [String],
}

impl<'a> TokenParties<'a> {
    /// The parties of a family.
    pub fn of(live: &'a LiveFamily, user: &'a UserClaims, scopes: &'a [String]) -> Self {
        Self { client: &live.client, resource: live.resource.as_ref(), user: Some(user), scopes }
    }

    pub fn inputs(self, nonce: Option<&str>) -> ClaimInputs<'a> {
        let Self { client, resource, user, scopes } = self;
        let of_client = client_inputs(client);
        let in_client_id = of_client.client_id.as_ref().map_or(0, String::len);
        let in_access_token = scopes.iter().map(|name| name.len() + 1).sum::<usize>()
            + resource.map_or(0, |server| server.identifier.len());
        let in_id_token = nonce.map_or(0, |text| Value::from(text).to_string().len());
        let used = REQUIRED_CLAIMS_BYTES + in_client_id + in_access_token.max(in_id_token);
        let membership = user.and_then(|user| user.organization.as_ref());
        ClaimInputs {
            user: user.map(|user| user.profile.id),
            username: user.map(|user| client.settings.username.of(&user.profile)),
            organization: match user {
                Some(_) => membership.map(|(id, _)| *id),
                None => client.settings.organization,
            },
            grants: membership.map(|(_, grants)| grants),
            login: user.map(|user| (user.methods.as_slice(), user.authenticated)),
            scopes,
            room: Some(MAX_TOKEN_CLAIMS_BYTES.saturating_sub(used).min(MAX_OUTPUT_BYTES)),
            ..of_client
        }
    }
}

/// The claims that a tenant adds to those of the protocol.
#[derive(Default)]
pub(crate) struct AddedClaims {
    pub results: ClaimResults,
    pub roles: TokenRoles,
}

impl Provider {
    /// Evaluates the claims of a client, and those of its resource server, which take precedence.
    ///
    /// The claim `aud` of the result has the client's additional audiences.
    pub(crate) async fn custom_claims(
        &self,
        parties: TokenParties<'_>,
        nonce: Option<&str>,
    ) -> Result<AddedClaims, RequestError> {
        let settings = &parties.client.settings;
        let mut own = Cow::from(&settings.claims);
        if let Some(expression) = &settings.additional_audiences {
            own.to_mut().insert(0, ClaimDefinition::new("aud", expression));
        }
        let of_client = (*parties.client.id.as_bytes(), &*own);
        let of_server = parties.resource.map(|it| (*it.id.as_bytes(), it.claims.as_slice()));
        let lists = [of_client, of_server.unwrap_or_default()];
        let mut added = AddedClaims::default();
        if lists.iter().any(|(_, list)| !list.is_empty()) {
            added.results =
                Box::pin(CustomClaims::of(&self.tenant).build(&lists, &parties.inputs(nonce)))
                    .await?;
            require_complete(&added.results)?;
        }
        if let Some(option) = &settings.role_claims {
            added.roles = Box::pin(self.token_roles(option, parties)).await?;
        }
        Ok(added)
    }

    /// Reads the roles and permissions of a user, if there is an organization and the user is an active member.
    pub(crate) async fn grants_in(
        &self,
        organization: Option<OrganizationId>,
        user: UserId,
    ) -> Result<Option<Grants>, RequestError> {
        let Some(id) = organization else { return Ok(None) };
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        view.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?;
        let member = view.get::<Member>((id, user))?.filter(|member| !member.is_suspended);
        Ok(member.map(|member| view.grants(&member)).transpose()?)
    }

    /// Evaluates claims as if the user had signed in with a password now, and had granted all scopes of the client.
    /// Without a client, they are those of a session token; without `claims`, the saved ones.
    /// The second result is the unsigned assertion of a SAML application.
    pub async fn preview_claims(
        &self,
        id: UserId,
        client: Option<Client>,
        organization: Option<OrganizationId>,
        claims: Option<Vec<ClaimDefinition>>,
    ) -> Result<(ClaimResults, Option<String>), RequestError> {
        let settings = client.as_ref().map(|client| &client.settings);
        let claims = match (claims, settings) {
            (Some(_), Some(settings)) if settings.saml.is_some() => {
                return Err(RequestError::field("claims", "must be absent for a SAML application"));
            }
            (Some(claims), _) => claims,
            (None, Some(settings)) => settings.claims.clone(),
            (None, None) => self.tenant.settings().await?.tokens.claims.clone(),
        };
        let user = self.read(|view| view.get::<User>(id)).await?;
        let user = user.ok_or(Rejection::NotFound)?;
        let only = settings.and_then(|settings| settings.organization);
        let organization = organization.or(only);
        let grants = self.grants_in(organization, id).await?;
        let grants = grants.filter(|_| only.is_none() || only == organization);
        let mut granted = Vec::new();
        if let Some(settings) = settings {
            granted.extend(scopes::STANDARD.map(String::from));
            granted.extend(settings.resources.iter().flat_map(|it| it.scopes.clone()));
        }
        let inputs = ClaimInputs {
            user: Some(id),
            username: settings.map(|settings| settings.username.of(&user.profile)),
            has_groups: only.is_none(),
            organization: organization.filter(|_| grants.is_some()),
            grants: grants.as_ref(),
            login: Some((&[Method::Password], self.now())),
            scopes: &granted,
            ..client.as_ref().map(client_inputs).unwrap_or_default()
        };
        if let Some(client) = &client
            && let Some(saml) = &client.settings.saml
        {
            return self.preview_assertion(client, saml, inputs).await;
        }
        let kind = settings.map_or(TokenKind::Session, token_kind);
        Ok((CustomClaims::of(&self.tenant).preview(claims, kind, &inputs).await?, None))
    }
}
