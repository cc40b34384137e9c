//! `janua serve`: runs a node of the library. It adds what belongs to a process: log, metrics, signals, the limit of
//! open files, and output.

mod collector;
mod descriptors;
mod dev_server;
mod first_link;
mod log_limit;
mod recovery_key;
mod telemetry;

use std::convert::Infallible;
use std::pin::pin;

use futures::FutureExt;
use janua::config::{Config, Secret};
use janua::serve::data_dir;
use janua::serve::ports::Ports;
use janua::{Builder, Keys, Node};
use janua_base::task;
use janua_engine::reject_obsolete;
use tokio::signal::unix::Signal;
use tokio::time::timeout;

use self::collector::Collector;
use self::dev_server::DevServer;
use crate::cli::Serve;
use crate::failure::{Failure, failed};
use crate::location::remember_dev_server;
use crate::old_program;
use crate::output::{GeneratedKeys, Output};
use crate::ownership::become_owner;
use crate::{shutdown, systemd};

/// Runs a node until a signal stops it.
pub fn run(command: &Serve) -> Result<(), Failure> {
    let location = &command.settings.location;
    let file = if command.dev { location.config.clone() } else { location.file()? };
    let defaults = if command.dev { dev_server::defaults() } else { Vec::new() };
    let inputs = [defaults, command.settings.inputs_with(file.clone())].concat();
    let mut builder = Node::builder().inputs(inputs).replace(command.replace);
    let mut config = builder.load()?;
    if command.dev {
        dev_server::require_local(&config)?;
    }
    let ports = Ports::open(&config, true)?;
    become_owner(&config.node.data_dir)?;
    if command.dev {
        // The keys of a development server are read before its node starts, and so before its migration.
        reject_obsolete(&config.node.data_dir).map_err(failed)?;
    }
    let dev_server = command.dev.then(|| DevServer::open(&config, command.empty)).transpose()?;
    if let Some(dev_server) = &dev_server {
        let listen = ports.public.as_ref().map_or(config.http.listen, |port| port.address);
        builder = dev_server.configure(builder, listen);
        config = builder.load()?;
        // Scripts and tests start theirs with `--json`, and must not take the place of the one that a developer uses.
        if !command.json {
            // Without the link, a command names the flag that finds this server.
            drop(remember_dev_server(&config.node.data_dir));
        }
    }
    let output = Output::of(command, file);
    // A new cluster shows its keys only once.
    if !data_dir::has_data(&config.node.data_dir) {
        output.require_writable(&config.node.data_dir).map_err(failed)?;
    }
    if command.attached {
        shutdown::end_with_standard_input()?;
    }
    let metrics = telemetry::start(&config.log)?;
    let _collector = Collector::start(&config);
    let connections = &mut config.http.max_connections.0;
    *connections = descriptors::connections(*connections, descriptors::raise())?;
    let executor = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_name("janua")
        .build()
        .map_err(|error| failed(format!("threads cannot be started: {error}")))?;
    let _upkeep = task::named("metrics").on(executor.handle()).spawn_restarting({
        let metrics = metrics.clone();
        move || telemetry::keep_up(metrics.clone())
    });
    let builder =
        builder.metrics(move || metrics.render()).secrets_file(command.secrets_file.clone());
    let served = executor.block_on(serve(builder, &config, ports, output, dev_server));
    executor.shutdown_timeout(shutdown::THREADS_TIMEOUT);
    served.map_err(|failure| {
        let purpose = "Start the node with it, together with any other nodes of its cluster:";
        let steps = [(purpose, vec![old_program::same_command(&config)])];
        let end = "Wait until it is ready, stop it with Ctrl-C, and repeat this command.";
        old_program::explain(failure, &steps, end)
    })
}

async fn serve(
    builder: Builder,
    config: &Config,
    ports: Ports,
    output: Output,
    dev_server: Option<DevServer>,
) -> Result<(), Failure> {
    let stop = shutdown::watch_signals(config)?;
    let sighups = shutdown::watch_sighup()?;
    systemd::notify("STATUS=opening the data directory, or waiting for a cluster; see the log");
    let node = tokio::select! {
        biased;
        node = builder.open(config.clone(), ports) => node?,
        () = shutdown::requested(stop.clone()) => return Ok(()),
    };
    // A development server prints its keys and its own link at each start.
    let mut _first_link = None;
    if dev_server.is_none() {
        if let Some(keys) = node.keys()
            && let Err(failure) = output.print_keys(&generated(config, keys))
        {
            node.shutdown().await?;
            return Err(failure);
        }
        let is_founded = node.keys().is_some();
        _first_link =
            first_link::offer(config, node.runtime().clone(), is_founded, output.clone()).await;
    }
    let mut providing = pin!(recovery_key::provide(node.runtime(), &output).fuse());
    if let Ok(Err(failure)) = timeout(janua::serve::recovery_key::WAIT, &mut providing).await {
        node.shutdown().await?;
        return Err(failure);
    }
    tokio::select! {
        biased;
        admitted = node.admit_requests() => admitted?,
        () = shutdown::requested(stop.clone()) => return Ok(node.shutdown().await?),
    }
    // Nothing checks the readiness of a development server.
    if dev_server.is_some()
        && let Some(fault) = node.document_fault()
    {
        node.shutdown().await?;
        return Err(failed(fault));
    }
    if let Some(advice) = janua::config::root_advice(config).filter(|_| dev_server.is_none()) {
        tracing::warn!("{advice}");
    }
    let public_url = &config.http.public_url;
    let console_url = config.admin_url();
    output.print_addresses(
        node.http_address(),
        node.admin_address(),
        config.has_tls(),
        public_url.as_str(),
        console_url.as_ref().unwrap_or(public_url).as_str(),
    );
    if let Some(dev_server) = dev_server
        && let Err(failure) = dev_server.present(&node, config, &output).await
    {
        node.shutdown().await?;
        return Err(failure);
    }
    tokio::select! {
        stopped = node.run_until(shutdown::requested(stop)) => Ok(stopped?),
        Err(failure) = providing => {
            node.shutdown().await?;
            Err(failure)
        }
        never = systemd::report_readiness(&node) => match never {},
        never = reload_on_sighup(sighups, &node) => match never {},
    }
}

/// Returns the keys that the configuration does not contain.
fn generated(config: &Config, keys: &Keys) -> GeneratedKeys {
    let unless = |given: &Option<Secret>, key: &str| given.is_none().then(|| key.to_owned());
    let given = &config.bootstrap;
    GeneratedKeys {
        publishable_key: unless(&given.publishable_key, keys.publishable_key()),
        secret_key: unless(&given.secret_key, keys.secret_key()),
        operator_token: unless(&given.operator_token, keys.operator_token()),
    }
}

/// Reloads the cluster secrets on every SIGHUP.
async fn reload_on_sighup(mut sighups: Signal, node: &Node) -> Infallible {
    while sighups.recv().await.is_some() {
        match node.reload_secrets() {
            Ok(()) => tracing::info!("cluster secrets reloaded"),
            Err(error @ janua::Error::Configuration(_)) => {
                tracing::error!(%error, "the configuration cannot be reloaded");
            }
            Err(error) => tracing::error!(%error, "cluster secrets not reloaded"),
        }
    }
    std::future::pending().await
}
