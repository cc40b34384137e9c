//! Limits on file descriptors. Each connection and each log file needs one. A log that cannot open
//! its next file fails permanently, so connections leave a reserve.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::failure::{Failure, failed};

/// Descriptors for log, state, snapshots and listeners.
const RESERVE: u64 = 512;

/// Soft limit if there is no hard limit, as on macOS, which rejects an unlimited one (`setrlimit(2)`).
const OPEN_MAX: u64 = 10_240;

/// Raises the soft limit of open files to the hard limit, and returns the resulting limit.
pub fn raise() -> Option<u64> {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.unwrap_or(OPEN_MAX);
    if current.is_none_or(|current| current >= wanted) {
        return current;
    }
    match setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum }) {
        Ok(()) => Some(wanted),
        Err(error) => {
            tracing::warn!(%error, "the limit of open files could not be raised");
            current
        }
    }
}

/// Returns the connection limit, reduced if too few files may be open.
pub fn connections(wanted: u64, files: Option<u64>) -> Result<u64, Failure> {
    let Some(files) = files else { return Ok(wanted) };
    match files.saturating_sub(RESERVE) {
        0 => Err(failed(format!(
            "only {files} files may be open, of which the node keeps {RESERVE} for itself: allow \
             it more (ulimit -n, LimitNOFILE=)"
        ))),
        room if room < wanted => {
            tracing::warn!(
                "at most {room} connections are accepted, not {wanted} (http.max_connections), because \
                 only {files} files may be open: allow more (ulimit -n, LimitNOFILE=)"
            );
            Ok(room)
        }
        _ => Ok(wanted),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_leave_descriptors_for_the_node() {
        assert_eq!(connections(10_000, None).unwrap(), 10_000);
        assert_eq!(connections(10_000, Some(1 << 20)).unwrap(), 10_000);
        assert_eq!(connections(10_000, Some(1024)).unwrap(), 512);
        assert_eq!(connections(100, Some(1024)).unwrap(), 100);
        assert!(connections(1, Some(512)).is_err());
    }
}
