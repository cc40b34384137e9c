//! OpenLDAP's server, with TLS and StartTLS.

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

use super::{BIND_DN, BIND_PASSWORD, GROUPS, PASSWORD, PEOPLE, group_dn, user_dn};
use crate::ports::free_port;
use crate::process::{Lines, Process};
use crate::program::workspace;
use crate::requirements::{Requirement, require};

const SUFFIX: &str = "dc=corp,dc=example";

/// A running server. Only its service account has no size limit: a user's search ends after two entries.
pub struct Slapd {
    /// Port for `ldap://`.
    pub port: u16,
    /// Port for `ldaps://`.
    pub tls_port: u16,
    /// Its self-signed certificate for `localhost` and `0.0.0.0`.
    pub certificate: String,
    pub process: Process,
    directory: TempDir,
}

/// The directory with the files of the Debian packages.
fn root() -> PathBuf {
    Some(workspace().join("target/peers/slapd")).filter(|own| own.exists()).unwrap_or("/".into())
}

fn program(path: &str) -> Command {
    let mut command = Command::new(root().join(path));
    let libraries = format!("usr/lib/{}-linux-gnu", std::env::consts::ARCH);
    command.env("LD_LIBRARY_PATH", root().join(libraries));
    command
}

impl Slapd {
    /// Starts a server without users and groups.
    pub async fn start() -> Self {
        require(Requirement::Slapd);
        let directory = tempfile::tempdir().expect("a temporary directory");
        // Like many directories, it has a certificate without a subject alternative name.
        let made = rcgen::generate_simple_self_signed(Vec::new()).expect("a certificate");
        let certificate = made.cert.pem();
        let key = made.signing_key.serialize_pem();
        let configuration = include_str!("../../peers/directories/slapd.conf")
            .replace("ROOT", &root().to_string_lossy());
        for (name, text) in
            [("slapd.conf", &configuration), ("certificate.pem", &certificate), ("key.pem", &key)]
        {
            std::fs::write(directory.path().join(name), text).expect("it is written");
        }
        let port = free_port();
        let tls_port = free_port();
        let urls = format!("ldap://127.0.0.1:{port} ldaps://127.0.0.1:{tls_port}");
        let arguments = ["-d", "none", "-f", "slapd.conf", "-h", &urls].map(String::from);
        let mut process = Process::run(
            program("usr/sbin/slapd"),
            Vec::new(),
            &arguments,
            directory.path(),
            Lines::default(),
        );
        let connect = async || std::net::TcpStream::connect(("127.0.0.1", port)).ok();
        process.wait_until("slapd listens", connect).await;
        let server = Self { port, tls_port, certificate, process, directory };
        let units =
            [PEOPLE, GROUPS].map(|dn| format!("dn: {dn}\nobjectClass: organizationalUnit\n\n"));
        server.modify(&format!("dn: {SUFFIX}\nobjectClass: domain\n\n{}", units.concat()));
        server
    }

    /// The body that creates a connection.
    pub fn connection(&self) -> Value {
        super::connection("openLdap", self.port)
    }

    /// Applies changes in LDIF. A record without `changetype` is a new entry.
    pub fn modify(&self, ldif: &str) {
        let file = self.directory.path().join("changes");
        let url = format!("ldap://127.0.0.1:{}", self.port);
        std::fs::write(&file, format!("{ldif}\n")).expect("it is written");
        let arguments = ["-ax", "-H", &url, "-D", BIND_DN, "-w", BIND_PASSWORD, "-f"];
        let output =
            program("usr/bin/ldapmodify").args(arguments).arg(file).output().expect("it runs");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }

    /// Adds a user with the email address `NAME@corp.example`.
    pub fn add_user(&self, name: &str) {
        self.modify(&format!(
            "dn: {}\nobjectClass: inetOrgPerson\ncn: {name}\ngivenName: {name}\nsn: Example\n\
             mail: {name}@corp.example\nuserPassword: {PASSWORD}",
            user_dn(name)
        ));
    }

    /// Adds a group with at least one member.
    pub fn add_group(&self, name: &str, members: &[impl AsRef<str>]) {
        let members =
            members.iter().fold(String::new(), |all, dn| all + "\nmember: " + dn.as_ref());
        self.modify(&format!("dn: {}\nobjectClass: groupOfNames{members}", group_dn(name)));
    }

    /// Deletes an entry.
    pub fn remove(&self, dn: &str) {
        self.modify(&format!("dn: {dn}\nchangetype: delete"));
    }
}
