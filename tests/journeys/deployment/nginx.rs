//! nginx with TLS, configured by the server block of `docs/guides/reverse-proxy.md`.

use std::fs;
use std::path::Path;
use std::process::Command;

use janua_tests::process::{Lines, Process};
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};

/// Directives with which the guide raises limits for Janua. No guide has them for an application.
const RAISED_LIMITS: [&str; 2] = ["large_client_header_buffers 4 16k;", "client_max_body_size 2m;"];

/// Settings for a single process that writes only to its directory.
const MAIN: &str = "daemon off; master_process off; pid nginx.pid; error_log stderr; events {}";
const PATHS: &str = "access_log access.log; client_body_temp_path body; proxy_temp_path proxy; \
    fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;";

/// Returns the guide's server block for another host and other ports.
pub fn configure_janua(host: &str, port: u16, upstream_port: u16) -> String {
    let guide = workspace().join("docs/guides/reverse-proxy.md");
    let guide = fs::read_to_string(guide).expect("the guide");
    let block = guide.split("```").find_map(|block| block.strip_prefix("nginx"));
    let mut block = block.expect("a server block").to_owned();
    let ip_address = if host == "localhost" { "127.0.0.1" } else { host };
    replace(&mut block, "127.0.0.1:3000", &format!("127.0.0.1:{upstream_port}"));
    replace(&mut block, "listen 443", &format!("listen {ip_address}:{port}"));
    replace(&mut block, "id.example.com", host);
    replace(&mut block, "/etc/ssl/janua/", "");
    block
}

/// Returns the same server block with the default buffers of nginx.
pub fn configure_application(host: &str, port: u16, upstream_port: u16) -> String {
    let mut block = configure_janua(host, port, upstream_port);
    for directive in RAISED_LIMITS {
        replace(&mut block, directive, "");
    }
    assert!(!block.contains("buffer"), "an application has the default buffers: {block}");
    block
}

/// Starts nginx in a directory that contains `certificate.pem` and `key.pem`.
pub fn start(directory: &Path, server_blocks: &str) -> Process {
    require(Requirement::Nginx);
    let text = format!("{MAIN}\nhttp {{\n{PATHS}\n{server_blocks}}}\n");
    fs::write(directory.join("nginx.conf"), text).expect("a file");
    let mut command = Command::new("nginx");
    command.env("PATH", format!("{}:/usr/sbin", std::env::var("PATH").unwrap_or_default()));
    command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(directory);
    Process::run(command, Vec::new(), &[], directory, Lines::default())
}

fn replace(block: &mut String, old: &str, new: &str) {
    assert!(block.contains(old), "the guide no longer contains {old}");
    *block = block.replace(old, new);
}
