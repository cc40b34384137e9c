//! `janua serve --dev`.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use janua_tests::administrators::path_of;
use janua_tests::command::{Done, Janua};
use janua_tests::node::{Api, answer};
use janua_tests::process::Process;
use janua_tests::response::Response;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, User, wait};
use reqwest::Method;
use serde_json::{Value, json};

struct DevServer {
    process: Process,
    api: Api,
    ready: Value,
}

impl DevServer {
    async fn start(directory: &Path, more: &[&str]) -> Self {
        let arguments = ["serve", "--dev", "--json", "--port", "0"];
        let mut process = Janua::command(arguments.iter().chain(more)).start(directory);
        let ready = process.wait_for_event("ready").await;
        let listening = process.wait_for_event("listening").await;
        let api = Api::new(listening["publicUrl"].as_str().expect("a URL"));
        Self { process, api, ready }
    }

    fn printed(&self, name: &str) -> &str {
        self.ready[name].as_str().unwrap_or_else(|| panic!("{name} is missing"))
    }

    async fn get(&self, key: &str, path: &str) -> Response {
        answer(self.api.request(Method::GET, path).header("X-API-Key", self.printed(key))).await
    }

    async fn post(&self, path: &str, body: Value) -> Response {
        let request = self.api.request(Method::POST, path).json(&body);
        answer(request.header("X-API-Key", self.printed("secretKey"))).await.expect_ok(201)
    }

    /// Signs the printed employee in through the provider.
    async fn sign_in_employee(&self) {
        let email = self.printed("ssoEmail");
        let base = self.api.base();
        let mut visitor = Visitor::of(&self.api, "/ui/sign-in").await;
        for (field, next_page) in [
            (("action", "sso"), "Globex identity provider"),
            (("password", self.printed("ssoPassword")), "Your account"),
        ] {
            visitor.post_form("/ui/sign-in", &[("email", email), field]).await;
            loop {
                let page = &visitor.page;
                let url = page
                    .header("refresh")
                    .strip_prefix("0;url=")
                    .unwrap_or(page.header("location"));
                if url.is_empty() {
                    break;
                }
                let request = visitor.request(Method::GET, url.trim_start_matches(base.as_str()));
                visitor.receive(request).await;
            }
            visitor.expect_text(next_page);
        }
        visitor.expect_signed_in().await;
    }

    /// Returns the number of days with a login in the statistics.
    async fn days_with_logins(&self) -> usize {
        let stats = self.get("secretKey", "/tenant/stats").await.expect_ok(200);
        stats.data()["days"]
            .as_array()
            .expect("days")
            .iter()
            .filter(|day| day["logins"] != 0)
            .count()
    }

    /// Opens a link to the console, and returns the administrator of the session that it has started.
    async fn open(&self, link: &str) -> Response {
        let request = self.api.request(Method::GET, path_of(link));
        let opened = answer(request).await;
        assert_eq!(opened.status, 303);
        let cookies = opened.headers.get_all("set-cookie").iter();
        let cookies: Vec<_> =
            cookies.filter_map(|one| one.to_str().ok()?.split(';').next()).collect();
        let me = self.api.request(Method::GET, "/admin/me").header("Cookie", cookies.join("; "));
        answer(me.header("X-Janua-Console", "1")).await
    }
}

async fn refusal(directory: &Path, arguments: &[&str]) -> String {
    let command = Janua::command(["serve", "--data-dir"]).and(directory);
    let command = arguments.iter().fold(command, Janua::and);
    let Done { code, stderr, .. } = command.run().await;
    assert_ne!(code, Some(0));
    stderr
}

#[tokio::test]
async fn a_dev_server_has_sample_data_and_a_user_who_can_sign_in() {
    let directory = tempfile::tempdir().unwrap();
    let dev_server = DevServer::start(directory.path(), &[]).await;
    let users = dev_server.get("secretKey", "/users?limit=100").await.expect_ok(200);
    let users = users.data()["users"].as_array().unwrap();
    assert_eq!(users.len(), 50);
    // Midnight may have passed since the start.
    assert!(dev_server.days_with_logins().await >= 29);
    assert!(users.iter().any(|user| user["status"] == "suspended"));
    assert!(users.iter().any(|user| user["mfaEnabled"] == true));
    for list in ["organizations", "groups"] {
        let found = dev_server.get("secretKey", &format!("/{list}")).await.expect_ok(200);
        assert_eq!(found.data()[list].as_array().unwrap().len(), 3);
    }
    let roles = dev_server.get("secretKey", "/tenant/roles").await.expect_ok(200);
    assert_eq!(roles.data()["roles"].as_array().unwrap().len(), 3);
    let client = dev_server.get("secretKey", "/clients/sample").await.expect_ok(200);
    assert_eq!(client.data()["sdk"]["origin"], "http://localhost:4000");
    dev_server.get("sampleAppKey", "/users").await.expect_error(403, "insufficient_permissions");

    // The eleventh login would exceed the usual limit.
    for _ in 0..11 {
        let login = dev_server
            .api
            .login(dev_server.printed("sampleEmail"), dev_server.printed("samplePassword"));
        assert!(!login.await.expect_ok(200).text_of("session.accessToken").is_empty());
    }
    let webhook = json!({ "url": "http://localhost:4000/events", "events": ["user.created"] });
    dev_server.post("/webhooks", webhook).await;
}

