//! Traefik as the load balancer of a cluster. It checks readiness every second, and retries no request.

use std::process::Command;

use serde_json::json;
use tempfile::TempDir;

use crate::cluster::{Cluster, free_address, is_ready};
use crate::node::Api;
use crate::process::{Lines, Process};
use crate::program::workspace;
use crate::requirements::{Requirement, require};

/// A running load balancer.
pub struct Traefik {
    /// The client for requests through it.
    pub api: Api,
    _process: Process,
    _directory: TempDir,
}

impl Traefik {
    /// Starts the load balancer for the present listen addresses of the nodes.
    pub async fn before(cluster: &Cluster) -> Self {
        require(Requirement::Traefik);
        let directory = tempfile::tempdir().expect("a temporary directory");
        let servers = cluster.nodes().iter().map(|node| json!({ "url": node.api.base() }));
        let routes = json!({ "http": {
            "routers": { "janua": { "rule": "PathPrefix(`/`)", "service": "janua" } },
            "services": { "janua": { "loadBalancer": {
                "servers": servers.collect::<Vec<_>>(),
                "healthCheck": { "path": "/health/ready", "interval": "1s", "timeout": "900ms" },
            } } },
        } });
        std::fs::write(directory.path().join("routes.yml"), routes.to_string()).expect("a file");
        let address = free_address();
        let arguments = [
            format!("--entrypoints.web.address={address}"),
            "--providers.file.filename=routes.yml".into(),
            "--global.checknewversion=false".into(),
        ];
        let mut command = Command::new(workspace().join("target/peers/traefik/bin/traefik"));
        // The environment may name a proxy.
        command.env_clear();
        let mut process =
            Process::run(command, Vec::new(), &arguments, directory.path(), Lines::default());
        let api = Api::new(&format!("http://{address}"));
        process
            .wait_until("Traefik has a server", async || is_ready(&api).await.then_some(()))
            .await;
        Self { api, _process: process, _directory: directory }
    }
}
