//! Event streams over HTTP/1, which are sent without hyper.
//!
//! Decision: hyper keeps buffers of 16 KiB for each connection, in addition to the state of a request. Ten thousand event
//! streams would need 320 MB. The connection of an event stream serves no further request, so it needs neither.

use std::error::Error;
use std::time::{Duration, UNIX_EPOCH};
use std::{fmt, io};

use http::header::{CONNECTION, DATE};
use http::response::Parts;
use http_body_util::BodyExt;
use janua_base::timestamp::Timestamp;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::watch;

use super::Phase;
use crate::response::output::Response;

/// Error that ends hyper's part of a connection. It contains the response, of which nothing was sent.
pub struct Detached(Mutex<Option<Response>>);

impl Detached {
    /// Creates the error for a response.
    pub fn new(response: Response) -> Self {
        Self(Mutex::new(Some(response)))
    }

    /// Takes the response out of an error of hyper.
    pub fn take(error: &(dyn Error + 'static)) -> Option<Response> {
        error.source()?.downcast_ref::<Self>()?.0.lock().take()
    }
}

impl fmt::Debug for Detached {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Detached")
    }
}

impl fmt::Display for Detached {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the connection continues as an event stream")
    }
}

impl Error for Detached {}

/// Sends a response until its body or the connection ends, or the server stops.
pub async fn deliver<S>(
    mut stream: S,
    response: Response,
    now: Timestamp,
    mut phase: watch::Receiver<Phase>,
) where
    S: AsyncRead + AsyncWrite + Unpin,
{
    tokio::select! {
        sent = send(&mut stream, response, now) => {
            if let Err(error) = sent {
                tracing::debug!(%error, "an event stream was interrupted");
            }
        }
        _ = phase.wait_for(|phase| *phase == Phase::Stopped) => {}
    }
}

async fn send<S>(stream: &mut S, response: Response, now: Timestamp) -> io::Result<()>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let (parts, mut body) = response.into_parts();
    stream.write_all(&head(&parts, now)).await?;
    drop(parts);
    // A read notices the end of the connection. Further requests are ignored.
    let mut received = [0; 1];
    let mut is_silent = true;
    loop {
        let frame = tokio::select! {
            read = stream.read(&mut received), if is_silent => {
                if read? == 0 {
                    return Ok(());
                }
                is_silent = false;
                continue;
            }
            frame = body.frame() => frame,
        };
        let Some(Ok(frame)) = frame else { return stream.shutdown().await };
        if let Ok(data) = frame.into_data() {
            stream.write_all(&data).await?;
            stream.flush().await?;
        }
    }
}

/// Encodes the head of a response whose body ends with the connection (RFC 9112 §6.3).
fn head(parts: &Parts, now: Timestamp) -> Vec<u8> {
    let mut head = format!("HTTP/1.1 {}\r\n", parts.status).into_bytes();
    let mut add = |name: &str, value: &[u8]| {
        for part in [name.as_bytes(), b": ", value, b"\r\n"] {
            head.extend_from_slice(part);
        }
    };
    for (name, value) in &parts.headers {
        add(name.as_str(), value.as_bytes());
    }
    add(CONNECTION.as_str(), b"close");
    let date = httpdate::fmt_http_date(UNIX_EPOCH + Duration::from_millis(now.unix_ms()));
    add(DATE.as_str(), date.as_bytes());
    head.extend_from_slice(b"\r\n");
    head
}
