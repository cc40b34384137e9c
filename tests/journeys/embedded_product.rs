//! A vendor runs three copies of the example `node/examples/b2b`, with default limits. Each copy is a node.

use std::fs;
use std::path::Path;
use std::process::Command;

use janua_tests::cluster::{OPERATOR_TOKEN, SECRET, free_address};
use janua_tests::node::{Api, answer};
use janua_tests::process::{Lines, Process};
use janua_tests::program::{janua, workspace};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::wait;
use reqwest::Method;
use serde_json::Value;
use tempfile::TempDir;

const EXAMPLE: &str = "node/examples/b2b";

/// The URL of the load balancer.
pub const ORIGIN: &str = "https://trellis.example";

/// One copy of the application.
pub struct Copy {
    process: Process,
    pub api: Api,
    _directory: TempDir,
}

impl Copy {
    /// Starts a copy with the configuration document in `home`, or else with that of the example.
    pub async fn start(number: usize, first: &str, home: Option<&Path>) -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let address = free_address();
        let data = directory.path().join("data");
        if number == 1 {
            janua::Node::builder().data_dir(&data).init_cluster().expect("a permission");
        }
        let settings = [
            ("NODE__NAME", format!("app-{number}")),
            ("NODE__DATA_DIR", data.display().to_string()),
            ("HTTP__LISTEN", address.clone()),
            ("HTTP__PUBLIC_URL", format!("{ORIGIN}/id")),
            ("BOOTSTRAP__OPERATOR_TOKEN", OPERATOR_TOKEN.into()),
            ("CLUSTER__SECRET", SECRET.into()),
            ("CLUSTER__SHARDS", "2".into()),
            ("CLUSTER__LISTEN", if number == 1 { first.into() } else { free_address() }),
            ("CLUSTER__JOIN", if number == 1 { "" } else { first }.into()),
        ];
        let variables = settings.map(|(key, value)| (format!("JANUA_{key}"), value)).into();
        let program = Command::new(janua().with_file_name("trellis"));
        let process = Process::run(
            program,
            variables,
            &[],
            home.unwrap_or(&workspace().join(EXAMPLE)),
            Lines::default(),
        );
        process.output.wait_for("Trellis listens").await;
        Self { process, api: Api::new(&format!("http://{address}")), _directory: directory }
    }

    async fn admin(&self, path: &str) -> Value {
        let request = self.api.request(Method::GET, &format!("/id/admin{path}"));
        answer(request.bearer_auth(OPERATOR_TOKEN)).await.body["data"].clone()
    }
}

impl Drop for Copy {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}\n{}", self.process.output.text(), self.process.log.text());
        }
    }
}

async fn submit(browser: &mut Visitor, action: &str, fields: &[(&str, &str)]) -> String {
    browser.post_form(action, fields).await;
    let page = browser.follow_within(ORIGIN).await;
    page.unwrap_or_else(|| panic!("{action} is {}: {}", browser.page.status, browser.page.text))
}

/// Opens a page at one copy.
async fn open(browser: &mut Visitor, copy: &Copy, path: &str) -> String {
    browser.switch_to_listener(&copy.api);
    browser.browse(ORIGIN, path).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removal_at_one_copy_refuses_the_next_request_at_each_copy() {
    let first = free_address();
    let mut copies = Vec::new();
    for number in 1..=3 {
        copies.push(Copy::start(number, &first, None).await);
    }
    wait::until("the cluster tolerates a failure", async || {
        (copies[0].admin("/cluster").await["toleratedFailures"] == 1).then_some(())
    })
    .await;

    // Ada registers at the first copy, creates her company, and invites Bob.
    let mut ada = Visitor::of(&copies[0].api, "/").await;
    ada.browse(ORIGIN, &ada.link("/auth/login")).await;
    submit(&mut ada, "/id/ui/sign-up", &[("email", "ada@acme.example"), ("password", PASSWORD)])
        .await;
    assert_eq!(
        submit(&mut ada, "/id/ui/continue", &[("action", "create"), ("name", "Acme")]).await,
        "/projects"
    );
    ada.browse(ORIGIN, "/members").await;
    submit(&mut ada, "/members", &[("email", "bob@acme.example"), ("role", "viewer")]).await;
    let link = wait::until("Bob has a mail", async || {
        let outbox = copies[0].admin("/outbox").await;
        let mail =
            outbox["mails"].as_array()?.iter().find(|mail| mail["to"] == "bob@acme.example")?;
        Some(mail["links"][0].as_str()?.strip_prefix(ORIGIN)?.to_owned())
    });
    let mut bob = Visitor::of(&copies[2].api, &link.await).await;
    let page =
        submit(&mut bob, "/id/ui/invitation", &[("action", "register"), ("password", PASSWORD)])
            .await;
    assert_eq!(page, "/projects");
    assert!(!bob.page.text.contains("Add project"));
    bob.browse(ORIGIN, "/auth/session").await;
    let member = format!("/members/{}", bob.page.body["user"]["id"].as_str().unwrap());

    // She promotes him at the second copy.
    open(&mut ada, &copies[1], "/members").await;
    submit(&mut ada, &format!("{member}/role"), &[("role", "member")]).await;
    let mut tabs = Vec::new();
    for copy in &copies {
        open(&mut bob, copy, "/projects").await;
        submit(&mut bob, "/projects", &[("name", "Apollo")]).await;
        bob.expect_text("Apollo");
        tabs.push(bob.clone());
    }

    // The first copy is killed, and she removes him at the third.
    copies[0].process.kill_9();
    wait::until("the others serve", async || {
        open(&mut ada, &copies[2], "/members").await;
        (ada.page.status == 200).then_some(())
    })
    .await;
    let organization = ada
        .page
        .text
        .split("name=\"organization\" value=\"")
        .nth(1)
        .unwrap()
        .split('"')
        .next()
        .unwrap();
    let removal = ada.request(Method::POST, &format!("{member}/remove")).header("origin", ORIGIN);
    let removal = removal.header("content-type", "application/x-www-form-urlencoded");
    ada.receive(removal.body(format!("organization={organization}"))).await;
    assert_eq!(ada.page.header("location"), "/members#removed");
    for tab in &mut tabs[1..] {
        tab.post_form("/projects", &[("name", "Gemini")]).await;
        assert_eq!(tab.page.status, 403);
        tab.browse(ORIGIN, "/projects").await;
        tab.expect_heading("Create your organization");
    }

    // He signs out at the second copy, and the third rejects his cookie.
    let logout = tabs[1].request(Method::POST, "/auth/logout").header("origin", ORIGIN);
    tabs[1].receive(logout).await;
    assert_eq!(tabs[1].page.status, 303);
    tabs[2].browse(ORIGIN, "/auth/session").await;
    assert_eq!(tabs[2].page.body["user"], Value::Null);
}

#[test]
fn the_example_has_at_most_200_lines_and_no_http_client() {
    let example = workspace().join(EXAMPLE);
    let files = fs::read_dir(example.join("src")).unwrap().map(|file| file.unwrap().path());
    let lines: usize = files.map(|file| fs::read_to_string(file).unwrap().lines().count()).sum();
    assert!(lines <= 200, "{lines} lines");
    let manifest = fs::read_to_string(example.join("Cargo.toml")).unwrap();
    assert!(["reqwest", "hyper", "ureq"].iter().all(|client| !manifest.contains(client)));
}
