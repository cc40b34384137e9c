//! Declaration of endpoints. Path, access, limit, types and handler are declared in one place. The
//! router, the rate limits, the OpenAPI document and the contract tests derive from it.
//!
//! ```ignore
//! post("/auth/login", Access::Public, Limit::Authentication, log_in)
//!     .describes("Authenticate with email and password")
//!     .errors(&[Code::InvalidCredentials, Code::AccountLocked])
//! ```
//!
//! A handler is `async fn(Call, I) -> Result<O, Error>`. `I` is the type of the body (`Json<T>`,
//! `Empty`). `O` is the type of the response (`Data<T>`, `Created<T>`, `Done`, …).

mod codes;
mod methods;
mod policy;
pub mod protocol;
pub mod router;
pub mod single_sign_on;

use std::future::Future;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::{self, BoxFuture, FutureExt};
use http::{HeaderMap, Method, StatusCode};
use janua_actors::session::Usage;
use janua_actors::tenant::TenantRef;
use janua_base::ids::TenantNumber;
use utoipa::openapi::schema::Object;
use utoipa::openapi::{RefOr, Schema};

pub use self::methods::{delete, get, patch, post, put};
pub use self::policy::Access;
use crate::call::Call;
use crate::endpoint::protocol::{Protocol, Rest};
use crate::endpoint::single_sign_on::FindSelector;
use crate::error::{Code, Error};
pub use crate::limits::Limit;
use crate::limits::visitors::CountedFor;
use crate::request::input::{Empty, Input, Schemas};
use crate::response::output::{Output, Response};
use crate::settings::Settings;
use crate::telemetry::observe::RouteMetrics;

/// Path prefix of the console.
pub const CONSOLE_PREFIX: &str = "/console/";

/// Content of a response without the JSON envelope.
pub struct Content {
    /// The status of the response.
    pub status: StatusCode,
    /// The media type, without parameters.
    pub media_type: &'static str,
    /// Returns the OpenAPI schema and adds the schemas that it references.
    pub schema: fn(&mut Schemas) -> RefOr<Schema>,
}

/// Size in bytes from which a body is decoded off the runtime's threads.
const LARGE_BODY: usize = 64 * 1024;

type PendingResponse = BoxFuture<'static, Result<Response, Error>>;

/// Decodes the input of a request, and returns the future of its handler. Each endpoint compiles only this part.
type Handler = Arc<dyn Fn(Call, &[u8]) -> Result<PendingResponse, Error> + Send + Sync>;

/// Returns true if a request with these headers and this body changes nothing.
pub type IsRead = fn(&HeaderMap, &[u8]) -> bool;

