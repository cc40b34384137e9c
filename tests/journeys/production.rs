//! An operator follows `docs/production.md`, from an empty directory to three nodes and two domains.

use std::fs;
use std::net::Ipv4Addr;

use janua_tests::chromium::Browser;
use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::pebble::{Options, Pebble};
use janua_tests::process::Process;
use janua_tests::program::workspace;
use janua_tests::users::PASSWORD;
use janua_tests::wait;
use tempfile::TempDir;

const GUIDE: &str = "docs/production.md";
const CLUSTER_GUIDE: &str = "docs/operations/cluster.md";
const CLUSTER_HOST: &str = "id.example.com";
const TENANT_HOST: &str = "login.acme.com";

/// Substitutes for the guide's ports. They need no root, and neither Linux nor another test assigns them.
const HTTPS_PORT: u16 = 32_443;
const HTTP_PORT: u16 = 32_080;
const ADMIN_PORT: u16 = 32_301;
const CLUSTER_PORT: u16 = 32_700;

/// Returns the lines of the first code block that contains `words`, without comments.
fn block<const LINES: usize>(page: &str, words: &str) -> [String; LINES] {
    let text = fs::read_to_string(workspace().join(page)).expect("the page");
    let found = text.split("```").skip(1).step_by(2).find(|block| block.contains(words));
    let lines = found.expect(words).trim_end().lines().skip(1);
    let lines = lines.map(|line| line.split('#').next().unwrap_or_default().trim().to_owned());
    lines.collect::<Vec<_>>().try_into().expect("the journey has a step for each line")
}

/// Returns a loopback address that no other process uses. The number is below 4.
fn ip_address(number: u32) -> Ipv4Addr {
    Ipv4Addr::from_bits((127 << 24) | (std::process::id() << 2) | number)
}

/// The substitute for a machine: a directory and an IP address.
struct Machine {
    directory: TempDir,
    ip_address: Ipv4Addr,
}

impl Machine {
    fn new(number: u32) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        Self { directory, ip_address: ip_address(number) }
    }

    fn command(&self, line: &str) -> Janua {
        let arguments = line.trim_start_matches("sudo ").strip_prefix("janua ").expect(line);
        Janua::command(arguments.split_whitespace()).within(self.directory.path())
    }

    async fn run(&self, line: &str) -> String {
        self.command(line).run().await.expect_success().stdout
    }

    /// Prepares a line with `janua init`, and adds the listen addresses.
    fn init(&self, line: &str, cluster: Ipv4Addr) -> Janua {
        let own = self.ip_address;
        let line = format!(
            "{line} --set http.listen={own}:{HTTPS_PORT} --set http.redirect_listen={own}:{HTTP_PORT} \
             --set cluster.listen={cluster}:{CLUSTER_PORT}"
        );
        self.command(&line)
    }

    async fn serve(&self, line: &str) -> Process {
        let node = self.command(line).start(self.directory.path());
        node.output.wait_for("janua serves https://id.example.com").await;
        node
    }

    fn edit(&self, old: &str, new: &str) {
        let file = self.directory.path().join("janua.toml");
        let text = fs::read_to_string(&file).expect("the configuration");
        assert!(text.contains(old), "{text}");
        fs::write(file, text.replace(old, new)).expect("the file is written");
    }

    /// Repeats a command until it prints `words`.
    async fn wait_for(&self, line: &str, words: &str) {
        let prints = async || self.command(line).run().await.stdout.contains(words).then_some(());
        wait::until(&format!("{line} prints {words}"), prints).await;
    }

    /// Waits until the node has the sign-in page of a host, with a certificate of the authority.
    async fn wait_for_https(&self, authority: &Pebble, host: &str) {
        let client = authority.client_at(host, self.ip_address);
        wait::until(&format!("{} serves {host}", self.ip_address), async || {
            let page = client.get(format!("https://{host}:{HTTPS_PORT}/ui/sign-in")).send().await;
            page.ok()?.status().is_success().then_some(())
        })
        .await;
        let plain = client.get(format!("http://{host}:{HTTP_PORT}/ui/sign-in")).send().await;
        let plain = plain.expect("a redirect");
        assert_eq!(plain.headers()["location"], format!("https://{host}/ui/sign-in"));
    }

    /// Starts a browser with an authenticator. It reaches every host at one port of this machine.
    async fn browser(&self, authority: &Pebble, origin: &str, port: u16) -> Browser {
        let arguments = vec![
            format!("--host-resolver-rules=MAP * {}:{port}", self.ip_address),
            format!("--ignore-certificate-errors-spki-list={}", authority.key_hash().await),
        ];
        let browser = Browser::start(origin.to_owned(), "en", arguments).await;
        browser.add_authenticator().await;
        browser
    }
}

async fn open_setup_link(browser: &Browser, output: &str) {
    let link = output.split_whitespace().find(|word| word.contains("/console/setup"));
    browser.open(link.and_then(|link| link.strip_prefix(browser.origin())).expect(output)).await;
}

async fn enter_console(browser: &Browser) {
    browser.press("Create a passkey").await;
    browser.expect_heading("Overview").await;
}

async fn register_with_passkey(browser: &Browser) {
    browser.open("/ui/sign-up").await;
    browser.fill("email", "ada@example.com").await;
    browser.fill("password", PASSWORD).await;
    browser.press("Create account").await;
    browser.expect_heading("Your account").await;
    browser.press("Passkeys").await;
    browser.press("Add a passkey").await;
    browser.expect_text("The passkey was added.").await;
}