#[tokio::test]
async fn the_employee_has_single_sign_on_at_each_port_until_the_provider_is_replaced() {
    let directory = tempfile::tempdir().unwrap();
    let admin_listener = ["--set", "http.admin_listen=127.0.0.1:0"];
    DevServer::start(directory.path(), &admin_listener).await.sign_in_employee().await;
    let dev_server = DevServer::start(directory.path(), &[]).await;
    dev_server.sign_in_employee().await;

    let listed = dev_server.get("secretKey", "/organizations?search=globex").await;
    let path =
        format!("/organizations/{}", listed.data()["organizations"][0]["id"].as_str().unwrap());
    let link = dev_server.post(&format!("{path}/setup-links"), json!({})).await.text_of("url");
    let link =
        format!("{}&step=connection", link.trim_start_matches(dev_server.api.base().as_str()));
    let mut visitor = Visitor::of(&dev_server.api, &link).await;
    let local = format!("{}/tenants/default", dev_server.api.base());
    for (issuer, is_refused) in [("http://169.254.169.254", true), (local.as_str(), false)] {
        let fields =
            [("action", "connect"), ("issuer", issuer), ("clientId", "a"), ("clientSecret", "b")];
        visitor.submit("/ui/setup", &fields).await;
        assert_eq!(visitor.page.text.contains(r#"aria-invalid="true""#), is_refused, "{issuer}");
    }
    drop(dev_server);

    let dev_server = DevServer::start(directory.path(), &[]).await;
    assert_eq!(dev_server.ready["ssoEmail"], Value::Null);
    let listed = dev_server.get("secretKey", &format!("{path}/connections")).await;
    assert_eq!(listed.data()["connections"][0]["issuer"], local);
}

#[tokio::test]
async fn the_keys_of_a_dev_server_stay_and_its_link_ends_with_the_program() {
    let directory = tempfile::tempdir().unwrap();
    let first = DevServer::start(directory.path(), &[]).await;
    let link = first.printed("consoleUrl").to_owned();
    assert!(link.starts_with(&first.api.base()), "{link}");
    let me = first.open(&link).await.expect_ok(200);
    assert_eq!(
        (&me.data()["devServer"], &me.data()["grants"][0]["role"]),
        (&json!(true), &json!("operator"))
    );
    first.open(&link).await.expect_ok(200);
    let mut printed = first.ready.clone();
    drop(first);

    let second = DevServer::start(directory.path(), &[]).await;
    printed["consoleUrl"] = second.ready["consoleUrl"].clone();
    assert_eq!(second.ready, printed);
    assert_eq!(second.open(&link).await.status, 401);
    assert_eq!(second.open(second.printed("consoleUrl")).await.text_of("id"), me.text_of("id"));
    let file = directory.path().join("data-dev/dev-server.json").metadata().unwrap();
    assert_eq!(file.permissions().mode() & 0o777, 0o600);
}

#[tokio::test]
async fn an_empty_dev_server_stays_empty() {
    let directory = tempfile::tempdir().unwrap();
    for flags in [&["--empty"][..], &[]] {
        let dev_server = DevServer::start(directory.path(), flags).await;
        assert_eq!(dev_server.get("secretKey", "/users").await.data()["users"], json!([]));
        assert_eq!(dev_server.ready["sampleEmail"], Value::Null);
        assert_eq!(dev_server.days_with_logins().await, 0);
    }
}

#[tokio::test]
async fn a_dev_server_and_a_real_node_refuse_the_directory_of_the_other() {
    let node = Node::start().await;
    assert_eq!(node.api.get("/console/dev-server?token=").await.status, 404);
    node.stop().await;
    assert!(
        refusal(&node.data_dir(), &["--dev"])
            .await
            .contains("not the directory of a development server")
    );
    node.restart().await;

    drop(DevServer::start(node.directory(), &["--empty"]).await);
    let free_ports = ["--port", "0", "--set", "cluster.listen=127.0.0.1:0"];
    let refused = refusal(&node.directory().join("data-dev"), &free_ports).await;
    assert!(refused.contains("belongs to a development server"), "{refused}");
}

#[tokio::test]
async fn a_fault_of_the_configuration_document_ends_a_dev_server_with_its_reason() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("acme.yaml");
    let setting = format!("bootstrap.configuration={}", file.display());
    let arguments = ["serve", "--dev", "--json", "--port", "0", "--empty", "--set", &setting];
    std::fs::write(&file, "settings: {registration: {env: JANUA_TEST_UNSET}}").unwrap();
    let mut refused = Janua::command(arguments).start(directory.path());
    assert!(!refused.wait_for_exit().await.success());
    let log = refused.log.text();
    let reason = log.lines().find(|line| line.starts_with("janua: ")).unwrap_or_default();
    assert!(reason.contains("acme.yaml:1") && reason.contains("JANUA_TEST_UNSET"), "{log}");
    assert!(refused.output.event("ready").is_none());

    std::fs::write(&file, "settings: {registration: closed}").unwrap();
    let dev_server = DevServer::start(directory.path(), &["--set", &setting]).await;
    assert_eq!(
        dev_server.get("secretKey", "/tenant").await.text_of("settings.registration"),
        "closed"
    );
}

#[tokio::test]
async fn a_command_in_the_directory_of_a_project_finds_the_dev_server() {
    let [server, project, state] = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let janua = |line: &str| Janua::command(line.split(' ')).with("XDG_STATE_HOME", state.path());
    let create = "client create Shop --sdk http://localhost:4100";
    let in_project = async |line: &str| janua(line).within(project.path()).run().await;
    in_project(create).await.expect_failure(2, "add --data-dir");

    let running = janua("serve --dev --empty --port 0").start(server.path());
    running.output.wait_for("Open the console").await;
    assert!(in_project(create).await.expect_success().stdout.contains("jsk_"));
    // A command for another node must not change the development server.
    in_project(&format!("{create} --data-dir data")).await.expect_failure(2, "no node runs");
}

#[tokio::test]
async fn a_dev_server_warns_once_of_a_key_that_would_exceed_its_limit_in_production() {
    let directory = tempfile::tempdir().unwrap();
    let dev_server = DevServer::start(directory.path(), &["--empty"]).await;
    let warnings = || dev_server.process.log.text().matches("limits.api").count();
    for (requests, expected) in [(990, 0), (50, 1)] {
        for _ in 0..requests {
            dev_server.get("secretKey", "/groups").await.expect_ok(200);
        }
        wait::until("the log is complete", async || (warnings() == expected).then_some(())).await;
    }
}

#[tokio::test]
async fn no_other_machine_reaches_a_dev_server() {
    let directory = tempfile::tempdir().unwrap();
    let data = directory.path().join("dev-server");
    for setting in ["http.listen=0.0.0.0:0", "http.admin_listen=[::]:0", "cluster.join=a:7000"] {
        let refused = refusal(&data, &["--dev", "--set", setting]).await;
        assert!(refused.contains(setting.split('=').next().unwrap()), "{refused}");
    }
    assert!(!data.exists());
}

#[tokio::test]
async fn no_web_page_reaches_a_dev_server_or_the_services_beside_it() {
    let directory = tempfile::tempdir().unwrap();
    let dev_server = DevServer::start(directory.path(), &["--empty"]).await;
    for (hosts, status) in [
        (["localhost:1", "127.0.0.1", "[::1]:1", "Acme.localhost"], 200),
        (["evil.example:1", "localhost.evil.example", "127.0.0.1.evil.example", "0.0.0.0"], 400),
    ] {
        for host in hosts {
            let request = dev_server.api.request(Method::GET, "/health/ready").header("Host", host);
            assert_eq!(answer(request).await.status, status, "{host}");
        }
    }
    let owner = User::register(dev_server.api.clone(), "eve").await.session;
    owner.creates_organization("Evil").await;
    for url in ["http://localhost:4000/", "https://127.0.0.1/"] {
        let webhook = json!({ "url": url, "events": ["user.updated"] });
        let refused = owner.post("/webhooks", webhook).await;
        assert!(refused.status == 400 && refused.text.contains("public IP"), "{}", refused.text);
    }
}

#[tokio::test]
async fn the_commands_of_other_servers_name_the_right_one() {
    let meant =
        [("start", "janua serve"), ("status", "janua cluster status"), ("version", "--version")];
    for (given, meant) in meant {
        let done = Janua::command([given]).run().await;
        assert!(done.code == Some(2) && done.stderr.contains(meant), "{done:?}");
    }
}
