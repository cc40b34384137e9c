//! Output of the program besides its log. Standard output shows the listening addresses and the
//! generated keys of a new cluster. The keys are shown only once, and never in the log. Configured
//! keys are not shown, because the operator already has them.

use std::fs::File;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use janua_console_actors::SetupLink;
pub use janua_http::response::yaml::printable;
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
    format: Format,
    /// Receives keys and setup links instead of standard output.
    secrets_file: Option<PathBuf>,
    config_file: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy)]
enum Format {
    Text,
    /// One JSON object per line.
    Json,
}

impl Output {
    /// Returns the output that the flags select.
    pub fn of(command: &Serve, config_file: Option<PathBuf>) -> Self {
        let format = if command.json { Format::Json } else { Format::Text };
        Self { format, secrets_file: command.secrets_file.clone(), config_file }
    }

    fn write_secret(&self, text: &str) -> io::Result<()> {
        let Some(path) = &self.secrets_file else { return write(text) };
        let file = File::options().create(true).append(true).mode(0o600).open(path);
        file.and_then(|mut file| file.write_all(text.as_bytes()))?;
        tracing::info!(file = %path.display(), "new keys or a setup link were written");
        Ok(())
    }

    fn secrets_destination(&self) -> String {
        self.secrets_file
            .as_ref()
            .map_or("standard output".into(), |path| path.display().to_string())
    }

    /// Prints the keys of a new cluster. Keys that cannot be printed are lost, which is a failure.
    pub fn print_keys(&self, keys: &GeneratedKeys) -> Result<(), Failure> {
        let drawn = [&keys.publishable_key, &keys.secret_key, &keys.operator_token];
        let shown = self.write_secret(&match self.format {
            Format::Text => keys_text(keys),
            Format::Json => line(&json!({
                "event": "founded",
                "tenant": "default",
                "publishableKey": keys.publishable_key,
                "secretKey": keys.secret_key,
                "operatorToken": keys.operator_token,
            })),
        });
        match shown {
            Err(error) if drawn.iter().any(|key| key.is_some()) => Err(failed(format!(
                "the cluster was created, but {} cannot be written, and its keys are \
                     lost: {error}. Create new keys with `janua operator-token reset`, and with that \
                     token `janua key create --tenant default`",
                self.secrets_destination()
            ))),
            _ => Ok(()),
        }
    }

    /// Prints the link that creates the first operator account. A write error is only logged, because
    /// `janua admin link` prints another one.
    pub fn print_setup_link(&self, link: &SetupLink) {
        let url = link.url.expose();
        let shown = self.write_secret(&match self.format {
            Format::Text => format!(
                "Open this link to create your account for the console. It works once, for 30 minutes:\n\n  {url}\n\n"
            ),
            Format::Json => {
                let expires = link.expires.to_string();
                line(&json!({ "event": "setupLink", "url": url, "expiresAt": expires }))
            }
        });
        if let Err(error) = shown {
            tracing::warn!(%error, "the setup link cannot be written to {}", self.secrets_destination());
        }
    }

    /// Prints a result with secrets, as one JSON object or as text.
    pub fn print_secrets(&self, object: &Value, text: &str) -> Result<(), Failure> {
        let shown = match self.format {
            Format::Text => self.write_secret(text),
            Format::Json => self.write_secret(&line(object)),
        };
        shown.map_err(|error| {
            failed(format!("{} cannot be written: {error}", self.secrets_destination()))
        })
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
        let shown = write(&match self.format {
            Format::Text => {
                let scheme = if console_url.starts_with("http:") { "http" } else { scheme };
                let admin = admin.map(|admin| format!("admin and metrics at {scheme}://{admin}\n"));
                let admin = admin.unwrap_or_default();
                let file =
                    file.map(|file| format!("configuration from {file}\n")).unwrap_or_default();
                format!(
                    "janua serves {public_url} (listening on {api})\nconsole at {console_url}/console/\n\
                     sign-in page at {public_url}/ui/sign-in\ndocumentation at {console_url}/console/docs/\n\
                     API documentation at {public_url}/docs\n{admin}{file}"
                )
            }
            Format::Json => line(&json!({
                "event": "listening",
                "address": api,
                "adminAddress": admin,
                "scheme": scheme,
                "publicUrl": public_url,
                "configFile": file,
            })),
        });
        if let Err(error) = shown {
            tracing::warn!(%api, %error, "standard output cannot be written");
        }
    }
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
    write(text).map_err(|error| failed(format!("standard output cannot be written: {error}")))
}

fn write(text: &str) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes()).and_then(|()| out.flush())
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
