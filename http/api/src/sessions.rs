//! Sessions: refresh, check, list, watch and revoke.

use garde::Validate;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::request::run::Run;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::{AcceptedClients, Tokens, Usage};
use janua_actors::tenant::TenantRef;
use janua_actors::tokens::organization_of;
use janua_base::ids::OrganizationId;
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::caller::access_token;
use janua_http::capability::{Capability, Tag};
use janua_http::checks::ForUser;
use janua_http::endpoint::{Access, Limit, delete, get, post};
use janua_http::error::{Code, Detail, Error, RESTRICTED_SESSION};
use janua_http::limits::visitors::CountedFor;
use janua_http::request::input::{Empty, Json, OptionalJson, Schemas};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Done, Raw};
use janua_http::response::serialize;
use janua_http::streams::{event_stream, session_stream};
use janua_http::types::fields::{FieldValue, Token};
use janua_http::types::pagination::{ListId, PageInfo};
use janua_http::types::resources::{
    CheckedSession, CurrentUser, OwnSessions, Session, SessionOverview, SessionWithRights,
};
use janua_identity::organizations::Organizations;
use janua_identity::sessions::Sessions;
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::sessions;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::schema::Type;
use utoipa::openapi::{ObjectBuilder, RefOr, Schema};

/// OpenAPI tag of these endpoints.
const TAG: Tag =
    Tag { name: "sessions", description: "Sessions of the current user", segments: &["sessions"] };

/// The endpoints for sessions.
pub fn capability() -> Capability {
    Capability::new(vec![
        post("/auth/refresh", Access::Public, Limit::Api, refresh)
            .with_impersonation(true)
            .describes("Exchange a refresh token for a new refresh token and access token")
            .counted_for(CountedFor::Session)
            // A token works until its successor has been used.
            .idempotent()
            .tenant_from_body()
            .errors(&[
                Code::TokenUsed,
                Code::SessionRevoked,
                Code::SessionExpired,
                Code::AccountSuspended,
                Code::ReauthenticationRequired,
                Code::SsoRequired,
            ])
            .errors(RESTRICTED_SESSION),
        post("/auth/logout", Access::Public, Limit::Revocation, log_out)
            .with_impersonation(true)
            .describes("End the session of a refresh token or of the access token")
            .counted_for(CountedFor::Session)
            .tenant_from_body()
            .errors(&[
                Code::TokenUsed,
                Code::SessionRevoked,
                Code::SessionExpired,
                Code::AccountSuspended,
            ]),
        get("/sessions", Access::Session, Limit::Api, list)
            .counted_for(CountedFor::OwnSession)
            .describes("List the sessions of the current user"),
        get("/sessions/current", Access::Session, Limit::Api, current)
            .token_check()
            .allows_restricted_session()
            .counted_for(CountedFor::Session)
            .describes("Check the current session, and get its current rights")
            .errors(&[Code::ReauthenticationRequired, Code::SsoRequired])
            .errors(RESTRICTED_SESSION),
        post("/sessions/check", Access::Public, Limit::Api, check)
            .with_impersonation(true)
            .describes("With a secret key, get the current rights of the session of a refresh token or an access token; the token stays valid")
            .reads()
            .counted_for(CountedFor::Session)
            .errors(&[
                Code::InsufficientPermissions,
                Code::OrganizationNotFound,
                Code::TokenUsed,
                Code::SessionRevoked,
                Code::SessionExpired,
                Code::AccountSuspended,
                Code::ReauthenticationRequired,
                Code::SsoRequired,
            ])
            .errors(RESTRICTED_SESSION),
        get("/sessions/current/stream", Access::Session, Limit::Api, stream)
            .describes("Receive an event when the current session ends (server-sent events)")
            .without_activity()
            .sends(StatusCode::OK, event_stream::MEDIA_TYPE, messages),
        delete("/sessions", Access::Session, Limit::Revocation, revoke_others)
            .describes("Revoke all other sessions of the current user"),
        delete("/sessions/{sessionId}", Access::Session, Limit::Revocation, revoke)
            .describes("Revoke one session of the current user"),
    ])
    .with_tag(TAG)
    .with_path_example("sessionId", "sess_01jhmz5ajs9p9tbgc0n4d5x9xq")
}

