//! Requests from an application that embeds the node. The application owns the connections and their limits. The
//! pipeline still limits the size and the time of each request.

use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use http::Request;
use http_body_util::combinators::UnsyncBoxBody;
use janua_base::task;

use super::{Phase, Server};
use crate::app::Listener;
use crate::error::Error;
use crate::pipeline;
use crate::response::body::Broken;
use crate::response::output::Response;

/// A body of any type.
pub type BoxedBody = UnsyncBoxBody<Bytes, Broken>;

/// Entry to the pipeline without a socket. It does not keep the server alive.
#[derive(Debug, Clone)]
pub struct Mount(pub(super) Weak<Server>);

impl Mount {
    /// True if both lead to the same server.
    pub fn is_same(&self, other: &Self) -> bool {
        self.0.ptr_eq(&other.0)
    }

    /// Returns the response to a request from `peer`; 503 once the server stops.
    ///
    /// The request runs as a task of the server, which can therefore complete or cancel it at a shutdown.
    pub fn answer(
        &self,
        listener: Listener,
        peer: IpAddr,
        request: Request<BoxedBody>,
    ) -> BoxFuture<'static, Response> {
        match self.serving() {
            Some(server) => server.run(Arc::clone(&server).answer(listener, peer, request)),
            None => Box::pin(async { stopped() }),
        }
    }

    /// Returns the response of an internal endpoint. A cached check needs no task, so only a request that waits gets one.
    pub async fn check(&self, peer: IpAddr, request: Request<BoxedBody>) -> Response {
        let Some(server) = self.serving() else { return stopped() };
        let mut answering = Box::pin(Arc::clone(&server).answer(Listener::Internal, peer, request));
        let answered = {
            let _runtime = server.handle.enter();
            answering.as_mut().now_or_never()
        };
        match answered {
            Some(response) => response,
            None => server.run(answering).await,
        }
    }

    /// Waits until the server accepts no more requests.
    pub async fn wait_for_stop(&self) {
        if let Some(mut phase) = self.0.upgrade().map(|server| server.phase.clone()) {
            drop(phase.wait_for(|phase| *phase != Phase::Serving).await);
        }
    }

    fn serving(&self) -> Option<Arc<Server>> {
        self.0.upgrade().filter(|server| *server.phase.borrow() == Phase::Serving)
    }
}

impl Server {
    fn run(
        &self,
        answering: impl Future<Output = Response> + Send + 'static,
    ) -> BoxFuture<'static, Response> {
        let tracked = self.tasks.track_future(answering);
        let task = task::named("HTTP request").on(&self.handle).spawn(tracked);
        Box::pin(async move { task.await.unwrap_or_else(|_| stopped()) })
    }

    async fn answer(
        self: Arc<Self>,
        listener: Listener,
        peer: IpAddr,
        request: Request<BoxedBody>,
    ) -> Response {
        let mut phase = self.phase.clone();
        tokio::select! {
            biased;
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
