//! The settings, directory and environment of a node under test.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use crate::cluster::{SECRET, free_address};
use crate::fault_injection::FaultInjection;
use crate::process::{Lines, Process};
use crate::program;

/// Default settings of tests. Few shards start fast, and password hashing is fast.
/// Limits are active but high, unless a test sets them. Organizations have all features.
const TEST_SETTINGS: [(&str, &str); 16] = [
    ("http.listen", "127.0.0.1:0"),
    ("http.shutdown_delay", "0"),
    ("cluster.listen", "127.0.0.1:0"),
    ("cluster.shards", "4"),
    ("passwords.memory_kib", "64"),
    ("passwords.iterations", "1"),
    ("tenancy.organization_self_service", "sso,scim,webhooks"),
    ("limits.authentication", "1000000/min"),
    ("limits.api", "1000000/hour"),
    ("limits.account_changes", "1000000/hour"),
    ("limits.console", "1000000/hour"),
    ("limits.password_reset", "1000000/hour"),
    ("limits.email_verification", "1000000/hour"),
    ("limits.magic_link", "1000000/hour"),
    ("limits.invitations", "1000000/hour"),
    ("log.level", "info"),
];

/// The setting with the operator token.
pub const OPERATOR: &str = "bootstrap.operator_token";

/// The variable with which a debug build loses the first reply to each forwarded request and to each command. If the tests
/// themselves have it, they reach each single node through a second one.
pub const LOSE_RESPONSES: &str = "LOSE_RESPONSES";

/// A node before its start.
pub struct Setup {
    settings: Vec<(String, String)>,
    /// A directory for the test.
    pub directory: TempDir,
    data_dir: Option<PathBuf>,
    flags: Vec<String>,
    /// The part of the command line before the program.
    launcher: Vec<String>,
    variables: Vec<(String, String)>,
    /// The fault injection, if the test needs it.
    pub faults: Option<FaultInjection>,
}

impl Default for Setup {
    /// Returns the default test settings.
    fn default() -> Self {
        Self {
            settings: TEST_SETTINGS.map(|(key, value)| (key.into(), value.into())).into(),
            directory: tempfile::tempdir().expect("a temporary directory"),
            data_dir: None,
            flags: Vec::new(),
            launcher: Vec::new(),
            variables: Vec::new(),
            faults: None,
        }
    }
}

impl Setup {
    /// Returns the value of a setting.
    pub fn setting(&self, key: &str) -> Option<&str> {
        self.settings.iter().find(|(known, _)| known == key).map(|(_, value)| value.as_str())
    }

    /// Sets another value for `section.key`.
    pub fn with(mut self, key: &str, value: impl ToString) -> Self {
        self.settings.retain(|(known, _)| known != key);
        self.settings.push((key.into(), value.to_string()));
        self
    }

    /// Adds a setting, unless the program is an earlier build that rejects it.
    pub fn with_if_known(self, key: &str, value: &str) -> Self {
        let mut check = std::process::Command::new(crate::program::janua());
        check.args(["config", "check", "--set", &format!("{key}={value}")]);
        let result = check.current_dir(self.directory.path()).output().expect("a result");
        if result.status.success() { self.with(key, value) } else { self }
    }

    /// Restores the default of a setting.
    pub fn without(mut self, key: &str) -> Self {
        self.settings.retain(|(known, _)| known != key);
        self
    }

    /// Sets the data directory.
    pub fn with_data_in(mut self, directory: impl Into<PathBuf>) -> Self {
        self.data_dir = Some(directory.into());
        self
    }

    /// Adds a command-line flag.
    pub fn with_flag(mut self, flag: &str) -> Self {
        self.flags.push(flag.into());
        self
    }

    /// Writes the cluster secrets into a configuration file, which the node can reload.
    pub fn with_secrets(self, own: &str, previous: &str) -> Self {
        self.write_secrets(own, previous);
        let file = self.secrets().display().to_string();
        self.with_flag("--config").with_flag(&file)
    }

    /// Returns true if the secrets are in a file.
    pub fn has_secrets(&self) -> bool {
        self.secrets().exists()
    }

    fn secrets(&self) -> PathBuf {
        self.directory.path().join("secrets.toml")
    }

    /// Replaces the secrets in the file.
    pub fn write_secrets(&self, own: &str, previous: &str) {
        let text = format!("[cluster]\nsecret = \"{own}\"\nprevious_secret = \"{previous}\"\n");
        fs::write(self.secrets(), text).expect("a file");
    }

    /// Starts the program through a command that runs it in the same process.
    pub fn with_launcher(mut self, command: &[&str]) -> Self {
        self.launcher.extend(command.iter().map(|word| (*word).to_owned()));
        self
    }