/// A declared endpoint.
pub struct Endpoint {
    /// The HTTP method.
    pub method: Method,
    /// The path, with parameters in braces: `/sessions/{sessionId}`.
    pub path: &'static str,
    /// The access level.
    pub access: Access,
    /// The rate limit.
    pub limit: Limit,
    /// The protocol: credentials and error format.
    pub protocol: &'static dyn Protocol,
    /// The summary in the API documents, one line.
    pub summary: &'static str,
    /// Error codes of the endpoint itself. Its access level, limit and body add further codes.
    pub errors: Vec<Code>,
    /// Responses without the JSON envelope.
    pub contents: Vec<Content>,
    /// Statuses of responses without a body.
    pub statuses_without_body: Vec<StatusCode>,
    /// Returns the OpenAPI description of the body, if the endpoint has one.
    pub input: crate::request::input::Describe,
    /// Example of a body that the handler takes as untyped JSON.
    pub example: Option<serde_json::Value>,
    /// True if the API documents contain the endpoint.
    pub is_documented: bool,
    /// Returns the schema of the query parameters.
    pub query: fn(&mut Schemas) -> Option<Object>,
    /// Returns the OpenAPI description of the response.
    pub output: crate::response::output::Describe,
    /// True if the endpoint reads a body.
    pub takes_body: bool,
    /// True if the endpoint consumes a single-use token although it is a `GET`.
    pub consumes_token: bool,
    /// True for the start and the callback of an external login.
    pub uses_flow_cookie: bool,
    /// True if servers fetch the endpoint, although its protocol serves pages.
    pub serves_backends: bool,
    /// True if the operation is idempotent, so that it needs no idempotency record.
    pub idempotent: bool,
    /// True if a restricted session may call the endpoint although it selects no organization.
    pub allows_restricted_session: bool,
    /// True if an impersonated session may call the endpoint. It is the default only for a `GET` that changes nothing.
    pub allows_impersonation: bool,
    /// True if an administrator needs a recent login. It is the default for everything but reads.
    pub needs_recent_login: bool,
    /// The effect of a request on the activity of its session.
    pub usage: Usage,
    /// The function that recognizes the requests that change nothing, unless the method says so.
    is_read: Option<IsRead>,
    /// True if a response may be cached.
    pub is_token_check: bool,
    /// True if only [`Listener::Internal`](crate::app::Listener::Internal) serves the endpoint.
    pub is_internal: bool,
    /// True if the path also matches with a slash at its end.
    pub allows_trailing_slash: bool,
    /// True if a secret in the body identifies the tenant.
    pub tenant_from_body: bool,
    /// The party for which a request with a secret key counts.
    pub(crate) counted_for: CountedFor,
    /// The function that recognizes a login through a connection, if the endpoint also serves other logins.
    pub(crate) find_selector: Option<FindSelector>,
    /// The media types of the body.
    pub media_types: &'static [&'static str],
    /// True if the endpoint reads a body of lines as a stream.
    pub takes_lines: bool,
    /// True if the form contains an encoded document, so that it may have twice the usual size.
    takes_document: bool,
    pub(crate) metrics: RouteMetrics,
    handler: Handler,
}

/// True if a path belongs to the operator or to the console.
pub(crate) fn is_administrative(path: &str) -> bool {
    path.starts_with("/admin/")
        || path.starts_with(CONSOLE_PREFIX)
        || matches!(path, "/console" | "/metrics" | "/health/cluster")
}

impl Endpoint {
    fn new<I, O, F, R>(
        method: Method,
        path: &'static str,
        access: Access,
        limit: Limit,
        handler: F,
    ) -> Self
    where
        I: Input,
        O: Output,
        F: Fn(Call, I) -> R + Copy + Send + Sync + 'static,
        R: Future<Output = Result<O, Error>> + Send + 'static,
    {
        let answer = move |call: Call, body: &[u8]| {
            let input = I::decode(&call.raw(), body)?;
            Ok(respond(Box::pin(handler(call, input))))
        };
        let mut endpoint =
            Self::without_input(method, path, access, limit, Arc::new(answer), O::describe);
        endpoint.input = I::describe;
        endpoint.query = I::query;
        endpoint.takes_body = I::TAKES_BODY;
        endpoint.media_types = I::MEDIA_TYPES;
        endpoint.takes_lines = I::TAKES_LINES;
        endpoint
    }

    /// Creates the declaration. It is not generic, so other crates do not compile it again.
    fn without_input(
        method: Method,
        path: &'static str,
        access: Access,
        limit: Limit,
        handler: Handler,
        output: crate::response::output::Describe,
    ) -> Self {
        let metrics = RouteMetrics::new(Some(method.clone()), path);
        Self {
            needs_recent_login: access.allows_administrators() && !method.is_safe(),
            allows_impersonation: method.is_safe(),
            method,
            path,
            access,
            limit,
            protocol: &Rest,
            summary: "",
            errors: Vec::new(),
            contents: Vec::new(),
            statuses_without_body: Vec::new(),
            input: Empty::describe,
            example: None,
            is_documented: true,
            query: Empty::query,
            output,
            takes_body: Empty::TAKES_BODY,
            consumes_token: false,
            uses_flow_cookie: false,
            serves_backends: false,
            idempotent: false,
            allows_restricted_session: false,
            usage: Usage::Activity,
            is_read: None,
            is_token_check: false,
            is_internal: false,
            allows_trailing_slash: false,
            tenant_from_body: false,
            counted_for: CountedFor::Server,
            find_selector: None,
            media_types: Empty::MEDIA_TYPES,
            takes_lines: Empty::TAKES_LINES,
            takes_document: false,
            metrics,
            handler,
        }
    }

