//! Node processes of the demo. Only the user can read their configuration files, so that secrets do
//! not appear in process lists.
//!
//! Invariant: dropping `Nodes` ends all node processes and removes their directory. Each node also
//! exits when its standard input closes, even if the demo was killed with signal 9.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use janua_base::secret::Secret;
use janua_services::clock::{Clock, SystemClock};
use janua_storage::membership::node_identity::hex;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use tempfile::TempDir;
use toml::Table;
use zeroize::Zeroizing;

use crate::failure::{Failure, failed};

/// State of a node's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProcessState {
    /// Killed, or not started yet.
    Killed,
    Running,
    /// Suspended with SIGSTOP.
    Stopped,
    /// Exited by itself.
    Exited,
}

/// A node and its process, which is killed on drop.
pub struct NodeProcess {
    /// The value of `node.name`.
    pub name: String,
    /// Address of the API.
    pub address: SocketAddr,
    pub state: ProcessState,
    config: PathBuf,
    log: PathBuf,
    child: Option<Child>,
}

/// All nodes of the demo.
pub struct Nodes {
    program: PathBuf,
    // Declared, and so dropped, before the directory that they write to.
    nodes: Vec<NodeProcess>,
    directory: TempDir,
    /// The operator token of the cluster.
    pub operator_token: Secret,
}

impl Nodes {
    /// Writes the configurations of `count` nodes without starting them.
    pub fn prepare(count: usize) -> Result<Self, Failure> {
        let program = std::env::current_exe().map_err(unusable)?;
        let directory =
            tempfile::Builder::new().prefix("janua-demo-").tempdir().map_err(unusable)?;
        let operator_token = Secret::given(&format!("jop_{}", random().as_str()));
        let secret = random();
        let addresses = free_addresses(2 * count).map_err(unusable)?;
        let (http, cluster) = addresses.split_at(count);
        let mut nodes = Vec::new();
        for number in 0..count {
            let name = format!("node-{}", number + 1);
            // The first node founds the cluster; the others can join any earlier one.
            let join: Vec<String> = cluster[..number].iter().map(SocketAddr::to_string).collect();
            let settings = json!({
                "node": { "name": name, "data_dir": name },
                "http": { "listen": http[number], "public_url": format!("http://{}", http[0]) },
                "cluster": {
                    "listen": cluster[number],
                    "join": join,
                    "secret": secret.as_str(),
                    "replicas": replicas(count),
                },
                "bootstrap": { "operator_token": operator_token.expose() },
                // All simulated users share one address.
                "limits": { "authentication": "0", "email_verification": "0", "api": "0" },
                "log": { "level": "warn" },
            });
            let settings = Table::try_from(settings).map_err(unusable)?;
            let config = directory.path().join(format!("{name}.toml"));
            write_private(&config, &settings).map_err(unusable)?;
            let log = directory.path().join(format!("{name}.log"));
            let (address, state, child) = (http[number], ProcessState::Killed, None);
            nodes.push(NodeProcess { name, address, state, config, log, child });
        }
        Ok(Self { program, nodes, directory, operator_token })
    }

    /// Returns all nodes.
    pub fn all(&self) -> &[NodeProcess] {
        &self.nodes
    }

    /// Detects processes that have exited.
    pub fn reap(&mut self) {
        for node in &mut self.nodes {
            node.reap();
        }
    }

    /// Starts a node that has no process.
    pub fn start(&mut self, node: usize) -> Result<(), Failure> {
        self.nodes[node].start(&self.program, self.directory.path()).map_err(unusable)
    }

    /// Kills a node with signal 9.
    pub fn kill(&mut self, node: usize) {
        self.nodes[node].kill();
    }

    /// Suspends a running node, or resumes a suspended one.
    pub fn stop_or_continue(&mut self, node: usize) -> Result<(), Failure> {
        self.nodes[node].stop_or_continue().map_err(unusable)
    }

    /// Starts or resumes every node that does not run.
    pub fn start_all(&mut self) -> Result<(), Failure> {
        for number in 0..self.nodes.len() {
            match self.nodes[number].state {
                ProcessState::Running => {}
                ProcessState::Stopped => self.stop_or_continue(number)?,
                ProcessState::Killed | ProcessState::Exited => self.start(number)?,
            }
        }
        Ok(())
    }

