//! An employer follows `docs/guides/employees.md`, from the first day of an employee to her last.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use janua_tests::browser::parameter;
use janua_tests::chromium::Browser;
use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use janua_tests::oauth_client::{self, CALLBACK, OAuthClient};
use janua_tests::proxied_site::{NAVIGATE, ORIGIN, ProxiedSite, cookie_of};
use janua_tests::saml::NodeSaml;
use janua_tests::second_factors::App;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Session, program};
use reqwest::Method;
use serde_json::json;

const EMAIL: &str = "ada@example.com";
const EXPENSES: &str = "https://expenses.example.com";
const SECRET: &str = "6f1d0c9a7be24c58a3d7e90b41f8c2657d3a9e04b8c1f672";

/// The groups that an application receives, in alphabetical order. `None` is a refusal.
type Access = Option<&'static str>;

const ENGINEER: Access = Some("developers engineering staff wiki-editors wiki-readers");
const SELLER: Access = Some(SELLER_GROUPS);
const SELLER_GROUPS: &str = "sales staff wiki-readers";

/// Returns the code block of the guide that contains `words`.
fn block(words: &str) -> String {
    let guide = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/guides/employees.md");
    let guide = std::fs::read_to_string(guide).expect("the guide");
    let block = guide.split("```").skip(1).step_by(2).find(|block| block.contains(words));
    let (_language, code) = block.and_then(|block| block.split_once('\n')).expect(words);
    code.replace("https://tracker.example.com/callback", CALLBACK)
        .replace("https://wiki.example.com", ORIGIN)
}

/// Runs the commands of the guide that contain `words`.
fn follow(words: &str, node: &Node) {
    let output = Command::new("sh")
        .args(["-ec", &format!("janua() {{ \"$PROGRAM\" \"$@\"; }}\n{}", block(words))])
        .current_dir(node.directory())
        .env("PROGRAM", program::janua())
        .env("JANUA_URL", node.api.base())
        .env("JANUA_OPERATOR_TOKEN", node.keys().operator)
        .env("TRACKER_SECRET", SECRET)
        .output()
        .expect("a shell");
    assert!(output.status.success(), "{output:?}");
}

fn sorted<'a>(groups: impl Iterator<Item = &'a str>) -> String {
    Vec::from_iter(groups.collect::<BTreeSet<_>>()).join(" ")
}

/// The browser of the employee, and her sessions in the applications.
struct Employee<'a> {
    nodes: &'a [Node],
    browser: Visitor,
    tracker: OAuthClient,
    tracker_token: String,
    wiki: ProxiedSite,
    wiki_cookie: String,
    expenses: NodeSaml,
}

impl Employee<'_> {
    async fn enter_password(&mut self) {
        self.browser.go_to("/ui/sign-in").await;
        self.browser.submit("/ui/sign-in", &[("email", EMAIL), ("password", PASSWORD)]).await;
    }

    /// Signs in, and sets up the factor that the login demands.
    async fn enroll(&mut self) -> App {
        self.enter_password().await;
        self.browser.submit("/ui/mfa/enroll", &[]).await;
        let (_, rest) = self.browser.page.text.split_once("<code>").expect("a secret");
        let mut app = App::with_secret(rest.split('<').next().expect("a secret"));
        self.browser.submit("/ui/mfa/enroll", &[("code", &app.code().await)]).await;
        self.browser.expect_signed_in().await;
        app
    }

    /// Sends an authorization request. Returns true if Janua redirects to the application.
    async fn authorize(&mut self, url: &str, application: &str) -> bool {
        let path = &url[url.find("/tenants/").expect("a URL of the issuer")..];
        self.browser.receive(self.browser.request(Method::GET, path)).await;
        let target = self.browser.page.headers.get("location");
        target.is_some_and(|target| target.as_bytes().starts_with(application.as_bytes()))
    }

    /// Signs in to each application again, and asserts the result.
    async fn expect_logins(&mut self, tracker: Access, wiki: Access, expenses: Access) {
        for node in self.nodes {
            let mut tab = self.browser.clone();
            tab.switch_to(node);
            assert_eq!(self.expenses.log_in(&mut tab).await.as_deref(), expenses);
        }
        let query = "client_id=tracker&response_type=code&scope=openid+groups&nonce=n";
        let url = format!("{}?{query}&redirect_uri={CALLBACK}", oauth_client::path("authorize"));
        assert_eq!(self.authorize(&url, CALLBACK).await, tracker.is_some());
        if tracker.is_some() {
            let callback = self.browser.page.header("location").parse().expect("a URL");
            let code = parameter(&callback, "code");
            let tokens = answer(self.tracker.redemption(&code)).await;
            self.tracker_token = tokens.member("access_token").into();
        }
        let started = self.wiki.check("/", "", &[NAVIGATE]).await;
        assert_eq!(self.authorize(started.header("location"), ORIGIN).await, wiki.is_some());
        if wiki.is_some() {
            let callback = &self.browser.page.header("location")[ORIGIN.len()..];
            let done = self.wiki.check(callback, &cookie_of(&started), &[NAVIGATE]).await;
            self.wiki_cookie = cookie_of(&done);
        }
        self.expect_sessions(tracker, wiki).await;
    }

    /// Asserts the result of a request in the session that each application has.
    async fn expect_sessions(&self, tracker: Access, wiki: Access) {
        let user = self.tracker.userinfo(&self.tracker_token).await;
        let groups = user.body["groups"].as_array().into_iter().flatten();
        let groups = sorted(groups.filter_map(|name| name.as_str()));
        assert_eq!((user.status == 200).then_some(groups.as_str()), tracker, "{user:?}");
        let check = self.wiki.check("/", &self.wiki_cookie, &[]).await;
        let groups = (check.status < 300).then(|| sorted(check.header("remote-groups").split(',')));
        assert_eq!(groups.as_deref(), wiki, "{check:?}");
    }
}