    /// Replaces the default protocol, [`Rest`].
    pub fn with_protocol(mut self, protocol: &'static dyn Protocol) -> Self {
        self.protocol = protocol;
        self
    }

    /// Describes a body that the handler takes as untyped JSON.
    pub fn receives(mut self, body: crate::request::input::Describe) -> Self {
        self.input = body;
        self
    }

    /// Sets the example of a body that the handler takes as untyped JSON.
    pub fn with_example(mut self, body: serde_json::Value) -> Self {
        self.example = Some(body);
        self
    }

    /// Sets the summary.
    pub fn describes(mut self, summary: &'static str) -> Self {
        self.summary = summary;
        self
    }

    /// Adds error codes of the use case. The catalogue defines lists of codes that several
    /// endpoints share.
    pub fn errors(mut self, errors: &[Code]) -> Self {
        self.errors.extend(errors);
        self
    }

    /// Marks a `GET` that consumes a single-use token. It is never repeated, and `HEAD` is not
    /// supported.
    pub fn consumes_token(mut self) -> Self {
        self.consumes_token = true;
        self.allows_impersonation = false;
        self
    }

    /// Declares a navigation that sets or reads the cookie of an external login. It needs the host of its tenant.
    pub fn uses_flow_cookie(self) -> Self {
        Self { uses_flow_cookie: true, ..self }
    }

    /// Declares a document among pages. A server may fetch it at any host, such as an internal name of the node.
    pub fn serves_backends(self) -> Self {
        Self { serves_backends: true, ..self }
    }

    /// Marks the operation as idempotent, regardless of its method.
    pub fn idempotent(mut self) -> Self {
        self.idempotent = true;
        self
    }

    /// Declares a `POST` that only reads.
    pub fn reads(self) -> Self {
        Self { idempotent: true, needs_recent_login: false, ..self.reads_if(|_, _| true) }
    }

    /// Declares a `POST` of which some requests only read.
    pub fn reads_if(self, is_read: IsRead) -> Self {
        Self { is_read: Some(is_read), ..self }
    }

    /// Replaces the default of [`Self::needs_recent_login`].
    pub fn with_recent_login(self, needs_recent_login: bool) -> Self {
        Self { needs_recent_login, ..self }
    }

    /// Replaces the default of [`Self::allows_impersonation`]. Each command has its own permission for such sessions.
    pub fn with_impersonation(self, allows_impersonation: bool) -> Self {
        Self { allows_impersonation, ..self }
    }

    /// Declares that a request is no activity of its session.
    pub fn without_activity(self) -> Self {
        Self { usage: Usage::Passive, ..self }
    }

    /// Admits the session of a guest that is restricted to one organization. The handler reveals nothing about others.
    pub fn allows_restricted_session(mut self) -> Self {
        self.allows_restricted_session = true;
        self
    }

    /// Caches a success. The handler only reads its tenant's records and the headers of
    /// `checks/key.rs`. It may run twice, or not at all.
    pub fn token_check(self) -> Self {
        Self { is_token_check: true, ..self.reads_if(|_, _| true) }
    }

    /// Declares the party for which the requests count.
    pub fn counted_for(mut self, counted_for: CountedFor) -> Self {
        self.counted_for = counted_for;
        self
    }

    /// Reserves the endpoint for calls within the process.
    pub fn internal(self) -> Self {
        Self { is_internal: true, ..self }
    }

    /// Accepts a slash at the end of the path. By default it results in 404, because it usually means
    /// that an id is missing.
    pub fn allows_trailing_slash(mut self) -> Self {
        self.allows_trailing_slash = true;
        self
    }

    /// Declares that a secret in the body identifies the tenant.
    pub fn tenant_from_body(mut self) -> Self {
        self.tenant_from_body = true;
        self
    }

    /// Doubles the size limit of the body. Base64 and percent-encoding make a document in a form much larger.
    pub fn takes_document(self) -> Self {
        Self { takes_document: true, ..self }
    }

