//! Resident memory of a node with many open event streams.

use janua_tests::wait;
use reqwest::Method;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::shipped;
use crate::Effort;
use crate::machine::memory_of;
use crate::table::Table;

const STREAMS: usize = 10_000;
/// Number of secret keys. One key receives only a share of the streams.
const KEYS: usize = 10;

/// Measures the row.
pub async fn measure(_: Effort, table: &mut Table) {
    let node = shipped().with("http.max_connections", 100_000).start().await;
    node.register("alice").await;
    let mut keys = Vec::new();
    for _ in 0..KEYS {
        let key = json!({ "name": "Reader", "type": "secret", "scopes": ["*"] });
        keys.push(node.manage(Method::POST, "/api-keys", key).await.text_of("key"));
    }
    let (before, _) = memory_of(node.process_id());
    let address = node.api.address();
    let mut streams = Vec::with_capacity(STREAMS);
    for key in keys.iter().cycle().take(STREAMS) {
        let mut stream = open(&address, "/events/stream", &format!("X-API-Key: {key}")).await;
        read_until(&mut stream, "retry: 1000").await;
        streams.push(stream);
    }
    node.register("bob").await;
    for stream in &mut streams {
        read_until(stream, "bob").await;
    }
    let (open, peak) = memory_of(node.process_id());
    drop(streams);
    wait::until("the node serves others", async || {
        (node.api.get("/health/ready").await.status == 200).then_some(())
    })
    .await;
    table.add(
        "resident memory with 10,000 open event streams",
        format!("{open:.0} MB (at most {peak:.0} MB while an event is delivered)"),
        format!("without streams: {before:.0} MB"),
        "–".into(),
        "200 MB",
    );
}

/// Requests a stream with one further header.
pub async fn open(address: &str, path: &str, header: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).await.expect("a connection");
    let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\n{header}\r\n\r\n");
    stream.write_all(request.as_bytes()).await.expect("a request");
    stream
}

/// Reads until a text has arrived. Returns all that was read.
pub async fn read_until(stream: &mut TcpStream, wanted: &str) -> String {
    let mut text = String::new();
    let mut buffer = [0; 4096];
    while !text.contains(wanted) {
        let length = stream.read(&mut buffer).await.expect("an open stream");
        assert!(length > 0, "the stream has ended: {text}");
        text += &String::from_utf8_lossy(&buffer[..length]);
    }
    text
}
