//! Nodes of two data versions in one cluster, and returning nodes.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::UNIX_EPOCH;

use janua_base::node_clock::NodeClock;
use janua_base::records::Records;
use janua_base::secret::{Secret, SecretHash};
use janua_base::transaction::Transaction;
use janua_base::version::{NEWEST, OLDEST, RELEASED, TooNew, TooOld};
use janua_engine::link::ProcessInfo;
use janua_engine::{ClusterListener, Components, Logic, Options, Payload};
use janua_state::cluster::Join;
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::{ApplyError, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::expiry::RemoveExpired;
use janua_state::frame::record;
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

use super::check_in::CheckIn;
use super::control::Joined;
use super::join::{JoinError, join};
use super::lobby::{ExpectedNode, Lobby};
use super::*;
use crate::replication::StateMachine;

const CLUSTER: [u8; 16] = [1; 16];
/// The version of `LaterCommand`.
const LATER: u16 = LaterCommand::SINCE;
const WAIT_LIMIT: Duration = Duration::from_secs(60);

/// A command that the version after the newest one introduces. It is applied as a removal of no records.
#[derive(serde::Serialize, serde::Deserialize)]
struct LaterCommand(RemoveExpired);

impl Command for LaterCommand {
    const NAME: &'static str = RemoveExpired::NAME;
    const SINCE: u16 = NEWEST + 1;
    type Reply = Vec<bool>;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self::Reply, ApplyError> {
        self.0.apply(context)
    }
}

/// The state machine of a later program. From the version `since` on, a rule for all commands writes a marker.
struct LaterRules {
    since: u16,
}

fn marker() -> Vec<u8> {
    record::kind_range(TenantNumber::CLUSTER, u16::MAX)
}

impl Logic for LaterRules {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        let reply = StateMachine.apply(transaction, entry)?;
        let view = View::new(&*transaction, TenantNumber::CLUSTER);
        let system = Authorization::from(Principal::System);
        if system.check_with(&view, entry.proposed, |context| context.version())? >= self.since {
            let mut marks = transaction.get(&marker())?.unwrap_or_default();
            marks.push(1);
            transaction.put(marker(), marks);
            transaction.accept();
        }
        Ok(reply)
    }
}

fn now() -> Timestamp {
    let since = UNIX_EPOCH.elapsed().expect("a clock");
    Timestamp::from_unix_ms(u64::try_from(since.as_millis()).expect("a time"))
}

fn secrets() -> Secrets {
    Secret::given("what the members of a cluster know").into()
}

fn identity(node: u64, peers: BTreeMap<u64, String>) -> NodeIdentity {
    NodeIdentity {
        node,
        cluster: CLUSTER,
        shards: 1,
        incarnation: 0,
        agreed: OLDEST,
        founded: node == cluster::FOUNDER,
        address: None,
        supersedes: Vec::new(),
        peers,
        removed: Default::default(),
    }
}

fn process(node: u64, address: &str) -> ProcessInfo {
    static RUNS: AtomicU64 = AtomicU64::new(1);
    let run = RUNS.fetch_add(1, Ordering::Relaxed);
    ProcessInfo { name: format!("node-{node}"), address: address.into(), run }
}

struct Member {
    membership: Membership,
    directory: TempDir,
    address: String,
}

impl Member {
    /// Starts a node that supports this version, and names it in its setting.
    async fn start(directory: TempDir, identity: NodeIdentity, supported: u16) -> Self {
        let program = match supported {
            LATER => Components::new(LaterRules { since: LATER }),
            _ => Components::new(StateMachine),
        };
        Self::start_with(directory, identity, supported, Some(supported), program).await
    }

    /// Starts the later program without `cluster.max_data_version`.
    async fn start_without_setting(directory: TempDir, identity: NodeIdentity) -> Self {
        let program = Components::new(LaterRules { since: LATER });
        Self::start_with(directory, identity, LATER, None, program).await
    }

