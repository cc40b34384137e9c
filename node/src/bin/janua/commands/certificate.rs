//! `janua certificate …`: the automatic certificates of the cluster.

use clap::Subcommand;
use reqwest::Method;
use serde_json::json;

use crate::failure::Failure;
use crate::remote::{List, Options};
use crate::table::{self, Column, text};

const COLUMNS: &[Column] = &[
    ("HOST", |certificate| text(&certificate["host"])),
    ("STATUS", |certificate| text(&certificate["status"])),
    ("EXPIRES", |certificate| text(&certificate["expiresAt"])),
    ("WAITS FOR", |certificate| text(&certificate["waitsFor"])),
    ("ERROR", |certificate| text(&certificate["error"])),
];

/// `janua certificate …`
#[derive(Debug, Subcommand)]
pub enum CertificateCommand {
    /// List the hosts with the state of their certificates, and the authority's last error
    #[command(after_help = "Example:\n  janua certificate list")]
    List,
    /// Order the certificate of a host now
    #[command(after_help = "Example:\n  janua certificate renew id.example.com")]
    Renew {
        /// The host, as `janua certificate list` shows it
        #[arg(value_parser = url::Host::parse)]
        host: url::Host,
    },
}

/// `janua certificate …`
pub fn run(command: &CertificateCommand, options: &Options) -> Result<(), Failure> {
    options.run(async |node| match command {
        CertificateCommand::List => {
            let data = node.call(Method::GET, "/admin/certificates", None).await?;
            let items = data["certificates"].as_array().cloned().unwrap_or_default();
            let empty =
                "No host has an automatic certificate. It needs acme.enabled and an https URL.";
            let list = List { items, has_more: false };
            Ok((data, table::of_list("certificates", &list, COLUMNS, empty).1))
        }
        CertificateCommand::Renew { host } => {
            let path = format!("/admin/certificates/{host}/renew");
            let message = text(&node.call(Method::POST, &path, None).await?["message"]);
            let line = format!("{message}. `janua certificate list` shows the result.\n");
            Ok((json!({ "host": host.to_string() }), line))
        }
    })
}
