//! `janua init`, the search for its file, and commands without a token.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::Path;
use std::process::Command;

use janua_tests::command::{Done, Janua};
use janua_tests::node::{answer, client};
use janua_tests::ports::free_port;
use janua_tests::process::Process;
use janua_tests::requirements::{Requirement, require};
use janua_tests::{program, wait};
use serde_json::{Value, json};
use tempfile::tempdir;

/// A user other than root.
pub const USER: u32 = 54321;

pub fn janua(directory: &Path, line: &str) -> Janua {
    Janua::command(line.split_whitespace()).within(directory)
}

pub async fn succeed(directory: &Path, line: &str) -> Done {
    janua(directory, line).run().await.expect_success()
}

pub async fn settings(directory: &Path) -> Value {
    succeed(directory, "config check --json").await.json()["settings"].take()
}

/// Writes the file of a node with free ports, and returns the output.
pub async fn init(directory: &Path, flags: &str) -> String {
    let line = format!(
        "init id.example.com --behind-proxy --set http.listen=127.0.0.1:0 --set cluster.shards=2 \
         --set cluster.listen=127.0.0.1:{} {flags}",
        free_port()
    );
    succeed(directory, &line).await.stdout
}

/// Starts a node, and returns it with its event `listening`.
pub async fn serve(directory: &Path, flags: &str) -> (Process, Value) {
    let mut node = janua(directory, &format!("serve --json {flags}")).start(directory);
    let listening = node.wait_for_event("listening").await;
    (node, listening)
}

#[tokio::test]
async fn init_writes_private_files_with_absolute_paths() {
    let home = tempdir().unwrap();
    let line = "init ID.example.com --email you@example.com --set backup.directory=backups";
    assert!(succeed(home.path(), line).await.stdout.contains("janua.key elsewhere"));
    for name in ["janua.toml", "janua.key"] {
        assert_eq!(home.path().join(name).metadata().unwrap().mode() & 0o777, 0o600);
    }
    let found = settings(home.path()).await;
    assert_eq!(found["http"]["public_url"], "https://id.example.com");
    assert!(found["http"]["listen"].as_str().unwrap().ends_with(":443"));
    assert!(found["http"]["redirect_listen"].as_str().unwrap().ends_with(":80"));
    assert_eq!(found["acme"]["enabled"], true);
    assert_eq!(found["acme"]["email"], "you@example.com");
    for key in ["/node/data_dir", "/storage/key_file", "/backup/directory"] {
        assert!(found.pointer(key).unwrap().as_str().unwrap().starts_with('/'), "{key}");
    }
    assert!(succeed(home.path(), "config check").await.stdout.starts_with("./janua.toml: "));
}

#[tokio::test]
async fn init_behind_a_proxy_trusts_it_and_orders_no_certificate() {
    let home = tempdir().unwrap();
    succeed(home.path(), "init id.example.com --behind-proxy").await;
    let found = settings(home.path()).await;
    assert_eq!(found["http"]["listen"], "127.0.0.1:3000");
    assert_eq!(found["http"]["redirect_listen"], Value::Null);
    assert_eq!(found["http"]["trusted_proxies"], json!(["127.0.0.1/32", "::1/128"]));
    assert_eq!(found["acme"]["enabled"], false);
}

#[tokio::test]
async fn a_refused_init_changes_no_file() {
    let home = tempdir().unwrap();
    for line in ["init https://a.example", "init a.example --set no.key=1", "init --join cut"] {
        assert_eq!(janua(home.path(), line).run().await.code, Some(2), "{line}");
    }
    for name in ["janua.toml", "janua.key"] {
        let file = home.path().join(name);
        fs::write(&file, "mine").unwrap();
        janua(home.path(), "init a.example").run().await.expect_failure(1, name);
        assert_eq!(fs::read_to_string(&file).unwrap(), "mine");
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 1);
        fs::remove_file(file).unwrap();
    }
}

