//! The data version that the nodes agree on, and the nodes that may take part.

use super::*;
use crate::capability::cluster::{
    self, AgreeOnVersion, Announce, Join, Node, Remove, SetReplicas, Version,
};

impl World {
    fn decide<C: Command>(&mut self, command: C) -> Result<C::Reply, Rejection> {
        self.propose_for(TenantNumber::CLUSTER, command)
    }

    fn announce(&mut self, id: u64, data: u16) -> Result<(), Rejection> {
        self.decide(Announce {
            id,
            name: format!("node-{id}"),
            http_address: String::new(),
            cluster_address: String::new(),
            version: Version { protocol: 1, data },
            incarnation: 1,
        })
    }

    fn join(&mut self, number: u8, data: u16) -> Result<Node, Rejection> {
        self.decide(Join {
            name: format!("node-{number}"),
            http_address: String::new(),
            cluster_address: String::new(),
            version: Version { protocol: 1, data },
            ticket: SecretHash([number; 32]),
            replace: false,
        })
    }

    fn agree(&mut self, version: u16) -> Result<(), Rejection> {
        self.decide(AgreeOnVersion { version })
    }

    fn replicate(&mut self, replicas: u8, overwrites: bool) -> Result<(), Rejection> {
        self.decide(SetReplicas { replicas, overwrites })
    }

    fn agreed(&self) -> u16 {
        cluster::agreed(&self.records).expect("no fault")
    }
}

#[test]
fn a_version_is_agreed_on_when_every_node_supports_it() {
    let mut world = World::new();
    assert_eq!(world.agree(2), Err(Rejection::Stale));
    assert_eq!(world.announce(1, 2), Ok(()));
    assert!(world.join(2, 1).is_ok());
    assert_eq!(world.agree(2), Err(Rejection::Stale));
    assert_eq!(world.agreed(), 1);
    assert_eq!(world.announce(2, 2), Ok(()));
    assert_eq!(world.agree(2), Ok(()));
    assert_eq!(world.agree(1), Ok(()));
    assert_eq!(world.agreed(), 2);
}

#[test]
fn removed_nodes_delay_no_version() {
    let mut world = World::new();
    assert_eq!(world.announce(1, 2), Ok(()));
    assert!(world.join(2, 1).is_ok());
    assert_eq!(world.decide(Remove { node: 2 }), Ok(()));
    assert_eq!(world.agree(2), Ok(()));
}

#[test]
fn nodes_older_than_the_agreed_version_are_rejected() {
    let mut world = World::new();
    assert_eq!(world.announce(1, 2), Ok(()));
    assert_eq!(world.agree(2), Ok(()));
    assert_eq!(world.join(2, 1), Err(Rejection::Stale));
    assert_eq!(world.announce(1, 1), Err(Rejection::Stale));
    let nodes = cluster::nodes(&world.records).expect("no fault");
    assert_eq!(nodes.iter().map(|node| node.version.data).collect::<Vec<_>>(), [2]);
    assert!(world.join(2, 2).is_ok());
}

#[test]
fn the_configured_number_of_replicas_applies_until_another_is_set() {
    let mut world = World::new();
    let replicas = |world: &World| cluster::replicas(&world.records).expect("no fault");
    assert_eq!(replicas(&world), None);
    assert_eq!(world.replicate(3, false), Ok(()));
    assert_eq!(world.replicate(1, false), Ok(()));
    assert_eq!(replicas(&world), Some(3));
    assert_eq!(world.replicate(5, true), Ok(()));
    assert_eq!(world.replicate(2, true), Err(Rejection::Stale));
    assert_eq!(replicas(&world), Some(5));
}