    async fn start_with(
        directory: TempDir,
        identity: NodeIdentity,
        supported: u16,
        max_data_version: Option<u16>,
        program: Components,
    ) -> Self {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let address = listener.local_addr().expect("an address").to_string();
        let listener = ClusterListener {
            listener,
            process: process(identity.node, &address),
            secrets: secrets(),
            clock: NodeClock::new(Arc::new(now)),
            cluster: Some(CLUSTER),
            peers: identity.peers.clone(),
            removed: Default::default(),
            seeds: Vec::new(),
        };
        let options = Options {
            node: identity.node,
            founds: identity.founded,
            shards: identity.shards,
            supported,
            ..Options::new(directory.path())
        };
        let components = Components { cluster: Some(listener), ..program };
        let shards =
            Arc::new(Shards::open(options, components).await.expect("an open data directory"));
        let options = NodeOptions {
            seeds: Vec::new(),
            name: format!("node-{}", identity.node),
            zone: None,
            http_address: String::new(),
            public_url: String::new(),
            data_dir: directory.path().into(),
            founded: identity.founded && identity.incarnation == 0,
            max_data_version,
            supersedes: Vec::new(),
            identity: Some(identity),
            replicas: 1,
            removal_delay: Duration::ZERO,
            quorum_timeout: Duration::from_secs(3),
            secrets: secrets(),
        };
        let stamp: TimeAndSeed = Arc::new(|| (now(), [0; 32]));
        let membership = Membership::start(shards, options, Key::new([9; 32]), stamp);
        let membership = membership.expect("a start").expect("a link");
        Self { membership, directory, address }
    }

    /// Stops the node and starts it again with a newer program.
    async fn upgrade(self) -> Self {
        let (directory, identity) = self.stop().await;
        Self::start(directory, identity, LATER).await
    }

    async fn restart_without_setting(self) -> Self {
        let (directory, identity) = self.stop().await;
        // The later program has the present engine, which refuses a directory of the later version.
        let file = directory.path().join("format");
        let format = std::fs::read_to_string(&file).expect("a file");
        let format = format.replace(&format!("version {LATER}"), &format!("version {NEWEST}"));
        std::fs::write(file, format).expect("a written file");
        Self::start_without_setting(directory, identity).await
    }

    async fn stop(self) -> (TempDir, NodeIdentity) {
        let Self { membership, directory, .. } = self;
        let shards = membership.inner.shards.clone();
        drop(membership);
        shards.close().await;
        drop(shards);
        let identity = NodeIdentity::read(directory.path()).expect("a file").expect("an identity");
        (directory, identity)
    }

    async fn join(&self, name: &str, supported: u16) -> Result<Joined, JoinError> {
        let port = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let message = Join {
            name: name.into(),
            zone: None,
            http_address: String::new(),
            cluster_address: port.local_addr().expect("an address").to_string(),
            version: version(supported),
            ticket: SecretHash::of(name),
            replace: false,
        };
        let port = &port;
        let secrets = &secrets();
        let lobby = Lobby { port, secrets, run: 0, now: &now, rank: &|| None };
        let joined = join(std::slice::from_ref(&self.address), &lobby, message, "").await;
        joined.map(|joined| joined.expect("a cluster"))
    }

