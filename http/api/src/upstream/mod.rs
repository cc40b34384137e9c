//! Login through identity providers: the authorization request and the callback.
//!
//! Identities, native login and the exchange of single-use codes have files of their own.

pub(crate) mod answers;
mod exchange;
pub(crate) mod identities;
mod native;
mod posted;

use garde::Validate;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::request::pkce;
use janua_base::secret::{Purpose, Secret};
use janua_http::browser::{cookies, flow_cookie, posting_page};
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::single_sign_on::{LoginSelector, UncountedRequest};
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Detail, Error, SIGN_UP};
use janua_http::request::input::{Empty, Schemas};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, DataOrRedirect, Output, Redirect, Response, WithCookies};
use janua_http::types::fields::{self, FieldValue, Token};
use janua_identity::upstream::{
    CallbackParams, CallbackRedirect, CodeSource, FLOW_SECONDS, FlowOwner, FlowParams, Outcome,
    PostedName, ProviderResponse, StartedFlow, UpstreamLogins,
};
use janua_state::frame::command::Rejection;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::posted::PostedCallback;

/// Error codes of a login through an identity provider.
const LOGIN_ERRORS: &[Code] = &[
    Code::InvalidCredentials,
    Code::TokenUsed,
    Code::AuthenticationRequired,
    Code::SessionRevoked,
    Code::InsufficientPermissions,
    Code::AccountSuspended,
    Code::SsoRequired,
    Code::MfaRequired,
    Code::EmailNotVerified,
    Code::IpNotAllowed,
    Code::AccountLinkRequired,
    Code::IdentityAlreadyLinked,
    Code::EmailRequired,
    Code::EmailDomainNotAllowed,
    Code::MemberLimitReached,
    Code::QuotaExceeded,
];

/// The endpoints for identity providers.
pub fn capability() -> Capability {
    Capability::new(endpoints()).with_path_example("provider", "google")
}

fn endpoints() -> Vec<Endpoint> {
    let mut endpoints = vec![
        get("/auth/oauth/providers", Access::Public, Limit::Api, providers)
            .describes("List the identity providers"),
        get("/auth/oauth/{provider}", Access::Public, Limit::Authentication, start)
            .serves_single_sign_on(by_provider)
            .uses_flow_cookie()
            .describes("Start a login with an identity provider")
            .errors(&[Code::LoginMethodDisabled]),
        post("/auth/oauth/{provider}/callback", Access::Public, Limit::Authentication, end)
            .serves_single_sign_on(by_provider)
            .describes("Complete a login with an identity provider")
            .errors(SIGN_UP)
            .tenant_from_body()
            .answers(StatusCode::FOUND)
            .errors(LOGIN_ERRORS),
        get("/auth/oauth/{provider}/callback", Access::Public, Limit::Authentication, redirect_callback)
            .serves_single_sign_on(by_provider)
            .uses_flow_cookie()
            .describes(
                "Redirect the browser from the provider to the application, with a single-use code or an error",
            )
            .errors(SIGN_UP)
            .consumes_token()
            .errors(&[Code::TokenUsed]),
    ];
    endpoints.extend(exchange::endpoints());
    endpoints.extend(native::endpoints());
    endpoints.extend(identities::endpoints());
    endpoints
}

fn by_provider(request: &UncountedRequest<'_>) -> Option<LoginSelector> {
    request.provider.map(|name| LoginSelector::Provider(name.into()))
}

/// Query that starts a login through an identity provider.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct StartQuery {
    /// Page that the browser returns to. It is one of the tenant's `redirectUrls` or of the
    /// provider's own redirect URIs.
    #[garde(skip)]
    #[schema(required = true, example = "https://app.example.com/auth/callback")]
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
    /// PKCE code challenge (RFC 7636) for the exchange of the code that the page receives.
    #[garde(skip)]
    #[schema(schema_with = fields::pkce::challenge)]
    code_challenge: Option<String>,
    /// `S256`; required with a challenge.
    #[garde(skip)]
    #[schema(schema_with = fields::pkce::challenge_method)]
    code_challenge_method: Option<String>,
    /// Email address that the user has entered. The provider can fill it in.
    #[garde(skip)]
    #[schema(max_length = 256, example = "alice@example.com")]
    login_hint: Option<String>,
    /// Id or slug of the tenant, for browsers that cannot send `X-Tenant-ID`.
    #[garde(skip)]
    #[schema(example = "default")]
    tenant_id: Option<String>,
}

