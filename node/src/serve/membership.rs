//! Identity of this node: the founder of a cluster, a returning member, or a joining node.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use janua_base::node_clock::NodeClock;
use janua_base::secret::{Secret, SecretHash};
use janua_base::version::{DataVersions, OLDEST};
use janua_engine::ClusterListener;
use janua_engine::files::{RealDisk, write_durably};
use janua_engine::link::{ProcessInfo, Secrets};
use janua_services::clock::SharedClock;
use janua_state::cluster::Join;
use janua_storage::cluster_key;
use janua_storage::membership::check_in::{CheckIn, CheckInError};
use janua_storage::membership::join::{self, JoinError};
use janua_storage::membership::lobby::{ExpectedNode, Lobby};
use janua_storage::membership::node_identity::{NodeIdentity, hex};
use janua_storage::membership::{self, StartError};
use janua_storage::secret_file::{CLUSTER_SECRET, SecretFileError, WrappingKeys};
use tokio::time::timeout;
use zeroize::Zeroizing;

use super::ports::Port;
use super::{data_dir, permission, rejoin, wiring};
use crate::config::Config;
use crate::error::{Error, failed};

/// Error if neither the configuration nor the data directory contains a secret.
pub const NO_SECRET: &str = "cluster.secret is neither configured nor in the data directory";
/// Time in which the members of an earlier cluster connect to a node that they miss.
const SEARCH: Duration = Duration::from_millis(400);

/// The bound cluster port, and the addresses that a joining node sends.
pub(super) struct ClusterPort {
    listener: TcpListener,
    /// Address for other nodes.
    pub cluster_address: String,
    /// Address for clients.
    pub http_address: String,
    /// True if the node replaces the one of the same name.
    pub replace: bool,
    /// The clock that other nodes compare with theirs.
    clock: Arc<NodeClock>,
}

/// Identity of the node.
pub(super) struct Identity {
    /// Content of the identity file; `None` for a founder.
    pub node_identity: Option<NodeIdentity>,
    /// Listener for other nodes.
    pub cluster_listener: ClusterListener,
}

impl ClusterPort {
    /// Adds the addresses to the open port.
    pub fn new(
        config: &Config,
        Port { listener, address: bound }: Port,
        http_address: String,
        replace: bool,
        clock: Arc<NodeClock>,
    ) -> Self {
        let advertised = config.cluster.advertise.clone();
        let cluster_address = advertised.unwrap_or_else(|| bound.to_string());
        Self { listener, cluster_address, http_address, replace, clock }
    }

    /// Determines the identity of the node. A joining node is a member afterwards.
    pub async fn identify(
        self,
        config: &Config,
        wrapping: &WrappingKeys,
        clock: &SharedClock,
    ) -> Result<Identity, Error> {
        let directory = &config.node.data_dir;
        let outdated = rejoin::begin(directory)?;
        let mut node_identity = NodeIdentity::read(directory).map_err(failed)?;
        let data_versions = DataVersions::new(wiring::supported_version(config));
        data_versions
            .record_agreed(node_identity.as_ref().map_or(OLDEST, |identity| identity.agreed));
        data_versions
            .check_node(data_versions.supported())
            .map_err(|problem| unable(problem.into()))?;
        let has_data = node_identity.is_some() || directory.join("format").exists();
        let process = ProcessInfo {
            name: config.node.name.clone(),
            address: self.cluster_address.clone(),
            run: u64::from_be_bytes(clock.random()) | 1,
        };
        // The members in the records of an outdated node replace a missing configuration.
        let former = outdated.iter().flat_map(|old| old.peers.values().cloned());
        let members: Vec<String> = config.cluster.join.iter().cloned().chain(former).collect();
        let joins = !has_data && !members.is_empty();
        if self.replace && !joins {
            tracing::warn!(
                "--replace has no effect: the data directory is not empty, or cluster.join is empty"
            );
        }
        if !has_data && !joins {
            self.check_founding(config, process.run).await?;
            // Another wrapping key must fail before the first write, so that a restore still accepts the directory.
            permission::read_recipient(directory, wrapping)?;
        }
        let secrets = secrets(config, wrapping, joins, clock)?;
        if has_data {
            let check_in = CheckIn {
                identity: node_identity.as_ref(),
                process: &process,
                seeds: &config.cluster.join,
                secrets: &secrets,
                supported: data_versions.supported(),
            };
            let agreed = check_in.run(clock.now()).await;
            if let (Err(CheckInError::Removed(node)), Some(identity)) =
                (&agreed, &mut node_identity)
            {
                // The node must not start later either, when it reaches only other removed ones.
                identity.removed.insert(*node);
                identity.write(directory).map_err(|error| unusable(directory, &error))?;
            }
            data_versions.record_agreed(agreed.map_err(failed)?);
            data_versions
                .check_node(data_versions.supported())
                .map_err(|problem| unable(problem.into()))?;
        }
        if joins {
            let replace = self.replace || outdated.is_some();
            let lobby = Lobby {
                port: &self.listener,
                secrets: &secrets,
                run: process.run,
                now: &|| self.clock.system_time(),
                rank: &|| permission::is_granted(directory).then_some(process.run),
            };
            node_identity = self.join(config, wrapping, &members, &lobby, replace, clock).await?;
        }
        let cluster = node_identity.as_ref().map(|identity| identity.cluster);
        let nodes = node_identity.clone().map(|identity| (identity.peers, identity.removed));
        let (peers, removed) = nodes.unwrap_or_default();
        let Self { listener, clock, .. } = self;
        let seeds = config.cluster.join.clone();
        let cluster_listener =
            ClusterListener { listener, process, secrets, clock, cluster, peers, removed, seeds };
        Ok(Identity { node_identity, cluster_listener })
    }

