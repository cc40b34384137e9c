//! Server: accepts connections, enforces the connection limits and runs a task for each connection.
//! On shutdown it completes the requests in progress.

mod activity;
mod admission;
mod buffers;
mod connection;
mod detached;
mod handshake;
mod mount;
mod opening;
mod redirect;
mod tls;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use hyper_util::server::conn::auto;
use janua_base::task;
use rustls::ServerConfig;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio_util::task::TaskTracker;

use crate::app::{App, Listener};
use crate::settings::TlsFiles;
use crate::telemetry::observe::InFlightGuard;

use admission::Admission;
use connection::Spawner;
pub use mount::{BoxedBody, Mount};
pub use opening::{forwarded_requests, open, open_to_nodes};
use tls::Certificate;

/// Pause after a failed accept, for example when the process has no free file descriptors. An immediate retry would
/// fail again, and keep a core busy.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Interval between two cleanups of the rate limits.
const TIDY_EVERY: Duration = Duration::from_secs(60);

/// Checks that a server can start with this certificate and key.
///
/// # Errors
///
/// The same errors as [`RunningServer::start`].
pub fn check_tls(files: &TlsFiles) -> io::Result<()> {
    Certificate::load(files.clone(), Arc::default()).map(drop)
}

/// Returns the end of a certificate's validity in seconds since 1970, if it can be read.
pub fn tls_expiry(files: &TlsFiles) -> Option<u64> {
    tls::expiry(files)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Serving,
    Draining,
    Stopped,
}

/// Shared state of the server's tasks.
struct Server {
    app: Arc<App>,
    http: auto::Builder<Spawner>,
    tls: Option<Arc<ServerConfig>>,
    admission: Arc<Admission>,
    /// Separate connection limits for operators. Otherwise a flood of clients would also lock out the operators and
    /// the health checks.
    admin_admission: Arc<Admission>,
    handle: Handle,
    tasks: TaskTracker,
    /// Streamed responses that the server of an embedding application is still sending. A shutdown waits for them
    /// too.
    mounted_bodies: TaskTracker,
    phase: watch::Receiver<Phase>,
}

/// A running server. Dropping it cancels the requests in progress.
pub struct RunningServer {
    server: Arc<Server>,
    phase: watch::Sender<Phase>,
}

impl RunningServer {
    /// Serves clients on `public`, operators on `admin` if the settings require a separate listener,
    /// and the requests of each [`Mount`].
    ///
    /// # Errors
    ///
    /// The configured certificate or key cannot be used.
    pub fn start(
        app: Arc<App>,
        public: Option<TcpListener>,
        admin: Option<TcpListener>,
    ) -> io::Result<Self> {
        let load = |files| Certificate::load(files, app.file_certificate.clone());
        let certificate = app.settings.tls.clone().map(load).transpose()?;
        let (phase, serving) = watch::channel(Phase::Serving);
        let server = Arc::new(Server {
            http: connection::protocol(&app.settings),
            tls: handshake::configure(&app)?,
            admission: Arc::new(Admission::new(&app.settings, app.memory.clone())),
            admin_admission: Arc::new(Admission::new(&app.settings, app.memory.clone())),
            handle: Handle::current(),
            tasks: TaskTracker::new(),
            mounted_bodies: TaskTracker::new(),
            phase: serving,
            app,
        });
        for (listener, kind) in [(public, Listener::Public), (admin, Listener::Admin)] {
            if let Some(listener) = listener {
                server.listen(listener, kind);
            }
        }
        let app = server.app.clone();
        server.repeat("HTTP cleanup", TIDY_EVERY, move || app.tidy());
        if let Some(mut certificate) = certificate {
            let interval = server.app.settings.timeouts.tls_reload;
            server.repeat("certificate reload", interval, move || certificate.reload_if_changed());
        }
        Ok(Self { server, phase })
    }

    /// Accepts connections on an additional listener.
    pub fn listen(&self, listener: TcpListener, kind: Listener) {
        self.server.listen(listener, kind);
    }

    /// Returns a handle through which another HTTP server, such as that of an embedding application, passes
    /// requests to this one.
    pub fn mount(&self) -> Mount {
        Mount(Arc::downgrade(&self.server))
    }

