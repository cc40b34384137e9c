//! Parameters of an authorization request, from a query, a form or a pushed request.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::request::pkce;
use janua_base::ids::UserId;
use janua_base::pkce::Challenge;
use janua_http::types::fields::is_provider_name;
use janua_openid_actors::{
    ACR_MFA, ACR_SINGLE, ActionRequest, AuthorizationRequest, Callback, CodeRequest, ErrorCode,
    LoginRequirements, OAuthError, Prompt, Provider, ResponseMode, Target, claimed_text,
};
use janua_openid_state::{Client, GrantType};
use janua_pages::hosted_flow::parameter;

use crate::parameters::{Parameters, check_length};

/// Prefix of the `request_uri` of a pushed request (RFC 9126 §2.2).
pub(crate) const PUSHED_PREFIX: &str = "urn:ietf:params:oauth:request_uri:";

/// The parameters that have an effect, except `client_id` and `request_uri`.
pub(crate) const NAMES: [&str; 21] = [
    "response_type",
    "response_mode",
    "redirect_uri",
    "state",
    "nonce",
    "code_challenge",
    "code_challenge_method",
    "scope",
    "resource",
    "audience",
    "prompt",
    "max_age",
    "id_token_hint",
    "login_hint",
    "ui_locales",
    "acr_values",
    "organization",
    "request",
    "dpop_jkt",
    "kc_action",
    "kc_idp_hint",
];

/// Returns the destination of the response. An error of this function must not cause a redirect.
pub(crate) fn callback(
    provider: &Provider,
    client: &Client,
    text: &str,
) -> Result<Callback, OAuthError> {
    let redirect_uri = parameter(text, "redirect_uri");
    let redirect_uri = redirect_uri.ok_or_else(|| invalid("Send redirect_uri exactly once"))?;
    check_length("redirect_uri", &redirect_uri)?;
    // A request with an object always fails. The unverified object selects only the delivery of that error.
    let object = parameter(text, "request").filter(|it| check_length("request", it).is_ok());
    let modes = [
        object.and_then(|it| claimed_text(&it, "response_mode")),
        parameter(text, "response_mode"),
    ];
    let mode = modes.iter().flatten().find_map(|name| ResponseMode::parse(name));
    let state = parameter(text, "state").filter(|state| check_length("state", state).is_ok());
    let callback = Callback { redirect_uri, state, mode: mode.unwrap_or(ResponseMode::Query) };
    if let Err(reason) = provider.check_callback(client, &callback) {
        provider.remember_refused_uri(client, &callback.redirect_uri);
        return Err(invalid(reason));
    }
    Ok(callback)
}

/// Validates a request. `pushed` is its secret, if it comes from `/par`.
pub(crate) async fn parse(
    provider: &Provider,
    client: &Client,
    text: &str,
    callback: Callback,
    pushed: Option<String>,
) -> Result<AuthorizationRequest, OAuthError> {
    let parameters = Parameters::parse(text.as_bytes())?;
    check_protocol(client, &parameters)?;
    let owned = |name| parameters.get(name).map(str::to_owned);
    let challenge = challenge(client, &parameters)?;
    let (prompt, prompts_login) = prompt(&parameters)?;
    let max_age = max_age(&parameters)?;
    let access = provider.access(client, parameters.get("scope"), parameters.resource()?).await?;
    let login = LoginRequirements {
        max_age: if prompts_login { Some(Duration::ZERO) } else { max_age },
        user: hinted_user(provider, client, &parameters).await?,
        wants_second_factor: words(&parameters, "acr_values").any(|value| value == ACR_MFA),
        accepts_single_factor: words(&parameters, "acr_values").any(|value| value == ACR_SINGLE),
    };
    let nonce = owned("nonce");
    let dpop_key = owned("dpop_jkt");
    Ok(AuthorizationRequest {
        client_id: client.client_id(),
        access,
        organization: owned("organization"),
        login,
        prompt,
        started: provider.now(),
        has_shown_page: false,
        target: Target::Code(Box::new(CodeRequest {
            callback,
            challenge,
            nonce,
            dpop_key,
            pushed,
        })),
        provider_hint: owned("kc_idp_hint").filter(|name| is_provider_name(name)),
        action: parameters.get("kc_action").map(ActionRequest::new),
    })
}

