//! The protocol of the SCIM endpoints: tokens of directories, and the error format of RFC 7644.

use std::sync::Arc;

use futures::future::BoxFuture;
use janua_base::ids::OrganizationId;
use janua_base::secret::Secret;
use janua_http::app::App;
use janua_http::caller::{Caller, Client, ClientRequest};
use janua_http::endpoint::Endpoint;
use janua_http::endpoint::protocol::{ClientScheme, Protocol};
use janua_http::error::{Code, Error};
use janua_http::limits::key::{Key, Network};
use janua_http::openapi;
use janua_http::request::input::Schemas;
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::Response;
use janua_provisioning_actors::scim::{SERVICE_PATH, ScimCaller};
use janua_provisioning_state::scim::ScimToken;
use janua_state::frame::authorization::Principal;
use utoipa::openapi::{ContentBuilder, ResponseBuilder};

use super::{MEDIA_TYPE, error};

/// The protocol of the endpoints for directories.
pub struct ScimProtocol;

impl Protocol for ScimProtocol {
    fn name(&self) -> &'static str {
        "scim"
    }

    fn prefix(&self) -> Option<&'static str> {
        Some(SERVICE_PATH)
    }

    fn ignores_path_case(&self) -> bool {
        true
    }

    fn authenticate<'a>(&self, request: ClientRequest<'a>) -> BoxFuture<'a, Result<Caller, Error>> {
        Box::pin(authenticate(request))
    }

    /// A response contains the present state of a resource, which needs the permission.
    fn allows_retry_without_permission(&self) -> bool {
        false
    }

    fn error_response(
        &self,
        _: &App,
        _: Option<&Endpoint>,
        _: &RequestHead,
        error: Error,
    ) -> Response {
        error::response(error)
    }

    fn describe_errors(&self, _: &Endpoint, _: &[Code], schemas: &mut Schemas) -> ResponseBuilder {
        let content = ContentBuilder::new().schema(Some(error::schema(schemas)));
        ResponseBuilder::new().content(MEDIA_TYPE, content.build())
    }

    fn client_scheme(&self) -> Option<ClientScheme> {
        Some(ClientScheme {
            name: "scimToken",
            credential: "the SCIM token of an organization",
            scheme: openapi::bearer("The SCIM token of an organization, scim_…", None),
        })
    }
}

/// Authenticates a request. Directories can send only a bearer token, so a secret key may be one too.
async fn authenticate(mut request: ClientRequest<'_>) -> Result<Caller, Error> {
    match request.claims.bearer {
        Some(token) if token.starts_with("scim_") => {
            let caller = ScimCaller::find(request.app.runtime()?, &Secret::given(token)).await?;
            let caller = caller.ok_or_else(Error::invalid_token)?;
            request.accept(caller.tenant.clone(), Arc::new(DirectoryClient(caller))).await
        }
        Some(token) if token.starts_with("jsk_") => {
            (request.claims.api_key, request.claims.bearer) = (Some(token), None);
            request.authenticate_without_client().await
        }
        _ => request.authenticate_without_client().await,
    }
}

/// The directory of an organization, with any of its tokens.
struct DirectoryClient(ScimCaller);

impl Client for DirectoryClient {
    fn name(&self) -> String {
        format!("scim {}", self.0.organization)
    }

    fn rate_limit_key(&self, _: Network) -> Key {
        Key::Client(*self.0.organization.as_bytes())
    }

    fn principal(&self) -> Principal {
        ScimToken::holder(self.0.token)
    }

    fn organization(&self) -> Option<OrganizationId> {
        Some(self.0.organization)
    }

    /// Records the request for the page of a setup link. The query is omitted, because it contains
    /// personal data.
    fn observe(
        &self,
        request: &RequestHead,
        result: Result<&Response, &Error>,
    ) -> BoxFuture<'_, ()> {
        let (status, reason) = match result {
            Ok(response) => (response.status(), None),
            Err(error) => (error::status(error), Some(error.in_one_line())),
        };
        let text = format!("{} {}", request.method, request.uri.path());
        let is_change = !request.method.is_safe() && !text.ends_with("/.search");
        Box::pin(async move {
            if is_change {
                self.0.report_change(&text, status.as_u16(), reason.as_deref()).await;
            }
            self.0.record_request(text, status.as_u16(), reason).await;
        })
    }
}
