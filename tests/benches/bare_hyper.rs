//! The reference for `me`: a bare hyper server as a separate process, which answers every request
//! with the same JSON.

use std::convert::Infallible;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use hyper::service::service_fn;
use hyper::{Response, server};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

/// Serves `text` with headers of the form `name:value` until killed; prints its address first.
pub async fn serve(text: String, headers: &[String]) {
    let mut headers: HeaderMap = headers.iter().map(|line| parse_header(line)).collect();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    println!("{}", listener.local_addr().expect("its address"));
    let body = Bytes::from(text);
    let mut connections = JoinSet::new();
    loop {
        let (stream, _) = listener.accept().await.expect("a connection");
        stream.set_nodelay(true).expect("a socket option");
        let body = body.clone();
        let headers = headers.clone();
        connections.spawn(async move {
            let service = service_fn(move |_| {
                let mut response = Response::new(Full::new(body.clone()));
                *response.headers_mut() = headers.clone();
                async { Ok::<_, Infallible>(response) }
            });
            let mut http = server::conn::http1::Builder::new();
            http.timer(TokioTimer::new());
            let _ = http.serve_connection(TokioIo::new(stream), service).await;
        });
        while connections.try_join_next().is_some() {}
    }
}

/// Parses a header. Its text becomes static, so that a clone needs no reference count.
fn parse_header(line: &str) -> (HeaderName, HeaderValue) {
    let (name, value) = line.to_owned().leak().split_once(':').expect("a header");
    (HeaderName::from_static(name), HeaderValue::from_static(value))
}

/// A running reference server; ended when dropped.
pub struct Bare {
    child: Child,
    /// Address of the server.
    pub address: String,
}

impl Bare {
    /// Starts this program as the reference server.
    pub fn start(text: &str, headers: &HeaderMap) -> Self {
        let program = std::env::current_exe().expect("the path of this executable");
        let mut command = Command::new(program);
        command.args(["--serve-bare", text]).stdout(Stdio::piped());
        for (name, value) in headers {
            command.arg(format!("--bare-header={name}:{}", value.to_str().expect("a text")));
        }
        let mut child = command.spawn().expect("the reference starts");
        let mut address = String::new();
        let output = child.stdout.take().expect("its output is piped");
        BufReader::new(output).read_line(&mut address).expect("its address");
        Self { child, address: address.trim().into() }
    }

    /// Returns the process id.
    pub fn process_id(&self) -> u32 {
        self.child.id()
    }
}

impl Drop for Bare {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
