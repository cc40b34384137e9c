//! Tests of the server with slow, excessive, HTTP/1.1, HTTP/2 and disconnecting clients.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::Request;
use http_body_util::{BodyExt, Empty};
use hyper_util::rt::{TokioExecutor, TokioIo};
use janua_http::app::App;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Limit, get};
use janua_http::error::Error;
use janua_http::request::input;
use janua_http::response::output::Done;
use janua_http::settings::{Settings, TlsFiles};
use janua_tests::wait;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpSocket, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::Notify;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::support::{Running, endpoints, test_app, test_app_with, until, until_closed};

const LIVE: &[u8] = b"GET /health/live HTTP/1.1\r\nhost: a\r\n\r\n";
const LAST: &[u8] = b"GET /health/live HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";

/// Sets timeouts that are short enough for tests.
fn impatient(settings: &mut Settings) {
    settings.timeouts.head = Duration::from_millis(200);
    settings.timeouts.body = Duration::from_millis(200);
    settings.timeouts.idle = Duration::from_millis(200);
    settings.timeouts.drain = Duration::from_millis(500);
}

#[tokio::test]
async fn both_versions_of_http_share_a_port() {
    let server = Running::of(test_app(|_| {})).await;
    let answer = server.send(LAST).await;
    assert!(answer.starts_with("HTTP/1.1 200 OK\r\n"), "{answer}");
    assert!(answer.contains("\r\ndate: "), "{answer}");

    let io = TokioIo::new(server.connect().await);
    let (mut client, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), io).await.unwrap();
    Handle::current().spawn(connection);
    let request = Request::get("http://a/health/live").body(Empty::<Bytes>::new()).unwrap();
    let response = client.send_request(request).await.unwrap();
    assert_eq!(response.version(), http::Version::HTTP_2);
    assert_eq!(response.status(), 200);
}

#[tokio::test]
async fn head_sends_no_body_in_either_version() {
    let server = Running::of(test_app(|_| {})).await;
    let head = b"HEAD /health/live HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";
    let answer = server.send(head).await;
    assert!(answer.contains("content-length: 15\r\n"), "{answer}");
    assert!(answer.ends_with("\r\n\r\n"), "{answer}");

    let io = TokioIo::new(server.connect().await);
    let (mut client, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), io).await.unwrap();
    Handle::current().spawn(connection);
    let request = Request::head("http://a/health/live").body(Empty::<Bytes>::new()).unwrap();
    let response = client.send_request(request).await.unwrap();
    assert_eq!(response.headers()["content-length"], "15");
    assert!(response.into_body().collect().await.unwrap().to_bytes().is_empty());
}

#[tokio::test]
async fn a_silent_client_is_disconnected() {
    let server = Running::of(test_app(impatient)).await;
    let mut stream = server.connect().await;
    assert_eq!(until_closed(&mut stream).await, "");
}

