//! The two stages in which a starting node begins to serve.

use std::sync::Arc;

use janua_actors::gateway::RequestHandler;
use janua_actors::runtime::Runtime;

use crate::app::App;
use crate::forwarding::ForwardedRequestHandler;

/// Starts to pass requests to the actors. Before this call, only endpoints of the service (such as health checks) respond;
/// other requests wait.
pub fn open(app: &Arc<App>, runtime: Runtime) {
    if app.runtime().is_err() {
        open_to_nodes(app, runtime);
    }
    app.admit_clients();
}

/// Starts to serve forwarded requests and those of the node's own start, while clients still wait.
pub fn open_to_nodes(app: &Arc<App>, runtime: Runtime) {
    let gateway = runtime.gateway().cloned();
    app.set_runtime(runtime);
    if let Some(gateway) = gateway {
        gateway.serve(forwarded_requests(app));
    }
}

/// Creates the handler for the requests that other nodes forward. It keeps their responses for a short time.
pub fn forwarded_requests(app: &Arc<App>) -> Arc<dyn RequestHandler> {
    Arc::new(ForwardedRequestHandler::of(app))
}