/// Rejects the flows and features that the provider or the client does not have.
fn check_protocol(client: &Client, parameters: &Parameters) -> Result<(), OAuthError> {
    if parameters.get("request").is_some() {
        let reason = "Request objects are not supported; send plain parameters";
        return Err(OAuthError::new(ErrorCode::RequestNotSupported, reason));
    }
    if parameters.get("request_uri").is_some() {
        let reason = "request_uri must come from the endpoint for pushed authorization requests";
        return Err(OAuthError::new(ErrorCode::RequestUriNotSupported, reason));
    }
    if parameters.required("response_type")? != "code" {
        return Err(OAuthError::new(
            ErrorCode::UnsupportedResponseType,
            "response_type must be code",
        ));
    }
    if parameters.get("response_mode").is_some_and(|name| ResponseMode::parse(name).is_none()) {
        return Err(invalid("response_mode must be query, fragment or form_post"));
    }
    if !client.allows(GrantType::AuthorizationCode) {
        let reason = "Add authorization_code to the grant types of the client";
        return Err(OAuthError::new(ErrorCode::UnauthorizedClient, reason));
    }
    Ok(())
}

fn challenge(client: &Client, parameters: &Parameters) -> Result<Option<Challenge>, OAuthError> {
    match pkce::challenge(parameters.get("code_challenge"), parameters.get("code_challenge_method"))
    {
        Ok(None) if client.needs_pkce() => Err(invalid(
            "This client needs PKCE; send code_challenge with code_challenge_method=S256",
        )),
        Err(RequestError::Rejected(_, details)) if !details.is_empty() => {
            Err(invalid(format!("{} {}", details[0].field, details[0].message)))
        }
        challenge => Ok(challenge?),
    }
}

/// Parses `prompt`. The second result is true if it contains `login`.
fn prompt(parameters: &Parameters) -> Result<(Prompt, bool), OAuthError> {
    let mut prompt = Prompt::default();
    let mut login = false;
    for value in words(parameters, "prompt") {
        match value {
            "none" => prompt.none = true,
            "login" => login = true,
            "consent" => prompt.consent = true,
            "select_account" => prompt.select_account = true,
            "create" => prompt.create = true,
            _ => {
                return Err(invalid(
                    "prompt may contain only none, login, consent, select_account and create",
                ));
            }
        }
    }
    if prompt.none && words(parameters, "prompt").any(|value| value != "none") {
        return Err(invalid("prompt=none cannot be combined with another value"));
    }
    Ok((prompt, login))
}

fn max_age(parameters: &Parameters) -> Result<Option<Duration>, OAuthError> {
    let seconds = parameters.get("max_age").map(str::parse).transpose();
    let seconds =
        seconds.map_err(|_| invalid("max_age must be a whole number of seconds, at least 0"))?;
    Ok(seconds.map(Duration::from_secs))
}

async fn hinted_user(
    provider: &Provider,
    client: &Client,
    parameters: &Parameters,
) -> Result<Option<UserId>, OAuthError> {
    let Some(token) = parameters.get("id_token_hint") else { return Ok(None) };
    match provider.id_token_hint(token).await? {
        Some(hint) if hint.client_id == client.client_id() => Ok(Some(hint.user)),
        _ => Err(invalid(
            "id_token_hint must be an ID token that this client has received under its current grant",
        )),
    }
}

fn words<'a>(parameters: &'a Parameters, name: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    parameters.get(name).unwrap_or_default().split_ascii_whitespace()
}

/// Creates the error `invalid_request`.
pub(crate) fn invalid(reason: impl Into<String>) -> OAuthError {
    OAuthError::new(ErrorCode::InvalidRequest, reason.into())
}
