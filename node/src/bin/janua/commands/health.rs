//! `janua health`: the readiness of one node, for the health check of a container without an HTTP client.

use reqwest::Method;

use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::print;
use crate::remote::Remote;

/// Prints the response of `/health/ready`, and fails unless the node is ready.
pub fn run(remote: &Remote) -> Result<(), Failure> {
    let node = remote.node_without_token()?;
    let (status, body) = block_on(async {
        let sent = node.request(Method::GET, "/health/ready").send().await;
        let response = sent.map_err(|error| node.failure(&error))?;
        Ok((response.status(), response.text().await.map_err(|error| node.failure(&error))?))
    })?;
    print(&format!("{body}\n"))?;
    if status.is_success() {
        Ok(())
    } else {
        Err(failed(format!("the node is not ready: {status}")))
    }
}
