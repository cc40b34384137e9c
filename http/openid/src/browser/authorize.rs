//! The authorization endpoint (OpenID Connect Core §3.1.2).

use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Raw;
use janua_openid_actors::{ErrorCode, OAuthError, Provider};
use janua_openid_state::Client;
use janua_pages::hosted_flow::parameter;

use super::departure::{Arrival, Departure};
use super::interaction::Interaction;
use super::views::{self, Subject};
use super::{FormText, first_page};
use crate::authorization_parameters::{self, PUSHED_PREFIX, invalid};
use crate::parameters::check_length;
use crate::protocol;

const PATH: &str = "/tenants/{tenantId}/oauth/authorize";
const REGISTRATIONS: &str = "/tenants/{tenantId}/oauth/registrations";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Api, by_query),
        post(PATH, Access::Public, Limit::Api, by_form).with_impersonation(true),
        get(REGISTRATIONS, Access::Public, Limit::Api, register_by_query),
        post(REGISTRATIONS, Access::Public, Limit::Api, register_by_form),
    ]
}

async fn by_query(call: Call, _: Empty) -> Result<Raw, Error> {
    start(&call, &call.query, Arrival::Navigation, false).await
}

async fn by_form(call: Call, FormText(text): FormText) -> Result<Raw, Error> {
    start(&call, &text, Arrival::ForeignForm, false).await
}

async fn register_by_query(call: Call, _: Empty) -> Result<Raw, Error> {
    start(&call, &call.query, Arrival::Navigation, true).await
}

async fn register_by_form(call: Call, FormText(text): FormText) -> Result<Raw, Error> {
    start(&call, &text, Arrival::ForeignForm, true).await
}

/// The parameters of a request: those that the browser has sent, or those of a pushed request.
struct Source {
    text: String,
    pushed: Option<String>,
}

async fn start(call: &Call, sent: &str, arrival: Arrival, is_sign_up: bool) -> Result<Raw, Error> {
    let provider = protocol::provider(call)?;
    let mut subject = Subject {
        client_name: None,
        client_id: parameter(sent, "client_id"),
        redirect_uri: parameter(sent, "redirect_uri"),
    };
    let trusted = async {
        let id =
            subject.client_id.as_deref().ok_or_else(|| invalid("Send client_id exactly once"))?;
        check_length("client_id", id)?;
        let client = provider.client(id).await?;
        subject.client_name = Some(client.settings.name.clone());
        let source = source(call, &provider, &client, sent).await?;
        let callback = authorization_parameters::callback(&provider, &client, &source.text)?;
        Ok::<_, OAuthError>((client, source, callback))
    };
    // Invariant: errors are shown on a page until the client and its redirect URI are verified. Redirecting
    // them earlier would make this endpoint an open redirect (RFC 6749 §4.1.2.1).
    let (client, Source { text, pushed }, callback) = match trusted.await {
        Ok(trusted) => trusted,
        Err(error) => return views::problem(&first_page(call, sent).await?, subject, error),
    };
    let page = first_page(call, &text).await?;
    let lacks_push = client.settings.requires_par && pushed.is_none();
    let parsed =
        authorization_parameters::parse(&provider, &client, &text, callback.clone(), pushed);
    let error = match parsed.await {
        Ok(_) if lacks_push => {
            invalid("This client must push its requests; send the request_uri from /par")
        }
        Ok(request) if is_sign_up && request.prompt.none => {
            invalid("prompt=none allows no sign-up")
        }
        Ok(mut request) => {
            request.prompt.create |= is_sign_up;
            return Interaction::start(call, page, client, request, arrival).await;
        }
        Err(error) => error,
    };
    let departure = Departure::new(&client, &callback).with_result(&provider, Err(error))?;
    departure.send(page, call.session().ok(), arrival).await
}

async fn source(
    call: &Call,
    provider: &Provider,
    client: &Client,
    sent: &str,
) -> Result<Source, OAuthError> {
    let request_uri = parameter(sent, "request_uri");
    let Some(secret) = request_uri.as_deref().and_then(|uri| uri.strip_prefix(PUSHED_PREFIX))
    else {
        return Ok(Source { text: sent.into(), pushed: None });
    };
    let context = call.context().for_step();
    match provider.open_pushed_request(&context, client, &Secret::given(secret)).await? {
        Some(text) => Ok(Source { text, pushed: Some(secret.into()) }),
        None => Err(OAuthError::new(
            ErrorCode::InvalidRequestUri,
            "request_uri has expired, was used, or belongs to another client; push the request again",
        )),
    }
}