    /// Checks that a node without data and without `cluster.join` may create a cluster.
    ///
    /// Decision: without an explicit step, a node creates a cluster only if its public URL and cluster port are on
    /// loopback. Elsewhere an empty directory is more often a lost disk than a new cluster. On loopback
    /// a short wait shows whether members of an earlier cluster look for this node. Without a
    /// configured secret the node does not wait, so that the first start of a development server is immediate.
    async fn check_founding(&self, config: &Config, run: u64) -> Result<(), Error> {
        let directory = config.node.data_dir.display();
        // A replacement never wants a new cluster, although `janua init` has permitted one.
        if permission::is_granted(&config.node.data_dir) && !self.replace {
            return Ok(());
        }
        let is_local =
            config.http.public_url.is_loopback() && config.cluster.listen.ip().is_loopback();
        if !is_local && !data_dir::is_dev_server(&config.node.data_dir) {
            return Err(failed(format!(
                "data directory {directory} is empty. If this node has lost its data, run \
                 `janua restore` with a backup. If other nodes still run, start it instead with \
                 --replace, cluster.secret, and their addresses in cluster.join. To create a new \
                 cluster, run `janua cluster init` with the same settings once"
            )));
        }
        let Some(secret) = wiring::secret(config.cluster.secret.as_ref()) else { return Ok(()) };
        let secrets = with_previous(config, secret);
        let lobby = Lobby {
            port: &self.listener,
            secrets: &secrets,
            run,
            now: &|| self.clock.system_time(),
            rank: &|| None,
        };
        match timeout(SEARCH, lobby.wait_for_member()).await {
            Err(_) => Ok(()),
            Ok(Err(error)) => Err(failed(format!("the cluster port cannot be used: {error}"))),
            Ok(Ok(ExpectedNode { node, member })) => {
                let member = member.unwrap_or_else(|| "ADDRESS".into());
                let expected = match node {
                    Some(node) => format!("its node {node}"),
                    None => "one of its nodes".into(),
                };
                Err(failed(format!(
                    "data directory {directory} is empty, but a running cluster expects {expected} at \
                     this address: this node has lost its data. Start it with cluster.join={member} and \
                     --replace, and it receives a copy of the data. To create a new cluster \
                     nevertheless, run `janua cluster init` with the same settings once"
                )))
            }
        }
    }

