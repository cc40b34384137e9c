//! Outgoing connections between nodes: TCP, mutual TLS, and an exchange of hellos.

use std::io;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use janua_base::version::OLDER_DATA_HELP;
use rustls::pki_types::ServerName;
use tokio::net::{TcpStream, lookup_host};
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;

use super::identity::{self, Channel, Identity};
use super::wire::{self, Hello, Welcome};
use super::{CONNECT, Refusal, Rejected, Stream};

/// Interval between attempts to reach an address. TCP repeats a lost connection request only after
/// one second, which would detect a repaired network late.
const ATTEMPT_INTERVAL: Duration = Duration::from_millis(400);

/// Connects to an address, and returns the peer's hello. A name may have several addresses, for
/// example those of all nodes. Each is tried until a node accepts the connection.
pub async fn connect(
    identity: &Identity,
    address: &str,
    channel: Channel,
    hello: Hello,
) -> io::Result<(Stream, Hello)> {
    let mut problem = None;
    for address in resolve(address).await? {
        match exchange_hello(identity, &address, channel, &hello).await {
            Ok(connected) => return Ok(connected),
            Err(error) if problem.as_ref().is_some_and(|known| weight(known) > weight(&error)) => {}
            Err(error) => problem = Some(error),
        }
    }
    Err(problem.unwrap_or_else(|| io::ErrorKind::NotFound.into()))
}

/// Returns the importance of an error, if several addresses of a name have failed.
fn weight(error: &io::Error) -> u8 {
    match Rejected::reason(error) {
        Some(Refusal::SameProcess) => 0,
        None => 1,
        Some(refusal) if refusal.is_of_no_member() => 2,
        Some(_) => 3,
    }
}

/// Returns all addresses of a name.
pub async fn resolve(address: &str) -> io::Result<Vec<String>> {
    #[cfg(test)]
    if super::simulated::way(address).is_some() {
        return Ok(vec![address.to_owned()]);
    }
    let found = timeout(CONNECT, lookup_host(address)).await;
    let found = found.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
    Ok(found.map(|address| address.to_string()).collect())
}

async fn exchange_hello(
    identity: &Identity,
    address: &str,
    channel: Channel,
    hello: &Hello,
) -> io::Result<(Stream, Hello)> {
    let start = Instant::now();
    let mut stream = open(identity, address, channel, hello).await?;
    let connected = async {
        wire::write(&mut stream, hello).await?;
        // In TLS 1.3, the rejection of a client's certificate arrives with the first read.
        match wire::read(&mut stream, wire::MAX_HELLO_BYTES).await.map_err(explained)? {
            Welcome::Yes(theirs) => Ok((stream, theirs)),
            Welcome::No(reason) => Err(io::Error::other(Rejected(reason))),
        }
    };
    next_step(start, connected).await
}

/// Performs a step of the handshake. The duration of the earlier ones extends its time limit.
async fn next_step<T>(start: Instant, step: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let silent = |_| Err(io::Error::other(Rejected(Refusal::Silent)));
    timeout(CONNECT + start.elapsed(), step).await.unwrap_or_else(silent)
}

/// Opens a TCP connection. Earlier attempts continue beside new ones, since the link may be slow.
async fn reach(address: &str) -> io::Result<TcpStream> {
    let mut attempts = FuturesUnordered::new();
    loop {
        attempts.push(TcpStream::connect(address));
        if let Ok(Some(reached)) = timeout(ATTEMPT_INTERVAL, attempts.next()).await {
            return reached;
        }
    }
}

/// Connects without a greeting.
pub(super) async fn open(
    identity: &Identity,
    address: &str,
    channel: Channel,
    hello: &Hello,
) -> io::Result<Stream> {
    #[cfg(test)]
    if let Some(way) = super::simulated::way(address) {
        return way.open(channel).await;
    }
    let start = Instant::now();
    let reached = timeout(CONNECT, reach(address)).await;
    let stream = reached.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
    stream.set_nodelay(true)?;
    let name = identity::expected((hello.to != 0).then_some(hello.to));
    next_step(start, secure(identity, stream, channel, name)).await
}

async fn secure(
    identity: &Identity,
    stream: TcpStream,
    channel: Channel,
    name: ServerName<'static>,
) -> io::Result<Stream> {
    let connector = TlsConnector::from(identity.client(channel));
    match connector.connect(name, stream).await {
        Ok(stream) => Ok(Stream::Client(stream)),
        Err(error) => Err(explained(error)),
    }
}

/// Adds the probable cause to a failed handshake, for the operator.
fn explained(error: io::Error) -> io::Error {
    let inner = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    let reason = match inner {
        Some(rustls::Error::InvalidCertificate(
            rustls::CertificateError::NotValidForName
            | rustls::CertificateError::NotValidForNameContext { .. },
        )) => "another node has its address",
        Some(rustls::Error::InvalidCertificate(
            rustls::CertificateError::ExpiredContext { .. }
            | rustls::CertificateError::NotValidYetContext { .. },
        )) => "its certificate is not valid at this time: the clocks are weeks apart",
        Some(rustls::Error::AlertReceived(rustls::AlertDescription::NoApplicationProtocol)) => {
            return no_common_protocol();
        }
        Some(rustls::Error::InvalidCertificate(_) | rustls::Error::AlertReceived(_)) => {
            return io::Error::other(Rejected(Refusal::OtherSecret));
        }
        _ => return error,
    };
    io::Error::other(Rejected(Refusal::Other(reason.into())))
}

/// Returns the error for a node whose program has no protocol version in common with this one.
pub(super) fn no_common_protocol() -> io::Error {
    let reason = format!(
        "it supports none of the protocols of this version; if it runs an older one, {OLDER_DATA_HELP}"
    );
    io::Error::other(Rejected(Refusal::Other(reason)))
}

/// Sends one request on the control channel, and returns the answer.
pub async fn exchange(stream: &mut Stream, request: &[u8]) -> io::Result<Vec<u8>> {
    wire::write(stream, &request).await?;
    wire::read(stream, wire::MAX_CONTROL_FRAME_BYTES).await
}
