//! Requests from an application that embeds the node. The application owns the connections and their limits. The
//! pipeline still limits the size and the time of each request.

use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::Request;
use http_body_util::combinators::UnsyncBoxBody;
use janua_base::task;

use super::{Phase, Server};
use crate::app::Listener;
use crate::error::Error;
use crate::pipeline;
use crate::response::output::Response;
use crate::streams::stream::Broken;

/// A body of any type.
pub type BoxedBody = UnsyncBoxBody<Bytes, Broken>;

/// Entry to the pipeline without a socket. It does not keep the server alive.
#[derive(Debug, Clone)]
pub struct Mount(pub(super) Weak<Server>);

impl Mount {
    /// Returns the response to a request from `peer`; 503 once the server stops.
    ///
    /// The request runs as a task of the server, which can therefore complete or cancel it at a shutdown.
    pub fn answer(
        &self,
        listener: Listener,
        peer: IpAddr,
        request: Request<BoxedBody>,
    ) -> BoxFuture<'static, Response> {
        let server = self.0.upgrade().filter(|server| *server.phase.borrow() == Phase::Serving);
        let task = server.map(|server| {
            let answering = Arc::clone(&server).answer(listener, peer, request);
            task::named("HTTP request")
                .on(&server.handle)
                .spawn(server.tasks.track_future(answering))
        });
        Box::pin(async move {
            let Some(task) = task else { return stopped() };
            task.await.unwrap_or_else(|_| stopped())
        })
    }
}

impl Server {
    async fn answer(
        self: Arc<Self>,
        listener: Listener,
        peer: IpAddr,
        request: Request<BoxedBody>,
    ) -> Response {
        let mut phase = self.phase.clone();
        tokio::select! {
            mut response = pipeline::answer(&self.app, listener, peer, request) => {
                response.body_mut().hold(self.mounted_bodies.token());
                response
            }
            _ = phase.wait_for(|phase| *phase == Phase::Stopped) => stopped(),
        }
    }
}

fn stopped() -> Response {
    Error::unavailable("The node has stopped; try again", Duration::from_secs(1)).into_response()
}
