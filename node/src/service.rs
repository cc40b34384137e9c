//! The `tower` service of a node.

use std::convert::Infallible;
use std::future::ready;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use http::{Request, Response};
use http_body_util::BodyExt;
use hyper::body::Body;
use janua_http::app::Listener;
use janua_http::error::Error;
use janua_http::response::body::Broken;
use janua_http::server::{BoxedBody, Mount};

use crate::web::requests::PeerOf;

/// Decision: a request without a client IP address is an error. With a substitute such as 127.0.0.1, one
/// client could exhaust the rate limits of all, and the IP rules of organizations would check the wrong
/// value.
pub(crate) const MISSING_PEER: &str = "The application passes no client address to Janua; in axum, serve it with \
    into_make_service_with_connect_info::<SocketAddr>()";

/// The API, the hosted pages and the console of a node; see [`Node::service`](crate::Node::service).
///
/// Requests may have the path of `http.public_url` or not. The service limits the size of a request, and the time for
/// its body and its response. Limits of connections and TLS are the task of the application's server.
#[derive(Debug, Clone)]
pub struct Service {
    mount: Mount,
    listener: Listener,
    peer_of: PeerOf,
}

impl Service {
    pub(crate) fn new(mount: Mount, peer_of: PeerOf) -> Self {
        Self { mount, listener: Listener::Public, peer_of }
    }

    /// Returns a service that answers like the listener for local commands: it always accepts the operator token.
    #[doc(hidden)]
    #[must_use]
    pub fn into_local(self) -> Self {
        Self { listener: Listener::Local, ..self }
    }
}

impl<B> tower_service::Service<Request<B>> for Service
where
    B: Body<Data = Bytes> + Send + 'static,
    B::Error: Into<Broken>,
{
    type Response = Response<BoxedBody>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    /// The service is always ready. An overloaded node responds with 503.
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let response = match (self.peer_of)(request.extensions()) {
            Some(peer) => {
                let request = request.map(|body| body.map_err(Into::into).boxed_unsync());
                self.mount.answer(self.listener, peer, request)
            }
            None => {
                let error = Error::internal(MISSING_PEER).with_message(MISSING_PEER);
                ready(error.into_response()).boxed()
            }
        };
        response.map(|response| Ok(response.map(BoxedBody::new))).boxed()
    }
}