/// Authorization response that the page has received.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "code": "SplxlOBeZQQYbYS6WxSbIA", "state": "state_1_…" })))]
pub struct CallbackRequest {
    /// The parameter `code` that your page has received, from Janua or directly from the provider.
    #[garde(dive)]
    code: Token,
    /// The parameter `state` that your page has received with the code. Required if there was one.
    /// Compare it first with the one that you have stored for this visitor.
    #[garde(skip)]
    #[schema(example = "af0ifjsldkj")]
    state: Option<String>,
    /// Issuer identifier, if the provider sends one (RFC 9207).
    #[garde(skip)]
    #[schema(example = "https://accounts.google.com")]
    iss: Option<String>,
    /// PKCE code verifier (RFC 7636). Required if the login was started with a code challenge, and
    /// forbidden otherwise. A wrong verifier consumes `state`.
    #[serde(rename = "codeVerifier", alias = "code_verifier")]
    #[garde(skip)]
    #[schema(
        min_length = 43,
        max_length = 128,
        example = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
    )]
    code_verifier: Option<String>,
    /// The `deviceToken` of an earlier login on this device. An invalid token is ignored.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    #[serde(rename = "deviceToken")]
    device_token: Option<String>,
}

/// Authorization response in the query of the provider's redirect.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "state": "state_1_…" })))]
pub struct CallbackQuery {
    /// The `state` of the authorization request, which identifies the login.
    #[garde(dive)]
    state: Token,
    /// Authorization code of the provider. Required without `error`.
    #[garde(skip)]
    #[schema(example = "SplxlOBeZQQYbYS6WxSbIA")]
    code: Option<String>,
    /// Error code of the provider, if it has denied the request.
    #[garde(skip)]
    #[schema(example = "access_denied")]
    error: Option<String>,
    /// Issuer identifier (RFC 9207).
    #[garde(skip)]
    #[schema(example = "https://accounts.google.com")]
    iss: Option<String>,
}

/// Identity providers that a login page can offer.
#[derive(Serialize, ToSchema)]
pub struct ProviderList {
    /// Built-in providers, and other ones that are enabled.
    providers: Vec<ListedProvider>,
}

/// An identity provider that a login page can offer.
#[derive(Serialize, ToSchema)]
pub struct ListedProvider {
    /// Name of the provider in paths such as `/auth/oauth/{provider}`.
    #[schema(example = "google")]
    id: String,
    /// Display name of the provider, for the label of a button.
    #[schema(example = "Google")]
    name: String,
    /// True if users can sign in with the provider.
    enabled: bool,
    /// URL of the icon.
    #[schema(example = "https://auth.example.com/ui/assets/google.svg")]
    icon: Option<String>,
}

/// The redirect to a provider, or the form that a SAML provider needs instead.
pub(crate) struct ToProvider(StartedFlow);

impl Output for ToProvider {
    fn respond(self) -> Result<Response, Error> {
        match self.0.form {
            Some(form) => posting_page::render(&form.action, &form.fields)?.respond(),
            None => Redirect { location: self.0.location, ..Redirect::default() }.respond(),
        }
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Redirect::describe(schemas)
    }
}

async fn providers(call: Call, _: Empty) -> Result<Data<ProviderList>, Error> {
    let listed = UpstreamLogins::of(call.tenant()?).providers().await?.into_iter();
    let base = call.base_url();
    let providers = listed.map(|provider| ListedProvider {
        icon: provider.known.then(|| format!("{base}/ui/assets/{}.svg", provider.id)),
        id: provider.id,
        name: provider.name,
        enabled: provider.enabled,
    });
    Ok(Data(ProviderList { providers: providers.collect() }))
}

async fn start(
    call: Call,
    Query(query): Query<StartQuery>,
) -> Result<WithCookies<ToProvider>, Error> {
    let provider: String = call.parameter("provider")?;
    start_login(&call, query, &provider).await
}

/// Redirects the browser to a provider or to the connection of an organization.
pub(crate) async fn start_login(
    call: &Call,
    query: StartQuery,
    provider: &str,
) -> Result<WithCookies<ToProvider>, Error> {
    let tenant = call.tenant_by(query.tenant_id.as_deref()).await?;
    let challenge = query.code_challenge;
    let method = query.code_challenge_method;
    let start = FlowParams {
        redirect_uri: query.redirect_uri,
        page_state: query.state,
        scope: query.scope,
        challenge: pkce::challenge(challenge.as_deref(), method.as_deref())?,
        login_hint: query.login_hint,
        reauthenticate: false,
    };
    let started = UpstreamLogins::of(&tenant).start(&call.context(), provider, start).await?;
    let cookies =
        vec![flow_cookie::set(&call.app.settings, &started.flow, &started.browser, FLOW_SECONDS)?];
    Ok(WithCookies(ToProvider(started), cookies))
}

