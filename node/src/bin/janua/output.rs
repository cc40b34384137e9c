//! Output of the program besides its log. Standard output shows the listening addresses and the
//! generated keys of a new cluster. The keys are shown only once, and never in the log. Configured
//! keys are not shown, because the operator already has them.

use std::fs::File;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf, absolute};

use janua::RecoveryKey;
use janua_console_actors::SetupLink;
pub use janua_http::response::yaml::printable;
use rustix::fs::{Access, access};
use serde_json::{Value, json};

use crate::cli::Serve;
use crate::failure::{Failure, failed};
use crate::systemd::StandardError;

/// Generated keys of a new cluster; `None` for keys from `[bootstrap]`.
pub struct GeneratedKeys {
    /// Identifies the default tenant; safe in a browser.
    pub publishable_key: Option<String>,
    /// Server-to-server key of the default tenant.
    pub secret_key: Option<String>,
    /// Token of the operator for `/admin`.
    pub operator_token: Option<String>,
}

/// Output of `janua serve`.
#[derive(Debug, Clone)]
pub struct Output {
    /// True for one JSON object per line.
    as_json: bool,
    /// Receives keys and setup links instead of standard output.
    secrets_file: Option<PathBuf>,
    config_file: Option<PathBuf>,
}

impl Output {
    /// Returns the output that the flags select.
    pub fn of(command: &Serve, config_file: Option<PathBuf>) -> Self {
        Self { as_json: command.json, secrets_file: command.secrets_file.clone(), config_file }
    }

    /// Prints a result with secrets, as one JSON object or as text. The error names the destination.
    pub fn print_secrets(&self, object: &Value, text: &str) -> Result<(), String> {
        let text = if self.as_json { line(object) } else { text.into() };
        let Some(path) = &self.secrets_file else { return write(&text) };
        append_secrets(path, &text).map_err(|error| unwritable(path, &error))?;
        tracing::info!(file = %path.display(), "new keys or a setup link were written");
        Ok(())
    }

    /// Checks that the file for secrets can be written. It may be in a data directory that does not exist yet.
    pub fn require_writable(&self, data_dir: &Path) -> Result<(), String> {
        let Some(path) = &self.secrets_file else { return Ok(()) };
        let directory = path.with_file_name(".");
        let checked = if path.exists() {
            access(path, Access::WRITE_OK)
        } else if absolute(&directory).ok() == absolute(data_dir).ok() {
            Ok(())
        } else {
            access(&directory, Access::WRITE_OK)
        };
        checked.map_err(|error| unwritable(path, &error.into()))
    }

    /// Prints a new recovery key, unless the file for secrets would discard it.
    pub fn print_recovery_key(&self, key: &RecoveryKey) -> Result<(), String> {
        if let Some(path) = &self.secrets_file
            && path.canonicalize().is_ok_and(|path| path == Path::new("/dev/null"))
        {
            return Err(format!("{} discards it", path.display()));
        }
        let key = key.expose();
        let object = json!({ "event": "recoveryKey", "recoveryKey": key });
        let text = format!(
            "This recovery key decrypts the cluster's backups, in place of any earlier key.\n\
             Store it apart from them; it is shown only once:\n\n  {key}\n\n"
        );
        self.print_secrets(&object, &text)
    }

    /// Reports that the cluster has not accepted the printed recovery key.
    pub fn withdraw_recovery_key(&self) -> Result<(), String> {
        let text = "Discard the recovery key above: another node or an operator has created the cluster's key first.";
        tracing::warn!("the recovery key that this node has shown is not in use");
        self.print_secrets(&json!({ "event": "recoveryKeyWithdrawn" }), &format!("{text}\n\n"))
    }

    /// Prints the keys of a new cluster. Keys that cannot be printed are lost, which is a failure.
    pub fn print_keys(&self, keys: &GeneratedKeys) -> Result<(), Failure> {
        let drawn = [&keys.publishable_key, &keys.secret_key, &keys.operator_token];
        let object = json!({
            "event": "founded",
            "tenant": "default",
            "publishableKey": keys.publishable_key,
            "secretKey": keys.secret_key,
            "operatorToken": keys.operator_token,
        });
        match self.print_secrets(&object, &keys_text(keys)) {
            Err(error) if drawn.iter().any(|key| key.is_some()) => Err(failed(format!(
                "the cluster was created, but its keys are lost: {error}. Create new keys with \
                 `janua operator-token reset`, and with that token `janua key create --tenant default`"
            ))),
            _ => Ok(()),
        }
    }

