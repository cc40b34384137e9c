//! Tests of a cluster in one process. Each node has storage, actors and the HTTP layer. Requests
//! run while leadership moves and while a node starts.

mod once;
mod runs;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::future::ready;
use std::net::{IpAddr, TcpListener};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, stream};
use http::Request;
use http_body_util::StreamBody;
use hyper::body::{Body, Frame};
use janua_actors::cluster::bootstrap::Bootstrap;
use janua_actors::gateway::MemberLinks;
use janua_actors::runtime::{Options, Runtime};
use janua_base::encryption::Key;
use janua_base::ids::ShardId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_base::version::NEWEST;
use janua_engine::link::ProcessInfo;
use janua_engine::{ClusterListener, Components, Shards};
use janua_http::app::{App, Listener as Entrance, Services};
use janua_http::capability::Capability;
use janua_http::limits::rate::Rate;
use janua_http::pipeline;
use janua_http::settings::Settings;
use janua_services::clock::{SharedClock, SystemClock};
use janua_services::hashing::Cost;
use janua_state::cluster::{Node, NodeState};
use janua_storage::membership::version;
use janua_storage::replication::StateMachine;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use crate::support::{TestResponse, send, services};
use crate::test_server::{PASSWORD, bearing, token};

const WAIT_LIMIT: Duration = Duration::from_secs(60);
const SHARDS: u16 = 2;

/// A node whose HTTP layer accepts requests. Its runtime may not be open yet.
struct Member {
    app: Arc<App>,
    shards: Arc<Shards>,
    runtime: Runtime,
    address: String,
    faults: Arc<once::Faults>,
    _directory: TempDir,
}

impl Member {
    async fn start(id: u64, others: &[&Self]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let clock = SystemClock::default();
        let node_clock = clock.node();
        let clock: SharedClock = Arc::new(clock);
        let known = (1..).zip(others.iter().map(|other| other.address.clone()));
        let cluster = ClusterListener {
            listener,
            process: ProcessInfo { name: format!("node-{id}"), address: address.clone(), run: id },
            secrets: Secret::given("the secret of this cluster and no other").into(),
            clock: node_clock,
            cluster: Some([1; 16]),
            peers: known.collect(),
            removed: Default::default(),
            seeds: Vec::new(),
        };
        let options = janua_engine::Options {
            node: id,
            founds: id == 1,
            shards: SHARDS,
            agreed: NEWEST,
            ..janua_engine::Options::new(directory.path())
        };
        let components = Components { cluster: Some(cluster), ..Components::new(StateMachine) };
        janua::register_extensions();
        let shards = Arc::new(Shards::open(options, components).await.unwrap());
        for other in others {
            other.shards.link().unwrap().learn(id, &address);
        }
        let cost = Cost { memory_kib: 64, iterations: 1, parallelism: 1 };
        let options =
            Options { cost, extensions: janua::actors(Default::default()), ..Options::default() };
        let key = Key::new([9; 32]);
        let runtime = Runtime::start(shards.clone(), key, clock.clone(), options);
        let runtime = runtime.await.unwrap();
        let mut settings = Settings { node_name: format!("node-{id}"), ..Settings::default() };
        (settings.rates.authentication, settings.rates.api) = (Rate::OFF, Rate::OFF);
        let mut capabilities = janua::endpoints();
        capabilities.extend([once::endpoints(), runs::endpoints()].map(Capability::new));
        let app = App::new(settings, Services { clock, ..services() }, capabilities).unwrap();
        let faults = once::Faults::of(&app);
        Self { app, shards, runtime, address, faults, _directory: directory }
    }

    async fn open(&self, nodes: &watch::Sender<Option<Arc<Vec<Node>>>>) {
        let links = MemberLinks::of(&self.shards, nodes.subscribe()).unwrap();
        self.runtime.connect(links).await.unwrap();
        self.runtime.gateway().unwrap().serve(self.faults.clone());
        janua_http::server::open(&self.app, self.runtime.clone());
    }
}

