//! The running node of a data directory, which coordinates a recovery or a repair through its cluster port.

use std::time::Duration;

use janua::config::Config;
use janua::serve::membership::{NO_SECRET, known_secrets};
use janua_engine::link::Secrets;
use janua_engine::reject_obsolete;
use janua_services::clock::{Clock, SystemClock};
use janua_storage::membership::control::{ControlRequest, ControlResponse};
use janua_storage::membership::node_identity::NodeIdentity;
use janua_storage::membership::recovery::{self, RecoveryError};
use janua_storage::secret_file::WrappingKeys;
use tokio::time::{Instant, sleep};

use crate::failure::{Failure, failed};
use crate::output::print_error;

/// Pause between two requests.
pub const PAUSE: Duration = Duration::from_millis(500);
/// Problem with the response of another version.
pub const UNEXPECTED: &str = "unexpected type of response";

/// The coordinating node.
pub struct Coordinator {
    address: String,
    secrets: Secrets,
    /// Time for which a request may fail before the command gives up.
    patience: Duration,
}

impl Coordinator {
    pub fn new(
        config: &Config,
        wrapping: &WrappingKeys,
        patience: Duration,
    ) -> Result<Self, Failure> {
        reject_obsolete(&config.node.data_dir).map_err(failed)?;
        let identity = NodeIdentity::read(&config.node.data_dir).map_err(failed)?;
        let address = identity.and_then(|identity| identity.address);
        let address = address.ok_or_else(|| {
            failed("this node is no member yet: run the command on a remaining node")
        })?;
        let secrets = known_secrets(config, wrapping).map_err(failed)?.ok_or_else(|| {
            failed(format!("{NO_SECRET}: give this command the --config of the node"))
        })?;
        Ok(Self { address, secrets, patience })
    }

    /// Sends a request, and repeats it while it is interrupted.
    pub async fn send(&self, message: &ControlRequest) -> Result<ControlResponse, RecoveryError> {
        let deadline = Instant::now() + self.patience;
        let mut shown = String::new();
        loop {
            let now = SystemClock::default().now();
            match recovery::request(&self.address, &self.secrets, now, message).await {
                Err(RecoveryError::Interrupted(problem)) if Instant::now() < deadline => {
                    if problem != shown {
                        print_error(&format!("waiting: {problem}"));
                        shown = problem;
                    }
                    sleep(PAUSE).await;
                }
                result => return result,
            }
        }
    }
}
