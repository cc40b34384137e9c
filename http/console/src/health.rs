//! The data of the banner that reports an outage. It needs no quorum, and also answers where `/health/cluster` is hidden.
//!
//! Invariant: where `/health/cluster` is hidden, an anonymous caller learns only whether shard 0 has a
//! quorum, which any attempt to sign in also shows. Otherwise this endpoint would reveal the node names that
//! the operator has hidden.

use janua_http::call::Call;
use janua_http::caller::ConsoleCookie;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::{self, Raw};
use serde_json::json;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/console/health/cluster", Access::Service, Limit::Free, show)
            .describes("Console: the outage for its banner"),
    ]
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut view = call.app.membership()?.local_view();
    if view.without_quorum.is_empty() || !allows_details(&call)? {
        view.nodes.clear();
        view.without_quorum.retain(|shard| shard.0 == 0);
    }
    let shards: Vec<_> = view.without_quorum.iter().map(|shard| shard.0).collect();
    let nodes = view.nodes.iter();
    let nodes: Vec<_> =
        nodes.map(|one| json!({ "name": one.node.name, "reachable": one.is_reachable })).collect();
    output::json(&json!({ "nodes": nodes, "shardsWithoutQuorum": shards })).map(Raw)
}

/// True for an administrator, and at a listener that serves `/health/cluster` anyway.
fn allows_details(call: &Call) -> Result<bool, Error> {
    let app = &call.app;
    if !app.settings.hides_metrics || app.settings.separate_admin {
        return Ok(true);
    }
    let Some(cookie) = ConsoleCookie::Session.of(app, &call.headers) else { return Ok(false) };
    let node = app.runtime()?.node();
    Ok(node.administrators()?.has_session_in_replica(node, &cookie))
}