/// Request with a refresh token.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "refreshToken": "rt_1_…" })))]
pub struct RefreshTokenRequest {
    /// Latest refresh token of the session. The response has the next one. It works until that one is used.
    #[garde(dive)]
    refresh_token: Token,
}

/// Request to log out. Without a refresh token, the session of the access token ends.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LogOutRequest {
    /// Refresh token of the session to end. Without it, the session of the access token ends.
    #[garde(skip)]
    #[schema(example = "rt_1_…")]
    refresh_token: Option<String>,
}

/// Request to check a session. It has either `refreshToken` or `accessToken`.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "refreshToken": "rt_1_…" })))]
pub struct CheckSessionRequest {
    /// Latest refresh token of the session.
    #[garde(dive)]
    refresh_token: Option<Token>,
    /// An access token that your API has received. Tokens of the OpenID provider are refused.
    #[garde(skip)]
    #[schema(example = "eyJhbGciOiJFUzI1NiIs…")]
    access_token: Option<String>,
    /// The organization to act in; by default that of the access token, else that of the session. The response never
    /// names another one.
    #[garde(length(chars, max = 100))]
    #[schema(max_length = 100, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// Names of the tenant's groups. The response lists those that the user has.
    #[garde(length(max = 20))]
    #[schema(max_items = 20, example = json!(["staff"]))]
    groups: Option<Vec<String>>,
    /// Client IDs of the applications whose access tokens you accept, besides the application of your secret key.
    #[garde(length(max = 20))]
    #[schema(max_items = 20, example = json!(["shop"]))]
    accept_clients: Option<Vec<String>>,
    /// True if you accept an access token without the claim `client_id`, such as one from `POST /auth/login`.
    #[garde(skip)]
    allow_tokens_without_client: Option<bool>,
    /// True adds the data of the organization switcher to the response.
    #[garde(skip)]
    overview: Option<bool>,
}

/// The credential in a [`CheckSessionRequest`].
enum CheckedToken<'a> {
    Refresh(Secret),
    Access(&'a str, AcceptedClients),
}

impl CheckSessionRequest {
    fn token(&self) -> Result<CheckedToken<'_>, Error> {
        let invalid = |field, rule| Err(Error::invalid(vec![Detail::new(field, rule)]));
        let accepted = AcceptedClients {
            client_ids: self.accept_clients.clone().unwrap_or_default(),
            allows_no_client: self.allow_tokens_without_client == Some(true),
        };
        match (self.refresh_token.value()?, self.access_token.as_deref()) {
            (None, None) => invalid("refreshToken", "is required, unless you send accessToken"),
            (None, Some(token)) => Ok(CheckedToken::Access(token, accepted)),
            (Some(_), _) if !accepted.client_ids.is_empty() => {
                invalid("acceptClients", "requires accessToken without refreshToken")
            }
            (Some(_), _) if accepted.allows_no_client => {
                invalid("allowTokensWithoutClient", "requires accessToken without refreshToken")
            }
            // An application may send the pair of tokens that it has stored.
            (Some(token), _) => Ok(CheckedToken::Refresh(token)),
        }
    }
}

/// Query of `GET /sessions/current`.
#[derive(Deserialize, Validate, ToSchema)]
struct CurrentSessionQuery {
    /// True adds the data of the organization switcher to the response.
    #[garde(skip)]
    overview: Option<bool>,
}

async fn refresh(
    call: Call,
    Json(body): Json<RefreshTokenRequest>,
) -> Result<Data<SessionTokens>, Error> {
    let token = body.refresh_token.value()?;
    let tokens = issuer_of(&call, &token).await?.refresh(&call.context(), &token).await?;
    Ok(Data(tokens.into()))
}

