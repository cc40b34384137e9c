//! One run of the program: its output is collected, and the process is killed on drop.

use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use serde_json::Value;

use crate::wait;

/// Collected lines of one output.
#[derive(Clone, Default)]
pub struct Lines(Arc<Mutex<Vec<String>>>);

impl Lines {
    fn follow(output: impl Read + Send + 'static, lines: Self) -> JoinHandle<()> {
        std::thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(Result::ok) {
                lines.0.lock().expect("no reader panics").push(line);
            }
        })
    }

    /// Returns all lines as one text.
    pub fn text(&self) -> String {
        self.0.lock().expect("no reader panics").join("\n")
    }

    /// Waits for a line that contains `part`. The program logs without waiting for its output.
    pub async fn wait_for(&self, part: &str) {
        let found =
            wait::within(Duration::MAX, part, async || self.text().contains(part).then_some(()));
        let result = tokio::time::timeout(wait::TIMEOUT, found).await;
        assert!(result.is_ok(), "still waiting for {part:?} in:\n{}", self.text());
    }

    /// Returns the first JSON line with this `event`.
    pub fn event(&self, name: &str) -> Option<Value> {
        let lines = self.0.lock().expect("no reader panics");
        let values = lines.iter().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        values.into_iter().find(|value| value["event"] == name)
    }
}

/// A running `janua serve --json`.
pub struct Process {
    child: Child,
    readers: Vec<JoinHandle<()>>,
    /// Standard output.
    pub output: Lines,
    /// Standard error: the log.
    pub log: Lines,
}

impl Process {
    /// Starts a command that becomes the program; `log` continues the log of an earlier run.
    pub fn run(
        mut command: Command,
        variables: Vec<(String, String)>,
        arguments: &[String],
        directory: &Path,
        log: Lines,
    ) -> Self {
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("JANUA_") {
                command.env_remove(name);
            }
        }
        command.envs(variables).args(arguments).current_dir(directory);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("janua starts");
        let output = Lines::default();
        let stdout = child.stdout.take().expect("standard output is piped");
        let stderr = child.stderr.take().expect("standard error is piped");
        let readers =
            vec![Lines::follow(stdout, output.clone()), Lines::follow(stderr, log.clone())];
        Self { child, readers, output, log }
    }

    /// Repeats `found` until it returns a value; fails the test with the log if the process exits
    /// first.
    pub async fn wait_until<T>(
        &mut self,
        what: &str,
        mut found: impl AsyncFnMut() -> Option<T>,
    ) -> T {
        wait::until(what, async || {
            let value = found().await;
            if value.is_none()
                && let Some(status) = self.child.try_wait().expect("its state is known")
            {
                self.drain();
                panic!("the process ended with {status} before {what}:\n{}", self.log.text());
            }
            value
        })
        .await
    }

    /// Does the same for an event on standard output.
    pub async fn wait_for_event(&mut self, event: &str) -> Value {
        let output = self.output.clone();
        self.wait_until(&format!("it prints {event}"), async move || output.event(event)).await
    }

    /// Returns the process id.
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Sends a signal by its name.
    pub fn signal(&self, name: &str) {
        let sent =
            Command::new("kill").args([&format!("-{name}"), &self.id().to_string()]).status();
        assert!(sent.expect("sh runs").success(), "signal {name} was not sent");
    }

    /// Waits until the process exits, and reads its remaining output.
    pub async fn wait_for_exit(&mut self) -> ExitStatus {
        let child = &mut self.child;
        let status =
            wait::until("janua ends", async || child.try_wait().expect("its state is known"));
        let status = status.await;
        self.drain();
        status
    }

    /// Waits at most `limit` until the process exits.
    pub async fn wait_for_exit_within(&mut self, limit: Duration) -> Option<ExitStatus> {
        tokio::time::timeout(limit, self.wait_for_exit()).await.ok()
    }

    /// Kills the process with signal 9.
    pub fn kill_9(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        self.drain();
    }

    fn drain(&mut self) {
        for reader in self.readers.drain(..) {
            let _ = reader.join();
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill_9();
    }
}
