//! The preview of custom claims.

use garde::Validate;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Detail, Error};
use janua_http::request::input::StrictJson;
use janua_http::response::output::Data;
use janua_http::types::fields::{CustomClaim, FieldValue, UserId};
use janua_state::frame::permission::Permission;
use janua_state::identity::tenants::claims::ClaimDefinition;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use crate::protocol::provider;

const READ_USERS: Access = Access::Permission(&Permission::new("users:read"));

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/claims/preview", READ_USERS, Limit::Api, preview)
            .describes("Evaluate custom claims for a user, without saving them")
            .reads()
            .errors(&[Code::OrganizationNotFound]),
    ]
}

/// The claims to evaluate, and their inputs.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
struct PreviewClaimsRequest {
    /// Id of the user for whom the claims are evaluated.
    #[garde(dive)]
    #[schema(required = true)]
    user_id: UserId,
    /// Id or `clientId` of the client that would receive the token. Omit it for a session token.
    #[garde(length(max = 64))]
    #[schema(max_length = 64, example = "grafana")]
    client_id: Option<String>,
    /// Id of the organization that the token would name; by default that of the client, if it has
    /// one.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// The saved claims by default.
    #[schema(value_type = Option<Vec<CustomClaim>>, max_items = 30)]
    claims: Option<Vec<ClaimDefinition>>,
}

/// The values of custom claims.
#[derive(Serialize, ToSchema)]
struct ClaimsPreview {
    /// Values of the custom claims, by name.
    #[schema(value_type = HashMap<String, Value>, example = json!({ "role": "Admin" }))]
    claims: Map<String, Value>,
    /// Claims that are omitted because their evaluation failed.
    errors: Vec<ClaimError>,
    /// The unsigned XML that a SAML application would receive. It is absent for other clients, and
    /// if the user lacks the value of the NameID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "<saml:Assertion>…</saml:Assertion>")]
    assertion: Option<String>,
}

/// An error that omits a claim.
#[derive(Serialize, ToSchema)]
struct ClaimError {
    /// Name of the omitted claim.
    #[schema(example = "plan")]
    name: String,
    /// Reason why the evaluation failed.
    #[schema(example = "No such key: plan")]
    message: String,
}

async fn preview(
    call: Call,
    StrictJson(body, _): StrictJson<PreviewClaimsRequest, ClaimsPreview>,
) -> Result<Data<ClaimsPreview>, Error> {
    let provider = provider(&call)?;
    let organization = body.organization_id.map(|id| id.parse()).transpose();
    let organization = organization
        .map_err(|_| Error::invalid(vec![Detail::new("organizationId", "is not a valid id")]))?;
    let client = match &body.client_id {
        Some(id) => Some(provider.stored_client(provider.find_client_id(id).await?).await?),
        None => None,
    };
    let preview = provider.preview_claims(body.user_id.value()?, client, organization, body.claims);
    let (results, assertion) = preview.await?;
    let mut claims = Map::new();
    results.add_to(&mut claims, None);
    let errors = results
        .errors()
        .map(|(name, message)| ClaimError { name: name.into(), message: message.into() });
    Ok(Data(ClaimsPreview { claims, errors: errors.collect(), assertion }))
}
