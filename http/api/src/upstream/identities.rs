//! Identities: accounts at identity providers that are login methods of a user, and their tokens.

use garde::Validate;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::browser::flow_cookie;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error, REAUTHENTICATION};
use janua_http::request::input::{Empty, Json, OptionalJson};
use janua_http::response::output::{Data, Done, WithCookies};
use janua_http::response::serialize;
use janua_http::types::fields::{FieldValue, Password};
use janua_identity::upstream::{FLOW_SECONDS, FlowParams, UpstreamLogins};
use janua_state::frame::permission::READ_PROVIDER_TOKENS;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::answers::LinkedIdentity;

const READ_TOKENS: Access = Access::Permission(&READ_PROVIDER_TOKENS);

/// The endpoints for identities.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/auth/oauth/{provider}/link", Access::Session, Limit::Api, link)
            .describes("Start to link a provider account; requires a recent login")
            .errors(&[Code::LoginMethodDisabled, Code::ManagedByDirectory, Code::MfaRequired])
            .errors(REAUTHENTICATION),
        get("/users/me/identities", Access::Session, Limit::Api, list)
            .describes("List the linked provider accounts"),
        delete("/users/me/identities/{provider}", Access::Session, Limit::Api, unlink)
            .describes("Unlink a provider account, unless it is the last login method; requires a recent login")
            .errors(REAUTHENTICATION)
            .errors(&[Code::LastLoginMethod]),
        get("/users/{userId}/identities/{provider}/token", READ_TOKENS, Limit::Api, token)
            .describes("Get a user's access token for the API of a provider")
            .errors(&[Code::AccountSuspended, Code::ReauthorizationRequired])
            .with_recent_login(true),
    ]
}

/// Request to link an identity provider to the account.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LinkProviderRequest {
    /// Page that the browser returns to. It is one of the tenant's `redirectUrls` or of the
    /// provider's own redirect URIs.
    #[serde(alias = "redirect_uri", alias = "redirectUrl")]
    #[garde(skip)]
    #[schema(required = true, nullable = false, example = "https://app.example.com/settings")]
    redirect_uri: Option<String>,
    /// Opaque value that is returned to the page, so that the page can match the response to its
    /// request.
    #[garde(skip)]
    #[schema(max_length = 4096, example = "af0ifjsldkj")]
    state: Option<String>,
    /// Scopes that replace the default ones, separated by spaces.
    #[garde(skip)]
    #[schema(max_length = 512, example = "openid email profile")]
    scope: Option<String>,
    /// Current password, for a session without a recent login.
    #[garde(dive)]
    password: Option<Password>,
}

/// Request to unlink an identity provider. A session without a recent login confirms the password.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct UnlinkProviderRequest {
    /// Current password, for a session without a recent login.
    #[garde(dive)]
    password: Option<Password>,
}

/// Authorization URL that the page sends its browser to.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct StartedLink {
    /// URL to open in the user's browser, which leads to the login at the provider.
    #[schema(example = "https://accounts.google.com/o/oauth2/v2/auth?…")]
    authorization_url: String,
}

/// The identities of the user.
#[derive(Serialize, ToSchema)]
pub struct IdentityList {
    /// Accounts at identity providers that are linked to the user.
    pub identities: Vec<LinkedIdentity>,
}

/// A user's access token for the API of a provider.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProviderToken {
    /// Bearer token that the provider has issued.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "ya29.a0AfB_…")]
    access_token: Secret,
    /// Time at which the token expires; `null` if the provider has stated none.
    #[schema(required = true)]
    expires_at: Option<Timestamp>,
    /// Scopes that the provider has granted.
    #[schema(example = json!(["openid", "calendar.read"]))]
    scopes: Vec<String>,
}

async fn token(call: Call, _: Empty) -> Result<Data<ProviderToken>, Error> {
    let user = call.parameter("userId")?;
    let provider: String = call.parameter("provider")?;
    let (access_token, tokens) =
        UpstreamLogins::of(call.tenant()?).access_token(&call.context(), user, &provider).await?;
    Ok(Data(ProviderToken { access_token, expires_at: tokens.expires, scopes: tokens.scopes }))
}

async fn link(
    call: Call,
    Json(body): Json<LinkProviderRequest>,
) -> Result<WithCookies<Data<StartedLink>>, Error> {
    let caller = call.session()?;
    let provider: String = call.parameter("provider")?;
    let start = FlowParams {
        redirect_uri: body.redirect_uri,
        page_state: body.state,
        scope: body.scope,
        // Only the session that starts the link flow can exchange its code.
        challenge: None,
        login_hint: None,
        reauthenticate: false,
    };
    let password = body.password.value()?;
    let context = call.context();
    let started = UpstreamLogins::of(&caller.tenant)
        .start_link(&context, caller, &provider, start, password)
        .await;
    let started =
        started.map_err(|error| Error::from(error).rename_field("redirect_uri", "redirectUri"))?;
    let cookies =
        vec![flow_cookie::set(&call.app.settings, &started.flow, &started.browser, FLOW_SECONDS)?];
    Ok(WithCookies(Data(StartedLink { authorization_url: started.location }), cookies))
}

async fn list(call: Call, _: Empty) -> Result<Data<IdentityList>, Error> {
    let caller = call.session()?;
    let identities = UpstreamLogins::of(&caller.tenant).identities(caller).await?;
    Ok(Data(IdentityList { identities: identities.into_iter().map(Into::into).collect() }))
}

async fn unlink(
    call: Call,
    OptionalJson(body): OptionalJson<UnlinkProviderRequest>,
) -> Result<Done, Error> {
    let caller = call.session()?;
    let provider: String = call.parameter("provider")?;
    let password = body.password.value()?;
    UpstreamLogins::of(&caller.tenant).unlink(&call.context(), caller, &provider, password).await?;
    Ok(Done("Provider unlinked successfully"))
}
