//! Hosts in network namespaces on one bridge, with packet loss on request.
//!
//! Needs root, and iproute2 and iptables from Debian. Everything is removed on drop.

use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

use crate::requirements::{Requirement, require};

/// Number of networks that this process has created.
static CREATED: AtomicU32 = AtomicU32::new(0);

/// Difference between the old and the new addresses of the hosts.
const MOVE: u8 = 100;

/// A bridge with hosts, which have the numbers 1, 2, 3 …
pub struct Network {
    name: String,
    subnet: [u8; 3],
    hosts: usize,
    /// Difference between the number of a host and the last part of its address.
    offset: u8,
}

impl Network {
    /// Creates `hosts` hosts.
    pub fn of(hosts: usize) -> Self {
        require(Requirement::Namespaces);
        remove_leftovers();
        let process = std::process::id();
        let made = CREATED.fetch_add(1, Ordering::Relaxed);
        let subnet = [10, 64 + (process % 128) as u8, ((process / 128 + made) % 256) as u8];
        // Interface names have at most 15 characters.
        let name = format!("jt{process:x}x{made:x}");
        let network = Self { name, subnet, hosts, offset: 0 };
        network.create_hosts();
        assert!(network.can_reach(1, 2), "its hosts do not reach each other");
        network
    }

    fn create_hosts(&self) {
        let bridge = &self.name;
        let here = format!("{}/24", self.bridge_address());
        let mut lines = vec![
            format!("ip link add {bridge} type bridge"),
            format!("ip address add {here} dev {bridge}"),
            format!("ip link set {bridge} up"),
        ];
        for host in 1..=self.hosts {
            let space = self.namespace(host);
            let outside = format!("{bridge}h{host}");
            let inside = format!("{bridge}i{host}");
            let address = format!("{}/24", self.address(host));
            lines.extend([
                format!("ip netns add {space}"),
                format!("ip link add {outside} type veth peer name {inside} netns {space}"),
                format!("ip link set {outside} master {bridge} up"),
                format!("ip -n {space} address add {address} dev {inside}"),
                format!("ip -n {space} link set {inside} up"),
                format!("ip -n {space} link set lo up"),
            ]);
        }
        lines.iter().for_each(|line| assert!(run_command(line), "{line}"));
    }

    /// Returns true if a host responds to another one, even with a refused connection.
    pub fn can_reach(&self, from: usize, to: usize) -> bool {
        let space = self.namespace(from);
        let address = self.address(to);
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &space, "timeout", "1", "bash", "-c"]);
        command.arg(format!("exec 3<>/dev/tcp/{address}/1")).stderr(Stdio::null());
        /// Exit code of `timeout` after a timeout.
        const NOT_IN_TIME: i32 = 124;
        command.status().is_ok_and(|status| status.code() != Some(NOT_IN_TIME))
    }

    fn ip(&self, last: u8) -> Ipv4Addr {
        let [a, b, c] = self.subnet;
        Ipv4Addr::new(a, b, c, last)
    }

    /// Returns the address at which the hosts reach the test.
    pub fn bridge_address(&self) -> Ipv4Addr {
        self.ip(254)
    }

    /// Returns the address of a host.
    pub fn address(&self, host: usize) -> Ipv4Addr {
        self.ip(self.offset + u8::try_from(host).expect("a few hosts"))
    }

    /// Gives all hosts new addresses.
    pub fn change_addresses(&mut self) {
        self.offset += MOVE;
        for host in 1..=self.hosts {
            let space = self.namespace(host);
            let inside = format!("{}i{host}", self.name);
            let address = format!("{}/24", self.address(host));
            for line in [
                format!("ip -n {space} address flush dev {inside}"),
                format!("ip -n {space} address add {address} dev {inside}"),
            ] {
                assert!(run_command(&line), "{line}");
            }
        }
    }

    /// Lets a name resolve to the addresses of all hosts, like a headless service of Kubernetes. `ip
    /// netns exec` mounts the file over `/etc/hosts`.
    pub fn set_name(&self, name: &str) {
        let lines = (1..=self.hosts).map(|host| format!("{} {name}\n", self.address(host)));
        let hosts = format!("127.0.0.1 localhost\n{}", lines.collect::<String>());
        for host in 1..=self.hosts {
            let directory = settings_of(&self.namespace(host));
            fs::create_dir_all(&directory).expect("a directory");
            fs::write(directory.join("hosts"), &hosts).expect("a file");
        }
    }

    /// Returns the network namespace of a host.
    pub fn namespace(&self, host: usize) -> String {
        format!("{}-{host}", self.name)
    }

    fn add_rule(&self, host: usize, rule: &str) {
        let line = format!("ip netns exec {} iptables -w {rule}", self.namespace(host));
        assert!(run_command(&line), "{line}");
    }

    /// Drops all packets from one host to another.
    pub fn drop_packets(&self, from: usize, to: usize) {
        self.add_rule(to, &format!("-A INPUT -s {} -j DROP", self.address(from)));
    }

    /// Disconnects two hosts.
    pub fn disconnect(&self, one: usize, other: usize) {
        self.drop_packets(one, other);
        self.drop_packets(other, one);
    }

    /// Disconnects a host from all others; clients can still reach it.
    pub fn isolate(&self, host: usize) {
        self.others(host).for_each(|other| self.disconnect(host, other));
    }

    /// Returns all hosts.
    pub fn hosts(&self) -> impl Iterator<Item = usize> + use<> {
        1..=self.hosts
    }

    /// Returns the other hosts.
    pub fn others(&self, host: usize) -> impl Iterator<Item = usize> + use<> {
        (1..=self.hosts).filter(move |other| *other != host)
    }

    /// Drops this percentage of the packets between hosts.
    pub fn set_loss(&self, percent: u64) {
        for host in 1..=self.hosts {
            for other in self.others(host) {
                let from = self.address(other);
                let random = format!("-m statistic --mode random --probability 0.{percent:02}");
                self.add_rule(host, &format!("-A INPUT -s {from} {random} -j DROP"));
            }
        }
    }

    /// Ends all packet loss.
    pub fn heal(&self) {
        (1..=self.hosts).for_each(|host| self.add_rule(host, "-F INPUT"));
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        for host in 1..=self.hosts {
            remove_namespace(&self.namespace(host));
        }
        run_command(&format!("ip link del {}", self.name));
    }
}

/// Removes the networks of killed tests.
fn remove_leftovers() {
    let left = std::fs::read_dir("/run/netns").into_iter().flatten().flatten();
    for space in left.filter_map(|entry| entry.file_name().into_string().ok()) {
        let process = space.strip_prefix("jt").and_then(|rest| rest.split_once('x'));
        let Some((bridge, process)) = space.split('-').next().zip(process) else { continue };
        let process = u32::from_str_radix(process.0, 16).unwrap_or_default();
        if process > 0 && !Path::new(&format!("/proc/{process}")).exists() {
            remove_namespace(&space);
            run_command(&format!("ip link del {bridge}"));
        }
    }
}

/// Returns the directory with the files that processes of a namespace have in `/etc`.
fn settings_of(namespace: &str) -> PathBuf {
    Path::new("/etc/netns").join(namespace)
}

fn remove_namespace(name: &str) {
    run_command(&format!("ip netns del {name}"));
    // Only a network with a name has the directory.
    drop(fs::remove_dir_all(settings_of(name)));
}

pub(crate) fn run_command(line: &str) -> bool {
    let mut words = line.split(' ');
    let mut command = Command::new(words.next().expect("a program"));
    command.args(words).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    command.status().is_ok_and(|status| status.success())
}
