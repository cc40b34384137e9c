//! TLS on the listener, and replacement of the certificate at runtime.

use std::path::Path;

use janua_tests::command::Janua;
use janua_tests::node::Api;
use janua_tests::{Node, wait};
use reqwest::tls::TlsInfo;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Writes a new self-signed certificate and its key; returns the certificate.
fn renew(directory: &Path) -> Vec<u8> {
    let made = rcgen::generate_simple_self_signed(["localhost".into(), "127.0.0.1".into()]);
    let made = made.expect("a certificate");
    std::fs::write(directory.join("key.pem"), made.signing_key.serialize_pem())
        .expect("it is written");
    std::fs::write(directory.join("certificate.pem"), made.cert.pem()).expect("it is written");
    made.cert.der().to_vec()
}

async fn shown(api: &Api) -> Option<Vec<u8>> {
    let client =
        reqwest::Client::builder().tls_danger_accept_invalid_certs(true).tls_info(true).build();
    let url = format!("{}/health/live", api.base());
    let response = client.ok()?.get(url).send().await.ok()?;
    let info = response.extensions().get::<TlsInfo>()?;
    info.peer_certificate().map(<[u8]>::to_vec)
}

#[tokio::test]
async fn a_renewed_certificate_is_served_without_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let first = renew(directory.path());
    let node =
        Node::with("http.tls_certificate", directory.path().join("certificate.pem").display())
            .with("http.tls_key", directory.path().join("key.pem").display())
            .start()
            .await;
    assert!(node.api.base().starts_with("https://"));
    let alice = node.register("alice").await;
    assert_eq!(shown(&node.api).await, Some(first));
    let second = renew(directory.path());
    wait::until("the new certificate is shown", async || {
        (shown(&node.api).await.as_ref() == Some(&second)).then_some(())
    })
    .await;
    alice.session.expect_active().await;
}

#[tokio::test]
async fn the_metric_has_the_expiry_of_the_served_certificate() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name| directory.path().join(name);
    renew(directory.path());
    let setup = Node::with("http.tls_certificate", path("certificate.pem").display());
    let node = setup.with("http.tls_key", path("key.pem").display()).start().await;
    let expiry = async || node.metric("janua_tls_certificate_expiry_seconds").await;
    let served = expiry().await.expect("a gauge");

    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let mut renewed = rcgen::CertificateParams::new(["localhost".into()]).unwrap();
    renewed.not_after = rcgen::date_time_ymd(2100, 1, 1);
    std::fs::write(path("certificate.pem"), renewed.self_signed(&key).unwrap().pem()).unwrap();
    node.log.wait_for("the old one stays in use").await;
    assert_eq!(expiry().await, Some(served));

    std::fs::write(path("key.pem"), key.serialize_pem()).unwrap();
    wait::until("the gauge follows the new pair", async || {
        (expiry().await == Some(4_102_444_800.0)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn no_message_quotes_a_damaged_or_misplaced_key() {
    let directory = tempfile::tempdir().unwrap();
    renew(directory.path());
    let path = |name| directory.path().join(name).display().to_string();
    let pem = std::fs::read_to_string(path("key.pem")).unwrap();
    let secret = &pem.lines().nth(2).unwrap()[..24];
    // The parser prints a line as a list of numbers.
    let as_numbers = format!("{:?}", secret.as_bytes()).replace(['[', ']'], "");
    // As it arrives through an environment variable.
    let on_one_line = pem.replace('\r', "").replace('\n', "\\n");
    std::fs::write(path("flat.pem"), &on_one_line).unwrap();
    let check = async |key: &str, value: &str| {
        Janua::command(["config", "check"])
            .and(format!("--set=http.tls_certificate={}", path("certificate.pem")))
            .and(format!("--set=http.tls_key={}", path("key.pem")))
            .and(format!("--set={key}={value}"))
            .run()
            .await
    };
    check("http.tls_key", &path("key.pem")).await.expect_success();
    for key in ["http.tls_key", "http.tls_certificate", "acme.ca_file", "backup.ca_file"] {
        for (value, problem) in [
            (&path("flat.pem"), "line breaks"),
            (&on_one_line, "must be a path"),
            (&pem, "must be a path"),
        ] {
            let checked = check(key, value).await;
            let text = checked.stdout + &checked.stderr;
            assert!(text.contains(problem), "{key}: {text}");
            assert!(!text.contains(secret) && !text.contains(&as_numbers), "{key}: {text}");
        }
    }
}

#[tokio::test]
async fn an_expired_certificate_is_reported() {
    let directory = tempfile::tempdir().unwrap();
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let mut expired = rcgen::CertificateParams::new(["localhost".into()]).unwrap();
    (expired.not_before, expired.not_after) =
        (rcgen::date_time_ymd(2024, 1, 1), rcgen::date_time_ymd(2025, 1, 1));
    let paths = [directory.path().join("certificate.pem"), directory.path().join("key.pem")];
    std::fs::write(&paths[0], expired.self_signed(&key).unwrap().pem()).unwrap();
    std::fs::write(&paths[1], key.serialize_pem()).unwrap();
    let settings = ["http.tls_certificate", "http.tls_key"].into_iter().zip(&paths);
    let setup = settings
        .clone()
        .fold(Node::prepare(), |setup, (name, path)| setup.with(name, path.display()));
    let node = setup.start().await;
    node.log.wait_for("certificate.pem) has expired").await;
    let check = settings.fold(Janua::command(["config", "check"]), |check, (name, path)| {
        check.and("--set").and(format!("{name}={}", path.display()))
    });
    let checked = check.run().await.expect_success();
    let text = checked.stdout + &checked.stderr;
    assert!(text.contains("certificate.pem) has expired"), "{text}");
}

#[tokio::test]
async fn an_ip_address_as_the_server_name_is_not_logged() {
    let directory = tempfile::tempdir().unwrap();
    renew(directory.path());
    let setup =
        Node::with("http.tls_certificate", directory.path().join("certificate.pem").display());
    let node = setup.with("http.tls_key", directory.path().join("key.pem").display()).start().await;
    // A ClientHello with one cipher suite, and the server name as its only extension.
    let head = b"\x16\x03\x01\x00\x41\x01\x00\x00\x3d\x03\x03";
    let rest = b"\x00\x00\x02\x13\x01\x01\x00\x00\x12\x00\x00\x00\x0e\x00\x0c\x00\x00\x09127.0.0.1";
    let mut stream =
        TcpStream::connect(node.api.base().trim_start_matches("https://")).await.unwrap();
    stream.write_all(&[&head[..], &[0; 32], rest].concat()).await.unwrap();
    stream.read_u8().await.expect("an alert");
    node.stop().await;
    assert!(!node.log.text().contains("rustls"), "{}", node.log.text());
}