async fn sign_in_again_with_passkey(browser: &Browser) {
    browser.open("/ui/account").await;
    browser.press("Sign out").await;
    browser.expect_heading("You are signed out").await;
    // The virtual authenticator selects the passkey that the email field offers.
    browser.open("/ui/sign-in").await;
    browser.expect_text("You are signed in as ada@example.com.").await;
    assert!(browser.address().await.starts_with("/ui/account"));
}

/// Runs the two commands, and creates the account for the console.
async fn start(first: &Machine, authority: &Pebble) -> Process {
    let [init, serve] = block(GUIDE, "janua init");
    assert_eq!(block::<2>("README.md", "janua init"), [init.as_str(), serve.as_str()]);
    authority.resolve(CLUSTER_HOST, &first.ip_address.to_string()).await;
    let url = &authority.directory_url;
    let root = authority.ca_file.display();
    let flags =
        format!("--set acme.directory={url} --set acme.ca_file={root} --set cluster.shards=3");
    first.init(&format!("{init} {flags}"), ip_address(0)).run().await.expect_success();
    let node = first.serve(&serve).await;
    let [certificates, status] = block(GUIDE, "janua certificate list");
    first.wait_for(&certificates, " valid").await;
    first.wait_for(&status, "mail.smtp_url").await;
    first.wait_for_https(authority, CLUSTER_HOST).await;

    node.output.wait_for("/console/setup").await;
    let browser = first.browser(authority, "https://id.example.com", HTTPS_PORT).await;
    open_setup_link(&browser, &node.output.text()).await;
    browser.fill("name", "Olivia Park").await;
    browser.fill("email", "you@example.com").await;
    enter_console(&browser).await;
    node
}

/// Starts the node with its console at another port, and signs in there.
async fn hide_console(first: &Machine, authority: &Pebble) -> Process {
    let lines = block::<2>(GUIDE, "admin_listen").join("\n");
    let lines = lines.replace("127.0.0.1:3001", &format!("{}:{ADMIN_PORT}", first.ip_address));
    first.edit("[http]", &format!("[http]\n{lines}"));
    let node = first.serve("janua serve").await;
    first.wait_for("janua cluster status", "healthy").await;
    let public = authority.client_at(CLUSTER_HOST, first.ip_address);
    answer(public.get(format!("https://{CLUSTER_HOST}:{HTTPS_PORT}/console/")))
        .await
        .expect_http(404);
    let [link] = block(GUIDE, "janua admin link");
    let browser = first.browser(authority, "http://localhost:3001", ADMIN_PORT).await;
    open_setup_link(&browser, &first.run(&link).await).await;
    enter_console(&browser).await;
    node
}

#[tokio::test]
#[ignore = "needs Chromium and Pebble"]
async fn two_commands_start_a_node_that_grows_to_a_cluster_with_two_domains() {
    let ports = Options { http_port: HTTP_PORT, tls_port: HTTPS_PORT, ..Options::default() };
    let authority = Pebble::start(ports).await;
    let [first, second, third] = [1, 2, 3].map(Machine::new);
    let mut node = start(&first, &authority).await;
    let ada = first.browser(&authority, "https://id.example.com", HTTPS_PORT).await;
    register_with_passkey(&ada).await;

    // The first node moves to its private address, and invites two others.
    first.edit(&format!("{}:", ip_address(0)), &format!("{}:", first.ip_address));
    node.signal("TERM");
    assert!(node.wait_for_exit().await.success());
    let mut nodes = vec![hide_console(&first, &authority).await];
    let [invite] = block(CLUSTER_GUIDE, "janua cluster invite");
    let [join, serve] = block(CLUSTER_GUIDE, "janua init --join");
    let invitation = first.directory.path().join("invitation");
    fs::write(&invitation, first.run(&invite).await).expect("the file is written");
    for machine in [&second, &third] {
        let line = format!("{join} --set http.admin_listen={}:{ADMIN_PORT}", machine.ip_address);
        machine.init(&line, machine.ip_address).reading(&invitation).run().await.expect_success();
        nodes.push(machine.serve(&serve).await);
    }
    let [status] = block(CLUSTER_GUIDE, "janua cluster status");
    third.wait_for(&status, "healthy: tolerates 1 failure").await;
    sign_in_again_with_passkey(&ada).await;
    drop(ada);

    // The authority and the user reach the second tenant at different nodes.
    authority.resolve(TENANT_HOST, &second.ip_address.to_string()).await;
    for line in block::<2>(GUIDE, "publicUrl") {
        second.run(&line).await;
    }
    for machine in [&first, &second, &third] {
        machine.wait_for_https(&authority, CLUSTER_HOST).await;
        machine.wait_for_https(&authority, TENANT_HOST).await;
    }
    let customer = third.browser(&authority, "https://login.acme.com", HTTPS_PORT).await;
    register_with_passkey(&customer).await;
    assert!(first.run("janua users list --tenant acme").await.contains("ada@example.com"));

    // Logins continue without the first machine.
    nodes[0].kill_9();
    third.wait_for("janua users list --tenant acme", "ada@example.com").await;
    sign_in_again_with_passkey(&customer).await;
    assert_eq!(authority.certificates(), 2, "{}", authority.log.text());
}
