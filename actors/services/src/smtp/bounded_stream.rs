//! A connection that ends after a fixed number of received bytes.
//!
//! Decision: the limit covers the whole connection, because a tenant can configure any mail server, also a
//! hostile one. `lettre` limits only each single reply, to 100 kB.

#![expect(
    deprecated,
    reason = "no other type of lettre opens a connection with its TLS parameters"
)]

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use lettre::transport::smtp::Error;
use lettre::transport::smtp::client::{AsyncNetworkStream, AsyncTokioStream, TlsParameters};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Maximum size of all replies for one mail, including the handshake after STARTTLS.
const MAX_RECEIVED_BYTES: usize = 32 * 1024;

#[derive(Debug)]
pub(super) struct BoundedStream {
    stream: AsyncNetworkStream,
    received: usize,
}

impl BoundedStream {
    pub(super) async fn connect(
        sockets: &[SocketAddr],
        timeout: Duration,
        tls: Option<TlsParameters>,
    ) -> Result<Self, Error> {
        let stream = AsyncNetworkStream::connect_tokio1(sockets, Some(timeout), tls, None).await?;
        Ok(Self { stream, received: 0 })
    }
}

impl AsyncTokioStream for BoundedStream {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.stream.peer_addr()
    }
}

impl AsyncRead for BoundedStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.received >= MAX_RECEIVED_BYTES {
            return Poll::Ready(Err(io::Error::other("the replies are too long")));
        }
        let stream = Pin::new(&mut self.stream);
        let space = buffer.initialize_unfilled();
        let count = ready!(futures::io::AsyncRead::poll_read(stream, context, space))?;
        buffer.advance(count);
        self.received += count;
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for BoundedStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        futures::io::AsyncWrite::poll_write(Pin::new(&mut self.stream), context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        futures::io::AsyncWrite::poll_flush(Pin::new(&mut self.stream), context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        futures::io::AsyncWrite::poll_close(Pin::new(&mut self.stream), context)
    }
}