    /// Returns the size limit of the body in bytes.
    pub(crate) fn max_body(&self, settings: &Settings) -> usize {
        settings.sizes.body.saturating_mul(if self.takes_document { 2 } else { 1 })
    }

    /// Declares a response without the JSON envelope. Call it once for each status and media type.
    pub fn sends(
        mut self,
        status: StatusCode,
        media_type: &'static str,
        schema: fn(&mut Schemas) -> RefOr<Schema>,
    ) -> Self {
        self.contents.push(Content { status, media_type, schema });
        self
    }

    /// Declares a status of responses without a body.
    pub fn answers(mut self, status: StatusCode) -> Self {
        self.statuses_without_body.push(status);
        self
    }

    /// True if a request may change data.
    pub fn changes(&self) -> bool {
        self.consumes_token || !self.method.is_safe()
    }

    /// Returns the function that selects the requests for a replica; `None` if the leader answers all.
    ///
    /// Decision: the operator's endpoints stay at the leader, because they report on work in its memory, such as backups.
    pub fn reads_at_replica(&self) -> Option<IsRead> {
        let is_read = if self.changes() { self.is_read? } else { |_: &HeaderMap, _: &[u8]| true };
        (!self.is_administrative()).then_some(is_read)
    }

    /// True if a second run of a request could repeat an effect, or see that of the first run. A navigation may write
    /// although it is a `GET`, such as a logout. An import continues on its node anyway, because its body arrives once.
    pub(crate) fn runs_once(&self) -> bool {
        (self.changes() || self.is_navigation())
            && !self.idempotent
            && !self.is_token_check
            && !self.takes_lines
    }

    /// True if a browser opens the endpoint with the cookies of a tenant.
    pub(crate) fn is_navigation(&self) -> bool {
        (self.uses_flow_cookie || self.protocol.serves_pages())
            && self.access != Access::Service
            && !self.is_of_console()
            && !self.is_internal
    }

    /// True if the endpoint belongs on the separate admin listener, if one is configured.
    pub fn is_administrative(&self) -> bool {
        is_administrative(self.path)
    }

    /// True for the pages and files of the console.
    pub fn is_of_console(&self) -> bool {
        self.path.starts_with(CONSOLE_PREFIX) || self.path == "/console"
    }

    /// True if a request whose headers name no tenant reaches the default one.
    pub(crate) fn may_use_default_tenant(&self) -> bool {
        self.access.has_tenant()
            && !self.tenant_from_body
            && !self.path.contains("{tenantId}")
            && !is_administrative(self.path)
    }

    /// True if the endpoint reports the health of the node.
    pub fn is_health_check(&self) -> bool {
        self.path.starts_with("/health/")
    }

    /// True if the endpoint manages a tenant. Its callers are the tenant's servers, and the
    /// operator on behalf of the tenant.
    pub fn is_tenant_scoped(&self) -> bool {
        self.access.allows_servers()
    }

    pub(crate) fn handle(
        &self,
        call: Call,
        body: Bytes,
    ) -> impl Future<Output = Result<Response, Error>> + use<> {
        let (party, parent) = call.payer();
        janua_actors::request::payer::scope(
            party,
            parent,
            if body.len() < LARGE_BODY {
                (self.handler)(call, &body).unwrap_or_else(|error| future::err(error).boxed())
            } else {
                handle_large_body(self.handler.clone(), call, body).boxed()
            },
        )
    }
}

/// Converts the output of a handler. Endpoints with the same output share this code.
fn respond<O: Output>(output: BoxFuture<'static, Result<O, Error>>) -> PendingResponse {
    Box::pin(async { output.await?.respond() })
}

async fn handle_large_body(handler: Handler, call: Call, body: Bytes) -> Result<Response, Error> {
    let app = call.app.clone();
    let tenant = call.caller.tenant.as_ref().map_or(TenantNumber::DEFAULT, TenantRef::number);
    let organization = call.authorization.organization;
    let decode = move || handler(call, &body);
    let response = match app.runtime().ok() {
        Some(runtime) => runtime.decode_large_body(tenant, organization, decode).await?,
        None => decode(),
    };
    response?.await
}
