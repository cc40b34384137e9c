//! Tools and privileges that some tests need.
//!
//! Invariant: a test without its requirement fails; it never returns early. `tests/run` skips such
//! a test beforehand, with the list in `tests/requirements/tests.txt`.

use std::collections::BTreeSet;
use std::env;
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

use crate::program::workspace;

/// A tool or privilege that `tests/requirements/provide` checks or installs.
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
    /// The privilege to mount a file system.
    Mount,
    /// The privilege to change the owner of a file.
    Chown,
}

/// A row of `tests/requirements/tests.txt`.
pub struct Row {
    /// Names of the requirements, in lower case.
    pub requirements: Vec<&'static str>,
    /// Name of a test binary of this package, or `saml` for that of `janua-saml`.
    pub binary: &'static str,
    /// Start of the names of the tests, with their modules.
    pub start: &'static str,
}

/// Returns the list of the tests that have requirements.
pub fn rows() -> impl Iterator<Item = Row> {
    let lines = include_str!("../requirements/tests.txt").lines();
    lines.filter(|line| !line.is_empty() && !line.starts_with('#')).map(|line| {
        let columns: Vec<_> = line.split_whitespace().collect();
        let [requirements, binary, start] = columns[..] else { panic!("not a row: {line}") };
        Row { requirements: requirements.split(',').collect(), binary, start }
    })
}

/// Installs a requirement if necessary. Fails the test if the requirement stays missing, or if the
/// list lacks the test.
pub fn require(requirement: Requirement) {
    static PROVIDED: Mutex<BTreeSet<Requirement>> = Mutex::new(BTreeSet::new());
    let mut provided = PROVIDED.lock().unwrap_or_else(PoisonError::into_inner);
    if provided.contains(&requirement) {
        return;
    }
    let name = format!("{requirement:?}").to_lowercase();
    expect_listed(&name);
    let mut provide = Command::new(workspace().join("tests/requirements/provide"));
    let output = provide.arg(&name).stderr(Stdio::inherit()).output().expect("bash runs");
    let remedy = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{name} is missing: {remedy}");
    provided.insert(requirement);
}

/// Checks that the list names the running test. Only nextest reports that name.
fn expect_listed(requirement: &str) {
    if let (Ok(binary), Ok(test)) = (env::var("NEXTEST_BINARY_ID"), env::var("NEXTEST_TEST_NAME")) {
        let binary = binary.trim_start_matches("janua-tests::");
        let is_listed = rows()
            .filter(|row| row.binary == binary && test.starts_with(row.start))
            .any(|row| row.requirements.contains(&requirement));
        assert!(is_listed, "tests/requirements/tests.txt lacks: {requirement} {binary} {test}");
    }
}
