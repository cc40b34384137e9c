//! Revocation of connections whose peer would not be accepted again.
//!
//! Invariant: a connection ends when the secret that authenticated its peer is retired. Otherwise an attacker
//! with a leaked secret would stay connected after its rotation. It also ends when the cluster agrees on a
//! version whose messages the peer cannot read.

use std::io;

use super::Link;
use super::identity::Authority;

/// Returns the authority that issued the peer's certificate; `None` only for simulated connections.
#[cfg(not(test))]
pub fn authority_of(stream: &super::Stream) -> Option<Authority> {
    Some(Authority::of_peer(stream.get_ref().1))
}

impl Link {
    /// Waits until a connection with a node has to end, and returns the reason.
    pub async fn revoked(&self, node: u64, authority: Option<Authority>) -> io::Error {
        let retired = async {
            let Some(authority) = authority else { return std::future::pending().await };
            let mut identity = self.identity.subscribe();
            // The sender lives as long as `self`.
            drop(identity.wait_for(|identity| !identity.trusts(&authority)).await);
        };
        tokio::select! {
            biased;
            () = retired => io::Error::other("the cluster.secret that authenticated it has retired"),
            too_old = self.wait_until_too_old(node) => io::Error::other(too_old),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use futures::FutureExt;
    use tokio::io::AsyncReadExt;
    use tokio::net::TcpStream;
    use tokio::sync::Notify;
    use tokio::time::timeout;
    use tokio_rustls::TlsConnector;
    use tokio_rustls::rustls::HandshakeKind;
    use tokio_rustls::rustls::client::Resumption;

    use super::super::identity::expected;
    use super::super::tests::{
        SECRET, WAIT_LIMIT, clock, echo, hello, identity, now, process, secrets,
    };
    use super::super::wire::{self, Incoming, Outgoing};
    use super::super::{Channel, Identity, Link, Stream, authority_of, connect, exchange};

    const NEXT: &str = "what the members will know from now on";
    const CHANNELS: [Channel; 3] = [Channel::Control, Channel::Raft, Channel::Snapshot];

    fn shows(link: &Link, node: u64, own: &str, also: Option<&str>) {
        link.show(Identity::new(&secrets(own, also), node, now()).expect("an identity"));
    }

    async fn connects(address: &str, node: u64, own: &str, channel: Channel) -> Stream {
        let also = if own == SECRET { NEXT } else { SECRET };
        let identity = Identity::new(&secrets(own, Some(also)), node, now()).expect("an identity");
        let hello = hello(node, if node == 0 { 0 } else { 1 });
        connect(&identity, address, channel, hello).await.expect("a connection").0
    }

    async fn ends(stream: &mut Stream) {
        // The connection ends regularly or with a reset.
        let read = timeout(WAIT_LIMIT, stream.read(&mut [0; 16])).await.expect("an end");
        assert!(read.is_ok_and(|read| read == 0) || stream.read(&mut [0; 16]).await.is_err());
    }

    #[tokio::test]
    async fn connections_end_with_the_secret_that_authenticated_them() {
        let (one, address) = echo(1).await;
        let mut accepted = one.actor_connections().expect("connections for actors");
        shows(&one, 1, SECRET, Some(NEXT));
        let mut old = Vec::new();
        let mut new = Vec::new();
        for channel in CHANNELS {
            old.push(connects(&address, 2, SECRET, channel).await);
            new.push(connects(&address, 3, NEXT, channel).await);
        }
        old.push(connects(&address, 0, SECRET, Channel::Control).await);
        let _actors = [
            connects(&address, 2, SECRET, Channel::Actors).await,
            connects(&address, 3, NEXT, Channel::Actors).await,
        ];
        shows(&one, 1, NEXT, Some(SECRET));
        exchange(&mut old[0], b"are you there").await.expect("both secrets are accepted");

        shows(&one, 1, NEXT, None);
        for stream in &mut old {
            ends(stream).await;
        }
        exchange(&mut new[0], b"are you there").await.expect("an answer");
        let ping = Outgoing::Ping { leaving: false, leads: vec![], writes: 0 };
        wire::write(&mut new[1], &ping).await.expect("a write");
        let pong = wire::read(&mut new[1], wire::MAX_FRAME_BYTES).await;
        assert!(matches!(pong, Ok(Incoming::Pong { .. })));
        assert!(timeout(Duration::from_millis(50), new[2].read(&mut [0; 16])).await.is_err());
        for _ in 0..2 {
            let (from, stream) = accepted.recv().await.expect("a connection");
            let revoked = one.revoked(from, authority_of(&stream)).now_or_never();
            assert_eq!(revoked.is_some(), from == 2);
        }
    }

    #[tokio::test]
    async fn a_node_ends_its_own_connections_to_peers_with_a_retired_secret() {
        let (one, first) = echo(1).await;
        let (two, second) = echo(2).await;
        one.learn(2, &second);
        two.learn(1, &first);
        shows(&one, 1, SECRET, Some(NEXT));
        shows(&two, 2, SECRET, Some(NEXT));
        let peer = two.peer(1);
        assert!(peer.up_within(WAIT_LIMIT).await);
        // Node 1 accepts the certificate of node 2, which does not accept that of node 1.
        shows(&two, 2, NEXT, None);
        timeout(WAIT_LIMIT, peer.down()).await.expect("an end");
        assert!(!peer.up_within(Duration::from_millis(200)).await);
        shows(&one, 1, NEXT, Some(SECRET));
        assert!(peer.up_within(WAIT_LIMIT).await);
        // Node 2 has presented the new secret, whatever node 1 accepts besides.
        let mut followed = peer.follow();
        followed.mark_unchanged();
        shows(&one, 1, NEXT, None);
        two.call(1, b"are you there", WAIT_LIMIT).await.expect("an answer");
        assert!(!followed.has_changed().expect("a peer"), "the connection stands");
    }

    #[tokio::test]
    async fn a_request_under_way_is_not_answered_to_a_retired_secret() {
        let (one, address) = echo(1).await;
        let begun = Arc::new(Notify::new());
        let goes_on = Arc::new(Notify::new());
        let began = begun.clone();
        let go_on = goes_on.clone();
        let slow = Link::new(
            1,
            process(&address),
            identity(SECRET, 1),
            tokio::runtime::Handle::current(),
            Arc::default(),
            one.data_versions.clone(),
            clock(),
        );
        slow.answer_control(Arc::new(move |_, _| {
            let began = began.clone();
            let go_on = go_on.clone();
            let answer = async move {
                began.notify_one();
                go_on.notified().await;
                b"the key of the cluster".to_vec()
            };
            answer.boxed()
        }));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address").to_string();
        slow.listen(listener);
        let mut joining = connects(&address, 0, SECRET, Channel::Control).await;
        let joins = async { exchange(&mut joining, b"let me join").await };
        let retires = async {
            begun.notified().await;
            shows(&slow, 1, NEXT, None);
            goes_on.notify_one();
        };
        let (answer, ()) = tokio::join!(joins, retires);
        answer.expect_err("no answer");
    }

    #[tokio::test]
    async fn no_session_is_resumed() {
        let (_one, address) = echo(1).await;
        let mut config = (*identity(SECRET, 2).client(Channel::Control)).clone();
        config.resumption = Resumption::in_memory_sessions(16);
        let connector = TlsConnector::from(Arc::new(config));
        for _ in 0..3 {
            let stream = TcpStream::connect(&address).await.expect("a connection");
            let mut stream = connector.connect(expected(Some(1)), stream).await.expect("TLS");
            wire::write(&mut stream, &hello(2, 1)).await.expect("a write");
            // A ticket would arrive with the first data.
            wire::read::<wire::Welcome>(&mut stream, wire::MAX_HELLO_BYTES)
                .await
                .expect("a welcome");
            assert_eq!(stream.get_ref().1.handshake_kind(), Some(HandshakeKind::Full));
        }
    }
}
