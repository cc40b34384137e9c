//! The UserInfo endpoint (OpenID Connect Core §5.3).

use janua_http::call::Call;
use janua_http::checks::ForUser;
use janua_http::endpoint::{Access, Endpoint, get, post};
use janua_http::error::Error;
use janua_http::request::body::has_media_type;
use janua_http::request::input::{Empty, FORM, Input, JSON, RawRequest};
use janua_http::response::output::Raw;
use janua_openid_actors::{ErrorCode, OAuthError};
use serde_json::Value;

use crate::parameters::Parameters;
use crate::protocol::{
    LIMIT, NO_TOKEN, authorization, dpop_proof, oauth_error, provider, respond_with_claims,
};

const PATH: &str = "/tenants/{tenantId}/oauth/userinfo";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let both =
        [get(PATH, Access::Client, LIMIT, by_get), post(PATH, Access::Client, LIMIT, by_post)];
    both.map(Endpoint::token_check).into()
}

/// True if the credential of an endpoint is an access token.
pub(crate) fn takes_access_token(endpoint: &Endpoint) -> bool {
    [PATH, crate::realm::ACCOUNT].contains(&endpoint.path)
}

/// The parameters of a `POST`. Some clients send an empty JSON object beside the header.
struct OptionalForm(Parameters);

impl Input for OptionalForm {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = &[FORM, JSON];

    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        let form = if has_media_type(request.headers, &[FORM]) { body } else { &[] };
        Parameters::decode(request, form).map(Self)
    }
}

async fn by_get(call: Call, _: Empty) -> Result<ForUser<Raw>, Error> {
    respond_with_claims(&claims_by_header(&call, "userinfo").await?)
}

async fn by_post(call: Call, OptionalForm(form): OptionalForm) -> Result<ForUser<Raw>, Error> {
    respond_with_claims(&claims(&call, "POST", "userinfo", form.get("access_token")).await?)
}

/// Returns the claims about the user of a `GET` to an endpoint.
pub(crate) async fn claims_by_header(call: &Call, endpoint: &str) -> Result<Value, Error> {
    claims(call, if call.is_head { "HEAD" } else { "GET" }, endpoint, None).await
}

async fn claims(
    call: &Call,
    method: &str,
    endpoint: &str,
    in_form: Option<&str>,
) -> Result<Value, Error> {
    let invalid = |code, description: &'static str| oauth_error(OAuthError::new(code, description));
    let [bearer, bound] = ["Bearer", "DPoP"].map(|scheme| authorization(&call.headers, scheme));
    let (token, proof) = match (bearer, bound, in_form) {
        (None, None, None) => return Err(NO_TOKEN.into()),
        (Some(token), _, None) | (None, None, Some(token)) => (token, None),
        (None, Some(token), None) => {
            let proof = dpop_proof(call, method, endpoint).map_err(oauth_error)?;
            let missing = || invalid(ErrorCode::InvalidDpopProof, "Send the header DPoP");
            (token, Some(proof.ok_or_else(missing)?))
        }
        _ => return Err(invalid(ErrorCode::InvalidRequest, "Send the access token only once")),
    };
    provider(call)?.userinfo(&call.context(), token, proof).await.map_err(oauth_error)
}
