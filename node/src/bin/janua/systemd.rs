//! Integration with systemd: notifications of readiness, as in sd_notify(3), and priorities for the journal.

use std::convert::Infallible;
use std::env;
use std::io::{self, Write};
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::LazyLock;
use std::time::Duration;

use janua::Node;
use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

/// Interval at which a starting node checks its readiness.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// True if standard error leads to the journal. A process with a redirected output also inherits the variable.
static IS_JOURNAL: LazyLock<bool> = LazyLock::new(|| {
    let own =
        rustix::fs::fstat(io::stderr()).map(|file| format!("{}:{}", file.st_dev, file.st_ino));
    own.is_ok_and(|own| env::var("JOURNAL_STREAM") == Ok(own))
});

/// Sends a state to the service manager, if there is one. Returns false after a failure.
pub fn notify(state: &str) -> bool {
    let Ok(socket) = env::var("NOTIFY_SOCKET") else { return true };
    send(&socket, state)
        .inspect_err(|error| tracing::warn!(%error, "NOTIFY_SOCKET cannot be written"))
        .is_ok()
}

fn send(name: &str, state: &str) -> io::Result<usize> {
    let socket = UnixDatagram::unbound()?;
    socket.set_nonblocking(true)?;
    socket.send_to_addr(state.as_bytes(), &address(name)?)
}

fn address(name: &str) -> io::Result<SocketAddr> {
    #[cfg(target_os = "linux")]
    if let Some(name) = name.strip_prefix('@') {
        use std::os::linux::net::SocketAddrExt;
        return SocketAddr::from_abstract_name(name);
    }
    SocketAddr::from_pathname(name)
}

/// Reports the first moment at which `/health/ready` answers 200, and until then the reason for the wait.
pub async fn report_readiness(node: &Node) -> Infallible {
    const READY: &str = "READY=1\nSTATUS=started";
    let mut reported = String::new();
    while reported != READY && env::var_os("NOTIFY_SOCKET").is_some() {
        let state = node
            .unready()
            .first()
            .map_or(READY.to_owned(), |reason| format!("STATUS={}", reason.replace('\n', " ")));
        if state != reported && notify(&state) {
            reported = state;
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
    std::future::pending().await
}

/// Standard error, for messages of one level. For the journal, each line begins with its priority.
pub struct StandardError(pub Level);

impl Write for StandardError {
    fn write(&mut self, message: &[u8]) -> io::Result<usize> {
        if !*IS_JOURNAL {
            return io::stderr().write_all(message).map(|()| message.len());
        }
        let priority: &[u8] = match self.0 {
            Level::ERROR => b"<3>",
            Level::WARN => b"<4>",
            Level::INFO => b"<6>",
            _ => b"<7>",
        };
        let lines = message.split_inclusive(|byte| *byte == b'\n');
        let parts: Vec<_> = lines.flat_map(|line| [priority, line]).collect();
        io::stderr().write_all(&parts.concat()).map(|()| message.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl MakeWriter<'_> for StandardError {
    type Writer = Self;

    fn make_writer(&self) -> Self {
        Self(self.0)
    }

    fn make_writer_for(&self, event: &Metadata<'_>) -> Self {
        Self(*event.level())
    }
}
