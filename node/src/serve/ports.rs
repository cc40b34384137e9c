//! The ports of a node. The program opens them before it gives up the rights of root.

use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use crate::config::Config;
use crate::error::{Error, failed};

/// The ways to a port below 1024.
const PRIVILEGE: &str = "start janua with sudo or as the package's service (systemctl start janua), \
                         give it CAP_NET_BIND_SERVICE, or ";

/// An open port.
pub struct Port {
    pub(super) listener: TcpListener,
    /// The address, with the actual port in place of port 0.
    pub address: SocketAddr,
}

/// All ports of a node.
pub struct Ports {
    /// `http.listen`, unless an application serves that address.
    pub public: Option<Port>,
    /// `http.redirect_listen`
    pub redirect: Option<Port>,
    pub(super) admin: Option<Port>,
    pub(super) metrics: Option<Port>,
    pub(super) cluster: Port,
    /// The port of [`LocalAccess`](super::local_access::LocalAccess).
    pub(super) local: Option<Port>,
}

impl Ports {
    /// Opens the configured ports. Without `listens`, it leaves `http.listen` to the application.
    pub fn open(config: &Config, listens: bool) -> Result<Self, Error> {
        let optional = |address: Option<SocketAddr>, setting| {
            address.map(|address| Port::open(address, setting)).transpose()
        };
        Ok(Self {
            public: optional(listens.then_some(config.http.listen), "--port or http.listen")?,
            redirect: optional(config.http.redirect_listen, "http.redirect_listen")?,
            admin: optional(config.http.admin_listen, "http.admin_listen")?,
            metrics: optional(config.http.metrics_listen, "http.metrics_listen")?,
            cluster: Port::open(config.cluster.listen, "--set cluster.listen=ADDRESS:PORT")?,
            // Without a loopback interface, commands need a token.
            local: listens.then(|| Port::bind((Ipv4Addr::LOCALHOST, 0).into()).ok()).flatten(),
        })
    }
}

impl Port {
    fn open(address: SocketAddr, setting: &str) -> Result<Self, Error> {
        Self::bind(address).map_err(|error| {
            let help = if error.kind() == ErrorKind::PermissionDenied { PRIVILEGE } else { "" };
            failed(format!(
                "{address} cannot be listened on: {error}; {help}choose another port with {setting}"
            ))
        })
    }

    fn bind(address: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind(address)?;
        Ok(Self { address: listener.local_addr()?, listener })
    }

    /// Registers the port with the current runtime.
    pub(super) fn register(self) -> Result<tokio::net::TcpListener, Error> {
        self.listener.set_nonblocking(true).map_err(failed)?;
        tokio::net::TcpListener::from_std(self.listener).map_err(failed)
    }
}