    /// Sets the soft and the hard limit of open files.
    pub fn with_open_files(self, soft: u32, hard: u32) -> Self {
        let line = format!("ulimit -Sn {soft} && ulimit -Hn {hard} && exec \"$0\" \"$@\"");
        self.with_launcher(&["sh", "-c", &line])
    }

    /// Makes standard error unwritable, and so the log.
    pub fn with_unwritable_log(self) -> Self {
        self.with_launcher(&["sh", "-c", "exec \"$0\" \"$@\" 2>/dev/full"])
    }

    /// Makes standard output unwritable.
    pub fn with_unwritable_stdout(self) -> Self {
        self.with_launcher(&["sh", "-c", "exec \"$0\" \"$@\" >/dev/full"])
    }

    /// Enables fault injection for disk and clock.
    pub fn with_fault_injection(self) -> Self {
        let data_dir = self.data_dir();
        self.with_faulty_disk(&data_dir)
    }

    /// Does the same for the disk of another directory than that of the data.
    pub fn with_faulty_disk(mut self, directory: &Path) -> Self {
        self.faults = Some(FaultInjection::with(self.directory.path(), directory));
        self
    }

    /// Runs the node in a network namespace.
    pub fn in_namespace(self, namespace: String) -> Self {
        self.with_launcher(&["ip", "netns", "exec", &namespace])
    }

    /// Sets an environment variable.
    pub fn with_variable(mut self, name: &str, value: &str) -> Self {
        self.variables.push((name.into(), value.into()));
        self
    }

    /// True for the first node of a cluster with a public domain.
    pub(crate) fn needs_permission(&self) -> bool {
        self.setting("http.public_url").is_some_and(|url| !url.contains("localhost"))
            && self.setting("cluster.join").is_none_or(str::is_empty)
            && !self.data_dir().join("format").exists()
    }

    /// Allows the node to create a cluster although it is not on loopback.
    pub fn creates_cluster(self) -> Self {
        let mut init = Command::new(program::janua());
        init.args(["cluster", "init", "--data-dir"]).arg(self.data_dir());
        let done = init.output().expect("janua runs");
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        self
    }

    /// Removes the test settings except for the free ports, so that the defaults apply.
    pub fn as_shipped(mut self) -> Self {
        self.settings.retain(|(key, _)| key.ends_with(".listen"));
        self
    }

    /// Splits a single node into a leader, and a second node for its clients that loses responses.
    ///
    /// Returns no second node for a test about the process itself: one that selects its files, flags, ports or cluster.
    pub(crate) fn split(self) -> (Self, Option<Self>) {
        let is_own = |(key, value): &(String, String)| {
            (key.starts_with("cluster.") || key.starts_with("tls.") || key.ends_with("listen"))
                && !TEST_SETTINGS.contains(&(key.as_str(), value.as_str()))
        };
        let is_plain = self.data_dir.is_none()
            && self.flags.is_empty()
            && self.launcher.is_empty()
            && self.faults.is_none()
            && !self.settings.iter().any(is_own);
        if std::env::var_os(LOSE_RESPONSES).is_none() || !is_plain {
            return (self, None);
        }
        let address = free_address();
        let leader = self.with("cluster.secret", SECRET).with("cluster.listen", &address);
        let (settings, variables) = (leader.settings.clone(), leader.variables.clone());
        let front = Self { settings, variables, ..Self::default() }
            .with("node.name", "front")
            .with("cluster.listen", free_address())
            .with("cluster.join", address)
            .with_variable(LOSE_RESPONSES, "1");
        (leader, Some(front))
    }

    /// Returns the command-line arguments.
    pub fn arguments(&self) -> Vec<String> {
        let mut arguments = vec!["serve".into(), "--json".into()];
        arguments.extend(self.flags.iter().cloned());
        arguments.push("--data-dir".into());
        arguments.push(self.data_dir().display().to_string());
        for (key, value) in &self.settings {
            arguments.extend(["--set".into(), format!("{key}={value}")]);
        }
        arguments
    }

    /// Returns the data directory.
    pub fn data_dir(&self) -> PathBuf {
        self.data_dir.clone().unwrap_or_else(|| self.directory.path().join("data"))
    }

    /// Starts the process without waiting until it is ready.
    pub fn start_process(&self) -> Process {
        self.run_with(&[], Lines::default())
    }

    /// Starts the process with more arguments; `log` continues the log of an earlier run.
    pub fn run_with(&self, more: &[&str], log: Lines) -> Process {
        let mut arguments = self.arguments();
        arguments.extend(more.iter().map(|argument| (*argument).to_owned()));
        let mut words = self.launcher.iter().map(OsStr::new).chain([program::janua().as_os_str()]);
        let mut command = Command::new(words.next().expect("a program"));
        command.args(words);
        command.envs(self.faults.iter().flat_map(FaultInjection::variables));
        let variables = self.variables.clone();
        Process::run(command, variables, &arguments, self.directory.path(), log)
    }
}