async fn end(
    call: Call,
    callback: PostedCallback,
) -> Result<DataOrRedirect<answers::FederatedLogIn>, Error> {
    let provider: String = call.parameter("provider")?;
    let body = match callback {
        PostedCallback::Json(body) => body,
        // The redirect contains the decoded name, which must not change its target.
        PostedCallback::Form(..) if !fields::is_provider_name(&provider) => {
            return Err(Error::not_found());
        }
        PostedCallback::Form(query, cookie) => {
            let location = format!("/auth/oauth/{provider}/callback?{query}");
            let cookies = cookie.into_iter().collect();
            return Ok(DataOrRedirect::Redirect(Redirect { location, cookies }));
        }
    };
    let code: Secret = body.code.value()?;
    let state = body.state.as_deref().filter(|state| !state.is_empty());
    // The provider has redirected to this server, which has given the page a code of its own.
    if code.tenant(Purpose::Code).is_some() {
        let source = CodeSource { provider: &provider, page_state: state };
        let verifier = body.code_verifier.as_deref();
        let login =
            exchange::redeem(&call, &code, verifier, body.device_token.as_deref(), Some(source));
        return Ok(DataOrRedirect::Data(Box::new(Box::pin(login).await?.into())));
    }
    let returned = CallbackParams {
        state: Secret::given(state.ok_or_else(|| Error::invalid(vec![Detail::missing("state")]))?),
        response: ProviderResponse::Code(code),
        issuer: body.iss,
        name: PostedName::default(),
    };
    let tenant = call.tenant_of(&returned.state, Purpose::State).await?;
    let by = FlowOwner {
        proof: pkce::proof(body.code_verifier.as_deref()),
        caller: call.optional_session().await?,
    };
    let permit = call.admit_callback(&tenant, &provider).await?;
    let login = UpstreamLogins::of(&tenant)
        .complete(&call.login_context(body.device_token.as_deref()), &provider, &returned, &by)
        .await;
    permit.finish(login.as_ref().is_err_and(is_unconfirmed));
    Ok(DataOrRedirect::Data(Box::new(login?.into())))
}

async fn redirect_callback(
    call: Call,
    Query(query): Query<CallbackQuery>,
) -> Result<Redirect, Error> {
    let response = match (query.code, query.error) {
        (_, Some(error)) => ProviderResponse::Error(error),
        (Some(code), None) => ProviderResponse::Code(Secret::given(&code)),
        (None, None) => return Err(Error::invalid(vec![Detail::missing("code")])),
    };
    let state: Secret = query.state.value()?;
    let provider: String = call.parameter("provider")?;
    let name = posted::read_name(&call, &provider, state.expose());
    let returned = CallbackParams { state, response, issuer: query.iss, name };
    let tenant = call.tenant_of(&returned.state, Purpose::State).await?;
    let cookie = flow_cookie::name(&call.app.settings, &returned.flow());
    let browser = cookies::get(&call.headers, &cookie).map(Secret::given);
    let permit = call.admit_callback(&tenant, &provider).await?;
    let redirect = UpstreamLogins::of(&tenant)
        .complete_redirect_flow(&call.context(), &provider, &returned, browser.as_ref())
        .await;
    permit.finish(match &redirect {
        Ok(redirect) => match &redirect.outcome {
            Outcome::Failed(error) => is_unconfirmed(error),
            Outcome::Tested { has_passed } => !has_passed,
            Outcome::Code(_) | Outcome::Linked | Outcome::Denied(_) => false,
        },
        Err(error) => is_unconfirmed(error),
    });
    let forget = cookies::set(&cookie, "", 0, call.app.settings.is_https());
    Ok(Redirect {
        location: redirect_url(redirect?, &provider),
        cookies: forget.into_iter().collect(),
    })
}

/// True if a callback has failed because the provider has not confirmed its code. An invented code can also cause a
/// server error there.
///
/// Decision: only these errors count toward the limit of failed callbacks. An unknown `state` causes no call
/// to the provider, and any page could send it from a visitor's browser to use up the limit. A rule about
/// accounts, such as a full organization, can reject many honest employees at once.
fn is_unconfirmed(error: &RequestError) -> bool {
    matches!(
        error,
        RequestError::Rejected(Rejection::InvalidCredentials, _) | RequestError::Unavailable { .. }
    )
}

/// Builds the URL that returns the browser to the page, with parameters like those of RFC 6749
/// §4.1.2.
pub(crate) fn redirect_url(redirect: CallbackRedirect, provider: &str) -> String {
    let mut message = None;
    let (name, value) = match redirect.outcome {
        Outcome::Code(code) => ("code", code.expose().to_owned()),
        Outcome::Linked => ("linked", provider.to_owned()),
        Outcome::Tested { .. } => ("tested", provider.to_owned()),
        Outcome::Denied(error) => ("error", error),
        Outcome::Failed(error) => {
            let error = Error::from(error);
            message = error.hook_message().map(String::from);
            ("error", error.code().as_str().to_owned())
        }
    };
    let state = redirect.page_state.as_deref().map(|state| ("state", state));
    let description = message.as_deref().map(|message| ("error_description", message));
    redirect
        .page
        .with_parameters([(name, value.as_str())].into_iter().chain(description).chain(state))
}
