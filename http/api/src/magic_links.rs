//! Login by magic link.
//!
//! The mail links to a page that asks for confirmation before it posts the token. Reason: programs
//! that scan links in mails follow them too. `GET /auth/magic-link/verify` consumes the link
//! directly. It is for programs; no mail links to it.

use std::time::Duration;

use garde::Validate;
use http::StatusCode;
use janua_actors::mail::PostLoginRedirect;
use janua_actors::request::pkce;
use janua_actors::settings::redirect;
use janua_base::ids::{MagicLinkId, UserId};
use janua_base::secret::Purpose;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error, LOGIN_MAIL, SIGN_UP};
use janua_http::limits::counted::Counted;
use janua_http::request::input::Json;
use janua_http::request::query::Query;
use janua_http::response::output::{Data, DataOrRedirect, Redirect};
use janua_http::types::fields::{self, Email, FieldValue, Token};
use janua_identity::magic_links::{
    LinkRequest, MagicLinkResult, MagicLinks, TTL_SECONDS, USUAL_TTL,
};
use janua_identity::mfa::LoginResult;
use janua_state::identity::users::Profile;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::sessions::SessionTokens;
use crate::mfa::LoginProgress;

/// The endpoints for magic links.
pub fn capability() -> Capability {
    Capability::new(endpoints())
}

fn endpoints() -> Vec<Endpoint> {
    let errors = &[Code::TokenUsed, Code::AccountSuspended, Code::SsoRequired];
    vec![
        post("/auth/magic-link/send", Access::Public, Limit::Authentication, send)
            .describes("Send a magic link, if the address may receive one")
            .errors(LOGIN_MAIL),
        get("/auth/magic-link/verify", Access::Public, Limit::Authentication, follow)
            .describes("Sign in with a magic link")
            .errors(SIGN_UP)
            .consumes_token()
            .answers(StatusCode::FOUND)
            .errors(errors),
        post("/auth/magic-link/verify", Access::Public, Limit::Authentication, open)
            .describes("Sign in with a magic link and redirect to the application")
            .errors(SIGN_UP)
            .tenant_from_body()
            .errors(errors),
    ]
}

/// Request for a magic link.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SendLinkRequest {
    /// Email address that receives the link.
    #[garde(dive)]
    email: Email,
    /// One of the tenant's `redirectUrls`, where the login continues.
    #[garde(skip)]
    #[schema(example = "https://app.example.com/auth/callback")]
    redirect_url: Option<String>,
    /// Lifetime of the link in seconds; 15 minutes by default.
    #[garde(inner(custom(ttl)))]
    #[schema(minimum = 60, maximum = 86400, example = 3600)]
    expires_in: Option<u64>,
    /// The `deviceToken` of an earlier login on this device. With it, requests of strangers do not use up the limit.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    device_token: Option<String>,
}

/// Request to redeem the token of a magic link.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "token": "ml_1_…" })))]
pub struct VerifyLinkRequest {
    /// Token from the link in the email. It works once.
    #[garde(dive)]
    token: Token,
    /// One of the tenant's `redirectUrls`. It replaces the one from the request for the link.
    #[garde(skip)]
    #[schema(example = "https://app.example.com/auth/callback")]
    redirect_uri: Option<String>,
    /// PKCE code challenge (RFC 7636) for the exchange of the `code`, if the login continues at a
    /// page.
    #[serde(alias = "code_challenge")]
    #[garde(skip)]
    #[schema(schema_with = fields::pkce::challenge)]
    code_challenge: Option<String>,
    /// `S256`; required with a challenge.
    #[serde(alias = "code_challenge_method")]
    #[garde(skip)]
    #[schema(schema_with = fields::pkce::challenge_method)]
    code_challenge_method: Option<String>,
    /// The `deviceToken` of an earlier login on this device. An invalid token is ignored.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    device_token: Option<String>,
}

/// Query that redeems the token of a magic link.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "token": "ml_1_…" })))]
pub struct VerifyLinkQuery {
    /// Token of the link.
    #[garde(dive)]
    token: Token,
    /// One of the tenant's `redirectUrls`, for a redirect with a single-use `code`.
    #[garde(skip)]
    #[schema(example = "https://app.example.com/auth/callback")]
    redirect_uri: Option<String>,
    /// PKCE code challenge (RFC 7636) for the exchange of the `code`.
    #[garde(skip)]
    #[schema(schema_with = fields::pkce::challenge)]
    code_challenge: Option<String>,
    /// `S256`; required with a challenge.
    #[garde(skip)]
    #[schema(schema_with = fields::pkce::challenge_method)]
    code_challenge_method: Option<String>,
}

