//! Exchange of single-use codes. A page exchanges the code of a redirect for the completed login or
//! link.

use garde::Validate;
use janua_actors::pkce;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Error, RESTRICTED_SESSION};
use janua_http::input::Json;
use janua_http::output::Data;
use janua_http::validation;
use janua_storage::secret::{Purpose, Secret};
use serde::Deserialize;
use utoipa::ToSchema;

use super::answers::ExchangedLogIn;

/// The endpoint that exchanges codes.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/auth/oauth/exchange", Access::Public, Limit::Authentication, exchange)
            .describes("Exchange the single-use code of a redirect for a session")
            .tenant_from_body()
            .errors(&[
                Code::TokenUsed,
                Code::SsoRequired,
                Code::AuthenticationRequired,
                Code::SessionRevoked,
                Code::IdentityAlreadyLinked,
            ])
            .errors(RESTRICTED_SESSION),
    ]
}

/// Request to exchange a single-use code.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExchangeRequest {
    #[serde(default)]
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1, example = "code_1_…")]
    code: String,
    /// PKCE code verifier (RFC 7636). Required if the login was started with a code challenge, and
    /// forbidden otherwise. A wrong verifier consumes the code and ends the session that belongs to
    /// it.
    #[serde(alias = "code_verifier")]
    #[garde(skip)]
    #[schema(min_length = 43, max_length = 128)]
    code_verifier: Option<String>,
}

async fn exchange(
    call: Call,
    Json(body): Json<ExchangeRequest>,
) -> Result<Data<ExchangedLogIn>, Error> {
    let code = Secret::given(&body.code);
    let tenant = call.tenant_of(&code, Purpose::Code).await?;
    let caller = call.optional_session().await?;
    let proof = pkce::proof(body.code_verifier.as_deref());
    Ok(Data(tenant.redeem(&call.context(), &code, proof, caller.as_ref()).await?.into()))
}
