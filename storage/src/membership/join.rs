//! Joining of a node without data. It sends a request to any member, and receives its id, the
//! cluster's key, and the addresses of the others.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use janua_base::codec;
use janua_base::version::{NEWEST, TooOld};
use janua_engine::link::wire::Hello;
use janua_engine::link::{self, Channel, Identity, IdentityError, Refusal, Rejected};
use janua_state::cluster::Join;
use tokio::time::{Instant, sleep};

use super::control::{ControlRequest, ControlResponse, Joined};
use super::lobby::Lobby;

/// Minimum and maximum pause between rounds through the members.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));

/// Time limit for a connected member to answer. It exceeds the limit of the member's proposal.
const RESPONSE: Duration = Duration::from_secs(60);

/// Reasons why a node cannot join.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// The cluster rejects the node.
    #[error("the cluster rejects this node: {0}")]
    Rejected(String),
    /// The node does not support the agreed version.
    #[error("the cluster rejects this node: {0}")]
    TooOld(#[from] TooOld),
    /// The node's certificate could not be created.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The cluster port of this node cannot be used.
    #[error("the cluster port cannot be used: {0}")]
    Port(io::Error),
}

/// Time without any sign of a cluster before this node creates one. Each of several nodes that may do
/// so has then seen the others.
const CREATION_PAUSE: Duration = Duration::from_millis(500);

/// Problem while all nodes wait for each other.
const NO_CLUSTER: &str = "no node in cluster.join belongs to a cluster: run `janua cluster init` on one \
                          of the nodes to create it";

/// Remedy if nobody responds, for example because the inviting node has been replaced since.
const NO_ANSWER: &str = "no node in cluster.join answers: start one, open the cluster port, or list the \
                         addresses of running members there";

/// Results of one round through the members.
#[derive(Default)]
struct Round {
    /// Number of members that have rejected this node.
    rejections: usize,
    /// Number of addresses that lead back to this node.
    own: usize,
    /// Another node belongs to no cluster either.
    is_awaited: bool,
    /// A member of a cluster has responded, or a node that may be one does not answer yet.
    found_cluster: bool,
    /// Another node with a lower rank is about to create the cluster.
    yields: bool,
    /// Most important problem, and its source.
    problem: (Source, String),
}

/// Source of a problem. The reason that a member gives is more important than an address at which
/// nobody responds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    #[default]
    Network,
    OtherNode,
    Member,
}

/// Sends requests to the members at these addresses, in turn, until one accepts the node. Returns
/// `None` if the node may create a cluster (`Lobby::rank`), and no address leads to one.
///
/// Invariant: if several nodes may create a cluster at the same time, only the one with the lowest rank does.
/// Otherwise three nodes that start together would found three separate clusters.
pub async fn join(
    members: &[String],
    lobby: &Lobby<'_>,
    message: Join,
    public_url: &str,
) -> Result<Option<Joined>, JoinError> {
    tokio::select! {
        joined = send_to_members(members, lobby, message, public_url) => joined,
        error = lobby.attend() => Err(JoinError::Port(error)),
    }
}

