//! Tests of invalid request heads: wrong `Host` headers and excessive sizes.

use bytes::Bytes;
use http::Request;
use http_body_util::{BodyExt, Empty};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::runtime::Handle;

use crate::support::{Running, test_app};
use crate::test_server::TestServer;

#[tokio::test]
async fn a_request_with_two_hosts_is_rejected() {
    let server = Running::of(test_app(|_| {})).await;
    let get = async |line: &str, hosts: &str| {
        let request = format!("GET {line}\r\n{hosts}connection: close\r\n\r\n");
        server.send(request.as_bytes()).await
    };
    let path = "/health/live HTTP/1.1";
    let wrong = ["", "host: a\r\nhost: a\r\n", "host: a b/c\r\n", "host: b@a\r\n"];
    for (line, hosts) in wrong.map(|hosts| (path, hosts)).into_iter().chain([
        ("http://a/health/live HTTP/1.1", ""),
        ("/health/live HTTP/1.0", "host: a\r\nhost: b\r\n"),
    ]) {
        let answer = get(line, hosts).await;
        assert!(answer.starts_with(&format!("HTTP/1.{} 400", &line[line.len() - 1..])), "{answer}");
        assert!(answer.contains("\"validation_error\"") && answer.contains("\"Host\""), "{answer}");
    }
    for (line, hosts) in [
        (path, "host: a:3000\r\n"),
        (path, "host: [::1]:3000\r\n"),
        (path, "host:\r\n"),
        ("http://b/health/live HTTP/1.1", "host: a\r\n"),
        ("/health/live HTTP/1.0", ""),
    ] {
        let answer = get(line, hosts).await;
        assert!(answer.contains(" 200 OK\r\n"), "{line} {hosts}: {answer}");
    }
    let (client, connection) = hyper::client::conn::http2::handshake(
        TokioExecutor::new(),
        TokioIo::new(server.connect().await),
    )
    .await
    .unwrap();
    Handle::current().spawn(connection);
    for (host, status) in
        [("a", 200), ("A", 200), ("a:80", 200), ("a:81", 400), ("b", 400), ("a b", 400)]
    {
        let request = Request::get("http://a/health/live").header("host", host);
        let request = request.body(Empty::<Bytes>::new()).unwrap();
        let answer = client.clone().send_request(request).await.unwrap();
        assert_eq!(answer.status(), status, "{host}");
    }
}

#[tokio::test]
async fn a_large_head_results_in_an_error_response_over_http_2_too() {
    let server = Running::of(test_app(|_| {})).await;
    let io = TokioIo::new(server.connect().await);
    let (mut client, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), io).await.unwrap();
    Handle::current().spawn(connection);
    for (count, length) in [(12, 3000), (800, 24)] {
        let mut request = Request::get("http://a/health/live");
        for number in 0..count {
            request = request.header(format!("x-{number}"), "y".repeat(length));
        }
        let request = request.body(Empty::<Bytes>::new()).unwrap();
        let answer = client.send_request(request).await.unwrap();
        assert_eq!(answer.status(), 431, "{count} headers");
        for header in ["x-request-id", "x-ratelimit-limit", "content-type"] {
            assert!(answer.headers().contains_key(header), "{count} headers: {header}");
        }
    }
}

#[tokio::test]
async fn a_page_opens_with_many_small_cookies_in_http_2() {
    let server = TestServer::new().await;
    server.register("ada@example.com").await;
    let session = server.sign_in("ada@example.com").await;
    let running = Running::of(server.app.clone()).await;
    let io = TokioIo::new(running.connect().await);
    let (mut client, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), io).await.unwrap();
    Handle::current().spawn(connection);
    // Browsers keep up to 180 cookies of a domain, and send each as a header.
    let others = (0..180).map(|number| format!("c{number}=1"));
    let cookies = others.chain(session.split("; ").map(String::from));
    let request = Request::get("http://localhost:3000/ui/account");
    let request = cookies.fold(request, |request, cookie| request.header("cookie", cookie));
    let page = client.send_request(request.body(Empty::<Bytes>::new()).unwrap()).await.unwrap();
    assert_eq!(page.status(), 200);
    let text = page.into_body().collect().await.unwrap().to_bytes();
    assert!(String::from_utf8_lossy(&text).contains("ada@example.com"));
}

#[tokio::test]
async fn options_without_a_path_concerns_the_whole_server() {
    // `OPTIONS` waits for the actors, which this application lacks.
    let app = test_app(|settings| settings.timeouts.request = std::time::Duration::from_secs(1));
    let server = Running::of(app).await;
    let send = async |head: &str| {
        let request = format!("{head}\r\nhost: a\r\nconnection: close\r\n\r\n0\r\n\r\n");
        server.send(request.as_bytes()).await
    };
    let options = send("OPTIONS * HTTP/1.1").await;
    assert!(options.starts_with("HTTP/1.1 204"), "{options}");
    assert!(options.contains("\r\nallow: GET, HEAD, POST, "), "{options}");
    let tunnel = send("CONNECT a:443 HTTP/1.1").await;
    assert!(tunnel.starts_with("HTTP/1.1 405"), "{tunnel}");
    assert!(tunnel.contains("\r\nallow: GET, "), "{tunnel}");
    let head = "POST /notes HTTP/1.1\r\ncontent-type: application/json\r\ntransfer-encoding: ";
    for codings in ["gzip, chunked", "chunked, chunked", "chunked\r\ntransfer-encoding: chunked"] {
        let coded = send(&format!("{head}{codings}")).await;
        assert!(coded.starts_with("HTTP/1.1 415"), "{codings}: {coded}");
        assert!(coded.contains("\"unsupported_media_type\""), "{codings}: {coded}");
        assert!(coded.contains("\r\nconnection: close\r\n"), "{codings}: {coded}");
    }
}

#[tokio::test]
async fn a_chunked_body_cannot_swallow_the_next_request() {
    let server = Running::of(test_app(|_| {})).await;
    let send = async |end: &str| {
        let head = "POST /notes HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\n\
                    connection: close\r\ntransfer-encoding: chunked";
        let body = r#"{"firstLine":"hello"}"#;
        server.send(format!("{head}\r\n\r\n{:x}\r\n{body}\r\n{end}", body.len()).as_bytes()).await
    };
    let valid = send("0\r\n\r\n").await;
    assert!(valid.starts_with("HTTP/1.1 200"), "{valid}");
    // A proxy may take the bare line feed as the end of the body, and the rest as another request.
    let ambiguous = send("0\r\n\nGET /health/live HTTP/1.1\r\nhost: a\r\n\r\n").await;
    assert!(ambiguous.starts_with("HTTP/1.1 400"), "{ambiguous}");
}