    /// Stops accepting requests, and waits for those in progress. It cancels the requests that exceed the drain
    /// timeout.
    pub async fn stop(self) {
        let Server { app, tasks, mounted_bodies, .. } = &*self.server;
        self.enter(Phase::Draining);
        tasks.close();
        mounted_bodies.close();
        let finished = async {
            tasks.wait().await;
            mounted_bodies.wait().await;
        };
        if tokio::time::timeout(app.settings.timeouts.drain, finished).await.is_err() {
            tracing::warn!(connections = tasks.len(), "cancelling unfinished requests");
            self.enter(Phase::Stopped);
            tasks.wait().await;
        }
    }

    fn enter(&self, phase: Phase) {
        self.server.app.announce_stop();
        self.server.app.end_streams();
        self.phase.send_replace(phase);
    }
}

impl Drop for RunningServer {
    fn drop(&mut self) {
        self.enter(Phase::Stopped);
    }
}

impl Server {
    /// Starts a task that [`RunningServer::stop`] waits for.
    fn spawn(&self, name: &'static str, work: impl Future<Output = ()> + Send + 'static) {
        task::named(name).on(&self.handle).spawn(self.tasks.track_future(work)).detach();
    }

    fn listen(self: &Arc<Self>, listener: TcpListener, kind: Listener) {
        let server = self.clone();
        let name = "HTTP listener";
        self.spawn(name, async move {
            // Accept again after a panic. Otherwise the process would keep running without serving this port.
            while task::catch_panic(name, server.accept(&listener, kind)).await.is_err() {
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        });
    }

    async fn accept(self: &Arc<Self>, listener: &TcpListener, kind: Listener) {
        let mut phase = self.phase.clone();
        loop {
            let accepted = tokio::select! {
                biased;
                _ = phase.changed() => return,
                accepted = listener.accept() => accepted,
            };
            match accepted {
                Ok((stream, peer)) => self.serve_connection(stream, peer.ip(), kind),
                Err(error) => {
                    tracing::warn!(%error, "a connection could not be accepted");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    fn admission(&self, kind: Listener) -> &Arc<Admission> {
        match kind {
            Listener::Public | Listener::Internal | Listener::Redirect => &self.admission,
            _ => &self.admin_admission,
        }
    }

    fn allows_tls(&self, kind: Listener) -> bool {
        kind == Listener::Public
            || (kind == Listener::Admin && self.app.settings.is_console_https())
    }

    fn serve_connection(
        self: &Arc<Self>,
        stream: TcpStream,
        peer: std::net::IpAddr,
        kind: Listener,
    ) {
        // Beyond a connection limit, the stream is dropped here, before it costs a task or a TLS handshake.
        let Some(permit) = self.admission(kind).admit(peer) else { return };
        let place = Arc::clone(&permit.place);
        let server = Arc::clone(self);
        self.spawn("HTTP connection", async move {
            let _permit = permit;
            let _present = InFlightGuard::in_gauge(&metrics::gauge!("janua_http_connections"));
            // Without `TCP_NODELAY` the connection is slower, but works.
            stream.set_nodelay(true).ok();
            match server.tls.as_ref().filter(|_| server.allows_tls(kind)) {
                None => connection::run(&server, stream, &place, peer, kind).await,
                Some(tls) => {
                    place.resize(buffers::CONNECTION_BYTES + buffers::HANDSHAKE_BYTES);
                    let handshake = Box::pin(handshake::accept(&server.app, tls.clone(), stream));
                    // Without a timeout, a client that never completes the handshake would keep its permit forever.
                    let limit = server.app.settings.timeouts.head;
                    match tokio::time::timeout(limit, place.unless_displaced(handshake)).await {
                        Ok(Some(Ok(stream))) => {
                            connection::run(&server, stream, &place, peer, kind).await
                        }
                        Ok(Some(Err(error))) => tracing::debug!(%error, "a TLS handshake failed"),
                        Ok(None) => tracing::debug!("a TLS handshake was displaced"),
                        Err(_) => tracing::debug!("a TLS handshake took too long"),
                    }
                }
            }
        });
    }

    /// Runs `work` at an interval until the server stops. A panic ends only the current run.
    fn repeat(
        &self,
        name: &'static str,
        interval: Duration,
        mut work: impl FnMut() + Send + 'static,
    ) {
        let mut phase = self.phase.clone();
        self.spawn(name, async move {
            while tokio::time::timeout(interval, phase.changed()).await.is_err() {
                let _ = task::catch_blocking_panic(name, &mut work);
            }
        });
    }
}