#[tokio::test]
async fn a_slow_head_is_cut_off() {
    let server = Running::of(test_app(impatient)).await;
    let (mut reading, mut writing) = server.connect().await.into_split();
    let trickle = Handle::current().spawn(async move {
        writing.write_all(b"GET /health/live HTTP/1.1\r\n").await.unwrap();
        while writing.write_all(b"x-a: b\r\n").await.is_ok() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    assert_eq!(until_closed(&mut reading).await, "");
    trickle.await.unwrap();
}

#[tokio::test]
async fn a_slow_second_head_is_cut_off() {
    let patient_when_idle = |settings: &mut Settings| {
        impatient(settings);
        settings.timeouts.idle = Duration::from_secs(3600);
    };
    let server = Running::of(test_app(patient_when_idle)).await;
    let mut stream = server.connect().await;
    stream.write_all(LIVE).await.unwrap();
    until(&mut stream, "\"ok\"").await;
    stream.write_all(b"GET /he").await.unwrap();
    assert_eq!(until_closed(&mut stream).await, "");
}

#[tokio::test]
async fn an_idle_connection_is_closed_in_either_version() {
    let server = Running::of(test_app(impatient)).await;
    let mut stream = server.connect().await;
    stream.write_all(LIVE).await.unwrap();
    until(&mut stream, "\"ok\"").await;
    assert_eq!(until_closed(&mut stream).await, "");

    let io = TokioIo::new(server.connect().await);
    let (mut client, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), io).await.unwrap();
    let ended = Handle::current().spawn(connection);
    let request = Request::get("http://a/health/live").body(Empty::<Bytes>::new()).unwrap();
    client.send_request(request).await.unwrap();
    ended.await.unwrap().unwrap();
}

#[tokio::test]
async fn a_connection_survives_a_rejection_that_precedes_the_body() {
    let server = Running::of(test_app(|_| {})).await;
    let head = b"POST /unknown HTTP/1.1\r\nhost: a\r\ncontent-length: 2\r\n\r\n";
    let mut stream = server.connect().await;
    stream.write_all(head).await.unwrap();
    // The pause separates the packets of head and body.
    tokio::time::sleep(Duration::from_millis(50)).await;
    stream.write_all(&[b"{}".as_slice(), LAST].concat()).await.unwrap();
    let answers = until_closed(&mut stream).await;
    assert!(answers.starts_with("HTTP/1.1 404") && answers.contains("HTTP/1.1 200"), "{answers}");

    let without_body = server.send(head).await;
    assert!(without_body.contains("connection: close\r\n"), "{without_body}");
}

#[tokio::test]
async fn a_missing_body_times_out() {
    let server = Running::of(test_app(impatient)).await;
    let head = b"POST /notes HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\n\
                 content-length: 100\r\n\r\n{\"first";
    let answer = server.send(head).await;
    assert!(answer.starts_with("HTTP/1.1 408"), "{answer}");
    assert!(answer.contains("\"request_timeout\""), "{answer}");
}

#[tokio::test]
async fn a_body_that_is_too_large_is_rejected_in_every_encoding() {
    let server = Running::of(test_app(|settings| settings.sizes.body = 10_000)).await;
    let announced = [
        b"POST /notes HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\n\
          content-length: 20000\r\n\r\n"
            .as_slice(),
        &[b' '; 20_000],
    ]
    .concat();
    let chunked = [
        b"POST /notes HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\n\
          transfer-encoding: chunked\r\n\r\n4e20\r\n"
            .as_slice(),
        &[b' '; 20_000],
        b"\r\n0\r\n\r\n",
    ]
    .concat();
    for request in [announced, chunked] {
        let answer = server.send(&request).await;
        assert!(answer.starts_with("HTTP/1.1 413"), "{answer}");
        assert!(answer.contains("\"payload_too_large\""), "{answer}");
    }
    let expecting = b"POST /notes HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\n\
                      content-length: 20000\r\nexpect: 100-continue\r\n\r\n";
    let answer = server.send(expecting).await;
    assert!(answer.starts_with("HTTP/1.1 413"), "{answer}");
}

#[tokio::test]
async fn a_flood_of_headers_is_rejected() {
    let server = Running::of(test_app(|_| {})).await;
    let flood = |count: usize, length: usize| {
        let lines: String =
            (0..count).map(|n| format!("x-{n}: {}\r\n", "y".repeat(length))).collect();
        format!("GET /health/live HTTP/1.1\r\nhost: a\r\n{lines}\r\n").into_bytes()
    };
    for (count, length) in [(80, 250), (1, 20_000)] {
        let answer = server.send(&flood(count, length)).await;
        assert!(answer.starts_with("HTTP/1.1 431"), "{answer}");
        assert!(answer.contains("\"headers_too_large\""), "{answer}");
    }
    let answer = server.send(&flood(600, 1)).await;
    assert!(answer.starts_with("HTTP/1.1 431"), "beyond hyper's own limit: {answer}");
}

#[tokio::test]
async fn many_small_headers_are_accepted() {
    let server = Running::of(test_app(|_| {})).await;
    let lines: String = (0..500).map(|n| format!("x-{n}: y\r\n")).collect();
    let head = format!("GET /health/live HTTP/1.1\r\nhost: a\r\nconnection: close\r\n{lines}\r\n");
    let answer = server.send(head.as_bytes()).await;
    assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
}

/// Opens a connection from 127.0.0.`host`.
async fn connect_from(server: &Running, host: u8) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, host], 0).into()).unwrap();
    socket.connect(server.address).await.unwrap()
}