#[tokio::test]
async fn the_data_directory_replaces_the_token_only_at_the_local_port_of_a_running_node() {
    let home = tempdir().unwrap();
    let elsewhere = tempdir().unwrap();
    init(home.path(), "").await;
    let (mut node, listening) = serve(home.path(), "").await;
    assert_eq!(listening["configFile"], "./janua.toml");
    for line in ["tenant create acme", "users list", "export", "backup copy", "health"] {
        let command = janua(home.path(), line).with("http_proxy", "http://127.0.0.1:1");
        command.run().await.expect_success();
    }
    let named = format!("cluster status --config {}/janua.toml", home.path().display());
    let status = succeed(elsewhere.path(), &named).await.stdout;
    let advice: String = status.lines().filter(|line| line.starts_with("advice: ")).collect();
    for words in ["mail.smtp_url", "backup.interval", "http.admin_listen", "no failure"] {
        assert!(advice.contains(words), "{status}");
    }
    assert!(!status.contains("key_file") && !status.contains("warning"), "{status}");

    let public = format!("http://{}", listening["address"].as_str().unwrap());
    let remote = janua(home.path(), "tenant list").with("JANUA_URL", &public);
    remote.run().await.expect_failure(2, "JANUA_OPERATOR_TOKEN");
    let file = home.path().join("data/local-access");
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o600);
    let text = fs::read_to_string(file).unwrap();
    let (port, token) = text.split_once(' ').unwrap();
    let local = format!("http://127.0.0.1:{port}");
    for (base, token, status) in
        [(&local, token, 200), (&public, token, 401), (&local, "jop_0_x", 401), (&local, "", 401)]
    {
        let request = client().get(format!("{base}/admin/tenants")).bearer_auth(token);
        answer(request).await.expect_http(status);
    }
    node.kill_9();
    janua(home.path(), "tenant list").run().await.expect_failure(2, "no node runs");
}

#[tokio::test]
async fn the_metrics_are_hidden_and_a_file_that_publishes_them_receives_advice() {
    let home = tempdir().unwrap();
    init(home.path(), "").await;
    let file = home.path().join("janua.toml");
    for expected in [404, 200] {
        let (mut node, listening) = serve(home.path(), "").await;
        for path in ["/metrics", "/health/cluster"] {
            let url = format!("http://{}{path}", listening["address"].as_str().unwrap());
            answer(client().get(url)).await.expect_http(expected);
        }
        let status = janua(home.path(), "cluster status --json").run().await.json();
        let advice = status["advice"].to_string();
        assert_eq!(advice.contains("http.public_metrics"), expected == 200, "{status}");
        node.kill_9();
        let text = fs::read_to_string(&file).unwrap();
        fs::write(&file, text.replace("public_url =", "public_metrics = true\npublic_url ="))
            .unwrap();
    }
}

#[tokio::test]
async fn the_commands_of_a_dev_server_need_no_token() {
    let home = tempdir().unwrap();
    let _dev_server = serve(home.path(), "--dev --empty --port 0 --set cluster.shards=2").await;
    let status = succeed(home.path(), "cluster status --json").await.json();
    assert!(status["advice"].to_string().contains("storage.key_file"), "{status}");
}

