//! The link with which a newcomer creates the first operator account.

use std::time::Duration;

use janua::config::Config;
use janua_actors::runtime::Runtime;
use janua_base::task::{self, Task};
use tokio::time::{sleep, timeout};

use crate::output::Output;

/// Maximum time for which a later start waits for the link. A node that needs others for a quorum prints it afterwards.
const WAIT: Duration = Duration::from_millis(250);

/// Maximum time for which the start of a new cluster waits for the link.
const WAIT_IF_FOUNDED: Duration = Duration::from_secs(5);

/// Pause between attempts.
const PAUSE: Duration = Duration::from_secs(1);

/// Prints a link if there is no operator account. The attempts end when the returned task is dropped.
///
/// Decision: after the first start, the link is printed only if the public URL is on loopback. The link
/// creates an operator, and the output of other servers goes to logs that more people can read than may
/// administer the cluster.
pub async fn offer(
    config: &Config,
    runtime: Runtime,
    founded: bool,
    output: Output,
) -> Option<Task> {
    if !founded && !config.http.public_url.is_loopback() {
        return None;
    }
    let mut task = task::named("setup link").spawn(print(runtime, output));
    timeout(if founded { WAIT_IF_FOUNDED } else { WAIT }, &mut task).await.is_err().then_some(task)
}

async fn print(runtime: Runtime, output: Output) {
    loop {
        match janua_console_actors::issue_first_link(&runtime).await {
            Ok(Some(link)) => return output.print_setup_link(&link),
            Ok(None) => return,
            Err(error) => tracing::debug!(%error, "the setup link cannot be issued yet"),
        }
        sleep(PAUSE).await;
    }
}
