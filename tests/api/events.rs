//! Event streams of a running node: their memory, and the catalogue of event types.

use janua_tests::node::answer;
use janua_tests::{Node, wait};
use reqwest::Method;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

#[tokio::test]
async fn the_catalogue_lists_every_event_of_the_reference() {
    let node = Node::start().await;
    let listed = node.api.get("/webhooks/event-types").await.expect_ok(200);
    let types = listed.data()["eventTypes"].as_array().expect("types");
    assert!(!listed.text.contains("backup.completed"), "no webhook receives events of the console");
    let reference = include_str!("../contract/reference.md");
    let events = reference.split("### Available Events").nth(1).expect("a list of events");
    let events = events.split("### Webhook Security").next().expect("a list of events");
    let mut count = 0;
    for line in events.lines().filter_map(|line| line.strip_prefix("- `")) {
        let (name, description) = line.split_once("` - ").expect("a name and a description");
        let found =
            types.iter().find(|one| one["type"] == name).unwrap_or_else(|| panic!("no {name}"));
        assert_eq!(found["description"], description);
        count += 1;
    }
    assert_eq!(count, 13);
}

#[tokio::test]
async fn a_stopping_node_ends_its_event_streams() {
    let node = Node::start().await;
    let mut stream = node.server(Method::GET, "/events/stream").send().await.expect("a response");
    let opening = stream.chunk().await.expect("a body").expect("a chunk");
    assert!(opening.ends_with(b"\nretry: 1000\n\n"), "{opening:?}");
    node.register("alice").await;
    let chunk = stream.chunk().await.expect("a body").expect("a chunk");
    assert!(chunk.starts_with(b"id: "), "{chunk:?}");
    assert_eq!(node.stop().await, Some(0));
    while stream.chunk().await.expect("a complete body").is_some() {}
    node.restart().await;
    let events = answer(node.server(Method::GET, "/events?types=user.created")).await;
    wait::until("the event is still there", async || {
        (events.data()["events"].as_array()?.len() == 1).then_some(())
    })
    .await;
}

/// Reads from a connection until the text contains `wanted`.
async fn read_until(connection: &mut TcpStream, wanted: &str) -> String {
    let mut received = Vec::new();
    let mut buffer = vec![0; 1 << 20];
    while !String::from_utf8_lossy(&received).contains(wanted) {
        let length = connection.read(&mut buffer).await.expect("an open connection");
        assert!(length > 0, "the connection has ended");
        received.extend_from_slice(&buffer[..length]);
    }
    String::from_utf8(received).expect("text")
}

#[tokio::test]
async fn an_event_stream_follows_the_other_responses_of_its_connection() {
    let node = Node::start().await;
    let address = node.api.address();
    let get = |path: &str| {
        let key = node.keys().secret;
        format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nX-API-Key: {key}\r\n\r\n")
    };
    let mut connection = TcpStream::connect(&address).await.expect("a connection");
    connection.write_all(get("/users").as_bytes()).await.expect("a request");
    read_until(&mut connection, "\"hasMore\":false").await;
    connection.write_all(get("/events/stream").as_bytes()).await.expect("a request");
    let head = read_until(&mut connection, "retry: 1000\n\n").await;
    for line in ["content-type: text/event-stream\r\n", "connection: close\r\n", "date: "] {
        assert!(head.contains(line), "{head}");
    }
    node.register("alice").await;
    let events = read_until(&mut connection, "\"type\":\"user.created\"").await;
    assert!(events.starts_with("id: "), "{events}");

    // The documents fill the buffers of the connection before the client reads.
    let document = node.api.get("/openapi.json").await.text;
    let mut connection = TcpStream::connect(&address).await.expect("a connection");
    let requests = get("/openapi.json").repeat(8) + &get("/events/stream");
    connection.write_all(requests.as_bytes()).await.expect("requests");
    let responses = read_until(&mut connection, "retry: 1000\n\n").await;
    assert_eq!(responses.matches(&document).count(), 8);
}
