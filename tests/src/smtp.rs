//! A real mail server: aiosmtpd, as a separate process (`tests/peers/smtp`).

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::program::workspace;
use crate::requirements::{Requirement, require};
use crate::wait;

const LOG_FILE: &str = "events.jsonl";

/// Options of a mail server.
#[derive(Debug, Clone)]
pub struct Setup {
    /// Port; 0 for any free one.
    pub port: u16,
    /// True if the server offers and requires STARTTLS.
    pub tls: bool,
    /// Required user name and password.
    pub login: Option<(&'static str, &'static str)>,
    /// Number of mails that the server rejects at first.
    pub refusals: u32,
    /// Reply to a rejected mail.
    pub refusal: &'static str,
    /// Reply to an accepted mail.
    pub acceptance: String,
    /// A further line in the reply to `EHLO`.
    pub ehlo_line: Option<&'static str>,
}

impl Default for Setup {
    fn default() -> Self {
        let refusal = "451 Come again later";
        Self {
            port: 0,
            tls: false,
            login: None,
            refusals: 0,
            refusal,
            acceptance: "250 Taken".into(),
            ehlo_line: None,
        }
    }
}

impl Setup {
    /// Returns options with STARTTLS and a self-signed certificate.
    pub fn with_tls() -> Self {
        Self { tls: true, ..Self::default() }
    }
}

/// A mail that the server received.
#[derive(Debug, Clone)]
pub struct ReceivedMail {
    /// The sender of the envelope.
    pub from: String,
    /// Name of the client in `EHLO`.
    pub client: String,
    /// The recipients of the envelope.
    pub to: Vec<String>,
    /// The body as text.
    pub text: String,
    /// The body as HTML.
    pub html: String,
    /// True if it was received over TLS.
    pub over_tls: bool,
    /// User name of the sender.
    pub login: String,
    headers: Value,
}

impl ReceivedMail {
    /// Returns a decoded header.
    #[track_caller]
    pub fn header(&self, name: &str) -> &str {
        self.headers[name].as_str().unwrap_or_else(|| panic!("no {name} in {}", self.headers))
    }
}

/// A running mail server, ended when dropped.
pub struct MailServer {
    process: Child,
    port: u16,
    lines: Arc<Mutex<Vec<Value>>>,
    directory: TempDir,
}

impl MailServer {
    /// Starts a server, and waits until it listens.
    pub async fn start(setup: &Setup) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let (certificate, key) =
            if setup.tls { certified(directory.path()) } else { Default::default() };
        let arguments = json!({
            "port": setup.port,
            "certificate": certificate,
            "key": key,
            "login": setup.login,
            "refusals": setup.refusals,
            "refusal": setup.refusal,
            "acceptance": setup.acceptance,
            "ehloLine": setup.ehlo_line,
        });
        require(Requirement::Pip);
        let peer = workspace().join("target/peers/smtp");
        let mut process = Command::new(peer.join("venv/bin/python"))
            .arg(peer.join("server.py"))
            .arg(arguments.to_string())
            .stdout(Stdio::piped())
            .spawn()
            .expect("python starts");
        let lines: Arc<Mutex<Vec<Value>>> = Arc::default();
        let reading = lines.clone();
        let output = process.stdout.take().expect("it is piped");
        let mut log = File::create(directory.path().join(LOG_FILE)).expect("a file");
        std::thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(Result::ok) {
                writeln!(log, "{line}").expect("it is written");
                let line = serde_json::from_str(&line).expect("JSON");
                reading.lock().expect("no reader panics").push(line);
            }
        });
        let mut server = Self { process, port: 0, lines, directory };
        let listening = wait::until("the mail server listens", async || {
            server.events("listening").into_iter().next()
        });
        server.port = listening.await["port"].as_u64().expect("a port") as u16;
        server
    }

    /// Returns the URL; `login` is empty or `user:password@`.
    pub fn url(&self, login: &str) -> String {
        format!("smtp://{login}127.0.0.1:{}", self.port)
    }

    /// Returns the path of the certificate in PEM format.
    pub fn certificate(&self) -> PathBuf {
        self.directory.path().join("certificate.pem")
    }

    /// Returns the path of a file with the server's JSON lines, for a test in another process.
    pub fn log_file(&self) -> PathBuf {
        self.directory.path().join(LOG_FILE)
    }

    /// Returns the received mails.
    pub fn mails(&self) -> Vec<ReceivedMail> {
        self.events("mail").iter().map(received_mail).collect()
    }

    /// Waits for a mail to an address.
    pub async fn mail_to(&self, address: &str) -> ReceivedMail {
        wait::until(&format!("a mail to {address} comes"), async || {
            let mut mails = self.mails().into_iter();
            mails.find(|mail| mail.to.iter().any(|to| to == address))
        })
        .await
    }

    /// Returns the `Message-ID` of each delivery attempt.
    pub fn message_ids(&self) -> Vec<String> {
        self.events("attempt").iter().map(|line| text(&line["messageId"])).collect()
    }

    fn events(&self, event: &str) -> Vec<Value> {
        let lines = self.lines.lock().expect("no reader panics");
        lines.iter().filter(|line| line["event"] == event).cloned().collect()
    }
}

impl Drop for MailServer {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn received_mail(line: &Value) -> ReceivedMail {
    ReceivedMail {
        from: text(&line["sender"]),
        client: text(&line["client"]),
        to: line["to"].as_array().expect("a list").iter().map(text).collect(),
        text: text(&line["text"]).replace("\r\n", "\n"),
        html: text(&line["html"]),
        over_tls: line["tls"] == true,
        login: text(&line["login"]),
        headers: line["headers"].clone(),
    }
}

fn text(value: &Value) -> String {
    value.as_str().expect("text").to_owned()
}

/// Writes a certificate for 127.0.0.1 and its key; returns their paths.
fn certified(directory: &Path) -> (String, String) {
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
    let certificate = directory.join("certificate.pem");
    let key = directory.join("key.pem");
    std::fs::write(&certificate, made.cert.pem()).expect("it is written");
    std::fs::write(&key, made.signing_key.serialize_pem()).expect("it is written");
    (certificate.display().to_string(), key.display().to_string())
}
