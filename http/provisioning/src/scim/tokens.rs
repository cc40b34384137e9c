//! SCIM tokens of organizations, and the state of their directories.

use std::time::Duration;

use garde::Validate;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, OptionalJson};
use janua_http::response::output::{Created, Data, Done};
use janua_http::response::serialize;
use janua_provisioning_actors::scim::{GRACE, ScimTokens};
use janua_provisioning_state::scim::RevokeToken;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{READ_PERMISSION, WRITE_PERMISSION, base_url};

/// The endpoints for tokens.
pub fn endpoints() -> Vec<Endpoint> {
    let access = Access::Organization(&WRITE_PERMISSION);
    vec![
        get("/organizations/{orgId}/scim", Access::Organization(&READ_PERMISSION), Limit::Api, show)
            .describes("Get the state of an organization's directory"),
        post("/organizations/{orgId}/scim/token", access, Limit::Api, issue).describes(
            "Issue a SCIM token, which is returned only once; the present one remains valid for a day",
        )
        .errors(&[Code::FeatureNotEnabled, Code::EmailNotVerified]),
        delete("/organizations/{orgId}/scim/token", access, Limit::Revocation, revoke)
            .describes("Revoke the SCIM tokens of an organization"),
    ]
}

async fn show(call: Call, _: Empty) -> Result<Data<ScimState>, Error> {
    let tokens = ScimTokens::of(call.tenant()?);
    let organization = call.organization()?;
    let (state, token_issued_at) = tokens.directory_state(organization).await?;
    let failure = tokens.directory_failure(organization).await?;
    Ok(Data(ScimState {
        url: base_url(&call),
        token_issued_at,
        last_request_at: state.last_request,
        failure: failure.map(|failure| failure.cause),
        users: state.users,
        groups: state.groups,
    }))
}

async fn issue(
    call: Call,
    OptionalJson(body): OptionalJson<IssueScimTokenRequest>,
) -> Result<Created<NewScimToken>, Error> {
    let grace = body.grace_period.map_or(GRACE, |seconds| Duration::from_secs(seconds.into()));
    let (issued, token) = ScimTokens::of(call.tenant()?).issue(&call.context(), grace).await?;
    Ok(Created(NewScimToken {
        token,
        base_url: base_url(&call),
        created_at: issued.created,
        previous_expires_at: issued.replaced_until,
    }))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(RevokeToken).await?;
    Ok(Done("SCIM token revoked successfully"))
}

/// Request to issue a SCIM token.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct IssueScimTokenRequest {
    /// Seconds for which the present token remains valid; a day by default. 0 revokes it at once.
    #[garde(inner(range(max = 2_592_000)))]
    #[schema(minimum = 0, maximum = 2592000, default = 86400)]
    grace_period: Option<u32>,
}

/// State of the directory of an organization.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScimState {
    /// URL of the SCIM service, for the configuration of the directory.
    #[schema(example = "https://api.example.com/scim/v2")]
    url: String,
    /// Time at which the present token was issued; `null` if there is none.
    token_issued_at: Option<Timestamp>,
    /// Time of the last request with a token, accurate to a minute.
    last_request_at: Option<Timestamp>,
    /// Cause for which the directory fails: an ended token, or a rejected change. Absent if it works.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "POST /scim/v2/Users: userName: is required")]
    failure: Option<String>,
    /// Number of members that were provisioned by SCIM.
    #[schema(example = 25)]
    users: u32,
    /// Number of the organization's SCIM groups.
    #[schema(example = 3)]
    groups: u32,
}

/// A new SCIM token.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct NewScimToken {
    /// The token itself, returned only in this response.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "scim_1_…")]
    token: Secret,
    /// URL of the SCIM service, for the configuration of the directory.
    #[schema(example = "https://api.example.com/scim/v2")]
    base_url: String,
    /// Time at which the token was issued.
    created_at: Timestamp,
    /// Expiry of the token that was replaced.
    previous_expires_at: Option<Timestamp>,
}