fn node(id: u64, member: &Member) -> Node {
    Node {
        id,
        name: format!("node-{id}"),
        zone: None,
        http_address: String::new(),
        cluster_address: member.address.clone(),
        state: NodeState::Member,
        version: version(NEWEST),
        incarnation: 1,
        joined: Timestamp::MIN,
        ticket: None,
    }
}

/// Three nodes. The first is the leader and the others are voters. The third has not started its
/// actors.
struct Cluster {
    members: [Member; 3],
    secret_key: String,
    nodes: watch::Sender<Option<Arc<Vec<Node>>>>,
}

impl Cluster {
    async fn new() -> Self {
        let first = Member::start(1, &[]).await;
        let founding = first.runtime.create_cluster(Bootstrap::default()).await.unwrap().unwrap();
        let second = Member::start(2, &[&first]).await;
        let third = Member::start(3, &[&first, &second]).await;
        let members = [first, second, third];
        for member in &members {
            // In a real node, the membership keeps these connections open.
            let link = member.shards.link().unwrap();
            (1..=3).filter(|id| *id != link.node()).for_each(|id| drop(link.peer(id)));
        }
        let nodes = (1..).zip(&members).map(|(id, member)| node(id, member)).collect();
        let nodes = watch::Sender::new(Some(Arc::new(nodes)));
        for member in &members[..2] {
            member.open(&nodes).await;
        }
        let secret_key = founding.secret_key.expose().into();
        let cluster = Self { members, secret_key, nodes };
        for shard in cluster.members[0].shards.iter() {
            for id in [2, 3] {
                shard.add_learner(id).await.unwrap();
            }
            shard.set_voters(BTreeSet::from([1, 2, 3])).await.unwrap();
        }
        cluster
    }

    /// Waits for a leader of the shard and returns it.
    async fn leader(&self, shard: ShardId) -> usize {
        let found = async {
            loop {
                let leads = |member: &Member| member.shards.shard(shard).is_leader();
                if let Some(leader) = self.members.iter().position(leads) {
                    return leader;
                }
                sleep(Duration::from_millis(1)).await;
            }
        };
        timeout(WAIT_LIMIT, found).await.expect("a leader")
    }

    /// Transfers the leadership of a shard to another node and back at once. Actors of the first
    /// term then receive requests of the next. Returns the number of successful transfers.
    async fn move_leader_and_back(&self, shard: ShardId) -> usize {
        let first = self.leader(shard).await;
        let other = (first + 1) % 3;
        let mut leader_changes = 0;
        for (from, to) in [(first, other), (other, first)] {
            // A node that has not caught up does not become leader.
            drop(self.members[from].shards.shard(shard).transfer_leadership(to as u64 + 1).await);
            leader_changes += usize::from(self.leader(shard).await == to);
        }
        leader_changes
    }
}

async fn post(app: &Arc<App>, path: &str, body: Value) -> TestResponse {
    let request = Request::post(path).header("content-type", "application/json");
    send(app, request, &body.to_string()).await
}

/// Concurrent requests of several clients.
#[derive(Clone, Default)]
struct Traffic {
    answers: Arc<AtomicUsize>,
    is_over: Arc<AtomicBool>,
}

impl Traffic {
    /// Starts a client that registers, logs in, reads, writes, refreshes and logs out, on each node in turn.
    fn client(&self, apps: Vec<Arc<App>>, name: &str) -> JoinHandle<()> {
        let email = format!("{name}@example.com");
        Handle::current().spawn(use_every_node(apps, email, self.clone()))
    }

    /// Stops the clients and checks that every response was as expected.
    async fn end(self, clients: Vec<JoinHandle<()>>) {
        self.is_over.store(true, Ordering::Relaxed);
        for client in clients {
            client.await.unwrap();
        }
    }
}