async fn check(
    call: Call,
    Json(body): Json<CheckSessionRequest>,
) -> Result<SessionWithRights, Error> {
    let token = body.token()?;
    // Otherwise the thief of a token would obtain access tokens without the rotation that detects the theft.
    if !call.caller.is_server() {
        let message = "Only a server may do this; send a secret key as X-API-Key: jsk_…";
        return Err(Error::new(Code::InsufficientPermissions, message));
    }
    let named = body.organization_id.as_deref().map(str::parse::<OrganizationId>).transpose();
    let named = named.map_err(|_| Code::OrganizationNotFound)?;
    let (caller, named) = match token {
        CheckedToken::Refresh(token) => {
            let tenant = issuer_of(&call, &token).await?;
            (tenant.authenticate_refresh_token(&call.context(), &token).await?, named)
        }
        CheckedToken::Access(token, accepted) => {
            let caller = holder_of(&call, token, &accepted).await?;
            (caller, named.or_else(|| organization_of(token)))
        }
    };
    Ok(SessionWithRights {
        user: CurrentUser::of(&caller.tenant, caller.active.clone()),
        rights: caller.rights(named, call.client).await?,
        groups: caller.check_groups(body.groups.as_deref().unwrap_or_default()).await?,
        overview: overview_of(&caller, body.overview).await?,
    })
}

/// Returns the session of an access token that belongs to the application of the request's key, or to an accepted one.
async fn holder_of(
    call: &Call,
    token: &str,
    accepted: &AcceptedClients,
) -> Result<SessionCaller, Error> {
    let runtime = call.app.runtime()?;
    let verified = runtime.verify_in(call.tenant()?, token).await?;
    let caller = runtime.caller_of_verified_token(verified, Usage::Activity).await?;
    let own = call.caller.api_key.as_ref().and_then(|it| it.key.application);
    let login = caller.active.session.admitted_login();
    let is_own = login.is_some_and(|login| Some(login.application.id) == own);
    if is_own || accepted.accepts(caller.client_id()) {
        return Ok(caller);
    }
    let message = match caller.client_id() {
        Some(_) => {
            "The access token belongs to another application; to accept it, add its client_id to acceptClients"
        }
        None => {
            "The access token has no client_id; to accept such tokens, set allowTokensWithoutClient"
        }
    };
    Err(Error::invalid_token().with_message(message))
}

async fn overview_of(
    caller: &SessionCaller,
    is_requested: Option<bool>,
) -> Result<Option<SessionOverview>, Error> {
    if is_requested != Some(true) {
        return Ok(None);
    }
    let overview = Organizations::of(&caller.tenant).overview(caller).await?;
    Ok(Some(SessionOverview::of(&caller.tenant, overview)))
}

/// Returns the tenant of a refresh token. The key of an application accepts only the tokens of that application.
async fn issuer_of(call: &Call, token: &Secret) -> Result<TenantRef, Error> {
    let tenant = call.tenant_of(token, Purpose::RefreshToken).await?;
    if let Some(application) = call.caller.api_key.as_ref().and_then(|it| it.key.application) {
        tenant.require_token_of(application, token).await?;
    }
    Ok(tenant)
}

const LOGGED_OUT: Done = Done("Logged out successfully");

