//! Head of a request in the pipeline, received from a client or from another node.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Uri};
use janua_actors::request::context::Operation;

/// Listener that received a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listener {
    /// The listener for clients.
    Public,
    /// The separate listener for operators, if one is configured.
    Admin,
    /// Calls within the process, by an application that embeds the node. No socket leads to it.
    Internal,
    /// Calls of a starting node that applies its configuration document. They act as the operator, without a token.
    /// No socket leads to it.
    Bootstrap,
    /// Calls of the API by an application that embeds the node. They act as the operator without a token, or as the
    /// user of a [named session](crate::caller::SESSION). No socket leads to it.
    Embedded,
    /// The loopback listener for commands on this machine. It has no TLS, and also accepts `Settings::local_token`.
    Local,
    /// The listener for HTTP-01 and redirects. Its requests do not enter the pipeline.
    Redirect,
    /// The listener for a scraper. It has no TLS, and serves only metrics and health checks.
    Metrics,
}

/// A request without its body.
pub struct RequestHead {
    /// The listener that received the request.
    pub listener: Listener,
    /// The HTTP method.
    pub method: Method,
    /// The target, without the path of the public URL.
    pub uri: Uri,
    /// The headers, as the protocol of the endpoint has prepared them.
    pub headers: Arc<HeaderMap>,
    /// The client's address, determined by the node that received the request.
    pub client: IpAddr,
    /// The id for logs and for `X-Request-ID`.
    pub request_id: HeaderValue,
    /// The body of a form for a page, once it has been read. The response to an error keeps what the user has typed.
    pub form: OnceLock<Bytes>,
    /// Cluster-wide unique id of the request, if there are several nodes.
    pub operation: Option<Operation>,
}
