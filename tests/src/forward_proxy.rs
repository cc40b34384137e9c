//! An HTTP proxy with a password, as companies have at the border of their network.

use std::io;
use std::sync::{Arc, Mutex};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use reqwest::Url;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::task::{JoinHandle, JoinSet};

/// The password as a URL contains it.
pub const PASSWORD: &str = "gate%40keeper";

type Requests = Arc<Mutex<Vec<String>>>;

/// A running proxy; ended when dropped. It resolves every name to loopback, as the name server of an attacker would.
pub struct ForwardProxy {
    url: String,
    requests: Requests,
    accepting: JoinHandle<()>,
}

impl ForwardProxy {
    /// Starts the proxy on a free port.
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("its address").port();
        let requests = Requests::default();
        let received = requests.clone();
        let accepting = Handle::current().spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((client, _)) = listener.accept().await {
                connections.spawn(serve(client, received.clone()));
                while connections.try_join_next().is_some() {}
            }
        });
        Self { url: format!("http://janua:{PASSWORD}@localhost:{port}"), requests, accepting }
    }

    /// Returns the value for `outbound.proxy`.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Returns the requests with the right password, such as `CONNECT example.com:443`.
    pub fn requests(&self) -> Vec<String> {
        self.requests.lock().expect("no holder panics").clone()
    }
}

impl Drop for ForwardProxy {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

/// Carries one request, or one tunnel.
async fn serve(client: TcpStream, requests: Requests) -> io::Result<()> {
    let mut client = BufReader::new(client);
    let mut head = String::new();
    while client.read_line(&mut head).await? > "\r\n".len() {}
    let mut lines = head.trim_end().lines();
    let line = lines.next().unwrap_or_default().trim_end_matches(" HTTP/1.1");
    let (own, headers): (Vec<_>, Vec<_>) =
        lines.partition(|header| header.to_lowercase().starts_with("proxy-"));
    let credentials = format!(": Basic {}", STANDARD.encode("janua:gate@keeper"));
    if !own.iter().any(|header| header.ends_with(&credentials)) {
        return client.write_all(b"HTTP/1.1 407 Denied\r\ncontent-length: 0\r\n\r\n").await;
    }
    requests.lock().expect("no holder panics").push(line.into());
    let (method, target) = line.split_once(' ').expect("a request line");
    let is_tunnel = method == "CONNECT";
    let url = if is_tunnel { format!("http://{target}") } else { target.into() };
    let url: Url = url.parse().expect("a URL");
    let mut server = TcpStream::connect(("127.0.0.1", url.port().unwrap_or(80))).await?;
    if is_tunnel {
        client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
    } else {
        let path = url.path();
        let headers = headers.join("\r\n");
        let head = format!("{method} {path} HTTP/1.1\r\n{headers}\r\nconnection: close\r\n\r\n");
        server.write_all(head.as_bytes()).await?;
    }
    copy_bidirectional(&mut client, &mut server).await.map(drop)
}
