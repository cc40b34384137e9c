//! Automatic certificates from Pebble: challenges, failures, renewals and failovers.

use std::cell::Cell;
use std::fs;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures::{StreamExt, stream};
use janua_tests::cluster::{Cluster, free_address};
use janua_tests::command::Janua;
use janua_tests::node::{Setup, answer, client};
use janua_tests::pebble::{Options, Pebble};
use janua_tests::{Node, wait};
use reqwest::Method;
use reqwest::tls::TlsInfo;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

const HOST: &str = "id.example.com";

/// The requests of an order in Pebble's log. The first two leave an order that the cluster may not have stored, and a
/// certificate that it has not fetched.
const STEPS: [&str; 7] = [
    "Added order",
    "POST /finalize-order/",
    "POST /my-order/",
    "POST /authZ/",
    "POST /chalZ/",
    "set VALID by completed challenge",
    "POST /certZ/",
];

fn setup(pebble: &Pebble) -> impl Fn() -> Setup + Send + Sync + use<> {
    let directory = pebble.directory_url.clone();
    let ca_file = pebble.ca_file.clone();
    move || {
        Node::with("acme.enabled", true)
            .with("acme.email", "operator@example.com")
            .with("acme.directory", &directory)
            .with("acme.ca_file", ca_file.display())
            .with("outbound.allow_private_addresses", false)
            .with("http.public_url", format!("https://{HOST}"))
            .with("http.public_metrics", true)
            .with("http.listen", free_address())
    }
}

fn local(port: u16) -> String {
    format!("127.0.0.1:{port}")
}

async fn handshake(client: reqwest::Client, node: &Node, host: &str) -> reqwest::Result<Vec<u8>> {
    let base = node.api.base().replace("127.0.0.1", host);
    let response = client.get(format!("{base}/health/live")).send().await?;
    Ok(response.extensions().get::<TlsInfo>().unwrap().peer_certificate().unwrap().to_vec())
}

/// Returns the certificate that a node serves for a name, without verifying it.
async fn served(node: &Node, host: &str) -> Vec<u8> {
    let client = reqwest::Client::builder().no_proxy().tls_danger_accept_invalid_certs(true);
    let client = client.tls_info(true).resolve(host, ([127, 0, 0, 1], 0).into());
    handshake(client.build().unwrap(), node, host).await.unwrap()
}

/// Waits until a node serves a valid certificate other than `former`.
async fn issued(pebble: &Pebble, node: &Node, host: &str, former: &[u8]) -> Vec<u8> {
    let found =
        async || handshake(pebble.client(host), node, host).await.ok().filter(|one| one != former);
    wait::until("a new certificate is served", found).await
}

async fn list(node: &Node) -> Value {
    node.operator(Method::GET, "/admin/certificates", None).await.data()["certificates"].clone()
}

/// Sets the authority's renewal window of a certificate.
async fn set_window(pebble: &Pebble, certificate: &[u8], year: u16) {
    let encoded = STANDARD.encode(certificate);
    let [start, end] = [1, 2].map(|day| format!("{year}-01-0{day}T00:00:00Z"));
    let body = json!({
        "Certificate": format!("-----BEGIN CERTIFICATE-----\n{encoded}\n-----END CERTIFICATE-----\n"),
        "ARIResponse": json!({"suggestedWindow": {"start": start, "end": end}}).to_string(),
    });
    let request = client().post(format!("{}/set-renewal-info/", pebble.management_url));
    let request = request.header("user-agent", "test");
    request.json(&body).send().await.unwrap().error_for_status().unwrap();
}

#[tokio::test]
#[ignore = "needs Pebble"]
async fn failed_orders_are_shown_and_wait_until_the_operator_renews() {
    let pebble = Pebble::start(Options::default()).await;
    pebble.resolve(HOST, "127.0.0.9").await;
    let node = setup(&pebble)().with("http.listen", local(pebble.tls_port)).start().await;
    let failed = async || Some(list(&node).await[0].take()).filter(|one| one["status"] == "failed");
    let failed = wait::until("both challenges have failed", failed).await;
    assert!(failed["error"].as_str().unwrap().contains("acme-challenge"), "{failed}");
    assert!(failed["waitsFor"].as_str().unwrap().contains("next attempt"), "{failed}");
    assert_eq!(node.metric("janua_certificates_failed").await, Some(1.0));
    let status = node.operator(Method::GET, "/admin/cluster", None).await;
    assert!(status.text.contains("janua certificate list"), "{}", status.text);

    node.restart().await;
    served(&node, "unknown.example.com").await;
    sleep(Duration::from_secs(2)).await;
    assert_eq!(pebble.orders(), 2, "neither a restart nor a handshake orders");
    let run = |arguments: &[&str]| {
        let file = node.directory().join("commands.toml");
        fs::write(&file, format!("node.data_dir = '{}'", node.data_dir().display())).unwrap();
        Janua::command(arguments).and("--config").and(file).run()
    };
    run(&["certificate", "renew", "unknown.example.com"]).await.expect_failure(1, "");
    pebble.resolve(HOST, "127.0.0.1").await;
    run(&["certificate", "renew", HOST]).await.expect_success();
    let first = issued(&pebble, &node, HOST, &[]).await;
    assert!(run(&["certificate", "list"]).await.expect_success().stdout.contains(" valid "));
    assert_eq!(served(&node, "unknown.example.com").await, first);
    assert_eq!(list(&node).await[0]["error"], Value::Null);
    assert!(list(&node).await[0]["waitsFor"].as_str().unwrap().contains("renewal"));
}