async fn use_every_node(apps: Vec<Arc<App>>, email: String, traffic: Traffic) {
    let user = json!({ "email": email, "password": PASSWORD });
    let mut nodes = apps.iter().cycle();
    let expect = |status: u16, answer: TestResponse| {
        assert_eq!(answer.status, status, "{answer:?}");
        traffic.answers.fetch_add(1, Ordering::Relaxed);
        answer.json()["data"].clone()
    };
    let mut next = || nodes.next().unwrap();
    expect(201, post(next(), "/auth/register", user.clone()).await);
    while !traffic.is_over.load(Ordering::Relaxed) {
        let session = expect(200, post(next(), "/auth/login", user.clone()).await);
        let me = || bearing(Request::get("/users/me"), &token(&session));
        expect(200, send(next(), me(), "").await);
        let change = bearing(Request::put("/users/me"), &token(&session));
        let change = change.header("content-type", "application/json");
        expect(200, send(next(), change, r#"{"firstName":"Ada"}"#).await);
        let refresh = json!({ "refreshToken": session["session"]["refreshToken"] });
        expect(200, post(next(), "/auth/refresh", refresh).await);
        // A second run of a logout would find no session.
        let logout = bearing(Request::post("/auth/logout"), &token(&session));
        expect(200, send(next(), logout, "").await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_request_fails_while_leadership_moves_again_and_again() {
    let cluster = Cluster::new().await;
    cluster.members[2].open(&cluster.nodes).await;
    let apps: Vec<_> = cluster.members.iter().map(|member| member.app.clone()).collect();
    let traffic = Traffic::default();
    let clients: Vec<_> = ["a", "b", "c", "d", "e", "f"]
        .into_iter()
        .map(|name| traffic.client(apps.clone(), name))
        .collect();
    let mut leader_changes = 0;
    while leader_changes < 100 || traffic.answers.load(Ordering::Relaxed) < 400 {
        leader_changes += cluster.move_leader_and_back(ShardId(1)).await;
        leader_changes += cluster.move_leader_and_back(ShardId(0)).await;
        assert!(clients.iter().all(|client| !client.is_finished()), "a request has failed");
    }
    traffic.end(clients).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_wait_for_a_node_that_starts() {
    let cluster = Cluster::new().await;
    let [_, second, starting] = &cluster.members;
    let traffic = Traffic::default();
    let mut clients = vec![traffic.client(vec![starting.app.clone()], "first")];
    // This node is the leader, so other nodes forward requests to it.
    let shard = ShardId(1);
    let leader = cluster.leader(shard).await;
    cluster.members[leader].shards.shard(shard).transfer_leadership(3).await.unwrap();
    clients.push(traffic.client(vec![second.app.clone()], "second"));
    sleep(Duration::from_millis(200)).await;
    assert_eq!(traffic.answers.load(Ordering::Relaxed), 0);
    starting.open(&cluster.nodes).await;
    traffic.end(clients).await;
}

/// Returns a body with 150 users, and 150 more after `pause`.
fn lines(
    pause: impl Future<Output = ()> + Send + 'static,
) -> impl Body<Data = Bytes> + Unpin + Send {
    let half = |range: Range<u32>| {
        let line = |number| format!("{{\"email\":\"user-{number}@example.com\"}}\n");
        Ok::<_, Infallible>(Frame::data(Bytes::from(range.map(line).collect::<String>())))
    };
    let first = stream::once(ready(half(0..150)));
    let second = stream::once(async move {
        pause.await;
        half(150..300)
    });
    StreamBody::new(Box::pin(first.chain(second)))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_continues_when_leadership_moves() {
    let cluster = Arc::new(Cluster::new().await);
    cluster.members[2].open(&cluster.nodes).await;
    for receiver in 0..3 {
        let moving = cluster.clone();
        let body = lines(async move {
            let shard = ShardId(1);
            let before = moving.leader(shard).await;
            let next = (before as u64 + 1) % 3 + 1;
            while moving.leader(shard).await == before {
                drop(moving.members[before].shards.shard(shard).transfer_leadership(next).await);
            }
        });
        let import = Request::post("/users/import")
            .header("host", "id.example")
            .header("content-type", "application/x-ndjson")
            .header("x-api-key", &cluster.secret_key);
        let app = &cluster.members[receiver].app;
        let peer = IpAddr::from([192, 0, 2, 1]);
        let request = import.body(body).unwrap();
        let answer =
            TestResponse::of(pipeline::answer(app, Entrance::Public, peer, request).await).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        let imported = if receiver == 0 { 300 } else { 0 };
        assert_eq!(answer.json()["data"]["imported"], imported, "{answer:?}");
    }
}