#[tokio::test]
async fn one_invitation_adds_two_nodes_with_the_settings_of_the_cluster() {
    let homes = [(); 3].map(|()| tempdir().unwrap());
    let first = homes[0].path();
    init(first, "--set tokens.access_ttl=5min").await;
    let mut nodes = vec![serve(first, "").await];
    let invited = succeed(first, "cluster invite").await;
    assert!(invited.stderr.contains("secrets") && invited.stderr.contains("cluster.listen"));
    let key = |home: &Path| fs::read(home.join("janua.key")).unwrap();
    let join = async |home: &Path, invitation: &str| {
        let file = first.join("invitation");
        fs::write(&file, invitation).unwrap();
        janua(home, "init --join").reading(&file).run().await.expect_success();
    };
    let as_argument = janua(homes[1].path(), "init --join").and(invited.stdout.trim()).run().await;
    assert_eq!(as_argument.code, Some(2));
    for home in &homes[1..] {
        join(home.path(), &invited.stdout).await;
        assert!(!home.path().join("data/create-cluster").exists());
        assert_ne!(key(home.path()), key(first));
        assert_eq!(settings(home.path()).await["tokens"], settings(first).await["tokens"]);
        nodes.push(serve(home.path(), "").await);
    }
    let status = wait::until("the cluster tolerates a failure", async || {
        let status = janua(homes[2].path(), "cluster status --json").run().await.json();
        (status["toleratedFailures"] == 1 && status["balanced"] == true).then_some(status)
    });
    let advice = status.await["advice"].to_string();
    assert!(!advice.contains("failure") && !advice.contains("cluster.join"), "{advice}");
    for of_first in [invited.stderr, janua(first, "cluster status").run().await.stdout] {
        assert!(of_first.contains("advice: node-1 cannot be replaced"), "{of_first}");
    }
    // A later invitation also works after the first node is gone.
    let fourth = tempdir().unwrap();
    let invited = succeed(first, "cluster invite").await.stdout;
    join(fourth.path(), &invited).await;
    let members = settings(fourth.path()).await["cluster"]["join"].clone();
    assert_eq!(members.as_array().map(Vec::len), Some(3), "{members}");
    // At least two of these requests are forwarded.
    for (number, home) in homes.iter().enumerate() {
        succeed(home.path(), &format!("group create group-{number}")).await;
    }
}

#[tokio::test]
async fn a_first_node_that_others_can_reach_needs_no_further_step() {
    let home = tempdir().unwrap();
    let port = free_port();
    let flags =
        format!("--set cluster.listen=0.0.0.0:{port} --set cluster.advertise=localhost:{port}");
    init(home.path(), &flags).await;
    let _node = serve(home.path(), "").await;
    assert!(!succeed(home.path(), "cluster invite").await.stderr.contains("warning"));
}

#[tokio::test]
async fn an_admin_listener_with_an_http_url_has_no_tls() {
    let home = tempdir().unwrap();
    let port = free_port();
    let issued = rcgen::generate_simple_self_signed(["id.example.com".to_owned()]).unwrap();
    fs::write(home.path().join("tls.pem"), issued.cert.pem()).unwrap();
    fs::write(home.path().join("tls.key"), issued.signing_key.serialize_pem()).unwrap();
    let flags = format!(
        "--set http.tls_certificate=tls.pem --set http.tls_key=tls.key \
         --set http.admin_listen=127.0.0.1:{port} --set http.admin_url=http://localhost:{port}"
    );
    init(home.path(), &flags).await;
    let (mut node, listening) = serve(home.path(), "").await;
    let link = node.wait_for_event("setupLink").await;
    answer(client().get(link["url"].as_str().unwrap())).await.expect_http(200);
    let public = format!("http://{}/health/ready", listening["address"].as_str().unwrap());
    assert!(client().get(public).send().await.is_err());
    succeed(home.path(), "users list").await;
    assert!(!succeed(home.path(), "cluster status").await.stdout.contains("http.admin_listen"));
}