    /// The records of the node's replica, if it has one.
    fn records(&self) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let mut all = BTreeMap::new();
        let Ok(records) = self.membership.inner.shards.shard(ShardId(0)).follow() else {
            return all;
        };
        let scanned =
            records.scan(&record::all_of(TenantNumber::CLUSTER), None, &mut |key, value| {
                all.insert(key.to_vec(), value.to_vec());
                ControlFlow::Continue(())
            });
        scanned.expect("no fault");
        all
    }

    /// The nodes for which the agreement on `LATER` waits, by the warnings of the status.
    async fn awaited_nodes(&self) -> Vec<String> {
        let prefix = format!("data version {LATER} waits for ");
        let problems = self.membership.status().await.expect("a status").problems;
        let awaited =
            problems.iter().filter_map(|one| one.text.strip_prefix(&prefix)?.split_once(':'));
        awaited.map(|(name, _)| name.to_owned()).collect()
    }

    /// Checks the versions of the cluster and its nodes. Each node must have announced its address:
    /// until then, a restarted node with another address does not find it.
    fn has_versions(&self, agreed: u16, versions: &[u16]) -> bool {
        let mut nodes = self.membership.nodes().unwrap_or_default();
        nodes.retain(|node| node.state == NodeState::Member);
        let found: Vec<_> = nodes.iter().map(|node| node.version.data).collect();
        self.membership.inner.shards.data_versions().agreed() == agreed && found == versions
    }
}

