//! The TLS handshake, and the choice of its certificate.
//!
//! Invariant: a handshake only reads this node's replica, so TLS keeps working without a quorum. It never
//! orders a certificate, because anybody can name any host in a handshake, and could use up the rate limits
//! of the certificate authority.

use std::sync::Arc;
use std::{fmt, io};

use janua_actors::cluster::certificates::Certificates;
use janua_services::x509;
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs;
use rustls::server::{Acceptor, ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio::net::TcpStream;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;
use url::Url;

use crate::app::App;

/// The protocol of the challenge TLS-ALPN-01.
const ACME_PROTOCOL: &[u8] = b"acme-tls/1";

/// Returns the TLS configuration of the listeners, if they have one.
pub fn configure(app: &Arc<App>) -> io::Result<Option<Arc<ServerConfig>>> {
    if app.settings.tls.is_none() && !app.settings.uses_acme {
        return Ok(None);
    }
    let url = Url::parse(&app.settings.public_url).map_err(io::Error::other)?;
    let cluster_host = url.host_str().unwrap_or_default().trim_matches(['.', '[', ']']).to_owned();
    let self_signed = x509::self_signed(&cluster_host, None);
    let mut config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(Resolver { app: app.clone(), cluster_host, self_signed }));
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec(), ACME_PROTOCOL.to_vec()];
    Ok(Some(Arc::new(config)))
}

/// Completes a handshake. At a starting node it waits for the stored certificates, unless it has no name, like a probe.
pub async fn accept(
    app: &App,
    config: Arc<ServerConfig>,
    stream: TcpStream,
) -> io::Result<TlsStream<TcpStream>> {
    let start = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
    if app.settings.uses_acme && start.client_hello().server_name().is_some() {
        app.wait_for_replicas().await;
    }
    start.into_stream(config).await
}

struct Resolver {
    app: Arc<App>,
    cluster_host: String,
    self_signed: Option<Arc<CertifiedKey>>,
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let file = self.app.file_certificate.read().clone();
        if !self.app.settings.uses_acme {
            return file;
        }
        let stored = self.app.runtime().ok().and_then(|runtime| Certificates::of(runtime.node()));
        let name = hello.server_name().unwrap_or(&self.cluster_host).trim_end_matches('.');
        if hello.alpn().is_some_and(|mut offered| offered.all(|one| one == ACME_PROTOCOL)) {
            return x509::self_signed(name, Some(stored?.key_authorization(name)?.as_str()));
        }
        let find = |host: &str| {
            file.clone().filter(|file| x509::covers(file, host)).or_else(|| stored?.find(host))
        };
        find(name).or_else(|| find(&self.cluster_host)).or_else(|| self.self_signed.clone())
    }
}

impl fmt::Debug for Resolver {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Resolver")
    }
}
