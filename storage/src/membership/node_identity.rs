//! Identity of a node in its cluster, stored in the file `node` of its data directory. A directory
//! without this file is empty, older than clusters, or of a node that has not yet created its
//! cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::io;
use std::path::{Path, PathBuf};

use janua_engine::files::{RealDisk, read_all, write_durably};

const FILE: &str = "node";

/// Identity of a node, as stored in its data directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeIdentity {
    /// Raft id of the node.
    pub node: u64,
    /// Id of the cluster.
    pub cluster: [u8; 16],
    /// Number of Raft groups of the cluster.
    pub shards: u16,
    /// Number of the node's starts.
    pub incarnation: u64,
    /// Last agreed data version that the node has received.
    pub agreed: u16,
    /// The node has created the cluster in this directory.
    pub founded: bool,
    /// Address of this node in its current or last run.
    pub address: Option<String>,
    /// Clusters from which the present one was recovered.
    pub supersedes: Vec<[u8; 16]>,
    /// Last known addresses of the other nodes.
    pub peers: BTreeMap<u64, String>,
    /// Nodes that have left the cluster for good, which may include this one.
    pub removed: BTreeSet<u64>,
}

/// Error: the file cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{path} cannot be used: {problem}", path = path.display())]
pub struct NodeIdentityError {
    path: PathBuf,
    problem: String,
}

impl NodeIdentity {
    /// Reads the identity from a data directory, if it has one.
    pub fn read(data_dir: &Path) -> Result<Option<Self>, NodeIdentityError> {
        let path = data_dir.join(FILE);
        let failed = |problem: String| NodeIdentityError { path: path.clone(), problem };
        match read_all(&RealDisk, &path).map_err(|error| failed(error.to_string()))? {
            Some(bytes) => {
                let identity = Self::parse(&String::from_utf8_lossy(&bytes));
                identity.map(Some).ok_or_else(|| failed("it is damaged".into()))
            }
            None => Ok(None),
        }
    }

    /// Writes the identity durably.
    pub fn write(&self, data_dir: &Path) -> io::Result<()> {
        write_durably(&RealDisk, &data_dir.join(FILE), self.text().as_bytes())
    }

    fn text(&self) -> String {
        let cluster = hex(&self.cluster);
        let Self { node, shards, incarnation, agreed, .. } = self;
        let mut text = format!(
            "node {node}\ncluster {cluster}\nshards {shards}\nincarnation {incarnation}\nagreed {agreed}\n"
        );
        if self.founded {
            text.push_str("founded here\n");
        }
        if let Some(address) = &self.address {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "address {address}");
        }
        for cluster in &self.supersedes {
            let _ = writeln!(text, "supersedes {}", hex(cluster));
        }
        for (id, address) in &self.peers {
            let _ = writeln!(text, "peer {id} {address}");
        }
        for id in &self.removed {
            let _ = writeln!(text, "removed {id}");
        }
        text
    }

    fn parse(text: &str) -> Option<Self> {
        let line =
            |name: &str| text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        let peers = text.lines().filter_map(|line| {
            let (id, address) = line.strip_prefix("peer ")?.split_once(' ')?;
            Some((id.parse().ok()?, address.to_owned()))
        });
        Some(Self {
            node: line("node")?.parse().ok()?,
            cluster: unhex(line("cluster")?)?,
            shards: line("shards")?.parse().ok()?,
            incarnation: line("incarnation")?.parse().ok()?,
            agreed: line("agreed")?.parse().ok()?,
            founded: line("founded") == Some("here"),
            address: line("address").map(str::to_owned),
            supersedes: text
                .lines()
                .filter_map(|line| unhex(line.strip_prefix("supersedes ")?))
                .collect(),
            peers: peers.collect(),
            removed: text
                .lines()
                .filter_map(|line| line.strip_prefix("removed ")?.parse().ok())
                .collect(),
        })
    }
}

/// Formats bytes in hexadecimal digits.
pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn unhex(text: &str) -> Option<[u8; 16]> {
    u128::from_str_radix(text, 16).ok().filter(|_| text.len() == 32).map(u128::to_be_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_contains_the_identity_of_its_node() {
        let directory = tempfile::tempdir().expect("a directory");
        assert_eq!(NodeIdentity::read(directory.path()).expect("an empty directory"), None);
        let identity = NodeIdentity {
            removed: [4].into(),
            node: 3,
            cluster: [7; 16],
            shards: 16,
            incarnation: 2,
            agreed: 2,
            founded: true,
            address: Some("127.0.0.1:7002".into()),
            supersedes: vec![[5; 16], [6; 16]],
            peers: [(1, "127.0.0.1:7000".into()), (2, "node-2.internal:7000".into())].into(),
        };
        identity.write(directory.path()).expect("a written file");
        assert_eq!(NodeIdentity::read(directory.path()).expect("a read file"), Some(identity));
    }
}