async fn expect_switches(node: &Node, app: &mut App) {
    let token = node.api.login(EMAIL, PASSWORD).await.text_of("tempToken");
    let login = node.api.send_code(&token, &app.code().await).await.expect_ok(200);
    let session = Session::of(&node.api, login.data());
    let deletion = json!({ "password": PASSWORD, "confirmation": "DELETE" });
    for refused in [
        session.put("/users/me", json!({ "lastName": "Babbage" })).await,
        session.delete_with("/users/me", deletion).await,
        node.api.registration("mallory@example.com", PASSWORD).await,
    ] {
        refused.expect_error(403, "insufficient_permissions");
    }
    session.put("/users/me", json!({ "phoneNumber": "+14155550123" })).await.expect_ok(200);
    for path in ["/auth/password/forgot", "/auth/magic-link/send"] {
        let refused = node.api.post(path, json!({ "email": EMAIL })).await;
        refused.expect_error(403, "login_method_disabled");
    }
}

/// Signs in to the SAML application in Chromium.
async fn open_expenses(node: &Node, expenses: &NodeSaml, phone: &mut App) -> Browser {
    let public_url = format!("--host-resolver-rules=MAP localhost {}", node.api.address());
    let browser = Browser::start(expenses.site.base(), "en", vec![public_url]).await;
    browser.open("/login").await;
    browser.sign_in(EMAIL, PASSWORD).await;
    browser.fill("code", &phone.code().await).await;
    browser.press("Confirm").await;
    browser.expect_text(SELLER_GROUPS).await;
    browser
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn the_access_of_an_employee_follows_her_job() {
    let cluster = Cluster::with_setup(3, 2, Box::new(Node::prepare)).await;
    let node = cluster.node(1);
    let expenses = NodeSaml::start(node);
    let company = block("source: company").replace(EXPENSES, &expenses.site.base());
    std::fs::write(node.directory().join("company.yaml"), company).unwrap();
    follow("janua apply", node);

    follow("users create", node);
    let link = node.mail_to(EMAIL).await.link;
    let mut ada = Employee {
        nodes: cluster.nodes(),
        browser: Visitor::open(node, &link[link.find("/ui/").unwrap()..]).await,
        tracker: OAuthClient { api: node.api.clone(), id: "tracker".into(), secret: SECRET.into() },
        tracker_token: String::new(),
        wiki: ProxiedSite::of(node, "wiki"),
        wiki_cookie: String::new(),
        expenses,
    };
    ada.browser.submit("/ui/reset", &[("password", PASSWORD)]).await;
    let mut phone = ada.enroll().await;
    expect_switches(node, &mut phone).await;
    ada.expect_logins(None, None, None).await;

    follow("group add engineering", node);
    ada.expect_logins(ENGINEER, ENGINEER, ENGINEER).await;

    follow("group add sales", node);
    ada.expect_sessions(None, SELLER).await;
    ada.expect_logins(None, SELLER, SELLER).await;

    follow("reset-mfa", node);
    ada.expect_logins(None, None, None).await;
    phone = ada.enroll().await;
    ada.expect_logins(None, SELLER, SELLER).await;

    let laptop = open_expenses(node, &ada.expenses, &mut phone).await;
    // `127.0.0.1` and `localhost` are different sites, so the posted request has no cookie.
    laptop.open("/login-by-post").await;
    laptop.expect_text(SELLER_GROUPS).await;
    assert_eq!(laptop.console_errors().await, Vec::<String>::new());

    follow("users suspend", node);
    ada.expect_logins(None, None, None).await;
    laptop.open("/login-by-post").await;
    laptop.wait_for_url("http://localhost:3000/ui/sign-in").await;
    ada.enter_password().await;
    ada.browser.expect_text("suspended");
    ada.expect_logins(None, None, None).await;
}