async fn log_out(
    call: Call,
    OptionalJson(body): OptionalJson<LogOutRequest>,
) -> Result<Done, Error> {
    match body.refresh_token.filter(|token| !token.is_empty()) {
        Some(token) => {
            let token = Secret::given(&token);
            let tenant = call.tenant_of(&token, Purpose::RefreshToken).await?;
            Sessions::of(&tenant).log_out(&call.context(), &token).await?;
        }
        None => {
            let caller = call.authenticate().await;
            if let Err(RequestError::Rejected(Rejection::SessionRevoked, _)) = &caller
                && call.tenant()?.is_repeated(&call.context()).await?
            {
                call.context().run.inspect(Run::mark_decided);
                return Ok(LOGGED_OUT);
            }
            let caller =
                caller?.ok_or_else(|| Error::invalid(vec![Detail::missing("refreshToken")]))?;
            Sessions::of(&caller.tenant).log_out_caller(&call.context(), &caller).await?;
        }
    }
    Ok(LOGGED_OUT)
}

async fn list(call: Call, _: Empty) -> Result<Data<OwnSessions>, Error> {
    let caller = call.session()?;
    let page = Sessions::of(&caller.tenant).list(caller.user(), &PageRequest::all()).await?;
    let current = Some(caller.session());
    let page = page.try_filter_map(|session| Session::of(&call, session, current).map(Some))?;
    Ok(Data(OwnSessions { sessions: page.items }))
}

async fn current(
    call: Call,
    Query(query): Query<CurrentSessionQuery>,
) -> Result<ForUser<CheckedSession>, Error> {
    let caller = call.session()?;
    let token = access_token(&call.headers).ok_or_else(Error::invalid_token)?;
    let rights = caller.present_rights(token, call.client).await?;
    let user = CurrentUser::of(&caller.tenant, caller.active.clone());
    let overview = overview_of(caller, query.overview).await?;
    Ok(ForUser(CheckedSession { user, rights, overview }, caller.user().to_string()))
}

async fn stream(call: Call, _: Empty) -> Result<Raw, Error> {
    session_stream::accept(call.session()?).map(Raw)
}

fn messages(_: &mut Schemas) -> RefOr<Schema> {
    let description = "One event `session.ended` with the data `{\"reason\": …}`: a reason of `session.revoked`, or \
                       `expired`. The stream then closes.";
    ObjectBuilder::new().schema_type(Type::String).description(Some(description)).build().into()
}

async fn revoke_others(call: Call, _: Empty) -> Result<Data<Revoked>, Error> {
    let caller = call.session()?;
    let revoked_count =
        Sessions::of(&caller.tenant).revoke_others(&call.context(), caller).await?.count;
    Ok(Data(Revoked { revoked_count }))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    let caller = call.session()?;
    let session = call.parameter("sessionId")?;
    Sessions::of(&caller.tenant).revoke(&call.context(), caller, session).await?;
    Ok(Done("Session revoked successfully"))
}

/// The tokens of a session.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SessionTokens {
    /// Short-lived JWT. Send it as a bearer token in the header `Authorization`.
    #[schema(example = "eyJhbGciOiJFUzI1NiIs…")]
    access_token: String,
    /// Single-use token that obtains the next access token and refresh token.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "rt_1_…")]
    refresh_token: Secret,
    /// Expiry time of the access token.
    expires_at: Timestamp,
}

impl From<Tokens> for SessionTokens {
    fn from(tokens: Tokens) -> Self {
        let Tokens { access_token, refresh_token, expires } = tokens;
        Self { access_token, refresh_token, expires_at: expires }
    }
}

/// A page of a user's sessions.
#[derive(Serialize, ToSchema)]
#[schema(as = Sessions)]
pub struct SessionList {
    /// Sessions, oldest first.
    sessions: Vec<Session>,
    #[serde(flatten)]
    page: PageInfo,
}

impl SessionList {
    /// Converts a page of sessions.
    pub fn of(call: &Call, list: &ListId, page: Page<sessions::Session>) -> Result<Self, Error> {
        let page = page.try_filter_map(|session| Session::of(call, session, None).map(Some))?;
        let (sessions, page) = list.split(page);
        Ok(Self { sessions, page })
    }
}

/// Number of sessions that were revoked.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Revoked {
    /// Number of revoked sessions.
    #[schema(example = 2)]
    pub revoked_count: u32,
}
