//! The reference for a whole identity server: Keycloak in production mode, with PostgreSQL.

use std::fs::{self, File};
use std::os::unix::fs::{MetadataExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use janua_tests::node::{Api, answer};
use janua_tests::ports::free_port;
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};
use janua_tests::users::PASSWORD;
use janua_tests::{Response, wait};
use reqwest::{Method, RequestBuilder};
use tempfile::TempDir;

use crate::machine::{output_of, signal, with_children};

/// Options of a single node without TLS.
const OPTIONS: &str = "--optimized --cache=local --log-level=warn --db-username=keycloak \
    --http-enabled=true --http-host=127.0.0.1 --hostname=http://localhost";

/// Id of the user and the group `nobody`. PostgreSQL does not run as root.
const NOBODY: u32 = 65_534;

const START_TIMEOUT: Duration = Duration::from_secs(600);

/// Parameters of the password hash.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Argon2 {
    pub memory_kib: u32,
    pub iterations: u32,
}

/// Keycloak with a temporary database; both end when it is dropped.
pub struct Keycloak {
    pub api: Api,
    command: Command,
    server: Option<Child>,
    database: Database,
}

impl Keycloak {
    /// Installs Keycloak if necessary, and starts its database.
    pub async fn prepare(hash: Argon2) -> Self {
        let mut command = script(&install());
        let database = Database::start().await;
        let port = free_port();
        command.arg("start").args(OPTIONS.split(' ')).arg(format!("--http-port={port}"));
        command.arg(format!("--db-url=jdbc:postgresql://127.0.0.1:{}/postgres", database.port));
        command.arg(format!("--spi-password-hashing--argon2--memory={}", hash.memory_kib));
        command.arg(format!("--spi-password-hashing--argon2--iterations={}", hash.iterations));
        command.env("KC_BOOTSTRAP_ADMIN_USERNAME", "admin");
        command.env("KC_BOOTSTRAP_ADMIN_PASSWORD", PASSWORD).stdout(std::io::stderr());
        Self { api: Api::new(&format!("http://127.0.0.1:{port}")), command, server: None, database }
    }

    /// Starts or restarts the server. Returns the time until it is ready.
    pub async fn start(&mut self) -> Duration {
        self.stop("TERM");
        let begun = Instant::now();
        let server = self.server.insert(self.command.spawn().expect("Keycloak starts"));
        while !self.api.try_get("/realms/master").await.is_ok_and(|realm| realm.status == 200) {
            let is_running = server.try_wait().expect("a status").is_none();
            assert!(is_running && begun.elapsed() < START_TIMEOUT, "Keycloak does not start");
            // More frequent probes would take CPU time from the start that is measured.
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        begun.elapsed()
    }

    fn stop(&mut self, signal_name: &str) {
        if let Some(mut server) = self.server.take() {
            signal(signal_name, &with_children(&[server.id()]));
            drop(server.wait());
        }
    }

    /// Returns the main processes of the server and of the database.
    pub fn processes(&self) -> Vec<u32> {
        self.server.iter().chain([&self.database.server]).map(Child::id).collect()
    }

    /// Runs statements in the database.
    pub fn run_sql(&self, statements: &str) {
        let url = format!("postgresql://keycloak@127.0.0.1:{}/postgres", self.database.port);
        output_of(Command::new("psql").args([&url, "--command", statements]));
    }

    /// Sends a token request of a client whose secret is `PASSWORD`.
    pub async fn request_tokens(&self, realm: &str, client: &str, form: String) -> Response {
        let path = format!("/realms/{realm}/protocol/openid-connect/token");
        let request = self.api.request(Method::POST, &path).basic_auth(client, Some(PASSWORD));
        answer(request.header("Content-Type", "application/x-www-form-urlencoded").body(form)).await
    }

    /// Creates a request of the administrator, for a path below `/admin/realms`.
    pub async fn administer(&self, method: Method, path: &str) -> RequestBuilder {
        let tokens = self.request_tokens("master", "admin-cli", login_form("admin")).await;
        let request = self.api.request(method, &format!("/admin/realms{path}"));
        request.bearer_auth(tokens.member("access_token")).timeout(START_TIMEOUT)
    }
}

impl Drop for Keycloak {
    fn drop(&mut self) {
        self.stop("KILL");
    }
}

/// Returns the form of a password grant, which is Keycloak's login without pages.
pub fn login_form(user: &str) -> String {
    format!("grant_type=password&username={user}&password={PASSWORD}")
}

/// Unpacks Keycloak and builds it for PostgreSQL, once for each download. Returns its directory.
fn install() -> PathBuf {
    require(Requirement::Keycloak);
    let home = workspace().join("target/peers/keycloak");
    let archive = home.with_extension("tar.gz");
    let marker = home.join("built");
    let modified = |file: &Path| file.metadata().and_then(|metadata| metadata.modified()).ok();
    if modified(&marker) < modified(&archive) {
        eprintln!("  installing Keycloak");
        drop(fs::remove_dir_all(&home));
        fs::create_dir(&home).expect("a directory");
        let mut tar = Command::new("tar");
        output_of(tar.args(["--strip-components=1", "-xf"]).arg(archive).current_dir(&home));
        output_of(script(&home).args(["build", "--db=postgres"]));
        File::create(marker).expect("a file");
    }
    home
}

fn script(home: &Path) -> Command {
    let mut command = Command::new(home.join("bin/kc.sh"));
    command.env("JAVA_HOME", home.with_file_name("java")).stdin(Stdio::null());
    command
}

/// PostgreSQL with its default settings.
struct Database {
    server: Child,
    port: String,
    _directory: TempDir,
}

impl Database {
    async fn start() -> Self {
        require(Requirement::PostgreSql);
        let programs = PathBuf::from(output_of(Command::new("pg_config").arg("--bindir")));
        let directory = tempfile::tempdir().expect("a temporary directory");
        let data = directory.path().to_owned();
        let is_root = data.metadata().expect("a directory").uid() == 0;
        if is_root {
            chown(&data, Some(NOBODY), Some(NOBODY)).expect("a new owner");
        }
        let port = free_port().to_string();
        let command = |name: &str| {
            let mut command = Command::new(programs.join(name));
            command.current_dir(&data).env("PGDATA", &data).env("PGPORT", &port);
            if is_root {
                command.uid(NOBODY).gid(NOBODY);
            }
            command
        };
        output_of(command("initdb").args([
            "--username=keycloak",
            "--encoding=UTF8",
            "--no-locale",
        ]));
        let server = command("postgres").arg("-k").arg(&data).stderr(Stdio::null()).spawn();
        let mut probe = command("pg_isready");
        probe.args(["--quiet", "--host=127.0.0.1"]);
        let database =
            Self { server: server.expect("PostgreSQL starts"), port, _directory: directory };
        wait::until("PostgreSQL is ready", async || probe.status().ok()?.success().then_some(()))
            .await;
        database
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        // After `KILL`, the shared memory would remain.
        signal("CONT", &with_children(&[self.server.id()]));
        signal("QUIT", &[self.server.id()]);
        drop(self.server.wait());
    }
}
