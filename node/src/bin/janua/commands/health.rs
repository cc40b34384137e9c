//! `janua health`: the readiness of one node, for the health check of a container without an HTTP client.

use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::print;
use crate::remote::Remote;

/// Prints the response of `/health/ready`, and fails unless the node is ready.
pub fn run(remote: &Remote) -> Result<(), Failure> {
    let (status, body) = block_on(remote.node_without_token()?.readiness())?;
    print(&format!("{body}\n"))?;
    if status.is_success() {
        Ok(())
    } else {
        Err(failed(format!("the node is not ready: {status}")))
    }
}
