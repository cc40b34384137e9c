//! The reference for durable writes: etcd with one or several members, used through its JSON
//! gateway.

use std::net::TcpListener;
use std::process::{Child, Command, Stdio};

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use serde_json::{Value, json};

use crate::load::{self, Answer, Client, Target};

/// A running etcd cluster with temporary directories; ended when dropped.
pub struct Etcd {
    members: Vec<Member>,
}

/// One member.
struct Member {
    command: Command,
    child: Child,
    _directory: tempfile::TempDir,
    address: String,
}

impl Etcd {
    /// Starts `count` members, and installs Debian's package if necessary. Returns `None` if it is
    /// not available.
    pub async fn of(count: usize) -> Option<Self> {
        if !is_installed() && !install() {
            return None;
        }
        let peers: Vec<_> = (0..count).map(|_| format!("http://{}", free_address())).collect();
        let named = peers.iter().enumerate().map(|(number, url)| format!("m{number}={url}"));
        let cluster = named.collect::<Vec<_>>().join(",");
        let members =
            peers.iter().enumerate().map(|(number, url)| Member::start(number, url, &cluster));
        let etcd = Self { members: members.collect::<Option<_>>()? };
        for member in &etcd.members {
            member.wait_until_healthy().await;
        }
        Some(etcd)
    }

    /// Returns addresses and process ids.
    pub fn target(&self) -> Target {
        Target {
            addresses: self.members.iter().map(|member| member.address.clone()).collect(),
            processes: self.members.iter().map(|member| member.child.id()).collect(),
        }
    }

    /// Returns the leader.
    pub async fn leader(&self) -> usize {
        janua_tests::wait::until("etcd has a leader", async || {
            for (number, member) in self.members.iter().enumerate() {
                let Some(status) = member.status().await else { continue };
                if status["leader"] == status["header"]["member_id"] {
                    return Some(number);
                }
            }
            None
        })
        .await
    }

    /// Kills a member with signal 9.
    pub fn kill_9(&mut self, number: usize) {
        self.members[number].end();
    }

    /// Restarts a killed member.
    pub async fn restart(&mut self, number: usize) {
        let member = &mut self.members[number];
        member.child = member.command.spawn().expect("etcd starts");
        member.wait_until_healthy().await;
    }

    /// Creates clients that put values of 500 bytes under different keys.
    pub fn clients(&self, count: usize) -> Vec<Putter> {
        (0..count).map(|number| Putter { number, sent: 0 }).collect()
    }
}

impl Member {
    fn start(number: usize, peer_url: &str, cluster: &str) -> Option<Self> {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let address = free_address();
        let client_url = format!("http://{address}");
        let mut command = Command::new("etcd");
        command.arg("--data-dir").arg(directory.path()).args(["--name", &format!("m{number}")]);
        for flag in ["--listen-client-urls", "--advertise-client-urls"] {
            command.args([flag, &client_url]);
        }
        for flag in ["--listen-peer-urls", "--initial-advertise-peer-urls"] {
            command.args([flag, peer_url]);
        }
        command.args(["--initial-cluster", cluster, "--log-level", "error"]);
        command.stdout(Stdio::null()).stderr(Stdio::null());
        let child = command.spawn().ok()?;
        Some(Self { command, child, _directory: directory, address })
    }

    async fn wait_until_healthy(&self) {
        let url = format!("http://{}/health", self.address);
        let client = janua_tests::node::client();
        janua_tests::wait::until("etcd is healthy", async || {
            let health = client.get(&url).send().await.ok()?.text().await.ok()?;
            health.contains("true").then_some(())
        })
        .await;
    }

    async fn status(&self) -> Option<Value> {
        let url = format!("http://{}/v3/maintenance/status", self.address);
        let response = janua_tests::node::client().post(url).body("{}").send().await.ok()?;
        serde_json::from_slice(&response.bytes().await.ok()?).ok()
    }

    fn end(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        self.end();
    }
}

fn is_installed() -> bool {
    Command::new("etcd").arg("--version").stdout(Stdio::null()).status().is_ok()
}

fn install() -> bool {
    eprintln!("installing etcd-server, the reference of this row");
    let apt = |arguments: &[&str]| {
        let mut command = Command::new("apt-get");
        command.env("DEBIAN_FRONTEND", "noninteractive").stdout(Stdio::null());
        command.args(arguments).status().is_ok_and(|status| status.success())
    };
    let wanted = ["install", "-y", "--no-install-recommends", "etcd-server"];
    (apt(&wanted) || (apt(&["update"]) && apt(&wanted))) && is_installed()
}

fn free_address() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    listener.local_addr().expect("its address").to_string()
}

/// One client of etcd.
pub struct Putter {
    number: usize,
    sent: u64,
}

impl Client for Putter {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let key = BASE64_STANDARD.encode(format!("session/{}/{}", self.number, self.sent));
        let value = BASE64_STANDARD.encode([b'v'; 500]);
        self.sent += 1;
        Some(load::post("/v3/kv/put", json!({ "key": key, "value": value }).to_string()))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        answer.status == 200
    }
}
