//! Access for the commands of whoever may open the data directory: a file there names a loopback port and a token.
//!
//! Invariant: the token is valid only at that port, and only until the node stops. No proxy leads there, so a copy of
//! the directory gives no access from another machine.
//!
//! Decision: this uses a TCP port instead of a Unix socket in the data directory. The path of a socket is
//! limited to about 100 bytes, and many volumes and copying tools reject sockets.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use janua_base::secret::Secret;

const FILE: &str = "local-access";

/// The way to a running node on this machine.
pub struct LocalAccess {
    /// A port of 127.0.0.1, without TLS.
    pub port: u16,
    /// The operator token of that port.
    pub token: Secret,
}

impl LocalAccess {
    /// Writes the file, which is valid while the result is open. A node also starts without it, as on a full disk.
    pub(super) fn publish(&self, directory: &Path) -> Option<File> {
        let path = directory.join(FILE);
        drop(fs::remove_file(&path));
        let write = || -> io::Result<File> {
            let mut file = File::options().write(true).create_new(true).mode(0o600).open(&path)?;
            file.write_all(format!("{} {}", self.port, self.token.expose()).as_bytes())?;
            file.lock()?;
            Ok(file)
        };
        write().inspect_err(|error| tracing::warn!(%error, "local commands will need a token")).ok()
    }

    /// Reads the file of a running node. The port of a stopped one may belong to any program.
    pub fn read(directory: &Path) -> Option<Self> {
        let file = File::open(directory.join(FILE)).ok()?;
        let Err(TryLockError::WouldBlock) = file.try_lock_shared() else { return None };
        let text = io::read_to_string(file).ok()?;
        let (port, token) = text.split_once(' ')?;
        Some(Self { port: port.parse().ok()?, token: Secret::given(token) })
    }
}
