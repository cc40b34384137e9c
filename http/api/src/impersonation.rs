//! Impersonation: a link with which support staff see an application as one of its users.

use garde::Validate;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::StrictJson;
use janua_http::response::output::Created;
use janua_http::response::serialize;
use janua_identity::sessions::impersonation::Impersonations;
use janua_state::frame::permission::IMPERSONATE_USERS;
use janua_state::identity::sessions::impersonation::MAX_TTL;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const IMPERSONATE: Access = Access::Permission(&IMPERSONATE_USERS);

/// Lifetime of a session without `ttl`, in seconds.
const DEFAULT_TTL: u32 = 1800;

/// The endpoint that creates links.
pub fn capability() -> Capability {
    Capability::new(vec![
        post("/users/{userId}/impersonations", IMPERSONATE, Limit::Api, create)
            .describes("Create a link that starts a session as a user")
            .errors(&[Code::ApprovalRequired]),
    ])
}

/// Request to impersonate a user.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ImpersonationRequest {
    /// Reason for the impersonation. It stays in the audit log, so include no personal data.
    #[serde(default)]
    #[garde(custom(check_reason))]
    #[schema(required = true, min_length = 1, max_length = 500, example = "Ticket 4711")]
    reason: String,
    /// Lifetime of the session in seconds, from the use of the link; 1800 by default.
    #[garde(range(min = 1, max = MAX_TTL))]
    #[schema(minimum = 1, maximum = 3600, example = 900)]
    ttl: Option<u32>,
    /// The callback of an application with an SDK, or one of `redirectUrls`; by default the account page.
    #[garde(length(max = 2048))]
    #[schema(max_length = 2048, example = "https://app.example.com/auth/callback")]
    redirect_url: Option<String>,
}

fn check_reason(text: &str, _: &()) -> garde::Result {
    let is_valid = !text.trim().is_empty() && text.chars().count() <= 500;
    if is_valid { Ok(()) } else { Err(garde::Error::new("must have 1 to 500 characters")) }
}

/// A link that works once, within 60 seconds.
#[derive(Serialize, ToSchema)]
pub struct ImpersonationLink {
    /// URL that starts the impersonated session in a browser. It works once, within 60 seconds.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "https://auth.example.com/ui/impersonate?token=imp_1_…")]
    url: Secret,
}

async fn create(
    call: Call,
    StrictJson(body, _): StrictJson<ImpersonationRequest, ImpersonationLink>,
) -> Result<Created<ImpersonationLink>, Error> {
    let user = call.parameter("userId")?;
    let ttl = body.ttl.unwrap_or(DEFAULT_TTL);
    let url = Impersonations::of(call.tenant()?)
        .create(&call.context(), user, body.reason, ttl, body.redirect_url)
        .await?;
    Ok(Created(ImpersonationLink { url }))
}
