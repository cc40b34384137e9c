//! Links over a simulated network instead of TCP and TLS. All layers above are the production code.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use janua_base::task;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::{client, server};

use super::identity::{Authority, Channel};
use super::{CONNECT, Link, accept};
use crate::tests::simulation::host;
use crate::tests::simulation::network::{End, Network, Port};

/// Real or simulated connection.
#[derive(Debug)]
pub enum Stream {
    /// Real connection that this node has opened.
    Client(client::TlsStream<TcpStream>),
    /// Real connection that another node has opened.
    Server(server::TlsStream<TcpStream>),
    /// One end of a simulated connection.
    Simulated(End),
}

/// Returns the authority that issued the peer's certificate; `None` for simulated connections.
pub fn authority_of(stream: &Stream) -> Option<Authority> {
    match stream {
        Stream::Client(stream) => Some(Authority::of_peer(stream.get_ref().1)),
        Stream::Server(stream) => Some(Authority::of_peer(stream.get_ref().1)),
        Stream::Simulated(_) => None,
    }
}

/// Route from the current machine to an address of the simulated network.
pub struct Way {
    network: Network,
    from: u64,
    address: u64,
}

/// Returns the route to an address, if it belongs to the simulated network.
pub fn way(address: &str) -> Option<Way> {
    let address = address.strip_prefix("simulated:")?.parse().ok()?;
    let (from, network) = host::network()?;
    Some(Way { network, from, address })
}

impl Way {
    /// Connects like TCP.
    pub async fn open(self, channel: Channel) -> io::Result<Stream> {
        let knocked = self.network.knock(self.from, self.address, channel);
        let end = timeout(CONNECT, knocked).await.map_err(|_| io::ErrorKind::TimedOut)?;
        Ok(Stream::Simulated(end.map_err(|_| io::ErrorKind::ConnectionRefused)?))
    }
}

/// Returns the port of the current machine, if it is simulated.
pub fn port() -> Option<Port> {
    host::network().map(|(machine, network)| network.listen(machine))
}

/// Accepts connections until the link closes. Certificates are not simulated: whoever has a copy of a
/// node's directory has its certificate too.
pub async fn accept(link: Arc<Link>, mut port: Port) {
    while let Some((end, channel)) = port.recv().await {
        let link = link.clone();
        let connection = task::named("node connection").on(&link.runtime).spawn(async move {
            let stream = Stream::Simulated(end);
            let met = accept::exchange_hellos(&link, stream, channel, |_| true).await;
            if let Ok(met) = met {
                drop(accept::serve(&link, met).await);
            }
        });
        connection.detach();
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Client(stream) => Pin::new(stream).poll_read(context, buffer),
            Self::Server(stream) => Pin::new(stream).poll_read(context, buffer),
            Self::Simulated(end) => Pin::new(end).poll_read(context, buffer),
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Client(stream) => Pin::new(stream).poll_write(context, bytes),
            Self::Server(stream) => Pin::new(stream).poll_write(context, bytes),
            Self::Simulated(end) => Pin::new(end).poll_write(context, bytes),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Client(stream) => Pin::new(stream).poll_flush(context),
            Self::Server(stream) => Pin::new(stream).poll_flush(context),
            Self::Simulated(_) => Poll::Ready(Ok(())),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Client(stream) => Pin::new(stream).poll_shutdown(context),
            Self::Server(stream) => Pin::new(stream).poll_shutdown(context),
            Self::Simulated(_) => Poll::Ready(Ok(())),
        }
    }
}
