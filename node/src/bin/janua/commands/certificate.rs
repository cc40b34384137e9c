//! `janua certificate …`: the automatic certificates of the cluster.

use clap::Subcommand;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::failure::Failure;
use crate::remote::{List, Options};
use crate::reply::{Done, Reply};
use crate::table::{self, Column, text};

const COLUMNS: &[Column<Certificate>] = &[
    ("HOST", |certificate| text(&certificate.host)),
    ("STATUS", |certificate| text(&certificate.status)),
    ("EXPIRES", |certificate| text(&certificate.expires_at)),
    ("WAITS FOR", |certificate| text(&certificate.waits_for)),
    ("ERROR", |certificate| text(&certificate.error)),
];

/// The reply to `GET /admin/certificates`.
#[derive(Deserialize)]
struct Certificates {
    certificates: Vec<Reply<Certificate>>,
}

/// The certificate of a host.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Certificate {
    host: String,
    status: String,
    expires_at: Option<String>,
    waits_for: Option<String>,
    error: Option<String>,
}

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
            let reply: Reply<Certificates> =
                node.call(Method::GET, "/admin/certificates", None).await?;
            let empty =
                "No host has an automatic certificate. It needs acme.enabled and an https URL.";
            let list = List { items: reply.parsed.certificates, has_more: false };
            Ok((reply.json, table::of_list("certificates", &list, COLUMNS, empty).1))
        }
        CertificateCommand::Renew { host } => {
            let path = format!("/admin/certificates/{host}/renew");
            let message = text(&node.call::<Done>(Method::POST, &path, None).await?.message);
            let line = format!("{message}. `janua certificate list` shows the result.\n");
            Ok((json!({ "host": host.to_string() }), line))
        }
    })
}