/// Opens a connection whose request waits for its body.
async fn busy_from(server: &Running, host: u8) -> TcpStream {
    let mut stream = connect_from(server, host).await;
    let head = b"POST /notes HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\n\
                 content-length: 17\r\nexpect: 100-continue\r\n\r\n";
    stream.write_all(head).await.unwrap();
    until(&mut stream, "100 Continue").await;
    stream
}

async fn finish(busy: &mut TcpStream) {
    busy.write_all(br#"{"firstLine":"a"}"#).await.unwrap();
    until(busy, "firstLine").await;
}

#[tokio::test]
async fn the_connections_of_one_address_are_limited() {
    let server = Running::of(test_app(|settings| settings.connections.per_address = 2)).await;
    let first = busy_from(&server, 1).await;
    let _second = busy_from(&server, 1).await;
    assert_eq!(server.send(LAST).await, "");
    drop(first);
    while !server.send(LAST).await.starts_with("HTTP/1.1 200") {}
}

#[tokio::test]
async fn a_new_connection_replaces_the_one_that_has_been_idle_longest() {
    // The limit of the node with three other addresses, and the limit of the newcomer's own address.
    for (total, per_address, hosts) in [(3, 10, [2, 3, 4]), (10, 3, [1, 1, 1])] {
        let server = Running::of(test_app(|settings| {
            settings.connections.total = total;
            settings.connections.per_address = per_address;
        }))
        .await;
        let mut busy = busy_from(&server, hosts[0]).await;
        let mut recent = busy_from(&server, hosts[1]).await;
        let mut longest = busy_from(&server, hosts[2]).await;
        finish(&mut longest).await;
        finish(&mut recent).await;

        wait::until("a new client is served", async || {
            server.send(LAST).await.starts_with("HTTP/1.1 200").then_some(())
        })
        .await;
        assert_eq!(until_closed(&mut longest).await, "");
        finish(&mut busy).await;
        recent.write_all(LIVE).await.unwrap();
        until(&mut recent, "\"ok\"").await;
    }
}

#[tokio::test]
async fn the_slow_requests_of_one_address_leave_a_connection_for_another() {
    let server = Running::of(test_app(|settings| settings.connections.total = 3)).await;
    let mut other = busy_from(&server, 2).await;
    let mut oldest = busy_from(&server, 3).await;
    let _newest = busy_from(&server, 3).await;
    assert_eq!(until_closed(&mut connect_from(&server, 3).await).await, "");
    assert!(server.send(LAST).await.starts_with("HTTP/1.1 200"));
    assert_eq!(until_closed(&mut oldest).await, "");
    finish(&mut other).await;
}

/// Creates an application with the endpoint `/gate`. It signals that a request has arrived, and
/// then waits for permission to respond.
fn gated(login_result: &Arc<Notify>, open: &Arc<Notify>) -> Arc<App> {
    let login_result = Arc::clone(login_result);
    let open = Arc::clone(open);
    let login_result = Box::leak(Box::new(login_result));
    let open = Box::leak(Box::new(open));
    let login_result: &'static Notify = login_result;
    let open: &'static Notify = open;
    let wait = move |_: Call, _: input::Empty| async move {
        login_result.notify_one();
        open.notified().await;
        Ok::<_, Error>(Done("through"))
    };
    let mut endpoints = endpoints();
    endpoints.push(get("/gate", Access::Service, Limit::Free, wait));
    test_app_with(|settings| settings.timeouts.drain = Duration::from_millis(500), endpoints)
}

#[tokio::test]
async fn shutdown_completes_requests_in_flight() {
    let login_result = Arc::new(Notify::new());
    let open = Arc::new(Notify::new());
    let mut server = Running::of(gated(&login_result, &open)).await;
    let mut idle = server.connect().await;
    idle.write_all(LIVE).await.unwrap();
    until(&mut idle, "\"ok\"").await;
    let mut busy = server.connect().await;
    busy.write_all(b"GET /gate HTTP/1.1\r\nhost: a\r\n\r\n").await.unwrap();
    login_result.notified().await;

    server.stop();
    assert_eq!(until_closed(&mut idle).await, "", "idle connections close at once");
    assert!(TcpStream::connect(server.address).await.is_err(), "no new ones are accepted");
    assert!(!server.task.is_finished());
    open.notify_one();
    let answer = until_closed(&mut busy).await;
    assert!(answer.starts_with("HTTP/1.1 200") && answer.contains("through"), "{answer}");
    server.task.await.unwrap().unwrap();
}

#[tokio::test]
async fn shutdown_has_a_time_limit() {
    let login_result = Arc::new(Notify::new());
    let open = Arc::new(Notify::new());
    let mut server = Running::of(gated(&login_result, &open)).await;
    let mut busy = server.connect().await;
    busy.write_all(b"GET /gate HTTP/1.1\r\nhost: a\r\n\r\n").await.unwrap();
    login_result.notified().await;
    server.stop();
    server.task.await.unwrap().unwrap();
    assert_eq!(until_closed(&mut busy).await, "");
}

struct Issued {
    certificate: CertificateDer<'static>,
    certificate_pem: String,
    key_pem: String,
}

fn issue() -> Issued {
    let issued = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    Issued {
        certificate: issued.cert.der().clone(),
        certificate_pem: issued.cert.pem(),
        key_pem: issued.signing_key.serialize_pem(),
    }
}

fn files(directory: &Path) -> TlsFiles {
    TlsFiles { certificate: directory.join("tls.crt"), key: directory.join("tls.key") }
}

fn write(files: &TlsFiles, certificate: &Issued, key: &Issued) {
    std::fs::write(&files.certificate, &certificate.certificate_pem).unwrap();
    std::fs::write(&files.key, &key.key_pem).unwrap();
}

/// Opens a TLS connection that trusts only this certificate.
async fn shake_hands(server: &Running, trusted: &Issued) -> std::io::Result<TlsStream<TcpStream>> {
    let mut roots = RootCertStore::empty();
    roots.add(trusted.certificate.clone()).unwrap();
    let provider = rustls::crypto::aws_lc_rs::default_provider().into();
    let config =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let mut config = config.unwrap().with_root_certificates(roots).with_no_client_auth();
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let name = ServerName::try_from("localhost").unwrap();
    TlsConnector::from(Arc::new(config)).connect(name, server.connect().await).await
}

#[tokio::test]
async fn a_new_certificate_is_loaded_while_serving() {
    let directory = tempfile::tempdir().unwrap();
    let files = files(directory.path());
    let old = issue();
    let new = issue();
    write(&files, &old, &old);
    let server = Running::of(test_app(|settings| {
        settings.tls = Some(files.clone());
        settings.timeouts.tls_reload = Duration::from_millis(10);
    }))
    .await;
    let stream = shake_hands(&server, &old).await.unwrap();
    assert_eq!(stream.get_ref().1.alpn_protocol(), Some(b"h2".as_slice()));

    write(&files, &new, &new);
    while shake_hands(&server, &new).await.is_err() {}
    assert!(shake_hands(&server, &old).await.is_err());
}

#[tokio::test]
async fn an_invalid_certificate_prevents_the_start() {
    let directory = tempfile::tempdir().unwrap();
    let files = files(directory.path());
    write(&files, &issue(), &issue());
    let server = Running::of(test_app(|settings| settings.tls = Some(files.clone()))).await;
    let error = server.task.await.unwrap().unwrap_err().to_string();
    assert!(error.contains("tls.key does not match the certificate"), "{error}");
}

#[tokio::test]
async fn an_unfinished_handshake_is_cut_off() {
    let directory = tempfile::tempdir().unwrap();
    let files = files(directory.path());
    let issued = issue();
    write(&files, &issued, &issued);
    let server = Running::of(test_app(|settings| {
        impatient(settings);
        settings.tls = Some(files.clone());
    }))
    .await;
    let mut stream = server.connect().await;
    assert_eq!(until_closed(&mut stream).await, "");
}