async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let found = async {
        while !holds() {
            sleep(Duration::from_millis(5)).await;
        }
    };
    assert!(timeout(WAIT_LIMIT, found).await.is_ok(), "still waiting until {what}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_newer_command_waits_until_every_node_supports_it() {
    let directory = || tempfile::tempdir().expect("a directory");
    let first = Member::start(directory(), identity(1, BTreeMap::new()), OLDEST).await;
    until("the first node is a member", || first.has_versions(OLDEST, &[OLDEST])).await;
    let joined = first.join("node-2", LATER).await.expect("a place");
    let second = Member::start(directory(), identity(joined.node, joined.peers), LATER).await;
    until("both are members", || {
        [&first, &second].iter().all(|node| node.has_versions(OLDEST, &[OLDEST, LATER]))
    })
    .await;
    let check = |node: &Member| node.membership.inner.shards.data_versions().check_version(LATER);
    assert_eq!(check(&second), Err(TooNew { needed: LATER, agreed: OLDEST }));
    assert_eq!(first.awaited_nodes().await, ["node-1"]);

    let first = first.upgrade().await;
    until("both have agreed", || {
        [&first, &second].iter().all(|node| node.has_versions(LATER, &[LATER, LATER]))
    })
    .await;
    for node in [&first, &second] {
        assert_eq!(check(node), Ok(()));
        let later = LaterCommand(RemoveExpired { entries: Vec::new() });
        node.membership.inner.propose(&later).await.expect("an accepted command");
    }
    assert!(first.awaited_nodes().await.is_empty());
    // A node that was away meanwhile learns of it before it starts.
    let returning = identity(2, BTreeMap::from([(1, first.address.clone())]));
    drop(second);
    let check_in = CheckIn {
        identity: Some(&returning),
        process: &process(2, "127.0.0.1:1"),
        seeds: &[],
        secrets: &secrets(),
        supported: OLDEST,
    };
    assert_eq!(check_in.run(now()).await.expect("an answer"), LATER);
    let refused = first.join("node-3", OLDEST).await.map(|joined| joined.node);
    let too_old = TooOld { supported: OLDEST, agreed: LATER };
    assert!(
        matches!(refused, Err(JoinError::TooOld(problem)) if problem == too_old),
        "{refused:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_existing_cluster_rises_to_an_unreleased_version_only_with_the_setting() {
    let directory = || tempfile::tempdir().expect("a directory");
    let first = Member::start(directory(), identity(1, BTreeMap::new()), OLDEST).await;
    until("the first node is a member", || first.has_versions(OLDEST, &[OLDEST])).await;
    let first = first.restart_without_setting().await;
    until("it runs the later program", || first.has_versions(RELEASED, &[LATER])).await;
    let joined = first.join("node-2", LATER).await.expect("a place");
    let second =
        Member::start_without_setting(directory(), identity(joined.node, joined.peers)).await;
    // The leader proposes a possible version before it plans a shard map.
    until("the shard map has both nodes", || {
        second.membership.inner.shard_map.borrow().topology.members.len() == 2
    })
    .await;
    let status = first.membership.status().await.expect("a status");
    assert_eq!((status.agreed, status.version_advice()), (RELEASED, None));
    assert!(first.awaited_nodes().await.is_empty());

    // Only the follower receives the setting.
    let nodes = [first, second.upgrade().await];
    propose_on_each(&nodes, LATER).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_has_an_unreleased_version_and_needs_no_setting_to_restart_or_grow() {
    let directory = || tempfile::tempdir().expect("a directory");
    let first = Member::start_without_setting(directory(), identity(1, BTreeMap::new())).await;
    timeout(WAIT_LIMIT, first.membership.wait_for_target_version()).await.expect("an agreement");
    let advice = first.membership.status().await.expect("a status").version_advice();
    assert!(advice.is_some_and(|text| text.contains(&format!("{LATER} is unreleased"))));

    let first = first.restart_without_setting().await;
    let joined = first.join("node-2", LATER).await.expect("a place");
    let second =
        Member::start_without_setting(directory(), identity(joined.node, joined.peers)).await;
    propose_on_each(&[first, second], LATER).await;
}

/// Starts an old node, and a new one whose changed rule applies from this version on.
async fn old_and_new(since: u16) -> [Member; 2] {
    let directory = || tempfile::tempdir().expect("a directory");
    let old = Member::start(directory(), identity(1, BTreeMap::new()), OLDEST).await;
    until("the first node is a member", || old.has_versions(OLDEST, &[OLDEST])).await;
    let joined = old.join("node-2", LATER).await.expect("a place");
    let program = Components::new(LaterRules { since });
    let new = Member::start_with(
        directory(),
        identity(joined.node, joined.peers),
        LATER,
        Some(LATER),
        program,
    );
    let nodes = [old, new.await];
    propose_on_each(&nodes, OLDEST).await;
    nodes
}

/// Proposes a command of the oldest version, once the first node and the cluster have this version.
async fn propose_on_each(nodes: &[Member], agreed: u16) {
    let has_agreed = |node: &Member| node.has_versions(agreed, &[agreed, LATER]);
    until("both have agreed", || nodes.iter().all(has_agreed)).await;
    for node in nodes {
        let command = RemoveExpired { entries: Vec::new() };
        node.membership.inner.propose(&command).await.expect("an accepted command");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_and_new_nodes_differ_if_a_rule_changes_without_a_version() {
    let [old, new] = old_and_new(OLDEST).await;
    until("the new node applies its rule", || new.records().contains_key(&marker())).await;
    assert!(!old.records().contains_key(&marker()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_and_new_nodes_stay_equal_if_a_rule_changes_with_a_version() {
    let [old, new] = old_and_new(LATER).await;
    until("the replicas are equal", || old.records() == new.records()).await;
    assert!(!new.records().contains_key(&marker()));

    let nodes = [old.upgrade().await, new];
    propose_on_each(&nodes, LATER).await;
    until("both apply the new rule from the same entry on", || {
        let [first, second] = nodes.each_ref().map(Member::records);
        first == second && first.contains_key(&marker())
    })
    .await;
}

#[tokio::test]
async fn a_node_without_data_detects_a_member_that_returns() {
    let port = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = port.local_addr().expect("an address").to_string();
    let port = &port;
    let secrets = &secrets();
    let lobby = Lobby { port, secrets, run: 0, now: &now, rank: &|| None };
    let returning = identity(2, BTreeMap::from([(1, address)]));
    let check_in = CheckIn {
        identity: Some(&returning),
        process: &process(2, "127.0.0.1:1"),
        seeds: &[],
        secrets,
        supported: OLDEST,
    };
    let detected = timeout(WAIT_LIMIT, lobby.wait_for_member());
    let (detected, checked) = tokio::join!(detected, check_in.run(now()));
    let expected = ExpectedNode { node: None, member: Some("127.0.0.1:1".into()) };
    assert_eq!(detected.expect("a member").expect("a port"), expected);
    assert_eq!(checked.expect("no rejection"), OLDEST);
}
