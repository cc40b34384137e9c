//! Listener of the cluster's port. An unauthenticated client gets nothing: it has a short time to
//! present a certificate of the cluster. The number of such connections is limited, in total and
//! for each address. Beyond the limit the oldest is closed, so that silent clients cannot keep
//! members out.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use janua_base::task;
use parking_lot::Mutex;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use super::connect::no_common_protocol;
use super::identity::{Channel, is_of};
use super::wire::{self, Hello, Welcome};
use super::{Link, Refusal, Rejected, Stream, authority_of, inbound, snapshot};

/// Time limit for authentication.
const HANDSHAKE: Duration = Duration::from_secs(3);
/// Maximum number of unauthenticated connections: in total, and for each address.
const MAX_PENDING: usize = 128;
const MAX_PENDING_PER_ADDRESS: usize = 32;
/// Pause after a failed accept, for example without free file descriptors.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// Minimum interval between log lines about rejected connections.
const LOG_EVERY: Duration = Duration::from_secs(10);

/// Unauthenticated connections, the oldest first.
#[derive(Default)]
struct PendingConnections {
    slots: VecDeque<(u64, IpAddr, CancellationToken)>,
    of_address: HashMap<IpAddr, usize>,
    next: u64,
}

impl PendingConnections {
    fn take(&mut self, at: usize) -> Option<CancellationToken> {
        let (_, address, ended) = self.slots.remove(at)?;
        if let Some(count) = self.of_address.get_mut(&address) {
            *count -= 1;
            if *count == 0 {
                self.of_address.remove(&address);
            }
        }
        Some(ended)
    }

    /// Returns the connection to close before another one of this address is accepted.
    fn to_evict(&self, address: IpAddr) -> Option<usize> {
        if self.of_address.get(&address).is_some_and(|count| *count >= MAX_PENDING_PER_ADDRESS) {
            return self.slots.iter().position(|(_, of, _)| *of == address);
        }
        (self.slots.len() >= MAX_PENDING).then_some(0)
    }
}

#[derive(Default)]
struct AcceptState {
    pending: Mutex<PendingConnections>,
    logged: Mutex<Option<Instant>>,
}

/// Slot of an unauthenticated connection.
struct PendingSlot {
    state: Arc<AcceptState>,
    address: IpAddr,
    number: u64,
    /// Cancelled when another connection needs the slot.
    ended: CancellationToken,
}

impl Drop for PendingSlot {
    fn drop(&mut self) {
        let mut pending = self.state.pending.lock();
        let at = pending.slots.binary_search_by_key(&self.number, |(number, ..)| *number);
        if let Ok(at) = at {
            pending.take(at);
        }
    }
}

impl AcceptState {
    fn reserve(self: &Arc<Self>, address: IpAddr) -> PendingSlot {
        let mut pending = self.pending.lock();
        let oldest = pending.to_evict(address).and_then(|at| pending.take(at));
        if let Some(oldest) = oldest {
            oldest.cancel();
        }
        let number = pending.next;
        let ended = CancellationToken::new();
        pending.next += 1;
        *pending.of_address.entry(address).or_default() += 1;
        pending.slots.push_back((number, address, ended.clone()));
        PendingSlot { state: self.clone(), address, number, ended }
    }

    /// Logs a rejected connection. The rate is limited, so that repeated attempts do not fill the
    /// log.
    fn log_rejection(&self, address: IpAddr, problem: &io::Error) {
        let mut logged = self.logged.lock();
        if logged.is_none_or(|last| last.elapsed() >= LOG_EVERY) {
            *logged = Some(Instant::now());
            tracing::warn!(%address, %problem, "a connection to the cluster's port was refused");
        }
        metrics::counter!("janua_cluster_refused_total").increment(1);
    }
}

/// Accepts connections until the link closes.
pub async fn accept(link: Arc<Link>, listener: Arc<TcpListener>) {
    let state = Arc::new(AcceptState::default());
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = link.closed() => return,
        };
        let (stream, address) = match accepted {
            Ok((stream, from)) => (stream, from.ip()),
            Err(error) => {
                tracing::warn!(%error, "connections of other nodes cannot be accepted");
                sleep(RETRY_PAUSE).await;
                continue;
            }
        };
        let slot = state.reserve(address);
        let link = link.clone();
        let connection = task::named("node connection").on(&link.runtime).spawn(async move {
            let served = tokio::select! {
                served = handle_connection(link.clone(), stream, slot) => served,
                () = link.closed() => Ok(()),
            };
            drop(served);
        });
        connection.detach();
    }
}

async fn handle_connection(
    link: Arc<Link>,
    stream: TcpStream,
    slot: PendingSlot,
) -> io::Result<()> {
    let peer = tokio::select! {
        peer = timeout(HANDSHAKE, authenticate(&link, stream)) => peer.ok(),
        () = slot.ended.cancelled() => None,
    };
    let peer = peer.unwrap_or_else(|| Err(io::ErrorKind::TimedOut.into()));
    let (stream, channel, from) = peer.inspect_err(|problem| {
        // A node contacts every address in `cluster.join`, also its own.
        if Rejected::reason(problem) != Some(&Refusal::SameProcess) {
            slot.state.log_rejection(slot.address, problem);
        }
    })?;
    drop(slot);
    serve(&link, (stream, channel, from)).await
}