#[tokio::test]
#[ignore = "needs root"]
async fn the_file_of_another_user_is_read_only_on_request() {
    require(Requirement::Chown);
    let home = tempdir().unwrap();
    init(home.path(), "").await;
    chown(home.path().join("janua.toml"), Some(USER), None).unwrap();
    for line in ["serve", "config check", "cluster status"] {
        janua(home.path(), line).run().await.expect_failure(2, "./janua.toml is refused");
    }
    succeed(home.path(), "config check --config janua.toml").await;
    let with_sudo = janua(home.path(), "config check").with("SUDO_UID", USER.to_string());
    with_sudo.run().await.expect_success();
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_relative_directory_of_another_user_is_used_only_on_request() {
    require(Requirement::Chown);
    let home = tempdir().unwrap();
    init(home.path(), "").await;
    let _node = serve(home.path(), "").await;
    let file = format!("[http]\nlisten = '127.0.0.1:{}'", free_port());
    fs::write(home.path().join("janua.toml"), file).unwrap();
    succeed(home.path(), "tenant create acme").await;
    chown(home.path().join("data"), Some(USER), None).unwrap();
    for (flag, is_used) in [("", false), ("--config janua.toml", false), ("--data-dir data", true)]
    {
        let listed = janua(home.path(), &format!("tenant list {flag}")).run().await;
        assert_eq!(listed.stdout.contains("acme"), is_used, "{flag}: {}", listed.stderr);
    }
}

#[tokio::test]
#[ignore = "needs root"]
async fn root_opens_a_privileged_port_and_continues_as_the_owner() {
    require(Requirement::Chown);
    let home = tempdir().unwrap();
    chown(home.path(), Some(USER), Some(USER)).unwrap();
    let port = (900..1024).find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()).unwrap();
    init(home.path(), &format!("--set http.listen=127.0.0.1:{port}")).await;
    let _node = serve(home.path(), "").await;
    assert_eq!(home.path().join("data/format").metadata().unwrap().uid(), USER);
    succeed(home.path(), "tenant list").await;
    assert!(!succeed(home.path(), "cluster status").await.stdout.contains("runs as root"));
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_node_that_stays_root_reports_it() {
    require(Requirement::Chown);
    let home = tempdir().unwrap();
    init(home.path(), "").await;
    let (node, _) = serve(home.path(), "").await;
    node.log.wait_for("runs as root").await;
    assert!(succeed(home.path(), "cluster status").await.stdout.contains("runs as root"));
}

#[test]
#[ignore = "needs root"]
fn a_node_without_the_right_to_a_port_names_the_ways_to_it() {
    require(Requirement::Namespaces);
    // A new network namespace reserves the ports below 1024, also in a container.
    let mut command = Command::new("unshare");
    command
        .args(["--net", "setpriv", "--bounding-set=-all", "--inh-caps=-all"])
        .arg(program::janua());
    let output = command.args(["serve", "--listen", "0.0.0.0:443"]).output().unwrap();
    let line = String::from_utf8_lossy(&output.stderr);
    for way in ["sudo", "service", "CAP_NET_BIND_SERVICE"] {
        assert!(line.contains(way), "{line}");
    }
}

#[test]
#[ignore = "needs root"]
fn init_replaces_only_the_untouched_example_of_the_package() {
    require(Requirement::Mount);
    let root = tempdir().unwrap();
    let file = root.path().join("etc/janua/janua.toml");
    let home = root.path().join("lib/janua");
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::create_dir_all(&home).unwrap();
    fs::copy(program::workspace().join("node/packaging/debian/janua.toml"), &file).unwrap();
    fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
    chown(&file, None, Some(USER)).unwrap();
    chown(&home, Some(USER), Some(USER)).unwrap();
    let script = format!(
        "mount -t tmpfs none /run; mount --bind lib /var/lib; mount --bind etc /etc; $0 init a.example --backup /var/lib/backups; \
         grep ReadWritePaths=-/var/lib/backups /etc/systemd/system/janua.service.d/backup.conf; \
         setpriv --reuid {USER} --regid {USER} --clear-groups cat /etc/janua/janua.toml /etc/janua/janua.key; \
         ! $0 init b.example"
    );
    let mut command = Command::new("unshare");
    command.args(["--mount", "sh", "-ec", &script]).arg(program::janua());
    let output = command.current_dir(root.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = fs::read_to_string(&file).unwrap();
    assert!(text.contains("https://a.example") && text.contains("/var/lib/janua/data"), "{text}");
}
