//! Tools and privileges that some tests need.
//!
//! Invariant: a test fails if its requirement is missing. If it returned early, it would be reported as
//! passed without having checked anything. Such a test has `#[ignore = "needs …"]`, so only `tests/run all`
//! runs it.

use std::collections::BTreeSet;
use std::env;
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

use crate::program::workspace;

/// A tool or privilege that `tests/peers/provide` checks or installs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Requirement {
    /// The program `curl`.
    Curl,
    /// The program `xmlsec1`, which signs and encrypts XML.
    Xmlsec1,
    /// OpenLDAP's server, and `ldapmodify`.
    Slapd,
    /// Chromium and its driver.
    Chromium,
    /// Node.js, with the packages of the peers and the TypeScript SDK.
    Npm,
    /// Python, with the packages of the peers and the Python SDK.
    Pip,
    /// The S3-compatible server SeaweedFS.
    SeaweedFs,
    /// The program `oauth2-proxy`.
    OAuth2Proxy,
    /// The ACME authority Pebble, and its DNS server.
    Pebble,
    /// The archive of Keycloak, and Java for it.
    Keycloak,
    /// The server of PostgreSQL.
    PostgreSql,
    /// Valgrind, which counts instructions.
    Valgrind,
    /// The privilege and the tools to create network namespaces and filter their packets.
    Namespaces,
    /// Tun devices, and Python for the relay between them.
    Tun,
    /// The load balancer Traefik.
    Traefik,
    /// The reverse proxy nginx.
    Nginx,
    /// The privilege to mount a file system.
    Mount,
    /// The privilege to change the owner of a file.
    Chown,
}

/// Installs a requirement if necessary. Fails the test if the requirement stays missing, or if the
/// test is not ignored.
pub fn require(requirement: Requirement) {
    static PROVIDED: Mutex<BTreeSet<Requirement>> = Mutex::new(BTreeSet::new());
    let mut provided = PROVIDED.lock().unwrap_or_else(PoisonError::into_inner);
    if provided.contains(&requirement) {
        return;
    }
    let name = format!("{requirement:?}").to_lowercase();
    expect_ignored(&name);
    // `tests/run all` lists those that it has checked.
    if !env::var("MET_REQUIREMENTS").is_ok_and(|list| list.split(' ').any(|met| met == name)) {
        let mut provide = Command::new(workspace().join("tests/peers/provide"));
        let output = provide.arg(&name).stderr(Stdio::inherit()).output().expect("bash runs");
        let remedy = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "{name} is missing: {remedy}");
    }
    provided.insert(requirement);
}

/// Checks that the running test is ignored by default. Only nextest reports its name.
fn expect_ignored(requirement: &str) {
    let Ok(test) = env::var("NEXTEST_TEST_NAME") else { return };
    let mut list = Command::new(env::current_exe().expect("the path of this executable"));
    let listed = list.args(["--list", "--ignored", "--exact", &test]).output().expect("a list");
    let is_ignored = String::from_utf8_lossy(&listed.stdout).contains(&test);
    assert!(is_ignored, "add #[ignore = \"needs {requirement}\"] to {test}");
}