    /// Prints the link that creates the first operator account. A write error is only logged, because
    /// `janua admin link` prints another one.
    pub fn print_setup_link(&self, link: &SetupLink) {
        let url = link.url.expose();
        let expires = link.expires.to_string();
        let object = json!({ "event": "setupLink", "url": url, "expiresAt": expires });
        let text = format!(
            "Open this link to create your account for the console. It works once, for 30 minutes:\n\n  {url}\n\n"
        );
        if let Err(error) = self.print_secrets(&object, &text) {
            tracing::warn!(%error, "the setup link cannot be written");
        }
    }

    /// Prints the public URL and the listening addresses. A write error is only logged, because the node can serve.
    pub fn print_addresses(
        &self,
        api: SocketAddr,
        admin: Option<SocketAddr>,
        tls: bool,
        public_url: &str,
        console_url: &str,
    ) {
        let file = self.config_file.as_deref().map(Path::to_string_lossy);
        let scheme = if tls { "https" } else { "http" };
        let object = json!({
            "event": "listening",
            "address": api,
            "adminAddress": admin,
            "scheme": scheme,
            "publicUrl": public_url,
            "configFile": file,
        });
        let scheme = if console_url.starts_with("http:") { "http" } else { scheme };
        let mut text = format!(
            "janua serves {public_url} (listening on {api})\nconsole at {console_url}/console/\n\
             sign-in page at {public_url}/ui/sign-in\ndocumentation at {console_url}/console/docs/\n\
             API documentation at {public_url}/docs\n"
        );
        text.extend(admin.map(|admin| format!("admin and metrics at {scheme}://{admin}\n")));
        text.extend(file.map(|file| format!("configuration from {file}\n")));
        if let Err(error) = write(&if self.as_json { line(&object) } else { text }) {
            tracing::warn!(%api, "{error}");
        }
    }
}

fn append_secrets(path: &Path, text: &str) -> io::Result<()> {
    let mut file = File::options().create(true).append(true).mode(0o600).open(path)?;
    file.write_all(text.as_bytes())?;
    // A pipe or a device cannot be synchronized.
    if file.metadata()?.is_file() { file.sync_all() } else { Ok(()) }
}

fn unwritable(path: &Path, error: &io::Error) -> String {
    format!("{} cannot be written: {error}", path.display())
}

/// Quotes a path for a shell, if necessary.
pub fn shell_word(path: &Path) -> String {
    let path = path.display().to_string();
    if path.chars().all(|one| one.is_alphanumeric() || "/._-".contains(one)) {
        return path;
    }
    format!("'{}'", path.replace('\'', r"'\''"))
}

fn keys_text(keys: &GeneratedKeys) -> String {
    let shown = |key: &Option<String>| key.clone().unwrap_or("(from the configuration)".into());
    format!(
        "A new cluster with the tenant \"default\". Store its keys; they are shown only once:\n\
         \n\
         \x20 publishable key  {}\n\
         \x20 secret key       {}\n\
         \x20 operator token   {}\n\n",
        shown(&keys.publishable_key),
        shown(&keys.secret_key),
        shown(&keys.operator_token)
    )
}

fn line(value: &Value) -> String {
    format!("{}\n", printable(&value.to_string()))
}

/// Writes a line to standard error, and ignores write errors.
pub fn print_error(line: &str) {
    drop(StandardError(tracing::Level::ERROR).write_all(format!("{line}\n").as_bytes()));
}

/// Prints the result of a command, as one JSON object or as text.
pub fn print_result(as_json: bool, object: &Value, text: &str) -> Result<(), Failure> {
    if as_json { print(&line(object)) } else { print(text) }
}

/// Writes text to standard output, and flushes it.
pub fn print(text: &str) -> Result<(), Failure> {
    write(text).map_err(failed)
}

fn write(text: &str) -> Result<(), String> {
    let mut out = io::stdout().lock();
    let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    written.map_err(|error| format!("standard output cannot be written: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped_in_text_and_in_json() {
        let name = "Zoë\u{1b}[2J\u{9b}\n\u{202e}";
        assert_eq!(printable(name), r"Zoë\u001b[2J\u009b\u000a\u202e");
        let marks = "\u{61c}\u{200e}\u{200f}\u{2028}\u{2029}";
        assert_eq!(printable(marks), r"\u061c\u200e\u200f\u2028\u2029");
        let shown = line(&json!(name));
        assert_eq!(shown, "\"Zoë\\u001b[2J\\u009b\\n\\u202e\"\n");
        assert_eq!(serde_json::from_str::<String>(&shown).unwrap(), name);
    }

    #[test]
    fn the_text_shows_every_key_on_a_line_of_its_own() {
        let keys = GeneratedKeys {
            publishable_key: Some("jpk_1".into()),
            secret_key: Some("jsk_2".into()),
            operator_token: None,
        };
        let text = keys_text(&keys);
        for key in ["jpk_1", "jsk_2", "operator token   (from the configuration)"] {
            assert!(text.lines().any(|line| line.ends_with(key)), "{text}");
        }
    }
}