#[tokio::test]
#[ignore = "needs Pebble"]
async fn an_early_window_renews_even_if_the_authority_rejects_the_replacement() {
    let lifetime = Duration::from_secs(60);
    let first = Pebble::start(Options { lifetime, ..Options::default() }).await;
    let node = setup(&first)().with("http.listen", local(first.tls_port)).start().await;
    let revoked = issued(&first, &node, HOST, &[]).await;
    let began = Instant::now();
    set_window(&first, &revoked, 2020).await;
    issued(&first, &node, HOST, &revoked).await;
    assert!(began.elapsed() < lifetime / 2);

    // With another authority, the certificate is due. That authority rejects it in `replaces`.
    let second = Pebble::start(Options { tls_port: first.tls_port, ..Options::default() }).await;
    let directory = format!("acme.directory={}", second.directory_url);
    let ca_file = format!("acme.ca_file={}", second.ca_file.display());
    node.restart_with(&["--set", &directory, "--set", &ca_file]).await;
    let began = Instant::now();
    issued(&second, &node, HOST, &[]).await;
    assert!(began.elapsed() < lifetime / 2);
    assert_eq!((second.log.text().matches("POST /order-plz").count(), second.orders()), (2, 1));
}

#[tokio::test]
#[ignore = "needs Pebble"]
async fn a_host_of_a_tenant_that_the_file_does_not_cover_is_validated_without_tls() {
    let host = "login.acme.com";
    let key = "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W";
    let pebble =
        Pebble::start(Options { external_account: Some(("janua", key)), ..Options::default() })
            .await;
    let own = rcgen::generate_simple_self_signed(["*.example.com".to_owned()]).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, own.cert.pem() + &own.signing_key.serialize_pem()).unwrap();
    let node = setup(&pebble)()
        .with("acme.eab_key_id", "janua")
        .with("acme.eab_key", key)
        .with("http.tls_certificate", file.path().display())
        .with("http.tls_key", file.path().display())
        .with("http.redirect_listen", local(pebble.http_port))
        .start()
        .await;
    let set_url = async |url: Value| {
        let body = Some(json!({ "publicUrl": url }));
        node.operator(Method::PATCH, "/admin/tenants/default", body).await.expect_ok(200);
    };
    set_url(json!("https://login.acme.com:8443")).await;
    issued(&pebble, &node, host, &[]).await;
    assert_eq!(served(&node, HOST).await, own.cert.der().to_vec());
    assert_eq!(pebble.orders(), 1);

    for (host, path, status, location) in [
        ("LOGIN.acme.com.:80", "/sign-in?a=b", 308, "https://login.acme.com:8443/sign-in?a=b"),
        (HOST, "//evil.example", 308, "https://id.example.com//evil.example"),
        (host, "/.well-known/acme-challenge/guess", 404, ""),
        ("evil.example", "/health/live", 404, ""),
    ] {
        let request = pebble.client(HOST).get(format!("http://{}{path}", local(pebble.http_port)));
        let response = answer(request.header("host", host)).await;
        let found = response.headers.get("location").map_or("", |value| value.to_str().unwrap());
        assert_eq!((response.status, found), (status, location));
    }
    set_url(Value::Null).await;
    // The redirect of a former host needs its certificate.
    issued(&pebble, &node, host, &[]).await;
    let release = Some(json!({ "releaseHost": host }));
    node.operator(Method::PATCH, "/admin/tenants/default", release).await.expect_ok(200);
    assert_eq!(list(&node).await, json!([]));
    assert_eq!(served(&node, host).await, own.cert.der().to_vec());
}

/// Passes connections to the living nodes in turn. Pebble validates each challenge three times.
async fn balance(port: u16, nodes: &[String; 3], killed: &Cell<usize>) {
    let listener = TcpListener::bind(local(port)).await.unwrap();
    let turns = stream::iter((1..=3).cycle()).then(async |turn| (turn, listener.accept().await));
    let pass = turns.for_each_concurrent(None, async |(turn, accepted)| {
        let number = if turn == killed.get() { turn % 3 + 1 } else { turn };
        if let Ok(mut node) = TcpStream::connect(&nodes[number - 1]).await {
            drop(tokio::io::copy_bidirectional(&mut accepted.unwrap().0, &mut node).await);
        }
    });
    pass.await;
}

