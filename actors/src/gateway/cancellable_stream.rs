//! A connection that is closed by an external event.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// A stream that ends with an error when a given future completes.
pub struct CancellableStream<S> {
    connection: S,
    /// Completes with the error; `None` after that.
    end: Option<BoxFuture<'static, io::Error>>,
}

impl<S> CancellableStream<S> {
    /// Wraps a connection that closes as soon as `end` completes.
    pub fn until(connection: S, end: impl Future<Output = io::Error> + Send + 'static) -> Self {
        Self { connection, end: Some(Box::pin(end)) }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for CancellableStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Some(end) = &mut self.end else {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        };
        if let Poll::Ready(reason) = end.as_mut().poll(context) {
            self.end = None;
            return Poll::Ready(Err(reason));
        }
        Pin::new(&mut self.connection).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for CancellableStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.end.is_none() {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        }
        Pin::new(&mut self.connection).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.connection).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.connection).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn a_reader_receives_the_error_that_ends_the_stream() {
        let (ours, mut theirs) = tokio::io::duplex(64);
        let (sender, receiver) = oneshot::channel::<()>();
        let end = async {
            drop(receiver.await);
            io::Error::other("it is over")
        };
        let mut stream = CancellableStream::until(ours, end);
        theirs.write_all(b"hello").await.expect("a write");
        let mut read = [0; 5];
        stream.read_exact(&mut read).await.expect("a read");
        let (ended, ()) = tokio::join!(stream.read(&mut read), async { drop(sender) });
        assert!(ended.expect_err("an end").to_string().contains("it is over"));
        stream.write_all(b"late").await.expect_err("nothing is sent any more");
        theirs.write_all(b"more").await.expect("a write");
        stream.read(&mut read).await.expect_err("it stays so");
    }
}
