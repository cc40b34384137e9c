//! Node processes of the demo. Only the user can read their configuration files, so that secrets do
//! not appear in process lists.
//!
//! Invariant: dropping `Nodes` ends all node processes and removes their directory. Each node also exits when
//! its standard input closes. Otherwise a demo that is killed with signal 9 would leave nodes behind that
//! keep their ports.

use std::fs::File;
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

use super::state::{Condition, NodeState};
use crate::failure::{Failure, failed};

/// A node and its process, which is killed on drop.
pub struct NodeProcess {
    pub state: NodeState,
    program: PathBuf,
    config: PathBuf,
    child: Option<Child>,
}

/// All nodes of the demo.
pub struct Nodes {
    // Declared, and so dropped, before the directory that they write to.
    pub all: Vec<NodeProcess>,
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
            let state = NodeState { name, address: http[number], condition: Condition::Killed };
            nodes.push(NodeProcess { state, program: program.clone(), config, child: None });
        }
        Ok(Self { all: nodes, directory, operator_token })
    }

    /// Starts or resumes every node that does not run.
    pub fn start_all(&mut self) -> Result<(), Failure> {
        self.all.iter_mut().try_for_each(|node| match node.state.condition {
            Condition::Unready | Condition::Serving => Ok(()),
            Condition::Stopped => node.stop_or_continue(),
            Condition::Killed | Condition::Ended => node.start(),
        })
    }

    /// Ends all nodes and removes their directory.
    pub fn close(self) -> Result<(), Failure> {
        drop(self.all);
        self.directory.close().map_err(unusable)
    }
}

impl NodeProcess {
    /// Updates the condition from the process, and from the last readiness check.
    pub fn update(&mut self, is_ready: bool) {
        if self.child.take_if(|child| matches!(child.try_wait(), Ok(Some(_)))).is_some() {
            self.state.condition = Condition::Ended;
        } else if matches!(self.state.condition, Condition::Unready | Condition::Serving) {
            self.state.condition = if is_ready { Condition::Serving } else { Condition::Unready };
        }
    }

    /// True if the node has no process.
    pub fn is_down(&self) -> bool {
        self.child.is_none()
    }

    /// Starts a node that has no process.
    pub fn start(&mut self) -> Result<(), Failure> {
        let log = self.config.with_extension("log");
        let directory = self.config.with_file_name("");
        let log = File::options().append(true).create(true).mode(0o600).open(log);
        let mut command = Command::new(&self.program);
        command.args(["serve", "--attached", "--config"]).arg(&self.config).current_dir(directory);
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("JANUA_") {
                command.env_remove(name);
            }
        }
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log.map_err(unusable)?);
        // A process group of its own: Ctrl-C reaches only the demo, which ends the nodes itself.
        self.child = Some(command.process_group(0).spawn().map_err(unusable)?);
        self.state.condition = Condition::Unready;
        Ok(())
    }

    /// Kills the node with signal 9.
    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // An error means that the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
        self.state.condition = Condition::Killed;
    }

    /// Suspends a running node, or resumes a suspended one.
    pub fn stop_or_continue(&mut self) -> Result<(), Failure> {
        let Some(child) = &self.child else { return Ok(()) };
        let (signal, condition) = match self.state.condition {
            Condition::Stopped => (Signal::CONT, Condition::Unready),
            _ => (Signal::STOP, Condition::Stopped),
        };
        // The child has not been waited for, so its process id is still valid.
        kill_process(Pid::from_child(child), signal).map_err(unusable)?;
        self.state.condition = condition;
        Ok(())
    }

    /// Returns the last line of the log.
    pub fn last_log_line(&self) -> String {
        let log = std::fs::read_to_string(self.config.with_extension("log")).unwrap_or_default();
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

fn write_private(path: &Path, settings: &Table) -> io::Result<()> {
    let text = Zeroizing::new(settings.to_string());
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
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
        let program = directory.join("program");
        nodes.all.iter_mut().for_each(|node| node.program.clone_from(&program));
        fs::write(&program, "#!/bin/sh\nexec sleep 600\n").unwrap();
        fs::set_permissions(&program, Permissions::from_mode(0o700)).unwrap();
        nodes.start_all().unwrap();
        nodes.all[1].stop_or_continue().unwrap();
        let ids = nodes.all.iter().map(|node| node.child.as_ref().unwrap().id());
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