/// Verifies the certificates of the living nodes without end, and counts the handshakes.
async fn probe(pebble: &Pebble, cluster: &Cluster, killed: &Cell<usize>, count: &Cell<usize>) {
    for number in (1..=3).cycle().filter(|number| *number != killed.get()) {
        let result = handshake(pebble.client(HOST), cluster.node(number), HOST).await;
        assert!(result.is_ok() || killed.get() == number, "node {number}: {result:?}");
        count.set(count.get() + 1);
        sleep(Duration::from_millis(100)).await;
    }
}

/// Kills the leader of shard 0 at the next such step of an order.
async fn kill_leader_at(step: &str, pebble: &Pebble, cluster: &Cluster, killed: &Cell<usize>) {
    let count = || pebble.log.text().matches(step).count();
    let before = count();
    let began = Instant::now();
    let leader = Cell::new(1);
    let watch = async {
        loop {
            let found = cluster.status().await.and_then(|status| status.leader_of(0));
            leader.set(found.map_or(leader.get(), |id| id as usize));
            sleep(Duration::from_millis(500)).await;
        }
    };
    let reached = async {
        while count() == before {
            assert!(began.elapsed() < wait::TIMEOUT, "no renewal has reached {step}");
            sleep(Duration::from_millis(2)).await;
        }
    };
    tokio::select! { () = watch => {}, () = reached => {} }
    killed.set(leader.get());
    cluster.node(leader.get()).kill_9();
}

/// With `RENEWALS`, the certificates last 60 seconds and renew on their own. `tests/long/certificates` sets it.
#[tokio::test]
#[ignore = "needs Pebble"]
async fn three_nodes_finish_one_order_for_each_renewal_although_the_leader_is_killed() {
    let renewals: Option<usize> = std::env::var("RENEWALS").ok().map(|text| text.parse().unwrap());
    let lifetime = Duration::from_secs(if renewals.is_some() { 60 } else { 90 * 86_400 });
    let pebble = Pebble::start(Options { lifetime, ..Options::default() }).await;
    // A kill can cut the authority's connection. The next order then needs the port of HTTP-01.
    let http = [(); 3].map(|()| free_address());
    let base = setup(&pebble);
    let unused = Mutex::new(http.clone().into_iter());
    let next = move || base().with("http.redirect_listen", unused.lock().unwrap().next().unwrap());
    let cluster = Cluster::with_setup(3, 2, Box::new(next)).await;
    let https = [1, 2, 3].map(|number| cluster.node(number).api.address());
    let killed = Cell::new(0);
    let handshakes = Cell::new(0);
    let path = format!("/admin/certificates/{HOST}/renew");
    let renew = async || cluster.node(2).operator(Method::POST, &path, None).await.expect_ok(200);
    let everywhere = async |former: &[u8]| {
        let all = cluster.nodes().iter().map(|node| issued(&pebble, node, HOST, former));
        futures::future::join_all(all).await.remove(0)
    };
    let scenario = async {
        // The first orders may have preceded the balancer.
        let ended = async || {
            Some(list(cluster.node(1)).await[0]["status"].take()).filter(|one| one != "pending")
        };
        if wait::until("the first orders end", ended).await == "failed" {
            renew().await;
        }
        let mut current = everywhere(&[]).await;
        set_window(&pebble, &current, 2100).await;
        let rounds = async {
            for (round, step) in STEPS.iter().cycle().take(renewals.unwrap_or(2)).enumerate() {
                let start = async {
                    if renewals.is_none() {
                        renew().await;
                    }
                };
                tokio::join!(kill_leader_at(step, &pebble, &cluster, &killed), start);
                let began = Instant::now();
                let next =
                    issued(&pebble, cluster.other_than(&[killed.get()]), HOST, &current).await;
                // The latest renewal leaves the least time for a failover.
                set_window(&pebble, &next, 2100).await;
                println!(
                    "node {} killed at {step}: renewed after {:.1?}",
                    killed.get(),
                    began.elapsed()
                );
                cluster.node(killed.get()).restart().await;
                killed.set(0);
                current = everywhere(&current).await;
                assert_eq!(pebble.certificates(), round + 2, "{step}");
            }
        };
        tokio::select! { () = rounds => {}, () = probe(&pebble, &cluster, &killed, &handshakes) => {} }
        current
    };
    let last = tokio::select! {
        biased;
        () = balance(pebble.tls_port, &https, &killed) => unreachable!("the balancer has no end"),
        () = balance(pebble.http_port, &http, &killed) => unreachable!("the balancer has no end"),
        last = scenario => last,
    };
    println!(
        "{} handshakes, {} orders, {} certificates",
        handshakes.get(),
        pebble.orders(),
        pebble.certificates()
    );

    cluster.nodes().iter().for_each(Node::kill_9);
    for alone in cluster.nodes() {
        alone.restart_unobserved();
        wait::until("the port is open", async || {
            TcpStream::connect(alone.api.address()).await.ok()
        })
        .await;
        assert!(served(alone, HOST).await == last, "the first handshake without a quorum");
        alone.kill_9();
    }
}