    /// Ends all nodes and removes their directory.
    pub fn close(self) -> Result<(), Failure> {
        let Self { nodes, directory, .. } = self;
        drop(nodes);
        directory.close().map_err(unusable)
    }
}

impl NodeProcess {
    fn reap(&mut self) {
        let ended = self.child.as_mut().and_then(|child| child.try_wait().ok().flatten());
        if ended.is_some() {
            self.child = None;
            self.state = ProcessState::Exited;
        }
    }

    fn start(&mut self, program: &Path, directory: &Path) -> io::Result<()> {
        let log = private(OpenOptions::new().append(true).create(true)).open(&self.log)?;
        let mut command = Command::new(program);
        command.args(["serve", "--attached", "--config"]).arg(&self.config).current_dir(directory);
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("JANUA_") {
                command.env_remove(name);
            }
        }
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log);
        // A process group of its own: Ctrl-C reaches only the demo, which ends the nodes itself.
        self.child = Some(command.process_group(0).spawn()?);
        self.state = ProcessState::Running;
        Ok(())
    }

    fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // An error means that the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
        self.state = ProcessState::Killed;
    }

    fn stop_or_continue(&mut self) -> io::Result<()> {
        let Some(child) = &self.child else { return Ok(()) };
        let (signal, state) = match self.state {
            ProcessState::Stopped => (Signal::CONT, ProcessState::Running),
            _ => (Signal::STOP, ProcessState::Stopped),
        };
        // The child has not been waited for, so its process id is still valid.
        kill_process(Pid::from_child(child), signal)?;
        self.state = state;
        Ok(())
    }

    /// Returns the last line of the log.
    pub fn last_log_line(&self) -> String {
        let log = std::fs::read_to_string(&self.log).unwrap_or_default();
        log.lines().next_back().unwrap_or("its log is empty").to_owned()
    }
}

impl Drop for NodeProcess {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Returns the number of replicas per shard for a number of nodes.
pub fn replicas(nodes: usize) -> usize {
    if nodes < 5 { 3 } else { 5 }
}

/// Restricts a file to its owner.
fn private(options: &mut OpenOptions) -> &mut OpenOptions {
    options.mode(0o600)
}

fn write_private(path: &Path, settings: &Table) -> io::Result<()> {
    let text = Zeroizing::new(settings.to_string());
    let mut file: File = private(OpenOptions::new().write(true).create_new(true)).open(path)?;
    file.write_all(text.as_bytes())
}

/// Returns free local addresses.
fn free_addresses(count: usize) -> io::Result<Vec<SocketAddr>> {
    let listeners = (0..count).map(|_| TcpListener::bind((Ipv4Addr::LOCALHOST, 0)));
    let listeners: Vec<_> = listeners.collect::<io::Result<_>>()?;
    listeners.iter().map(TcpListener::local_addr).collect()
}

fn random() -> Zeroizing<String> {
    let mut bytes = Zeroizing::new([0; 32]);
    SystemClock::default().fill(&mut *bytes);
    Zeroizing::new(hex(&*bytes))
}

fn unusable(problem: impl std::fmt::Display) -> Failure {
    failed(format!("the demo's nodes: {problem}"))
}

#[cfg(test)]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt;
    use std::panic::{AssertUnwindSafe, catch_unwind};

    use super::*;

    #[test]
    fn nodes_and_their_directory_are_gone_after_a_panic() {
        let mut nodes = Nodes::prepare(3).unwrap();
        let directory = nodes.directory.path().to_owned();
        nodes.program = directory.join("program");
        fs::write(&nodes.program, "#!/bin/sh\nexec sleep 600\n").unwrap();
        fs::set_permissions(&nodes.program, Permissions::from_mode(0o700)).unwrap();
        nodes.start_all().unwrap();
        nodes.stop_or_continue(1).unwrap();
        let ids = nodes.all().iter().map(|node| node.child.as_ref().unwrap().id());
        let processes: Vec<_> = ids.map(|id| PathBuf::from(format!("/proc/{id}"))).collect();
        assert!(processes.iter().all(|process| process.exists()));
        let ended = catch_unwind(AssertUnwindSafe(move || {
            let _nodes = nodes;
            panic!("as this test wants");
        }));
        assert!(ended.is_err());
        assert!(!directory.exists());
        assert!(!processes.iter().any(|process| process.exists()));
    }
}
