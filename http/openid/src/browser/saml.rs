//! The endpoints of the SAML identity provider. A valid request continues like one of OpenID.

use http::HeaderValue;
use http::header::CONTENT_TYPE;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::{Raw, Response};
use janua_openid_actors::{AuthorizationRequest, OAuthError, Provider, SamlPurpose};
use janua_openid_state::Client;

use super::departure::Arrival;
use super::interaction::Interaction;
use super::logout::{self, LogoutRequest};
use super::views::{self, Subject};
use super::{FormText, first_page};
use crate::protocol;

const PATH: &str = "/tenants/{tenantId}/saml";

/// The media type of metadata (SAML Metadata §4.1.1).
const METADATA: HeaderValue = HeaderValue::from_static("application/samlmetadata+xml");

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Revocation, by_query),
        // The form of another site has no cookie, so a whole office shares the limit of its IP address.
        post(PATH, Access::Public, Limit::SingleSignOn, by_form).with_impersonation(true),
        get("/tenants/{tenantId}/saml/start/{clientId}", Access::Public, Limit::Api, start),
        get("/tenants/{tenantId}/saml/clients/{name}", Access::Public, Limit::Api, start_by_name),
        get("/tenants/{tenantId}/saml/metadata", Access::Public, Limit::Api, metadata)
            .serves_backends(),
    ]
}

/// A validated request.
enum Request {
    Login(Box<Client>, AuthorizationRequest),
    Logout(LogoutRequest),
}

async fn metadata(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut response = Response::new(protocol::provider(&call)?.saml_metadata().await?.into());
    response.headers_mut().insert(CONTENT_TYPE, METADATA);
    Ok(Raw(response))
}

async fn start(call: Call, _: Empty) -> Result<Raw, Error> {
    let id: String = call.parameter("clientId")?;
    let found = protocol::provider(&call)?.saml_client(&id).await;
    start_unsolicited(&call, id, found).await
}

async fn start_by_name(call: Call, _: Empty) -> Result<Raw, Error> {
    let name: String = call.parameter("name")?;
    let found = protocol::provider(&call)?.saml_client_named(&name).await;
    start_unsolicited(&call, name, found).await
}

/// Begins a login at the client that the path names.
async fn start_unsolicited(
    call: &Call,
    name: String,
    found: Result<Client, OAuthError>,
) -> Result<Raw, Error> {
    let provider = protocol::provider(call)?;
    let page = first_page(call, &call.query).await?;
    let started = found
        .and_then(|client| Ok((provider.start_unsolicited_login(&client, &call.query)?, client)));
    match started {
        Ok((request, client)) => {
            Interaction::start(call, page, client, request, Arrival::Navigation).await
        }
        Err(error) => {
            views::problem(&page, Subject { client_id: Some(name), ..Subject::default() }, error)
        }
    }
}

async fn by_query(call: Call, _: Empty) -> Result<Raw, Error> {
    receive(&call, &call.query, Arrival::Navigation).await
}

async fn by_form(call: Call, FormText(text): FormText) -> Result<Raw, Error> {
    receive(&call, &text, Arrival::ForeignForm).await
}

async fn receive(call: &Call, sent: &str, arrival: Arrival) -> Result<Raw, Error> {
    logout::limit_without_session(call)?;
    let provider = protocol::provider(call)?;
    let page = first_page(call, sent).await?;
    // Decision: above the rate limit, the request goes to the account page unparsed, because parsing XML is
    // expensive. It may have been a logout, so that page reports the limit and still lets the user sign out.
    if call.require_within_limit().is_err() {
        return page.go_to("/ui/account").map(Raw);
    }
    let mut subject = Subject::default();
    match parse(&provider, sent, &mut subject).await {
        Ok(Request::Login(client, request)) => {
            Interaction::start(call, page, *client, request, arrival).await
        }
        Ok(Request::Logout(request)) => {
            logout::open(call, page, request, arrival == Arrival::ForeignForm).await
        }
        Err(error) => views::problem(&page, subject, error),
    }
}

/// Validates a request. `subject` receives the values for the page of an error.
async fn parse(
    provider: &Provider,
    sent: &str,
    subject: &mut Subject,
) -> Result<Request, OAuthError> {
    let request = provider.read_saml_request(sent.into()).await?;
    subject.client_id = Some(request.issuer.clone());
    let client = provider.saml_sender(&request).await?;
    subject.client_name = Some(client.settings.name.clone());
    match &request.purpose {
        SamlPurpose::Login(login) => {
            subject.redirect_uri.clone_from(&login.acs_url);
            let request = provider.start_saml_login(&client, &request, login).await?;
            Ok(Request::Login(Box::new(client), request))
        }
        SamlPurpose::Logout { session_indexes } => {
            let (sessions, target) =
                provider.start_saml_logout(&client, &request, session_indexes).await?;
            Ok(Request::Logout(LogoutRequest::of_saml(client.id, sessions, target)))
        }
    }
}
