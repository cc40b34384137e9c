//! Protocols of endpoints: credentials, error format and media type.
//!
//! The crate of an endpoint defines its protocol, and the endpoint declares it with
//! [`Endpoint::with_protocol`]. The pipeline calls the protocol and names none. The media types of
//! other bodies belong to the `Input` and `Output` types of the handler.

use futures::future::BoxFuture;
use http::request::Parts;
use http::{HeaderMap, Method};
use janua_base::ids::TenantId;
use janua_base::secret::Secret;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::schema::OneOfBuilder;
use utoipa::openapi::security::SecurityScheme;
use utoipa::openapi::{Ref, RefOr, ResponseBuilder, Schema};

use crate::app::App;
use crate::caller::{Caller, ClientRequest};
use crate::endpoint::Endpoint;
use crate::error::{Code, Error};
use crate::request::client_address::ForwardedFor;
use crate::request::input::{JSON, Schemas};
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// Conventions that a group of endpoints shares. The default methods implement [`Rest`].
pub trait Protocol: Sync {
    /// Returns the unique name of the protocol.
    fn name(&self) -> &'static str;

    /// Returns the path prefix of the protocol. Unknown paths and methods below it result in errors
    /// of this protocol.
    fn prefix(&self) -> Option<&'static str> {
        None
    }

    /// True if a path belongs to the protocol, whether it has a route or not.
    fn contains_path(&self, path: &str) -> bool {
        self.prefix().is_some_and(|prefix| path.starts_with(prefix))
    }

    /// Returns the path below `/tenants/ID` for a path below a tenant's `issuerPath`, if they differ.
    fn resolve_alias(&self, _method: &Method, _path: &str) -> Option<String> {
        None
    }

    /// Returns the headers that pages of all origins may read, if the protocol is open to them regardless of the tenant.
    fn exposed_to_all_origins(&self) -> Option<&'static str> {
        None
    }

    /// True if a page of an origin may also send credentials to a path of such a protocol.
    fn allows_credentials<'a>(
        &self,
        _app: &'a App,
        _path: &'a str,
        _origin: &'a str,
    ) -> BoxFuture<'a, Result<bool, Error>> {
        Box::pin(async { Ok(false) })
    }

    /// True if the fixed segments of paths below the prefix match in any case.
    fn ignores_path_case(&self) -> bool {
        false
    }

    /// True if pages of other origins may read responses below the prefix, as the tenant permits.
    fn allows_cross_origin(&self) -> bool {
        true
    }

    /// True if people open the endpoints in a browser. They are then redirected to `localhost`.
    fn serves_pages(&self) -> bool {
        false
    }

    /// True if scripts of this server's origin may fetch the pages. Otherwise browsers may only navigate to them.
    fn serves_scripts(&self) -> bool {
        true
    }

    /// True if a request with any method reaches [`Self::prepare`] of the `GET` endpoint, which can rewrite the method.
    fn takes_every_method(&self) -> bool {
        false
    }

    /// Rewrites the head of a request, for example to convert a parameter into a header. It runs
    /// once, on the node that receives the request from the client.
    fn prepare(&self, _endpoint: &Endpoint, _head: &mut Parts, _: ForwardedFor) {}

    /// Rewrites the headers of each response, just before the client receives them.
    fn finish(&self, _headers: &mut HeaderMap) {}

    /// False if a [token check](Endpoint::token_check) acts on the value of a header that the key of its cache omits.
    fn allows_cached_response(&self, _headers: &HeaderMap) -> bool {
        true
    }

    /// Returns the cookie of a browser's session in a tenant, if the protocol accepts one in place of an access token.
    fn session_cookie(
        &self,
        _app: &App,
        _headers: &HeaderMap,
        _tenant: &TenantId,
    ) -> Option<Secret> {
        None
    }

    /// True if [`Self::authenticate`] needs the body of the request.
    fn has_credentials_in_body(&self) -> bool {
        false
    }

    /// Authenticates a request to an endpoint with `Access::Client` or `Access::ClientOr`.
    fn authenticate<'a>(&self, request: ClientRequest<'a>) -> BoxFuture<'a, Result<Caller, Error>> {
        Box::pin(request.authenticate_without_client())
    }

    /// True if a retried request receives its recorded response after the caller has lost the
    /// permission. The first attempt may have removed that permission.
    fn allows_retry_without_permission(&self) -> bool {
        true
    }

    /// True if this protocol formats the errors of an endpoint that declares another protocol.
    fn formats_errors_of(&self, _endpoint: &Endpoint) -> bool {
        false
    }

    /// True if this protocol formats the error of a request that matches no route and no other protocol.
    fn formats_unknown_paths(&self) -> bool {
        false
    }

    /// Creates the response for an error. `endpoint` is `None` if the request has matched no route.
    fn error_response(
        &self,
        _: &App,
        _endpoint: Option<&Endpoint>,
        _request: &RequestHead,
        error: Error,
    ) -> Response {
        error.into_response()
    }

    /// Creates the page for an unknown host and for a proxy that replaces `Host`, for endpoints of all protocols.
    fn replaced_host_page(&self, _request: &RequestHead) -> Option<Response> {
        None
    }

    /// Describes the error response for `codes` in OpenAPI. All codes have the same status.
    fn describe_errors(
        &self,
        endpoint: &Endpoint,
        codes: &[Code],
        schemas: &mut Schemas,
    ) -> ResponseBuilder {
        error_envelope(endpoint, codes, schemas)
    }

    /// Describes the credential of the protocol's clients in OpenAPI.
    fn client_scheme(&self) -> Option<ClientScheme> {
        None
    }
}

