//! Delay, loss and limited rates between the hosts of a network. Clients keep their direct connections.
//!
//! Decision: not every kernel has netem. The packets pass tun devices and `tests/peers/relay` instead.

use std::io::{BufRead, BufReader, Write};
use std::net::Ipv4Addr;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

use crate::network::{Network, run_command};
use crate::program::workspace;
use crate::requirements::{Requirement, require};

/// Properties of the link between two hosts.
#[derive(Debug, Clone, Copy, Default)]
pub struct LinkQuality {
    pub round_trip: Duration,
    /// Share of the packets that each direction loses.
    pub loss: f64,
    /// Limit of each direction.
    pub bytes_per_second: Option<f64>,
}

/// A running relay. It ends on drop.
pub struct Relay {
    process: Child,
    output: BufReader<ChildStdout>,
    hosts: Vec<Ipv4Addr>,
}

impl Relay {
    /// Routes all packets between the hosts through a new relay, at first without a delay.
    pub fn between(network: &Network) -> Self {
        require(Requirement::Tun);
        let device = |host: usize| network.namespace(host).replace('-', "t");
        let mut command = Command::new("python3");
        command.arg(workspace().join("tests/peers/relay/relay.py"));
        for host in network.hosts() {
            command.arg(format!("{}={}", device(host), network.address(host)));
        }
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn().expect("python3 runs");
        let output = BufReader::new(process.stdout.take().expect("a pipe"));
        let hosts = network.hosts().map(|host| network.address(host)).collect();
        let mut relay = Self { process, output, hosts };
        relay.wait_for_reply();
        for host in network.hosts() {
            let space = network.namespace(host);
            let tun = device(host);
            let own = network.address(host);
            let mut lines = vec![
                format!("ip link set {tun} netns {space}"),
                format!("ip -n {space} link set {tun} txqueuelen 10000 up"),
            ];
            for other in network.others(host).map(|other| network.address(other)) {
                lines.push(format!("ip -n {space} route add {other}/32 dev {tun} src {own}"));
            }
            lines.iter().for_each(|line| assert!(run_command(line), "{line}"));
        }
        relay
    }

    /// Changes all links.
    pub fn set_all(&mut self, quality: LinkQuality) {
        (1..=self.hosts.len()).for_each(|host| self.set_links_of(host, quality));
    }

    /// Changes the links between one host and all others.
    pub fn set_links_of(&mut self, host: usize, quality: LinkQuality) {
        let own = self.hosts[host - 1];
        let delay = quality.round_trip.as_secs_f64() / 2.0;
        let rate = quality.bytes_per_second.unwrap_or(f64::INFINITY);
        for other in self.hosts.clone() {
            for (from, to) in [(own, other), (other, own)] {
                let line = format!("{from} {to} {delay} {} {rate}\n", quality.loss);
                let input = self.process.stdin.as_mut().expect("a pipe");
                input.write_all(line.as_bytes()).expect("the relay runs");
                self.wait_for_reply();
            }
        }
    }

    fn wait_for_reply(&mut self) {
        let length = self.output.read_line(&mut String::new()).expect("a line");
        assert!(length > 0, "the relay has ended");
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        drop(self.process.kill());
        drop(self.process.wait());
    }
}
