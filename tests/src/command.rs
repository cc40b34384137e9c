//! Runs of the program's other commands.

use std::path::Path;
use std::process::{Command, Output, Stdio};

use serde_json::Value;

use crate::node::Node;
use crate::process::{Lines, Process};
use crate::program;

/// A command before it is run.
pub struct Janua(Command);

/// Result of a command.
#[derive(Debug)]
pub struct Done {
    /// The exit code.
    pub code: Option<i32>,
    /// Standard output.
    pub stdout: String,
    /// Standard error.
    pub stderr: String,
}

impl Janua {
    /// Prepares `janua ARGUMENTS` without the `JANUA_` variables of the caller.
    pub fn command<A: AsRef<std::ffi::OsStr>>(arguments: impl IntoIterator<Item = A>) -> Self {
        let mut command = Command::new(program::janua());
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("JANUA_") {
                command.env_remove(name);
            }
        }
        // Otherwise a command could find the development server of whoever runs the tests.
        command.env("XDG_STATE_HOME", "/dev/null");
        command.args(arguments).stdin(Stdio::null());
        Self(command)
    }

    /// Sets an environment variable.
    pub fn with(mut self, name: &str, value: impl AsRef<std::ffi::OsStr>) -> Self {
        self.0.env(name, value);
        self
    }

    /// Sets the working directory.
    pub fn within(mut self, directory: &Path) -> Self {
        self.0.current_dir(directory);
        self
    }

    /// Adds an argument.
    pub fn and(mut self, argument: impl AsRef<std::ffi::OsStr>) -> Self {
        self.0.arg(argument);
        self
    }

    /// Takes standard input from a file.
    pub fn reading(mut self, file: &Path) -> Self {
        self.0.stdin(std::fs::File::open(file).expect("a file"));
        self
    }

    /// Redirects standard output into a new file.
    pub fn writing_to(mut self, file: &Path) -> Self {
        self.0.stdout(std::fs::File::create(file).expect("a file"));
        self
    }

    /// Adds URL and operator token of a running node.
    pub fn against(self, node: &Node) -> Self {
        self.with("JANUA_URL", node.api.base()).with("JANUA_OPERATOR_TOKEN", node.keys().operator)
    }

    /// Starts the command in a directory without waiting for its end.
    pub fn start(self, directory: &Path) -> Process {
        Process::run(self.0, Vec::new(), &[], directory, Lines::default())
    }

    /// Runs the command, and waits for its end.
    pub async fn run(mut self) -> Done {
        let ran = tokio::task::spawn_blocking(move || self.0.output()).await.expect("a task");
        let Output { status, stdout, stderr } = ran.expect("janua runs");
        let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
        Done { code: status.code(), stdout: text(stdout), stderr: text(stderr) }
    }
}

impl Done {
    /// Asserts success.
    #[track_caller]
    pub fn expect_success(self) -> Self {
        assert_eq!(self.code, Some(0), "{}{}", self.stdout, self.stderr);
        self
    }

    /// Asserts this exit code, and one line on standard error that contains `words`.
    #[track_caller]
    pub fn expect_failure(self, code: i32, words: &str) -> Self {
        assert_eq!(self.code, Some(code), "{}{}", self.stdout, self.stderr);
        let lines: Vec<_> =
            self.stderr.lines().filter(|line| line.starts_with("janua: ")).collect();
        assert_eq!(lines.len(), 1, "one line, not:\n{}", self.stderr);
        assert!(lines[0].contains(words), "{words}: {}", lines[0]);
        assert!(!self.stderr.contains("panicked"), "{}", self.stderr);
        self
    }

    /// Returns the JSON line with this `event`.
    #[track_caller]
    pub fn event(&self, name: &str) -> Value {
        let values =
            self.stdout.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let found = values.into_iter().find(|value| value["event"] == name);
        found.unwrap_or_else(|| panic!("no {name} in {}", self.stdout))
    }

    /// Returns the only JSON object on standard output.
    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|_| panic!("no JSON: {}", self.stdout))
    }
}

/// A backup of a node and its recovery key.
pub struct Backup {
    pub file: std::path::PathBuf,
    /// `jrk_…`
    pub key: String,
}

impl Backup {
    /// Creates the first backup of a node in a directory.
    pub async fn of(node: &Node, directory: &Path) -> Self {
        Self::take(Janua::command(["backup"]).against(node), directory.join("backup")).await
    }

    /// Creates a backup of one tenant in the node's directory.
    pub async fn of_tenant(node: &Node, tenant: &str) -> Self {
        let command = Janua::command(["backup", "--tenant", tenant]).against(node);
        Self::take(command, node.directory().join(format!("{tenant}.backup"))).await
    }

    /// Creates the first backup from the directory of a stopped node.
    pub async fn of_stopped(node: &Node) -> Self {
        let command = Janua::command(["backup", "--data-dir"]).and(node.data_dir());
        Self::take(command, node.directory().join("stopped.backup")).await
    }

    async fn take(command: Janua, file: std::path::PathBuf) -> Self {
        let taken = command.and("--json").and(&file).run().await.expect_success();
        let key = taken.event("recoveryKey")["recoveryKey"].as_str().expect("a key").to_owned();
        assert_eq!(taken.event("backup")["bytes"], file.metadata().expect("a file").len());
        Self { file, key }
    }

    /// Prepares `janua tenant restore` of this backup, in the node's directory.
    pub fn restore_tenant(&self, node: &Node, tenant: &str) -> Janua {
        let mut command = Janua::command(["tenant", "restore", "--json", tenant]).and(&self.file);
        command.0.current_dir(node.directory());
        command.against(node).with("JANUA_RECOVERY_KEY", &self.key)
    }

    /// Prepares `janua tenant restore` in another cluster, which trusts the signer of `origin`.
    pub async fn import_tenant(&self, origin: &Node, node: &Node, tenant: &str) -> Janua {
        let status =
            Janua::command(["cluster", "status", "--json"]).against(origin).run().await.json();
        self.restore_tenant(node, tenant)
            .and("--signer")
            .and(status["signer"].as_str().expect("a signer"))
    }

    /// Prepares `janua restore` of this backup.
    pub fn restore(&self, data_dir: &Path) -> Janua {
        let command = Janua::command(["restore", "--json"]).and(&self.file).and("--data-dir");
        command.and(data_dir).with("JANUA_RECOVERY_KEY", &self.key)
    }
}