fn ttl(seconds: &u64, _: &()) -> garde::Result {
    if TTL_SECONDS.contains(seconds) {
        Ok(())
    } else {
        Err(garde::Error::new("must be from 60 to 86400"))
    }
}

async fn send(
    call: Call,
    Json(body): Json<SendLinkRequest>,
) -> Result<Counted<Data<SentLink>>, Error> {
    let email = body.email.value()?;
    let settings = call.tenant()?.settings().await?;
    let redirect = body.redirect_url.map(|url| redirect::checked(&settings, "redirectUrl", &url));
    let request = LinkRequest {
        email,
        post_login_redirect: PostLoginRedirect {
            redirect_uri: redirect.transpose()?.map(|url| url.as_str().to_owned()),
            ..PostLoginRedirect::default()
        },
        ttl: body.expires_in.map_or(USUAL_TTL, Duration::from_secs),
    };
    let context = call.login_context(body.device_token.as_deref());
    let sent = MagicLinks::of(call.tenant()?).send(&context, request).await?;
    let (link_id, expires_at) =
        sent.link.ok_or_else(|| Error::internal("a sent link has no id"))?;
    Ok(Counted(Data(SentLink { link_id, expires_at }), sent.level))
}

async fn follow(
    call: Call,
    Query(query): Query<VerifyLinkQuery>,
) -> Result<DataOrRedirect<LinkLogIn>, Error> {
    let challenge = query.code_challenge;
    let method = query.code_challenge_method;
    let challenge = pkce::challenge(challenge.as_deref(), method.as_deref())?;
    let token = query.token.value()?;
    let tenant = call.tenant_of(&token, Purpose::MagicLink).await?;
    let context = call.mailed_context(None).await?;
    match query.redirect_uri {
        Some(url) => {
            let location =
                MagicLinks::of(&tenant).redirect(&context, &token, &url, challenge).await?;
            Ok(DataOrRedirect::Redirect(Redirect { location, cookies: Vec::new() }))
        }
        None => {
            let login_result = MagicLinks::of(&tenant).log_in(&context, &token).await?;
            Ok(DataOrRedirect::Data(Box::new(login_result.into())))
        }
    }
}

async fn open(call: Call, Json(body): Json<VerifyLinkRequest>) -> Result<Data<LinkLogIn>, Error> {
    let challenge = body.code_challenge;
    let method = body.code_challenge_method;
    let challenge = pkce::challenge_in_body(challenge.as_deref(), method.as_deref())?;
    let token = body.token.value()?;
    let tenant = call.tenant_of(&token, Purpose::MagicLink).await?;
    let url = body.redirect_uri.as_deref();
    let context = call.mailed_context(body.device_token.as_deref()).await?;
    Ok(Data(match MagicLinks::of(&tenant).open(&context, &token, url, challenge).await? {
        MagicLinkResult::LoggedIn(login_result) => (*login_result).into(),
        MagicLinkResult::Redirect(url) => {
            LinkLogIn { redirect_to: Some(url), ..LinkLogIn::default() }
        }
    }))
}

/// A requested magic link. The response is the same if no mail was sent.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SentLink {
    /// Id of the link. It is not the token, and cannot sign a user in.
    #[schema(value_type = String, example = "ml_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    link_id: MagicLinkId,
    /// Time at which the link expires.
    expires_at: Timestamp,
}

/// Result of a magic link. It contains one of these:
///
/// - a session
/// - the open steps
/// - only `redirectTo`, if the login continues at a page of the tenant
#[derive(Default, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LinkLogIn {
    /// The user who is signing in. Absent if the response has `redirectTo`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user: Option<LinkUser>,
    /// Tokens of the new session. Absent while the login has open steps, and with `redirectTo`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    session: Option<SessionTokens>,
    /// URL where the login continues. The page exchanges the `code` in it for a session, by `POST
    /// /auth/oauth/exchange`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "https://app.example.com/auth/callback?code=code_1_…")]
    redirect_to: Option<String>,
    #[serde(flatten)]
    progress: LoginProgress,
}

/// User of a magic link.
#[derive(Serialize, ToSchema)]
pub struct LinkUser {
    /// Unique id of the user.
    #[schema(value_type = String, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: UserId,
    /// Email address of the user; `null` if the account has only a username.
    #[schema(required, example = "alice@example.com")]
    email: Option<String>,
    /// Username, unique in the tenant. Absent if the user has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice")]
    username: Option<String>,
}

impl From<Profile> for LinkUser {
    fn from(profile: Profile) -> Self {
        Self { id: profile.id, email: profile.email, username: profile.username }
    }
}

impl From<LoginResult> for LinkLogIn {
    fn from(login_result: LoginResult) -> Self {
        let (profile, session, progress) = LoginProgress::split(login_result);
        Self { user: Some(profile.into()), session, progress, redirect_to: None }
    }
}
