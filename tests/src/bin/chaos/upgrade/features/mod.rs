//! Data of the old program whose rules have changed since.
//!
//! Each mix must give the answers of the old program. A new rule applies from the agreement on, and not before.

mod devices;
mod events;
mod imports;
mod logins;
mod members;
mod saml;

use janua_tests::Node;

use self::devices::Devices;
use self::events::Events;
use self::imports::Imports;
use self::logins::Logins;
use self::members::Members;
use self::saml::SamlClient;
use super::nodes::Nodes;

pub struct Features {
    devices: Devices,
    pub logins: Logins,
    members: Members,
    imports: Imports,
    saml: SamlClient,
    events: Events,
}

impl Features {
    pub async fn create(node: &Node) -> Self {
        Self {
            devices: Devices::create(node).await,
            logins: Logins::create(node).await,
            members: Members::create(node).await,
            imports: Imports::create(node).await,
            saml: SamlClient::create(node).await,
            events: Events::create(node).await,
        }
    }

    /// Sends all requests to a follower. After the agreement, it can run only once.
    pub async fn check(&mut self, nodes: &Nodes, leader: usize, follower: usize) {
        let (node, is_upgraded) = (nodes.cluster.node(follower), nodes.is_upgraded());
        self.logins.check(node, is_upgraded).await;
        if nodes.is_old(leader) {
            self.logins.renew_enrolment(nodes.cluster.node(leader)).await;
        }
        self.devices.check(node, is_upgraded).await;
        self.members.check(node, is_upgraded).await;
        self.imports.check(node, is_upgraded).await;
        self.saml.check(node, is_upgraded).await;
        self.events.check(node, is_upgraded).await;
    }
}
