//! `janua certificate …`: the automatic certificates of the cluster.

use clap::{Args, Subcommand};
use reqwest::Method;
use serde_json::json;

use crate::failure::Failure;
use crate::offline::block_on;
use crate::output::print_result;
use crate::remote::{List, Remote};
use crate::table::{self, Column, text};

const COLUMNS: &[Column] = &[
    ("HOST", |certificate| text(&certificate["host"])),
    ("STATUS", |certificate| text(&certificate["status"])),
    ("EXPIRES", |certificate| text(&certificate["expiresAt"])),
    ("ERROR", |certificate| text(&certificate["error"])),
];

/// `janua certificate …`
#[derive(Debug, Subcommand)]
pub enum CertificateCommand {
    /// List the hosts with the state of their certificates, and the authority's last error
    #[command(after_help = "Example:\n  janua certificate list")]
    List(Options),
    /// Order the certificate of a host now
    #[command(after_help = "Example:\n  janua certificate renew id.example.com")]
    Renew {
        /// The host, as `janua certificate list` shows it
        #[arg(value_parser = url::Host::parse)]
        host: url::Host,
        #[command(flatten)]
        options: Options,
    },
}

/// Options of both commands.
#[derive(Debug, Args)]
pub struct Options {
    /// Print one JSON object instead of text
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    remote: Remote,
}

/// `janua certificate …`
pub fn run(command: &CertificateCommand) -> Result<(), Failure> {
    match command {
        CertificateCommand::List(Options { json, remote }) => {
            let data = block_on(remote.node()?.call(Method::GET, "/admin/certificates", None))?;
            let items = data["certificates"].as_array().cloned().unwrap_or_default();
            let empty =
                "No host has an automatic certificate. It needs acme.enabled and an https URL.";
            let list = List { items, has_more: false };
            print_result(*json, &data, &table::of_list("certificates", &list, COLUMNS, empty).1)
        }
        CertificateCommand::Renew { host, options } => {
            let path = format!("/admin/certificates/{host}/renew");
            block_on(options.remote.node()?.call(Method::POST, &path, None))?;
            let text =
                "The certificate is being ordered. `janua certificate list` shows the result.\n";
            print_result(options.json, &json!({ "host": host.to_string() }), text)
        }
    }
}