    /// Joins the cluster. Returns `None` if the node may create one, and none exists.
    ///
    /// Invariant: the cluster key is written before the identity file. A node with an identity does not join
    /// again, so a crash between the two writes would otherwise leave a member without the key.
    async fn join(
        &self,
        config: &Config,
        wrapping: &WrappingKeys,
        members: &[String],
        lobby: &Lobby<'_>,
        replace: bool,
        clock: &SharedClock,
    ) -> Result<Option<NodeIdentity>, Error> {
        let directory = &config.node.data_dir;
        let message = Join {
            name: config.node.name.clone(),
            zone: config.node.zone.clone(),
            http_address: self.http_address.clone(),
            cluster_address: self.cluster_address.clone(),
            version: membership::version(wiring::supported_version(config)),
            ticket: ticket(directory, clock)?,
            replace,
        };
        let joined = join::join(members, lobby, message, config.http.public_url.as_str()).await;
        let joined = joined.map_err(|error| match error {
            JoinError::TooOld(_) => Error::TooOld(error.to_string()),
            error => failed(error),
        })?;
        let Some(joined) = joined else { return Ok(None) };
        cluster_key::write(directory, &joined.key(), wrapping, clock.random()).map_err(failed)?;
        let node_identity = NodeIdentity {
            node: joined.node,
            cluster: joined.cluster,
            shards: joined.shards,
            incarnation: 0,
            agreed: OLDEST,
            founded: false,
            address: None,
            supersedes: Vec::new(),
            peers: joined.peers,
            removed: BTreeSet::new(),
        };
        node_identity.write(directory).map_err(|error| unusable(directory, &error))?;
        rejoin::finish(directory);
        // The ticket is no longer needed, and harmless if it remains.
        drop(fs::remove_file(directory.join(data_dir::JOIN_TICKET)));
        tracing::info!(node = node_identity.node, "joined the cluster");
        Ok(Some(node_identity))
    }
}

/// Returns the ticket that makes repeated join requests idempotent.
fn ticket(directory: &Path, clock: &SharedClock) -> Result<SecretHash, Error> {
    let path = directory.join(data_dir::JOIN_TICKET);
    let known = fs::read_to_string(&path).ok().filter(|known| known.len() == 64);
    let text = known.unwrap_or_else(|| hex(&clock.random::<32>()));
    write_durably(&RealDisk, &path, text.as_bytes())
        .map_err(|error| unusable(directory, &error))?;
    Ok(SecretHash::of(&text))
}

/// Returns the secrets of the cluster, and generates one for a new cluster.
fn secrets(
    config: &Config,
    wrapping: &WrappingKeys,
    joins: bool,
    clock: &SharedClock,
) -> Result<Secrets, Error> {
    if let Some(secrets) = known_secrets(config, wrapping).map_err(failed)? {
        return Ok(secrets);
    }
    if joins {
        return Err(failed(
            "cluster.secret must be given to join a cluster: `janua cluster secret` shows it on a \
             member",
        ));
    }
    let text = Zeroizing::new(hex(&*Zeroizing::new(clock.random::<32>())));
    let directory = &config.node.data_dir;
    let written = CLUSTER_SECRET.write(directory, text.as_bytes(), wrapping, clock.random());
    written.map_err(failed)?;
    Ok(with_previous(config, Secret::given(&text)))
}

/// Returns the secrets of the cluster from the configuration or the data directory.
pub fn known_secrets(
    config: &Config,
    wrapping: &WrappingKeys,
) -> Result<Option<Secrets>, SecretFileError> {
    let own = match wiring::secret(config.cluster.secret.as_ref()) {
        Some(configured) => Some(configured),
        None => stored_secret(&config.node.data_dir, wrapping)?,
    };
    Ok(own.map(|own| with_previous(config, own)))
}

fn stored_secret(
    directory: &Path,
    wrapping: &WrappingKeys,
) -> Result<Option<Secret>, SecretFileError> {
    let Some(stored) = CLUSTER_SECRET.read(directory, wrapping)? else { return Ok(None) };
    let text = str::from_utf8(&stored).map_err(|_| CLUSTER_SECRET.damaged(directory))?;
    Ok(Some(Secret::given(text)))
}

fn with_previous(config: &Config, own: Secret) -> Secrets {
    Secrets { own, also: wiring::secret(config.cluster.previous_secret.as_ref()) }
}

/// Converts a start error. A program older than its cluster counts as a configuration mistake.
pub(super) fn unable(error: StartError) -> Error {
    match error {
        StartError::TooOld(_) => Error::TooOld(error.to_string()),
        StartError::StorageError(fault) => failed(fault),
    }
}

fn unusable(directory: &Path, error: &std::io::Error) -> Error {
    failed(format!("data directory {} cannot be used: {error}", directory.display()))
}
