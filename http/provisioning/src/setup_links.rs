//! Links by which a customer's administrator sets up single sign-on.

use garde::Validate;
use janua_api::single_sign_on::WRITE;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, delete, post};
use janua_http::error::{Code, Error};
use janua_http::fields::{Email, FieldValue};
use janua_http::input::{Empty, OptionalJson};
use janua_http::limits::counted::Counted;
use janua_http::output::{Created, Done};
use janua_http::serialize;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const PATH: &str = "/organizations/{orgId}/setup-links";

/// The endpoints for setup links.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        post(PATH, WRITE, Limit::Api, create)
            .describes(
                "Create a link by which a customer verifies a domain and connects an identity provider",
            )
            .errors(&[Code::FeatureNotEnabled, Code::RateLimitExceeded]),
        delete(PATH, WRITE, Limit::Revocation, revoke)
            .describes("Revoke all setup links of an organization"),
    ]
}

/// Request for a setup link.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "email": "it@acme.example" })))]
pub struct SetupLinkRequest {
    /// Address that receives the link. Without one, pass the link on yourself.
    #[serde(default)]
    #[garde(dive)]
    email: Option<Email>,
}

/// A setup link. It is valid for seven days, until the setup is completed or the link is revoked.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SetupLink {
    /// URL of the page. Its token grants access to the domains and connections of the organization.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "https://id.example.com/ui/setup?token=setup_1_…")]
    url: Secret,
    #[serde(serialize_with = "serialize::as_text")]
    #[schema(value_type = String, format = DateTime)]
    expires_at: Timestamp,
}

async fn create(
    call: Call,
    OptionalJson(body): OptionalJson<SetupLinkRequest>,
) -> Result<Counted<Created<SetupLink>>, Error> {
    let tenant = call.tenant()?;
    let created = tenant.create_setup_link(&call.context(), body.email.value()?).await?;
    let level = body.email.and_then(|_| tenant.invitation_level(&call.context()));
    Ok(Counted(Created(SetupLink { url: created.url, expires_at: created.expires }), level))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    call.tenant()?.revoke_setup_links(&call.context()).await?;
    Ok(Done("Setup links revoked successfully"))
}
