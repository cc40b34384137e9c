//! Head of a request in the pipeline, received from a client or from another node.

use std::net::IpAddr;
use std::sync::Arc;

use http::{HeaderMap, HeaderValue, Method, Uri};
use janua_actors::request::context::Operation;

use crate::app::Listener;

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
    /// Cluster-wide unique id of the request, if there are several nodes.
    pub operation: Option<Operation>,
}
