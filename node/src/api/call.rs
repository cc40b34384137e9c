//! One request to the node's pipeline, in memory.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, Response, Version};
use http_body_util::{BodyExt, Full};
use janua_http::app::Listener;
use janua_http::caller::SESSION;
use janua_http::error::Code;
use janua_http::server::{BoxedBody, Mount};
use percent_encoding::percent_encode_byte;
use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;
use url::form_urlencoded::byte_serialize;

use super::ApiError;

/// The node, the tenant and the authority of calls.
#[derive(Debug, Clone)]
pub(crate) struct Client {
    pub mount: Mount,
    tenant: Option<Arc<str>>,
    /// The value of [`SESSION`], if the calls act as a user.
    session: Option<Arc<str>>,
    /// The organization of the calls that name none.
    organization: Option<Arc<str>>,
    pub address: IpAddr,
}

impl Client {
    /// Creates the operator's client.
    pub fn new(mount: Mount) -> Self {
        let address = Ipv4Addr::LOCALHOST.into();
        Self { mount, tenant: None, session: None, organization: None, address }
    }

    pub fn in_tenant(self, name: &str) -> Self {
        Self { tenant: Some(name.into()), ..self }
    }

    pub fn in_session(self, user: &str, session: &str) -> Self {
        Self { session: Some(format!("{user} {session}").into()), ..self }
    }

    pub fn in_organization(self, id: &str) -> Self {
        Self { organization: Some(id.into()), ..self }
    }

    pub fn at_address(self, address: IpAddr) -> Self {
        Self { address, ..self }
    }

    pub fn call(&self, method: Method, path: &str) -> Call {
        let call = Call {
            client: self.clone(),
            method,
            target: path.into(),
            headers: HeaderMap::new(),
            body: Bytes::new(),
            error: None,
        };
        match &self.organization {
            Some(id) => call.header("x-organization-id", id),
            None => call,
        }
    }

    /// Prepares a call whose path has an id in place of each `{}`.
    ///
    /// Invariant: an id cannot select another endpoint, even if a visitor sends `../api-keys` or `me`. Each
    /// of its bytes is percent-encoded, and the router compares fixed segments before it decodes them.
    pub fn at(&self, method: Method, template: &str, ids: &[&str]) -> Call {
        let encode = |id: &&str| id.bytes().map(percent_encode_byte).collect::<String>();
        let mut ids = ids.iter().map(encode);
        let parts =
            template.split("{}").flat_map(|part| [part.into(), ids.next().unwrap_or_default()]);
        self.call(method, &parts.collect::<String>())
    }
}

/// A request to any endpoint of the REST API; see [`Tenant::call`](super::Tenant::call).
#[derive(Clone)]
#[must_use = "a call does nothing until it is sent"]
pub struct Call {
    pub(super) client: Client,
    pub(super) method: Method,
    target: String,
    headers: HeaderMap,
    body: Bytes,
    /// The first invalid value, which `send` reports.
    error: Option<ApiError>,
}

impl Call {
    /// Adds a parameter to the query, and encodes it.
    pub fn query(mut self, name: &str, value: &str) -> Self {
        self.target.push(if self.target.contains('?') { '&' } else { '?' });
        self.target.extend(byte_serialize(name.as_bytes()));
        self.target.push('=');
        self.target.extend(byte_serialize(value.as_bytes()));
        self
    }

    /// Sets a header, such as `X-Organization-ID` or `Idempotency-Key`. No header changes the tenant or the authority.
    pub fn header(mut self, name: &str, value: &str) -> Self {
        match (HeaderName::try_from(name), HeaderValue::from_str(value)) {
            (Ok(name), Ok(value)) => _ = self.headers.insert(name, value),
            _ => self.fail(format!("The header {name:?} has an invalid name or value")),
        }
        self
    }

    /// Sets a JSON body.
    pub fn json(mut self, body: &impl Serialize) -> Self {
        match serde_json::to_vec(body) {
            Ok(json) => self.body = json.into(),
            Err(error) => self.fail(format!("The body has no JSON form: {error}")),
        }
        self.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        self
    }

    /// Sets a body of another media type, such as `application/x-ndjson`.
    pub fn body(mut self, media_type: &str, body: impl Into<Vec<u8>>) -> Self {
        self.body = body.into().into();
        self.header(CONTENT_TYPE.as_str(), media_type)
    }

    /// Sends the request, and returns `data` of the response, or the whole response if it has none.
    /// [`Value`] accepts any response.
    ///
    /// # Errors
    ///
    /// The endpoint rejects the request. If the response does not fit `T`, the code is `unexpected_response`; a change
    /// has then taken effect.
    pub async fn send<T: DeserializeOwned>(self) -> Result<T, ApiError> {
        let body = self.bytes().await?;
        let mut reply: Value = match &body[..] {
            [] => Value::Null,
            json => serde_json::from_slice(json).map_err(unexpected)?,
        };
        let data = reply.get_mut("data").map(Value::take);
        serde_json::from_value(data.unwrap_or(reply)).map_err(unexpected)
    }

    /// Sends the request, and returns the whole body of the response, such as an export.
    ///
    /// # Errors
    ///
    /// The endpoint rejects the request, or its response breaks off.
    pub async fn bytes(self) -> Result<Vec<u8>, ApiError> {
        collect(self.response().await?.into_body()).await.map(Vec::from)
    }

    /// Sends a request whose reply has no content.
    pub(crate) async fn done(self) -> Result<(), ApiError> {
        self.send::<IgnoredAny>().await.map(drop)
    }

    /// Sends the request, and returns a successful response before its body has arrived.
    pub(crate) async fn response(mut self) -> Result<Response<BoxedBody>, ApiError> {
        let Client { mount, tenant, session, address, .. } = self.client.clone();
        for (name, value) in [("x-tenant-id", tenant), (SESSION.as_str(), session)] {
            self.headers.remove(name);
            if let Some(value) = value {
                self = self.header(name, &value);
            }
        }
        if let Some(error) = self.error {
            return Err(error);
        }
        let body = Full::new(self.body).map_err(|never| match never {}).boxed_unsync();
        // This version needs no `Host`.
        let request = Request::builder().version(Version::HTTP_2).method(self.method);
        let mut request = request.uri(self.target).body(body).map_err(|error| {
            ApiError::of(Code::ValidationError, format!("The path is invalid: {error}"))
        })?;
        *request.headers_mut() = self.headers;
        let response = mount.answer(Listener::Embedded, address, request).await.map(BoxedBody::new);
        match response.status() {
            status if status.is_success() => Ok(response),
            status => Err(ApiError::parse(status, &collect(response.into_body()).await?)),
        }
    }

    fn fail(&mut self, message: String) {
        self.error.get_or_insert(ApiError::of(Code::ValidationError, message));
    }
}

impl fmt::Debug for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Target, headers and body may contain secrets.
        f.debug_struct("Call").field("method", &self.method).finish_non_exhaustive()
    }
}

async fn collect(body: BoxedBody) -> Result<Bytes, ApiError> {
    Ok(body.collect().await.map_err(interrupted)?.to_bytes())
}

pub(super) fn interrupted(cause: impl fmt::Display) -> ApiError {
    ApiError::of(Code::ServiceUnavailable, format!("The response broke off: {cause}"))
}

pub(super) fn unexpected(cause: impl fmt::Display) -> ApiError {
    let message = format!("The response has another form than expected: {cause}");
    ApiError::new(Code::InternalError.status(), "unexpected_response", message)
}
