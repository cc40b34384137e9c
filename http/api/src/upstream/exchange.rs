//! Exchange of single-use codes. A page exchanges the code of a redirect for the completed login or
//! link.

use garde::Validate;
use janua_actors::request::pkce;
use janua_base::secret::{Purpose, Secret};
use janua_http::call::Call;
use janua_http::endpoint::single_sign_on::{LoginSelector, UncountedRequest};
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Error, RESTRICTED_SESSION};
use janua_http::limits::visitors::CountedFor;
use janua_http::request::input::Json;
use janua_http::response::output::Data;
use janua_http::types::fields::{FieldValue, Token};
use janua_identity::upstream::{CodeSource, ProviderLogin, UpstreamLogins};
use serde::Deserialize;
use utoipa::ToSchema;

use super::answers::ExchangedLogIn;

/// The endpoint that exchanges codes.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/auth/oauth/exchange", Access::Public, Limit::Authentication, exchange)
            .with_impersonation(true)
            .describes("Exchange the single-use code of a redirect for a session")
            .counted_for(CountedFor::Login)
            .serves_single_sign_on(by_code)
            .tenant_from_body()
            .errors(&[
                Code::TokenUsed,
                Code::SsoRequired,
                Code::EmailNotVerified,
                Code::AuthenticationRequired,
                Code::SessionRevoked,
                Code::IdentityAlreadyLinked,
            ])
            .errors(&[Code::AccessDenied, Code::DeniedByHook, Code::HookFailed])
            .errors(RESTRICTED_SESSION),
    ]
}

/// Request to exchange a single-use code.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "code": "code_1_…" })))]
pub struct ExchangeRequest {
    /// Login code from the redirect to your application. It works once, within 60 seconds.
    #[garde(dive)]
    code: Token,
    /// PKCE code verifier (RFC 7636). Required if the login was started with a code challenge, and
    /// forbidden otherwise. A wrong verifier consumes the code and ends the session that belongs to
    /// it.
    #[serde(alias = "code_verifier")]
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
    device_token: Option<String>,
}

fn by_code(request: &UncountedRequest<'_>) -> Option<LoginSelector> {
    let body: ExchangeRequest = serde_json::from_slice(request.body).ok()?;
    Some(LoginSelector::Token(body.code.checked("code").ok()?, Purpose::Code))
}

async fn exchange(
    call: Call,
    Json(body): Json<ExchangeRequest>,
) -> Result<Data<ExchangedLogIn>, Error> {
    let code = body.code.value()?;
    let device_token = body.device_token.as_deref();
    let login = redeem(&call, &code, body.code_verifier.as_deref(), device_token, None).await?;
    Ok(Data(login.into()))
}

/// Exchanges a code for its login or link.
pub(super) async fn redeem(
    call: &Call,
    code: &Secret,
    verifier: Option<&str>,
    device_token: Option<&str>,
    source: Option<CodeSource<'_>>,
) -> Result<ProviderLogin, Error> {
    let tenant = call.tenant_of(code, Purpose::Code).await?;
    let caller = call.optional_session().await?;
    let proof = pkce::proof(verifier);
    let key = call.caller.api_key.as_ref().filter(|key| key.is_secret()).map(|it| &*it.key);
    let context = call.login_context(device_token);
    let logins = UpstreamLogins::of(&tenant);
    Ok(logins.redeem(&context, code, proof, caller.as_ref(), key, source).await?)
}