/// Credential of the clients of a protocol in the API documents.
pub struct ClientScheme {
    /// Name of the security scheme.
    pub name: &'static str,
    /// Noun phrase for the description of an operation: "the secret of a client".
    pub credential: &'static str,
    pub scheme: SecurityScheme,
}

/// Describes the JSON envelope for error codes that have the same status.
pub fn error_envelope(
    endpoint: &Endpoint,
    codes: &[Code],
    schemas: &mut Schemas,
) -> ResponseBuilder {
    let mut schema: RefOr<Schema> = Ref::from_schema_name("Error").into();
    let status = codes.first().map(|code| code.status());
    if let Some(own) = endpoint.contents.iter().find(|content| Some(content.status) == status) {
        let either = OneOfBuilder::new().item((own.schema)(schemas)).item(schema);
        schema = Schema::OneOf(either.build()).into();
    }
    let examples = codes.iter().map(|code| {
        let example = Ref::new(format!("#/components/examples/{}", code.as_str()));
        (code.as_str(), RefOr::Ref(example))
    });
    let content = ContentBuilder::new().schema(Some(schema)).examples_from_iter(examples);
    ResponseBuilder::new().content(JSON, content.build())
}

/// The default protocol: API keys and access tokens in headers, and errors in the JSON envelope.
pub struct Rest;

impl Protocol for Rest {
    fn name(&self) -> &'static str {
        "rest"
    }
}

/// The protocols that the endpoints declare.
pub(crate) struct Protocols(Vec<&'static dyn Protocol>);

impl Protocols {
    pub fn of(endpoints: &[Endpoint]) -> Self {
        let mut protocols: Vec<_> = endpoints.iter().map(|endpoint| endpoint.protocol).collect();
        protocols.sort_by_key(|protocol| protocol.name());
        protocols.dedup_by_key(|protocol| protocol.name());
        Self(protocols)
    }

    pub fn iter(&self) -> impl Iterator<Item = &'static dyn Protocol> {
        self.0.iter().copied()
    }

    /// Returns the protocol that contains a path.
    pub fn at(&self, path: &str) -> &'static dyn Protocol {
        self.iter().find(|protocol| protocol.contains_path(path)).unwrap_or(&Rest)
    }

    /// Returns the protocol that formats the errors of an endpoint.
    pub fn for_errors_of(&self, endpoint: &Endpoint) -> &'static dyn Protocol {
        let other = self.iter().find(|protocol| protocol.formats_errors_of(endpoint));
        other.unwrap_or(endpoint.protocol)
    }

    /// Creates the response for an error, in the protocol of the endpoint or else of the path.
    pub fn error_response(
        &self,
        app: &App,
        endpoint: Option<&Endpoint>,
        request: &RequestHead,
        error: Error,
    ) -> Response {
        let protocol = match endpoint {
            Some(endpoint) => self.for_errors_of(endpoint),
            None => {
                let path = request.uri.path();
                let own = self.iter().find(|protocol| protocol.contains_path(path));
                own.or_else(|| self.iter().find(|it| it.formats_unknown_paths())).unwrap_or(&Rest)
            }
        };
        protocol.error_response(app, endpoint, request, error)
    }
}