/// Serves an authenticated connection until it ends or is revoked.
pub(super) async fn serve(
    link: &Arc<Link>,
    (stream, channel, from): (Stream, Channel, u64),
) -> io::Result<()> {
    let authority = authority_of(&stream);
    tokio::select! {
        biased;
        revoked = link.revoked(from, authority) => Err(revoked),
        () = link.removed(from) => Err(io::Error::other("the node was removed from the cluster")),
        served = serve_channel(link, stream, channel, from) => served,
    }
}

async fn serve_channel(
    link: &Arc<Link>,
    stream: Stream,
    channel: Channel,
    from: u64,
) -> io::Result<()> {
    match channel {
        Channel::Raft => {
            // A node that connects can probably be reached again.
            link.notice(from).notify_one();
            inbound::serve(link, from, stream).await
        }
        Channel::Snapshot => snapshot::receive(link, from, stream).await,
        Channel::Control => control(link, from, stream).await,
        Channel::Actors => {
            // The peer reconnects if its connection is dropped.
            drop(link.actors.try_send((from, stream)));
            Ok(())
        }
    }
}

/// Performs the TLS handshake and identifies the peer.
pub(super) async fn authenticate(
    link: &Link,
    stream: TcpStream,
) -> io::Result<(Stream, Channel, u64)> {
    stream.set_nodelay(true)?;
    let accepted = TlsAcceptor::from(link.identity().server()).accept(stream).await;
    let stream = accepted.map_err(|error| {
        match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
            Some(rustls::Error::NoApplicationProtocol) => no_common_protocol(),
            _ => error,
        }
    })?;
    let (certificate, channel) = {
        let (_, connection) = stream.get_ref();
        let shown = connection.peer_certificates().and_then(|chain| chain.first().cloned());
        (shown, Channel::agreed(connection.alpn_protocol()))
    };
    let channel = channel.ok_or_else(|| io::Error::other("it has negotiated no ALPN protocol"))?;
    let is_of = |node| certificate.is_some_and(|certificate| is_of(&certificate, node));
    exchange_hellos(link, Stream::Server(stream), channel, is_of).await
}

/// Reads the peer's hello, and accepts or rejects the connection.
pub(super) async fn exchange_hellos(
    link: &Link,
    mut stream: Stream,
    channel: Channel,
    is_of: impl FnOnce(u64) -> bool,
) -> io::Result<(Stream, Channel, u64)> {
    let hello: Hello = wire::read(&mut stream, wire::MAX_HELLO_BYTES).await?;
    if !is_of(hello.from) {
        return Err(io::Error::other("its certificate belongs to another node"));
    }
    if hello.from == 0 && channel != Channel::Control {
        return Err(io::Error::other("it is not a member"));
    }
    let welcome = link.welcome(&hello);
    wire::write(&mut stream, &welcome).await?;
    match welcome {
        Welcome::Yes(_) => Ok((stream, channel, hello.from)),
        Welcome::No(Refusal::SameProcess) => Err(io::Error::other(Rejected(Refusal::SameProcess))),
        Welcome::No(reason) => {
            let Hello { from, to, address, .. } = hello;
            // Perhaps this node has lost its disk, and has created a second cluster.
            let expected = if reason == Refusal::OtherCluster && to != 0 {
                format!(", which expects its node {to} here")
            } else {
                String::new()
            };
            Err(io::Error::other(format!("node {from} at {address}: {reason}{expected}")))
        }
    }
}

/// Answers requests of the control channel, one by one.
async fn control(link: &Link, from: u64, mut stream: Stream) -> io::Result<()> {
    loop {
        let request: Vec<u8> = wire::read(&mut stream, wire::MAX_CONTROL_FRAME_BYTES).await?;
        let control = link.control.get().cloned();
        let control = control.ok_or_else(|| io::Error::other("the node is starting"))?;
        wire::write(&mut stream, &control(from, request).await).await?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(last: u8) -> IpAddr {
        [10, 0, 0, last].into()
    }

    #[test]
    fn the_oldest_silent_connection_is_replaced() {
        let state = Arc::new(AcceptState::default());
        let mut slots: Vec<_> =
            (0..MAX_PENDING_PER_ADDRESS).map(|_| state.reserve(address(1))).collect();
        let other = state.reserve(address(2));
        slots.push(state.reserve(address(1)));
        assert!(slots[0].ended.is_cancelled());
        assert!(slots[1..].iter().all(|slot| !slot.ended.is_cancelled()));
        slots.truncate(2);
        slots.push(state.reserve(address(1)));
        assert!(!slots[1].ended.is_cancelled() && !other.ended.is_cancelled());
        drop((slots, other));
        let pending = state.pending.lock();
        assert!(pending.slots.is_empty() && pending.of_address.is_empty());
    }

    #[test]
    fn pending_connections_are_limited_over_all_addresses() {
        let state = Arc::new(AcceptState::default());
        let slots: Vec<_> = (0..=MAX_PENDING).map(|at| state.reserve(address(at as u8))).collect();
        assert!(slots[0].ended.is_cancelled() && !slots[1].ended.is_cancelled());
        assert_eq!(state.pending.lock().slots.len(), MAX_PENDING);
    }
}