async fn send_to_members(
    members: &[String],
    lobby: &Lobby<'_>,
    message: Join,
    public_url: &str,
) -> Result<Option<Joined>, JoinError> {
    let address = message.cluster_address.clone();
    let supported = message.version.data;
    let hello = Hello { data: NEWEST, address, run: lobby.run, ..Hello::default() };
    let message = ControlRequest::Join { node: Box::new(message), public_url: public_url.into() };
    let mut backoff = BACKOFF.0;
    let mut logged = None;
    let mut alone_since = None;
    loop {
        let identity = Identity::new(lobby.secrets, 0, (lobby.now)())?;
        let mut round = Round::default();
        let rank = (lobby.rank)();
        let addresses = resolve_all(members, &mut round).await;
        for member in &addresses {
            match send_to_member(&identity, member, hello.clone(), &message).await {
                Ok((_, ControlResponse::Joined(joined))) => return Ok(Some(*joined)),
                Ok((agreed, ControlResponse::Rejected(_))) if agreed > supported => {
                    return Err(TooOld { supported, agreed }.into());
                }
                Ok((_, ControlResponse::Rejected(reason))) => {
                    return Err(JoinError::Rejected(reason));
                }
                Ok((_, ControlResponse::Unavailable(reason))) => {
                    round.found_cluster = true;
                    round.report(Source::Member, format!("{member}: {reason}"));
                }
                Ok(_) => {
                    let problem = format!("{member}: unexpected type of response");
                    round.report(Source::Member, problem);
                }
                Err(error) => round.record(member, &error, rank),
            }
        }
        // A rejection by all members is permanent.
        if round.rejections > 0 && round.rejections + round.own == addresses.len() {
            return Err(JoinError::Rejected(round.problem.1));
        }
        let exists = round.found_cluster || round.rejections > 0;
        if rank.is_some() && !exists && !round.yields {
            if alone_since.get_or_insert_with(Instant::now).elapsed() >= CREATION_PAUSE {
                return Ok(None);
            }
            backoff = BACKOFF.0;
        } else {
            alone_since = None;
        }
        if (round.is_awaited || round.own > 0) && !exists {
            round.report(Source::Member, NO_CLUSTER.into());
        }
        let problem = match round.problem {
            (Source::Network, problem) if rank.is_none() => format!("{problem}; {NO_ANSWER}"),
            (_, problem) => problem,
        };
        if logged.as_ref() != Some(&problem) {
            tracing::warn!(problem, "waiting to join a cluster");
            logged = Some(problem);
        }
        sleep(backoff).await;
        backoff = (backoff * 2).min(BACKOFF.1);
    }
}

impl Round {
    fn record(&mut self, member: &str, error: &io::Error, rank: Option<u64>) {
        let refusal = Rejected::reason(error);
        match refusal {
            Some(Refusal::NoCluster(theirs)) => {
                self.is_awaited = true;
                self.yields |= theirs.zip(rank).is_some_and(|(theirs, ours)| theirs < ours);
            }
            Some(Refusal::SameProcess) => self.own += 1,
            Some(Refusal::Silent) => self.found_cluster = true,
            Some(_) => self.rejections += 1,
            None => {}
        }
        let source = match refusal {
            None => Source::Network,
            Some(refusal) if refusal.is_of_no_member() => Source::OtherNode,
            Some(_) => Source::Member,
        };
        self.report(source, format!("{member}: {error}"));
    }

    fn report(&mut self, source: Source, problem: String) {
        if source >= self.problem.0 {
            self.problem = (source, problem);
        }
    }
}

/// Returns every address of these names. A name may have those of all nodes.
async fn resolve_all(members: &[String], round: &mut Round) -> Vec<String> {
    let mut addresses = BTreeSet::new();
    for member in members {
        match link::resolve(member).await {
            Ok(found) => addresses.extend(found),
            Err(error) => round.report(Source::Network, format!("{member}: {error}")),
        }
    }
    addresses.into_iter().collect()
}

/// Problem of a member that has accepted the connection, but does not answer requests.
const NOT_SERVING: &str = "it belongs to a cluster, and is starting or has no quorum";

/// Sends a request to a member. Returns the agreed version of its cluster and the response.
pub(super) async fn send_to_member(
    identity: &Identity,
    member: &str,
    hello: Hello,
    message: &ControlRequest,
) -> io::Result<(u16, ControlResponse)> {
    let (mut stream, theirs) = link::connect(identity, member, Channel::Control, hello).await?;
    let request = codec::encode(message).map_err(io::Error::other)?;
    let round_trip = link::exchange(&mut stream, &request);
    let answer = tokio::time::timeout(RESPONSE, round_trip).await;
    let response = match answer {
        Ok(Ok(answer)) => codec::decode(&answer).map_err(io::Error::other)?,
        // Only a member accepts the connection.
        Ok(Err(_)) | Err(_) => ControlResponse::Unavailable(NOT_SERVING.into()),
    };
    Ok((theirs.data, response))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reason_of_a_member_is_reported_before_an_unreachable_address() {
        let silent = io::Error::from(io::ErrorKind::ConnectionRefused);
        let mut round = Round::default();
        round.record("a:1", &silent, None);
        assert!(round.problem.1.starts_with("a:1"));
        round.report(Source::Member, "b:1: it does not reach the new node".into());
        round.record("c:1", &silent, None);
        assert!(round.problem.1.starts_with("b:1"));
    }
}
