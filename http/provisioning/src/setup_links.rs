//! Links by which a customer's administrator sets up single sign-on.

use futures::future::BoxFuture;
use garde::Validate;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, delete, post};
use janua_http::error::{Code, Error};
use janua_http::limits::counted::Counted;
use janua_http::request::input::{Empty, OptionalJson};
use janua_http::response::output::{Created, Done};
use janua_http::response::serialize;
use janua_http::types::fields::{Email, FieldValue};
use janua_identity::organizations::Invitations;
use janua_provisioning_actors::setup_links::SetupLinks;
use janua_provisioning_state::setup_links::RevokeSetupLinks;
use janua_state::frame::permission::Permission;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const PATH: &str = "/organizations/{orgId}/setup-links";

const WRITE: Access = Access::Organization(&Permission::new("settings:write"));

/// The endpoints for setup links.
pub fn capability() -> Capability {
    Capability::new(vec![
        post(PATH, WRITE, Limit::Api, create)
            .describes(
                "Create a link by which a customer verifies a domain and connects an identity provider",
            )
            .errors(&[Code::FeatureNotEnabled, Code::EmailNotVerified]),
        delete(PATH, WRITE, Limit::Revocation, revoke)
            .describes("Revoke all setup links of an organization"),
    ])
    .with_setup_links(create_for_page)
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
    /// Time at which the link expires, seven days after its creation.
    expires_at: Timestamp,
}

async fn create(
    call: Call,
    OptionalJson(body): OptionalJson<SetupLinkRequest>,
) -> Result<Counted<Created<SetupLink>>, Error> {
    let tenant = call.tenant()?;
    let (link, url) = SetupLinks::of(tenant).create(&call.context(), body.email.value()?).await?;
    let level = body.email.and_then(|_| Invitations::of(tenant).limit_level(&call.context()));
    Ok(Counted(Created(SetupLink { url, expires_at: link.expires }), level))
}

fn create_for_page(tenant: &TenantRef, context: Context) -> BoxFuture<'_, Result<Secret, Error>> {
    Box::pin(async move { Ok(SetupLinks::of(tenant).create(&context, None).await?.1) })
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(RevokeSetupLinks).await?;
    Ok(Done("Setup links revoked successfully"))
}
